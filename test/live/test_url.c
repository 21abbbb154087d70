/* test_url.c - what a client accepts as nodes and options, and how it says no. The parsers have
 * tests of their own, without a client: test/unit/test_url.c and test_options.c. */
#include "rig.h"

#include <redlock/blocking.h>
#include <stdio.h>
#include <string.h>

#define SECRET "hunter2"

static void rig_without_servers(void)
{
	rig_open(0, NULL);
}

static int open_with(const char *const *urls, size_t count, const struct redlock_options *options,
		     struct redlock_error *error)
{
	struct redlock_client *client = NULL;
	int rv = redlock_client_new(&client, &rig.loop, urls, count, options, error);

	if (rv == REDLOCK_OK) {
		close_sync(&rig.loop, client);
	} else {
		ck_assert_ptr_null(client);
	}
	return rv;
}

/* The second URL is wrong, or that of the first node again. */
static const struct {
	const char *urls[2], *words;
} refused[] = {
	{{"redis://127.0.0.1:7001", ""}, "scheme"},
	{{"redis://127.0.0.1:7001", "http://u:" SECRET "@127.0.0.1"}, "scheme"},
	{{"redis://127.0.0.1:7001", "redis://u:" SECRET "@127.0.0.1:70x"}, "port"},
	{{"redis://127.0.0.1:7001", "redis://u:" SECRET "%zz@127.0.0.1"}, "password"},
	{{"redis://127.0.0.1:7001", NULL}, ""},
	{{"redis://127.0.0.1:7001", "redis://u:" SECRET "@127.0.0.1:7001/3"}, ""},
	{{"redis://127.0.0.1", "redis://127.0.0.1:6379"}, ""},
	{{"redis://localhost:7001", "redis://LOCALHOST:7001"}, ""},
	{{"redis://[::1]:7001", "redis://[::1]:7001"}, ""},
	{{"unix:///tmp/a", "unix:///tmp/a?db=1"}, ""},
};

RIG_TEST(bad_urls_are_refused_with_the_part_that_is_wrong_and_no_secret, rig_without_servers)
{
	for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
		struct redlock_error error = {0};

		ck_assert_int_eq(open_with(refused[i].urls, 2, NULL, &error), REDLOCK_EINVAL);
		ck_assert_int_eq(error.status, REDLOCK_EINVAL);
		ck_assert_str_ne(error.text, "");
		ck_assert_msg(strstr(error.text, refused[i].words), "%zu: %s", i, error.text);
		ck_assert_msg(!strstr(error.text, SECRET), "%zu: %s", i, error.text);
		ck_assert_int_eq(open_with(refused[i].urls, 2, NULL, NULL), REDLOCK_EINVAL);
	}
}

RIG_TEST(there_are_1_to_32_nodes, rig_without_servers)
{
	static char texts[REDLOCK_NODES_MAX + 1][32];
	const char *urls[REDLOCK_NODES_MAX + 2];

	for (unsigned i = 0; i <= REDLOCK_NODES_MAX; i++) {
		(void)snprintf(texts[i], sizeof texts[i], "redis://127.0.0.1:%u", 1 + i);
		urls[i] = texts[i];
	}
	ck_assert_int_eq(open_with(urls, 0, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(open_with(NULL, 1, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(open_with(urls, REDLOCK_NODES_MAX + 1, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(open_with(urls, REDLOCK_NODES_MAX, NULL, NULL), REDLOCK_OK);
	/* A node that is in both lists counts once. */
	urls[REDLOCK_NODES_MAX] = "|";
	urls[REDLOCK_NODES_MAX + 1] = urls[0];
	ck_assert_int_eq(open_with(urls, REDLOCK_NODES_MAX + 2, NULL, NULL), REDLOCK_OK);
}

RIG_TEST(tls_is_there_or_refused_in_words, rig_without_servers)
{
	const char *url = "rediss://u:" SECRET "@127.0.0.1:1";
	struct redlock_error error = {0};
	int rv = open_with(&url, 1, NULL, &error);

	if (rv != REDLOCK_OK) {
		ck_assert_int_eq(rv, REDLOCK_EUNSUPPORTED);
		ck_assert_ptr_nonnull(strstr(error.text, "TLS"));
		ck_assert_ptr_null(strstr(error.text, SECRET));
	}
}

#define UNUSED                                                                                     \
	": no node has a rediss:// URL, so the TLS settings are ignored and connections are not "  \
	"encrypted"

/* The files do not exist: they are not read. */
static const struct {
	const char *ca, *cert, *key, *text;
} unused[] = {
	{NULL, NULL, NULL, "ok"},
	{"ca.crt", NULL, NULL, "tls_ca_file" UNUSED},
	{NULL, "client.crt", "client.key", "tls_cert_file" UNUSED},
	{"ca.crt", "client.crt", "client.key", "tls_ca_file" UNUSED},
};

static unsigned warnings;

static void count_warning(struct redlock_client *client, const char *line, void *data)
{
	(void)client, (void)data;
	warnings += strstr(line, UNUSED) != NULL;
}

RIG_TESTS(unused_tls_files_cause_one_warning_and_no_failure, rig_without_servers, 0,
	  2 * COUNT(unused))
{
	const char *url = "redis://u:" SECRET "@127.0.0.1:1";
	struct redlock_error error = {.status = REDLOCK_EINVAL, .text = "left over"};
	struct redlock_blocking *blocking;
	int row = _i / 2;

	rig.options.tls_ca_file = unused[row].ca;
	rig.options.tls_cert_file = unused[row].cert;
	rig.options.tls_key_file = unused[row].key;
	rig.options.trace = count_warning;
	warnings = 0;
	if (_i % 2 == 0) {
		ck_assert_int_eq(open_with(&url, 1, &rig.options, &error), 0);
	} else {
		ck_assert_int_eq(redlock_blocking_open(&blocking, &url, 1, &rig.options, &error),
				 0);
		ck_assert_int_eq(redlock_blocking_close(blocking), 0);
	}
	ck_assert_int_eq(error.status, 0);
	ck_assert_str_eq(error.text, unused[row].text);
	ck_assert_uint_eq(warnings, row > 0);
}

RIG_TEST(options_that_were_never_set_up_are_refused, rig_without_servers)
{
	const char *url = "redis://127.0.0.1:1";
	struct redlock_lock_options none = {0};
	struct redlock_options options = {0};
	struct redlock_client *client = NULL;
	struct redlock_lock *lock = NULL;

	ck_assert_int_eq(open_with(&url, 1, &options, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, &url, 1, NULL, NULL), REDLOCK_OK);
	ck_assert_int_eq(redlock_lock_new(&lock, client, "a", 1, &none), REDLOCK_EINVAL);
	close_sync(&rig.loop, client);
}
