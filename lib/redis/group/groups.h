/* groups.h - the Sentinel groups and Clusters of a client. */
#ifndef RLK_REDIS_GROUPS_H
#define RLK_REDIS_GROUPS_H

#include "witness.h"

struct rlk_link;

/* Creates or updates the groups that @urls name, before their nodes are added. Returns false if out
 * of memory. */
bool rlk_groups_open(struct rlk_links *all, const struct rlk_url *urls, unsigned count);
/* Implements prepare() in core/ports.h, by attaching a new node to its group, if it has one. */
void rlk_groups_prepare(struct rlk_link *link);
/* Calls @visit for each witness. */
void rlk_groups_visit(struct rlk_links *all, void (*visit)(struct rlk_witness_link *link));
/* Frees the groups that no node uses. */
void rlk_groups_close(struct rlk_links *all);

#endif
