/* change.c - change the lists of nodes while the client runs.
 *
 *   added ----------> listed -----------------------> leaving -------------> left
 *      connects, and     votes   in no list any more     the last lease is      its place is free
 *      has no vote                                       over that it granted
 *
 * Nothing happens to a lease when the lists change. It was granted by majorities of the lists
 * before, and stands to its end. A renewal needs majorities of the lists as they are now. It finds
 * no key on new nodes, sets it there, and counts that as a vote, as it does where a node has lost
 * the key (lease.c). An attempt that is under way goes by the lists that it has begun with.
 *
 * So a client that has just changed its lists still has leases of the lists before, until they are
 * renewed or over. They must not meet a client that has no list in common with them. This client
 * sees to that itself: it does not take the next step before. For other clients, and for those that
 * died, the administrator waits until the longest TTL is over. */
#include "change.h"

#include "guard.h"
#include "lock.h"
#include "validity.h"

/* The lists that the lock's lease rests on, or its attempt under way. NULL: it has neither. */
static const struct rlk_lists *lists_of(const struct rlk_lock *lock)
{
	if (lock->state == RLK_ACQUIRING || rlk_lock_is_adopting(lock)) {
		return &lock->round.lists;
	}
	return atomic_load(&lock->valid_until_us) != 0 ? &lock->attempt->lists : NULL;
}

/* Does this client have a lease that a client with @lists could miss? */
static bool has_lease_beyond(const struct rlk_cluster *cluster, const struct rlk_lists *lists)
{
	const struct rlk_lists *of;
	const struct rlk_lock *lock;

	for (lock = cluster->locks; lock != NULL; lock = lock->next) {
		of = lists_of(lock);
		if (of != NULL && !rlk_lists_fit(of, lists)) {
			return true;
		}
	}
	return false;
}

bool rlk_change_can_vote(const struct rlk_cluster *cluster, const struct rlk_lists *lists)
{
	struct rlk_lists next = rlk_guard_lists(cluster, lists);
	uint64_t now_us = rlk_now(cluster);
	uint32_t ready = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];
		bool votes = node->state == RLK_UP && node->refusal[0] == '\0' &&
			     rlk_node_may_vote(node, now_us);

		ready |= (uint32_t)votes << i;
	}
	return rlk_lists_agree(&next, ready);
}

bool rlk_change_is_ready(const struct rlk_cluster *cluster, const struct rlk_lists *lists)
{
	struct rlk_lists next = rlk_guard_lists(cluster, lists);

	return rlk_change_can_vote(cluster, lists) && !has_lease_beyond(cluster, &next);
}

/* Wake the waiting locks: they have asked only the nodes of the old lists. */
static void ask_again(struct rlk_cluster *cluster, uint64_t now_us)
{
	struct rlk_lock *lock;

	for (lock = cluster->locks; lock != NULL; lock = lock->next) {
		if (lock->state == RLK_WAITING || lock->state == RLK_PAUSING) {
			rlk_timer_set(&cluster->timers, &lock->alarm, now_us);
		}
	}
}

void rlk_change_lists(struct rlk_cluster *cluster, const struct rlk_lists *lists)
{
	uint64_t now_us = rlk_now(cluster);
	uint32_t listed = rlk_lists_nodes(lists);
	unsigned i;

	cluster->given = *lists;
	cluster->lists = rlk_guard_lists(cluster, lists);
	for (i = 0; i < cluster->node_count; i++) {
		struct rlk_node *node = &cluster->nodes[i];

		if ((listed >> i & 1) != 0) {
			node->leaves_us = RLK_NEVER;
		} else if (node->leaves_us == RLK_NEVER && !node->left) {
			node->leaves_us =
				rlk_later(now_us, rlk_key_life_us(cluster->config.max_ttl_ms,
								  cluster->config.drift_ppm));
			rlk_node_wake_by(node, node->leaves_us);
		}
	}
	ask_again(cluster, now_us);
}

/* A server that has been given a new address goes on voting under the old one until that leaves.
 * Returns the node of the new address, its *heir*, or RLK_NODES_MAX. */
static unsigned find_heir(const struct rlk_node *node)
{
	const struct rlk_cluster *cluster = node->cluster;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *other = &cluster->nodes[i];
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

/* Forget the node in this lock. The node's keys have expired, since they were not extended after it
 * left the lists; or they now count for its heir. Its vote in lock->round stays: that round may
 * still go by the old lists. */
static void forget(struct rlk_lock *lock, unsigned node, unsigned heir)
{
	uint32_t others = ~(UINT32_C(1) << node);

	lock->votes[node] = (struct rlk_vote_note){.remaining_ms = -1};
	if (lock->attempt != NULL) {
		lock->attempt->claims[node] = (struct rlk_claim){0};
		lock->attempt->absent &= others;
		lock->attempt->absent_before &= others;
		inherit(&lock->attempt->lists, node, heir);
	}
}

bool rlk_change_leave_if_over(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;
	unsigned heir;

	if (node->leaves_us > now_us) {
		return false;
	}
	heir = find_heir(node);
	node->leaves_us = RLK_NEVER;
	node->left = true;
	rlk_node_stop(node);
	rlk_debts_forget(node);
	rlk_guard_lost(node->cluster, now_us); /* Its heir votes from now on. */
	node->run_id[0] = node->past_run_id[0] = '\0';
	for (lock = node->cluster->locks; lock != NULL; lock = lock->next) {
		forget(lock, node->index, heir);
	}
	rlk_trace(node->cluster, "node %u: left, since it is in no list any more", node->index + 1);
	return true;
}
