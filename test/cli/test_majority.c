/* test_majority.c - majorities of one list of nodes, and of two. */
#include "common/majority.h"

#include "suite.h"

/* Nodes 0 to 2 are old, 2 to 6 new. */
static const struct majority two = {
	.list_count = 2,
	.lists = {{.node_count = 3, .quorum = 2, .nodes = 0x07},
		  {.node_count = 5, .quorum = 3, .nodes = 0x7c}},
};

TEST(a_majority_of_each_list_has_to_agree)
{
	static const struct majority none;
	ck_assert(majority_reached(&two, 0x1e));  /* 1 to 4: node 2 counts in both. */
	ck_assert(!majority_reached(&two, 0x7a)); /* All but 0 and 2. */
	ck_assert(majority_blocked(&two, 0x03));
	ck_assert(!majority_blocked(&two, 0x19));
	ck_assert(!majority_reached(&none, 0xff));
}

TEST(two_lists_are_told_apart_and_a_single_one_has_no_name)
{
	struct majority one = majority_of(&two.lists[1], 1);
	ck_assert_str_eq(majority_format_count(&two, 0x1e).text, "2 of 3 old and 3 of 5 new");
	ck_assert_str_eq(majority_format_needed(&two).text, "2 of 3 old and 3 of 5 new");
	ck_assert_str_eq(majority_format_quorum(&two).text, "2 and 3");
	ck_assert_str_eq(majority_format_count(&one, 0x1e).text, "3 of 5");
	ck_assert_str_eq(majority_format_quorum(&one).text, "3");
	ck_assert_str_eq(majority_list_name(&two, 1), "old");
	ck_assert_str_eq(majority_list_name(&two, 2), "both");
	ck_assert_str_eq(majority_list_name(&two, 6), "new");
}

SUITE("majority", NULL, NULL)
