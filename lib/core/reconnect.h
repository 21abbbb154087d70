/* reconnect.h - cut the pause before a reconnection short when a quorum depends on it. */
#ifndef RLK_RECONNECT_H
#define RLK_RECONNECT_H

#include "cluster.h"

/* Connect to the nodes that are down after the shortest pause. */
void rlk_reconnect_soon(struct rlk_cluster *cluster);
/* A working connection was lost. If the others are no quorum, connect to those nodes at once. */
void rlk_reconnect_if_needed(struct rlk_cluster *cluster);

#endif
