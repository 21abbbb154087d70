/* test_idle_connections.c - connections that were idle for long, and vanished meanwhile without a
 * word. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

/* What the library takes for a long time. */
#define LONG_MS 5100

/* Nothing but a new connection can bring an answer within the test's deadline. */
static void rig_patient(void)
{
	rig_open(3, NULL);
	rig.options.node_timeout_ms = 2 * LOOP_DEADLINE_MS;
	for (size_t i = 0; i < 3; i++) {
		(void)rig_proxy(i);
	}
	rig_connect();
}

static void forget_connections(void)
{
	loop_run_ms(&rig.loop, LONG_MS);
	for (size_t i = 0; i < 3; i++) {
		proxy_forget(rig.proxies[i]);
	}
}

static unsigned long long connections_lost(void)
{
	struct redlock_node_stats stats;
	unsigned long long lost = 0;

	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_eq(redlock_client_node_stats(rig.client, i, &stats), REDLOCK_OK);
		lost += stats.disconnects;
	}
	return lost;
}

RIG_TEST(a_free_lock_is_had_though_all_connections_have_vanished, rig_patient)
{
	struct redlock_lock *lock = rig_lock(NAME);

	forget_connections();
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_OK);
	rig_release(lock);
	redlock_lock_free(lock);
}

/* The release went into nothing. It is sent again. */
RIG_TEST(what_was_released_on_connections_that_have_vanished_is_free, rig_patient)
{
	struct redlock_lock *lock = rig_held();

	forget_connections();
	(void)release_sync(&rig.loop, lock, NULL);
	rig_until_gone(NAME);
	redlock_lock_free(lock);
}

RIG_TEST(a_client_that_closes_after_the_servers_have_dropped_it_releases_its_lock, rig_3)
{
	struct redlock_lock *lock = rig_held();

	rig_do("CLIENT KILL TYPE normal");
	redlock_lock_free(lock);
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(rig_count(NAME, NULL), 3);
}

static void rig_hasty(void)
{
	rig_open(3, NULL);
	rig.options.node_timeout_ms = 400;
	rig.options.connect_timeout_ms = LOOP_DEADLINE_MS;
	for (size_t i = 0; i < 3; i++) {
		(void)rig_proxy(i);
	}
	rig_connect();
}

static void work(uv_idle_t *idle)
{
	(void)idle;
	uv_sleep(250);
}

/* The login takes longer than the node timeout, because of the loop or because of the network. */
RIG_TESTS(such_a_client_releases_its_lock_however_slow_the_login_is, rig_hasty, 0, 2)
{
	struct redlock_lock *lock = rig_lock_for(NAME, 60000);
	static uv_idle_t idle;

	ck_assert_int_eq(acquire_sync(&rig.loop, lock, LOOP_DEADLINE_MS, NULL), REDLOCK_OK);
	rig_until_heard(rig.client);
	for (size_t i = 0; i < 3; i++) {
		proxy_cut(rig.proxies[i]);
		proxy_delay(rig.proxies[i], PROXY_TO_CLIENT, _i == 0 ? 0 : 450);
	}
	uv_idle_init(&rig.loop, &idle);
	if (_i == 0) {
		uv_idle_start(&idle, work);
	}
	redlock_lock_free(lock);
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	uv_close((uv_handle_t *)&idle, NULL);
	loop_turn(&rig.loop);
	rig_until_gone(NAME);
}

/* ---- Those that were not idle ---------------------------------------------------------------- */

static unsigned ended;
static bool vanish_after_login;

static void hear(struct redlock_client *from, const char *line, void *data)
{
	(void)from, (void)data;
	ended += strstr(line, "the server answers only on other connections") != NULL;
	for (size_t i = 0; vanish_after_login && i < 3; i++) {
		char up[32];

		(void)snprintf(up, sizeof up, "node %zu: up", i + 1);
		if (strstr(line, up) != NULL) {
			proxy_forget(rig.proxies[i]);
		}
	}
}

static void rig_traced(void)
{
	rig_open(3, NULL);
	rig.options.trace = hear;
	rig.options.node_timeout_ms = 1000;
	for (size_t i = 0; i < 3; i++) {
		(void)rig_proxy(i);
	}
	rig_connect();
}

static bool all_have_ended(void *unused)
{
	(void)unused;
	return ended == 3;
}

RIG_TEST(connections_that_vanish_while_a_lease_is_renewed_are_replaced, rig_traced)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;

	redlock_lock_options_init(&options);
	options.ttl_ms = 9000;
	options.auto_renew = true;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire(lock);
	rig_until_heard(rig.client);
	for (size_t i = 0; i < 3; i++) {
		proxy_forget(rig.proxies[i]);
	}
	loop_until(&rig.loop, all_have_ended, NULL, "a new connection to each node");
	rig_wait_up(rig.client, 3);
	rig_give_back(lock);
}

static struct outcome try_on_vanished_connections(void)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome;

	rig_until_heard(rig.client);
	for (size_t i = 0; i < 3; i++) {
		proxy_forget(rig.proxies[i]);
	}
	if (acquire_sync(&rig.loop, lock, 0, &outcome) == REDLOCK_OK) {
		rig_release(lock);
	}
	redlock_lock_free(lock);
	return outcome;
}

RIG_TEST(a_try_on_connections_that_have_vanished_gets_a_round_on_new_ones, rig_traced)
{
	struct outcome outcome = try_on_vanished_connections();

	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	ck_assert_uint_eq(outcome.report.attempts, 2);
}

static void assert_try_fails_within_two_rounds(void)
{
	struct outcome outcome = try_on_vanished_connections();

	ck_assert_int_eq(outcome.status, REDLOCK_ENOQUORUM);
	ck_assert_uint_le(outcome.report.attempts, 2);
}

/* Two servers hang, or all three. */
RIG_TESTS(a_try_during_an_outage_gets_at_most_one_more_round, rig_traced, 2, 4)
{
	rig_hang((size_t)_i);
	assert_try_fails_within_two_rounds();
	rig_go_on((size_t)_i);
}

RIG_TEST(a_try_gets_no_third_round_if_the_new_connections_vanish_too, rig_traced)
{
	vanish_after_login = true;
	assert_try_fails_within_two_rounds();
	vanish_after_login = false;
	for (size_t i = 0; i < 3; i++) {
		proxy_cut(rig.proxies[i]);
	}
}

/* ---- Servers that are slow, or full ---------------------------------------------------------- */

/* Many clients that connect again and again would make it worse. */
RIG_TEST(a_server_that_hangs_is_asked_once_more_and_keeps_its_connections, rig_patient)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};
	long long before[3];

	for (size_t i = 0; i < 3; i++) {
		before[i] = server_statistic(&rig.servers.at[i], "total_connections_received");
	}
	loop_run_ms(&rig.loop, LONG_MS);
	rig_hang(3);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	loop_run_ms(&rig.loop, 1000);
	rig_go_on(3);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	ck_assert_uint_eq(connections_lost(), 0);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_le(server_statistic(&rig.servers.at[i], "total_connections_received"),
				 before[i] + 1);
	}
	rig_release(lock);
	redlock_lock_free(lock);
}

/* A server that has no room for one more would close the new one; the old one may be well. */
RIG_TEST(a_connection_is_kept_where_there_is_no_room_for_another, rig_patient)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};

	rig_do("CONFIG SET maxclients 1");
	loop_run_ms(&rig.loop, LONG_MS);
	for (size_t i = 0; i < 3; i++) {
		proxy_delay(rig.proxies[i], PROXY_TO_CLIENT, 300);
	}
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_OK);
	ck_assert_uint_eq(connections_lost(), 0);
	rig_do("CONFIG SET maxclients 100");
	rig_release(lock);
	redlock_lock_free(lock);
}
