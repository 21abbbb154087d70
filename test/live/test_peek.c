/* test_peek.c - does any client have the lock? The answer comes when it is settled. */
#include <hiredis/hiredis.h>
#include <redlock/completions.h>
#include <stdio.h>
#include <stdlib.h>

#include "blocking.h"

static struct redlock_holder holder;
static struct redlock_blocking *client;

static void rig_peek(void)
{
	rig_3();
	client = opened();
}

static int peek(void)
{
	return redlock_blocking_peek(client, NAME, strlen(NAME), &holder);
}

static uint64_t since_ms(const struct timespec *start)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)((now.tv_sec - start->tv_sec) * 1000 +
			  (now.tv_nsec - start->tv_nsec) / 1000000);
}

RIG_TEST(a_look_tells_whether_a_lock_is_held_by_whom_and_for_how_long, rig_peek)
{
	struct redlock_lock *lock;
	char token[REDLOCK_TOKEN_MAX + 1];

	ck_assert_int_eq(peek(), 0);
	ck_assert(!holder.held);
	ck_assert_int_eq(holder.remaining_ms, -1);
	lock = rig_held();
	rig_token(lock, token, sizeof token);
	ck_assert_int_eq(peek(), 0);
	ck_assert(holder.held);
	ck_assert_str_eq(holder.owner, token);
	ck_assert_uint_eq(holder.owner_len, strlen(token));
	ck_assert_int_gt(holder.remaining_ms, 0);
	ck_assert_int_le(holder.remaining_ms, 60000);
	rig_give_back(lock);
	ck_assert_int_eq(peek(), 0);
	ck_assert(!holder.held);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* No client has a quorum: one key is left from another one. */
RIG_TEST(keys_on_fewer_nodes_than_a_quorum_are_no_holder, rig_peek)
{
	rig_stranger(0, NAME);
	ck_assert_int_eq(peek(), 0);
	ck_assert(!holder.held);
	rig_stranger(1, NAME);
	ck_assert_int_eq(peek(), 0);
	ck_assert(holder.held);
	ck_assert_str_eq(holder.owner, STRANGER);
	ck_assert_int_eq(holder.remaining_ms, -1);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(a_node_that_hangs_holds_up_no_look_that_the_others_settle, NULL)
{
	struct timespec start;

	rig_open(3, NULL);
	rig.options.node_timeout_ms = 5000;
	client = opened();
	ck_assert_int_eq(peek(), 0); /* All are connected. */
	nap_ms(100);
	rig_hang(1);
	clock_gettime(CLOCK_MONOTONIC, &start);
	ck_assert_int_eq(peek(), 0);
	ck_assert(!holder.held);
	rig_stranger(1, NAME);
	rig_stranger(2, NAME);
	ck_assert_int_eq(peek(), 0);
	ck_assert(holder.held);
	ck_assert_uint_lt(since_ms(&start), 4000);
	rig_go_on(1);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(without_a_quorum_of_answers_nothing_is_known, rig_peek)
{
	ck_assert_int_eq(peek(), 0);
	rig_hang(2);
	ck_assert_int_eq(peek(), REDLOCK_ENOQUORUM);
	rig_go_on(2);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* They could be servers that have forgotten a lock. */
RIG_TEST(new_nodes_do_not_say_that_a_lock_is_free, NULL)
{
	rig_open(3, NULL);
	rig.options.guard = REDLOCK_GUARD_ON;
	client = opened();
	ck_assert_int_eq(peek(), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(a_look_can_report_to_completions, rig_peek)
{
	struct redlock_completions *completions = NULL;
	struct redlock_completion over;
	struct redlock_lock *lock = rig_held();

	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	ck_assert_int_eq(redlock_peek_start(client, NAME, strlen(NAME), completions, completions),
			 0);
	while (!redlock_completions_take(completions, &over)) {
		nap_ms(1);
	}
	ck_assert_ptr_eq(over.data, completions);
	ck_assert_int_eq(over.error.status, 0);
	ck_assert(over.holder.held);
	redlock_completions_free(completions);
	rig_give_back(lock);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(a_look_without_sense_is_refused, rig_peek)
{
	static char name[64 * 1024 + 1];

	ck_assert_int_eq(redlock_blocking_peek(client, NULL, 1, &holder), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_blocking_peek(client, NAME, 0, &holder), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_blocking_peek(client, name, sizeof name, &holder), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_blocking_peek(client, NAME, 1, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* ---- Permits --------------------------------------------------------------------------------- */

/* One server, so that all its answers have come when a peek returns. */
static void rig_permits(void)
{
	rig_open(1, NULL);
	rig.options.key_format = "{%s}:lock";
	client = opened();
	ck_assert_int_eq(peek(), 0);
}

static long long number_in_info(const char *field)
{
	redisReply *reply = server_command(&rig.servers.at[0], "INFO all");
	const char *at = strstr(reply->str, field);
	long long number = at != NULL ? strtoll(at + strlen(field), NULL, 10) : 0;

	freeReplyObject(reply);
	return number;
}

static void expect_held(bool held)
{
	ck_assert_int_eq(peek(), 0);
	ck_assert(holder.held == held);
}

RIG_TEST(a_look_at_a_free_lock_costs_two_short_scripts_and_one_command, rig_permits)
{
	long long scripts = number_in_info("cmdstat_evalsha:calls=");
	long long counts = number_in_info("cmdstat_exists:calls=");
	long long queues = number_in_info("cmdstat_zrange:calls=");

	if (!servers_skip_without(SERVER_ACL_CHECK, NULL)) {
		expect_held(false);
		ck_assert_int_eq(number_in_info("cmdstat_evalsha:calls=") - scripts, 2);
		ck_assert_int_eq(number_in_info("cmdstat_exists:calls=") - counts, 1);
		ck_assert_int_eq(number_in_info("cmdstat_zrange:calls=") - queues, 0);
	}
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(each_permit_is_found_after_a_look_that_has_found_none, rig_permits)
{
	char key[64];

	for (unsigned slot = 0; slot < REDLOCK_PERMITS_MAX; slot++) {
		snprintf(key, sizeof key, "{" NAME "#%u}:lock", slot);
		rig_stranger_for(0, key, 60000);
		expect_held(true);
		ck_assert_str_eq(holder.owner, "redlock:permits");
		rig_do("DEL %s", key);
		expect_held(false);
	}
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

static void expect_free_often(void)
{
	for (unsigned i = 0; i < 16; i++) {
		expect_held(false);
	}
}

static long long scripts_of_a_look(bool held)
{
	long long before = number_in_info("cmdstat_evalsha:calls=");

	expect_held(held);
	return number_in_info("cmdstat_evalsha:calls=") - before;
}

RIG_TEST(a_look_needs_no_script_while_locks_keep_being_free, rig_permits)
{
	long long counts;

	if (!servers_skip_without(SERVER_ACL_CHECK, NULL)) {
		expect_free_often();
		ck_assert_int_eq(scripts_of_a_look(false), 0);
		rig_stranger_for(0, "{" NAME "}:lock", 60000);
		ck_assert_int_eq(scripts_of_a_look(true), 1);
		ck_assert_int_gt(holder.remaining_ms, 0);
		/* After that wrong guess, a held lock takes one round trip again. */
		counts = number_in_info("cmdstat_exists:calls=");
		expect_held(true);
		ck_assert_int_eq(number_in_info("cmdstat_exists:calls="), counts);
	}
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* One round trip fits into the node timeout, but two do not. */
RIG_TESTS(the_script_after_a_wrong_guess_has_a_timeout_of_its_own, NULL, 0, 2)
{
	struct proxy *proxy;

	rig_open(1, NULL);
	proxy = rig_proxy(0);
	rig.options.node_timeout_ms = 1000;
	client = opened();
	expect_free_often();
	rig_stranger_for(0, _i == 0 ? NAME : NAME "#7", 60000);
	proxy_delay(proxy, PROXY_TO_CLIENT, 550);
	expect_held(true);
	proxy_delay(proxy, PROXY_TO_CLIENT, 0);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* Each denied command can cost a restarted server its startup delay. */
RIG_TESTS(a_user_who_loses_the_permission_to_count_permits_is_denied_only_once, rig_permits, 0, 2)
{
	if (_i == 1) {
		expect_free_often();
	}
	rig_do("ACL SETUSER default -exists");
	for (unsigned i = 0; i < 3; i++) {
		expect_held(false);
	}
	rig_stranger_for(0, "{" NAME "#63}:lock", 60000);
	expect_held(true);
	ck_assert_int_le(number_in_info("errorstat_NOPERM:count="), 1);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}
