/* tls.c - delegates TLS to the host, so the module reads and writes plaintext. */
#include "../redis/tls.h"

#include <hiredis/net.h>
#include <stdio.h>
#include <string.h>

#include "../messages/status.h"
#include "host.h"

int rlk_tls_open(struct rlk_tls *tls, const struct redlock_options *options,
		 struct redlock_error *error)
{
	char why[sizeof error->text];

	(void)tls;
	return host_tls_open(options->tls_ca_file, options->tls_cert_file, options->tls_key_file,
			     RLK_TLS_FILE_MAX, why, sizeof why)
		       ? 0
		       : rlk_error(error, REDLOCK_EINVAL, "%s", why);
}

enum rlk_tls_renewal rlk_tls_renew(struct rlk_tls *tls, struct redlock_error *error)
{
	(void)tls;
	return (enum rlk_tls_renewal)host_tls_renew(error->text, sizeof error->text);
}

void rlk_tls_close(struct rlk_tls *tls)
{
	(void)tls;
}

bool rlk_tls_start(struct rlk_tls *tls, struct rlk_tls_peer *peer, const redisAsyncContext *ac,
		   struct rlk_tls_hosts hosts, char *why, size_t size)
{
	char name[RLK_HOST_MAX];

	(void)tls, (void)why, (void)size;
	*peer = (struct rlk_tls_peer){.hosts = hosts, .socket = ac->c.fd};
	while (rlk_tls_next_other(&hosts, name)) {
		host_tls_allow(ac->c.fd, name);
	}
	host_tls_start(ac->c.fd, hosts.dialed);
	return true;
}

size_t rlk_tls_write(struct rlk_tls_peer *peer, redisContext *c)
{
	ssize_t sent = redisNetWrite(c);

	(void)peer;
	return sent > 0 ? (size_t)sent : 0;
}

int rlk_tls_read(struct rlk_tls_peer *peer, redisContext *c)
{
	(void)peer;
	return redisBufferRead(c);
}

void rlk_tls_end(struct rlk_tls_peer *peer)
{
	struct rlk_tls_failure *failure = &peer->failure;
	char names[1024] = "";
	const char *name;
	int found;

	if (peer->hosts.dialed == NULL) {
		return;
	}
	/* The last byte stays NUL, and terminates the list. */
	found = host_tls_failure(peer->socket, names, sizeof names - 1);
	failure->cause = found & ~(RLK_HOST_TLS_IN_HANDSHAKE | RLK_HOST_TLS_ASKED);
	failure->in_handshake = (found & RLK_HOST_TLS_IN_HANDSHAKE) != 0;
	failure->asked = (found & RLK_HOST_TLS_ASKED) != 0;
	if (failure->cause != RLK_TLS_WRONG_NAME) {
		peer->broken = host_fault(peer->socket, failure->detail, sizeof failure->detail);
		return;
	}
	snprintf(failure->host, sizeof failure->host, "%s", names);
	for (name = names + strlen(names) + 1; *name != '\0'; name += strlen(name) + 1) {
		rlk_tls_failure_add_name(failure, name, strlen(name));
	}
}

bool rlk_tls_waits(const struct rlk_tls_peer *peer)
{
	return peer->hosts.dialed != NULL && host_tls_waits(peer->socket);
}
