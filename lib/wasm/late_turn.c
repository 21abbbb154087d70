/* late_turn.c - runs a turn of the loop that is late because the program kept the thread busy. */
#include "../core/late_turn.h"
#include "../client/ports.h"
#include "../core/validity.h"
#include "api.h"
#include "host.h"

/* The host calls this instead of turn(), and gets the same result. It last read its sockets
 * @unread_ms ago, so node timeouts are deferred until it has read them again. It sets @overdue if
 * they cannot be deferred any longer, because the program is always busy. */
EXPORT(lateTurn) double rlk_late_turn(double unread_ms, int overdue)
{
	uint64_t now_us = rlk_clock_us(), read_us = rlk_until(now_us, (uint64_t)(unread_ms * 1000));
	struct rlk_cluster *cluster = &rlk_wasm_client->cluster;

	/* The loop has no handles once the client is closed. */
	if (rlk_loop()->check != NULL) {
		rlk_late_turn_run(cluster, read_us, now_us, overdue != 0);
	}
	return rlk_flush();
}
