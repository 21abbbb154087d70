/* test_trust.c - whose certificate is believed: the right name or address, in time, of a known CA;
 * and how it is said that another one is not. */
#include "tls_rig.h"

#include <stdlib.h>

#define OLD "tls-protocols TLSv1.2\n"
#define ASKS "tls-auth-clients yes\n"

static const struct {
	const char *cert, *host;
	const char *refused; /* NULL: it is believed. */
	const char *more;    /* Configuration of the server. */
	const char *ca;	     /* "": the system's. */
} servers[] = {
	{"server", "localhost", .refused = NULL},
	{"server", "127.0.0.1", .refused = NULL},
	{"common", "localhost", .refused = NULL},
	{"other", "localhost",
	 .refused = "certificate is for redis.example, *.redis.example, not localhost"},
	{"other", "localhost", .refused = "not localhost", .more = OLD},
	{"address", "localhost", .refused = "certificate is for 127.0.0.1, not localhost"},
	{"common", "127.0.0.1", .refused = "certificate is for localhost, not 127.0.0.1"},
	{"many", "localhost",
	 .refused = "certificate is for a.example, node-1.example, node-2.example, node-3.example, "
		    "node-4.example, node-5.example, ..., not localhost"},
	{"expired", "localhost", .refused = "certificate has expired"},
	{"future", "localhost", .refused = "certificate is not yet valid"},
	{"self", "localhost", .refused = "certificate is self-signed"},
	{"self", "localhost", .refused = NULL, .ca = "self.crt"},
	{"forged", "localhost",
	 .refused = "certificate is from an unknown CA (certificate signature failure)"},
	{"issued", "localhost", .refused = NULL, .ca = "issuer.crt"},
	{"strange", "localhost", .refused = "certificate is from an unknown CA"},
	{"strange", "localhost", .refused = NULL, .ca = "stranger.crt"},
	{"server", "localhost", .refused = "certificate is from an unknown CA", .ca = ""},
	{"server", "localhost", .refused = NULL, .more = OLD},
	{"server", "localhost", .refused = "the server has no TLS 1.2 or newer",
	 .more = "tls-protocols TLSv1.1\ntls-ciphers DEFAULT@SECLEVEL=0\n"},
};

static void expect(const char *refused)
{
	if (refused) {
		tls_expect_refused(refused);
	} else {
		rig_connect();
		rig_expect_works();
	}
}

RIG_TESTS(a_server_is_believed_for_its_certificate_or_refused_in_words, tls_certs, 0,
	  COUNT(servers))
{
	const char *ca = servers[_i].ca;

	tls_open(1, servers[_i].cert, servers[_i].more);
	tls_use_host(servers[_i].host);
	if (ca) {
		rig.options.tls_ca_file = ca[0] ? tls_file(ca) : NULL;
	}
	expect(servers[_i].refused);
}

RIG_TEST(an_intermediate_authority_in_the_store_of_the_system_needs_its_root, tls_certs)
{
	tls_open(1, "issued", NULL);
	rig.options.tls_ca_file = NULL;
	ck_assert_int_eq(setenv("SSL_CERT_FILE", tls_file("issuer.crt"), 1), 0);
	tls_expect_refused("unknown CA (unable to get issuer certificate)");
	ck_assert_int_eq(unsetenv("SSL_CERT_FILE"), 0);
}

static const struct {
	const char *more, *cert, *key;
	const char *refused; /* NULL: it is let in. */
} clients[] = {
	{ASKS, "client.crt", "client.key", NULL},
	{ASKS, NULL, NULL, "the server asks for a client certificate"},
	{ASKS OLD, NULL, NULL, "the server asks for a client certificate"},
	{ASKS, "client-strange.crt", "client-strange.key",
	 "the server does not accept the client certificate"},
	{"tls-auth-clients optional\n", NULL, NULL, NULL},
};

RIG_TESTS(a_client_is_let_in_for_its_certificate_or_told_what_is_wrong_with_it, tls_certs, 0,
	  COUNT(clients))
{
	tls_open(1, "server", clients[_i].more);
	if (clients[_i].cert) {
		rig.options.tls_cert_file = tls_file(clients[_i].cert);
		rig.options.tls_key_file = tls_file(clients[_i].key);
	}
	expect(clients[_i].refused);
}
