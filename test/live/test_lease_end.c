/* test_lease_end.c - the end of a lease: capped, given up, and as other threads see it. */
#include "blocking.h"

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

/* ---- Notices that are already due ------------------------------------------------------------ */

struct pair {
	struct redlock_lock *locks[2];
	bool leaves, notified;
};

static void give_up_both(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *data)
{
	struct pair *pair = data;

	(void)status, (void)report;
	ck_assert_msg(!pair->notified, "a notice arrived for a lease that was given up");
	pair->notified = true;
	for (size_t i = 0; i < 2; i++) {
		lock = pair->locks[i];
		ck_assert_int_eq(
			pair->leaves ? redlock_leave(lock) : redlock_release(lock, NULL, NULL), 0);
	}
}

RIG_TESTS(on_at_risk_is_not_called_after_a_release_or_leave, rig_3, 0, 2)
{
	struct pair pair = {.leaves = _i == 1};
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.at_risk_ms = rig.options.ttl_ms - 2000;
	options.on_at_risk = give_up_both;
	options.data = &pair;
	for (size_t i = 0; i < 2; i++) {
		pair.locks[i] = rig_lock_with(rig.client, i == 0 ? NAME : "other", &options);
		rig_acquire(pair.locks[i]);
	}
	rig_until_heard(rig.client);
	/* Both notices become due while the loop stands still. */
	while (redlock_lock_validity_ms(pair.locks[1]) >= options.at_risk_ms) {
		nap_ms(10);
	}
	loop_wait(&rig.loop, &pair.notified);
	redlock_lock_free(pair.locks[0]);
	redlock_lock_free(pair.locks[1]);
	rig_do("DEL " NAME " other");
}

RIG_TEST(on_lost_is_not_called_after_the_release_of_a_supplied_token, rig_3)
{
	struct redlock_lock_options options;
	struct outcome lost = {0}, released = {0};
	struct redlock_lock *lock;

	redlock_lock_options_init(&options);
	options.ttl_ms = 500;
	options.token = "token";
	options.token_len = strlen(options.token);
	options.on_lost = outcome_take;
	options.data = &lost;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire_brief(lock);
	nap_ms(options.ttl_ms);
	ck_assert_int_eq(redlock_release(lock, outcome_take, &released), 0);
	loop_wait_for(&rig.loop, &released);
	ck_assert_uint_eq(lost.calls, 0);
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
