/* test_parts.c - the parts of the tool that need no process and no server. */
#include "args/args.h"
#include "common/majority.h"
#include "output/output.h"
#include "run/run.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "suite.h"

TEST(numbers_are_whole_and_bounded)
{
	uint64_t number;
	ck_assert_ptr_null(value_number("255", 255, &number));
	ck_assert_uint_eq(number, 255);
	ck_assert_ptr_nonnull(value_number("256", 255, &number));
	ck_assert_ptr_nonnull(value_number("", 255, &number));
	ck_assert_ptr_nonnull(value_number("-1", 255, &number));
	ck_assert_ptr_nonnull(value_number("1x", 255, &number));
	ck_assert_ptr_nonnull(value_number("18446744073709551616", UINT64_MAX, &number));
}

/* As for a cron job whose user is another one. */
TEST(a_file_that_may_not_be_read_comes_with_the_next_step)
{
	struct rlk_node_list nodes = {0};
	char path[] = "/tmp/redlock-nodes-XXXXXX";
	int fd = mkstemp(path);
	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(fchmod(fd, 0), 0);
	ck_assert_int_eq(close(fd), 0);
	if (geteuid() == 0) {
		ck_assert_int_eq(seteuid(65534), 0);
	}
	const char *wrong = rlk_node_list_read(&nodes, path);
	ck_assert_ptr_nonnull(strstr(wrong, "let the user that runs this read it"));
	if (getuid() == 0) {
		ck_assert_int_eq(seteuid(0), 0);
	}
	ck_assert_int_eq(unlink(path), 0);
}

TEST(passwords_are_blotted_out)
{
	char one[] = "redis://u:secret@host:1";
	char two[] = "redis://:one@a,redis://:two@b";
	char none[] = "redis://host:1/2";
	char odd[] = "u:secret@host";
	nodes_blot(one);
	nodes_blot(two);
	nodes_blot(none);
	nodes_blot(odd);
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
	for (size_t i = 0; i < COUNT(urls); i++) {
		ck_assert_str_eq(nodes_url(&nodes, i), urls[i]);
	}
	ck_assert_ptr_null(nodes_url(&nodes, COUNT(urls)));
	ck_assert(!nodes_same("unix:///c", "unix:///C"));
	ck_assert(!nodes_same("redis://a:6379", "redis://a:63790"));
	rlk_node_list_clear(&nodes);
}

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

TEST(json_is_well_formed_whatever_the_text)
{
	char text[512];
	FILE *file = fmemopen(text, sizeof text, "w");
	struct json json;
	json_begin(&json, file);
	json_string(&json, "a\"b", "quote\" back\\ line\n tab\t del\x7f bell\x07");
	json_string(&json, "u", "\xc3\xa9 \xff \xc0\x80 \xed\xa0\x80 \xf0\x9f\x98\x80");
	json_string(&json, "none", NULL);
	json_open(&json, "list", '[');
	json_int(&json, NULL, -1);
	json_uint(&json, NULL, UINT64_MAX);
	json_close(&json, '[');
	json_bool(&json, "yes", true);
	ck_assert(json_end(&json));
	fclose(file);
	ck_assert_str_eq(text, "{\"a\\\"b\":\"quote\\\" back\\\\ line\\u000a tab\\u0009 del\\u007f "
			       "bell\\u0007\",\"u\":\"\xc3\xa9 \\ufffd \\ufffd\\ufffd "
			       "\\ufffd\\ufffd\\ufffd \xf0\x9f\x98\x80\",\"none\":null,"
			       "\"list\":[-1,18446744073709551615],\"yes\":true}\n");
}

TEST(json_tells_when_it_could_not_be_written)
{
	FILE *file = fopen("/dev/full", "w");
	struct json json;
	json_begin(&json, file);
	ck_assert(!json_end(&json));
	fclose(file);
}

TEST(bytes_are_shown_without_harm)
{
	char text[64];
	out_escape(text, sizeof text, "a\x1b[2J\\\xff", 7);
	ck_assert_str_eq(text, "a\\x1b[2J\\x5c\\xff");
	out_escape(text, 6, "abc\x01", 4);
	ck_assert_str_eq(text, "abc");
	out_escape(text, sizeof text, "", 0);
	ck_assert_str_eq(text, "");
}

TEST(of_a_long_error_the_first_sentence_is_kept)
{
	char text[200];
	step_append(
		"NOREPLICAS Not enough good replicas to write. script: 842d, on @user_script:11.",
		text, sizeof text);
	ck_assert_ptr_nonnull(strstr(text, "to write (it takes no writes"));
	step_append("Another one. And more.", text, sizeof text);
	ck_assert_str_eq(text, "Another one. And more.");
}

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

SUITE("parts of the tool", NULL, NULL)
