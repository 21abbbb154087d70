/* tls.c - TLS, which the program does: bytes go through the socket as they are. */
#include "../redis/tls.h"

#include <hiredis/net.h>

#include "host.h"

int rlk_tls_open(struct rlk_tls *tls, const struct redlock_options *options, char *why, size_t size)
{
	(void)tls;
	return host_tls_open(options->tls_ca_file, options->tls_cert_file, options->tls_key_file,
			     RLK_TLS_FILE_MAX, why, size)
		       ? 0
		       : REDLOCK_EINVAL;
}

enum rlk_tls_renewal rlk_tls_renew(struct rlk_tls *tls, char *why, size_t size)
{
	(void)tls;
	return (enum rlk_tls_renewal)host_tls_renew(why, size);
}

void rlk_tls_close(struct rlk_tls *tls)
{
	(void)tls;
}

bool rlk_tls_start(struct rlk_tls *tls, struct rlk_tls_peer *peer, const redisAsyncContext *ac,
		   const char *host, char *why, size_t size)
{
	(void)tls, (void)why, (void)size;
	*peer = (struct rlk_tls_peer){.host = host, .socket = ac->c.fd};
	host_tls_start(ac->c.fd, host);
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
	(void)peer;
}

bool rlk_tls_explain(const struct rlk_tls_peer *peer, const redisAsyncContext *ac, bool logged_in,
		     struct rlk_node_error *why)
{
	/* With TLS 1.3, the server may refuse the client after the handshake. */
	if (peer->host == NULL || logged_in || ac->c.err == REDIS_ERR_EOF) {
		return false;
	}
	rlk_node_error_set(why, rlk_node_error_classify(ac->c.errstr), "TLS: %s", ac->c.errstr);
	return true;
}

bool rlk_tls_waits(const struct rlk_tls_peer *peer)
{
	return peer->host != NULL && host_tls_waits(peer->socket);
}
