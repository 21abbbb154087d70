/* mutex.h - the state of a mutex, and what its files share.
 *
 * Calls go down this list:
 *
 *   mutex_life_cycle.c   creates, frees and detaches mutexes
 *   mutex.c              the operations, the lease and the getters
 *   mutex_per_thread.c   finds the calling thread's own mutex */
#ifndef RLK_BLOCKING_MUTEX_H
#define RLK_BLOCKING_MUTEX_H

#include <assert.h>
#include <pthread.h>
#include <redlock/blocking.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "../client/lock_handle.h"
#include "../lock/handle.h"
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

/* The life cycle of a mutex.
 *
 *             redlock_mutex_free()
 *   IN_USE ---------------------------> FREEING ------------------------.
 *      |                                   ^                            |
 *      |                                   | no lease to keep           |
 *      |      redlock_mutex_detach()       |      no lease by now       v
 *      `------------------------------> DETACHING ------------------> FREED
 *                                          |                            ^
 *                                          `------> DETACHED -----------'
 *                                                               on_lost
 *
 * The calling thread sets FREEING or DETACHING, and then passes the mutex to the client's thread,
 * which sets DETACHED and FREED. If the client is closed, the calling thread sets FREED itself. A
 * mutex that was never registered and the shared handle of per_thread are deallocated at once. */
enum rlk_mutex_state {
	RLK_MUTEX_IN_USE,    /* The only state in which the program may use it. */
	RLK_MUTEX_FREEING,   /* Operations that were started earlier still run. */
	RLK_MUTEX_DETACHING, /* Like FREEING, but a lease will not be released. */
	RLK_MUTEX_DETACHED,  /* The client keeps it until the lease expires or is lost. */
	RLK_MUTEX_FREED	     /* The lock is freed. The last reference deallocates the mutex. */
};

struct redlock_mutex {
	struct redlock_blocking *client;
	struct redlock_lock *lock; /* NULL in the shared handle of per_thread. */
	_Atomic int state;	   /* enum rlk_mutex_state */
	_Atomic unsigned refs;	   /* Held by the program, operations and a thread's list. */
	_Atomic unsigned releases; /* The number of started operations that unlock it. */

	/* The calls that register and free the mutex, if the calling thread does not wait for
	 * them. */
	struct rlk_call register_call, free_call;
	bool registered; /* The client knows the lock. Only the client's thread may read this. */

	/* The tokens of the last lease. Only the thread that acquired it may read token. */
	_Atomic uint64_t fence;
	_Atomic int token_state; /* enum rlk_token_state */
	size_t token_len;
	char token[REDLOCK_TOKEN_MAX + 1];

	/* The lock has reported a lease, so it owes on_lost unless the lease is given up. A lease
	 * that is granted but not reported yet does not count, because it can end silently. */
	_Atomic bool has_lease;

	/* See mutex.c. */
	bool has_callbacks; /* The program has set on_at_risk, on_lost or on_waiting. */
	redlock_lock_cb on_at_risk, on_lost; /* The program's callbacks. */
	struct rlk_watch *watches;
	bool risk_unreported; /* on_at_risk was called while no watch was waiting for it. */
	char *risk_text;      /* The explanation of the last on_at_risk, or NULL. */
	_Atomic int loss;     /* The status of on_lost for the last lease, or 0. */
	char *loss_text;      /* Its explanation, or NULL. */
	bool has_scope;	      /* The option scope is set. */
	bool renews;	      /* Its leases are renewed automatically. */
	bool loss_untold;     /* No operation that ends the lease has returned that loss yet. */

	/* See mutex.c. */
	bool releasing;		       /* A release is in progress. */
	struct rlk_call *postponed;    /* The postponed operations, oldest first. */
	_Atomic unsigned adoption;     /* Odd while an adoption has not been reported. */
	_Atomic bool revoked_by_close; /* Closing the client has revoked the adoption. */

	/* See mutex_per_thread.c. */
	struct redlock_mutex *handle;	      /* This mutex itself, or its shared handle. */
	struct rlk_pattern *pattern;	      /* Set only in the shared handle. */
	_Atomic(struct redlock_mutex *) next; /* The list of mutexes behind the shared handle. */
	_Atomic uintptr_t thread;	      /* The thread that has claimed this mutex, or 0. */
	bool listed;			      /* This mutex is in that thread's list. */
	struct redlock_mutex *next_held;      /* The next mutex in that list. */
	struct rlk_call abandon_call;
	/* In the shared handle: creates the mutex of another thread. */
	int (*new_like)(struct redlock_mutex **out, const struct redlock_mutex *mutex,
			struct redlock_error *error);
};

/* Catches a second free, as long as the freed memory is not reused. */
#define RLK_EXPECT_MUTEX(mutex)                                                                    \
	assert(((mutex) == NULL || (mutex)->state == RLK_MUTEX_IN_USE) &&                          \
	       "this mutex was already freed")

/* Returns the core of rlk_lock_current(), or NULL. */
static inline struct rlk_lock *rlk_mutex_core(const struct redlock_mutex *mutex)
{
	struct redlock_lock *lock = rlk_lock_current(mutex->lock);

	return lock == NULL ? NULL : &lock->core;
}

/* Returns true if the mutex is being detached, and on_lost is certain to free it later. That
 * excludes an unreported adoption, and a lease that an earlier operation is about to release. */
static inline bool rlk_mutex_may_keep_lease(const struct redlock_mutex *mutex)
{
	return mutex->state == RLK_MUTEX_DETACHING && mutex->has_lease &&
	       mutex->adoption % 2 == 0 && mutex->releases == 0;
}

/* Drop a reference. The memory of the mutex is freed with the last one. */
static inline void rlk_mutex_drop(struct redlock_mutex *mutex)
{
	struct redlock_blocking *client = mutex->client;

	if (atomic_fetch_sub(&mutex->refs, 1) == 1) {
		free(mutex->risk_text);
		free(mutex->loss_text);
		free(mutex);
		rlk_blocking_drop_announced(client);
	}
}

/* An operation on a mutex, such as locking it. */
struct rlk_operation {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	uint64_t wait_ms;
	struct redlock_error *error; /* May be NULL. */
	uintptr_t thread;	     /* The thread that asks for it. */
	bool gives_up;		     /* It would have ended the lease, if there had been one. */
	bool warns;		     /* Its caller may be unable to return a loss. */
	bool cancellable;	     /* The operation locks or extends. */
	bool adopts;		     /* It extends a lease that the mutex does not hold. */
	unsigned adoption;	     /* The adoption that its success would report, or 0. */
};

/* An operation that waits until the lease is at risk, or no longer held. */
struct rlk_watch {
	struct rlk_watch *next;
	bool until_at_risk;
	void (*done)(struct rlk_watch *watch, int status);
};

/* ---- mutex_per_thread.c ---------------------------------------------------------------------- */

/* Returns the ID of the calling thread. */
static inline uintptr_t rlk_thread_id(void)
{
	return (uintptr_t)pthread_self();
}

/* Returns @mutex itself or, with per_thread, the mutex that this thread has claimed, if any. */
struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex);
/* Set *@own to rlk_thread_mutex(), after claiming a mutex if this thread has none. */
int rlk_thread_claim(struct redlock_mutex **own, struct redlock_mutex *mutex,
		     struct redlock_error *error);
/* Give up this thread's claim on @own, so that another thread may reuse it. */
void rlk_thread_unclaim(struct redlock_mutex *own);

/* ---- mutex_life_cycle.c ---------------------------------------------------------------------- */

/* Free or @detach a mutex that is not a shared handle. Returns true if it keeps its lease. */
bool rlk_mutex_free_one(struct redlock_mutex *mutex, bool detach);

/* Start to watch for threads that exit with a mutex. Only the first call has an effect. */
void rlk_threads_watch(void);
/* Add @own to the list of this thread, which has locked it or tries to. If that sets own->listed,
 * the list has a reference to the mutex. */
void rlk_thread_list(struct redlock_mutex *own);
/* Remove @own from the list of this thread. The caller must drop the list's reference. */
void rlk_thread_unlist(struct redlock_mutex *own);

/* ---- mutex.c --------------------------------------------------------------------------------- */

/* Drop the program's reference, after the lock has been freed. */
void rlk_mutex_drop_handle(struct redlock_mutex *mutex);
/* Add a watch, on the client's thread. If there is no lease, it completes immediately. */
void rlk_mutex_watch(struct redlock_mutex *mutex, struct rlk_watch *watch);
/* Link a new mutex to its lock, and intercept on_at_risk and on_lost. */
void rlk_mutex_listen(struct redlock_mutex *mutex);
/* Reset what is known of the lease, because the program has given it up or wants a new one. */
void rlk_mutex_forget_lease(struct redlock_mutex *mutex);
/* Give up an adoption that has not been reported to the program, without deleting its keys. Returns
 * true if there was one. */
bool rlk_mutex_revoke_adoption(struct redlock_mutex *mutex);
/* Prepare the mutexes of a client that @thread is about to close: revoke their adoptions, and do
 * not let the client wait for a scope of that thread. */
void rlk_mutexes_before_close(struct redlock_client *client, uintptr_t thread);
/* Treat all locks of a client as bare ones, because their scopes will never run again. */
void rlk_mutexes_end_scopes(struct redlock_client *client);
/* Before a release: allow no more reads of the token, and report any earlier one to the core.
 * Returns the previous state. */
int rlk_mutex_seal_token(struct redlock_mutex *mutex);
/* Warn if the lease of a scope has expired or was lost, and the program has not been told. */
void rlk_mutex_warn_of_loss(struct redlock_mutex *mutex);
/* On the client's thread: move a DETACHING mutex that keeps a lease to DETACHED, and return true.
 * Move any other mutex to FREED, which releases its lease. */
bool rlk_mutex_finish_free(struct redlock_mutex *mutex);
/* Free the lock of the mutex @data and set FREED. The signature suits rlk_blocking_alone(). */
void rlk_mutex_free_lock(void *data);

/* Returns true if @operation cannot begin yet. It is then run again later. */
bool rlk_mutex_postpone(struct rlk_operation *operation);
/* Remove the postponed operations from the mutex, for rlk_calls_run_all(). */
struct rlk_call *rlk_mutex_pop_postponed(struct redlock_mutex *mutex);
/* Cancel the postponed operations that lock or extend. Returns true if there were any. */
bool rlk_mutex_cancel_postponed(struct redlock_mutex *mutex);
/* Set operation->adoption, after @operation has started to extend the lease. */
void rlk_adoption_track(struct rlk_operation *operation);
/* Call this, on any thread, just before the success of @operation reaches the program. Returns 0,
 * or the error to report instead because the adoption was revoked. */
int rlk_adoption_report(const struct rlk_operation *operation);
/* Prevent the adoption from being reported as a success. Returns false if none is unreported. */
bool rlk_adoption_revoke(struct redlock_mutex *mutex);

#endif
