/* reconnect.h - cut the pause before a reconnection short when a quorum depends on it. */
#ifndef RLK_RECONNECT_H
#define RLK_RECONNECT_H

#include "../core.h"

/* Make the nodes that are down reconnect after at most reconnect_min_ms. */
void rlk_reconnect_soon(struct rlk_core *core);
/* Call when a working connection was lost. If less than a quorum is still connected, this
 * reconnects to the other nodes immediately. */
void rlk_reconnect_if_needed(struct rlk_core *core);
/* Connect now to the nodes whose last failure was before @failed_by_us. Requests wait for those
 * connections as for the first ones. */
void rlk_reconnect_and_await(struct rlk_core *core, uint64_t failed_by_us);

/* Call when an acquire that began at @asked_us has found no quorum. */
void rlk_reconnect_search(struct rlk_core *core, uint64_t asked_us);
/* Call when a node has failed or timed out. Starts the search if a lock now lacks a quorum. */
void rlk_reconnect_failed(struct rlk_core *core);
/* Call after a login. If there is a quorum again, the locks that have waited for one try now. */
void rlk_reconnect_succeeded(struct rlk_core *core, uint64_t now_us);

#endif
