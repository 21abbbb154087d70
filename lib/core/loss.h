/* loss.h - may another client have had the lease, though it has not ended? */
#ifndef RLK_LOSS_H
#define RLK_LOSS_H

#include "attempt.h"

/* The node has granted our key, which must still be there. */
bool rlk_loss_is_granted(const struct rlk_attempt *attempt, unsigned node, uint64_t now_us);
/* The node says that our key is not there. */
void rlk_loss_missing(struct rlk_attempt *attempt, unsigned node);
/* As far as is known, it has had our key all the time; or no key was deleted. */
bool rlk_loss_had_key(const struct rlk_attempt *attempt, unsigned node);
/* May another client have had the lease? Once true, this stays true. */
bool rlk_loss_is_taken(struct rlk_attempt *attempt);
/* Have enough of the nodes in @granted never lost our key, so that no other client can have had a
 * quorum? */
bool rlk_loss_is_excluded(const struct rlk_attempt *attempt, uint32_t granted);
/* No more answers of the round count: trust the nodes again that had our key all the time. */
void rlk_loss_round_over(struct rlk_attempt *attempt, uint32_t granted);

#endif
