/* history.h - compute how long a server has run without losing a lock. */
#ifndef RLK_HISTORY_H
#define RLK_HISTORY_H

#include <stdint.h>

/* A server's statistics at its born time, as recorded by the login that set born. All members are
 * zero if there is no such record. */
struct rlk_history {
	uint64_t uptime_s;    /* Measured by the wall clock, which may have been changed. */
	uint64_t wakeups;     /* 1 + event loop cycles not caused by clients, or 0 if unknown. */
	uint64_t hz, top_hz;  /* The minimum and maximum number of timer ticks per second. */
	uint64_t cpu_us;      /* The CPU time of the process. */
	uint64_t main_cpu_us; /* The CPU time of the main thread, or 0 if unknown. */
	uint64_t time_calls;  /* Every login calls TIME, including the recording one. */
	uint64_t resets;      /* How often the statistics were reset. */
	uint64_t replication; /* Nonzero if the server has been a replica. */
	uint64_t flushes;     /* Calls of commands that may remove all keys. */
	uint64_t evictions;
	uint64_t rewound; /* Nonzero if the incarnation was deleted or old data restored. */
	/* When another process last served this address or data, on the server's clock. */
	uint64_t other_us;
};

/* Returns a lower bound for how long the process had been running at @born_us. Returns 0 if there
 * is a sign of lost data, or if the evidence is missing or doubtful. */
uint64_t rlk_history_age_us(const struct rlk_history *history, uint64_t born_us);

#endif
