/* test_nodes_read.c - the list of nodes, as people write it: all of it, or an error. */
#include <redlock/redlock.h>
#include <stdio.h>
#include <string.h>

#include "suite.h"

static struct redlock_nodes *nodes;
static struct redlock_error error;

/* Returns the URLs, with a blank behind each. */
static const char *urls(void)
{
	static char all[256];
	size_t i, len = 0;

	for (i = 0; i < nodes->count; i++) {
		len += (size_t)snprintf(all + len, sizeof all - len, "%s ", nodes->urls[i]);
	}
	free(nodes);
	return all;
}

static int read_text(const char *text, size_t len)
{
	char path[] = "/tmp/redlock-nodes-XXXXXX";
	int file = mkstemp(path), status;
	FILE *stream = fdopen(file, "w");

	ck_assert_uint_eq(fwrite(text, 1, len, stream), len);
	ck_assert_int_eq(fclose(stream), 0);
	status = redlock_nodes_read(&nodes, path, &error);
	remove(path);
	return status;
}

TEST(urls_stand_between_commas_blanks_quotes_and_comments)
{
	static const char *const lists[] = {
		"redis://a,redis://b",
		"redis://a , 'redis://b',",
		"# ours\nredis://a\r\n\n  redis://b # the second\n",
		"REDLOCK_NODES=redis://a,redis://b\n",
		"export REDLOCK_NODES=\"redis://a redis://b\"",
		"[\"redis://a\", \"redis://b\"]",
		"\xef\xbb\xbfredis://a\rredis://b",
	};
	size_t i;

	for (i = 0; i < COUNT(lists); i++) {
		ck_assert_msg(read_text(lists[i], strlen(lists[i])) == 0, "%s", error.text);
		ck_assert_str_eq(urls(), "redis://a redis://b ");
		ck_assert_int_eq(setenv("REDLOCK_NODES", lists[i], 1), 0);
		ck_assert_int_eq(redlock_nodes_read(&nodes, NULL, NULL), 0);
		ck_assert_str_eq(urls(), "redis://a redis://b ");
		ck_assert_int_eq(redlock_nodes_parse(&nodes, lists[i], NULL), 0);
		ck_assert_str_eq(urls(), "redis://a redis://b ");
	}
}

TEST(what_may_be_a_node_is_not_left_out)
{
	static const char *const lists[] = {
		"redis://a,b",
		"redis://:se,cret@a,b",
		"redis://a secret",
		"redis://a\nNODES=2",
		"redis://a\nNODES=redis://b",
		"redis://a\nREDLOCK_NODES=redis://b",
		"{\"event\": \"start\",\n\"nodes\": [\"redis://a\"]}",
		"redis://a export",
		"redis://a;redis://b",
	};
	size_t i;

	for (i = 0; i < COUNT(lists); i++) {
		ck_assert_msg(read_text(lists[i], strlen(lists[i])) == REDLOCK_EINVAL, "%s",
			      lists[i]);
		ck_assert_msg(strstr(error.text, ": line ") != NULL, "%s", error.text);
		ck_assert_ptr_null(strstr(error.text, "cret"));
		ck_assert_int_eq(redlock_nodes_parse(&nodes, lists[i], &error), REDLOCK_EINVAL);
		ck_assert_msg(strstr(error.text, "nodes: ") == error.text, "%s", error.text);
		ck_assert_ptr_null(strstr(error.text, "cret"));
	}
	ck_assert_int_eq(read_text("redis://a\0redis://b", 19), REDLOCK_EINVAL);
}

TEST(a_list_without_nodes_is_an_error)
{
	static char long_list[70000];
	size_t i;

	ck_assert_int_eq(read_text("# none\n", 7), REDLOCK_EINVAL);
	ck_assert_ptr_nonnull(strstr(error.text, ": no node in this file"));
	ck_assert_int_eq(redlock_nodes_read(&nodes, "/nowhere/nodes", &error), REDLOCK_EINVAL);
	ck_assert_str_eq(error.text, "/nowhere/nodes: No such file or directory");
	ck_assert_int_eq(unsetenv("REDLOCK_NODES"), 0);
	ck_assert_int_eq(redlock_nodes_read(&nodes, NULL, &error), REDLOCK_EINVAL);
	ck_assert_ptr_nonnull(strstr(error.text, "REDLOCK_NODES: not set"));
	ck_assert_int_eq(redlock_nodes_read(NULL, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_nodes_parse(&nodes, " , # none", &error), REDLOCK_EINVAL);
	ck_assert_str_eq(error.text, "nodes: names no node");
	ck_assert_int_eq(redlock_nodes_parse(&nodes, NULL, &error), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_nodes_parse(NULL, "redis://a", NULL), REDLOCK_EINVAL);
	for (i = 0; i < sizeof long_list; i++) {
		long_list[i] = "redis://a "[i % 10];
	}
	ck_assert_int_eq(read_text(long_list, (size_t)33 * 10), REDLOCK_EINVAL);
	ck_assert_ptr_nonnull(strstr(error.text, "too many nodes"));
	ck_assert_int_eq(read_text(long_list, sizeof long_list), REDLOCK_EINVAL);
}

SUITE("nodes_read", NULL, NULL)
