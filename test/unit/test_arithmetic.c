/* test_arithmetic.c - the arithmetic under the core: validity, backoff, votes, timers. */
#include "core/base/backoff.h"
#include "core/base/timers.h"
#include "core/guard/uptime.h"
#include "core/ports.h"
#include "core/round.h"
#include "core/validity.h"
#include "suite.h"

/* ---- Validity: never more than there is ------------------------------------------------------ */

TEST(ten_seconds_at_one_percent_leave_9898_ms)
{
	ck_assert_uint_eq(rlk_valid_until_us(1000, 10000, 10000), 1000 + 9898000);
}

TEST(drift_is_rounded_up)
{
	ck_assert_uint_eq(rlk_drift_us(1, 1), 2001);
	ck_assert_uint_eq(rlk_drift_us(1000, 1), 2001);
	ck_assert_uint_eq(rlk_drift_us(1001, 1), 2002);
	ck_assert_uint_eq(rlk_drift_us(10000, 0), 2000);
}

TEST(time_on_a_fast_clock_is_rounded_up)
{
	ck_assert_uint_eq(rlk_on_fast_clock_us(44825, 100000), 49308);
	ck_assert_uint_eq(rlk_on_fast_clock_us(1, 1), 2);
	ck_assert_uint_eq(rlk_on_fast_clock_us(999, 0), 999);
	ck_assert_uint_eq(rlk_on_fast_clock_us(UINT64_C(1) << 60, 500000), UINT64_C(3) << 59);
}

TEST(a_ttl_below_its_drift_is_never_valid)
{
	ck_assert_uint_eq(rlk_valid_until_us(500, 2, 10000), 500);
	ck_assert_uint_eq(rlk_valid_until_us(500, 3, 0), 1500);
}

TEST(a_key_may_live_longer_than_its_lease)
{
	for (uint32_t ttl_ms = 1; ttl_ms < 100000; ttl_ms += 7) {
		ck_assert_uint_ge(rlk_key_life_us(ttl_ms, 10000), (uint64_t)ttl_ms * 1010);
		ck_assert_uint_le(rlk_valid_until_us(0, ttl_ms, 10000), (uint64_t)ttl_ms * 990);
	}
}

TEST(nothing_wraps_around)
{
	ck_assert_uint_eq(rlk_us(UINT64_MAX), UINT64_MAX);
	ck_assert_uint_eq(rlk_us(UINT64_MAX / 1000 + 1), UINT64_MAX);
	ck_assert_uint_eq(rlk_later(UINT64_MAX - 1, 2), UINT64_MAX);
	ck_assert_uint_eq(rlk_until(1, 2), 0);
	ck_assert_uint_eq(rlk_until(5, 2), 3);
	ck_assert_uint_eq(rlk_valid_until_us(UINT64_MAX - 5, UINT32_MAX, 0), UINT64_MAX);
	ck_assert_uint_gt(rlk_drift_us(UINT32_MAX, 500000), 0);
}

/* ---- Backoff --------------------------------------------------------------------------------- */

TEST(pauses_grow_within_their_bounds)
{
	struct rlk_retry retry = {.min_us = 5000, .max_us = 250000};
	uint64_t random = 42, pause_us;

	for (int i = 0; i < 100000; i++) {
		pause_us = rlk_retry_pause_us(&retry, &random);
		ck_assert_uint_ge(pause_us, i < 50 ? 2500 : 125000);
		ck_assert_uint_le(pause_us, 250000);
	}
	rlk_retry_reset(&retry);
	ck_assert_uint_le(rlk_retry_pause_us(&retry, &random), 5000);
	retry = (struct rlk_retry){.min_us = 1, .max_us = 1};
	ck_assert_uint_le(rlk_retry_pause_us(&retry, &random), 1);
}

TEST(contenders_that_failed_together_come_back_apart)
{
	struct rlk_retry one = {.min_us = 5000, .max_us = 250000}, two = one;
	uint64_t random_one = 1, random_two = 3;
	int same = 0;

	for (int i = 0; i < 1000; i++) {
		same += rlk_retry_pause_us(&one, &random_one) ==
			rlk_retry_pause_us(&two, &random_two);
	}
	ck_assert_int_lt(same, 5);
}

/* ---- Votes ----------------------------------------------------------------------------------- */

/* What the verdict must be, said in another way than the code says it. */
static enum rlk_verdict verdict_of(const unsigned count[3], unsigned nodes)
{
	unsigned needed = nodes / 2 + 1;

	if (count[RLK_VOTE_YES] >= needed) {
		return RLK_WON;
	}
	if (nodes - count[RLK_VOTE_NO] - count[RLK_VOTE_FAULT] >= needed) {
		return RLK_VOTING;
	}
	return nodes - count[RLK_VOTE_FAULT] >= needed ? RLK_REFUSED : RLK_NO_QUORUM;
}

static void open_round(struct rlk_round *round, unsigned nodes, uint64_t now_us)
{
	struct rlk_lists lists = {0};

	rlk_lists_set(&lists, 0, UINT32_MAX >> (32 - nodes));
	rlk_round_open(round, &lists, now_us);
}

/* The digits of @votes to the base of 3: the verdict falls at the vote that settles it, and stays.
 */
static void cast(unsigned votes, unsigned nodes)
{
	enum rlk_verdict due = RLK_VOTING;
	struct rlk_round round = {0};
	unsigned count[3] = {0};

	open_round(&round, nodes, 1);
	for (unsigned i = 0; i < nodes; i++, votes /= 3) {
		unsigned node = nodes - 1 - i;

		count[votes % 3]++;
		due = due == RLK_VOTING ? verdict_of(count, nodes) : due;
		ck_assert_int_eq(rlk_round_vote(&round, node, (enum rlk_vote)(votes % 3)), due);
		/* No node votes twice. */
		ck_assert_int_eq(rlk_round_vote(&round, node, RLK_VOTE_YES), due);
	}
	ck_assert_int_ne(due, RLK_VOTING);
}

TEST(every_vote_of_one_to_eight_nodes_in_every_order)
{
	for (unsigned nodes = 1, all = 3; nodes <= 8; nodes++, all *= 3) {
		for (unsigned votes = 0; votes < all; votes++) {
			cast(votes, nodes);
		}
	}
}

TEST(thirty_two_nodes_fit)
{
	struct rlk_round round = {0};

	open_round(&round, 32, 1);
	for (unsigned i = 0; i < 16; i++) {
		ck_assert_int_eq(rlk_round_vote(&round, 31 - i, RLK_VOTE_YES), RLK_VOTING);
	}
	ck_assert_int_eq(rlk_round_vote(&round, 0, RLK_VOTE_YES), RLK_WON);
}

TEST(each_round_has_a_number_of_its_own)
{
	struct rlk_round round = {0};
	uint32_t first;

	open_round(&round, 5, 1);
	first = round.serial;
	rlk_round_vote(&round, 0, RLK_VOTE_YES);
	open_round(&round, 5, 2);
	ck_assert_uint_ne(round.serial, first);
	ck_assert_uint_ne(first, 0);
	ck_assert_uint_eq(round.yes | round.no | round.fault, 0);
}

/* ---- Timers: random use of the heap against a plain array ------------------------------------ */

#define TIMERS 200

static struct rlk_timers timers;
static struct rlk_timer timer[TIMERS];
static uint64_t due[TIMERS]; /* RLK_NEVER: it is not armed. */
static uint64_t last_us;
static int fired;

static void on_fire(struct rlk_timer *t, uint64_t now_us)
{
	size_t i = (size_t)(t - timer);

	ck_assert_uint_ne(due[i], RLK_NEVER);
	ck_assert_uint_le(due[i], now_us);
	ck_assert_uint_ge(due[i], last_us);
	ck_assert(!t->armed);
	last_us = due[i];
	due[i] = RLK_NEVER;
	fired++;
}

static uint64_t soonest(void)
{
	uint64_t next_us = RLK_NEVER;

	for (size_t i = 0; i < TIMERS; i++) {
		next_us = due[i] < next_us ? due[i] : next_us;
	}
	return next_us;
}

TEST(timers_fire_in_order_whatever_is_done_to_them)
{
	uint64_t random = 99, now_us = 0;

	for (size_t i = 0; i < TIMERS; i++) {
		timer[i].fire = on_fire;
		due[i] = RLK_NEVER;
	}
	for (int step = 0; step < 200000; step++) {
		size_t i = (size_t)(rlk_random(&random) % TIMERS);
		uint64_t dice = rlk_random(&random) % 4;

		if (dice < 2) {
			due[i] = now_us + rlk_random(&random) % 1000;
			rlk_timer_set(&timers, &timer[i], due[i]);
		} else if (dice == 2) {
			due[i] = RLK_NEVER;
			rlk_timer_stop(&timers, &timer[i]);
		} else {
			now_us += rlk_random(&random) % 20;
			last_us = 0;
			rlk_timers_run(&timers, now_us);
			ck_assert(soonest() > now_us);
		}
		ck_assert_uint_eq(rlk_timers_next_us(&timers), soonest());
	}
	ck_assert_int_gt(fired, 10000);
}

static void on_fire_stop_next(struct rlk_timer *t, uint64_t now_us)
{
	(void)now_us;
	fired++;
	rlk_timer_stop(&timers, t + 1);
}

TEST(a_timer_may_stop_another_that_is_due)
{
	timer[0].fire = timer[1].fire = on_fire_stop_next;
	rlk_timer_set(&timers, &timer[0], 5);
	rlk_timer_set(&timers, &timer[1], 6);
	rlk_timers_run(&timers, 10);
	ck_assert_int_eq(fired, 1);
	ck_assert_uint_eq(rlk_timers_next_us(&timers), RLK_NEVER);
}

/* ---- Born, by the uptime of a server --------------------------------------------------------- */

#define SECOND UINT64_C(1000000)
#define TODAY (1790000000 * SECOND)

TEST(born_is_never_before_the_start_and_at_most_two_seconds_after_it)
{
	for (uint64_t start = TODAY; start < TODAY + SECOND; start += SECOND / 8 - 1) {
		for (uint64_t now = start; now < start + 4 * SECOND; now += SECOND / 8 - 1) {
			/* Some servers round both times down, and others their difference. */
			uint64_t uptimes[] = {now / SECOND - start / SECOND,
					      (now - start) / SECOND};

			for (size_t i = 0; i < 2; i++) {
				uint64_t born = rlk_born_by_uptime(1, now, uptimes[i]);

				ck_assert(born >= start && born <= start + 2 * SECOND &&
					  born <= now);
			}
		}
	}
}

TEST(a_long_uptime_does_not_make_data_older)
{
	ck_assert_uint_eq(rlk_born_by_uptime(TODAY - SECOND, TODAY, 3600), TODAY - SECOND);
}

TEST(a_start_in_the_future_counts_as_now)
{
	ck_assert_uint_eq(rlk_born_by_uptime(1, TODAY + 7, (uint64_t)-5), TODAY + 7);
}

SUITE("pure", NULL, NULL)
