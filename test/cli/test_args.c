/* test_args.c - the values of the command line: numbers, URLs and durations. */
#include "args/args.h"

#include <string.h>

#include "suite.h"

/* ---- Numbers --------------------------------------------------------------------------------- */

TEST(numbers_are_whole_and_bounded)
{
	uint64_t number;
	ck_assert_ptr_null(rlk_whole_number("255", 255, &number));
	ck_assert_uint_eq(number, 255);
	ck_assert_ptr_nonnull(rlk_whole_number("256", 255, &number));
	ck_assert_ptr_nonnull(rlk_whole_number("", 255, &number));
	ck_assert_ptr_nonnull(rlk_whole_number("-1", 255, &number));
	ck_assert_ptr_nonnull(rlk_whole_number("1x", 255, &number));
	ck_assert_ptr_nonnull(rlk_whole_number("18446744073709551616", UINT64_MAX, &number));
}

/* ---- URLs ------------------------------------------------------------------------------------ */

TEST(the_password_of_the_sentinels_is_blotted_out)
{
	char plain[] = "redis+sentinel://a,b,c/m?sentinel_password=one,two";
	char with_at[] = "redis+sentinel://a,b,c/m?sentinel_password=one@two";
	rlk_blot_passwords(plain);
	rlk_blot_passwords(with_at);
	ck_assert_str_eq(plain, "redis+sentinel://a,b,c/m?sentinel_password=*******");
	ck_assert(strstr(with_at, "one") == NULL && strstr(with_at, "two") == NULL);
}

TEST(groups_are_the_same_if_they_share_a_host_and_the_name)
{
	const char *group = "redis+sentinel://:p@a,b,c/m?sentinel_password=p@q";
	ck_assert(nodes_same(group, "redis+sentinel://d,C:26379,e/m/1"));
	ck_assert(!nodes_same(group, "redis+sentinel://a,b,c/n"));
	ck_assert(!nodes_same(group, "redis+sentinel://d,e,f/m?sentinel_password=p@q"));
	ck_assert(nodes_same("redis+cluster://a/0", "redis+cluster://a:6379?voters=3"));
	ck_assert(!nodes_same("redis+cluster://a", "redis://a"));
}

TEST(three_voters_belong_to_one_entry)
{
	static const char *const lists[][2] = {
		{"redis+cluster://a?voters=3 | redis://a", "0001"},
		{"redis+cluster://a redis://b | redis+cluster://a?voters=3", "0100"},
		{"redis://a | redis+cluster://a?voters=3", "0111"},
	};
	for (size_t i = 0; i < COUNT(lists); i++) {
		struct rlk_node_list nodes = {0};
		ck_assert_ptr_null(rlk_node_list_add(&nodes, lists[i][0]));
		for (size_t node = 0; node < 4; node++) {
			ck_assert_uint_eq(entries_of(&nodes).of_node[node],
					  (size_t)(lists[i][1][node] - '0'));
		}
		rlk_node_list_clear(&nodes);
	}
}

TEST(passwords_are_blotted_out)
{
	char one[] = "redis://u:secret@host:1";
	char two[] = "redis://:one@a,redis://:two@b";
	char none[] = "redis://host:1/2";
	char odd[] = "u:secret@host";
	rlk_blot_passwords(one);
	rlk_blot_passwords(two);
	rlk_blot_passwords(none);
	rlk_blot_passwords(odd);
	ck_assert_str_eq(one, "redis://********@host:1");
	ck_assert_ptr_null(strstr(two, "one"));
	ck_assert_ptr_null(strstr(two, "two"));
	ck_assert_str_eq(none, "redis://host:1/2");
	ck_assert_str_eq(odd, "********@host");
}

/* Reports name such a server once, and it has one credentials file. */
TEST(a_server_of_both_lists_is_one_node)
{
	struct rlk_node_list nodes = {0};
	static const char *const urls[] = {"redis://a", "redis://:p|w@b:7/1", "unix:///c",
					   "redis://d"};
	ck_assert_ptr_null(rlk_node_list_add(&nodes, "redis://a redis://:p|w@b:7/1 unix:///c | "
						     "redis://:w@B:7 redis://d unix:///c?db=1 "
						     "redis://A:6379/2"));
	struct entries entries = entries_of(&nodes);
	for (size_t i = 0; i < COUNT(urls); i++) {
		ck_assert_str_eq(entries.urls[i], urls[i]);
	}
	ck_assert_uint_eq(entries.count, COUNT(urls));
	ck_assert(!nodes_same("unix:///c", "unix:///C"));
	ck_assert(!nodes_same("redis://a:6379", "redis://a:63790"));
	rlk_node_list_clear(&nodes);
}

/* ---- Durations ------------------------------------------------------------------------------- */

static const struct {
	const char *text;
	uint64_t ms;
} durations[] = {
	{"0", 0},
	{"0.000", 0},
	{"1", 1000},
	{"007", 7000},
	{"10s", 10000},
	{"500ms", 500},
	{"1h", 3600000},
	{"0.5", 500},
	{".5s", 500},
	{"0.1ms", 1},
	{"0.0000001s", 1},
	{"1.0000000001s", 1001},
	{"4294967295ms", UINT32_MAX},
	{"1m30s", 90000},
	{"1m 30s", 90000},
	{"1h1.5m", 3690000},
	{"1d12h", 129600000},
	{"1s500ms", 1500},
	{"10 s", 10000},
	{"30sec", 30000},
	{"1 minute", 60000},
	{"10min", 600000},
	{"90 mins", 5400000},
	{"2 hours", 7200000},
	{"1 day", 86400000},
};

TEST(a_duration_may_have_several_parts_and_common_units)
{
	for (size_t i = 0; i < COUNT(durations); i++) {
		uint64_t ms = 12345;
		const char *wrong = rlk_duration(durations[i].text, UINT32_MAX, &ms);
		ck_assert_msg(wrong == NULL, "%s: %s", durations[i].text, wrong);
		ck_assert_uint_eq(ms, durations[i].ms);
	}
}

static const char *const slips[] = {
	"",    "s",	"+1",	  "1S",	 "1e3", "0x10", "inf",	"nan",	   "1.",   ".",
	"..5", "1.2.3", "1,5",	  "ms",	 " 5",	"5 ",	"1m30", "30s1m",   "1m1m", "1 30",
	"5x",  "9x",	"1m-30s", "1mo", "1M",	"10 ",	"1h ",	"1h  30m", "1:30", "1ss"};

TEST(a_slip_is_no_duration)
{
	for (size_t i = 0; i < COUNT(slips); i++) {
		uint64_t ms;
		const char *wrong = rlk_duration(slips[i], UINT32_MAX, &ms);
		ck_assert_msg(wrong != NULL, "taken: %s", slips[i]);
		ck_assert_ptr_nonnull(strstr(wrong, "1m30s"));
	}
}

static const char *const too_long[] = {"4294967296ms", "4294968", "99999999999999999999s",
				       "99999999999999999999999h", "1193.1h"};

TEST(a_long_time_is_told_from_a_slip)
{
	for (size_t i = 0; i < COUNT(too_long); i++) {
		uint64_t ms;
		ck_assert_str_eq(rlk_duration(too_long[i], UINT32_MAX, &ms),
				 "the duration is too long");
	}
}

SUITE("args", NULL, NULL)
