/* test_mismatch.c - clients whose settings do not fit notice each other on the servers. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COMMON "redlock:incarnation:clients"
#define WAIT_MS 500
#define SLOW_MS 250
/* A client leaves its line on all of its servers within this time. After that, others conclude that
 * it does not use a server without its line. */
#define ARRIVAL_MS 8000
#define SECOND_US UINT64_C(1000000)

static struct redlock_client *other;

/* Short, so that clients look at each other often. */
static void rig_short(void)
{
	rig_open(5, NULL);
	rig.options.max_ttl_ms = 3000;
	rig.options.ttl_ms = 1500;
}

/* A client of the first @count servers. */
static struct redlock_client *client_near(size_t count)
{
	const char *urls[SERVERS_MAX];
	struct redlock_client *client;

	for (size_t i = 0; i < count; i++) {
		urls[i] = rig.urls[i];
	}
	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, urls, count, &rig.options, NULL),
			 0);
	return client;
}

/* The same, connected to all of them. */
static struct redlock_client *client_of(size_t count)
{
	struct redlock_client *client = client_near(count);

	rig_wait_up(client, count);
	return client;
}

static char seen[4096];

static void keep(struct redlock_client *client, int status,
		 const struct redlock_inspection *inspection, void *done)
{
	(void)client;
	ck_assert_int_eq(status, 0);
	(void)snprintf(seen, sizeof seen, "%s", inspection->mismatch);
	*(bool *)done = true;
}

/* What a client says that does not fit. */
static const char *mismatch(struct redlock_client *client)
{
	bool done = false;

	ck_assert_int_eq(redlock_inspect(client, NULL, 0, keep, &done), 0);
	loop_wait(&rig.loop, &done);
	return seen;
}

static bool has_noticed(void *client)
{
	return mismatch(client)[0] != '\0';
}

static bool is_content(void *client)
{
	return !has_noticed(client);
}

static void expect_mismatch(struct redlock_client *client, const char *words)
{
	loop_until(&rig.loop, has_noticed, client, words);
	ck_assert_msg(strstr(seen, words) != NULL, "%s", seen);
	ck_assert_msg(strchr(seen, '\n') == NULL, "%s", seen);
}

/* Both have had the time to look at each other, and to go wrong. */
static void expect_none(void)
{
	loop_run_ms(&rig.loop, ARRIVAL_MS + 1500);
	ck_assert_str_eq(mismatch(rig.client), "");
	ck_assert_str_eq(mismatch(other), "");
}

static void end(void)
{
	close_sync(&rig.loop, other);
}

/* ---- Which clients are noticed --------------------------------------------------------------- */

RIG_TEST(clients_with_lists_that_share_no_majority_notice_each_other, rig_short)
{
	rig.client = client_of(3);
	other = client_of(5);
	expect_mismatch(other, "uses 3 of the 5 nodes of this client");
	expect_mismatch(rig.client, "uses 5 nodes, and this client 3 of them");
	end();
	loop_until(&rig.loop, is_content, rig.client, "the other one is gone");
}

RIG_TEST(a_client_hears_it_with_its_first_lock, rig_short)
{
	struct outcome outcome;
	struct redlock_lock *lock;

	rig.client = client_of(3);
	other = client_of(5);
	lock = rig_lock_of(other, NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), 0);
	ck_assert_ptr_nonnull(strstr(outcome.report.mismatch, "majorities need not overlap"));
	rig_give_back(lock);
	end();
}

RIG_TEST(clients_with_other_key_formats_notice_each_other, rig_short)
{
	rig.client = client_of(3);
	rig.options.key_format = "lock:%s";
	other = client_of(3);
	expect_mismatch(other, "uses the key format '%s', and this client 'lock:%s'");
	expect_mismatch(rig.client, "uses the key format 'lock:%s', and this client '%s'");
	end();
}

RIG_TEST(clients_with_other_longest_ttls_notice_each_other, rig_short)
{
	rig.client = client_of(3);
	rig.options.max_ttl_ms = 4500;
	other = client_of(3);
	expect_mismatch(other, "uses a maximum TTL of 3 s, and this client 4500 ms");
	expect_mismatch(rig.client, "uses a maximum TTL of 4500 ms, and this client 3 s");
	end();
}

RIG_TEST(clients_with_the_same_settings_share_a_line_and_fit, rig_short)
{
	rig.client = client_of(3);
	other = client_of(3);
	expect_none();
	for (size_t i = 0; i < 3; i++) {
		redisReply *reply = server_command(&rig.servers.at[i], "GET " COMMON);

		ck_assert_ptr_null(strchr(reply->str, '\n'));
		ck_assert_ptr_nonnull(strstr(reply->str, "/for=test_live_mismatch/id="));
		freeReplyObject(reply);
	}
	end();
}

RIG_TEST(a_fourth_server_is_no_mismatch, rig_short)
{
	rig.client = client_of(3);
	other = client_of(4);
	expect_none();
	end();
}

/* Every server listens at each of these. */
static const char *const aliases[] = {"localhost", "[::1]"};

RIG_TESTS(servers_under_other_names_are_the_same, rig_short, 0, 3)
{
	rig.client = client_of(3);
	for (size_t i = 0; i < 3; i++) {
		struct server *server = &rig.servers.at[i];

		if (_i == 2) {
			(void)snprintf(rig.urls[i], sizeof rig.urls[i], "unix://%s",
				       server->socket_path);
		} else {
			(void)snprintf(rig.urls[i], sizeof rig.urls[i], "redis://%s:%u",
				       aliases[_i], server->port);
		}
	}
	other = client_of(3);
	ck_assert_str_eq(mismatch(other), "");
	expect_none();
	end();
}

/* Its lines are gone, and each client logs in again in its own time. */
RIG_TEST(a_server_that_was_emptied_is_not_taken_for_another_one, rig_short)
{
	rig.client = client_of(3);
	for (size_t i = 0; i < 3; i++) {
		(void)snprintf(rig.urls[i], sizeof rig.urls[i], "unix://%s",
			       rig.servers.at[i].socket_path);
	}
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 3000;
	other = client_of(3);
	expect_none();
	server_restart_empty(&rig.servers.at[2]);
	for (int i = 0; i < 20; i++) {
		loop_run_ms(&rig.loop, 250);
		ck_assert_str_eq(mismatch(rig.client), "");
		ck_assert_str_eq(mismatch(other), "");
	}
	expect_none();
	end();
}

RIG_TEST(nothing_is_said_while_a_server_is_away_that_may_be_the_one_in_question, rig_short)
{
	rig.client = client_of(3);
	server_kill(&rig.servers.at[3]);
	(void)snprintf(rig.urls[2], sizeof rig.urls[2], "redis://%s", rig.servers.at[3].address);
	other = client_near(3);
	rig_wait_up(other, 2);
	loop_run_ms(&rig.loop, ARRIVAL_MS + 1500);
	ck_assert_str_eq(mismatch(other), "");
	server_start_again(&rig.servers.at[3], false);
	expect_mismatch(other, "in its list in place of");
	end();
}

/* ---- What a client does about it ------------------------------------------------------------- */

RIG_TEST(a_client_that_refuses_gets_no_lock_until_the_others_are_gone, rig_short)
{
	struct redlock_lock *held, *lock;
	struct outcome outcome;

	rig.options.mismatch = REDLOCK_MISMATCH_REFUSE;
	rig.client = client_of(3);
	held = rig_lock("held");
	rig_acquire_brief(held);
	rig.options.mismatch = REDLOCK_MISMATCH_TELL;
	other = client_of(5);
	expect_mismatch(rig.client, "uses 5 nodes");
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_EMISMATCH);
	ck_assert_ptr_nonnull(strstr(outcome.report.mismatch, "uses 5 nodes"));
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, WAIT_MS, NULL), REDLOCK_EMISMATCH);
	/* What it has, it keeps, unless that took too long. */
	ck_assert(extend_sync(&rig.loop, held, NULL) == 0 || !redlock_lock_held(held));
	redlock_lock_free(held);
	end();
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, LOOP_DEADLINE_MS, NULL), 0);
	rig_give_back(lock);
}

RIG_TEST(a_client_that_refuses_gets_no_first_lock_beside_one_that_was_there, rig_short)
{
	struct redlock_lock *lock;
	struct redlock_error why;
	struct outcome outcome;

	rig.client = client_of(3);
	loop_run_ms(&rig.loop, 100);
	rig.options.mismatch = REDLOCK_MISMATCH_REFUSE;
	other = rig_client();
	lock = rig_lock_of(other, NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_EMISMATCH);
	redlock_report_text(&outcome.report, outcome.status, &why);
	ck_assert_ptr_nonnull(strstr(why.text, "or maximum TTL: "));
	ck_assert_ptr_nonnull(strstr(why.text, "uses 3 of the 5 nodes of this client"));
	redlock_lock_free(lock);
	end();
}

static bool has_two_grants(void *unused)
{
	(void)unused;
	return rig_count(NAME, NULL) == rig.servers.count - 2;
}

/* The lists share one server, and it is the last to answer. A client waits for four round trips of
 * the majority, so slow proxies give the test time. */
RIG_TEST(a_client_that_refuses_waits_for_all_healthy_nodes_before_its_first_lock, rig_short)
{
	const char *const ours[] = {rig.urls[0], rig.urls[1], rig.urls[2]};
	const char *const theirs[] = {rig.urls[2], rig.urls[3], rig.urls[4]};
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	for (size_t i = 0; i < 5; i++) {
		server_make_old(&rig.servers.at[i]);
	}
	ck_assert_int_eq(redlock_client_new(&rig.client, &rig.loop, theirs, 3, &rig.options, NULL),
			 0);
	rig_wait_up(rig.client, 3);
	loop_run_ms(&rig.loop, ARRIVAL_MS + 500);
	proxy_delay(rig_proxy(0), PROXY_TO_CLIENT, SLOW_MS);
	proxy_delay(rig_proxy(1), PROXY_TO_CLIENT, SLOW_MS);
	proxy_hold(rig_proxy(2), PROXY_TO_CLIENT, true);
	rig.options.ttl_ms = rig.options.max_ttl_ms;
	rig.options.mismatch = REDLOCK_MISMATCH_REFUSE;
	ck_assert_int_eq(redlock_client_new(&other, &rig.loop, ours, 3, &rig.options, NULL), 0);
	lock = rig_lock_of(other, NAME);
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), 0);
	loop_until(&rig.loop, has_two_grants, NULL, "a majority has granted the lock");
	loop_run_ms(&rig.loop, SLOW_MS + 100);
	ck_assert(!outcome.done);
	proxy_hold(rig.proxies[2], PROXY_TO_CLIENT, false);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_EMISMATCH);
	redlock_lock_free(lock);
	end();
}

RIG_TEST(a_client_may_leave_nothing, rig_short)
{
	rig.options.mismatch = REDLOCK_MISMATCH_IGNORE;
	other = client_of(5);
	ck_assert_uint_eq(rig_count(COMMON, NULL), 5);
	rig.options.mismatch = REDLOCK_MISMATCH_LOOK;
	rig.client = client_of(3);
	ck_assert_uint_eq(rig_count(COMMON, NULL), 5);
	end();
	rig.options.mismatch = REDLOCK_MISMATCH_TELL;
	other = client_of(5);
	expect_mismatch(rig.client, "uses 5 nodes");
	ck_assert_str_eq(mismatch(other), "");
	end();
}

/* ---- On the server --------------------------------------------------------------------------- */

static long long refusals(struct server *server)
{
	redisReply *reply = server_command(server, "INFO errorstats");
	const char *at = strstr(reply->str, "errorstat_NOPERM:count=");
	long long count = at ? atoll(at + strlen("errorstat_NOPERM:count=")) : 0;

	freeReplyObject(reply);
	return count;
}

/* A user with a name has a key in its own format; and so has the default user without all rights.
 */
RIG_TEST(a_user_with_a_right_to_some_keys_is_refused_nothing, rig_short)
{
	bool may_be_refused = servers_skip_without(SERVER_ACL_CHECK, "no command is refused");

	rig_do("ACL SETUSER worker on >secret ~lock:* &* +@all");
	rig_do("ACL SETUSER default resetkeys ~lock:*");
	rig.options.key_format = "lock:%s";
	rig.client = client_of(3);
	rig_reach("worker:secret@", "");
	other = client_of(5);
	expect_mismatch(other, "uses 3 of the 5 nodes of this client");
	for (size_t i = 0; i < 5; i++) {
		ck_assert(may_be_refused || refusals(&rig.servers.at[i]) == 0);
		ck_assert(server_has(&rig.servers.at[i], COMMON, NULL));
		ck_assert(!server_has(&rig.servers.at[i], "lock:" COMMON, NULL));
	}
	end();
}

RIG_TEST(a_full_server_is_none_the_worse, rig_short)
{
	rig_do("CONFIG SET maxmemory 1");
	rig.client = client_of(3);
	other = client_of(5);
	loop_run_ms(&rig.loop, 1500);
	ck_assert_str_eq(mismatch(other), "");
	rig_do("CONFIG SET maxmemory 0");
	expect_mismatch(other, "uses 3 of the 5 nodes of this client");
	end();
}

/* Eight at most, and what is no line is left out. */
RIG_TEST(a_server_keeps_the_lines_that_came_last, rig_short)
{
	struct server *server = &rig.servers.at[0];
	char text[2048] = "nonsense\n\n1 2 3\n";
	redisReply *reply;
	size_t lines = 1;

	for (int i = 0; i < 9; i++) {
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len,
			       "1 9999999999999999 1 60000 %%25s server%d x\n", i);
	}
	server_do(server, "SET " COMMON " %s", text);
	rig.client = client_of(1);
	reply = server_command(server, "GET " COMMON);
	for (const char *at = reply->str; (at = strchr(at, '\n')) != NULL; at++) {
		lines++;
	}
	ck_assert_uint_eq(lines, 8);
	ck_assert_ptr_nonnull(strstr(reply->str, "server6 x"));
	ck_assert_ptr_null(strstr(reply->str, "server7 x"));
	ck_assert_ptr_null(strstr(reply->str, "nonsense"));
	freeReplyObject(reply);
	ck_assert_int_gt(server_number(server, "PTTL " COMMON), 80000000);
}
