/* tls_hosts.h - the hosts that a server's certificate may be for, on all platforms. */
#ifndef RLK_REDIS_TLS_HOSTS_H
#define RLK_REDIS_TLS_HOSTS_H

#include "url.h"

struct rlk_tls_hosts {
	const char *dialed; /* Only this one is used for SNI, and in messages. */
	const char *others; /* For rlk_tls_next_other(); or NULL. */
};

/* For a connection to this address, on behalf of @url. The result points into @url and @host. */
struct rlk_tls_hosts rlk_tls_hosts_of(const struct rlk_url *url, const char *host, unsigned port);
/* Writes @host as a certificate has it. Returns false if no certificate can be for it. */
bool rlk_tls_name(const char *host, char name[RLK_HOST_MAX]);
/* Takes the next of the other hosts, as rlk_tls_name() writes it. Returns false after the last. */
bool rlk_tls_next_other(struct rlk_tls_hosts *hosts, char name[RLK_HOST_MAX]);

#endif
