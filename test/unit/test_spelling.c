/* test_spelling.c - names and durations in each language, and the members of an error. */
#include "config/options.h"
#include "messages/status.h"
#include "suite.h"

/* The columns are in the order of enum redlock_spelling. */
static const char *const names[][4] = {
	{"ttl_ms", "ttl", "ttl", "TTL"},
	{"max_ttl_ms", "max_ttl", "maxTtl", "MaxTTL"},
	{"drift_ppm", "drift_ppm", "driftPpm", "DriftPPM"},
	{"tls_ca_file", "tls_ca_file", "tlsCaFile", "TLSCAFile"},
	{"tls_cert_file", "tls_cert_file", "tlsCertFile", "TLSCertFile"},
	{"token", "token", "token", "Token"},
	{"nodes", "nodes", "servers", "nodes"},
	{"resource", "resource", "name", "resource"},
	{"", "", "", ""},
};

TEST(each_language_has_its_names)
{
	for (size_t i = 0; i < COUNT(names); i++) {
		for (enum redlock_spelling each = 0; each <= REDLOCK_SPELLING_GO; each++) {
			struct rlk_words name = rlk_spell_name(each, names[i][0]);

			ck_assert_str_eq(name.text, names[i][each]);
		}
	}
}

TEST(each_language_has_its_units)
{
	static const struct {
		uint32_t ms;
		const char *texts[4];
	} durations[] = {
		{1, {"1 ms", "0.001 s", "1 ms", "1ms"}},
		{1050, {"1050 ms", "1.05 s", "1050 ms", "1.05s"}},
		{60000, {"60000 ms", "60 s", "60000 ms", "1m0s"}},
		{3600000, {"3600000 ms", "3600 s", "3600000 ms", "1h0m0s"}},
		{UINT32_MAX, {"4294967295 ms", "4294967.295 s", "4294967295 ms", "1193h2m47.295s"}},
	};

	for (size_t i = 0; i < COUNT(durations); i++) {
		for (enum redlock_spelling each = 0; each <= REDLOCK_SPELLING_GO; each++) {
			struct rlk_words ms = rlk_spell_ms(each, durations[i].ms, " ms");

			ck_assert_str_eq(ms.text, durations[i].texts[each]);
		}
	}
}

TEST(what_a_message_quotes_is_not_spelled)
{
	struct redlock_error error;

	rlk_error_spelled(&error, REDLOCK_SPELLING_GO, "key_format", "%s, not {max_ttl_ms}",
			  "{max_ttl_ms}");
	ck_assert_str_eq(error.text, "KeyFormat: {max_ttl_ms}, not MaxTTL");
}

TEST(a_wrong_option_is_worded_for_the_client_but_carried_by_its_name_in_c)
{
	struct redlock_options options = rlk_option_defaults;
	struct redlock_error error;

	options.spelling = REDLOCK_SPELLING_PYTHON;
	options.ttl_ms = 90000;
	ck_assert_int_eq(rlk_options_check(&options, &error), REDLOCK_EINVAL);
	ck_assert_str_eq(error.text, "ttl: expected 0.001 s to max_ttl (60 s), not 90 s");
	ck_assert_str_eq(error.option, "ttl_ms");
	ck_assert_uint_eq(error.reason_at, sizeof "ttl: " - 1);
	ck_assert_uint_eq(error.node, 0);
}

TEST(another_subject_keeps_the_members_and_another_error_clears_them)
{
	struct redlock_error error;

	rlk_error_of_url(&error, REDLOCK_EINVAL, 2, "port: wrong");
	ck_assert_str_eq(error.text, "URL of node 2: port: wrong");
	rlk_error_subject(&error, "file: line %d", 7);
	ck_assert_str_eq(error.text, "file: line 7: port: wrong");
	ck_assert_str_eq(error.text + error.reason_at, "port: wrong");
	ck_assert_str_eq(error.option, "urls");
	ck_assert_uint_eq(error.node, 2);
	rlk_error_of_status(&error, REDLOCK_ENOMEM);
	ck_assert(error.option == NULL && error.node == 0 && error.reason_at == 0);
}

SUITE("spelling", NULL, NULL)
