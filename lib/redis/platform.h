/* platform.h - host names to addresses, off the loop. */
#ifndef RLK_RESOLVE_H
#define RLK_RESOLVE_H

#include <stdbool.h>
#include <uv.h>

#define RLK_ADDRESSES_MAX 16
#define RLK_ADDRESS_MAX 64 /* Numeric, with a scope. */

struct rlk_ios;
/* What the look-ups of a client share. */
struct rlk_resolver;
struct rlk_lookup;

/* What DNS, or /etc/hosts, says of a name. */
struct rlk_found {
	char addresses[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	unsigned count;
	char why[128]; /* Why there is no address, or "". */
	bool no_name;  /* The name does not exist: not just now, but as far as DNS knows. */
};

/* Is it an address already? */
bool rlk_is_address(const char *host);

/* @answered(@data) runs on the loop after look-ups have ended. The handle counts as one of @ios.
 * NULL: out of memory. */
struct rlk_resolver *rlk_resolver_open(struct rlk_ios *ios, void (*answered)(void *data),
				       void *data);
/* Call in a forked child, which has no threads for the look-ups. False: such a thread was using
 * @resolver at the fork. Then @resolver can be neither used nor closed, and does not keep the loop
 * alive. */
bool rlk_resolver_forked(struct rlk_resolver *resolver);
/* All look-ups must be dropped. */
void rlk_resolver_close(struct rlk_resolver *resolver);

/* Resolve @host. Returns 0, or an errno value. */
int rlk_lookup_start(struct rlk_lookup **lookup, struct rlk_resolver *resolver, const char *host);
/* The result, valid until the look-up is dropped. NULL: the look-up is still under way. */
const struct rlk_found *rlk_lookup_found(const struct rlk_lookup *lookup);
/* The result is no longer needed; NULL is fine. The thread of the look-up ends when the system's
 * resolver returns, even if the client is gone by then. */
void rlk_lookup_drop(struct rlk_lookup *lookup);

#endif
