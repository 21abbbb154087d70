/* late.c - a turn that comes late, because the program has kept the thread of the host busy.
 *
 * Answers may have arrived that the host has not read, so an ordinary turn() would take the
 * program's delay for the silence of all nodes. But only the timeouts of answers may wait for the
 * host to read: a renewal has to begin on time, and a lease has to end on time. */
#include "../client/ports.h"
#include "../core/lock_parts.h"
#include "../core/validity.h"
#include "api.h"
#include "host.h"

static bool is_due(const struct rlk_timer *timer, uint64_t by_us)
{
	return timer != NULL && timer->armed && timer->at_us <= by_us;
}

/* Serve the alarms of locks, but do not close any round. */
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

/* Fire all timers that were due when the host last read. A node is judged as of that moment, so
 * that a request that was sent later keeps its time. */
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

/* In place of turn(), with the same result. @unread_ms: the host has read all that arrived until so
 * long ago. @overdue: timeouts have waited long enough, since the program is always busy. */
EXPORT(lateTurn) double rlk_late_turn(double unread_ms, int overdue)
{
	uint64_t now_us = rlk_clock_us(), read_us = rlk_until(now_us, (uint64_t)(unread_ms * 1000));
	struct rlk_cluster *cluster = &rlk_client_here->cluster;

	/* A client that is closed has no handles. */
	if (rlk_loop()->check != NULL && is_due(cluster->timers.root, now_us)) {
		rlk_cluster_deliver(cluster); /* First: a report is about the last round. */
		if (overdue) {
			serve_overdue(cluster, read_us, now_us);
		}
		serve_locks(cluster, read_us, now_us);
	}
	return rlk_flush();
}
