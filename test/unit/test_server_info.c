/* test_server_info.c - whether a server's INFO shows that it has loaded its append-only file. */
#include "redis/link.h"

#include <stdio.h>
#include <string.h>

#include "suite.h"

#define FIRST_FILE                                                                                 \
	"aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0\r\naof_last_rewrite_time_sec:-1\r\n"
#define REDIS(version) "# Server\r\nredis_version:" version "\r\ngcc_version:15.2.0\r\n"
#define VALKEY(version, stage)                                                                     \
	REDIS("7.2.4")                                                                             \
	"server_name:valkey\r\nvalkey_version:" version "\r\nvalkey_release_stage:" stage "\r\n"

static const struct {
	const char *info;
	bool is_fixed;
} servers[] = {
	{REDIS("8.6.0"), true},
	{REDIS("8.6.3"), true},
	{REDIS("8.10.1"), true},
	{REDIS("10.0.0"), true},
	{VALKEY("9.1.2", "ga"), true},
	{VALKEY("9.1.10", "ga"), true},
	{VALKEY("9.2.0", "ga"), true},
	{REDIS("7.0.15"), false},
	{REDIS("7.8.0"), false},
	{REDIS("8.4.9"), false},
	{REDIS("8.5.240"), false},
	{VALKEY("8.6.0", "ga"), false},
	{VALKEY("9.0.5", "ga"), false},
	{VALKEY("9.1.1", "ga"), false},
	/* These may have been built before the fix. */
	{REDIS("255.255.255"), false},
	{REDIS("8.7.240"), false},
	{VALKEY("255.255.255", "dev"), false},
	{VALKEY("9.2.0", "rc1"), false},
	/* Other products report the version of Redis that they are compatible with. */
	{REDIS("8.6.0") "dragonfly_version:df-v2.0.0\r\n", false},
	{"other_version:1\r\n" REDIS("8.6.0"), false},
	{REDIS("8.6.0") "server_name:other\r\n", false},
	{REDIS("8.6.0") "valkey_version:9.0.0\r\n", false},
	{VALKEY("9.1.2", "ga") "other_version:1\r\n", false},
	{REDIS("9"), false},
	{REDIS("9.0"), false},
	{REDIS("9..0"), false},
	{REDIS("9.0.0-fork"), false},
	{REDIS("9.0.0.1"), false},
	{REDIS("-9.0.0"), false},
	{REDIS("4294967305.0.0"), false},
	{REDIS(""), false},
	{"", false},
};

/* The arguments are the replies for three sections. */
static bool has_loaded_all(const char *server, const char *persistence, const char *errors)
{
	static struct rlk_link link;
	const char *const sections[] = {server, persistence, errors};

	memset(&link, 0, sizeof link);
	for (size_t i = 0; i < COUNT(sections); i++) {
		rlk_server_info_info(&link, &(redisReply){.type = REDIS_REPLY_STRING,
							  .str = (char *)sections[i],
							  .len = strlen(sections[i])});
	}
	return rlk_server_info_loaded_all(&link);
}

TEST(a_denied_command_is_harmless_only_on_releases_that_load_without_permissions)
{
	for (size_t i = 0; i < COUNT(servers); i++) {
		ck_assert_msg(has_loaded_all(servers[i].info, FIRST_FILE,
					     "errorstat_NOPERM:count=1\r\n") == servers[i].is_fixed,
			      "%s", servers[i].info);
		ck_assert(has_loaded_all(servers[i].info, FIRST_FILE, "errorstat_ERR:count=1\r\n"));
	}
}

TEST(error_counts_that_were_erased_may_have_included_a_denied_command)
{
	static const char erased[] = "errorstat_ERRORSTATS_DISABLED:count=1\r\n";

	ck_assert(!has_loaded_all(REDIS("7.4.0"), FIRST_FILE, erased));
	ck_assert(has_loaded_all(REDIS("8.6.0"), FIRST_FILE, erased));
}

TEST(no_version_vouches_for_a_file_that_was_rewritten)
{
	ck_assert(!has_loaded_all(REDIS("8.6.0"), "aof_last_rewrite_time_sec:0\r\n", ""));
}

SUITE("server_info", NULL, NULL)
