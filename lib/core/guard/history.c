/* history.c - compute how long a server has run without losing a lock.
 *
 * A process that has run for longer than any lease cannot have forgotten one in a restart. Its
 * uptime alone does not show that it has forgotten nothing, however: it may have been flushed, it
 * may be a promoted replica, it may have taken another server's place, and its clock may have been
 * set forward. Each of these leaves a trace in most cases. early_votes.c deals with the rest. */
#include "history.h"

#include <stdbool.h>

#include "../validity.h"

#define SECOND_US UINT64_C(1000000)
/* No real uptime is this long, and the arithmetic below cannot overflow up to this value. */
#define UPTIME_MAX_S UINT32_MAX
/* An idle server needs far more CPU time than this for each tick of its timer. */
#define TICK_CPU_US 5

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* The counters mean nothing if they have missed the recording login, or were reset. */
static bool has_unreliable_counters(const struct rlk_history *history)
{
	return history->time_calls == 0 || history->resets != 0;
}

/* Keys that were removed before any client had logged in cannot have been locks. */
static bool has_removed_locks(const struct rlk_history *history)
{
	return history->time_calls > 1 && (history->flushes != 0 || history->evictions != 0);
}

/* A replica's copy may lag behind, and so may old data that has been restored. */
static bool has_other_data(const struct rlk_history *history)
{
	return history->replication != 0 || history->rewound != 0;
}

/* Returns true if the process was already running while another one granted locks in its place. */
static bool has_taken_over(const struct rlk_history *history, uint64_t start_us)
{
	return history->other_us > start_us;
}

/* Returns the part of @up_s that other counters confirm. Setting the clock forward increases the
 * uptime, but not the timer ticks or the CPU time. Servers before Redis 7.2 do not count ticks, so
 * for them we can only reject an uptime with too little CPU time. */
static uint64_t confirmed_s(const struct rlk_history *history, uint64_t up_s)
{
	uint64_t counted_s;

	if (history->wakeups == 0) {
		return history->cpu_us / TICK_CPU_US / larger(history->hz, 1) >= up_s ? up_s : 0;
	}
	counted_s = larger((history->wakeups - 1) / larger(history->top_hz, 1),
			   history->main_cpu_us / SECOND_US);
	return counted_s < up_s ? counted_s : up_s;
}

uint64_t rlk_history_age_us(const struct rlk_history *history, uint64_t born_us)
{
	/* Servers subtract whole seconds, so an uptime of 1 may be a microsecond. */
	uint64_t up_s = rlk_until(history->uptime_s, 1);

	if (up_s > UPTIME_MAX_S || has_unreliable_counters(history) || has_removed_locks(history) ||
	    has_other_data(history) ||
	    has_taken_over(history, rlk_until(born_us, up_s * SECOND_US))) {
		return 0;
	}
	return confirmed_s(history, up_s) * SECOND_US;
}
