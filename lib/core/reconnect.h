/* reconnect.h - cut the pause before a reconnection short when a quorum depends on it. */
#ifndef RLK_RECONNECT_H
#define RLK_RECONNECT_H

#include "cluster.h"

/* Make the nodes that are down reconnect after at most reconnect_min_ms. */
void rlk_reconnect_soon(struct rlk_cluster *cluster);
/* Call when a working connection was lost. If less than a quorum is still connected, this
 * reconnects to the other nodes immediately. */
void rlk_reconnect_if_needed(struct rlk_cluster *cluster);

#endif
