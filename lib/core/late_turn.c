/* late_turn.c - a turn of the loop that comes late, because the program has kept its thread busy.
 *
 * Answers may have arrived that the driver has not read, so an ordinary turn would mistake the
 * program's delay for a timeout of all nodes. However, only request timeouts can be postponed until
 * the driver has read: a renewal has to begin on time, and a lease has to expire on time. */
#include "late_turn.h"

#include "lock_parts.h"

static bool is_due(const struct rlk_timer *timer, uint64_t by_us)
{
	return timer != NULL && timer->armed && timer->at_us <= by_us;
}

/* Fire the alarms of locks, but do not close any round. */
static void serve_locks(struct rlk_cluster *cluster, uint64_t read_us, uint64_t now_us)
{
	struct rlk_lock *lock;

	for (lock = cluster->locks; lock != NULL; lock = lock->next) {
		bool expects_nothing = lock->state == RLK_HELD || lock->state == RLK_PAUSING ||
				       lock->state == RLK_QUEUED;

		if (expects_nothing && is_due(&lock->alarm, now_us)) {
			rlk_timer_stop(&cluster->timers, &lock->alarm);
			lock->alarm.fire(&lock->alarm, now_us);
		} else if (lock->state == RLK_EXTENDING && is_due(&lock->alarm, read_us)) {
			rlk_lock_run(lock, rlk_lease_alarm(lock, now_us));
		}
	}
}

/* Fire all timers that were due when the driver last read. A node is judged as of that moment, so
 * that a request that was sent later gets its full timeout. */
static void serve_overdue(struct rlk_cluster *cluster, uint64_t read_us, uint64_t now_us)
{
	struct rlk_timer *timer;
	unsigned i;

	while (is_due(timer = cluster->timers.root, read_us)) {
		uint64_t as_of_us = now_us;

		for (i = 0; i < cluster->node_count; i++) {
			as_of_us = timer == &cluster->nodes[i].alarm ? read_us : as_of_us;
		}
		rlk_timer_stop(&cluster->timers, timer);
		timer->fire(timer, as_of_us);
	}
}

void rlk_late_turn_run(struct rlk_cluster *cluster, uint64_t read_us, uint64_t now_us, bool overdue)
{
	if (!is_due(cluster->timers.root, now_us)) {
		return;
	}
	/* Deliver the due events first, because a report describes its lock's latest round. */
	rlk_cluster_deliver(cluster);
	if (overdue) {
		serve_overdue(cluster, read_us, now_us);
	}
	serve_locks(cluster, read_us, now_us);
}
