/* test_output.c - JSON, escaped bytes, and errors with their next step. */
#include "output/output.h"

#include <string.h>

#include "suite.h"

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

TEST(an_error_is_followed_by_its_next_step)
{
	char text[200];
	out_node_error(text, sizeof text, "NOREPLICAS Not enough good replicas to write.",
		       REDLOCK_NODE_ERROR_NOREPLICAS);
	ck_assert_ptr_nonnull(strstr(text, "to write (it refuses writes"));
	out_node_error(text, sizeof text, "Another one. And more.", REDLOCK_NODE_ERROR_OTHER);
	ck_assert_str_eq(text, "Another one. And more.");
}

SUITE("output", NULL, NULL)
