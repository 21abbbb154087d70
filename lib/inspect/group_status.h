/* group_status.h - the Sentinel groups and Clusters in the result of redlock_inspect(). */
#ifndef RLK_INSPECT_GROUP_STATUS_H
#define RLK_INSPECT_GROUP_STATUS_H

#include <redlock/redlock.h>

/* Sets an element of @groups for each node in reports. Returns false if one is missing for lack of
 * memory. In either case, call rlk_group_statuses_free() before the loop continues. */
bool rlk_group_statuses_new(struct redlock_client *client,
			    const struct redlock_group_status *groups[REDLOCK_NODES_MAX]);
void rlk_group_statuses_free(struct redlock_client *client,
			     const struct redlock_group_status *groups[REDLOCK_NODES_MAX]);

#endif
