/* eviction.h - which values of maxmemory-policy let a server delete locks. */
#ifndef RLK_EVICTION_H
#define RLK_EVICTION_H

#include <stdbool.h>
#include <string.h>

/* Servers have different names for their policies. Locks have an expiry, so even the volatile-*
 * ones may evict them. @policy is empty if it is unknown. */
static inline bool rlk_policy_evicts(const char *policy)
{
	return policy[0] != '\0' && strcmp(policy, "noeviction") != 0;
}

#endif
