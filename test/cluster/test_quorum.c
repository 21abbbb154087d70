/* test_quorum.c - the Redlock algorithm, specified as tests of the public API on five nodes.
 *
 * Each test starts with a connected client and a lock that nobody holds. A string of five
 * characters describes the five nodes:
 *
 *   "RRLL-"   a rival has the key on nodes 1 and 2, our lock on 3 and 4, and nobody on 5
 *   "xx---"   selects nodes 1 and 2
 *
 * No test waits for a key to expire, and only the last three let a node time out. The other files
 * of this directory specify what the library adds to Redlock. */
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

#include <stdlib.h>
#include <string.h>

/* ---- 1. The client asks all nodes at the same time ------------------------------------------- */

TEST(all_five_nodes_are_asked_before_any_has_answered)
{
	hold_replies();
	start_acquire();
	wait_for_keys("LLLLL");
	ck_assert(!is_decided());

	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);
	assert_keys("LLLLL");
}
END_TEST

/* ---- 2. A lock needs a quorum: three grants of five ------------------------------------------ */

TEST(three_grants_win)
{
	rival_takes("R-R--");
	assert_status(acquire(), REDLOCK_OK);
	ck_assert(redlock_lock_held(lock));
	assert_keys("RLRLL");
}
END_TEST

TEST(two_grants_do_not_win)
{
	hold_another_lock();
	rival_takes("--RRR");
	hold_replies();
	start_acquire();
	deliver_replies("xx---");
	wait_for_replies("xx---");

	deliver_replies("--xxx");
	assert_status(result(), REDLOCK_EHELD);
	ck_assert(!redlock_lock_held(lock));
}
END_TEST

TEST(a_shorter_list_needs_more_than_half_of_its_nodes)
{
	static const struct {
		const char *nodes, *too_many, *tolerated;
	} lists[] = {
		{"1234", "RR---", "R----"},
		{"123", "RR---", "R----"},
		{"12", "R----", "-----"},
		{"1", "R----", "-----"},
	};

	for (size_t i = 0; i < COUNT(lists); i++) {
		use_nodes(lists[i].nodes);
		rival_takes(lists[i].too_many);
		assert_status(acquire(), REDLOCK_EHELD);
		assert_keys(lists[i].too_many);

		rival_withdraws();
		rival_takes(lists[i].tolerated);
		assert_status(acquire(), REDLOCK_OK);
	}
}
END_TEST

TEST(nodes_that_are_down_do_not_lower_the_quorum)
{
	disconnect_nodes("---xx");
	assert_status(acquire(), REDLOCK_OK);
	assert_keys("LLL--");
	assert_status(release(), REDLOCK_OK);

	rival_takes("R----");
	ck_assert_int_ne(acquire(), REDLOCK_OK);
	assert_keys("R----");

	rival_withdraws();
	disconnect_nodes("--x--");
	assert_status(acquire(), REDLOCK_ENOQUORUM);
	restart_client();
	assert_status(acquire(), REDLOCK_ENOQUORUM);
	assert_keys("-----");
}
END_TEST

/* A server refuses a second SET anyway, but it would extend its key any number of times. */
TEST(a_server_with_three_addresses_has_one_vote)
{
	use_nodes("11145");
	assert_status(acquire(), REDLOCK_OK);
	wait_for_replies("xxxxx");
	assert_status(extend(), REDLOCK_OK);
	rival_takes("---RR");
	ck_assert_int_ne(extend(), REDLOCK_OK);
}
END_TEST

TEST(the_third_grant_decides_without_the_other_two_nodes)
{
	hold_another_lock();
	hold_replies();
	start_acquire();
	deliver_replies("---xx");
	wait_for_replies("---xx");
	ck_assert(!is_decided());

	deliver_replies("--x--");
	wait_for_replies("--x--");
	ck_assert(is_decided());
	assert_status(result(), REDLOCK_OK);
}
END_TEST

/* The other two nodes may know of a client with another list, so they get a moment to reply. */
TEST(a_first_lock_does_not_wait_for_the_other_two_nodes_to_time_out)
{
	hold_replies();
	start_acquire();
	deliver_replies("--xxx");
	assert_status(result(), REDLOCK_OK);
	ck_assert_uint_eq(stats_of_node(1).timeouts + stats_of_node(2).timeouts, 0);
}
END_TEST

/* The grants of nodes 4 and 5 arrive during the second attempt, when the rival has their keys. */
TEST(a_grant_for_an_earlier_attempt_does_not_count)
{
	hold_another_lock();
	rival_takes("RRR--");
	hold_replies();
	start_acquire();
	wait_for_keys("RRRLL");
	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_EHELD);
	wait_for_keys("RRR--");

	rival_withdraws();
	rival_takes("-RRRR");
	hold_replies();
	start_acquire();
	deliver_in_order("+..RR");
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_EHELD);
}
END_TEST

/* Nodes 4 and 5 answer the first extension during the second, which does not reach them. */
TEST(a_grant_for_an_earlier_extension_does_not_count)
{
	assert_status(acquire(), REDLOCK_OK);
	hold_replies();
	start_extend();
	wait_for_held_replies();
	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_OK);

	pause_node(4);
	pause_node(5);
	hold_replies();
	start_extend();
	deliver_replies("x--xx");
	wait_for_replies("x----");
	run_for(50);
	ck_assert(!is_decided());
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);
}
END_TEST

/* ---- 3. An attempt that fails releases its partial grants ------------------------------------ */

TEST(partial_grants_are_released_at_once_and_other_keys_are_untouched)
{
	rival_takes("--RRR");
	hold_replies();
	start_acquire();
	wait_for_keys("LLRRR");
	deliver_replies("xx---");
	wait_for_replies("xx---");

	deliver_replies("--xxx");
	assert_status(result(), REDLOCK_EHELD);
	assert_keys("--RRR");
	ck_assert_uint_le(longest_key_ttl_ms(), RIVAL_TTL_MS);
}
END_TEST

/* A node that has not answered may have set the key nevertheless. */
TEST(a_partial_grant_is_released_even_if_its_reply_never_arrives)
{
	rival_takes("RRR--");
	hold_replies();
	start_acquire();
	wait_for_keys("RRRLL");

	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_EHELD);
	wait_for_keys("RRR--");
}
END_TEST

TEST(a_partial_grant_is_released_after_its_connection_has_broken)
{
	rival_takes("RRR--");
	hold_replies();
	start_acquire();
	wait_for_keys("RRRLL");
	disconnect_nodes("---xx");
	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_EHELD);
	assert_keys("RRRLL");

	reconnect_nodes();
	wait_for_keys("RRR--");
}
END_TEST

/* A frozen server executes what a dead connection has sent, even after the release on a new one. */
TEST(a_grant_that_is_executed_after_its_release_is_released_again)
{
	rival_takes("RRR--");
	hold_replies();
	start_acquire();
	wait_for_keys("RRRLL");
	on_nodes("----x", "RENAME %s delayed");
	disconnect_nodes("----x");
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_EHELD);
	reconnect_nodes();

	on_nodes("----x", "RENAME delayed %s");
	wait_for_keys("RRR--");
}
END_TEST

TEST(a_canceled_acquire_releases_its_grants)
{
	hold_replies();
	start_acquire();
	wait_for_keys("LLLLL");
	assert_status(redlock_cancel(lock), REDLOCK_OK);
	assert_status(result(), REDLOCK_ECANCELED);

	deliver_replies("xxxxx");
	assert_keys("-----");
	ck_assert(!redlock_lock_held(lock));
}
END_TEST

/* ---- 4. Validity = TTL - elapsed time - clock drift ------------------------------------------ */

/* The library's elapsed time is at least as long as the replies were held back, and at most as long
 * as the whole operation took. */
static void assert_validity(void (*start_operation)(void), uint64_t drift_ms)
{
	const unsigned early_ms = 2; /* The library's timer ends a lease this much early. */
	const unsigned min_elapsed_ms = 200;
	uint64_t start_ms, asked_ms, max_elapsed_ms;

	hold_replies();
	start_ms = now_ms();
	start_operation();
	asked_ms = now_ms();
	run_for(min_elapsed_ms);
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);
	max_elapsed_ms = now_ms() - start_ms + 1; /* Rounded up. */

	ck_assert_uint_le(reported_validity_ms(), TTL_MS - min_elapsed_ms - drift_ms - early_ms);
	ck_assert_uint_ge(reported_validity_ms(), TTL_MS - max_elapsed_ms - drift_ms - early_ms);
	ck_assert_uint_le(redlock_lock_validity_ms(lock), reported_validity_ms());
	ck_assert_uint_le(expiry_ms(), asked_ms + TTL_MS - drift_ms - early_ms);
}

/* The default drift allowance is 1% of the TTL, plus 2 ms for the precision of Redis's expiry. */
TEST(the_validity_is_the_ttl_less_elapsed_time_and_drift)
{
	assert_validity(start_acquire, TTL_MS / 100 + 2);
}
END_TEST

TEST(a_larger_clock_drift_shortens_the_validity)
{
	options.drift_ppm = 100000; /* 10% */
	apply_options();
	assert_validity(start_acquire, TTL_MS / 10 + 2);
}
END_TEST

TEST(an_extension_gets_its_validity_by_the_same_formula)
{
	assert_status(acquire(), REDLOCK_OK);
	run_for(100);
	assert_validity(start_extend, TTL_MS / 100 + 2);
}
END_TEST

TEST(grants_after_the_third_do_not_lengthen_the_validity)
{
	uint64_t old_expiry_ms;

	hold_another_lock();
	hold_replies();
	start_acquire();
	wait_for_held_replies();
	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_OK);
	old_expiry_ms = expiry_ms();

	skip_to(now_ms() + 1000);
	deliver_replies("---xx");
	assert_keys("LLLLL");
	ck_assert_uint_le(expiry_ms(), old_expiry_ms + 1);
}
END_TEST

/* The validity means nothing unless the keys last longer. A key that lasts longer than the TTL
 * would block the lock after a crash. The lock's own TTL is neither the client's nor the maximum.
 */
#define OWN_TTL_MS 30700

static void use_own_ttl(void)
{
	options.ttl_ms = 20000;
	lock_options.ttl_ms = OWN_TTL_MS;
	apply_options();
}

TEST(an_acquire_gives_the_keys_the_ttl_so_that_they_outlast_the_lease)
{
	uint64_t start_ms;

	use_own_ttl();
	start_ms = now_ms();
	assert_status(acquire(), REDLOCK_OK);
	assert_keys_last(OWN_TTL_MS, start_ms);
	ck_assert_uint_le(reported_validity_ms(), OWN_TTL_MS - OWN_TTL_MS / 100);
	ck_assert_uint_ge(expiry_ms(), start_ms + OWN_TTL_MS - OWN_TTL_MS / 100 - 6);
}
END_TEST

TEST(an_extension_gives_the_keys_the_ttl_so_that_they_outlast_the_lease)
{
	uint64_t start_ms;

	use_own_ttl();
	assert_status(acquire(), REDLOCK_OK);
	assert_keys("LLLLL");
	skip_to(now_ms() + OWN_TTL_MS / 4);
	start_ms = now_ms();
	assert_status(extend(), REDLOCK_OK);
	assert_keys_last(OWN_TTL_MS, start_ms);
	ck_assert_uint_le(reported_validity_ms(), OWN_TTL_MS - OWN_TTL_MS / 100);
	ck_assert_uint_ge(expiry_ms(), start_ms + OWN_TTL_MS - OWN_TTL_MS / 100 - 6);
}
END_TEST

/* ---- 5. A quorum that arrives too late does not count ---------------------------------------- */

/* Requiring 98% of the TTL to remain leaves 598 ms for the quorum. A short TTL would do so too, but
 * then the keys would disappear even without a release. */
#define TOO_LATE_MS 600

static void start_acquire_that_needs_a_quick_quorum(void)
{
	options.min_validity_percent = 98;
	apply_options();
	hold_replies();
	start_acquire();
}

/* The status depends on whether the client first notices the deadline or the grants. */
static void assert_refused_and_released(void)
{
	int status = result();

	ck_assert_msg(status == REDLOCK_ENOQUORUM || status == REDLOCK_EEXPIRED,
		      "the late quorum resulted in %s", redlock_status_name(status));
	assert_keys("-----");
	ck_assert(!redlock_lock_held(lock));
}

TEST(a_quorum_that_arrives_too_late_is_refused_and_released)
{
	start_acquire_that_needs_a_quick_quorum();
	run_for(TOO_LATE_MS);
	deliver_replies("xxxxx");
	assert_refused_and_released();
}
END_TEST

TEST(a_quorum_that_a_paused_client_reads_too_late_is_refused_and_released)
{
	start_acquire_that_needs_a_quick_quorum();
	deliver_replies("xxxxx");
	block_for(TOO_LATE_MS);
	assert_refused_and_released();
}
END_TEST

static void start_acquire_that_takes(unsigned percent_of_ttl)
{
	start_over(2 * TTL_MS);
	hold_replies();
	start_acquire();
	wait_for_held_replies();
	skip_to(now_ms() + (uint64_t)percent_of_ttl * TTL_MS / 100);
	deliver_replies("xxxxx");
}

TEST(by_default_a_fifth_of_the_ttl_must_remain)
{
	start_acquire_that_takes(70);
	assert_status(result(), REDLOCK_OK);
	start_acquire_that_takes(80);
	assert_refused_and_released();
}
END_TEST

/* ---- 6. Only the owner can release or extend ------------------------------------------------- */

/* Returns the owner token of an attempt that fails. */
static char *token_of_a_failed_attempt(void)
{
	char *token;

	hold_replies();
	start_acquire();
	wait_for_keys("RRRLL");
	token = ask_node(5, "GET %s");
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_EHELD);
	return token;
}

/* Otherwise a delayed release of one attempt could delete the key of the next. */
TEST(every_attempt_of_every_client_has_its_own_token)
{
	char *tokens[5];

	rival_takes("RRR--");
	tokens[0] = token_of_a_failed_attempt();
	tokens[1] = token_of_a_failed_attempt();
	restart_client();
	tokens[2] = token_of_a_failed_attempt();
	rival_withdraws();
	for (size_t i = 3; i < COUNT(tokens); i++) {
		assert_status(acquire(), REDLOCK_OK);
		assert_keys("LLLLL");
		tokens[i] = ask_node(5, "GET %s");
		assert_status(release(), REDLOCK_OK);
	}

	for (size_t i = 0; i < COUNT(tokens); i++) {
		for (size_t later = i + 1; later < COUNT(tokens); later++) {
			ck_assert_str_ne(tokens[i], tokens[later]);
		}
		free(tokens[i]);
	}
}
END_TEST

TEST(the_owner_releases_its_own_keys_and_no_others)
{
	assert_status(acquire(), REDLOCK_OK);
	rival_takes("---RR");
	assert_status(release(), REDLOCK_OK);
	assert_keys("---RR");
}
END_TEST

TEST(the_owner_extends_its_keys)
{
	assert_status(acquire(), REDLOCK_OK);
	set_key_ttls(TTL_MS / 2);
	assert_status(extend(), REDLOCK_OK);
	ck_assert_uint_gt(shortest_key_ttl_ms(), TTL_MS / 2);
	ck_assert_uint_le(longest_key_ttl_ms(), TTL_MS);
}
END_TEST

/* Another client can get the lock as soon as the nodes have the request. */
TEST(a_lock_is_not_held_once_its_release_is_requested)
{
	assert_status(acquire(), REDLOCK_OK);
	hold_replies();
	start_release();
	ck_assert(!redlock_lock_held(lock));
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);
}
END_TEST

TEST(a_release_reaches_a_disconnected_node_when_it_is_back)
{
	assert_status(acquire(), REDLOCK_OK);
	disconnect_nodes("---xx");
	assert_status(release(), REDLOCK_OK);
	assert_keys("---LL");

	skip_to(now_ms() + TTL_MS / 2);
	reconnect_nodes();
	wait_for_keys("-----");
}
END_TEST

TEST(a_release_that_is_lost_with_its_connection_is_sent_again)
{
	assert_status(acquire(), REDLOCK_OK);
	pause_node(5);
	assert_status(release(), REDLOCK_OK);
	assert_keys("----L");

	disconnect_nodes("----x");
	resume_node(5);
	reconnect_nodes();
	wait_for_keys("-----");
}
END_TEST

/* In these two tests the client still believes that it holds the lock, so the nodes must refuse. */
TEST(a_former_owner_cannot_release_the_lock)
{
	assert_status(acquire(), REDLOCK_OK);
	rival_takes("RRRRR");
	assert_status(release(), REDLOCK_ELOST);
	assert_keys("RRRRR");
}
END_TEST

TEST(a_former_owner_cannot_extend_the_lock)
{
	assert_status(acquire(), REDLOCK_OK);
	rival_takes("RRRRR");
	assert_status(extend(), REDLOCK_ELOST);
	ck_assert(!redlock_lock_held(lock));
	assert_keys("RRRRR");
	ck_assert_uint_le(longest_key_ttl_ms(), RIVAL_TTL_MS);
}
END_TEST

/* ---- 7. The quorum sets the pace ------------------------------------------------------------- */

/* The node timeout is longer than these tests, so a paused node counts as slow, and not as dead. */
TEST(a_slow_node_delays_no_acquire_has_a_bounded_backlog_and_keeps_no_key)
{
	const uint64_t limit = 1024;

	options.max_in_flight = (uint32_t)limit;
	apply_options();
	pause_node(1);
	for (uint64_t locks = 0; locks < limit + BATCH_SIZE; locks += BATCH_SIZE) {
		ck_assert_uint_eq(start_batch(), BATCH_SIZE);
		finish_batch();
	}
	/* Only the releases of keys that were already requested may exceed the limit. */
	ck_assert_uint_le(stats_of_node(1).in_flight_now, limit + BATCH_SIZE);

	resume_node(1);
	ck_assert_uint_eq(batch_keys(), 0);
}
END_TEST

/* ---- 8. A tie is broken without a slow node -------------------------------------------------- */

/* The lock and a rival get two votes each, so node 1 could decide. The rival then releases its
 * partial grants, which the client can only find out by asking again. */
static void assert_wins_a_tie_without_node_1(void (*start_operation)(void))
{
	rival_takes("-RR--");
	hold_replies();
	start_operation();
	wait_for_held_replies();
	wait_for_keys("-RRLL");
	rival_withdraws();

	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);

	assert_status(release(), REDLOCK_OK);
	resume_node(1);
	assert_keys("-----");
}

TEST(a_try_breaks_a_tie_without_a_slow_node)
{
	pause_node(1);
	assert_wins_a_tie_without_node_1(start_acquire);
}
END_TEST

TEST(a_waiting_acquire_breaks_a_tie_without_a_slow_node)
{
	pause_node(1);
	assert_wins_a_tie_without_node_1(start_waiting_acquire);
}
END_TEST

TEST(a_new_client_breaks_a_tie_without_a_node_that_it_has_never_reached)
{
	pause_node(1);
	restart_client();
	assert_wins_a_tie_without_node_1(start_acquire);
}
END_TEST

/* The keys of a dead rival look like a tie, but no number of rounds breaks it. */
TEST(a_try_waits_for_a_slow_node_if_it_cannot_win_without_it)
{
	rival_takes("-RR--");
	pause_node(1);
	start_acquire();
	run_for(500);
	ck_assert(!is_decided());

	resume_node(1);
	assert_status(result(), REDLOCK_OK);
	assert_keys("LRRLL");
}
END_TEST

/* The grant arrives first, so that the refusals could be mistaken for a tie. */
TEST(the_report_of_a_refusal_has_every_node_that_refused)
{
	rival_takes("RRR--");
	pause_node(5);
	hold_replies();
	start_acquire();
	deliver_replies("---x-");
	wait_for_replies("---x-");

	deliver_replies("xxx--");
	assert_status(result(), REDLOCK_EHELD);
	ck_assert_str_eq(reported_refusals(), "RRR--");
}
END_TEST

/* ---- 9. Each operation needs three good replies, whatever the other nodes do ----------------- */

/* Each row has the replies of the five nodes, the expected status, and the keys that remain. The
 * client reads the replies from left to right, so the last one decides:
 *
 *   +   success
 *   R   a refusal, because a rival has the key
 *   E   an error, although the node has executed the request
 *   .   silence, although the node has executed the request */
struct row {
	const char *replies;
	int status;
	const char *keys;
};

/* Only a row in which three nodes are silent has to wait for the node timeout. */
static void start_row(const struct row *row)
{
	start_over(strstr(row->replies, "...") != NULL ? 1500 : 0);
	hold_another_lock();
}

static void assert_row(const struct row *row, void (*start_operation)(void))
{
	int status;

	rival_takes(row->replies);
	hold_replies();
	start_operation();
	deliver_in_order(row->replies);
	status = result();
	ck_assert_msg(status == row->status, "the replies %s resulted in %s", row->replies,
		      redlock_status_name(status));

	deliver_replies("xxxxx");
	wait_for_keys(row->keys);
}

TEST(an_acquire_needs_three_grants_despite_refusals_errors_or_silence)
{
	static const struct row rows[] = {
		{"++RR+", REDLOCK_OK, "LLRRL"}, {"++RRR", REDLOCK_EHELD, "--RRR"},
		{"++EE+", REDLOCK_OK, "LLLLL"}, {"++EEE", REDLOCK_ENOQUORUM, "-----"},
		{"++..+", REDLOCK_OK, "LLLLL"}, {"++...", REDLOCK_ENOQUORUM, "-----"},
		{"+RE++", REDLOCK_OK, "LRLLL"}, {"RREEE", REDLOCK_ENOQUORUM, "RR---"},
	};

	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		start_row(row);
		assert_row(row, start_acquire);
		ck_assert(redlock_lock_held(lock) == (row->status == REDLOCK_OK));
	}
}
END_TEST

/* Without a quorum, the lease keeps its keys and its old expiry time. */
TEST(an_extension_needs_three_grants_despite_refusals_errors_or_silence)
{
	static const struct row rows[] = {
		{"++RR+", REDLOCK_OK, "LLRRL"}, {"++RRR", REDLOCK_ELOST, "LLRRR"},
		{"++EE+", REDLOCK_OK, "LLLLL"}, {"++EEE", REDLOCK_ENOQUORUM, "LLLLL"},
		{"++..+", REDLOCK_OK, "LLLLL"}, {"++...", REDLOCK_ENOQUORUM, "LLLLL"},
	};

	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		uint64_t old_expiry_ms;

		start_row(row);
		assert_status(acquire(), REDLOCK_OK);
		old_expiry_ms = expiry_ms();
		run_for(100);
		assert_row(row, start_extend);
		ck_assert(redlock_lock_held(lock) == (row->status != REDLOCK_ELOST));
		ck_assert((expiry_ms() > old_expiry_ms + 50) == (row->status == REDLOCK_OK));
	}
}
END_TEST

TEST(a_release_needs_three_confirmations_despite_refusals_errors_or_silence)
{
	static const struct row rows[] = {
		{"++RR+", REDLOCK_OK, "--RR-"}, {"++RRR", REDLOCK_ELOST, "--RRR"},
		{"++EE+", REDLOCK_OK, "-----"}, {"++EEE", REDLOCK_ENOQUORUM, "-----"},
		{"++..+", REDLOCK_OK, "-----"}, {"++...", REDLOCK_ENOQUORUM, "-----"},
	};

	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		start_row(row);
		assert_status(acquire(), REDLOCK_OK);
		assert_row(row, start_release);
		ck_assert(!redlock_lock_held(lock));
	}
}
END_TEST

int main(void)
{
	return sandbox_run(suite_of("Redlock", fixture_setup, fixture_teardown));
}
