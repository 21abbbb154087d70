/* admit.h - lets nodes that were never used for locks vote at once. */
#ifndef RLK_REDIS_ADMIT_H
#define RLK_REDIS_ADMIT_H

#include <stdbool.h>

struct rlk_link;

/* Have the node vote at once if all nodes of the list look new. */
void rlk_admit(struct rlk_link *link);
/* Does this node look new, and wait for other nodes of the list? */
bool rlk_admit_waits(const struct rlk_link *link);

#endif
