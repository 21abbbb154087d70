/* tls_hosts.h - the host names that are accepted in a server's certificate, on all platforms. */
#ifndef RLK_REDIS_TLS_HOSTS_H
#define RLK_REDIS_TLS_HOSTS_H

#include "../parse/url.h"

struct rlk_tls_hosts {
	/* The host that was dialed. Only this is used for SNI and in messages. */
	const char *dialed;
	const char *others; /* Further accepted hosts, for rlk_tls_next_other(), or NULL. */
};

/* Returns the accepted hosts for a connection to @host and @port on behalf of @url. The result
 * points into @url and @host. */
struct rlk_tls_hosts rlk_tls_hosts_of(const struct rlk_url *url, const char *host, unsigned port);
/* Converts @host to the form used in certificates. Returns false if no certificate can match. */
bool rlk_tls_name(const char *host, char name[RLK_HOST_MAX]);
/* Writes the next of the other hosts, converted by rlk_tls_name(). Returns false after the last. */
bool rlk_tls_next_other(struct rlk_tls_hosts *hosts, char name[RLK_HOST_MAX]);

#endif
