/* test_slow_loop.c - a loop that starts late or turns slowly does not blame healthy servers. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <redlock/stats.h>
#include <stdlib.h>
#include <string.h>

static unsigned outages;

static void on_quorum(struct redlock_client *client, int status,
		      const struct redlock_report *report, void *unused)
{
	(void)client, (void)report, (void)unused;
	outages += status != REDLOCK_OK;
}

static void expect_granted(const struct outcome *outcome)
{
	struct redlock_error why;

	ck_assert_msg(outcome->status == REDLOCK_OK, "%s",
		      redlock_report_text(&outcome->report, outcome->status, &why));
}

/* Work for @ms, and then run the loop once, as a game does in each frame. */
static void run_frame(unsigned ms)
{
	uv_sleep(ms);
	loop_turn(&rig.loop);
}

/* ---- Logging in ------------------------------------------------------------------------------ */

RIG_TEST(a_loop_that_starts_late_gets_whole_leases_and_no_outage, rig_3_alone)
{
	/* A lease of 10 s has at least 98% of that time, less the drift allowance. */
	const uint64_t whole_ms = 9690;
	struct outcome outcomes[2] = {{0}};
	struct redlock_lock *locks[2];
	uint64_t started_ms;

	rig.options.node_timeout_ms = rig.options.connect_timeout_ms = 1000;
	rig.options.on_quorum = on_quorum;
	rig.client = rig_client();
	locks[0] = rig_lock_for("tries", 10000);
	locks[1] = rig_lock_for("waits", 10000);
	ck_assert_int_eq(redlock_acquire(locks[0], 0, outcome_take, &outcomes[0]), REDLOCK_OK);
	ck_assert_int_eq(redlock_acquire(locks[1], LOOP_DEADLINE_MS, outcome_take, &outcomes[1]),
			 REDLOCK_OK);
	uv_sleep(1100);
	started_ms = loop_clock_ms();
	for (size_t i = 0; i < 2; i++) {
		loop_wait_for(&rig.loop, &outcomes[i]);
		expect_granted(&outcomes[i]);
		ck_assert_uint_ge(outcomes[i].at_ms + outcomes[i].left_ms, started_ms + whole_ms);
		redlock_lock_free(locks[i]);
	}
	ck_assert_uint_eq(outages, 0);
}

static void rig_3_with_password(void)
{
	rig_open(3, &(struct server_options){.password = "secret"});
	rig_reach(":secret@", "");
}

/* A login takes at least four turns, however fast the server is. */
RIG_TEST(a_loop_that_turns_twice_in_a_connect_timeout_logs_in, rig_3_with_password)
{
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	rig.options.connect_timeout_ms = 250;
	rig.options.on_quorum = on_quorum;
	rig.client = rig_client();
	lock = rig_lock(NAME);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	while (!outcome.done) {
		run_frame(125);
	}
	expect_granted(&outcome);
	ck_assert_uint_eq(outages, 0);
	rig_give_back(lock);
}

/* ---- Acquiring ------------------------------------------------------------------------------- */

static void work_while_the_servers_answer(uv_async_t *work)
{
	rig_go_on(3);
	uv_sleep(1100);
	uv_close((uv_handle_t *)work, NULL);
}

RIG_TEST(a_lease_that_is_granted_during_a_long_callback_is_extended_first, rig_3_alone)
{
	static uv_async_t work;
	struct outcome outcome = {0};
	struct redlock_lock *lock;
	uint64_t started_ms;

	rig.options.node_timeout_ms = 1000;
	rig_connect();
	lock = rig_lock_for(NAME, 10000);
	rig_hang(3);
	ck_assert_int_eq(uv_async_init(&rig.loop, &work, work_while_the_servers_answer), 0);
	ck_assert_int_eq(uv_async_send(&work), 0);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	started_ms = loop_clock_ms();
	loop_wait_for(&rig.loop, &outcome);
	expect_granted(&outcome);
	ck_assert_uint_ge(outcome.at_ms + outcome.left_ms, started_ms + 10500);
	rig_give_back(lock);
}

/* ---- Renewing -------------------------------------------------------------------------------- */

#define TTL_MS 4500
#define NODE_TIMEOUT_MS 100

static struct {
	struct redlock_lock *lock;
	uint64_t first_end_ms; /* When the lease expires unless it is renewed. */
	unsigned notices;      /* That it is at risk. */
} held;

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *unused)
{
	(void)lock, (void)status, (void)report, (void)unused;
	held.notices++;
}

static uint64_t lease_end_ms(void)
{
	return loop_clock_ms() + redlock_lock_validity_ms(held.lock);
}

static void hold_with_renewal(void)
{
	struct redlock_lock_options options;

	rig.options.node_timeout_ms = NODE_TIMEOUT_MS;
	rig_connect();
	redlock_lock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.auto_renew = true;
	options.on_at_risk = on_at_risk;
	held.lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire_brief(held.lock);
	rig_until_heard(rig.client);
	held.first_end_ms = lease_end_ms();
}

static bool is_renewed(void)
{
	bool renewed = lease_end_ms() > held.first_end_ms + TTL_MS / 10;

	ck_assert_msg(redlock_lock_held(held.lock), "the lease has expired");
	return renewed;
}

static void let_go(void)
{
	redlock_lock_free(held.lock);
	rig_until_gone(NAME);
}

static void work_in_each_turn(uv_async_t *work)
{
	uv_sleep(NODE_TIMEOUT_MS * 3 / 2);
	ck_assert_int_eq(uv_async_send(work), 0);
}

/* Each reply arrives just after the loop has polled. */
RIG_TEST(io_callbacks_that_outlast_the_node_timeout_do_not_prevent_a_renewal, rig_3_alone)
{
	static uv_async_t work;

	for (size_t i = 0; i < 3; i++) {
		proxy_delay(rig_proxy(i), PROXY_TO_CLIENT, 10);
	}
	hold_with_renewal();
	ck_assert_int_eq(uv_async_init(&rig.loop, &work, work_in_each_turn), 0);
	ck_assert_int_eq(uv_async_send(&work), 0);
	while (!is_renewed()) {
		loop_turn(&rig.loop);
	}
	uv_close((uv_handle_t *)&work, NULL);
	let_go();
}

static void work_past_the_at_risk_time(uv_async_t *work)
{
	if (*(bool *)work->data) {
		rig_go_on(3);
	}
	while (redlock_lock_validity_ms(held.lock) > TTL_MS * 3 / 10) {
		uv_sleep(10);
	}
	uv_close((uv_handle_t *)work, NULL);
}

/* The servers answer the renewal during the callback, or they go on hanging. */
RIG_TESTS(a_lease_is_at_risk_after_a_long_callback_only_if_no_reply_has_arrived, rig_3_alone, 0, 2)
{
	static uv_async_t work;
	bool answers = _i == 0;

	hold_with_renewal();
	rig_hang(3);
	run_frame(TTL_MS / 3);
	ck_assert_int_eq(uv_async_init(&rig.loop, &work, work_past_the_at_risk_time), 0);
	work.data = &answers;
	ck_assert_int_eq(uv_async_send(&work), 0);
	loop_turn(&rig.loop);
	ck_assert_uint_eq(held.notices, !answers);
	ck_assert(is_renewed() == answers);
	if (!answers) {
		rig_go_on(3);
	}
	let_go();
}

static uint64_t count_timeouts(void)
{
	struct redlock_node_stats node;

	ck_assert_int_eq(redlock_client_node_stats(rig.client, 0, &node), REDLOCK_OK);
	return node.timeouts;
}

/* The renewal needs four turns to time out. To save some of them for the lease, the check for a
 * dead connection must have begun by then. */
RIG_TEST(a_slow_loop_replaces_a_dead_connection_early_and_keeps_its_lease, NULL)
{
	long long connections;
	struct proxy *proxy;
	uint64_t timeouts;

	rig_open(1, NULL);
	proxy = rig_proxy(0);
	hold_with_renewal();
	timeouts = count_timeouts();
	connections = server_statistic(&rig.servers.at[0], "total_connections_received");
	proxy_forget(proxy);
	while (count_timeouts() == timeouts && !is_renewed()) {
		run_frame(NODE_TIMEOUT_MS);
	}
	while (server_statistic(&rig.servers.at[0], "total_connections_received") == connections) {
		/* The loop does not run meanwhile. */
		ck_assert_msg(redlock_lock_held(held.lock), "the check has not begun");
		uv_sleep(5);
	}
	while (!is_renewed()) {
		run_frame(NODE_TIMEOUT_MS);
	}
	let_go();
}
