/* contend.h - many waiters in several processes that want one resource: what they share and leave
 * behind, and what each process does, however it asks for the lock. */
#ifndef BENCH_CONTEND_H
#define BENCH_CONTEND_H

#include <stdatomic.h>

#include "histogram.h"
#include "workload.h"

/* Of one process. */
struct contend_process {
	struct histogram wait;
	struct histogram handover;
	uint64_t held_ns;     /* Of all its waiters, during the measurement. */
	uint64_t wait_max_ns; /* Includes the ramp-up, and waits that never succeeded. */
	uint64_t errors;
	char first_error[RUN_ERROR_MAX];
	char why[WHY_MAX];
};

struct contend_account {
	atomic_uint holders;
	atomic_ullong token; /* The fencing token of the last holder. */
};

/* Memory of all processes. */
struct contend_shared {
	atomic_uint ready;
	atomic_ullong begin_ns; /* 0: not all are ready. */
	/* The resource itself: it has room for one writer, all readers, or one holder per permit.
	 */
	atomic_uint inside;
	struct contend_account accounts[ACCOUNTS_MAX]; /* In its place, if the plan has accounts. */
	atomic_ullong overlaps;
	atomic_ullong stale_tokens;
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

/** Each for child_fork(): @shared is a contend_shared, @data a contend_part. */
bool contend_library(void *shared, void *data);
/** The library, with requests for some of several accounts. */
bool contend_accounts(void *shared, void *data);
/** Bare sockets: SET to all nodes every 5 ms, half more or less, undone without a quorum. */
bool contend_polling(void *shared, void *data);

/** Play it in all its processes, and print what came of it. Returns what to exit with. */
int contend(const struct plan *plan, bool (*play)(void *shared, void *data));

/** Hold a lock, say so, and have plan->others other ones wait for it, until the process is ended.
 */
int hold_with_waiters(const struct plan *plan);

/* ---- The waiters of one process: they think, want, hold and release -------------------------- */

enum waiter_state { WAITER_THINKS, WAITER_WANTS, WAITER_HOLDS, WAITER_LEAVES };

struct waiter {
	enum waiter_state state;
	uint64_t asked_ns;
	uint64_t granted_ns;
	uint64_t alarm_ns; /* UINT64_MAX: none. */
};

struct waiters {
	const struct contend_part *part;
	struct contend_shared *shared;
	struct contend_process *own;
	struct waiter *all; /* The last one has the alarm for the end. */
	int clock; /* Readable when an alarm is due: finer than the milliseconds of libuv. */
	uint64_t clock_ns; /* When it will be. */
	unsigned seed;
	uint64_t from_ns; /* When the measurement begins. */
	uint64_t until_ns;
	bool over; /* No waiter wants it any more. */
	void *owner;
	void (*want)(void *owner, uint32_t who);  /* Ask for it. */
	void (*again)(void *owner, uint32_t who); /* The alarm of a waiter that wants it, if any. */
	void (*leave)(void *owner, uint32_t who); /* Release it. */
	void (*stop)(void *owner, uint32_t who);  /* It is no longer wanted. */
};

void waiters_open(struct waiters *waiters, struct contend_shared *shared,
		  const struct contend_part *part);
void waiters_close(struct waiters *waiters);

/** Say that this process is ready, wait for all others, and let the waiters think. */
void waiters_begin(struct waiters *waiters);

/** Do what is due. */
void waiters_ring(struct waiters *waiters);

/** Wake @who at this moment (CLOCK_MONOTONIC), in place of an earlier wish. */
void waiters_wake(struct waiters *waiters, uint32_t who, uint64_t at_ns);

/** @who holds it now; or does not hold or want it any more, and thinks. */
void waiters_granted(struct waiters *waiters, uint32_t who);
void waiters_left(struct waiters *waiters, uint32_t who);
void waiters_gave_up(struct waiters *waiters, uint32_t who);

void waiters_failed(struct waiters *waiters, const char *step, const char *why);

/** All is over, and no waiter has anything to do with it any more. */
bool waiters_are_done(const struct waiters *waiters);

/** Evenly drawn. */
uint64_t waiters_draw(struct waiters *waiters, uint64_t low, uint64_t high);

/* ---- Waiters that use the library ------------------------------------------------------------ */

struct session;

/** Begin, and run the session's loop until the waiters are done. */
void contend_run(struct waiters *waiters, struct session *session);

/** To be called after a waiter has left or given up. */
void contend_stop_if_done(const struct waiters *waiters, struct session *session);

#endif
