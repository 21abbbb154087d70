/* test_free_and_close.c - freeing and closing at any moment, from callbacks too: each is told once,
 * and no key and no handle is left. */
#include "rig.h"

/* ---- In callbacks ---------------------------------------------------------------------------- */

static void on_closed(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)unused;
	ck_assert_int_eq(status, REDLOCK_OK);
	*(bool *)data = true;
}

static struct {
	struct outcome outcome;
	bool close, closed;
} ending;

static void end_inside(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *unused)
{
	(void)unused;
	redlock_lock_free(lock);
	if (ending.close) {
		ck_assert_int_eq(redlock_client_close(rig.client, on_closed, &ending.closed), 0);
	}
	outcome_take_freed(lock, status, report, &ending.outcome);
}

/* What a callback is told of. */
enum event { ACQUIRED, REFUSED, EXTENDED, RELEASED, AT_RISK, LOST, EVENTS };

static void cause(enum event event)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;

	redlock_lock_options_init(&options);
	options.ttl_ms = event == AT_RISK || event == LOST ? 2000 : 0;
	options.on_at_risk = event == AT_RISK ? end_inside : NULL;
	options.on_lost = event == LOST ? end_inside : NULL;
	lock = rig_lock_with(rig.client, NAME, &options);
	if (event == REFUSED) {
		rig_do("SET " NAME " %s", STRANGER);
	}
	if (event == ACQUIRED || event == REFUSED) {
		ck_assert_int_eq(redlock_acquire(lock, 0, end_inside, NULL), REDLOCK_OK);
		return;
	}
	rig_acquire(lock);
	if (event == EXTENDED) {
		ck_assert_int_eq(redlock_extend(lock, end_inside, NULL), REDLOCK_OK);
	} else if (event == RELEASED) {
		ck_assert_int_eq(redlock_release(lock, end_inside, NULL), REDLOCK_OK);
	}
}

RIG_TESTS(lock_and_client_may_be_ended_in_any_callback, rig_5_impatient, 0, 2 * EVENTS)
{
	enum event event = (enum event)(_i / 2);

	ending.close = _i % 2;
	cause(event);
	loop_wait_for(&rig.loop, &ending.outcome);
	ck_assert_int_eq(ending.outcome.status, event == REFUSED ? REDLOCK_EHELD
						: event == LOST	 ? REDLOCK_EEXPIRED
								 : REDLOCK_OK);
	if (ending.close) {
		loop_wait(&rig.loop, &ending.closed);
		rig.client = NULL;
	}
	rig_until_count(NAME, event == REFUSED ? STRANGER : NULL, 5);
	ck_assert_uint_eq(ending.outcome.calls, 1);
}

static void on_alarm(uv_timer_t *alarm)
{
	*(bool *)alarm->data = true;
}

/* Many programs wait so for a callback. It must end the sleep even if nothing else happens. */
RIG_TEST(a_loop_that_runs_once_at_a_time_does_not_sleep_over_a_callback, rig_5_impatient)
{
	static uv_timer_t alarm; /* It is closed when the loop turns next. */
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};
	bool too_late = false;

	rig_do("SET " NAME " %s", STRANGER);
	ck_assert_int_eq(uv_timer_init(&rig.loop, &alarm), 0);
	alarm.data = &too_late;
	ck_assert_int_eq(redlock_acquire(lock, REDLOCK_WAIT_FOREVER, outcome_take, &outcome), 0);
	loop_run_ms(&rig.loop, 20);
	ck_assert_int_eq(uv_timer_start(&alarm, on_alarm, LOOP_DEADLINE_MS, 0), 0);
	ck_assert_int_eq(redlock_cancel(lock), REDLOCK_OK);
	while (!outcome.done) {
		(void)uv_run(&rig.loop, UV_RUN_ONCE);
	}
	ck_assert_msg(!too_late, "the loop slept on after the callback");
	ck_assert_int_eq(outcome.status, REDLOCK_ECANCELED);
	uv_close((uv_handle_t *)&alarm, NULL);
	redlock_lock_free(lock);
}

/* ---- Close ----------------------------------------------------------------------------------- */

RIG_TEST(a_client_may_be_closed_at_any_turn_of_its_first_acquire, rig_5_impatient)
{
	for (int turns = 0; turns < 12; turns++) {
		struct redlock_client *client = rig_client();
		struct redlock_lock *lock = rig_lock_of(client, NAME);
		struct outcome outcome = {0};

		ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take_freed, &outcome), 0);
		for (int i = 0; i < turns; i++) {
			loop_turn(&rig.loop);
		}
		close_sync(&rig.loop, client);
		ck_assert_uint_eq(outcome.calls, 1);
		redlock_lock_free(lock);
		rig_until_gone(NAME);
	}
}

RIG_TEST(closing_and_releasing_need_no_callback, rig_5_impatient)
{
	struct redlock_lock *released = rig_lock(NAME), *held = rig_lock("held");

	rig_acquire(released);
	rig_acquire(held);
	ck_assert_int_eq(redlock_release(released, NULL, NULL), REDLOCK_OK);
	rig_until_gone(NAME);
	redlock_lock_free(released);
	redlock_lock_free(held);
	ck_assert_int_eq(redlock_client_close(rig.client, NULL, NULL), REDLOCK_OK);
	rig.client = NULL;
	while (uv_loop_alive(&rig.loop)) {
		(void)uv_run(&rig.loop, UV_RUN_ONCE);
	}
}

RIG_TEST(nothing_and_no_client_can_be_asked_anything, rig_5_impatient)
{
	struct redlock_lock *lock = rig_lock(NAME);

	redlock_lock_free(NULL);
	ck_assert(!redlock_lock_held(NULL));
	ck_assert_uint_eq(redlock_lock_validity_ms(NULL), 0);
	ck_assert_int_eq(redlock_cancel(NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_cancel(lock), REDLOCK_EINVAL); /* Nothing is pending. */
	ck_assert_int_eq(redlock_client_close(NULL, NULL, NULL), REDLOCK_EINVAL);
	redlock_lock_free(lock);
}
