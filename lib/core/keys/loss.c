/* loss.c - detect that another client may have held the lock during our lease.
 *
 * A node that has granted or extended our key keeps the key for longer than the lease lasts. If it
 * reports the key as missing during that time, the key was *deleted*: by hand, by eviction, or by a
 * change of its clock. The node may have granted the lease to another client since, which may have
 * released it again.
 *
 *   node        1     2     3     4     5
 *   Alice       A     A     A     A     A
 *   deleted     .     .     .     A     A
 *   Bob         B     B     B     A     A     holds, and releases
 *   Alice       .     .     .     yes   yes   renews: REDLOCK_ELOST
 *
 * A node that restarted and forgot the key is another matter: its restart guard keeps other clients
 * out. So a lease outlives the restart of any number of nodes.
 *
 * Another client needs a quorum, of either list if there are two. As long as the nodes that have
 * lost our key are fewer than a quorum, no other client can have had the lease, and our key is set
 * again where it is absent. Otherwise the lease is *taken*: it is lost immediately, and its holder
 * is notified.
 *
 * A key that was set again proves nothing about the time in which it was absent. So once a key was
 * deleted, a renewal also needs enough nodes that have never lost it. A node counts among those
 * again after a later renewal has succeeded and found the key on that node. */
#include "loss.h"

#include "../core.h"
#include "../round.h"

bool rlk_loss_is_granted(const struct rlk_attempt *attempt, unsigned node, uint64_t now_us)
{
	const struct rlk_claim *claim = &attempt->claims[node];

	return !claim->owed && now_us < claim->counted_until_us;
}

/* Returns true if the node has our key, or may have it because its answer is still outstanding. */
static bool may_have_kept(const struct rlk_attempt *attempt, unsigned node, uint64_t now_us)
{
	const struct rlk_claim *claim = &attempt->claims[node];
	bool open = claim->state != RLK_CLAIM_NONE && claim->unanswered > 0;

	return (attempt->absent >> node & 1) == 0 &&
	       (open || rlk_loss_is_granted(attempt, node, now_us));
}

void rlk_loss_missing(struct rlk_attempt *attempt, unsigned node)
{
	uint64_t now_us = rlk_now(attempt->core);
	uint32_t bit = UINT32_C(1) << node;

	attempt->absent_before &= ~bit;
	/* The lease does not depend on a node that was added to the lists later, because that node
	 * never had the key. */
	if (rlk_node_has_restarted(&attempt->core->nodes[node], now_us) ||
	    (rlk_lists_nodes(&attempt->lists) & bit) == 0) {
		return;
	}
	attempt->absent |= bit;
	if (rlk_loss_is_granted(attempt, node, now_us)) {
		attempt->deleted = true;
		attempt->claims[node].counted_until_us = 0;
	}
}

bool rlk_loss_had_key(const struct rlk_attempt *attempt, unsigned node)
{
	return !attempt->deleted || (attempt->absent >> node & 1) == 0;
}

bool rlk_loss_is_taken(struct rlk_attempt *attempt)
{
	uint64_t now_us = rlk_now(attempt->core);
	uint32_t kept = 0;
	unsigned i;

	if (!attempt->deleted || attempt->taken) {
		return attempt->taken;
	}
	for (i = 0; i < attempt->core->node_count; i++) {
		kept |= (uint32_t)may_have_kept(attempt, i, now_us) << i;
	}
	attempt->taken = !rlk_lists_exclude(&attempt->lists, kept);
	return attempt->taken;
}

bool rlk_loss_is_excluded(const struct rlk_attempt *attempt, uint32_t granted)
{
	return !attempt->deleted || rlk_lists_exclude(&attempt->lists, granted & ~attempt->absent);
}

void rlk_loss_round_over(struct rlk_attempt *attempt, uint32_t granted)
{
	if (rlk_loss_is_excluded(attempt, granted)) {
		attempt->absent &= ~(attempt->absent_before & granted);
		attempt->deleted = attempt->deleted && attempt->absent != 0;
	}
	attempt->absent_before = attempt->absent;
}
