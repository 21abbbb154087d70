/* test_once_wait.c - for how long `run --once` goes on trying, by what the nodes say. */
#include "run/run.h"

#include "suite.h"

#define MAX_TTL_MS 60000
#define TROUBLE_MS 5000

static struct redlock_node_report nodes[3];
static enum redlock_node_error codes[3];
static struct once once;

/* Report what three nodes say at this second of the wait. Does the wait go on? */
static bool goes_on(int status, unsigned seconds)
{
	const struct redlock_list list = {.node_count = 3, .quorum = 2, .nodes = 7};
	struct redlock_report report = {
		.node_count = 3,
		.quorum = 2,
		.nodes = nodes,
		.error_codes = codes,
		.waited_ms = seconds * UINT64_C(1000),
		.list_count = 1,
		.lists = &list,
	};
	return once_goes_on(&once, status, &report);
}

static void say(enum redlock_vote first, enum redlock_vote second, enum redlock_node_error error)
{
	nodes[0] = (struct redlock_node_report){.vote = REDLOCK_VOTE_GRANTED, .error = ""};
	nodes[1] = (struct redlock_node_report){.vote = first, .error = ""};
	nodes[2] = (struct redlock_node_report){.vote = second, .error = ""};
	codes[1] = codes[2] = error;
}

/* The nodes keep giving the same answers. When does the wait end? */
static unsigned ends_after(int status, unsigned seconds)
{
	while (goes_on(status, seconds)) {
		seconds++;
		ck_assert_uint_lt(seconds, 1000);
	}
	return seconds;
}

static const struct {
	int status;
	enum redlock_vote first, second;
	enum redlock_node_error error;
	unsigned least_s, most_s;
} rows[] = {
	/* Held, but not by one owner on a quorum: keys of dead clients are gone after a TTL. */
	{REDLOCK_EHELD, REDLOCK_VOTE_HELD, REDLOCK_VOTE_HELD, REDLOCK_NODE_ERROR_NONE, 61, 75},
	/* Nodes that do not vote yet. */
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_WITHHELD, REDLOCK_VOTE_WITHHELD,
	 REDLOCK_NODE_ERROR_GUARD_NEW, 62, 75},
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_WITHHELD, REDLOCK_VOTE_UNREACHABLE,
	 REDLOCK_NODE_ERROR_REFUSED, 62, 75},
	/* Nodes that are loading their data. */
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_UNREACHABLE,
	 REDLOCK_NODE_ERROR_LOADING, 62, 75},
	/* The votes of a quorum are on their way. */
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_NONE, REDLOCK_VOTE_UNREACHABLE, REDLOCK_NODE_ERROR_REFUSED,
	 62, 75},
	/* Trouble. */
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_TIMED_OUT,
	 REDLOCK_NODE_ERROR_REFUSED, 3, 6},
	{REDLOCK_ENOQUORUM, REDLOCK_VOTE_ERROR, REDLOCK_VOTE_ERROR, REDLOCK_NODE_ERROR_OOM, 3, 6},
	{REDLOCK_EEXPIRED, REDLOCK_VOTE_GRANTED, REDLOCK_VOTE_GRANTED, REDLOCK_NODE_ERROR_NONE, 3,
	 6},
};

TEST(the_wait_lasts_for_as_long_as_what_is_in_the_way_may_take_to_pass)
{
	for (size_t i = 0; i < COUNT(rows); i++) {
		once_begin(&once, MAX_TTL_MS, TROUBLE_MS);
		say(rows[i].first, rows[i].second, rows[i].error);
		unsigned end_s = ends_after(rows[i].status, 1);
		ck_assert_msg(end_s >= rows[i].least_s && end_s <= rows[i].most_s,
			      "row %zu: after %u s", i, end_s);
	}
}

TEST(a_connection_that_is_lost_while_servers_are_waited_for_is_no_trouble_yet)
{
	once_begin(&once, MAX_TTL_MS, TROUBLE_MS);
	for (unsigned s = 1; s < 50; s++) {
		bool lost = s % 10 > 6;
		say(lost ? REDLOCK_VOTE_UNREACHABLE : REDLOCK_VOTE_WITHHELD,
		    REDLOCK_VOTE_UNREACHABLE, REDLOCK_NODE_ERROR_NONE);
		ck_assert(goes_on(REDLOCK_ENOQUORUM, s));
	}
	say(REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_UNREACHABLE, REDLOCK_NODE_ERROR_NONE);
	ck_assert_uint_lt(ends_after(REDLOCK_ENOQUORUM, 50), 56);
}

/* First the nodes load their data, then they do not vote yet: each phase has its own time limit. */
TEST(servers_that_load_for_long_are_waited_for_when_they_have_loaded)
{
	once_begin(&once, MAX_TTL_MS, TROUBLE_MS);
	say(REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_UNREACHABLE, REDLOCK_NODE_ERROR_LOADING);
	ck_assert(goes_on(REDLOCK_ENOQUORUM, 1));
	ck_assert(goes_on(REDLOCK_ENOQUORUM, 50));
	say(REDLOCK_VOTE_WITHHELD, REDLOCK_VOTE_WITHHELD, REDLOCK_NODE_ERROR_NONE);
	ck_assert_uint_gt(ends_after(REDLOCK_ENOQUORUM, 51), 50 + 62);
}

TEST(servers_that_restart_again_and_again_are_not_waited_for_for_ever)
{
	unsigned s = 1;
	once_begin(&once, MAX_TTL_MS, TROUBLE_MS);
	do {
		s++;
		say(s % 20 < 3 ? REDLOCK_VOTE_UNREACHABLE : REDLOCK_VOTE_WITHHELD,
		    REDLOCK_VOTE_UNREACHABLE,
		    s % 20 == 2 ? REDLOCK_NODE_ERROR_LOADING : REDLOCK_NODE_ERROR_NONE);
	} while (goes_on(REDLOCK_ENOQUORUM, s));
	ck_assert_uint_lt(s, 160);
}

TEST(the_wait_for_an_outage_grows_with_the_duration_and_stays_below_it)
{
	static const uint64_t once_quorum_expected_ms[][3] = {
		{4000, 0, 2000},     {30000, 0, 5000},	     {600000, 0, 60000},
		{3600000, 0, 68000}, {600000, 40000, 40000}, {600000, 300000, 300000},
	};
	for (size_t i = 0; i < COUNT(once_quorum_expected_ms); i++) {
		const uint64_t *row = once_quorum_expected_ms[i];
		struct args args = {.client.max_ttl_ms = MAX_TTL_MS,
				    .run.once_ms = row[0],
				    .wait.quorum_ms = row[1]};
		once_begin(&once, MAX_TTL_MS, once_trouble_ms(&args));
		say(REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_UNREACHABLE, REDLOCK_NODE_ERROR_REFUSED);
		ck_assert_uint_eq(ends_after(REDLOCK_ENOQUORUM, 1), row[2] / 1000);
	}
}

SUITE("once", NULL, NULL)
