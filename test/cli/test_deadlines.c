/* test_deadlines.c - when the command of `redlock run` gets TERM and KILL. */
#include "run/run.h"

#include "suite.h"

TEST(a_command_is_dead_before_its_lease_is_over)
{
	for (uint32_t ttl_ms = DEADLINES_TTL_MIN_MS; ttl_ms < 100000; ttl_ms += 7) {
		struct deadlines deadlines;
		deadlines_init(&deadlines, ttl_ms, false, 0);
		ck_assert_uint_ge(deadlines.slack_ms, 20);
		ck_assert_uint_le(deadlines.at_risk_ms, ttl_ms / 2);
		ck_assert_uint_eq(deadlines_kill_at_ms(&deadlines, 1000, ttl_ms),
				  1000 + ttl_ms - deadlines.slack_ms);
		ck_assert_uint_le(deadlines_term_at_ms(&deadlines, 1000, ttl_ms) +
					  deadlines.grace_ms,
				  deadlines_kill_at_ms(&deadlines, 1000, ttl_ms));
		deadlines_init(&deadlines, ttl_ms, true, deadlines_grace_max_ms(ttl_ms));
		ck_assert_uint_le(deadlines.at_risk_ms, ttl_ms / 2);
	}
}

TEST(a_lease_that_is_over_kills_at_once)
{
	struct deadlines deadlines;
	deadlines_init(&deadlines, 10000, false, 0);
	ck_assert_uint_eq(deadlines_kill_at_ms(&deadlines, 1000, 0), 1000);
	ck_assert_uint_eq(deadlines_term_at_ms(&deadlines, 1000, 5), 1000);
	ck_assert_uint_gt(deadlines_pause_ms(&deadlines, 0), 0);
}

SUITE("deadlines", NULL, NULL)
