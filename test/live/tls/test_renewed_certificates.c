/* test_renewed_certificates.c - certificates that are renewed while a client is open: it goes on
 * with the new ones at its next connection, and with the old ones while the new ones cannot be
 * used. */
#include "tls_rig.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "client/memory.h"
#include "redis/tls.h"

static char trace[1 << 14];

static void listen_to_trace(struct redlock_client *client, const char *line, void *data)
{
	size_t len = strlen(trace);

	(void)client;
	(void)data;
	(void)snprintf(trace + len, sizeof trace - len, "%s\n", line);
}

/* In place, as by "cat new.crt >ca.pem". NULL: it is emptied. */
static void write_over(const char *to, const char *from)
{
	FILE *in = from ? fopen(tls_file(from), "r") : NULL, *out = fopen(tls_file(to), "w");
	char bytes[1 << 14];
	size_t len = in ? fread(bytes, 1, sizeof bytes, in) : 0;

	ck_assert_ptr_nonnull(out);
	ck_assert_uint_eq(fwrite(bytes, 1, len, out), len);
	ck_assert_int_eq(fclose(out), 0);
	if (in) {
		(void)fclose(in);
	}
}

/* All certificates of servers have one key. */
static void show(const char *cert)
{
	server_do(&rig.servers.at[0], "CONFIG SET tls-cert-file %s", tls_file(cert));
}

static bool has_told(void *text)
{
	return strstr(trace, text) != NULL;
}

/* Connect anew, and wait for that @said is in the trace. */
static void connect_anew(const char *said)
{
	trace[0] = '\0';
	server_do(&rig.servers.at[0], "CLIENT KILL TYPE normal SKIPME yes");
	loop_until(&rig.loop, has_told, (void *)(uintptr_t)said, said);
	rig_wait_up(rig.client, 1);
	rig_expect_works();
}

static void open_with(const char *more)
{
	tls_open(1, "server", more);
	write_over("now.ca", "ca.crt");
	write_over("now.crt", "client.crt");
	write_over("now.key", "client.key");
	rig.options.tls_ca_file = tls_file("now.ca");
	rig.options.trace = listen_to_trace;
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 20;
}

RIG_TEST(a_ca_that_is_renewed_is_read_again, tls_certs)
{
	open_with(NULL);
	rig_connect();
	connect_anew("node 1: up");
	ck_assert_ptr_null(strstr(trace, "TLS files")); /* They are as they were. */
	write_over("now.ca", "stranger.crt");
	show("strange.crt");
	connect_anew("TLS files have changed: they were reloaded");
	ck_assert_ptr_null(strstr(trace, "unknown CA"));
}

RIG_TEST(a_file_that_is_not_written_to_its_end_changes_nothing, tls_certs)
{
	open_with(NULL);
	rig_connect();
	write_over("now.ca", NULL);
	connect_anew("tls_ca_file: no PEM certificate in it; the previous ones are still used");
	write_over("now.ca", "garbage.pem");
	connect_anew("tls_ca_file: no PEM certificate in it; the previous ones are still used");
	ck_assert_int_eq(remove(tls_file("now.ca")), 0);
	connect_anew("tls_ca_file: No such file or directory; the previous ones are still used");
	write_over("now.ca", "stranger.crt");
	show("strange.crt");
	connect_anew("they were reloaded");
}

RIG_TEST(a_certificate_and_its_key_are_renewed_one_after_the_other, tls_certs)
{
	open_with("tls-auth-clients yes\n");
	rig.options.tls_cert_file = tls_file("now.crt");
	rig.options.tls_key_file = tls_file("now.key");
	rig_connect();
	write_over("now.key", "another.key");
	connect_anew(
		"tls_key_file: not the key of tls_cert_file; the previous ones are still used");
	write_over("now.key", "client.key");
	connect_anew("they were reloaded");
}

RIG_TEST(each_failed_renewal_causes_one_warning, tls_certs)
{
	open_with(NULL);
	rig_connect();
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(remove(tls_file("now.ca")), 0);
		connect_anew("warning: the TLS files cannot be reloaded");
		connect_anew("node 1: up");
		ck_assert_ptr_null(strstr(trace, "warning"));
		write_over("now.ca", "ca.crt");
		connect_anew("they were reloaded");
	}
}

/* Unlike wrong permissions, a lack of file descriptors also stops root. */
RIG_TEST(a_file_that_could_not_be_read_is_tried_again_and_parsed_once, tls_certs)
{
	struct rlk_tls tls = {0};
	struct rlimit limit;
	struct redlock_error why;
	enum rlk_tls_renewal result;

	tls_open(0, "server", NULL);
	write_over("now.ca", "ca.crt");
	rig.options.tls_ca_file = tls_file("now.ca");
	rig.options.allocator = &rlk_libc_allocator;
	ck_assert_int_eq(rlk_tls_open(&tls, &rig.options, &why), 0);
	write_over("now.ca", "server.crt");
	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
	(void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
	result = rlk_tls_renew(&tls, &why);
	(void)setrlimit(RLIMIT_NOFILE, &limit);
	ck_assert_int_eq(result, RLK_TLS_FAILED);
	ck_assert_int_eq(rlk_tls_renew(&tls, &why), RLK_TLS_RELOADED);
	ck_assert_int_eq(rlk_tls_renew(&tls, &why), RLK_TLS_UNCHANGED);
	write_over("now.ca", "garbage.pem");
	ck_assert_int_eq(rlk_tls_renew(&tls, &why), RLK_TLS_FAILED);
	ck_assert_int_eq(rlk_tls_renew(&tls, &why), RLK_TLS_UNCHANGED);
	rlk_tls_close(&tls);
}
