/* history.h - how long has a server run without losing a lock? Pure. */
#ifndef RLK_HISTORY_H
#define RLK_HISTORY_H

#include <stdint.h>

/* What a server's statistics showed at born, as the log-in that began born has recorded them. All
 * zero if there is no such record. */
struct rlk_history {
	uint64_t uptime_s;    /* By its wall clock, which may have been set. */
	uint64_t wakeups;     /* Of its event loop without a client, plus 1; 0: not counted. */
	uint64_t hz, top_hz;  /* Its timer ticks at least, and at most, so often a second. */
	uint64_t cpu_us;      /* Of the process. */
	uint64_t main_cpu_us; /* Of its main thread; 0: not counted. */
	uint64_t time_calls;  /* Every log-in calls TIME, the recording one included. */
	uint64_t resets;      /* Of the statistics. */
	uint64_t replication; /* Not 0: it has been a replica. */
	uint64_t flushes;     /* Commands that may remove all keys. */
	uint64_t evictions;
	uint64_t rewound;  /* Not 0: its incarnation was deleted, or its data has gone back. */
	uint64_t other_us; /* Its clock when another process last served this address or data. */
};

/* For how long the process had run at @born_us with no sign of lost data. 0 if there is such a
 * sign, or if the evidence is missing or doubtful. */
uint64_t rlk_history_age_us(const struct rlk_history *history, uint64_t born_us);

#endif
