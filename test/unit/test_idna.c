/* test_idna.c - host names with letters beyond ASCII, as DNS wants them. */
#include "text/idna.h"

#include <string.h>

#include "suite.h"

static const struct {
	const char *host, *ascii;
} good[] = {
	{"", ""},
	{"redis-1.example.", "redis-1.example."},
	{"Redis_1", "Redis_1"},
	{"b\xc3\xbc"
	 "cher.example",
	 "xn--bcher-kva.example"},
	{"m\xc3\xbcnchen", "xn--mnchen-3ya"},
	{"\xe4\xbe\x8b\xe3\x81\x88.\xe3\x83\x86\xe3\x82\xb9\xe3\x83\x88", "xn--r8jz45g.xn--zckzah"},
	{"a\xe3\x80\x82"
	 "b",
	 "a.b"},
	{"\xf0\x9f\x92\xa9.la", "xn--ls8h.la"},
};

TEST(letters_beyond_ascii_are_written_in_punycode)
{
	char ascii[256];

	for (size_t i = 0; i < COUNT(good); i++) {
		ck_assert_msg(rlk_idna(good[i].host, ascii, sizeof ascii), "%s", good[i].host);
		ck_assert_str_eq(ascii, good[i].ascii);
	}
}

static const char *const bad[] = {
	"k\xf6ln",	    /* Latin-1. */
	"a\xc3",	    /* Cut. */
	"\x80",		    /* Begins in the middle. */
	"\xc0\xaf",	    /* Longer than it has to be. */
	"\xe0\x80\xaf",	    /* The same. */
	"\xed\xa0\x80",	    /* Half of a pair. */
	"\xf4\x90\x80\x80", /* Beyond the last letter. */
	"\xff\xfe",
};

TEST(what_is_not_utf8_is_no_name)
{
	char ascii[256];

	for (size_t i = 0; i < COUNT(bad); i++) {
		ck_assert_msg(!rlk_idna(bad[i], ascii, sizeof ascii), "%zu", i);
	}
}

TEST(a_name_that_does_not_fit_is_refused_and_nothing_behind_it_written)
{
	char host[600], ascii[256];
	size_t len;

	for (len = 1; len < sizeof host; len++) {
		memset(host, 'x', len);
		host[len] = '\0';
		memset(ascii, '?', sizeof ascii);
		ck_assert_int_eq(rlk_idna(host, ascii, 64), len < 64);
		ck_assert_int_eq(ascii[64], '?');
	}
	for (len = 0; len + 4 < sizeof host; len += 4) {
		memcpy(host + len, "\xf0\x9f\x92\xa9", 5);
		(void)rlk_idna(host, ascii, 64);
		ck_assert_int_eq(ascii[64], '?');
	}
}

SUITE("idna", NULL, NULL)
