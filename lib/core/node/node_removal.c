/* node_removal.c - disconnect from a node that node_change.c has removed from the lists. */
#include "node_removal.h"

#include "../group/overlap.h"
#include "../guard/guard.h"
#include "../lock.h"

/* How soon a node that is too busy to leave is checked again. */
#define BUSY_US 1000

/* A server that has been given a new address keeps voting under the old one until that node leaves.
 * Returns the node of the new address, its *heir*, or RLK_NODES_MAX. */
static unsigned find_heir(const struct rlk_node *node)
{
	const struct rlk_core *core = node->core;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *other = &core->nodes[i];
		if (other->state == RLK_UP && other->is_duplicate &&
		    other->same_as == node->index) {
			return i;
		}
	}
	return RLK_NODES_MAX;
}

static void inherit(struct rlk_lists *lists, unsigned node, unsigned heir)
{
	uint32_t bit = UINT32_C(1) << node;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX && heir != RLK_NODES_MAX; i++) {
		if ((lists->nodes[i] & bit) != 0) {
			lists->nodes[i] = (lists->nodes[i] & ~bit) | UINT32_C(1) << heir;
		}
	}
}

/* An abandoned attempt releases its key only where it has a claim. */
static void pass_claim(struct rlk_attempt *attempt, unsigned node)
{
	uint32_t twins = attempt->core->nodes[node].overlap.twins;
	struct rlk_claim *claims = attempt->claims;
	unsigned i;

	for (i = 0; claims[node].state != RLK_CLAIM_NONE && twins != 0; i++, twins >>= 1) {
		if ((twins & 1) != 0 && claims[i].state == RLK_CLAIM_NONE) {
			claims[i].state = RLK_CLAIM_ASKED;
		}
	}
	if (!claims[node].owed) {
		claims[node] = (struct rlk_claim){0};
	}
}

/* Forget the node in this lock. The node's keys have expired, since they were not extended after it
 * left the lists, unless they are a record; or they now count for its heir. Its vote in lock->round
 * stays, because that round may still use the old lists. */
static void forget(struct rlk_lock *lock, unsigned node, unsigned heir)
{
	uint32_t others = ~(UINT32_C(1) << node);

	lock->votes[node] = (struct rlk_vote_note){.remaining_ms = -1};
	if (lock->attempt != NULL) {
		pass_claim(lock->attempt, node);
		lock->attempt->absent &= others;
		lock->attempt->absent_before &= others;
		inherit(&lock->attempt->lists, node, heir);
	}
}

bool rlk_node_remove_if_due(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;
	unsigned heir;

	if (node->leaves_us > now_us) {
		return false;
	}
	heir = find_heir(node);
	/* The node still votes for its heir, so disconnecting would fail requests in flight. */
	if (heir != RLK_NODES_MAX && node->state == RLK_UP && !node->suspect &&
	    node->in_flight > 0) {
		node->leaves_us = now_us + BUSY_US;
		return false;
	}
	node->leaves_us = RLK_NEVER;
	node->left = true;
	rlk_debts_broken(node);
	rlk_node_stop(node);
	rlk_debts_leave(node, now_us);
	rlk_guard_lost(node->core, now_us); /* Its heir votes from now on. */
	node->run_id[0] = node->past_run_id[0] = '\0';
	for (lock = node->core->locks; lock != NULL; lock = lock->next) {
		forget(lock, node->index, heir);
	}
	rlk_overlap_forget(node);
	rlk_trace(node->core, "node %u: removed, since it is no longer in any list",
		  node->index + 1);
	return true;
}
