/* late.c - a turn that comes late, because the program has kept the thread of the host busy. */
#include "../core/late.h"
#include "../client/ports.h"
#include "../core/validity.h"
#include "api.h"
#include "host.h"

/* In place of turn(), with the same result. @unread_ms: the host has read all that arrived until so
 * long ago. @overdue: timeouts have waited long enough, since the program is always busy. */
EXPORT(lateTurn) double rlk_late_turn(double unread_ms, int overdue)
{
	uint64_t now_us = rlk_clock_us(), read_us = rlk_until(now_us, (uint64_t)(unread_ms * 1000));
	struct rlk_cluster *cluster = &rlk_client_here->cluster;

	/* A client that is closed has no handles. */
	if (rlk_loop()->check != NULL) {
		rlk_late_run(cluster, read_us, now_us, overdue != 0);
	}
	return rlk_flush();
}
