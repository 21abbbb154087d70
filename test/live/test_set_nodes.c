/* test_set_nodes.c - other nodes for a client that runs. */
#include "two_lists.h"

#include <string.h>

/* Long leases would make each test wait until the old nodes are left. */
static void rig_8_brief(void)
{
	rig_8();
	rig.options.ttl_ms = 2000;
	rig.options.max_ttl_ms = 2000;
}

struct changed {
	struct outcome outcome;
	size_t node_count;
};

static void on_changed(struct redlock_client *of, int status, const struct redlock_report *report,
		       void *data)
{
	struct changed *changed = data;

	ck_assert_ptr_eq(of, client);
	changed->node_count = report->node_count;
	changed->outcome.status = status;
	changed->outcome.done = true;
	changed->outcome.calls++;
}

static void begin_change(const char *lists, struct changed *changed)
{
	const char *urls[2 * ALL + 1];
	struct redlock_error error;
	size_t count = list(lists, urls);

	*changed = (struct changed){0};
	ck_assert_msg(redlock_client_set_nodes(client, urls, count, on_changed, changed, &error) ==
			      0,
		      "%s", error.text);
}

static void change(const char *lists, size_t node_count)
{
	struct changed changed;

	begin_change(lists, &changed);
	loop_wait_for(&rig.loop, &changed.outcome);
	ck_assert_int_eq(changed.outcome.status, 0);
	ck_assert_uint_eq(changed.node_count, node_count);
	ck_assert_uint_eq(redlock_client_node_count(client), node_count);
}

RIG_TEST(a_held_lock_goes_along_from_three_servers_to_five_others, rig_8_brief)
{
	struct redlock_lock *lock;
	struct outcome outcome;

	open_client("old");
	lock = rig_lock_of(client, NAME);
	rig_acquire(lock);
	change("old|new", ALL);
	ck_assert(redlock_lock_held(lock));
	ck_assert_int_eq(extend_sync(&rig.loop, lock, &outcome), REDLOCK_OK);
	change("new", NEW);
	kill_servers(0, OLD);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, &outcome), REDLOCK_OK);
	ck_assert_uint_eq(outcome.report.node_count, NEW);
	ck_assert_uint_ge(outcome_votes(&outcome, REDLOCK_VOTE_GRANTED), 3);
	rig_release(lock);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

RIG_TEST(a_lock_that_was_never_renewed_on_the_new_servers_is_released_well, rig_8_brief)
{
	struct redlock_lock *lock;

	open_client("old");
	lock = rig_lock_of(client, NAME);
	rig_acquire(lock);
	change("old|new", ALL);
	rig_release(lock);
	rig_acquire(lock);
	change("new", NEW);
	rig_release(lock);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

RIG_TEST(a_lock_that_waits_gets_its_turn_on_the_new_servers, rig_8_brief)
{
	struct redlock_client *first;
	struct redlock_lock *held, *waits;
	struct outcome outcome = {0};

	open_client("old|new");
	first = client;
	held = rig_lock_of(first, NAME);
	rig_acquire(held);
	open_client("old|new");
	waits = rig_lock_of(client, NAME);
	ck_assert_int_eq(redlock_acquire(waits, 10000, outcome_take, &outcome), 0);
	loop_run_ms(&rig.loop, 100);
	change("new", NEW);
	rig_release(held);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	rig_release(waits);
	redlock_lock_free(waits);
	redlock_lock_free(held);
	close_sync(&rig.loop, client);
	close_sync(&rig.loop, first);
}

RIG_TEST(the_present_nodes_count_until_enough_of_the_new_ones_can_vote, rig_8_brief)
{
	struct redlock_lock *lock;
	struct changed changed;

	kill_servers(OLD, OLD + 3);
	open_client("old");
	lock = rig_lock_of(client, NAME);
	begin_change("old|new", &changed);
	loop_run_ms(&rig.loop, 300);
	ck_assert(!changed.outcome.done);
	rig_acquire(lock);
	ck_assert_uint_eq(redlock_client_node_count(client), OLD);
	server_start_again(&rig.servers.at[OLD], false);
	loop_wait_for(&rig.loop, &changed.outcome);
	ck_assert_int_eq(changed.outcome.status, 0);
	rig_release(lock);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

/* No client with the new list alone could see it. */
RIG_TEST(a_lease_of_the_old_list_holds_up_the_last_step, rig_8_brief)
{
	struct redlock_lock *lock;
	struct changed changed;

	open_client("old");
	lock = rig_lock_of(client, NAME);
	rig_acquire(lock);
	change("old|new", ALL);
	begin_change("new", &changed);
	loop_run_ms(&rig.loop, 200);
	ck_assert(!changed.outcome.done);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	loop_run_ms(&rig.loop, 200);
	ck_assert(changed.outcome.done);
	ck_assert_int_eq(changed.outcome.status, 0);
	rig_release(lock);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

static void expect_no_change(const char *lists, const char *words)
{
	const char *urls[2 * ALL + 1];
	struct redlock_error error;
	size_t count = list(lists, urls);

	ck_assert_int_eq(redlock_client_set_nodes(client, urls, count, NULL, NULL, &error),
			 REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, words) != NULL, "%s", error.text);
}

RIG_TEST(the_middle_step_cannot_be_left_out, rig_8_brief)
{
	open_client("old");
	expect_no_change("new", "share no majority");
	expect_no_change("345", "share no majority");
	expect_no_change("234", "share no majority");
	change("0123", 4); /* Any three of four and two of these three share one. */
	change("012", 3);
	close_sync(&rig.loop, client);
}

RIG_TEST(a_change_ends_with_the_next_one_or_with_the_client, rig_8_brief)
{
	struct changed first, second;

	kill_servers(OLD, ALL);
	open_client("old");
	begin_change("old|new", &first);
	begin_change("old|new", &second);
	loop_wait_for(&rig.loop, &first.outcome);
	ck_assert_int_eq(first.outcome.status, REDLOCK_ECANCELED);
	ck_assert(!second.outcome.done);
	close_sync(&rig.loop, client);
	ck_assert_uint_eq(first.outcome.calls, 1);
	ck_assert_uint_eq(second.outcome.calls, 1);
	ck_assert_int_eq(second.outcome.status, REDLOCK_ECLOSED);
}

/* Nodes that have left make room for others. */
RIG_TEST(nodes_can_change_again_and_again, rig_8_brief)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;

	open_client("old");
	redlock_lock_options_init(&options);
	options.auto_renew = true;
	lock = rig_lock_with(client, NAME, &options);
	for (int i = 0; i < 4; i++) {
		rig_acquire(lock);
		change("old|new", ALL);
		change("new", NEW);
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
		loop_run_ms(&rig.loop, 2500); /* Until the old nodes are left. */
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
		rig_release(lock);
		change("old|new", ALL);
		change("old", OLD);
	}
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}
