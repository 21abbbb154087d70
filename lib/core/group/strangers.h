/* strangers.h - distinguishes the witnesses of the client's group from those of other groups. */
#ifndef RLK_STRANGERS_H
#define RLK_STRANGERS_H

#include "witnesses.h"

/* Sets witness->stranger, according to its last answer. */
void rlk_strangers_mark(const struct rlk_witnesses *all, struct rlk_witness *witness);
/* Decides which group is the client's, and marks all witnesses. Call before counting them. */
void rlk_strangers_review(struct rlk_witnesses *all, uint64_t now_us);
/* Call when the group has confirmed a master. @first is the master of its first voter. */
void rlk_strangers_settle(struct rlk_witnesses *all, const struct rlk_master *first);
/* Returns the witness to name in a warning if the client has met another group, or else NULL. */
const struct rlk_witness *rlk_strangers_culprit(const struct rlk_witnesses *all);

#endif
