/* semaphore.h - the state of a semaphore. semaphore.c owns it; blocking/ and wasm/ use it, too. */
#ifndef RLK_LOCK_SEMAPHORE_H
#define RLK_LOCK_SEMAPHORE_H

#include <redlock/semaphore.h>
#include <stdatomic.h>

enum rlk_permit_state {
	RLK_PERMIT_IDLE,
	RLK_PERMIT_ASKED,   /* The acquire waits for this slot. */
	RLK_PERMIT_HELD,    /* The permit. */
	RLK_PERMIT_LEAVING, /* Not wanted any more, but a callback of its lock is due. */
	RLK_PERMIT_AWAITED  /* Leaving, but wanted again: that callback asks for it. */
};

/* A slot: one lock, for as long as the handle lives. */
struct rlk_permit {
	struct redlock_semaphore *semaphore;
	struct redlock_lock *lock;
	enum rlk_permit_state state;
};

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

	/* The acquire under way; see the drawing in semaphore.c. */
	bool canceled; /* Its callback is still due. */
	bool in_queue;
	unsigned first;		    /* The slot that is asked first. */
	unsigned tried;		    /* How many were asked, from there on. */
	unsigned asked;		    /* Those of them that have not answered. */
	int worst;		    /* The refusal to report. */
	struct rlk_permit *witness; /* The slot that it came from. */
	uint32_t attempts;
	uint64_t asked_us, deadline_us;

	struct redlock_mutex *mutex; /* The mutex that it belongs to, or NULL. */
	const char *resource;	     /* Behind the permits. */
	size_t resource_len;
	unsigned count;
	struct rlk_permit permits[];
};

/* The lock of the permit that is held, or NULL. */
static inline struct redlock_lock *rlk_permit_lock(const struct redlock_semaphore *semaphore)
{
	int held = semaphore == NULL ? -1 : atomic_load(&semaphore->held);

	return held < 0 ? NULL : semaphore->permits[held].lock;
}

#endif
