/* eviction.h - which values of maxmemory-policy let a server delete locks. */
#ifndef RLK_EVICTION_H
#define RLK_EVICTION_H

#include <stdbool.h>
#include <string.h>

/* Locks have an expiry, so the volatile-* policies may evict them, too. */
static inline bool rlk_policy_evicts(const char *policy)
{
	return strncmp(policy, "allkeys-", strlen("allkeys-")) == 0 ||
	       strncmp(policy, "volatile-", strlen("volatile-")) == 0;
}

#endif
