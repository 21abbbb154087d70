/* mutex.h - the state of a mutex, and what its files share.
 *
 * Calls go down this list:
 *
 *   mutex.c              the operations and the getters
 *   mutex_per_thread.c   finds the calling thread's own mutex
 *   mutex_new.c          creates mutexes
 *   mutex_free.c         frees and detaches them
 *   mutex_thread_exit.c  stops renewing when a thread exits
 *   mutex_lease_end.c    follows the lease until it ends
 *   mutex_postpone.c     postpones operations that overlap */
#ifndef RLK_BLOCKING_MUTEX_H
#define RLK_BLOCKING_MUTEX_H

#include <assert.h>
#include <pthread.h>
#include <redlock/blocking.h>
#include <stdatomic.h>

#include "../client/lock_handle.h"
#include "../lock/semaphore.h"
#include "call.h"

struct rlk_pattern;

/* The state of a mutex's copy of the owner token. A thread may read the copy while the client's
 * thread releases the lease. Each changes this state atomically, so either the release learns of
 * the read, or the reader gets no token. */
enum rlk_token_state {
	RLK_TOKEN_SEALED, /* There is no copy yet, or the next waiter may have inherited it. */
	RLK_TOKEN_UNREAD,
	RLK_TOKEN_READ
};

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
	_Atomic int token_state; /* enum rlk_token_state */
	size_t token_len;
	char token[REDLOCK_TOKEN_MAX + 1];

	/* The program's callbacks: the mutex puts its own in between. */
	bool detached;
	redlock_lock_cb on_at_risk, on_lost;
	redlock_semaphore_cb on_permit_at_risk, on_permit_lost;
	struct rlk_watch *watches; /* Operations that wait for the end of the lease. */
	bool risk_unreported;	   /* on_at_risk came while none of them waited for it. */
	bool taken;		   /* It ended with REDLOCK_ELOST, and is not unlocked yet. */

	/* See mutex_postpone.c. */
	bool releasing;		       /* A release is under way. */
	struct rlk_call *postponed;    /* Operations that begin when it is over, oldest first. */
	_Atomic unsigned adoption;     /* Odd: one has begun, and is not reported yet. */
	_Atomic bool revoked_by_close; /* It was revoked because the client closes. */

	struct redlock_mutex *whole; /* The program's handle: this, or that of all threads. */

	/* The option per_thread: how to make one for the next thread; NULL without it. */
	struct rlk_pattern *pattern;
	_Atomic(struct redlock_mutex *) next; /* Those of its threads. */
	_Atomic uintptr_t thread;	      /* Which thread uses it. 0: none. */
	bool noted;			   /* It is in that thread's list: mutex_thread_exit.c. */
	struct redlock_mutex *held_before; /* By the same thread. */
	struct rlk_call abandoning;
};

/* Catches a second free, as long as the freed memory is not reused. */
#define RLK_EXPECT_MUTEX(mutex)                                                                    \
	assert(((mutex) == NULL || !(mutex)->gone) && "this mutex was already freed")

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

/* Waits until the lease is at risk, or over. */
struct rlk_watch {
	struct rlk_watch *next;
	bool until_at_risk;
	void (*over)(struct rlk_watch *watch, int status);
};

/* ---- mutex_per_thread.c ---------------------------------------------------------------------- */

/* The calling thread, as the member thread stores it. */
static inline uintptr_t rlk_thread_id(void)
{
	return (uintptr_t)pthread_self();
}

/* The mutex that this thread uses: @mutex itself or, with per_thread, its own one behind it. NULL
 * if it has none. */
struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex);
/* Set *@own to rlk_thread_mutex(), after giving this thread a mutex if it has none. */
int rlk_thread_enter(struct redlock_mutex **own, struct redlock_mutex *mutex,
		     struct redlock_error *error);
/* This thread is done with @own, so another one may reuse it. */
void rlk_thread_leave(struct redlock_mutex *own);

/* ---- mutex_new.c ----------------------------------------------------------------------------- */

/* Create the mutex of another thread for @mutex, which has the option per_thread. */
int rlk_mutex_new_like(struct redlock_mutex **out, const struct redlock_mutex *mutex,
		       struct redlock_error *error);

/* ---- mutex_free.c ---------------------------------------------------------------------------- */

/* Free or @detach a single mutex, not a per_thread handle. Returns whether the client keeps it. */
bool rlk_mutex_end(struct redlock_mutex *mutex, bool detach);

/* ---- mutex_thread_exit.c --------------------------------------------------------------------- */

/* Start to watch for threads that exit with a mutex. Only the first call has an effect. */
void rlk_threads_watch(void);
/* Add @own to the list of this thread, which has locked it or tries to. If that sets own->noted,
 * the list has a reference to the mutex. */
void rlk_thread_note(struct redlock_mutex *own);
/* Remove @own from the list of this thread. The caller must drop the list's reference. */
void rlk_thread_forget(struct redlock_mutex *own);

/* ---- mutex_lease_end.c ----------------------------------------------------------------------- */

/* Drop a reference. The memory of the mutex is freed with the last one. */
void rlk_mutex_drop(struct redlock_mutex *mutex);
/* Neither the program nor the library needs the mutex any more: drop the program's reference. */
void rlk_mutex_let_go(struct redlock_mutex *mutex);
/* Add a watch, on the client's thread. Without a lease, it is over at once. */
void rlk_mutex_watch(struct redlock_mutex *mutex, struct rlk_watch *watch);
/* Put the callbacks of the mutex in front of the program's. Once, when it is made. */
void rlk_mutex_listen(struct redlock_mutex *mutex);
/* The program has released or left the lease, or asks for another one. */
void rlk_mutex_forget_lease(struct redlock_mutex *mutex);
/* If the program has not learned that the mutex has adopted a lease, leave that lease. Returns
 * whether there was one. */
bool rlk_mutex_leave_unreported(struct redlock_mutex *mutex);
/* Call rlk_mutex_leave_unreported() for all mutexes of a client that is about to close. */
void rlk_mutexes_leave_unreported(struct redlock_client *client);
/* On the client's thread: free the lock or semaphore, which releases its lease. With @detach, a
 * lease that is held is kept instead: then this returns true, and the mutex stays until the lease
 * is over. */
bool rlk_mutex_end_lease(struct redlock_mutex *mutex, bool detach);
/* Only free the lock or semaphore of the mutex @data. For rlk_blocking_alone(). */
void rlk_mutex_free_lease(void *data);

/* ---- mutex_postpone.c ------------------------------------------------------------------------ */

/* Has the lease ended, and on_lost is still to come? */
bool rlk_mutex_loss_is_due(const struct redlock_mutex *mutex);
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

#endif
