/* test_quorum.c - nodes that are dead or hang, a network that delays and cuts, and connections that
 * end. */
#include "rig.h"

#include <poll.h>
#include <string.h>

/* ---- Dead and hung nodes --------------------------------------------------------------------- */

RIG_TEST(a_node_that_comes_back_votes_again, rig_5_impatient)
{
	struct redlock_lock *lock = rig_lock(NAME);

	for (size_t i = 0; i < 3; i++) {
		server_kill(&rig.servers.at[i]);
	}
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	rig_until_gone(NAME);
	server_start_again(&rig.servers.at[1], false);
	rig_wait_up(rig.client, 3);
	rig_acquire(lock);
	rig_give_back(lock);
}

RIG_TEST(a_dead_and_a_hung_node_are_not_waited_for, rig_5_impatient)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome;

	rig_hang(1);
	server_kill(&rig.servers.at[3]);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_OK);
	ck_assert_uint_eq(outcome_votes(&outcome, REDLOCK_VOTE_GRANTED), 3);
	ck_assert_int_eq(outcome.nodes[0].vote, REDLOCK_VOTE_NONE);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_release(lock);
	rig_go_on(1);
	rig_until_gone(NAME);
	redlock_lock_free(lock);
}

RIG_TEST(a_hung_majority_fails_in_time_and_keeps_no_key_when_it_goes_on, rig_5_impatient)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome;

	rig_hang(3);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	ck_assert_uint_ge(outcome_votes(&outcome, REDLOCK_VOTE_TIMED_OUT), 3);
	rig_go_on(3);
	/* Each of the three now runs the SET that waited in its socket. */
	rig_until_gone(NAME);
	rig_wait_up(rig.client, 5);
	rig_until_gone(NAME);
	rig_acquire(lock);
	rig_give_back(lock);
}

/* ---- A bad network --------------------------------------------------------------------------- */

static void rig_3_proxied(void)
{
	rig_open(3, NULL);
	rig.options.node_timeout_ms = 1000;
	for (size_t i = 0; i < 3; i++) {
		(void)rig_proxy(i);
	}
	rig_connect();
}

static void hold(enum proxy_way way, bool hold)
{
	proxy_hold(rig.proxies[0], way, hold);
	proxy_hold(rig.proxies[1], way, hold);
}

static bool both_are_pending(void *way)
{
	enum proxy_way which = *(enum proxy_way *)way;

	return proxy_pending(rig.proxies[0], which) > 0 && proxy_pending(rig.proxies[1], which) > 0;
}

/* The requests, or the answers to them, wait in two of three proxies until the attempt has failed;
 * @cut: then their connections break. */
static void expect_no_key_is_left(enum proxy_way way, bool cut)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};

	hold(way, true);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	loop_until(&rig.loop, both_are_pending, &way, "bytes wait in the proxies");
	if (cut) {
		proxy_cut(rig.proxies[0]);
		proxy_cut(rig.proxies[1]);
	}
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_ENOQUORUM);
	hold(way, false);
	rig_wait_up(rig.client, 3);
	rig_until_gone(NAME);
	ck_assert_uint_eq(outcome.calls, 1);
	redlock_lock_free(lock);
	rig_expect_works();
}

RIG_TEST(a_grant_that_comes_too_late_is_released, rig_3_proxied)
{
	expect_no_key_is_left(PROXY_TO_CLIENT, false);
}

RIG_TEST(a_request_that_arrives_too_late_is_undone_behind_itself, rig_3_proxied)
{
	expect_no_key_is_left(PROXY_TO_SERVER, false);
}

RIG_TEST(a_connection_cut_between_request_and_reply_leaves_no_key, rig_3_proxied)
{
	expect_no_key_is_left(PROXY_TO_CLIENT, true);
}

/* ---- Connections that end -------------------------------------------------------------------- */

/* As 'timeout 300' does it, a NAT, or a cloud's proxy. */
RIG_TEST(a_lease_outlives_its_connections_and_the_next_attempt_makes_new_ones, rig_5)
{
	struct redlock_lock *lock = rig_held();

	rig_do("CLIENT KILL TYPE normal SKIPME yes");
	rig_wait_up(rig.client, 5);
	ck_assert(redlock_lock_held(lock));
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_release(lock);
	for (int turns = 0; turns < 6; turns += 2) {
		loop_run_ms(&rig.loop, 1100); /* Long enough to count as idle. */
		rig_do("CLIENT KILL TYPE normal SKIPME yes");
		for (int i = 0; i < turns; i++) {
			loop_turn(&rig.loop);
		}
		rig_acquire(lock);
		rig_release(lock);
	}
	redlock_lock_free(lock);
}

static unsigned refusals;

static void count_refusals(struct redlock_client *client, const char *line, void *data)
{
	(void)client, (void)data;
	refusals += strstr(line, "Connection refused") != NULL;
}

/* The connect timeout is set before the pause between two connections: a loop that sleeps for the
 * former misses the latter. */
static void rig_patient(void)
{
	rig_open(1, NULL);
	rig.options.connect_timeout_ms = 600000;
	rig.options.trace = count_refusals;
	rig_connect();
}

/* The other loop turns ours without waiting, and sleeps for as long as uv_backend_timeout() says.
 */
RIG_TEST(a_client_in_another_event_loop_connects_again_in_time, rig_patient)
{
	struct pollfd ours = {.fd = uv_backend_fd(&rig.loop), .events = POLLIN};

	server_kill(&rig.servers.at[0]);
	while (refusals < 3) {
		(void)uv_run(&rig.loop, UV_RUN_NOWAIT);
		(void)poll(&ours, 1, uv_backend_timeout(&rig.loop));
	}
}
