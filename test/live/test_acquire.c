/* test_acquire.c - what a lock is on real servers: its keys, its tokens, and any bytes in them.
 * What becomes of it is shown in ../sim, whose nodes test_commands_vs_sim.c compares with real
 * ones. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

/* ---- From acquire to release ----------------------------------------------------------------- */

static void expect_win(const struct outcome *outcome, size_t nodes)
{
	ck_assert_uint_eq(outcome->report.node_count, nodes);
	ck_assert_uint_eq(outcome->report.quorum, nodes / 2 + 1);
	ck_assert_uint_ge(outcome_votes(outcome, REDLOCK_VOTE_GRANTED), nodes / 2 + 1);
	ck_assert_uint_eq(outcome->report.attempts, 1);
	ck_assert_uint_eq(outcome->report.fence, 0);
	ck_assert_uint_gt(outcome->report.elapsed_us, 0);
	/* The drift allowance of 1 % and 2 ms is taken off. */
	ck_assert_uint_le(outcome->report.validity_ms, 60000 - 602);
	ck_assert_uint_gt(outcome->report.validity_ms, 0);
	for (size_t i = 0; i < nodes; i++) {
		ck_assert_str_eq(outcome->nodes[i].address, rig.servers.at[i].address);
		ck_assert_str_eq(outcome->nodes[i].error, "");
		ck_assert(outcome->nodes[i].vote != REDLOCK_VOTE_GRANTED ||
			  outcome->nodes[i].rtt_us > 0);
	}
}

static void expect_refusal(const struct outcome *outcome, size_t nodes)
{
	ck_assert_int_eq(outcome->status, REDLOCK_EHELD);
	ck_assert_uint_eq(outcome->report.validity_ms, 0);
	ck_assert_uint_ge(outcome_votes(outcome, REDLOCK_VOTE_HELD), (nodes + 1) / 2);
	for (size_t i = 0; i < nodes; i++) {
		ck_assert_int_ge(outcome->nodes[i].remaining_ms, -1);
		ck_assert_int_le(outcome->nodes[i].remaining_ms, 60000);
	}
}

/* With as many nodes as the loop says. */
RIG_TESTS(a_lock_is_a_string_key_with_the_token_and_the_ttl_on_every_node, NULL, 1, 6)
{
	size_t nodes = (size_t)_i;
	struct redlock_client *other;
	struct redlock_lock *mine, *theirs;
	struct outcome outcome;

	rig_open(nodes, NULL);
	rig_connect();
	other = rig_connected_client();
	mine = rig_lock(NAME);
	theirs = rig_lock_of(other, NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, mine, 0, &outcome), REDLOCK_OK);
	expect_win(&outcome, nodes);
	rig_until_everywhere(NAME, redlock_lock_token(mine, NULL));
	for (size_t i = 0; i < nodes; i++) {
		ck_assert_int_gt(server_pttl(&rig.servers.at[i], NAME), 0);
		ck_assert_int_le(server_pttl(&rig.servers.at[i], NAME), 60000);
	}
	(void)acquire_sync(&rig.loop, theirs, 0, &outcome);
	expect_refusal(&outcome, nodes);
	ck_assert_int_eq(extend_sync(&rig.loop, mine, NULL), REDLOCK_OK);
	rig_give_back(mine);
	rig_acquire(theirs);
	rig_give_back(theirs);
	close_sync(&rig.loop, other);
}

RIG_TEST(a_deleted_lock_that_another_client_had_is_not_renewed, rig_5)
{
	struct redlock_client *other = rig_connected_client();
	struct redlock_lock *lock = rig_held(), *theirs = rig_lock_of(other, NAME);

	for (size_t i = 0; i < 3; i++) {
		server_do(&rig.servers.at[i], "DEL " NAME);
	}
	rig_acquire(theirs);
	rig_release(theirs);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_ELOST);
	ck_assert(!redlock_lock_held(lock));
	ck_assert_int_eq(redlock_release(lock, NULL, NULL), REDLOCK_EEXPIRED);
	rig_until_gone(NAME);
	redlock_lock_free(lock);
	redlock_lock_free(theirs);
	close_sync(&rig.loop, other);
}

static void note_event(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	char *events = data;

	snprintf(events + strlen(events), 64, "%s, %s, %s; ", redlock_status_name(status),
		 redlock_status_name(report->reason), redlock_lock_held(lock) ? "held" : "over");
}

RIG_TEST(a_lease_that_is_known_to_be_lost_is_reported_at_once_and_with_the_reason, rig_5)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;
	char events[256] = "";

	redlock_lock_options_init(&options);
	options.on_at_risk = options.on_lost = note_event;
	options.data = events;
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire(lock);
	rig_do("SET " NAME " another PX 600000");
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_ELOST);
	ck_assert_str_eq(events,
			 "REDLOCK_OK, REDLOCK_ELOST, over; REDLOCK_ELOST, REDLOCK_OK, over; ");
	redlock_lock_free(lock);
	rig_do("DEL " NAME);
}

/* The first half says which client it is, the second is left to chance. Other libraries have
 * hexadecimal digits, and must be told from us. */
RIG_TEST(each_lease_has_a_token_of_its_own, rig_5)
{
	struct redlock_lock *lock = rig_lock(NAME);
	char first[REDLOCK_TOKEN_MAX + 1], second[REDLOCK_TOKEN_MAX + 1];

	rig_acquire(lock);
	rig_token(lock, first, sizeof first);
	rig_release(lock);
	ck_assert_ptr_null(redlock_lock_token(lock, NULL));
	rig_acquire(lock);
	rig_token(lock, second, sizeof second);
	ck_assert_uint_eq(strlen(first), 32);
	ck_assert_uint_eq(strspn(second, "ghijklmnopqrstuv"), 32);
	ck_assert_int_eq(strncmp(first, second, 10), 0);
	ck_assert_str_ne(first + 16, second + 16);
	rig_give_back(lock);
}

RIG_TEST(a_lock_may_be_for_as_many_resources_as_are_allowed, rig_3_alone)
{
	struct redlock_resource resources[REDLOCK_RESOURCES_MAX];
	char keys[REDLOCK_RESOURCES_MAX][16];
	struct redlock_lock *lock;

	rig.options.key_format = "lock:{%s}";
	rig_connect();
	for (size_t i = 0; i < REDLOCK_RESOURCES_MAX; i++) {
		resources[i] = (struct redlock_resource){&"ponmlkjihgfedcba"[i], 1};
		(void)snprintf(keys[i], sizeof keys[i], "lock:{%c}", "ponmlkjihgfedcba"[i]);
	}
	ck_assert_int_eq(
		redlock_lock_new_all(&lock, rig.client, resources, REDLOCK_RESOURCES_MAX, NULL),
		REDLOCK_OK);
	rig_acquire(lock);
	for (size_t i = 0; i < REDLOCK_RESOURCES_MAX; i++) {
		rig_until_everywhere(keys[i], redlock_lock_token(lock, NULL));
	}
	rig_do("SCRIPT FLUSH");
	server_do(&rig.servers.at[0], "DEL %s", keys[7]);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_until_everywhere(keys[7], redlock_lock_token(lock, NULL));
	rig_release(lock);
	for (size_t i = 0; i < REDLOCK_RESOURCES_MAX; i++) {
		rig_until_gone(keys[i]);
	}
	redlock_lock_free(lock);
}

/* ---- Any bytes ------------------------------------------------------------------------------- */

/* Acquire it, look for the key under its very name, and release it. */
static void expect_works_under(const void *name, size_t len, const struct redlock_lock_options *own)
{
	struct redlock_lock *lock;
	redisReply *reply;
	const char *token;
	size_t token_len;

	ck_assert_int_eq(redlock_lock_new(&lock, rig.client, name, len, own), REDLOCK_OK);
	rig_acquire(lock);
	token = redlock_lock_token(lock, &token_len);
	/* It may be the last one to get the key. */
	while ((reply = server_command(&rig.servers.at[0], "GET %b", name, len))->str == NULL) {
		freeReplyObject(reply);
		loop_run_ms(&rig.loop, 1);
	}
	ck_assert_uint_eq(reply->len, token_len);
	ck_assert_mem_eq(reply->str, token, token_len);
	freeReplyObject(reply);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_release(lock);
	redlock_lock_free(lock);
}

RIG_TEST(names_and_tokens_may_be_any_bytes, rig_5)
{
	static const char *const names[] = {"%s%n%b", "a b", "\r\n*1\r\n$8\r\nFLUSHALL\r\n",
					    "\"quoted\"", "{tag}"};
	static char longest[64 * 1024];
	char token[REDLOCK_TOKEN_MAX];
	struct redlock_lock_options own;

	redlock_lock_options_init(&own);
	own.token = token;
	own.token_len = sizeof token;
	for (size_t i = 0; i < sizeof token; i++) {
		token[i] = (char)(i * 37);
	}
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		expect_works_under(names[i], strlen(names[i]), i % 2 ? &own : NULL);
	}
	expect_works_under(longest, sizeof longest, NULL);
}

RIG_TEST(names_that_differ_after_a_nul_are_different_locks, rig_5)
{
	static const char *const names[] = {"a\0b", "a\0c", "a\0b"};
	struct redlock_lock *locks[3];

	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_eq(redlock_lock_new(&locks[i], rig.client, names[i], 3, NULL), 0);
		ck_assert_int_eq(acquire_sync(&rig.loop, locks[i], 0, NULL),
				 i < 2 ? REDLOCK_OK : REDLOCK_EHELD);
	}
	for (size_t i = 0; i < 3; i++) {
		redlock_lock_free(locks[i]);
	}
}
