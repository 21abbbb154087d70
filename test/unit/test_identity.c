/* test_identity.c - what owner tokens and names of connections say of their client. */
#include <string.h>
#include <unistd.h>

#include "client/client.h"
#include "client/identity.h"
#include "client/memory.h"
#include "core/keys/token_ttl.h"
#include "suite.h"

TEST(the_time_in_a_token_is_read_as_the_latest_that_fits)
{
	static const uint64_t now_s = 1797616265;
	static const uint64_t ago_s[] = {0, 1, 59, 3600, 86400, (1 << 24) - 61};
	char letters[RLK_ASKED_LEN];

	for (size_t i = 0; i < COUNT(ago_s); i++) {
		rlk_asked_write(letters, now_s - ago_s[i]);
		ck_assert_uint_eq(rlk_asked_read(letters, now_s), now_s - ago_s[i]);
	}
	/* The other clock is ahead. */
	rlk_asked_write(letters, now_s + 30);
	ck_assert_uint_eq(rlk_asked_read(letters, now_s), now_s);
}

TEST(a_ttl_in_a_token_is_read_to_three_digits)
{
	static const uint32_t ttl_ms[] = {1, 100, 999, 1500, 40000, 60000, 5400000, 86400000};
	char token[] = "ghijklmnopqrstuvghijklmnopqrstuv";

	ck_assert_uint_eq(rlk_token_ttl_read(token, RLK_TOKEN_LEN), 0);
	for (size_t i = 0; i < COUNT(ttl_ms); i++) {
		rlk_token_ttl_write(token, ttl_ms[i]);
		ck_assert_uint_eq(rlk_token_ttl_read(token, RLK_TOKEN_LEN), ttl_ms[i]);
		ck_assert_uint_eq(strspn(token, RLK_TOKEN_LETTERS), RLK_TOKEN_LEN);
	}
	rlk_token_ttl_write(token, 59999);
	ck_assert_uint_eq(rlk_token_ttl_read(token, RLK_TOKEN_LEN), 59900);
	ck_assert_uint_eq(rlk_token_ttl_read(token, RLK_TOKEN_LEN - 1), 0);
	memset(token + RLK_TOKEN_LEN - 4, 'v', 4);
	ck_assert_uint_eq(rlk_token_ttl_read(token, RLK_TOKEN_LEN), 0);
}

TEST(a_name_of_a_connection_is_read_as_it_was_written)
{
	static struct redlock_client client;
	const char *at, *name, *mark;
	struct rlk_identity identity;
	char list[1024], *written;

	client.allocator = rlk_libc_allocator;
	client.options.client_name = "a/user=eve/id=gggggggggg";
	client.options.purpose = "50 % of \"M\xc3\xbcnchen\" /id=\n";
	rlk_mark_write(client.tokens.head, 0x123456789a);
	written = rlk_identity_write(&client);
	ck_assert_ptr_nonnull(written);
	for (at = written; *at != '\0'; at++) {
		ck_assert(*at > ' ' && *at <= '~');
	}
	snprintf(list, sizeof list, "id=1 fd=8 name=%s age=3 idle=0\n", written);
	at = list;
	name = rlk_identity_next(&at, &mark);
	ck_assert_ptr_nonnull(name);
	ck_assert(memcmp(mark, client.tokens.head, RLK_MARK_LEN) == 0);
	rlk_identity_read(name, mark, &identity);
	ck_assert_str_eq(identity.purpose, client.options.purpose);
	ck_assert_str_ne(identity.user, "eve");
	ck_assert_str_ne(identity.user, "");
	ck_assert_str_ne(identity.host, "");
	ck_assert_uint_eq(identity.pid, (uint32_t)getpid());
	ck_assert_ptr_null(rlk_identity_next(&at, &mark));
	rlk_free(&client, written);
}

TEST(a_purpose_that_is_too_long_is_cut)
{
	static struct redlock_client client;
	struct rlk_identity identity;
	char purpose[500], *written;

	memset(purpose, '%', sizeof purpose);
	purpose[sizeof purpose - 1] = '\0';
	client.allocator = rlk_libc_allocator;
	client.options.client_name = "x";
	client.options.purpose = purpose;
	rlk_mark_write(client.tokens.head, 7);
	written = rlk_identity_write(&client);
	rlk_identity_read(written, written + strlen(written) - RLK_MARK_LEN, &identity);
	ck_assert_uint_eq(strlen(identity.purpose), RLK_TOLD_PURPOSE_MAX);
	rlk_free(&client, written);
}

TEST(other_connections_are_passed_over)
{
	static const char list[] = "id=1 name= age=3\n"
				   "id=2 name=libredlock age=3\n"
				   "id=3 name=x/id=ghijklmnoz age=3\n"
				   "id=4 name=/id=ghijklmno age=3\n"
				   "id=5 name=a/id=ghijklmnop age=3\n"
				   "id=6 name=b/pid=/host=%/user=%4/id=ghijklmnop";
	const char *at = list, *name, *mark;
	struct rlk_identity identity;

	name = rlk_identity_next(&at, &mark);
	ck_assert_ptr_nonnull(name);
	ck_assert_int_eq(*name, 'a');
	name = rlk_identity_next(&at, &mark);
	ck_assert_ptr_nonnull(name);
	rlk_identity_read(name, mark, &identity);
	ck_assert_str_eq(identity.host, "%");
	ck_assert_str_eq(identity.user, "%4");
	ck_assert_uint_eq(identity.pid, 0);
	ck_assert_ptr_null(rlk_identity_next(&at, &mark));
}

SUITE("identity", NULL, NULL)
