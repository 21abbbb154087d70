/* throttle.c - limit how many waiting locks ask the nodes at the same time.
 *
 * A node answers on the order of ten thousand scripts per second. If a hundred thousand were sent
 * at once, the last one would be answered long after the node timeout, and healthy nodes would
 * appear to be unresponsive. So a waiting lock begins a round only while a quorum of the nodes
 * keeps up. The other locks are queued, and a timer starts them in order. It fires every
 * millisecond and starts at least one lock each time, so that other requests of this client cannot
 * starve them.
 *
 * Many clients together can still give a node more work than it can do in one node timeout. Every
 * round then fails and adds a release and a retry, so the overload would outlast its cause.
 * Therefore a node's *pace*, the number of unanswered requests at which it is busy, drops when the
 * node misses a timeout, and grows again with its answers, as in TCP's slow start (node.c). While
 * a reduced pace is used up, the timer starts only ten locks a second, because one per millisecond
 * from each of many clients would overload the node again.
 *
 * A slower minority is still asked, until it reaches max_in_flight or becomes suspect.
 *
 * Only the beginning of a round is delayed, and only for locks that wait. An acquire that does not
 * wait, a renewal, a confirmation and a release are never throttled. */
#include "throttle.h"

#include "../guard/early_votes.h"
#include "../lock_parts.h"
#include "../validity.h"
#include "../votes.h"

/* How often to check whether the nodes have caught up. */
#define CHECK_INTERVAL_US 1000
/* How often a lock is started while a reduced pace is used up. */
#define SLOW_INTERVAL_US 100000

bool rlk_throttle_is_busy(const struct rlk_node *node)
{
	return node->in_flight >= node->pace || node->in_flight >= node->core->config.pace;
}

/* A suspect node does not count as busy, because it is not asked. */
bool rlk_throttle_is_full(const struct rlk_core *core)
{
	struct rlk_lists needed;
	uint64_t now_us;
	uint32_t busy = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		if (rlk_throttle_is_busy(&core->nodes[i]) && !core->nodes[i].suspect) {
			busy |= UINT32_C(1) << i;
		}
	}
	if (busy == 0) {
		return false;
	}
	now_us = rlk_now(core);
	needed = rlk_early_needed(core, now_us);
	return !rlk_lists_agree(&needed, rlk_nodes_voters(core, now_us) & ~busy);
}

/* Returns true if the throttle is full, and a busy node has not regained its pace. */
static bool is_slowed(const struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];

		if (node->pace < core->config.pace && rlk_throttle_is_busy(node) &&
		    !node->suspect) {
			return rlk_throttle_is_full(core);
		}
	}
	return false;
}

bool rlk_throttle_lets_pass(struct rlk_core *core, uint64_t now_us)
{
	if (now_us < core->passed_us + SLOW_INTERVAL_US && is_slowed(core)) {
		return false;
	}
	core->passed_us = now_us;
	return true;
}

void rlk_throttle_leave(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;

	if (!lock->acquiring.throttled) {
		return;
	}
	lock->acquiring.throttled = false;
	rlk_queue_remove(&core->throttled, lock);
	if (core->throttled.first == NULL) {
		rlk_timer_stop(&core->timers, &core->throttle_alarm);
	}
}

void rlk_throttle_rearm(struct rlk_core *core, uint64_t now_us)
{
	if (core->throttled.first != NULL && !core->throttle_alarm.armed) {
		rlk_timer_set(&core->timers, &core->throttle_alarm,
			      rlk_later(now_us, CHECK_INTERVAL_US));
	}
}

bool rlk_throttle_wait(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;

	if (!lock->acquiring.throttled) {
		if (core->throttled.first == NULL && !rlk_throttle_is_full(core)) {
			return false;
		}
		/* This queue shares its links with the local queue. A lock is never in both,
		 * because a lock in the local queue does not ask the nodes. */
		RLK_INVARIANT(lock->ahead == NULL && lock->name->waiting.first != lock);
		lock->acquiring.throttled = true;
		rlk_queue_append(&core->throttled, lock);
		rlk_throttle_rearm(core, rlk_now(core));
	}
	rlk_lock_wake_at(lock, RLK_NEVER);
	return true;
}
