/* test_history.c - the age of a server, at the edges that the simulated nodes do not reach. */
#include "core/guard/history.h"
#include "suite.h"

#define S UINT64_C(1000000)
#define BORN_US UINT64_C(1700000000000000)

/* An idle server that was started two minutes ago. */
static const struct rlk_history IDLE = {
	.uptime_s = 120,
	.wakeups = 1201,
	.hz = 10,
	.top_hz = 10,
	.cpu_us = 240000,
	.main_cpu_us = 230000,
	.time_calls = 1,
};

TEST(a_server_without_a_record_has_no_age)
{
	ck_assert_uint_eq(rlk_history_age_us(&(struct rlk_history){0}, BORN_US), 0);
}

TEST(the_age_is_the_part_of_the_uptime_that_ticks_or_cpu_time_confirm)
{
	struct rlk_history history = IDLE;

	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 119 * S);
	history.top_hz = 20;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 60 * S);
	history.wakeups = 1; /* It is busy: clients have caused all of them. */
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 0);
	history.main_cpu_us = 90 * S;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 90 * S);
}

TEST(another_process_is_no_sign_if_it_was_gone_before_this_one_started)
{
	struct rlk_history history = IDLE;

	history.other_us = BORN_US - 121 * S;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 119 * S);
	history.other_us = BORN_US - 118 * S;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 0);
}

TEST(absurd_numbers_neither_overflow_nor_divide_by_zero)
{
	struct rlk_history history = IDLE;

	history.hz = history.top_hz = 0;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 119 * S);
	history.wakeups = 0;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 119 * S);
	history.uptime_s = history.cpu_us = UINT64_MAX;
	ck_assert_uint_eq(rlk_history_age_us(&history, BORN_US), 0);
}

SUITE("history", NULL, NULL)
