/* test_url.c - what a node's URL may be, and that a bad one is refused without being quoted. */
#include "parse/url.h"

#include <stdio.h>
#include <string.h>

#include "parse/node_list.h"
#include "suite.h"

static const struct {
	const char *text, *address, *user, *password;
	enum rlk_url_kind kind;
	unsigned db;
} good[] = {
	{"redis://h", "h:6379", "", "", RLK_URL_TCP, 0},
	{"REDIS://h/", "h:6379", "", "", RLK_URL_TCP, 0},
	{"redis://10.0.0.1:7000/3", "10.0.0.1:7000", "", "", RLK_URL_TCP, 3},
	{"redis://[::1]:7000", "[::1]:7000", "", "", RLK_URL_TCP, 0},
	{"redis://[fe80::1%25eth0]", "[fe80::1%eth0]:6379", "", "", RLK_URL_TCP, 0},
	{"redis://:pw@h", "h:6379", "", "pw", RLK_URL_TCP, 0},
	{"redis://u:pw@h:1/65535", "h:1", "u", "pw", RLK_URL_TCP, 65535},
	{"redis://u%3Aser:p%40%2f%3a@h", "h:6379", "u:ser", "p@/:", RLK_URL_TCP, 0},
	{"redis://u:p:q@h", "h:6379", "u", "p:q", RLK_URL_TCP, 0},
	{"redis://u:p@q@h", "h:6379", "u", "p@q", RLK_URL_TCP, 0},
	{"rediss://h:6380", "h:6380", "", "", RLK_URL_TLS, 0},
	{"valkey://h:1/2", "h:1", "", "", RLK_URL_TCP, 2},
	{"Valkeys://:pw@h", "h:6379", "", "pw", RLK_URL_TLS, 0},
	{"redis://xn--kln-sna", "xn--kln-sna:6379", "", "", RLK_URL_TCP, 0},
	{"unix:///run/redis.sock", "/run/redis.sock", "", "", RLK_URL_UNIX, 0},
	{"unix:///run/a@b", "/run/a@b", "", "", RLK_URL_UNIX, 0},
	{"unix://:pw@/run/a@b", "/run/a@b", "", "pw", RLK_URL_UNIX, 0},
	{"unix:///run/a:b@c/r:1", "/run/a:b@c/r:1", "", "", RLK_URL_UNIX, 0},
	{"unix:///run/a@/r", "/run/a@/r", "", "", RLK_URL_UNIX, 0},
	{"unix:///a@b:1", "/a@b:1", "", "", RLK_URL_UNIX, 0},
	{"unix:///C:/a@b/r", "/C:/a@b/r", "", "", RLK_URL_UNIX, 0},
	{"redis://[::ffff:127.0.0.1]", "[::ffff:127.0.0.1]:6379", "", "", RLK_URL_TCP, 0},
	{"unix:///a%20b?db=2", "/a b", "", "", RLK_URL_UNIX, 2},
	{"unix://u:pw@/run/r", "/run/r", "u", "pw", RLK_URL_UNIX, 0},
};

TEST(good_urls_are_understood)
{
	struct rlk_url url;

	for (size_t i = 0; i < COUNT(good); i++) {
		const char *bad = rlk_url_parse(&url, good[i].text);
		ck_assert_msg(bad == NULL, "%s: %s", good[i].text, bad);
		ck_assert_int_eq(url.kind, good[i].kind);
		ck_assert_str_eq(url.address, good[i].address);
		ck_assert_str_eq(url.user, good[i].user);
		ck_assert_str_eq(url.password, good[i].password);
		ck_assert_uint_eq(url.db, good[i].db);
	}
}

static const struct {
	const char *text, *part;
} bad[] = {
	{"", "scheme"},
	{"h:6379", "scheme"},
	{"http://h", "scheme"},
	{"redis:/h", "scheme"},
	{"redis://", "host"},
	{"redis://:6379", "host"},
	{"redis:///1", "host"},
	{"redis://[::1", "host"},
	{"redis://[]", "host"},
	{"redis://[::1]x", "host"},
	{"redis://h%", "host"},
	{"redis://h%zz", "host"},
	{"redis://h%00", "host"},
	{"redis://h\n", "host"},
	{"redis://h%1b", "host"},
	{"redis://two%20hosts", "host"},
	{"redis://h:", "port"},
	{"redis://a:1,redis://b:2", "expected one URL"},
	{"redis://:SECRET@a, rediss://:SECRET@b", "expected one URL"},
	{" redis://a", "scheme"},
	{"redis://h:0", "port"},
	{"redis://h:65536", "port"},
	{"redis://h:6379x", "port"},
	{"redis://h:-1", "port"},
	{"redis://::1", "host"},
	{"redis://h/x", "db"},
	{"redis://h/-1", "db"},
	{"redis://h/65536", "db"},
	{"redis://h/1/2", "db"},
	{"redis://h?db=1", "query"},
	{"redis://h/1?x=y", "query"},
	{"redis://h/?family=0", "query"},
	{"redis://h/1#x", "fragment"},
	{"sentinel://h:26379/main", "scheme"},
	{"unix:///a?db=1&x=y", "query"},
	{"redis://@h", "user"},
	{"redis://user@h", "password"},
	{"redis://user:@h", "password"},
	{"redis://u%:SECRET@h", "user"},
	{"redis://u:SECRET%@h", "password"},
	{"redis://u:SECRET%00@h", "password"},
	{"redis://u:SECRET@h:port", "port"},
	{"redis://u:SECRET@", "host"},
	{"redis://u:SEC/RET@h", "password: write / as %2F"},
	{"redis://:SEC#RET@h/1", "password: write / as %2F"},
	{"redis://:SEC?RET@h", "password: write / as %2F"},
	{"redis://:SEC@R/ET@h", "password: write / as %2F"},
	{"unix://:SEC/RET@/run/r", "password: write / as %2F"},
	{"redis://u:100%SECRET@h", "password: too long, or a bad %-escape"},
	{"\"redis://h\"", "scheme: there is a quote"},
	{"'redis://:SECRET@h'", "scheme: there is a quote"},
	{"redis://k\xc3\xb6ln", "host: not ASCII: write an international name in its xn-- form"},
	{"redis://k\xf6ln", "host: not ASCII"},
	{"redis://k%f6ln", "host: not ASCII"},
	{"unix://", "path"},
	{"unix://relative", "path"},
	{"unix:///", "path"},
	{"unix:///a?db=", "query"},
	{"unix:///a?db=x", "db"},
	{"unix:///a?x=1", "query"},
	{"unix:///a%00", "path"},
	{"unix:///a%0a", "path"},
};

TEST(bad_urls_are_refused_by_part)
{
	struct rlk_url url;
	const char *why;

	for (size_t i = 0; i < COUNT(bad); i++) {
		why = rlk_url_parse(&url, bad[i].text);
		ck_assert_msg(why != NULL, "accepted: %s", bad[i].text);
		ck_assert_msg(strncmp(why, bad[i].part, strlen(bad[i].part)) == 0, "%s: %s",
			      bad[i].text, why);
		ck_assert_ptr_null(strstr(why, "SEC"));
		ck_assert_str_eq(url.password, "");
	}
}

static void expect_too_long(const char *head, size_t len, const char *tail, const char *part)
{
	char text[2048];
	struct rlk_url url;
	const char *why;
	size_t n = strlen(head);

	memcpy(text, head, n);
	memset(text + n, 'a', len);
	strcpy(text + n + len, tail);
	why = rlk_url_parse(&url, text);
	ck_assert_ptr_nonnull(why);
	ck_assert_int_eq(strncmp(why, part, strlen(part)), 0);
}

TEST(parts_that_are_too_long_are_refused)
{
	expect_too_long("redis://", RLK_HOST_MAX, "", "host");
	expect_too_long("redis://", RLK_SECRET_MAX, ":x@h", "user");
	expect_too_long("redis://u:", RLK_SECRET_MAX, "@h", "password");
	expect_too_long("unix:///", RLK_PATH_MAX, "", "path");
}

TEST(two_urls_of_one_server_are_the_same)
{
	struct rlk_url a, b;

	rlk_url_parse(&a, "redis://Host:6379/1");
	rlk_url_parse(&b, "redis://u:p@host");
	ck_assert(rlk_url_same(&a, &b));
	rlk_url_parse(&b, "redis://host:6380");
	ck_assert(!rlk_url_same(&a, &b));
	rlk_url_parse(&a, "unix:///a");
	ck_assert(!rlk_url_same(&a, &b));
	rlk_url_parse(&b, "unix:///a?db=1");
	ck_assert(rlk_url_same(&a, &b));
}

TEST(only_loopback_addresses_localhost_and_sockets_are_local)
{
	static const char *const local[] = {
		"unix:///run/redis.sock",	 "redis://localhost",
		"rediss://u:p@LocalHost:7000/2", "redis://127.0.0.1",
		"redis://127.255.10.0:7000",	 "redis://[::1]:7000",
	};
	static const char *const remote[] = {
		"redis://127.example.com",
		"redis://127.0.0.1.example.com",
		"redis://127.0.0.1x",
		"redis://localhost.example.com",
		"redis://localhost:x@example.com",
		"redis://redis",
		"redis://127.0.0.256",
		"redis://127.0.0.08",
		"redis://127.0.0.1000",
		"redis://127.0.0.1.5",
		"redis://127.0.0.1.",
		"redis://127.0.0",
		"redis://128.0.0.1",
		"redis://10.127.0.1",
		"redis://0.0.0.0",
		"redis://[::11]",
		"redis://[fe80::1]",
	};
	struct rlk_url url;

	for (size_t i = 0; i < COUNT(local); i++) {
		ck_assert_msg(rlk_url_parse(&url, local[i]) == NULL, "%s", local[i]);
		ck_assert_msg(rlk_url_is_local(&url), "%s", local[i]);
	}
	for (size_t i = 0; i < COUNT(remote); i++) {
		ck_assert_msg(rlk_url_parse(&url, remote[i]) == NULL, "%s", remote[i]);
		ck_assert_msg(!rlk_url_is_local(&url), "%s", remote[i]);
	}
}

TEST(secrets_can_be_wiped)
{
	static const char zeros[RLK_SECRET_MAX];
	struct rlk_url url;

	rlk_url_parse(&url, "redis://user:SECRET@h");
	rlk_url_wipe(&url);
	ck_assert_mem_eq(url.user, zeros, sizeof zeros);
	ck_assert_mem_eq(url.password, zeros, sizeof zeros);
	ck_assert_str_eq(url.address, "h:6379");
}

SUITE("url", NULL, NULL)

/* Neither the address of an accepted URL nor the quotation of a refused one has "SEC" or "RET". */
static void expect_hidden(const char *text)
{
	char quoted[RLK_SHOWN_MAX];
	struct rlk_url url;
	const char *shown = rlk_url_parse(&url, text) == NULL ? url.address : quoted;

	rlk_hide_password(quoted, sizeof quoted, text);
	if (strstr(shown, "SEC") != NULL || strstr(shown, "RET") != NULL) {
		ck_abort_msg("%s is shown as %s", text, shown);
	}
}

TEST(a_misplaced_password_is_not_shown)
{
	static const char *const texts[] = {
		"unix:////u:SECRET@/run/r",
		"unix:///:SEC/RET@run/r",
		"unix:///:SEC@RET@/run/r",
		"unix:///:SECRET/run/r",
		"unix:///%3ASECRET%40/run/r",
		"unix://:SEC@/RET@/run/r",
		"unix:///run/r&password=SEC@RET",
		"unix:///run/r,Password=SECRET",
		"unix:///run/r?password=SEC@RET",
		"unix:///run/r,redis://:SECRET@h",
		"unix:///run/r, u:SECRET@h",
		"redis://u%3ASECRET%40h",
		"redis://u%3ASECRET",
		"redis://SECRET%40h",
		"redis://SECRET:h:6379",
		"redis://[u:SECRET]",
		"rediss://h,password=SECRET",
		"valkey://h;auth=SECRET",
		"redis://h?password=SEC@RET",
		"h:6379,password=SEC@RET:1",
	};

	for (size_t i = 0; i < COUNT(texts); i++) {
		expect_hidden(texts[i]);
	}
}

/* Deletes or replaces the character at @at, or inserts one before it. */
static void mistype(const char *right, int at)
{
	static const char keys[] = ":/@?#%&=;,.|\\[] 2x";
	char text[64];

	for (size_t key = 0; key < sizeof keys; key++) {
		for (int skip = 0; skip <= 1; skip++) {
			(void)snprintf(text, sizeof text, "%.*s%.1s%s", at, right, keys + key,
				       right + at + skip);
			expect_hidden(text);
		}
	}
}

TEST(no_single_typo_reveals_a_password)
{
	static const char *const texts[] = {"redis://:SECRET@h", "rediss://u:SECRET@h:1/2",
					    "valkey://:SECRET@[::1]:1", "unix://:SECRET@/run/r",
					    "unix://u:SECRET@/run/r?db=1"};

	for (size_t i = 0; i < COUNT(texts); i++) {
		for (int at = 0; texts[i][at] != '\0'; at++) {
			mistype(texts[i], at);
		}
	}
}

TEST(a_path_that_may_contain_a_password_is_still_used)
{
	struct rlk_url url;

	ck_assert_ptr_null(rlk_url_parse(&url, "unix:///u:pw@/run/r"));
	ck_assert_str_eq(url.path, "/u:pw@/run/r");
	ck_assert_str_eq(url.address, "/u:***@/run/r");
}
