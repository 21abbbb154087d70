/* test_on_waiting.c - a program hears what it waits for, while it waits. */
#include "waiter.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>

/* What on_waiting was told last, and what it is to do then. */
static struct outcome heard;
static void (*act)(struct redlock_lock *lock);
/* This one has heard enough. */
static const struct redlock_lock *deaf;

static void on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	if (lock == deaf) {
		return;
	}
	outcome_take(lock, status, report, data);
	if (act != NULL) {
		act(lock);
	}
}

static void start_hearing(struct waiter *waiter, struct redlock_client *client)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.on_waiting = on_waiting;
	options.data = &heard;
	memset(waiter, 0, sizeof *waiter);
	waiter->lock = rig_lock_with(client, NAME, &options);
	ck_assert_int_eq(
		redlock_acquire(waiter->lock, REDLOCK_WAIT_FOREVER, outcome_take, &waiter->outcome),
		REDLOCK_OK);
}

static void hear_again(void)
{
	heard.done = false;
	heard.calls = 0;
	loop_wait_for(&rig.loop, &heard);
}

static void give_up(struct waiter *waiter)
{
	redlock_lock_free(waiter->lock);
	loop_wait_for(&rig.loop, &waiter->outcome);
	ck_assert_int_eq(waiter->outcome.status, REDLOCK_ECANCELED);
}

/* ---- Another owner has it -------------------------------------------------------------------- */

RIG_TEST(a_waiter_hears_that_another_owner_has_it_and_for_how_long, rig_5)
{
	struct waiter waiter;

	do_everywhere("SET " NAME " theirs PX 600000");
	start_hearing(&waiter, rig.client);
	hear_again();
	ck_assert_int_eq(heard.status, REDLOCK_EHELD);
	ck_assert_uint_ge(outcome_votes(&heard, REDLOCK_VOTE_HELD), 3);
	for (size_t i = 0; i < 5; i++) {
		if (heard.nodes[i].vote == REDLOCK_VOTE_HELD) {
			ck_assert_int_gt(heard.nodes[i].remaining_ms, 0);
			ck_assert_int_lt(heard.nodes[i].remaining_ms, 600000);
		}
	}
	ck_assert_uint_ge(heard.report.waited_ms, 1000);
	ck_assert_uint_eq(heard.report.validity_ms, 0);
	hear_again(); /* And again, for as long as it lasts. */
	stranger_leaves();
	expect_won(&waiter);
	heard.calls = 0;
	loop_run_ms(&rig.loop, 1500);
	ck_assert_uint_eq(heard.calls, 0);
	finish(&waiter);
}

RIG_TEST(a_waiter_hears_how_many_are_ahead_of_it, rig_5)
{
	struct redlock_client *other = rig_connected_client();
	struct waiter first, second;

	stranger_everywhere();
	start_hearing(&first, other);
	hear_again();
	ck_assert_int_eq(heard.report.way, REDLOCK_WAY_LINE);
	ck_assert_int_eq(heard.report.ahead, 0);
	deaf = first.lock;
	start_hearing(&second, rig.client);
	hear_again();
	ck_assert_int_eq(heard.report.ahead, 1);
	give_up(&second);
	give_up(&first);
	close_sync(&rig.loop, other);
}

RIG_TEST(a_waiter_behind_a_lock_of_its_own_client_hears_that_and_gets_no_token_that_was_read, rig_5)
{
	struct redlock_lock *holder = rig_lock(NAME);
	char token[REDLOCK_TOKEN_MAX + 1];
	struct waiter waiter;

	rig_acquire(holder);
	rig_token(holder, token, sizeof token);
	start_hearing(&waiter, rig.client);
	hear_again();
	ck_assert_int_eq(heard.status, REDLOCK_EHELD);
	ck_assert_int_eq(heard.report.way, REDLOCK_WAY_CLIENT);
	rig_release(holder);
	expect_won(&waiter);
	ck_assert_str_ne(redlock_lock_token(waiter.lock, NULL), token);
	finish(&waiter);
	redlock_lock_free(holder);
}

static void cancel(struct redlock_lock *lock)
{
	ck_assert_int_eq(redlock_cancel(lock), 0);
}

RIG_TESTS(a_waiter_may_give_up_or_be_freed_when_it_hears_why, rig_5, 0, 2)
{
	struct waiter waiter;

	act = _i == 0 ? cancel : redlock_lock_free;
	stranger_everywhere();
	start_hearing(&waiter, rig.client);
	loop_wait_for(&rig.loop, &waiter.outcome);
	ck_assert_int_eq(waiter.outcome.status, REDLOCK_ECANCELED);
	ck_assert_uint_eq(heard.calls, 1);
	if (act == cancel) {
		redlock_lock_free(waiter.lock);
	}
}

/* ---- Too few nodes can vote ------------------------------------------------------------------ */

/* Node 0 says why it does not vote. */
static void expect_to_hear(const char *words, enum redlock_vote vote)
{
	ck_assert_int_eq(heard.status, REDLOCK_ENOQUORUM);
	ck_assert_int_eq(heard.nodes[0].vote, vote);
	ck_assert_msg(strstr(heard.errors[0], words) != NULL, "%s", heard.errors[0]);
}

static void rig_1_secret(void)
{
	rig_open(1, &(struct server_options){.password = "right"});
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "redis://:wrong@%s",
		       rig.servers.at[0].address);
	rig.client = rig_client();
}

RIG_TEST(a_waiter_hears_that_the_password_is_wrong, rig_1_secret)
{
	struct waiter waiter;

	start_hearing(&waiter, rig.client);
	hear_again();
	expect_to_hear("password", REDLOCK_VOTE_UNREACHABLE);
	ck_assert_ptr_null(strstr(heard.errors[0], "wrong@"));
	give_up(&waiter);
}

static void rig_3_hung(void)
{
	rig_open(3, NULL);
	rig.options.node_timeout_ms = 1500; /* Longer than until the first report. */
	rig_connect();
	server_stop(&rig.servers.at[0]);
	server_stop(&rig.servers.at[1]);
}

static void expect_to_hear_of_silence(void)
{
	hear_again();
	/* The report may be about a later round, which found the silent connection closed. */
	if (heard.nodes[0].vote == REDLOCK_VOTE_UNREACHABLE) {
		expect_to_hear("no answer; connecting again", REDLOCK_VOTE_UNREACHABLE);
	} else {
		expect_to_hear("no answer in time", REDLOCK_VOTE_TIMED_OUT);
	}
}

RIG_TEST(a_waiter_hears_of_nodes_that_hang_when_their_time_is_up, rig_3_hung)
{
	struct waiter waiter;

	start_hearing(&waiter, rig.client);
	expect_to_hear_of_silence();
	rig_go_on(2);
	expect_won(&waiter);
	finish(&waiter);
}

/* A failure and a grant are two replies of three, but the round is still open. */
RIG_TEST(a_waiter_hears_of_no_outage_while_a_slow_node_can_complete_the_quorum, rig_3)
{
	struct waiter waiter;

	server_kill(&rig.servers.at[0]);
	rig_wait_complaints(rig.client, 1, "onnection");
	server_stop(&rig.servers.at[1]);
	start_hearing(&waiter, rig.client);
	loop_run_ms(&rig.loop, 1200); /* Beyond the first report, but within the node timeout. */
	ck_assert_uint_eq(heard.calls, 0);
	server_continue(&rig.servers.at[1]);
	expect_won(&waiter);
	finish(&waiter);
}

static void expect_a_majority_to_be_connecting(struct redlock_lock *lock)
{
	(void)lock;
	ck_assert_uint_ge(outcome_votes(&heard, REDLOCK_VOTE_UNREACHABLE), 2);
}

/* A report is due when two distant nodes have granted the lock, which waits a little for the third
 * (0), or when they have logged in and are still within their timeout (1). */
RIG_TESTS(a_waiter_hears_of_no_outage_while_a_quorum_is_only_far_away, rig_3_alone, 0, 2)
{
	struct waiter waiter;

	for (size_t i = 0; i < 2; i++) {
		proxy_delay(rig_proxy(i), PROXY_TO_CLIENT, _i == 0 ? 300 : 450);
	}
	server_stop(&rig.servers.at[2]);
	rig.options.node_timeout_ms = 1500;
	rig.options.connect_timeout_ms = LOOP_DEADLINE_MS;
	rig.client = rig_client();
	act = expect_a_majority_to_be_connecting;
	start_hearing(&waiter, rig.client);
	expect_won(&waiter);
	server_continue(&rig.servers.at[2]);
	finish(&waiter);
}

/* A stall uses up only one of the four steps of the node timeout, however long it is. */
RIG_TEST(a_waiter_whose_loop_stalls_hears_of_nodes_that_hang_after_it_has_listened, rig_3_hung)
{
	uint32_t timeout_ms = rig.options.node_timeout_ms;
	struct waiter waiter;

	start_hearing(&waiter, rig.client);
	loop_turn(&rig.loop);
	uv_sleep(timeout_ms);
	expect_to_hear_of_silence();
	ck_assert_uint_ge(heard.report.waited_ms, timeout_ms + timeout_ms / 2);
	/* The next report is overdue after this stall, which must not hide what is known. */
	uv_sleep(1000);
	expect_to_hear_of_silence();
	rig_go_on(2);
	expect_won(&waiter);
	finish(&waiter);
}

static void stall(uv_async_t *work)
{
	uv_sleep(rig.options.node_timeout_ms + 100);
	uv_close((uv_handle_t *)work, NULL);
}

/* The first report is due when the stall ends, but the login (0) or the first round (1) still has
 * replies to read. */
RIG_TESTS(a_waiter_whose_loop_stalls_hears_nothing_against_healthy_nodes, rig_3_alone, 0, 2)
{
	static uv_async_t work;
	struct waiter waiter;

	for (size_t i = 0; i < 3; i++) {
		proxy_delay(rig_proxy(i), PROXY_TO_CLIENT, 10);
	}
	stranger_everywhere();
	rig.options.node_timeout_ms = rig.options.connect_timeout_ms = 1000;
	rig.client = _i == 0 ? rig_client() : rig_connected_client();
	start_hearing(&waiter, rig.client);
	ck_assert_int_eq(uv_async_init(&rig.loop, &work, stall), 0);
	ck_assert_int_eq(uv_async_send(&work), 0);
	hear_again();
	ck_assert_msg(heard.status == REDLOCK_EHELD, "%s: %s", redlock_status_name(heard.status),
		      heard.errors[0]);
	ck_assert_uint_eq(outcome_votes(&heard, REDLOCK_VOTE_TIMED_OUT), 0);
	give_up(&waiter);
}

static void rig_1_guarded(void)
{
	rig_open(1, NULL);
	rig.options.guard = REDLOCK_GUARD_ON;
	rig.options.ttl_ms = rig.options.max_ttl_ms = 5000;
}

static unsigned long uptime(void)
{
	redisReply *info = server_command(&rig.servers.at[0], "INFO server");
	unsigned long seconds = strtoul(
		strstr(info->str, "uptime_in_seconds:") + strlen("uptime_in_seconds:"), NULL, 10);

	freeReplyObject(info);
	return seconds;
}

RIG_TEST(a_waiter_hears_that_a_node_may_have_restarted_or_is_new_and_when_it_votes, rig_1_guarded)
{
	struct waiter waiter;
	unsigned seconds = 0;

	rig.client = rig_client();
	start_hearing(&waiter, rig.client);
	hear_again();
	expect_to_hear("new or restarted node, votes in ", REDLOCK_VOTE_WITHHELD);
	give_up(&waiter);
	close_sync(&rig.loop, rig.client);
	while (uptime() <= 6) { /* Then no restart can have made it forget a lease. */
		loop_run_ms(&rig.loop, 50);
	}
	server_do(&rig.servers.at[0], "DEL redlock:incarnation");
	rig.client = rig_client();
	start_hearing(&waiter, rig.client);
	hear_again();
	expect_to_hear("new node, votes in ", REDLOCK_VOTE_WITHHELD);
	ck_assert_int_eq(sscanf(heard.errors[0], "new node, votes in %u s", &seconds), 1);
	ck_assert(seconds >= 1 && seconds <= 6);
	expect_won(&waiter);
	finish(&waiter);
}
