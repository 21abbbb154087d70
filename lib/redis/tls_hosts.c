/* tls_hosts.c - the host names that are accepted in a server's certificate, on all platforms.
 *
 * Groups announce IP addresses by default, but their certificates usually list only names. So at an
 * announced IP address, a certificate for any host in the group's URL is accepted too, because
 * those hosts are already trusted to announce the members. An announced name, or an address in the
 * URL, must match as usual. */
#include "tls_hosts.h"

#include <stdio.h>
#include <string.h>

#include "platform.h"

struct rlk_tls_hosts rlk_tls_hosts_of(const struct rlk_url *url, const char *host, unsigned port)
{
	bool is_announced = url->group != RLK_URL_SERVER && !rlk_url_lists_host(url, host, port);

	return (struct rlk_tls_hosts){host,
				      is_announced && rlk_is_address(host) ? url->hosts : NULL};
}

bool rlk_tls_name(const char *host, char name[RLK_HOST_MAX])
{
	size_t len;

	snprintf(name, RLK_HOST_MAX, "%s", host);
	if (strchr(name, ':') != NULL) {
		name[strcspn(name, "%")] = '\0'; /* Remove the scope of an IPv6 address. */
	}
	len = strlen(name);
	if (len > 0 && name[len - 1] == '.') {
		name[--len] = '\0';
	}
	/* OpenSSL would match "" with any name, and a leading dot with any subdomain. */
	return len > 0 && name[0] != '.';
}

bool rlk_tls_next_other(struct rlk_tls_hosts *hosts, char name[RLK_HOST_MAX])
{
	struct rlk_address each;

	while (hosts->others != NULL && rlk_url_next_host(&hosts->others, each.host, &each.port)) {
		if (rlk_tls_name(each.host, name)) {
			return true;
		}
	}
	return false;
}
