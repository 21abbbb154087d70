/* test_lists.c - which nodes have to agree: one list of them, and two, in all ways that there are.
 */
#include "core/lists.h"

#include "core/base/backoff.h"
#include "core/round.h"
#include "suite.h"

#define SIZE 5U
#define ALL ((UINT32_C(1) << SIZE) - 1)

static struct rlk_lists lists_of(uint32_t first, uint32_t second)
{
	struct rlk_lists lists = {0};

	rlk_lists_set(&lists, 0, first);
	rlk_lists_set(&lists, 1, second);
	return lists;
}

/* More are in than out. An empty list is none, and asks for nothing. */
static bool has_most(uint32_t list, uint32_t set)
{
	return list == 0 || rlk_count(list & set) > rlk_count(list & ~set);
}

static bool has_both(uint32_t first, uint32_t second, uint32_t set)
{
	return has_most(first, set) && has_most(second, set);
}

/* ---- One list: as it was when there was only one --------------------------------------------- */

static void check_sets(const struct rlk_lists *lists, unsigned nodes)
{
	unsigned quorum = nodes / 2 + 1, votes;
	uint32_t set;

	ck_assert_uint_eq(rlk_lists_fewest(lists), quorum);
	for (set = 0; set < UINT32_C(1) << nodes; set++) {
		votes = rlk_count(set);
		ck_assert_int_eq(rlk_lists_agree(lists, set), votes >= quorum);
		ck_assert_int_eq(rlk_lists_any_agrees(lists, set), votes >= quorum);
		ck_assert_int_eq(rlk_lists_nearly_agree(lists, set), votes + 1 >= quorum);
		ck_assert_int_eq(rlk_lists_exclude(lists, set), votes >= nodes - quorum + 1);
	}
}

/* Each node has said yes or no, has failed, or has not answered: the digits of @votes. */
static void check_votes(const struct rlk_lists *lists, unsigned nodes, unsigned votes)
{
	unsigned quorum = nodes / 2 + 1, count[4] = {0}, i;
	struct rlk_round round = {0};
	enum rlk_verdict lost;

	rlk_round_open(&round, lists, 1);
	for (i = 0; i < nodes; i++, votes /= 4) {
		count[votes % 4]++;
		round.yes |= (uint32_t)(votes % 4 == RLK_VOTE_YES) << i;
		round.no |= (uint32_t)(votes % 4 == RLK_VOTE_NO) << i;
		round.fault |= (uint32_t)(votes % 4 == RLK_VOTE_FAULT) << i;
	}
	lost = nodes - count[RLK_VOTE_FAULT] >= quorum ? RLK_REFUSED : RLK_NO_QUORUM;
	ck_assert_int_eq(rlk_round_reason(&round), lost);
	ck_assert_uint_eq(rlk_count(rlk_round_open_votes(&round)), count[3]);
	round.verdict = rlk_round_judge(&round);
	ck_assert_int_eq(round.verdict, count[RLK_VOTE_YES] >= quorum		   ? RLK_WON
					: count[RLK_VOTE_YES] + count[3] >= quorum ? RLK_VOTING
										   : lost);
	ck_assert_int_eq(rlk_round_is_open(&round),
			 round.verdict == RLK_REFUSED && count[RLK_VOTE_FAULT] > 0 &&
				 count[RLK_VOTE_YES] + count[RLK_VOTE_NO] < quorum);
}

TEST(one_list_of_up_to_eight_nodes_counts_as_before)
{
	for (unsigned nodes = 1, all = 4; nodes <= 8; nodes++, all *= 4) {
		struct rlk_lists lists = lists_of((UINT32_C(1) << nodes) - 1, 0);

		check_sets(&lists, nodes);
		for (unsigned votes = 0; votes < all; votes++) {
			check_votes(&lists, nodes, votes);
		}
	}
}

/* ---- Two lists ------------------------------------------------------------------------------- */

/* Could a client get enough of the other nodes, with either of the lists? */
static bool is_enough_left(uint32_t first, uint32_t second, uint32_t set)
{
	return has_most(first, ~set) || (second != 0 && has_most(second, ~set));
}

static unsigned check_pair(uint32_t first, uint32_t second)
{
	struct rlk_lists lists = lists_of(first, second);
	unsigned fewest = SIZE + 1;
	uint32_t set;

	for (set = 0; set <= ALL; set++) {
		bool both = has_both(first, second, set);

		ck_assert_int_eq(rlk_lists_agree(&lists, set), both);
		ck_assert_int_eq(rlk_lists_any_agrees(&lists, set),
				 is_enough_left(first, second, ~set));
		ck_assert_int_eq(rlk_lists_exclude(&lists, set),
				 !is_enough_left(first, second, set));
		fewest = both && rlk_count(set) < fewest ? rlk_count(set) : fewest;
	}
	return fewest;
}

TEST(two_lists_need_a_majority_of_each_disjoint_or_not)
{
	for (uint32_t first = 1; first <= ALL; first++) {
		for (uint32_t second = 0; second <= ALL; second++) {
			struct rlk_lists lists = lists_of(first, second);

			ck_assert_uint_eq(rlk_lists_fewest(&lists), check_pair(first, second));
			ck_assert_uint_eq(rlk_lists_nodes(&lists), first | second);
		}
	}
}

TEST(nearly_is_one_vote_short_in_each_list)
{
	struct rlk_lists lists = lists_of(7, 56);

	ck_assert(rlk_lists_nearly_agree(&lists, 1 | 8));
	ck_assert(rlk_lists_nearly_agree(&lists, 7 | 8));
	ck_assert(!rlk_lists_nearly_agree(&lists, 7));
	ck_assert(!rlk_lists_nearly_agree(&lists, 56));
}

/* ---- Which lists fit to each other ----------------------------------------------------------- */

/* Bit s: the set s of nodes has the votes; and: such a set is left beside the set s. */
struct winners {
	uint32_t win, beside;
};

static struct winners winners_of(uint32_t first, uint32_t second)
{
	struct winners winners = {0};
	uint32_t set, other;

	for (set = 0; set <= ALL; set++) {
		if (has_both(first, second, set)) {
			winners.win |= UINT32_C(1) << set;
			for (other = 0; other <= ALL; other++) {
				winners.beside |= (uint32_t)((other & set) == 0) << other;
			}
		}
	}
	return winners;
}

TEST(clients_whose_lists_fit_never_win_at_the_same_time)
{
	enum { LISTS = (ALL + 1) * (ALL + 1) };
	static struct winners winners[LISTS];
	unsigned a, b, fitting = 0;

	for (a = ALL + 1; a < LISTS; a++) {
		winners[a] = winners_of(a >> SIZE, a & ALL);
	}
	for (a = ALL + 1; a < LISTS; a++) {
		for (b = ALL + 1; b < LISTS; b++) {
			struct rlk_lists one = lists_of(a >> SIZE, a & ALL);
			struct rlk_lists other = lists_of(b >> SIZE, b & ALL);
			bool both_win = (winners[a].win & winners[b].beside) != 0;

			if (rlk_lists_fit(&one, &other)) {
				fitting++;
				if (both_win) {
					ck_abort_msg("%x and %x", a, b);
				}
			} else if ((a & ALL) == 0 && (b & ALL) == 0 && !both_win) {
				ck_abort_msg("%x and %x do not fit, and could", a, b);
			}
		}
	}
	ck_assert_uint_gt(fitting, LISTS);
}

TEST(neighbouring_steps_of_a_change_fit_and_the_first_and_the_last_do_not)
{
	static const struct {
		uint32_t old, new;
		bool at_once; /* So few nodes are changed that no step between is needed. */
	} rows[] = {
		{7, 56, false},	 {7, 14, false}, {7, 15, true},	 {7, 31, false},
		{31, 62, false}, {31, 63, true}, {31, 15, true}, {1, 2, false},
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct rlk_lists old = lists_of(rows[i].old, 0), new = lists_of(rows[i].new, 0);
		struct rlk_lists both = lists_of(rows[i].old, rows[i].new);

		ck_assert(rlk_lists_fit(&old, &both) && rlk_lists_fit(&both, &old));
		ck_assert(rlk_lists_fit(&both, &new) && rlk_lists_fit(&new, &both));
		ck_assert(rlk_lists_fit(&both, &both));
		ck_assert_int_eq(rlk_lists_fit(&old, &new), rows[i].at_once);
		ck_assert_int_eq(rlk_lists_fit(&new, &old), rows[i].at_once);
	}
}

/* ---- What a majority of each list has -------------------------------------------------------- */

static uint32_t known_up_to(const uint64_t *values, uint32_t known, uint64_t most)
{
	uint32_t set = 0;

	for (unsigned i = 0; i < SIZE; i++) {
		set |= (uint32_t)((known >> i & 1) != 0 && values[i] <= most) << i;
	}
	return set;
}

/* The least value that is not exceeded by enough nodes, found by trying. */
static uint64_t find_kth(uint32_t first, uint32_t second, const uint64_t *values, uint32_t known)
{
	uint64_t value = 0;

	while (!has_both(first, second, known_up_to(values, known, value))) {
		value++;
	}
	return value;
}

static uint64_t find_kth_largest(uint32_t first, uint32_t second, const uint64_t *values,
				 uint32_t known)
{
	uint64_t value = 20;

	while (!has_both(first, second, known & ~known_up_to(values, known, value - 1))) {
		value--;
	}
	return value;
}

TEST(a_value_that_a_majority_of_each_list_has)
{
	uint64_t random = 7, values[32] = {0};
	uint32_t first, second, known;

	for (unsigned i = 0; i < 200000; i++) {
		for (unsigned node = 0; node < SIZE; node++) {
			values[node] = 1 + rlk_random(&random) % 10;
		}
		first = 1 + (uint32_t)(rlk_random(&random) % ALL);
		second = (uint32_t)(rlk_random(&random) & ALL);
		known = (uint32_t)(rlk_random(&random) & ALL);
		if (has_both(first, second, known)) {
			struct rlk_lists lists = lists_of(first, second);

			ck_assert_uint_eq(rlk_lists_kth(&lists, values, known),
					  find_kth(first, second, values, known));
			ck_assert_uint_eq(rlk_lists_kth_largest(&lists, values, known),
					  find_kth_largest(first, second, values, known));
		}
	}
}

TEST(where_fewer_values_are_known_all_of_them_count)
{
	const uint64_t values[32] = {4, 2, 9, 1, 7, 5};
	struct rlk_lists lists = lists_of(7, 56);

	ck_assert_uint_eq(rlk_lists_kth(&lists, values, 0), 0);
	ck_assert_uint_eq(rlk_lists_kth(&lists, values, 4), 9);
	ck_assert_uint_eq(rlk_lists_kth(&lists, values, 2 | 8), 2);
	ck_assert_uint_eq(rlk_lists_kth(&lists, values, 63), 5);
}

SUITE("lists", NULL, NULL)
