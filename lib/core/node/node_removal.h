/* node_removal.h - disconnect from a node that is in no list any more. */
#ifndef RLK_NODE_REMOVAL_H
#define RLK_NODE_REMOVAL_H

#include "node.h"

/* If the node is in no list and the last lease that it granted has expired, disconnect from it and
 * forget it in all locks. Another address of the same server may vote then. If there is such an
 * address, the node stays until it is idle or stops answering. Returns true if the node was
 * removed. */
bool rlk_node_remove_if_due(struct rlk_node *node, uint64_t now_us);

#endif
