/* outbid.c - win back the vote of a node that has granted a greater fencing token.
 *
 * A client that loses the race for a lock may still be granted a minority, under a token above the
 * winner's. Such a node must not vote for the lease (copies.c), so the lease would end as soon as
 * one of its other nodes fails, however much later that is. Therefore the holder *outbids* the
 * loser: it advances the nodes that do vote for it to a still greater token, the *bid*.
 *
 *   node        1     2     3
 *   granted     5     5     7     the holder has 5, and node 3 has no vote
 *   outbid      8     8     7     no attempt with 6, 7 or 8 has won, or ever can
 *
 * Once a quorum has agreed, a token up to the bid cannot be that of a later holder, and the nodes
 * that have granted one vote again. The program keeps its own token. A bid belongs to no round, and
 * if it fails, nothing changes for the lease. */
#include "lock_parts.h"

void rlk_outbid_begin(struct rlk_lock *lock)
{
	struct rlk_attempt *attempt = lock->attempt;
	struct rlk_bid *bid = &attempt->bid;
	uint64_t greatest = 0, now_us = rlk_now(lock->cluster);
	uint32_t nodes = rlk_nodes_voters(lock->cluster, now_us) & ~bid->open;
	unsigned i;

	for (i = 0; i < lock->cluster->node_count; i++) {
		const struct rlk_claim *claim = &attempt->claims[i];

		nodes &= ~((uint32_t)!rlk_loss_is_granted(attempt, i, now_us) << i);
		if (claim->blocks && claim->block_fence > greatest) {
			greatest = claim->block_fence;
		}
	}
	bid->needed = greatest != 0;
	if (!bid->needed || !rlk_lists_agree(&attempt->lists, nodes)) {
		return;
	}
	rlk_fence_note_floor(lock->cluster, greatest);
	bid->fence = rlk_fence_propose(lock->cluster);
	bid->asked = bid->yes = 0;
	/* The token of a faulty node may be out of reach. */
	for (i = 0; i < lock->cluster->node_count && bid->fence >= greatest; i++) {
		if ((nodes >> i & 1) != 0 &&
		    rlk_attempt_ask(attempt, i, RLK_OP_ADVANCE, 0, now_us) == RLK_YES) {
			bid->asked |= UINT32_C(1) << i;
		}
	}
	bid->open |= bid->asked;
}

static void win(struct rlk_lock *lock)
{
	struct rlk_attempt *attempt = lock->attempt;
	unsigned i;

	attempt->bid.won = attempt->bid.fence;
	attempt->bid.asked = 0;
	for (i = 0; i < lock->cluster->node_count; i++) {
		struct rlk_claim *claim = &attempt->claims[i];

		if (claim->blocks && claim->block_fence <= attempt->bid.won) {
			claim->blocks = false;
			claim->counted_until_us = 0;
		}
	}
	rlk_outbid_begin(lock); /* Another node may have named a greater token meanwhile. */
}

void rlk_outbid_heard(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
		      const struct rlk_answer *answer)
{
	struct rlk_bid *bid = &lock->attempt->bid;
	uint32_t bit = UINT32_C(1) << node;

	if (rlk_is_final(request, answer)) {
		bid->open &= ~bit;
	}
	if (answer->kind != RLK_YES || (bid->asked & bit) == 0 ||
	    atomic_load(&lock->valid_until_us) == 0 ||
	    !rlk_loss_is_granted(lock->attempt, node, rlk_now(lock->cluster))) {
		return;
	}
	bid->yes |= bit;
	if (rlk_lists_agree(&lock->attempt->lists, bid->yes)) {
		win(lock);
	}
}
