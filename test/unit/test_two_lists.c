/* test_two_lists.c - an old and a new list of nodes, with a "|" between them, as people write it.
 */
#include <redlock/redlock.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "settings_file.h"

static struct redlock_nodes *nodes;
static struct redlock_settings *settings;
static struct redlock_error error;

static void finish(void)
{
	redlock_settings_free(settings);
	settings = NULL;
	unlink(path);
}

/* The URLs, with a blank behind each. */
static const char *join(const char *const *urls, size_t count)
{
	static char all[256];
	size_t i, len = 0;

	for (i = 0; i < count; i++) {
		len += (size_t)snprintf(all + len, sizeof all - len, "%s ", urls[i]);
	}
	return all;
}

/* ---- A list of nodes ------------------------------------------------------------------------- */

static int read_text(const char *text)
{
	write_file(text, strlen(text));
	return redlock_nodes_read(&nodes, path, &error);
}

static const char *urls(void)
{
	const char *all = join(nodes->urls, nodes->count);

	free(nodes);
	return all;
}

TEST(a_bar_stands_between_two_lists)
{
	static const char *const lists[] = {
		"redis://a,redis://b | redis://c",
		"redis://a,redis://b|redis://c",
		"redis://a,redis://b, | redis://c",
		"redis://a,redis://b |, redis://c",
		"redis://a,redis://b,|,redis://c\n",
		"redis://a\nredis://b\n|\nredis://c\n",
		"redis://a\r\nredis://b |\r\nredis://c\r\n",
		"redis://a\nredis://b|\nredis://c",
		"redis://a\nredis://b\n  | redis://c",
		"redis://a\nredis://b\n# new ones | from May on\n| # redis://d\nredis://c",
		"REDLOCK_NODES=\"redis://a,redis://b | redis://c\"",
		"[\"redis://a\", \"redis://b\", \"|\", \"redis://c\"]",
		"[\n  'redis://a',\n  'redis://b',\n  '|',\n  'redis://c',\n]",
		"redis://a redis://b\xc2\xa0|\xc2\xa0redis://c",
	};
	size_t i;

	for (i = 0; i < COUNT(lists); i++) {
		ck_assert_msg(read_text(lists[i]) == 0, "%s\nin\n%s", error.text, lists[i]);
		ck_assert_str_eq(urls(), "redis://a redis://b | redis://c ");
		ck_assert_int_eq(redlock_nodes_parse(&nodes, lists[i], NULL), 0);
		ck_assert_uint_eq(nodes->count, 4);
		ck_assert_str_eq(urls(), "redis://a redis://b | redis://c ");
	}
}

TEST(a_bar_in_a_password_is_no_other_list)
{
	ck_assert_int_eq(redlock_nodes_parse(&nodes, "redis://:p|w@a,redis://:|@b", NULL), 0);
	ck_assert_str_eq(urls(), "redis://:p|w@a redis://:|@b ");
	ck_assert_int_eq(redlock_nodes_parse(&nodes, "redis://:p|w@a|redis://:w|@b", NULL), 0);
	ck_assert_str_eq(urls(), "redis://:p|w@a | redis://:w|@b ");
}

static const struct {
	const char *text, *said;
} wrong_bars[] = {
	{"redis://a\n|", "line 2: expected nodes on both sides of '|'"},
	{"redis://a |\n\n# none\n", "line 1: expected nodes on both sides of '|'"},
	{"redis://a|", "line 1: expected nodes on both sides of '|'"},
	{"\n| redis://a", "line 2: expected nodes on both sides of '|'"},
	{"REDLOCK_NODES=|\nredis://a", "line 1: expected nodes on both sides of '|'"},
	{"|", "line 1: expected nodes on both sides of '|'"},
	{"redis://a || redis://b", "line 1: more than one '|': expected OLD NODES | NEW NODES"},
	{"redis://a||redis://b", "line 1: more than one '|'"},
	{"redis://a | redis://b\n| redis://c", "line 2: more than one '|'"},
	{"redis://:hunter2@a|b", "line 1: expected redis:// in front of each node"},
	{"redis://a | hunter2", "line 1: expected a URL"},
};

TEST(two_lists_have_nodes_on_both_sides_of_one_bar)
{
	size_t i;

	for (i = 0; i < COUNT(wrong_bars); i++) {
		const char *text = wrong_bars[i].text, *said = wrong_bars[i].said;

		ck_assert_msg(read_text(text) == REDLOCK_EINVAL, "taken: %s", text);
		ck_assert_msg(strstr(error.text, said) != NULL, "%s", error.text);
		ck_assert_ptr_null(strstr(error.text, "hunter2"));
		ck_assert_int_eq(redlock_nodes_parse(&nodes, text, &error), REDLOCK_EINVAL);
		ck_assert_msg(strstr(error.text, strstr(said, ": ") + 2) != NULL, "%s", error.text);
	}
}

TEST(a_bar_is_no_node_where_there_are_as_many_as_can_be)
{
	char text[512] = "redis://a|";
	size_t i;

	for (i = 1; i < REDLOCK_NODES_MAX; i++) {
		(void)strcat(text, "redis://b ");
	}
	ck_assert_int_eq(redlock_nodes_parse(&nodes, text, &error), 0);
	ck_assert_uint_eq(nodes->count, REDLOCK_NODES_MAX + 1);
	free(nodes);
	(void)strcat(text, "redis://c");
	ck_assert_int_eq(redlock_nodes_parse(&nodes, text, &error), REDLOCK_EINVAL);
	ck_assert_str_eq(error.text, "nodes: too many nodes: 32 at most");
}

/* ---- The settings file ----------------------------------------------------------------------- */

static int read_settings(const char *text)
{
	write_file(text, strlen(text));
	redlock_settings_free(settings);
	settings = NULL;
	return redlock_settings_read(&settings, &error);
}

static const char *const files[] = {
	"nodes = redis://a, redis://b | redis://c",
	"nodes = redis://a,\n redis://b\n |\n redis://c",
	"nodes = redis://a,\n redis://b |\n redis://c",
	"nodes = redis://a,\n redis://b,\n | redis://c",
	"nodes = redis://a # old\n redis://b # old\n | # and new\n\n redis://c",
	"nodes = \"redis://a,redis://b|redis://c\"",
	"REDLOCK_NODES='redis://a,redis://b | redis://c'",
	"nodes = [\n  \"redis://a\",\n  \"redis://b\",\n  \"|\",\n  \"redis://c\"\n]",
	"node = redis://a\nnode = redis://b\nnode = |\nnode = redis://c",
	"node = redis://a\nnode = redis://b\n|\nnode = redis://c",
};

TEST(two_lists_of_nodes_have_a_bar_between_them)
{
	char text[512];
	size_t i;

	for (i = 0; i < COUNT(files); i++) {
		sprintf(text, "%s\nttl = 5s\n", files[i]);
		ck_assert_msg(read_settings(text) == 0, "%s\nin\n%s", error.text, text);
		ck_assert_str_eq(join(settings->urls, settings->url_count),
				 "redis://a redis://b | redis://c ");
		ck_assert_uint_eq(settings->options->ttl_ms, 5000);
	}
	ck_assert_int_eq(read_settings(files[1]), 0);
	ck_assert_uint_eq(settings->lines[1], 2);
	ck_assert_uint_eq(settings->lines[2], 3);
	ck_assert_uint_eq(settings->lines[3], 4);
	ck_assert_int_eq(setenv("REDLOCK_NODES", "redis://a,redis://b|redis://c", 1), 0);
	ck_assert_int_eq(read_settings(""), 0);
	ck_assert_str_eq(join(settings->urls, settings->url_count),
			 "redis://a redis://b | redis://c ");
}

#define NODE "node = redis://a\n"

static const struct {
	const char *text, *said;
} wrong_files[] = {
	{"nodes = redis://a\n  | redis://b\n  redis://:hunter2@c:x",
	 "line 3: URL of node 3 (redis://***@c***): port"},
	{"nodes = |\n  redis://a", "line 1: nodes: expected nodes on both sides of '|'"},
	{NODE "ttl = 5s\nnode = |\nmax-ttl = 9s", "line 3: expected nodes on both sides of '|'"},
	{"nodes = redis://a\n| redis://b\n| redis://c", "line 3: nodes: more than one '|'"},
	{"nodes = redis://a || redis://b", "line 1: nodes: more than one '|'"},
	{NODE "ttl = 5s\n| redis://b\n", "line 3: a URL without a name"},
};

TEST(what_is_wrong_with_two_lists_is_named_with_its_line)
{
	size_t i;

	for (i = 0; i < COUNT(wrong_files); i++) {
		const char *text = wrong_files[i].text;

		ck_assert_msg(read_settings(text) == REDLOCK_EINVAL, "taken: %s", text);
		ck_assert_msg(strstr(error.text, wrong_files[i].said) != NULL, "%s", error.text);
	}
	ck_assert_int_eq(setenv("REDLOCK_NODES", "redis://c |", 1), 0);
	ck_assert_int_eq(read_settings(NODE), REDLOCK_EINVAL);
	ck_assert_str_eq(error.text, "REDLOCK_NODES: expected nodes on both sides of '|'");
}

SUITE("two_lists", make_file, finish)
