/* test_liars.c - servers that speak well and do not tell the truth, of themselves or of the lock:
 * what is still promised, and what is not. */
#include <stdio.h>
#include <string.h>

#include "fixture.h"

#define SAYS(text) .say.head = (text)

/* ---- What a node says of itself -------------------------------------------------------------- */

TEST(a_node_without_scripts_never_votes_under_the_guard)
{
	static const struct fake_cue cue = {.at = AT_ENROL,
					    SAYS("-NOPERM " PASSWORD " may not run 'eval'\r\n")};

	rig.options.guard = REDLOCK_GUARD_ON;
	/* Such a server could use plain commands instead, but under the guard those need TIME. */
	if (server_sets_if_equal(&rig.servers.at[0])) {
		server_do(&rig.servers.at[0], "ACL SETUSER app -time");
	}
	company_open(0, 1, &cue);
	rig_wait_complaints(client, 1, ": NOPERM *** may not run 'eval'");
}

/* By its clock it was born later than now: it may have forgotten. */
TEST(a_node_whose_clock_goes_back_is_young_again)
{
	static const struct fake_cue unborn = {
		.at = AT_ENROL, SAYS("*2\r\n$16\r\n9007199254740991\r\n$7\r\n1000000\r\n")};
	struct redlock_lock *lock;
	struct outcome outcome;

	rig.options.guard = REDLOCK_GUARD_ON;
	server_make_old(&rig.servers.at[0]);
	company_up(0, 1, NULL);
	fake_cue(fakes[0], &unborn);
	fake_say(fakes[0], false, &(struct fake_bytes){.head = "+OK\r\n"}); /* That is the end. */
	company_until_heard(AT_ENROL, 2);
	rig_wait_connected(client, 1);
	lock = rig_lock_of(client, NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(outcome.nodes[0].vote, REDLOCK_VOTE_WITHHELD);
	ck_assert_int_gt(outcome.nodes[0].remaining_ms, INT64_C(9007199254000));
	ck_assert_uint_eq(fakes[0]->heard[AT_SET], 0);
	redlock_lock_free(lock);
}

/* ---- A server that is not any more what it was at the log-in --------------------------------- */

#define IN_A_SCRIPT(error)                                                                         \
	"-ERR Error running script (call to f_0123456789abcdef): @user_script:3: @user_script: "   \
	"3: -" error "\r\n"

/* In the words of its version. */
static const struct fake_cue changes[] = {
	{.at = AT_EXTEND,
	 .times = 1,
	 SAYS("-READONLY You can't write against a read only replica. "
	      "script: abc, on @user_script:3.\r\n")},
	{.at = AT_EXTEND,
	 .times = 1,
	 SAYS(IN_A_SCRIPT("READONLY You can't write against a read only replica."))},
	{.at = AT_EXTEND, .times = 1, SAYS(IN_A_SCRIPT("MASTERDOWN Link with MASTER is down"))},
	/* In cluster mode. */
	{.at = AT_EXTEND, .times = 1, SAYS("-MOVED 12182 127.0.0.1:6379\r\n")},
	{.at = AT_EXTEND, .times = 1, SAYS("-CLUSTERDOWN The cluster is down\r\n")},
};

TEST(a_replica_is_recognised_by_what_it_says)
{
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 1;
	for (size_t i = 0; i < COUNT(changes); i++) {
		struct redlock_lock *lock;

		company_up(0, 1, NULL);
		lock = rig_lock_of(client, NAME);
		rig_acquire(lock);
		/* A connection that is younger than this is kept: see the next test. */
		uv_sleep(rig.options.reconnect_max_ms);
		fake_cue(fakes[0], &changes[i]);
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_ENOQUORUM);
		company_until_heard(AT_HELLO, 2);
		redlock_lock_free(lock);
		company_end();
	}
}

/* It may have a part of the slots: a new connection would be told the same, again and again. */
TEST(a_new_connection_is_kept_though_its_node_names_another_one)
{
	static const struct fake_cue cue = {.at = AT_EXTEND, SAYS("-MOVED 1 127.0.0.1:6379\r\n")};
	struct redlock_lock *lock;

	rig.options.reconnect_max_ms = 10 * LOOP_DEADLINE_MS;
	company_up(0, 1, NULL);
	lock = rig_lock_of(client, NAME);
	rig_acquire(lock);
	fake_cue(fakes[0], &cue);
	for (int i = 0; i < 3; i++) {
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_ENOQUORUM);
	}
	rig_release(lock);
	ck_assert_uint_eq(fakes[0]->heard[AT_HELLO], 1);
	redlock_lock_free(lock);
}

#define RENEWALS 30

/* All of them leave at once, and are answered at once. So many bytes would not wait for the end of
 * the connection. */
TEST(nothing_is_sent_again_on_a_connection_that_is_given_up)
{
	static const struct fake_cue cue = {.at = AT_EXTEND,
					    .say = {.head = "-READONLY not any more\r\n",
						    .unit = "-NOSCRIPT No matching script.\r\n",
						    .times = RENEWALS - 1},
					    .then = HANG,
					    .times = 1};
	struct redlock_lock *locks[RENEWALS];
	struct outcome outcomes[RENEWALS] = {0};

	company_up(0, 1, NULL);
	for (size_t i = 0; i < RENEWALS; i++) {
		char name[16];

		(void)snprintf(name, sizeof name, "orders:%zu", i);
		locks[i] = rig_lock_of(client, name);
		rig_acquire(locks[i]);
	}
	fake_cue(fakes[0], &cue);
	for (size_t i = 0; i < RENEWALS; i++) {
		ck_assert_int_eq(redlock_extend(locks[i], outcome_take, &outcomes[i]), REDLOCK_OK);
	}
	for (size_t i = 0; i < RENEWALS; i++) {
		loop_wait_for(&rig.loop, &outcomes[i]);
		ck_assert_int_eq(outcomes[i].status, REDLOCK_ENOQUORUM);
	}
	ck_assert_uint_le(fakes[0]->heard[AT_EXTEND], RENEWALS);
	for (size_t i = 0; i < RENEWALS; i++) {
		redlock_lock_free(locks[i]);
	}
}

/* ---- A server that does not let the client see which process answers, as behind proxies ------ */

static const struct fake_cue no_run_id = {.at = AT_INFO,
					  SAYS("$31\r\n# Server\r\nuptime_in_seconds:999\r\n")};

/* A vote of one real node and one that says little. */
static int vote(struct outcome *outcome)
{
	struct redlock_lock *lock = rig_lock_of(client, NAME);
	int status = acquire_sync(&rig.loop, lock, 0, outcome);

	redlock_lock_free(lock);
	return status;
}

TEST(a_report_shows_the_nodes_that_vote_without_a_run_id)
{
	struct outcome outcome;

	company_up(1, 1, &no_run_id);
	ck_assert_int_eq(vote(&outcome), REDLOCK_OK);
	ck_assert_uint_eq(outcome.report.unseen_failovers, 1U << 1);
}

TEST(a_run_id_of_any_bytes_is_only_a_name)
{
	static const struct fake_cue cue = {
		.at = AT_INFO,
		.say = {.head = "$10007\r\nrun_id:", .unit = ":", .times = 10000, .tail = "\r\n"}};
	struct outcome outcome;

	company_up(1, 1, &cue);
	ck_assert_int_eq(vote(&outcome), REDLOCK_OK);
	ck_assert_uint_eq(outcome.report.unseen_failovers, 0);
}

static void expect_no_vote(const struct fake_cue *cue, const char *why)
{
	struct outcome outcome;

	company_open(1, 1, cue);
	rig_wait_complaints(client, 1, why);
	rig_wait_up(client, 1);
	ck_assert_int_eq(vote(&outcome), REDLOCK_ENOQUORUM);
	/* What is barred is looked at again now and then. */
	ck_assert(outcome.nodes[1].vote == REDLOCK_VOTE_ERROR ||
		  outcome.nodes[1].vote == REDLOCK_VOTE_UNREACHABLE);
	ck_assert_ptr_nonnull(strstr(outcome.errors[1], why));
	ck_assert_uint_eq(outcome.report.unseen_failovers, 0);
	company_end();
}

TEST(such_a_node_has_no_vote_where_the_program_refuses_it)
{
	rig.options.refuse_unseen_failovers = true;
	expect_no_vote(&no_run_id, "failovers may go unnoticed: no run_id in its INFO");
}

TEST(a_server_whose_info_does_not_identify_it_has_no_vote)
{
	static const struct fake_cue cue = {.at = AT_INFO,
					    .also_at = AT_ROLE,
					    SAYS("$29\r\n# Server\r\nredis_version:7.4.0\r\n")};

	rig.options.guard = REDLOCK_GUARD_ON;
	server_make_old(&rig.servers.at[0]);
	expect_no_vote(&cue, "no run_id in its INFO, so it could lose locks unnoticed");
}

/* ---- What a node says of the lock ------------------------------------------------------------ */

/* A floor out of all reach, of one node: fencing tokens stay where the others can grant them. */
TEST(one_mad_floor_does_not_drive_fencing_tokens_away)
{
	static const struct fake_cue mad = {.at = AT_FENCED,
					    SAYS("*2\r\n:-1\r\n$16\r\n9007199254740991\r\n")};
	struct redlock_lock *lock;
	uint64_t last = 0;

	company_up(2, 1, &mad);
	lock = rig_fenced_lock(client);
	for (int i = 0; i < 5; i++) {
		rig_acquire(lock);
		ck_assert_uint_gt(redlock_lock_fence(lock), last);
		ck_assert_uint_lt(redlock_lock_fence(lock), UINT64_C(9007199254740991) / 2);
		last = redlock_lock_fence(lock);
		rig_release(lock);
	}
	redlock_lock_free(lock);
}

COMPANY("node liars")
