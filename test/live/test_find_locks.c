/* test_find_locks.c - listing and revoking end in one callback, whatever happens to the client. The
 * tests of the command check their results. */
#include "faulty_allocator.h"
#include "rig.h"

#include <string.h>

#define TOKEN "gggghhhhiiiijjjjkkkkllllmmmmnnnn"

struct view {
	bool done;
	unsigned calls;
	int status;
	size_t count;
};

static void take_view(struct redlock_client *client, int status, const struct redlock_locks *locks,
		      void *data)
{
	struct view *view = data;

	(void)client;
	*view = (struct view){true, view->calls + 1, status, locks->count};
	for (size_t i = 0; i < locks->count; i++) {
		ck_assert_uint_eq(strlen(locks->locks[i]->resource), locks->locks[i]->resource_len);
		ck_assert_str_ne(locks->locks[i]->holder->unknown, "");
	}
}

/* Two names of one lease. */
static void plant(void)
{
	rig_do("EVAL %s 0", "for _, key in ipairs({'a', 'b'}) do "
			    "redis.call('SET', key, '" TOKEN "', 'PX', 50000) end");
}

static int start(bool revokes, struct view *view)
{
	*view = (struct view){0};
	return revokes ? redlock_revoke(rig.client, "a", 1, NULL, take_view, view)
		       : redlock_find_locks(rig.client, NULL, take_view, view);
}

RIG_TEST(bad_arguments_are_refused, rig_3)
{
	ck_assert_int_eq(redlock_find_locks(NULL, NULL, take_view, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_find_locks(rig.client, NULL, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_revoke(NULL, "a", 1, NULL, take_view, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_revoke(rig.client, "a", 0, NULL, take_view, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_revoke(rig.client, "a", 1, NULL, NULL, NULL), REDLOCK_EINVAL);
}

RIG_TESTS(a_close_ends_the_search_at_any_step, rig_3_alone, 0, 2)
{
	struct view view = {.status = REDLOCK_ECLOSED};

	for (unsigned turns = 0; view.status == REDLOCK_ECLOSED; turns++) {
		plant();
		rig_connect();
		ck_assert_int_eq(start(_i, &view), REDLOCK_OK);
		for (unsigned i = 0; i < turns && !view.done; i++) {
			uv_run(&rig.loop, UV_RUN_ONCE);
		}
		close_sync(&rig.loop, rig.client);
		rig.client = NULL;
		ck_assert_uint_eq(view.calls, 1);
	}
	ck_assert_int_eq(view.status, REDLOCK_OK);
	ck_assert_uint_eq(view.count, 2);
	rig_do("DEL a b");
}

RIG_TESTS(a_failed_allocation_never_gives_half_a_result, rig_3_alone, 0, 2)
{
	static struct faulty faulty = {.fail_at = FAULTY_NEVER};
	struct redlock_allocator allocator = faulty_allocator(&faulty);
	bool has_failed = true;

	rig.options.allocator = &allocator;
	rig_connect();
	for (uint64_t skip = 0; has_failed; skip++) {
		struct view view;

		plant();
		rig_wait_up(rig.client, 3);
		faulty_break(&faulty, skip, false);
		if (start(_i, &view) == REDLOCK_OK) {
			loop_wait(&rig.loop, &view.done);
			ck_assert(view.status == REDLOCK_OK ? view.count == 2
							    : view.status == REDLOCK_ENOMEM);
		}
		has_failed = faulty_mend(&faulty);
	}
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(faulty.in_use, 0);
	rig_do("DEL a b");
}
