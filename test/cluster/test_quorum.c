/* test_quorum.c - the Redlock algorithm, specified as tests of the public API on five nodes.
 *
 * Each test starts with a connected client and a lock that nobody holds. A string of five
 * characters describes the five nodes:
 *
 *   "RRLL-"   a rival has the key on nodes 1 and 2, our lock on 3 and 4, and nobody on 5
 *   "xx---"   selects nodes 1 and 2
 *
 * No test waits for a key to expire, or needs the machine to be fast. */
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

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

TEST(the_third_grant_decides_without_the_other_two_nodes)
{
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

/* ---- 4. Validity = TTL - elapsed time - clock drift ------------------------------------------ */

/* The library's elapsed time is at least as long as the replies were held back, and at most as long
 * as the whole operation took. */
static void assert_validity(void (*start_operation)(void), uint64_t drift_ms)
{
	const unsigned min_elapsed_ms = 200;
	uint64_t start_ms, max_elapsed_ms;

	hold_replies();
	start_ms = now_ms();
	start_operation();
	run_for(min_elapsed_ms);
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_OK);
	max_elapsed_ms = now_ms() - start_ms + 1; /* Rounded up. */

	ck_assert_uint_le(reported_validity_ms(), TTL_MS - min_elapsed_ms - drift_ms);
	ck_assert_uint_ge(reported_validity_ms(), TTL_MS - max_elapsed_ms - drift_ms);
	ck_assert_uint_le(redlock_lock_validity_ms(lock), reported_validity_ms());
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

/* ---- 6. Only the owner can release or extend ------------------------------------------------- */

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

int main(void)
{
	return sandbox_run(suite_of("Redlock", fixture_setup, fixture_teardown));
}
