/* test_wakeups.c - the loop does not sleep while a callback is due.
 *
 * Nothing is timed here. uv_backend_timeout() returns how long the loop would sleep, and so how
 * long another loop that embeds it may sleep. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>

#include "rig.h"

#define HANDOVERS 12

/* Run the loop as an embedding program does, until that program would sleep. */
static void run_until_idle(void)
{
	while (uv_backend_timeout(&rig.loop) == 0) {
		(void)uv_run(&rig.loop, UV_RUN_NOWAIT);
	}
}

static void on_drained(struct redlock_client *client, int status, const void *unused, void *done)
{
	(void)client, (void)unused;
	ck_assert_int_eq(status, REDLOCK_OK);
	*(bool *)done = true;
}

/* ---- Handovers within a client --------------------------------------------------------------- */

static unsigned grants, sleeps;

static void pass_on(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *done)
{
	(void)report;
	ck_assert_int_eq(status, REDLOCK_OK);
	*(bool *)done = ++grants > HANDOVERS;
	if (grants <= HANDOVERS) {
		ck_assert_int_eq(
			redlock_acquire(rig_lock(NAME), REDLOCK_WAIT_FOREVER, pass_on, done),
			REDLOCK_OK);
	}
	ck_assert_int_eq(redlock_release(lock, NULL, NULL), REDLOCK_OK);
	redlock_lock_free(lock);
}

static void before_poll(uv_prepare_t *prepare)
{
	sleeps += grants > 0 && grants <= HANDOVERS && uv_backend_timeout(prepare->loop) != 0;
}

RIG_TEST(the_loop_does_not_sleep_between_handovers_within_a_client, rig_3_alone)
{
	static uv_prepare_t last; /* Started before that of the client, and so run after it. */
	bool done = false;

	ck_assert_int_eq(uv_prepare_init(&rig.loop, &last), 0);
	ck_assert_int_eq(uv_prepare_start(&last, before_poll), 0);
	/* However slow the machine is, the lease is fresh enough to be passed on. */
	rig.options.ttl_ms = rig.options.max_ttl_ms = 3600000;
	rig.options.hand_max = HANDOVERS + 1;
	rig_connect();
	ck_assert_int_eq(redlock_acquire(rig_lock(NAME), 0, pass_on, &done), REDLOCK_OK);
	loop_wait(&rig.loop, &done);
	ck_assert_uint_eq(sleeps, 0);
	uv_close((uv_handle_t *)&last, NULL);
}

/* ---- Alarms for the next turn ---------------------------------------------------------------- */

#define COARSE_NS 50000000

static bool is_clock_coarse;

/* On a fast machine, the clock often has not advanced since an alarm was set. A coarse clock makes
 * that the rule. */
int clock_gettime(clockid_t clock, struct timespec *now)
{
	int (*real)(clockid_t, struct timespec *);
	int result;

	*(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
	result = real(clock, now);
	now->tv_nsec -= is_clock_coarse ? now->tv_nsec % COARSE_NS : 0;
	return result;
}

static void count_short_sleeps(uv_prepare_t *prepare)
{
	sleeps += uv_backend_timeout(prepare->loop) == 1;
}

static void on_peeked(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, void *done)
{
	(void)client;
	ck_assert_int_eq(status, REDLOCK_OK);
	ck_assert(!holder->held);
	*(bool *)done = true;
}

RIG_TEST(a_peek_sets_no_timer_of_a_millisecond, rig_3_alone)
{
	static uv_prepare_t last;
	bool done = false;

	ck_assert_int_eq(uv_prepare_init(&rig.loop, &last), 0);
	ck_assert_int_eq(uv_prepare_start(&last, count_short_sleeps), 0);
	is_clock_coarse = true; /* From the start, so that no other alarm is a millisecond away. */
	rig_connect();
	sleeps = 0;
	ck_assert_int_eq(redlock_peek(rig.client, NAME, REDLOCK_TEXT, on_peeked, &done),
			 REDLOCK_OK);
	loop_wait(&rig.loop, &done);
	ck_assert_uint_eq(sleeps, 0);
	uv_close((uv_handle_t *)&last, NULL);
}

/* ---- A loop that is embedded in another one -------------------------------------------------- */

static void after_timers(uv_timer_t *timer)
{
	const bool *drained = timer->data;

	ck_assert(*drained || uv_backend_timeout(timer->loop) == 0);
	uv_close((uv_handle_t *)timer, NULL);
}

/* Since libuv 1.45, uv_run() returns right after the timers. This test looks at that moment from
 * the last timer, so that it also works with earlier versions. */
RIG_TEST(the_loop_does_not_sleep_after_its_timers_while_a_callback_is_due, rig_3)
{
	bool drained = false;
	uv_timer_t timer = {.data = &drained};

	run_until_idle();
	ck_assert_int_eq(redlock_client_drain(rig.client, on_drained, &drained), REDLOCK_OK);
	ck_assert_int_eq(uv_timer_init(&rig.loop, &timer), 0);
	ck_assert_int_eq(uv_timer_start(&timer, after_timers, 0, 0), 0);
	run_until_idle();
	ck_assert(drained);
}

RIG_TEST(a_drain_ends_without_a_sleep_when_the_last_lock_is_left, rig_3)
{
	struct redlock_lock *lock = rig_held();
	bool drained = false;

	ck_assert_int_eq(redlock_client_drain(rig.client, on_drained, &drained), REDLOCK_OK);
	run_until_idle();
	ck_assert_int_eq(redlock_leave(lock), REDLOCK_OK);
	run_until_idle();
	ck_assert(drained);
	redlock_lock_free(lock);
	rig_do("DEL %s", NAME);
}

static void set_nodes_again(struct redlock_client *client, int status,
			    const struct redlock_report *report, void *data)
{
	const char *const urls[] = {rig.urls[0], rig.urls[1], rig.urls[2]};
	unsigned *left = data;

	(void)report;
	ck_assert_int_eq(status, REDLOCK_OK);
	if (--*left > 0) {
		ck_assert_int_eq(
			redlock_client_set_nodes(client, urls, 3, set_nodes_again, left, NULL),
			REDLOCK_OK);
	}
}

/* Setting the same nodes needs no server, so each callback makes the next one due. */
RIG_TEST(what_the_last_callback_of_a_turn_starts_is_done_without_a_sleep, rig_3)
{
	unsigned left = 10;

	set_nodes_again(rig.client, REDLOCK_OK, NULL, &left);
	run_until_idle();
	ck_assert_uint_eq(left, 0);
}
