/* test_lease_end.c - the end of a lease: when it is capped, and as other threads see it. */
#include "rig.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

RIG_TEST(a_holding_is_capped_however_often_it_is_renewed, rig_5)
{
	struct redlock_lock_options options;
	struct outcome lost = {0};
	struct redlock_lock *lock;
	uint64_t start_ms = loop_clock_ms();

	redlock_lock_options_init(&options);
	options.ttl_ms = 2500;
	options.max_hold_ms = 3500;
	options.auto_renew = true;
	options.on_lost = outcome_take;
	options.data = &lost;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire(lock);
	loop_wait_for(&rig.loop, &lost);
	ck_assert_int_eq(lost.status, REDLOCK_EEXPIRED);
	ck_assert_uint_ge(lost.at_ms, start_ms + 2500);
	ck_assert_uint_eq(redlock_lock_validity_ms(lock), 0);
	rig_until_gone(NAME);
	redlock_lock_free(lock);
}

RIG_TEST(an_owner_token_stays_readable_after_its_lease_has_expired, rig_3)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock, *next = rig_lock("next");
	struct outcome lost = {0};
	char copy[REDLOCK_TOKEN_MAX + 1];
	const char *token;

	redlock_lock_options_init(&options);
	options.ttl_ms = 2500;
	options.on_lost = outcome_take;
	options.data = &lost;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire_brief(lock);
	token = redlock_lock_token(lock, NULL);
	ck_assert_ptr_nonnull(token);
	memcpy(copy, token, strlen(token) + 1);
	loop_wait_for(&rig.loop, &lost);
	rig_until_heard(rig.client);
	rig_acquire(next); /* This reuses the memory of the expired lease. */
	ck_assert_str_eq(token, copy);
	redlock_lock_free(next);
	redlock_lock_free(lock);
}

/* ---- Other threads --------------------------------------------------------------------------- */

struct watcher {
	const struct redlock_lock *lock;
	pthread_t thread;
	atomic_bool over;
	atomic_ulong seen_held, seen_free;
};

static void *watch(void *data)
{
	struct watcher *watcher = data;

	while (!atomic_load(&watcher->over)) {
		bool held = redlock_lock_held(watcher->lock);

		atomic_fetch_add(held ? &watcher->seen_held : &watcher->seen_free, 1);
		ck_assert_uint_le(redlock_lock_validity_ms(watcher->lock), 60000);
	}
	return NULL;
}

static void start_watching(struct watcher *watcher, const struct redlock_lock *lock)
{
	memset(watcher, 0, sizeof *watcher);
	watcher->lock = lock;
	ck_assert_int_eq(pthread_create(&watcher->thread, NULL, watch, watcher), 0);
}

static void stop_watching(struct watcher *watcher)
{
	atomic_store(&watcher->over, true);
	ck_assert_int_eq(pthread_join(watcher->thread, NULL), 0);
}

/* For one more look of the other thread, while our loop stands still. */
static void wait_for_more(atomic_ulong *count)
{
	unsigned long before = atomic_load(count);
	uint64_t end_ms = loop_clock_ms() + LOOP_DEADLINE_MS;

	while (atomic_load(count) == before) {
		ck_assert_uint_lt(loop_clock_ms(), end_ms);
	}
}

RIG_TEST(any_thread_may_ask_whether_it_is_held, rig_5)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct watcher watcher;

	start_watching(&watcher, lock);
	for (int round = 0; round < 20; round++) {
		rig_acquire(lock);
		wait_for_more(&watcher.seen_held);
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
		rig_release(lock);
		wait_for_more(&watcher.seen_free);
	}
	stop_watching(&watcher);
	redlock_lock_free(lock);
}

RIG_TEST(another_thread_sees_the_end_even_if_the_loop_does_not_run, rig_5)
{
	struct redlock_lock *lock = rig_lock_for(NAME, 500);
	struct watcher watcher;

	rig_acquire_brief(lock);
	start_watching(&watcher, lock);
	wait_for_more(&watcher.seen_free);
	stop_watching(&watcher);
	redlock_lock_free(lock);
}
