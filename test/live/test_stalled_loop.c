/* test_stalled_loop.c - the loop stands still at a bad moment. */
#include "rig.h"

#include <poll.h>
#include <unistd.h>

#define TTL_MS 3000

/* ---- After the nodes have answered, for longer than the lease: that is no success ------------ */

static struct {
	uv_check_t check;
	struct redlock_lock *lock;
	uint64_t seen_ms; /* Of the lease. */
	bool stood_still;
	unsigned losses;
	struct outcome again;
	int again_status;
} late;

/* libuv runs the check handle first that was started last: this one comes between the answers and
 * the callback. A lease that is there, or has become longer, has just been granted. */
static void on_check(uv_check_t *check)
{
	uint64_t left_ms = redlock_lock_validity_ms(late.lock);

	if (left_ms > late.seen_ms) {
		late.stood_still = true;
		while (redlock_lock_held(late.lock)) {
			(void)usleep(1000);
		}
		(void)uv_check_stop(check);
	}
	late.seen_ms = left_ms;
}

static void stand_still_when_granted(void)
{
	late.seen_ms = redlock_lock_validity_ms(late.lock);
	ck_assert_int_eq(uv_check_init(&rig.loop, &late.check), 0);
	ck_assert_int_eq(uv_check_start(&late.check, on_check), 0);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *unused)
{
	(void)lock, (void)report, (void)unused;
	ck_assert_int_eq(status, REDLOCK_EEXPIRED);
	late.losses++;
}

static void open_lock(void)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.on_lost = on_lost;
	late.lock = rig_lock_with(rig.client, NAME, &options);
}

static void end(void)
{
	ck_assert(late.stood_still);
	uv_close((uv_handle_t *)&late.check, NULL);
	redlock_lock_free(late.lock);
}

/* Whatever comes of it: a loss of this lease would come later. */
static void on_again(struct redlock_lock *lock, int status, const struct redlock_report *report,
		     void *outcome)
{
	ck_assert_uint_eq(late.losses, 0);
	outcome_take(lock, status, report, outcome);
}

static void try_again(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *outcome)
{
	outcome_take(lock, status, report, outcome);
	late.again_status = redlock_acquire(lock, LOOP_DEADLINE_MS, on_again, &late.again);
}

RIG_TEST(a_lease_that_is_over_before_its_callback_was_never_had, rig_3)
{
	struct outcome outcome = {0};

	open_lock();
	stand_still_when_granted();
	ck_assert_int_eq(redlock_acquire(late.lock, 0, try_again, &outcome), REDLOCK_OK);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_msg(outcome.status == REDLOCK_EEXPIRED, "%s",
		      redlock_status_name(outcome.status));
	ck_assert_uint_eq(outcome.report.validity_ms, 0);
	ck_assert_int_eq(late.again_status, REDLOCK_OK);
	loop_wait_for(&rig.loop, &late.again);
	end();
}

static bool is_lost(void *unused)
{
	(void)unused;
	return late.losses > 0;
}

RIG_TEST(a_renewal_that_is_over_before_its_callback_is_none, rig_3)
{
	struct outcome outcome = {0};

	open_lock();
	rig_acquire_brief(late.lock);
	loop_run_ms(&rig.loop, TTL_MS / 10);
	stand_still_when_granted();
	ck_assert_int_eq(redlock_extend(late.lock, outcome_take, &outcome), REDLOCK_OK);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_msg(outcome.status == REDLOCK_EEXPIRED, "%s",
		      redlock_status_name(outcome.status));
	loop_until(&rig.loop, is_lost, NULL, "on_lost comes next");
	loop_run_ms(&rig.loop, 20);
	ck_assert_uint_eq(late.losses, 1);
	end();
}

/* The loop stood still, so that the library had no chance to tell of the end. */
RIG_TEST(a_lease_that_is_over_is_not_extended_though_no_callback_has_said_so, rig_3)
{
	struct outcome outcome = {0};

	open_lock();
	rig_acquire_brief(late.lock);
	while (redlock_lock_held(late.lock)) {
		(void)usleep(1000);
	}
	ck_assert_int_eq(redlock_extend(late.lock, outcome_take, &outcome), REDLOCK_EEXPIRED);
	loop_until(&rig.loop, is_lost, NULL, "on_lost comes next");
	redlock_lock_free(late.lock);
}

/* ---- After a call, before its commands have left: the nodes still get their time ------------- */

#define NODE_TIMEOUT_MS 300

static void work_for_longer_than_the_node_timeout(void)
{
	(void)usleep((NODE_TIMEOUT_MS + 20) * 1000);
}

static void connect_to_distant_nodes(void)
{
	for (size_t i = 0; i < 3; i++) { /* No answer is there when the loop polls first. */
		proxy_delay(rig_proxy(i), PROXY_TO_CLIENT, 5);
	}
	rig.options.node_timeout_ms = NODE_TIMEOUT_MS;
	rig_connect();
}

RIG_TEST(a_program_that_is_busy_after_a_call_is_told_of_no_outage, rig_3_alone)
{
	struct outcome acquired = {0}, released = {0};
	struct redlock_lock *lock;

	connect_to_distant_nodes();
	lock = rig_lock_for(NAME, 10000);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &acquired), REDLOCK_OK);
	work_for_longer_than_the_node_timeout();
	loop_wait_for(&rig.loop, &acquired);
	ck_assert_int_eq(acquired.status, REDLOCK_OK);
	ck_assert_uint_le(acquired.report.validity_ms, 9898 - NODE_TIMEOUT_MS);
	ck_assert_int_eq(redlock_release(lock, outcome_take, &released), REDLOCK_OK);
	work_for_longer_than_the_node_timeout();
	loop_wait_for(&rig.loop, &released);
	ck_assert_int_eq(released.status, REDLOCK_OK);
	redlock_lock_free(lock);
}

static void extend_and_work(struct redlock_lock *lock, int status,
			    const struct redlock_report *report, void *outcome)
{
	(void)report;
	ck_assert_int_eq(status, REDLOCK_OK);
	ck_assert_int_eq(redlock_extend(lock, outcome_take, outcome), REDLOCK_OK);
	work_for_longer_than_the_node_timeout();
}

/* The library looks at its deadlines right after this callback. With one node, no answer is under
 * way during the work. */
RIG_TEST(nor_is_one_that_is_busy_in_a_callback, NULL)
{
	struct outcome extended = {0};
	struct redlock_lock *lock;

	rig_open(1, NULL);
	rig.options.node_timeout_ms = NODE_TIMEOUT_MS;
	rig_connect();
	lock = rig_lock(NAME);
	ck_assert_int_eq(redlock_acquire(lock, 0, extend_and_work, &extended), REDLOCK_OK);
	loop_wait_for(&rig.loop, &extended);
	ck_assert_int_eq(extended.status, REDLOCK_OK);
	rig_give_back(lock);
}

/* ---- Until the library's timer is due, which it has just looked at --------------------------- */

static void on_last_check(uv_check_t *check)
{
	if (check->data != NULL) {
		(void)usleep(((unsigned)uv_backend_timeout(&rig.loop) + 2) * 1000);
	}
}

/* libuv runs timers last since 1.45. A program that has ours in a loop of its own asks next for how
 * long it may sleep: "for ever" would cost it the lock. */
RIG_TEST(a_loop_in_another_loop_always_says_when_it_is_to_run_next, rig_3_alone)
{
	static uv_check_t last; /* Started before that of the client, and so run after it. */
	struct redlock_lock_options options;
	struct redlock_lock *lock;

	last.data = NULL;
	ck_assert_int_eq(uv_check_init(&rig.loop, &last), 0);
	ck_assert_int_eq(uv_check_start(&last, on_last_check), 0);
	rig_connect();
	redlock_lock_options_init(&options);
	options.auto_renew = true;
	options.ttl_ms = TTL_MS;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire_brief(lock);
	last.data = &last;
	for (int i = 0; i < 5; i++) {
		(void)uv_run(&rig.loop, UV_RUN_NOWAIT);
		ck_assert_int_ge(uv_backend_timeout(&rig.loop), 0);
	}
	uv_close((uv_handle_t *)&last, NULL);
	redlock_lock_free(lock);
}

/* The other loop may run ours first, and then the part of the program that makes the call. */
RIG_TEST(a_loop_in_another_loop_is_to_run_at_once_after_a_call, rig_3)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};

	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	ck_assert_int_eq(uv_backend_timeout(&rig.loop), 0);
	loop_wait_for(&rig.loop, &outcome);
	redlock_lock_free(lock);
	ck_assert_int_eq(uv_backend_timeout(&rig.loop), 0);
	rig_until_gone(NAME);
	ck_assert_int_eq(redlock_client_close(rig.client, NULL, NULL), REDLOCK_OK);
	ck_assert_int_eq(uv_backend_timeout(&rig.loop), 0);
	rig.client = rig_client();
	ck_assert_int_eq(uv_backend_timeout(&rig.loop), 0);
}

/* Lowers *@sleep_ms as uv_backend_timeout() does before libuv 1.44. Later versions also return 0
 * while a uv_poll_start() has not reached the kernel. */
static void shorten_sleep(uv_handle_t *handle, void *sleep_ms)
{
	uint64_t *ms = sleep_ms;

	if (handle->type == UV_IDLE && uv_is_active(handle)) {
		*ms = 0;
	} else if (handle->type == UV_TIMER && uv_is_active(handle)) {
		uint64_t due_ms = uv_timer_get_due_in((uv_timer_t *)handle);

		*ms = due_ms < *ms ? due_ms : *ms;
	}
}

/* There is only one node, so that no other connection wakes the program by chance. */
RIG_TEST(a_loop_in_another_loop_is_woken_by_each_reply_with_any_libuv, NULL)
{
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	rig_open(1, NULL);
	rig.options.node_timeout_ms = rig.options.connect_timeout_ms = 60000;
	rig.client = rig_client();
	lock = rig_lock(NAME);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	for (loop_turn(&rig.loop); !outcome.done; loop_turn(&rig.loop)) {
		struct pollfd backend = {.fd = uv_backend_fd(&rig.loop), .events = POLLIN};
		uint64_t sleep_ms = UINT64_MAX;

		uv_walk(&rig.loop, shorten_sleep, &sleep_ms);
		/* The steps of the timeouts are longer than this, and must not be needed. */
		if (sleep_ms < 1000) {
			(void)poll(&backend, 1, (int)sleep_ms);
		} else {
			ck_assert_msg(poll(&backend, 1, LOOP_DEADLINE_MS) == 1, "it was not woken");
		}
	}
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	rig_give_back(lock);
}
