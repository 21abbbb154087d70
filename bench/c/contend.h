/* contend.h - many waiters in several processes that want one resource: what they share and leave
 * behind, and what each process does, however it asks for the lock. */
#ifndef BENCH_CONTEND_H
#define BENCH_CONTEND_H

#include <stdatomic.h>

#include "workload.h"
#include "histogram.h"

/* Of one process. */
struct contend_process {
	struct histogram wait;
	struct histogram handover;
	uint64_t errors;
	char first_error[RUN_ERROR_MAX];
	char why[WHY_MAX];
};

/* Memory of all processes. */
struct contend_shared {
	atomic_uint ready;
	atomic_ullong begin_ns; /* 0: not all are ready. */
	/* The resource itself: a waiter that is in there must be alone. */
	atomic_uint inside;
	atomic_ullong overlaps;
	/* When it was released while others wanted it; 0: it was not. */
	atomic_ullong released_ns;
	atomic_uint wanting;
	uint32_t grants[WAITERS_MAX];
	struct contend_process process[PROCESSES_MAX];
};

/* What one process is to do. */
struct contend_part {
	const struct plan *plan;
	uint32_t process; /* Which one it is. */
	uint32_t first;	  /* Its waiters among all. */
	uint32_t count;
};

#define CONTEND_RESOURCE "bench:contend:line"

/** Each for stage_fork(): @shared is a contend_shared, @data a contend_part. */
bool contend_ours(void *shared, void *data);
/** Bare sockets: SET to all nodes every 5 ms, half more or less, undone without a quorum. */
bool contend_polling(void *shared, void *data);

/** Play it in all its processes, and print what came of it. Returns what to exit with. */
int contend(const struct plan *plan, bool (*play)(void *shared, void *data));

/** Hold a lock, say so, and have plan->others other ones wait for it, until the process is ended.
 */
int one_lock(const struct plan *plan);

/* ---- The waiters of one process: they think, want, hold and release -------------------------- */

enum rival_state { RIVAL_THINKS, RIVAL_WANTS, RIVAL_HOLDS, RIVAL_LEAVES };

struct rival {
	enum rival_state state;
	uint64_t asked_ns;
	uint64_t alarm_ns; /* UINT64_MAX: none. */
};

struct rivals {
	const struct contend_part *part;
	struct contend_shared *shared;
	struct contend_process *own;
	struct rival *all; /* The last one has the alarm for the end. */
	int clock; /* Readable when an alarm is due: finer than the milliseconds of libuv. */
	uint64_t clock_ns; /* When it will be. */
	unsigned seed;
	uint64_t until_ns;
	bool over; /* No waiter wants it any more. */
	void *owner;
	void (*want)(void *owner, uint32_t who);  /* Ask for it. */
	void (*again)(void *owner, uint32_t who); /* The alarm of a waiter that wants it, if any. */
	void (*leave)(void *owner, uint32_t who); /* Release it. */
	void (*stop)(void *owner, uint32_t who);  /* It is no longer wanted. */
};

void rivals_open(struct rivals *rivals, struct contend_shared *shared,
		 const struct contend_part *part);
void rivals_close(struct rivals *rivals);

/** Say that this process is ready, wait for all others, and let the waiters think. */
void rivals_begin(struct rivals *rivals);

/** Do what is due. */
void rivals_ring(struct rivals *rivals);

/** Wake @who at this moment (CLOCK_MONOTONIC), in place of an earlier wish. */
void rivals_wake(struct rivals *rivals, uint32_t who, uint64_t at_ns);

/** @who holds it now; or does not hold or want it any more, and thinks. */
void rivals_granted(struct rivals *rivals, uint32_t who);
void rivals_left(struct rivals *rivals, uint32_t who);
void rivals_gave_up(struct rivals *rivals, uint32_t who);

void rivals_failed(struct rivals *rivals, const char *step, const char *why);

/** All is over, and no waiter has anything to do with it any more. */
bool rivals_are_done(const struct rivals *rivals);

/** Evenly drawn. */
uint64_t rivals_draw(struct rivals *rivals, uint64_t low, uint64_t high);

#endif
