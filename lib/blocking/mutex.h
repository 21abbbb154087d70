/* mutex.h - a mutex, as the files that make it and use it see it.
 *
 * Calls go down: mutex.c and mutex_start.c, threads.c, mutex_new.c, mutex_run.c, mutex_data.c and
 * abandon.c, mutex_end.c, mutex_order.c. */
#ifndef RLK_MUTEX_H
#define RLK_MUTEX_H

#include <assert.h>
#include <redlock/blocking.h>
#include <stdatomic.h>

#include "../client/lock_handle.h"
#include "../lock/semaphore.h"
#include "call.h"

struct rlk_pattern;

struct redlock_mutex {
	struct redlock_blocking *client;
	_Atomic unsigned users;	   /* The program, and each operation that has been begun. */
	_Atomic unsigned releases; /* Those of them that release it. */
	bool calls_back;	   /* The program has given it callbacks. */
	_Atomic bool gone;	   /* The program must not use it any more. */

	/* Its first and its last call, if no thread waits for them. */
	struct rlk_call entering, ending;
	bool entered;  /* The first is over. Only the client's thread may ask. */
	bool detaches; /* The last leaves the lease as it is. */
	bool ended;    /* Freed: what is begun later is cancelled. */

	/* One of these; or neither, if each thread has a mutex of its own behind this one. */
	struct redlock_lock *lock;
	struct redlock_semaphore *semaphore;

	/* Of the last lease. Only the thread that acquired it may ask for the owner token. */
	_Atomic uint64_t fence;
	size_t token_len;
	char token[REDLOCK_TOKEN_MAX + 1];

	/* The program's callbacks: the mutex puts its own in between. */
	bool detached;
	redlock_lock_cb on_at_risk, on_lost;
	redlock_semaphore_cb on_permit_at_risk, on_permit_lost;
	struct rlk_watch *watches; /* Operations that wait for the end of the lease. */
	bool risk_unreported;	   /* on_at_risk came while none of them waited for it. */
	bool taken;		   /* It ended with REDLOCK_ELOST, and is not unlocked yet. */

	/* See mutex_order.c. */
	bool releasing;		       /* A release is under way. */
	struct rlk_call *postponed;    /* Operations that begin when it is over, oldest first. */
	_Atomic unsigned adoption;     /* Odd: one has begun, and is not reported yet. */
	_Atomic bool revoked_by_close; /* It was revoked because the client closes. */

	struct redlock_mutex *whole; /* The program's handle: this, or that of all threads. */

	/* The option per_thread: how to make one for the next thread; NULL without it. */
	struct rlk_pattern *pattern;
	_Atomic(struct redlock_mutex *) next; /* Those of its threads. */
	_Atomic uintptr_t thread;	      /* Which thread uses it. 0: none. */
	bool noted;			      /* That thread knows it: see abandon.c. */
	struct redlock_mutex *held_before;    /* By the same thread. */
	struct rlk_call abandoning;
};

/* Catches a second free, as long as the freed memory is not reused. */
#define RLK_EXPECT_MUTEX(mutex)                                                                    \
	assert(((mutex) == NULL || !(mutex)->gone) && "this mutex was freed before")

/* Of one that is not for each thread: is its lease valid at this moment? */
static inline bool rlk_mutex_is_valid(const struct redlock_mutex *mutex)
{
	return mutex->lock != NULL ? redlock_lock_held(mutex->lock)
				   : redlock_semaphore_held(mutex->semaphore);
}

/* The core of its lock, or of the permit that it holds. NULL: it holds no permit. */
static inline const struct rlk_lock *rlk_mutex_core(const struct redlock_mutex *mutex)
{
	const struct redlock_lock *lock =
		mutex->lock != NULL ? mutex->lock : rlk_permit_lock(mutex->semaphore);

	return lock == NULL ? NULL : &lock->core;
}

/* Has the lease ended, and on_lost is still to come? */
static inline bool rlk_mutex_loss_is_due(const struct redlock_mutex *mutex)
{
	const struct rlk_lock *core = rlk_mutex_core(mutex);

	return core != NULL && ((core->events | core->delivered) & 1U << RLK_LOST) != 0;
}

/* One operation. */
struct rlk_operation {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	uint64_t wait_ms;
	struct redlock_error *error; /* Or NULL. */
	bool cancellable;	     /* It locks or extends. */
	bool adopts;		     /* It extends a lease that the mutex does not hold. */
	unsigned adoption;	     /* Of the mutex, if this success would report it; else 0. */
};

/* mutex_new.c */

/* mutex_end.c */
/* Its memory stays until nothing refers to it any more. */
void rlk_mutex_drop(struct redlock_mutex *mutex);
/* The program has let go of what one thread uses: redlock_mutex_detach(), or free it. Returns
 * whether the client keeps it. */
bool rlk_mutex_end(struct redlock_mutex *mutex, bool detach);

/* Waits until the lease is at risk, or over. */
struct rlk_watch {
	struct rlk_watch *next;
	bool until_at_risk;
	void (*over)(struct rlk_watch *watch, int status);
};
/* On the client's thread. Without a lease, the watch is over at once. */
void rlk_mutex_watch(struct redlock_mutex *mutex, struct rlk_watch *watch);
/* Put the callbacks of the mutex in front of the program's. Once, when it is made. */
void rlk_mutex_listen(struct redlock_mutex *mutex);
/* The program has released or left the lease, or asks for another one. */
void rlk_mutex_forget_lease(struct redlock_mutex *mutex);
/* If the program has not learned that the mutex has adopted a lease, leave that lease. Returns
 * whether there was one. */
bool rlk_mutex_leave_unreported(struct redlock_mutex *mutex);
/* The same for all mutexes of a client that is about to close. */
void rlk_mutexes_leave_unreported(struct redlock_client *client);

/* mutex_order.c */
/* Returns true if @operation cannot begin yet. It is then run again later. */
bool rlk_mutex_postpone(struct rlk_operation *operation);
/* Remove the postponed operations from the mutex, for rlk_calls_run_all(). */
struct rlk_call *rlk_mutex_take_postponed(struct redlock_mutex *mutex);
/* Returns whether any could be cancelled. */
bool rlk_mutex_cancel_postponed(struct redlock_mutex *mutex);
/* @operation has begun to extend the lease: set its member adoption. */
void rlk_adoption_note(struct rlk_operation *operation);
/* Its success is about to reach the program. Returns 0, or the status to report instead. Any thread
 * may call this. */
int rlk_adoption_report(const struct rlk_operation *operation);
/* From now on, no operation reports the adoption as a success. False: there is none, or one has. */
bool rlk_adoption_revoke(struct redlock_mutex *mutex);

/* threads.c */
/* What this thread uses: the mutex itself, or its own one behind it. NULL: none yet. */
struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex);
/* The same, but give it one if it has none. */
int rlk_thread_enter(struct redlock_mutex **own, struct redlock_mutex *mutex,
		     struct redlock_error *error);
/* This thread has done with it. */
void rlk_thread_leave(struct redlock_mutex *own);

/* mutex_data.c */
/* An error in words, which names the lock. */
void rlk_mutex_explain(const struct redlock_mutex *mutex, struct redlock_error *error, int status,
		       const struct redlock_report *report);

#endif
