/* tls_rig.c - servers with TLS, and certificates for them. */
#include "tls_rig.h"

#include "sandbox.h"

#include <stdio.h>
#include <stdlib.h>

#define NAME "orders:17"

const char *tls_file(const char *name)
{
	static char paths[8][160];
	static unsigned next;
	char *path = paths[next++ % 8];

	(void)snprintf(path, sizeof paths[0], "%s/certs/%s", sandbox_root(), name);
	return path;
}

void tls_certs(void)
{
	char command[512];

	(void)snprintf(command, sizeof command, "test -e '%s/certs' || '%s' '%s/certs'",
		       sandbox_root(), MAKE_CERTS, sandbox_root());
	ck_assert_msg(system(command) == 0, "no certificates: %s failed", MAKE_CERTS);
}

void tls_use_host(const char *host)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		(void)snprintf(rig.urls[i], sizeof rig.urls[i], "rediss://%s:%u", host,
			       tls_port(i));
	}
}

unsigned tls_port(size_t node)
{
	return rig.servers.at[node].tls_port;
}

void tls_open(size_t count, const char *cert, const char *more)
{
	static char config[1024];
	const char *root = sandbox_root();

	(void)snprintf(config, sizeof config,
		       "tls-cert-file %s/certs/%s.crt\ntls-key-file %s/certs/%s.key\n"
		       "tls-ca-cert-file %s/certs/ca.crt\ntls-auth-clients no\n%s",
		       root, cert, root, cert, root, more ? more : "");
	rig_open(count, &(struct server_options){.acl = config, .tls = true});
	rig.options.tls_ca_file = tls_file("ca.crt");
	tls_use_host("localhost");
}

void tls_expect_refused(const char *words)
{
	struct redlock_lock *lock;

	rig.client = rig_client();
	rig_wait_complaints(rig.client, 1, words);
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	redlock_lock_free(lock);
}
