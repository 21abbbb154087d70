/* loss.h - detect that another client may have held the lock during our lease. */
#ifndef RLK_LOSS_H
#define RLK_LOSS_H

#include "../attempt.h"

/* Returns true if the node has granted our key, and the key cannot have expired by @now_us. */
bool rlk_loss_is_granted(const struct rlk_attempt *attempt, unsigned node, uint64_t now_us);
/* Record that the node has reported our key as missing. */
void rlk_loss_missing(struct rlk_attempt *attempt, unsigned node);
/* Returns true if no key was deleted, or if the node is not known to have lacked our key. */
bool rlk_loss_had_key(const struct rlk_attempt *attempt, unsigned node);
/* Returns true if another client may have held the lock. Once true, the result stays true. */
bool rlk_loss_is_taken(struct rlk_attempt *attempt);
/* Returns true if enough of the nodes in @granted have never lost our key to rule out a quorum for
 * any other client. */
bool rlk_loss_is_excluded(const struct rlk_attempt *attempt, uint32_t granted);
/* Call when no more answers of the round count. Nodes that had our key throughout the round are
 * trusted again. */
void rlk_loss_round_over(struct rlk_attempt *attempt, uint32_t granted);

#endif
