/* admit.h - lets nodes that were never used for locks vote at once. */
#ifndef RLK_REDIS_ADMIT_H
#define RLK_REDIS_ADMIT_H

#include <stdbool.h>

struct rlk_link;

/* Admits the node, so that it votes immediately, if all nodes of the list look new. */
void rlk_admit(struct rlk_link *link);
/* Returns true if this node looks new, and is waiting for the other nodes to be checked. */
bool rlk_admit_waits(const struct rlk_link *link);

#endif
