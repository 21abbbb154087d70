/* timed_run.h - one contender under load: which cycles may start, and how long their steps took.
 *
 * A cycle starts when another one ends. A run begins and ends with nothing in flight, and with
 * every reply read: all that is counted happened inside it. Where a node is silent that would be
 * its time rather than the contender's: then the run leaves its answers open.
 *
 * With a rate, cycles are due on a fixed schedule instead, and are timed from when they were due. A
 * cycle that cannot start then, because the client is stalled or has too many in flight, starts as
 * soon as it can. The backlog needs no memory, since a cycle's number determines when it is due. */
#ifndef BENCH_TIMED_RUN_H
#define BENCH_TIMED_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "histogram.h"

#define RUN_ERROR_MAX 128
#define INTERVALS_MAX 1000

struct run {
	/* Asked for. */
	uint64_t cycles;      /* 0: by time. */
	uint64_t duration_ns; /* Of starting cycles, if by time. */
	bool leave_open;      /* End with the last cycle, although answers are still due. */
	uint64_t interval_ns; /* Of a timeline; 0: none. */
	uint32_t rate;	      /* Cycles that are due per second; 0: there is no schedule. */
	/* Seen. */
	uint64_t begin_ns;
	uint64_t end_ns;
	uint64_t cpu_ns; /* Of this process. */
	uint64_t started;
	uint64_t finished; /* With or without success. */
	uint64_t errors;   /* In no histogram. */
	char first_error[RUN_ERROR_MAX];
	bool over;	   /* Nothing starts any more. */
	double lock_bytes; /* Heap of each of many other locks; 0: there are none. */
	uint64_t slowest_ns[INTERVALS_MAX]; /* Of the cycles that began in each interval. */
	struct histogram acquire;
	struct histogram release;
	struct histogram cycle;
	/* Only with a rate. */
	uint64_t scheduled;
	uint64_t fastest_ns;	      /* Of all acquires. */
	uint64_t fastest_at_end_ns;   /* Of those in the last tenth of the schedule. */
	struct histogram start_delay; /* From when a cycle was due until it started. */
};

/** Empty it, keep what is asked for, start its clock. */
void run_begin(struct run *run);

/** May another cycle start? Counts it if so, and tells since when its time counts. */
bool run_next(struct run *run, uint64_t *due_ns);

/** When the next cycle is due; 0 if there is no schedule, or nothing is left of it. */
uint64_t run_next_due_ns(const struct run *run);

/** Did all scheduled cycles succeed, without a backlog that lasted until the end? */
bool run_sustained(const struct run *run);

/** Is all done that was started, and nothing more to come? */
bool run_is_done(const struct run *run);

void run_granted(struct run *run, uint64_t took_ns);

/** The cycle is over. @release_ns is 0 if it has no such step. */
void run_finished(struct run *run, uint64_t release_ns, uint64_t cycle_ns);

/** The cycle is over, or one of its steps failed and @ends is false. */
void run_failed(struct run *run, const char *step, const char *why, bool ends);

/** Everything has been answered. */
void run_end(struct run *run);

#endif
