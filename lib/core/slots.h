/* slots.h - which slots of a semaphore to ask for, and when. */
#ifndef RLK_SLOTS_H
#define RLK_SLOTS_H

#include "lock.h"

enum rlk_slot_state {
	RLK_SLOT_IDLE,
	RLK_SLOT_ASKED,	  /* The acquire waits for this slot. */
	RLK_SLOT_HELD,	  /* The permit. */
	RLK_SLOT_LEAVING, /* Not wanted any more, but a callback of its lock is due. */
	RLK_SLOT_AWAITED  /* Leaving, but wanted again: that callback asks for it. */
};

/* One lock, for as long as the semaphore lives. */
struct rlk_slot {
	struct rlk_slots *slots;
	struct rlk_lock *lock;
	enum rlk_slot_state state;
};

/* The owner of the locks, which starts their operations and receives their callbacks. */
struct rlk_slots_user {
	/* Returns 0 or a REDLOCK_ error. */
	int (*acquire)(struct rlk_slot *slot, uint64_t wait_ms);
	void (*cancel)(struct rlk_slot *slot);
	/* The acquire is over. @slot is the permit, or the slot whose votes explain the failure. */
	void (*done)(struct rlk_slot *slot, int status);
};

struct rlk_slots {
	struct rlk_cluster *cluster;
	const struct rlk_slots_user *user;
	struct rlk_slot *slot;
	unsigned count;

	/* The acquire under way. */
	bool in_queue;
	unsigned first;		  /* The slot that is asked first. */
	unsigned tried;		  /* How many were asked, from there on. */
	unsigned asked;		  /* Those of them that have not answered. */
	int worst;		  /* The refusal to report. */
	struct rlk_slot *witness; /* The slot that it came from. */
	uint32_t attempts;
	uint64_t asked_us, deadline_us;
	unsigned joined;	/* How many queues the last step has joined... */
	uint64_t joined_us;	/* ...and when. */
	struct rlk_timer widen; /* The next step. */
};

/* @slot: a zeroed array of @count slots, whose locks the caller fills in. */
void rlk_slots_init(struct rlk_slots *slots, struct rlk_cluster *cluster,
		    const struct rlk_slots_user *user, struct rlk_slot *slot, unsigned count);
/* Returns 0, or the error with which the lock of the first slot refuses to begin. */
int rlk_slots_acquire(struct rlk_slots *slots, uint64_t wait_ms);
/* Abandon the acquire, if there is one. done() is not called. */
void rlk_slots_cancel(struct rlk_slots *slots);
/* The acquire of the slot's lock has ended. Returns false if it has won a lease that is no longer
 * wanted, which the caller must release. */
bool rlk_slot_answered(struct rlk_slot *slot, int status);
/* The slot's lease has been released or lost. */
void rlk_slot_vacated(struct rlk_slot *slot);

#endif
