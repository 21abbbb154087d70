/* test_server_text.c - a server's words are shown without secrets, and without what could harm a
 * reader.
 */
#include "redis/server_error.h"

#include <string.h>

#include "suite.h"

static const char *quote(const char *text, size_t len, const char *token, const char *password)
{
	static char out[64];

	rlk_quote(out, sizeof out, text, len,
		  (struct rlk_secret[RLK_SECRETS_MAX]){{token, strlen(token)},
						       {password, strlen(password)}});
	return out;
}

static const struct {
	const char *text, *token, *password, *shown;
} said[] = {
	{"OOM command not allowed.", "t0ken", "pw", "OOM command not allowed."},
	{"OOM", "", "", "OOM"},
	{"t0ken and t0ken, pw", "t0ken", "pw", "*** and ***, ***"},
	{"pwpwx", "pwpw", "pw", "***x"},
	{"pw", "pw", "", "***"},
	{"t0ke", "t0ken", "pw", "t0ke"},
	/* Arguments that a server repeats are left out. */
	{"ERR unknown command 'SET', with args beginning with: 'k' 't0k", "x", "y",
	 "ERR unknown command 'SET'"},
	{"a\nb\033[1m\177\303\244", "", "", "a?b?[1m???"},
	{"", "an", "error", "an error without a message"},
};

TEST(a_secret_is_starred_and_what_is_not_printable_is_not_shown)
{
	for (size_t i = 0; i < COUNT(said); i++) {
		ck_assert_str_eq(
			quote(said[i].text, strlen(said[i].text), said[i].token, said[i].password),
			said[i].shown);
	}
	ck_assert_str_eq(quote("a\0b", 3, "", ""), "a?b");
}

TEST(a_long_text_is_cut_and_never_inside_the_search_for_a_secret)
{
	char text[200];

	memset(text, 'x', sizeof text);
	memcpy(text + 61, "t0ken", 5);
	ck_assert_uint_eq(strlen(quote(text, sizeof text, "t0ken", "")), 63);
	ck_assert_str_eq(quote(text, sizeof text, "t0ken", "") + 60, "x**");
}

SUITE("quote", NULL, NULL)
