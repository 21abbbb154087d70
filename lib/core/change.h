/* change.h - change the lists of nodes while the client runs. */
#ifndef RLK_CHANGE_H
#define RLK_CHANGE_H

#include "cluster.h"

/* Can a majority of each of these lists vote now? */
bool rlk_change_can_vote(const struct rlk_cluster *cluster, const struct rlk_lists *lists);
/* The same, and this client has no lease that a client with these lists could miss. */
bool rlk_change_is_ready(const struct rlk_cluster *cluster, const struct rlk_lists *lists);
/* From now on a majority of each of these has to agree. Nodes that are in none of them are left
 * when the last lease that they have granted is over. */
void rlk_change_lists(struct rlk_cluster *cluster, const struct rlk_lists *lists);
/* If that time has come for this node, disconnect from it and forget it in all locks. Another
 * address of the same server may vote then. */
bool rlk_change_leave_if_over(struct rlk_node *node, uint64_t now_us);

#endif
