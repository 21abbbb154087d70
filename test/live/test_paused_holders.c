/* test_paused_holders.c - holders in processes of their own: paused, killed, and many at once. */
#include "process.h"
#include "rig.h"

#include <signal.h>
#include <sys/mman.h>

/* ---- One holder ------------------------------------------------------------------------------ */

#define SHORT_TTL_MS 2000

/* Hold it, and when the clock has jumped (a pause), expect it to be over. */
static void hold_until_paused(int to)
{
	struct redlock_lock_options options;
	struct outcome lost = {0};
	struct redlock_lock *lock;
	uint64_t seen_ms, now_ms;

	rig_connect();
	redlock_lock_options_init(&options);
	options.ttl_ms = SHORT_TTL_MS;
	options.auto_renew = true;
	options.on_lost = outcome_take;
	options.data = &lost;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire_brief(lock);
	now_ms = loop_clock_ms(); /* The pause may come at any moment from here on. */
	process_say(to, 'h');
	do {
		seen_ms = now_ms;
		loop_run_ms(&rig.loop, 10);
		now_ms = loop_clock_ms();
	} while (now_ms - seen_ms < SHORT_TTL_MS);
	ck_assert(!redlock_lock_held(lock));
	ck_assert_uint_eq(redlock_lock_validity_ms(lock), 0);
	loop_wait_for(&rig.loop, &lost);
	ck_assert_int_eq(lost.status, REDLOCK_EEXPIRED);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_EEXPIRED);
	redlock_lock_free(lock);
	close_sync(&rig.loop, rig.client);
	process_say(to, 'l');
}

RIG_TEST(a_paused_holder_has_lost_it_when_it_goes_on, rig_3_alone)
{
	struct redlock_lock *lock;
	struct process holder;
	char token[REDLOCK_TOKEN_MAX + 1];

	process_start(&holder, hold_until_paused);
	process_wait_said(&holder, 'h');
	ck_assert_int_eq(kill(holder.pid, SIGSTOP), 0);
	rig_connect();
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 60000, NULL), REDLOCK_OK);
	rig_token(lock, token, sizeof token);
	rig_until_everywhere(NAME, token);
	loop_run_ms(&rig.loop, SHORT_TTL_MS);
	ck_assert_int_eq(kill(holder.pid, SIGCONT), 0);
	process_wait_said(&holder, 'l');
	process_wait_ended(&holder);
	/* Its late renewals and releases have not hurt ours. */
	ck_assert_uint_eq(rig_count(NAME, token), 3);
	rig_release(lock);
	redlock_lock_free(lock);
}

/* ---- Many ------------------------------------------------------------------------------------ */

#define WORKERS 4
#define TURNS 15

static int *counter; /* In shared memory. */

static void rig_counting(void)
{
	rig_3_alone();
	counter = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
		       -1, 0);
	ck_assert_ptr_ne(counter, MAP_FAILED);
}

/* Two at once would lose a count. */
static void count_under_lock(int to)
{
	struct redlock_lock *lock;

	rig_connect();
	lock = rig_lock(NAME);
	for (int i = 0; i < TURNS; i++) {
		int count;

		ck_assert_int_eq(acquire_sync(&rig.loop, lock, REDLOCK_WAIT_FOREVER, NULL),
				 REDLOCK_OK);
		count = *counter;
		loop_run_ms(&rig.loop, 2);
		*counter = count + 1;
		ck_assert(redlock_lock_held(lock));
		rig_release(lock);
	}
	redlock_lock_free(lock);
	close_sync(&rig.loop, rig.client);
	process_say(to, 'd');
}

RIG_TEST(processes_that_count_under_the_lock_lose_no_count, rig_counting)
{
	struct process workers[WORKERS];

	for (size_t i = 0; i < WORKERS; i++) {
		process_start(&workers[i], count_under_lock);
	}
	for (size_t i = 0; i < WORKERS; i++) {
		process_wait_said(&workers[i], 'd');
		process_wait_ended(&workers[i]);
	}
	ck_assert_int_eq(*counter, WORKERS * TURNS);
}
