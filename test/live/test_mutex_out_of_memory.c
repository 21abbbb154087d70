/* test_mutex_out_of_memory.c - the program's threads have no memory for a mutex, or what it is to
 * do. */
#include <redlock/completions.h>
#include <stdlib.h>

#include "blocking.h"

/* A sanitizer has a calloc() of its own, which must not be replaced. */
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)

/* All memory of the library that no allocator supplies goes through here. */
static _Thread_local unsigned calls_left = -1u;

void *calloc(size_t count, size_t size)
{
	void *block = calls_left == 0 ? NULL : malloc(count * size);

	calls_left -= calls_left != 0 && calls_left != -1u;
	__asm__ volatile("" : "+r"(block)); /* Else compilers make one call of both: this one. */
	/* NOLINTNEXTLINE(*unix.Malloc): the asm statement leaves the pointer unchanged. */
	return block == NULL ? NULL : memset(block, 0, count * size);
}

RIG_TEST(a_mutex_is_made_with_all_its_memory_or_not_at_all, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_lock_options options;
	struct redlock_mutex *mutex = NULL;
	struct redlock_error error;
	unsigned left;
	int status = REDLOCK_ENOMEM;

	redlock_lock_options_init(&options);
	options.error = &error;
	options.unless_held = true;
	for (left = 0; status != 0; left++) {
		calls_left = left;
		status = redlock_mutex_new(&mutex, client, NAME, strlen(NAME), &options);
		calls_left = -1u;
		ck_assert((status == 0) == (mutex != NULL));
		if (status != 0) {
			ck_assert_int_eq(status, REDLOCK_ENOMEM);
			ck_assert_int_eq(error.status, REDLOCK_ENOMEM);
		}
	}
	ck_assert_uint_gt(left, 4); /* The mutex, its lock, names and search. */
	ck_assert_int_eq(redlock_mutex_lock(mutex, 60000, NULL), 0);
	calls_left = 0;
	redlock_mutex_free(mutex); /* Needs none. */
	calls_left = -1u;
	mutex = mutex_of(client);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 60000, NULL), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(without_memory_nothing_begins_and_nothing_is_reported, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_mutex *mutex = mutex_of(client);
	struct redlock_completions *completions = NULL, *others = NULL;
	struct redlock_completion over;

	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	calls_left = 0;
	ck_assert_int_eq(redlock_completions_new(&others), REDLOCK_ENOMEM);
	ck_assert_int_eq(redlock_mutex_start(mutex, REDLOCK_LOCK, 0, completions, NULL),
			 REDLOCK_ENOMEM);
	ck_assert_int_eq(redlock_peek_start(client, NAME, strlen(NAME), completions, NULL),
			 REDLOCK_ENOMEM);
	calls_left = -1u;
	ck_assert_int_eq(redlock_mutex_lock(mutex, 60000, NULL), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert(!redlock_completions_take(completions, &over));
	redlock_completions_free(completions);
}

#endif
