/* throttle.c - limit how many waiting locks ask the nodes at the same time.
 *
 * A node answers some ten thousand scripts in a second. If a hundred thousand were sent at once,
 * the last one would be answered long after the node timeout, and healthy nodes would be taken for
 * silent ones. So a waiting lock begins a round only while a quorum of the nodes keeps up; the
 * other locks are admitted in order, with a look every millisecond. At least one lock begins at
 * each look, so that other requests of this client cannot starve them.
 *
 * A slower minority is still asked, until it reaches max_in_flight or becomes suspect.
 *
 * Only the beginning of a round is held up, and only for locks that wait. An attempt that is made
 * once, a renewal, a confirmation and a release never wait behind a crowd. */
#include "throttle.h"

#include "early_votes.h"
#include "lock_parts.h"
#include "validity.h"
#include "votes.h"

/* How often to look whether the nodes have caught up. */
#define PACE_LOOK_US 1000

/* Nodes that are silent are not asked. */
bool rlk_throttle_is_full(const struct rlk_cluster *cluster)
{
	struct rlk_lists needed;
	uint64_t now_us;
	uint32_t busy = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		if (cluster->nodes[i].in_flight >= cluster->config.pace &&
		    !cluster->nodes[i].suspect) {
			busy |= UINT32_C(1) << i;
		}
	}
	if (busy == 0) {
		return false;
	}
	now_us = rlk_now(cluster);
	needed = rlk_early_needed(cluster, now_us);
	return !rlk_lists_agree(&needed, rlk_nodes_voters(cluster, now_us) & ~busy);
}

void rlk_throttle_leave(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;

	if (!lock->acquiring.awaits_admission) {
		return;
	}
	lock->acquiring.awaits_admission = false;
	rlk_queue_remove(&cluster->paced, lock);
	if (cluster->paced.first == NULL) {
		rlk_timer_stop(&cluster->timers, &cluster->pace);
	}
}

void rlk_throttle_rearm(struct rlk_cluster *cluster, uint64_t now_us)
{
	if (cluster->paced.first != NULL && !cluster->pace.armed) {
		rlk_timer_set(&cluster->timers, &cluster->pace, rlk_later(now_us, PACE_LOOK_US));
	}
}

bool rlk_throttle_wait(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;

	if (!lock->acquiring.awaits_admission) {
		if (cluster->paced.first == NULL && !rlk_throttle_is_full(cluster)) {
			return false;
		}
		/* The lock is not in the local queue, whose links this queue shares: a lock there
		 * does not ask. */
		lock->acquiring.awaits_admission = true;
		rlk_queue_append(&cluster->paced, lock);
		rlk_throttle_rearm(cluster, rlk_now(cluster));
	}
	rlk_lock_wake_at(lock, RLK_NEVER);
	return true;
}
