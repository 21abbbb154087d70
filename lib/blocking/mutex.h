/* mutex.h - struct redlock_mutex: a lock or a permit that any thread may use.
 *
 * A mutex has three jobs. Each has one file, and one part of the struct that only this file writes.
 * Calls go down the list.
 *
 *   mutex_life_cycle.c   life      creates, frees and detaches a mutex
 *   mutex.c              ops       locks, extends and unlocks it, and follows its lease
 *   mutex_per_thread.c   threads   gives each thread its own mutex behind a shared handle
 *
 * A mutex has no pthread mutex of its own. Instead, each member belongs to one thread at a time:
 *
 *   life      belongs to the thread that creates or frees the mutex, until a call (call.h) passes
 *             it to the client's thread. After that thread has ended, client->guard protects it.
 *   ops       belongs to the client's thread.
 *   threads   belongs to the thread that has claimed the mutex.
 *
 * Any thread may read the atomic members, and those that do not change after the creation. */
#ifndef RLK_BLOCKING_MUTEX_H
#define RLK_BLOCKING_MUTEX_H

#include <assert.h>
#include <redlock/blocking.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "../client/lock_handle.h"
#include "../lock/handle.h"
#include "call.h"

/* The states of a mutex.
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

struct rlk_mutex_life {
	_Atomic int state;  /* enum rlk_mutex_state */
	bool registered;    /* The client knows the lock. Only the client's thread may read this. */
	bool has_callbacks; /* The program has set on_at_risk, on_lost or on_waiting. */
	bool has_scope;	    /* The option scope is set, and the mutex is not detached. */
	bool renews;	    /* Its leases are renewed automatically. */
	redlock_lock_cb on_at_risk, on_lost;	  /* The program's callbacks. */
	struct rlk_call register_call, free_call; /* Used if the calling thread does not wait. */
};

struct rlk_mutex_ops {
	/* Operations in progress. */
	struct rlk_call *postponed; /* Those that cannot begin yet, oldest first. */
	struct rlk_call *watches;   /* Those that wait until the lease is at risk or lost. */
	_Atomic unsigned releases;  /* The number of started unlocks. Any thread changes it. */
	bool releasing;		    /* The lock is carrying out a release. */

	/* The lock has reported a lease, so it owes on_lost unless the lease is given up. A lease
	 * that is granted but not reported yet does not count, because it can end silently. */
	_Atomic bool has_lease;

	/* What the lock has reported of the last lease. */
	bool risk_unreported; /* on_at_risk was called while no watch was waiting for it. */
	bool loss_untold;     /* No operation that ends the lease has returned its loss yet. */
	_Atomic int loss;     /* The status of on_lost, or 0. */
	char *risk_text, *loss_text; /* The explanations of on_at_risk and on_lost, or NULL. */

	/* The adoption of another process's lease. */
	_Atomic unsigned adoption;     /* Odd until it is reported, which any thread may do. */
	_Atomic bool revoked_by_close; /* Closing the client has revoked it. */

	/* The tokens of the last lease. The thread that acquired it may read them. */
	_Atomic uint64_t fence;
	_Atomic int token_state; /* enum token_state. That thread changes it too. */
	size_t token_len;
	char token[REDLOCK_TOKEN_MAX + 1];
};

/* All zero without the option per_thread. */
struct rlk_mutex_threads {
	struct redlock_mutex *handle;	      /* The shared handle that this mutex is behind. */
	_Atomic(struct redlock_mutex *) next; /* The list of mutexes behind the shared handle. */
	_Atomic uintptr_t thread;	      /* The thread that has claimed this mutex, or 0. */
	struct redlock_mutex *next_claimed;   /* The list of that thread's mutexes. */
	struct rlk_call abandon_call;
};

struct redlock_mutex {
	struct redlock_blocking *client;
	struct redlock_lock *lock; /* NULL in a shared handle. */
	_Atomic unsigned refs;	   /* Held by the program, started operations and a thread. */
	struct rlk_mutex_life life;
	struct rlk_mutex_ops ops;
	struct rlk_mutex_threads threads;
};

/* Catches a second free, as long as the freed memory is not reused. */
#define RLK_EXPECT_MUTEX(mutex)                                                                    \
	assert(((mutex) == NULL || (mutex)->life.state == RLK_MUTEX_IN_USE) &&                     \
	       "this mutex was already freed")

static inline bool rlk_mutex_is_shared_handle(const struct redlock_mutex *mutex)
{
	return mutex->lock == NULL;
}

/* Returns the core of rlk_lock_current(), or NULL. */
static inline struct rlk_lock *rlk_mutex_core(const struct redlock_mutex *mutex)
{
	struct redlock_lock *lock = rlk_lock_current(mutex->lock);

	return lock == NULL ? NULL : &lock->core;
}

/* Drop a reference. The memory of the mutex is freed with the last one. */
static inline void rlk_mutex_drop(struct redlock_mutex *mutex)
{
	struct redlock_blocking *client = mutex->client;

	if (atomic_fetch_sub(&mutex->refs, 1) == 1) {
		free(mutex->ops.risk_text);
		free(mutex->ops.loss_text);
		free(mutex);
		rlk_blocking_drop_announced(client);
	}
}

/* ---- mutex.c, on any thread ------------------------------------------------------------------ */

/* Returns true if on_lost is certain to follow. That excludes an unreported adoption, and a lease
 * that a started operation is about to release. */
bool rlk_mutex_expects_loss(const struct redlock_mutex *mutex);
/* Returns true if there is a lease, or a loss, that the program has not put an end to. */
bool rlk_mutex_is_still_locked(const struct redlock_mutex *mutex);

/* ---- mutex.c, on the client's thread --------------------------------------------------------- */

/* Record what on_at_risk or on_lost reports, and continue the operations that wait for it. */
void rlk_mutex_note_risk(struct redlock_mutex *mutex, int status,
			 const struct redlock_report *report);
void rlk_mutex_note_loss(struct redlock_mutex *mutex, int status,
			 const struct redlock_report *report);
/* Give up an adoption that has not been reported to the program, without deleting its keys. Returns
 * true if there was one. */
bool rlk_mutex_revoke_adoption(struct redlock_mutex *mutex);
/* Revoke an unreported adoption with REDLOCK_ECLOSED, because the client is about to be closed. */
void rlk_mutex_before_close(struct redlock_mutex *mutex);
/* Cancel the watches and end the scope, because the mutex is about to be freed. Returns true if
 * that has begun a release, which frees the lock when it completes. */
bool rlk_mutex_before_free(struct redlock_mutex *mutex);
/* Run the postponed operations. If the mutex is freed, they fail. */
void rlk_mutex_run_postponed(struct redlock_mutex *mutex);

/* ---- mutex_per_thread.c ---------------------------------------------------------------------- */

/* Creates a mutex without the option per_thread. */
typedef int rlk_mutex_new_fn(struct redlock_mutex **out, struct redlock_blocking *client,
			     const struct redlock_resource *resources, size_t count,
			     const struct redlock_lock_options *options);

/* Returns a shared handle with @first behind it, or NULL if out of memory. The handle gets further
 * mutexes from @create. It is one block of memory, for free(). */
struct redlock_mutex *rlk_shared_handle_new(struct redlock_mutex *first, rlk_mutex_new_fn *create,
					    const struct redlock_resource *resources, size_t count,
					    const struct redlock_lock_options *options);
/* Returns the first mutex behind a shared handle, or else @mutex itself, which may be NULL. The
 * others follow through threads.next. */
struct redlock_mutex *rlk_mutex_first(const struct redlock_mutex *mutex);
/* Returns the mutex that this thread has claimed behind a shared handle, if any. Returns any other
 * @mutex itself. */
struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex);
/* Claim a mutex behind @handle for this thread, which has none. */
int rlk_thread_claim(struct redlock_mutex **own, struct redlock_mutex *handle,
		     struct redlock_error *error);
/* Give up this thread's claim on @own, so that another thread may reuse it. */
void rlk_thread_unclaim(struct redlock_mutex *own);
/* Before @own is freed: if this thread has claimed it, drop the thread's reference. Otherwise the
 * memory would remain allocated until the thread exits. */
void rlk_thread_forget(struct redlock_mutex *own);

#endif
