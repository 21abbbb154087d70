/* test_node_slots.c - where new nodes are put among those that a client has, and has left. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "client/client.h"
#include "suite.h"

#define FIRST 24
#define MORE 8

static uv_loop_t loop;
static struct redlock_client *client;
static struct redlock_error error;
static char texts[FIRST + 2 * MORE][48];
static const char *urls[FIRST + 2 * MORE + 1];

static void start(void)
{
	size_t i;

	for (i = 0; i < FIRST + 2 * MORE; i++) {
		(void)snprintf(texts[i], sizeof texts[i], "unix:///tmp/redlock-no-server-%zu", i);
		urls[i] = texts[i];
	}
	ck_assert_int_eq(uv_loop_init(&loop), 0);
	ck_assert_int_eq(redlock_client_new(&client, &loop, urls, FIRST, NULL, &error), 0);
}

static void on_closed(struct redlock_client *closed, int status, const void *unused, void *data)
{
	(void)closed, (void)status, (void)unused, (void)data;
}

static void finish(void)
{
	ck_assert_int_eq(redlock_client_close(client, on_closed, NULL), 0);
	ck_assert_int_eq(uv_run(&loop, UV_RUN_DEFAULT), 0);
	ck_assert_int_eq(uv_loop_close(&loop), 0);
}

static int set_nodes(const char *const *given, size_t count)
{
	return redlock_client_set_nodes(client, given, count, NULL, NULL, &error);
}

/* After several changes, a client has used all places there are, and left most of them. */
static void leave_all_but_three(void)
{
	const char *both[FIRST + MORE + 1];
	unsigned i;

	memcpy(both, urls, FIRST * sizeof *urls);
	both[FIRST] = "|";
	memcpy(both + FIRST + 1, urls + FIRST, MORE * sizeof *urls);
	ck_assert_int_eq(set_nodes(both, FIRST + MORE + 1), 0);
	ck_assert_uint_eq(client->core.node_count, REDLOCK_NODES_MAX);
	for (i = 3; i < REDLOCK_NODES_MAX; i++) {
		client->nodes[i].left = true;
	}
	rlk_lists_set(&client->core.given, 0, 7);
}

TEST(new_nodes_in_the_places_of_others_count_in_the_next_list)
{
	const char *next[3 + MORE];

	leave_all_but_three();
	memcpy(next, urls, 3 * sizeof *urls);
	memcpy(next + 3, urls + FIRST + MORE, MORE * sizeof *urls);
	/* Two of the three, and six others: no node has to be in both majorities. */
	ck_assert_int_eq(set_nodes(next, 3 + MORE), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "share no majority") != NULL, "%s", error.text);
	ck_assert_int_eq(set_nodes(next, 4), 0);
}

/* A server of both lists has two of the URLs. */
TEST(a_message_has_the_number_that_a_url_has_in_both_lists)
{
	const char *both[] = {urls[0], urls[1], "|", urls[1], urls[2], urls[2]};

	ck_assert_int_eq(set_nodes(both, COUNT(both)), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "URL of node 5: same server as node 4 (") != NULL, "%s",
		      error.text);
}

/* ---- Credentials files ----------------------------------------------------------------------- */

static char directory[] = "/tmp/redlock-places-XXXXXX";

static const char *path_of(char name)
{
	static char path[64];

	(void)snprintf(path, sizeof path, "%s/%c", directory, name);
	return path;
}

/* @nodes has a digit for each node, and @files a letter for each credentials file. */
static void write_settings(const char *nodes, const char *files)
{
	FILE *file = fopen(path_of('s'), "w");

	ck_assert_ptr_nonnull(file);
	(void)fprintf(file, "nodes =");
	for (; *nodes != '\0'; nodes++) {
		(void)fprintf(file, " %s", *nodes == '|' ? "|" : urls[*nodes - '0']);
	}
	for (; *files != '\0'; files++) {
		(void)fprintf(file, "\ncredentials-file = %s", path_of(*files));
	}
	ck_assert_int_eq(fclose(file), 0);
}

/* Replace the client by one for node 0. @own: the file in the program's option, or 0. */
static void open_with_files(char own)
{
	struct redlock_options options;
	const char *name;
	FILE *file;

	ck_assert_ptr_nonnull(mkdtemp(strcpy(directory, "/tmp/redlock-places-XXXXXX")));
	for (name = "abc"; *name != '\0'; name++) {
		file = fopen(path_of(*name), "w");
		ck_assert(file != NULL && fputs("password", file) >= 0 && fclose(file) == 0);
	}
	write_settings("0", "a");
	setenv("REDLOCK_CONFIG", path_of('s'), 1);
	unsetenv("REDLOCK_NODES");
	ck_assert_int_eq(redlock_client_close(client, on_closed, NULL), 0);
	redlock_options_init(&options);
	options.credentials_file = own != 0 ? path_of(own) : NULL;
	ck_assert_int_eq(redlock_client_new(&client, &loop, NULL, 0, &options, &error), 0);
}

static void remove_files(void)
{
	const char *name;

	for (name = "abcs"; *name != '\0'; name++) {
		ck_assert_int_eq(unlink(path_of(*name)), 0);
	}
	ck_assert_int_eq(rmdir(directory), 0);
}

static void expect_files(const char *files)
{
	unsigned i;

	ck_assert_uint_eq(client->core.node_count, strlen(files));
	for (i = 0; files[i] != '\0'; i++) {
		ck_assert_str_eq(client->link[i].credentials_file, path_of(files[i]));
	}
}

TEST(each_node_gets_its_credentials_file_from_the_settings)
{
	open_with_files(0);
	write_settings("0|1", "ab");
	ck_assert_int_eq(set_nodes(NULL, 0), 0);
	expect_files("ab");
	/* The order differs from that of the client's nodes, and node 1 is not listed. */
	write_settings("2|0", "ca");
	ck_assert_int_eq(set_nodes(NULL, 0), 0);
	expect_files("abc");

	write_settings("0|3", "ax");
	ck_assert_int_eq(set_nodes(NULL, 0), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "/x: No such file") != NULL, "%s", error.text);
	write_settings("0|34", "ab");
	ck_assert_int_eq(set_nodes(NULL, 0), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "2 files for 3 nodes") != NULL, "%s", error.text);
	ck_assert_int_eq(set_nodes(urls, 2), REDLOCK_EINVAL);
	expect_files("abc");

	write_settings("0", "a");
	ck_assert_int_eq(set_nodes(NULL, 0), 0);
	write_settings("0|3", "a");
	ck_assert_int_eq(set_nodes(NULL, 0), 0);
	expect_files("abca");
	remove_files();
}

TEST(the_credentials_file_of_the_program_still_overrides_the_settings)
{
	open_with_files('c');
	write_settings("0|1", "ab");
	ck_assert_int_eq(set_nodes(NULL, 0), 0);
	expect_files("cc");
	remove_files();
}

SUITE("places", start, finish)
