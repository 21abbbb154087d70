/* uptime.h - the restart guard for a node whose incarnation may be that of an earlier process.
 *
 * Some servers have no run_id. After a restart from a snapshot, their incarnation key is back with
 * its old born time, and only the uptime shows that there was a restart. The uptime alone is not
 * enough, because it misses a flush, and it follows the wall clock. So it can only make born later.
 * Nothing is written, so each client finds this out by itself, whichever client has logged in
 * before. */
#ifndef RLK_UPTIME_H
#define RLK_UPTIME_H

#include <stdint.h>

/* Returns @born_us, or the latest time at which the process may have started if that is later.
 * @uptime_s was read before @now_us, which is the node's clock. */
static inline uint64_t rlk_born_by_uptime(uint64_t born_us, uint64_t now_us, uint64_t uptime_s)
{
	uint64_t now_s = now_us / 1000000, start_us = now_us;

	/* Servers subtract whole seconds, so an uptime of 1 may be a microsecond. An uptime that
	 * exceeds the current time was negative: the clock has been set back, and the start counts
	 * as now. */
	if (uptime_s > 0 && uptime_s <= now_s) {
		start_us = (now_s - uptime_s + 1) * 1000000;
	}
	return start_us > born_us ? start_us : born_us;
}

#endif
