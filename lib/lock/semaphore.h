/* semaphore.h - the state of a semaphore. semaphore.c owns it; blocking/ and wasm/ use it, too. */
#ifndef RLK_LOCK_SEMAPHORE_H
#define RLK_LOCK_SEMAPHORE_H

#include <redlock/semaphore.h>
#include <stdatomic.h>

#include "../client/lock_handle.h"
#include "../core/slots.h"

struct rlk_permit_call {
	redlock_semaphore_cb cb; /* NULL: none is due. */
	void *data;
};

struct redlock_semaphore {
	struct redlock_client *client; /* There for as long as its locks are. */
	struct redlock_allocator allocator;
	struct rlk_permit_call acquire, extend, release, at_risk, lost, waiting;
	bool releasing;	  /* Maybe without a callback. */
	bool freed;	  /* The locks are gone, or about to; callbacks are due. */
	unsigned due;	  /* Callbacks of locks. */
	_Atomic int held; /* The slot of the permit, or -1. Read by any thread. */
	bool canceled;	  /* The acquire was canceled, and its callback is still due. */
	struct rlk_slots slots;

	struct redlock_mutex *mutex; /* The mutex that it belongs to, or NULL. */
	const char *resource;	     /* Behind the permits. */
	size_t resource_len;
	struct rlk_slot permits[];
};

/* The lock of the permit that is held, or NULL. */
static inline struct redlock_lock *rlk_permit_lock(const struct redlock_semaphore *semaphore)
{
	int held = semaphore == NULL ? -1 : atomic_load(&semaphore->held);

	return held < 0 ? NULL : rlk_lock_of(semaphore->permits[held].lock);
}

/* The lock whose state is reported while the semaphore waits. */
static inline struct redlock_lock *rlk_first_slot_lock(const struct redlock_semaphore *semaphore)
{
	return rlk_lock_of(semaphore->permits[semaphore->slots.first].lock);
}

#endif
