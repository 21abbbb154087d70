/* slots.h - which slots of a semaphore to ask for, and when. */
#ifndef RLK_SLOTS_H
#define RLK_SLOTS_H

#include "crowd.h"

enum rlk_slot_state {
	RLK_SLOT_IDLE,
	RLK_SLOT_ASKED,	  /* The acquire waits for this slot. */
	RLK_SLOT_HELD,	  /* The permit. */
	RLK_SLOT_LEAVING, /* Not wanted any more, but a callback of its lock is due. */
	RLK_SLOT_AWAITED  /* Leaving, but wanted again: that callback asks for it. */
};

/* One lock, from when it is first needed until the handle is freed. */
struct rlk_slot {
	struct rlk_slots *slots;
	struct rlk_lock *lock;
	struct rlk_slot *next;
	unsigned index;
	enum rlk_slot_state state;
};

/* The owner of the locks, which starts their operations and receives their callbacks. */
struct rlk_slots_user {
	/* These three return 0 or a REDLOCK_ error. create() sets *@slot only if it succeeds. */
	int (*create)(struct rlk_slots *slots, unsigned index, struct rlk_slot **slot);
	int (*park)(struct rlk_slot *seat, uint64_t deadline_us);
	int (*acquire)(struct rlk_slot *slot, uint64_t wait_ms);
	void (*cancel)(struct rlk_slot *slot);
	/* The acquire is over. @slot is the permit, or the slot whose votes explain the failure. */
	void (*done)(struct rlk_slot *slot, int status);
};

struct rlk_slots {
	struct rlk_cluster *cluster;
	const struct rlk_slots_user *user;
	struct rlk_slot seat; /* It also heads the list of the slots that have been created. */
	unsigned count;

	/* The acquire under way. */
	struct rlk_crowd *crowd; /* NULL: there is none, or it has ended. */
	struct rlk_crowd_member member;
	bool in_queue;		  /* The first pass is complete. */
	bool ended;		  /* done() is due. */
	unsigned first;		  /* The slot that is asked first. */
	uint64_t pass;		  /* The number of its pass in the crowd. */
	uint64_t asked, refused;  /* Sets of slots: they have not answered; they have. */
	int status;		  /* The outcome to report... */
	struct rlk_slot *witness; /* ...and the slot that it came from. */
	uint32_t attempts;
	uint64_t asked_us, deadline_us;
	uint64_t latest;	/* The set of queues that the last step has joined... */
	uint64_t joined_us;	/* ...and when. */
	unsigned overtaken;	/* Grants to later members since then. */
	struct rlk_timer alarm; /* The next step or, while it is parked, the deadline. */
};

/* @seat: an additional lock on the first slot, which is only ever parked. */
void rlk_slots_init(struct rlk_slots *slots, struct rlk_lock *seat,
		    const struct rlk_slots_user *user, unsigned count);
/* Returns 0 or REDLOCK_ECLOSED. */
int rlk_slots_acquire(struct rlk_slots *slots, uint64_t wait_ms);
/* Abandon the acquire, if there is one. done() is not called. */
void rlk_slots_cancel(struct rlk_slots *slots);
/* The acquire of the slot's lock has ended. Returns false if it has won a lease that is no longer
 * wanted, which the caller must release. */
bool rlk_slot_answered(struct rlk_slot *slot, int status);
/* The slot's lease has been released or lost. */
void rlk_slot_vacated(struct rlk_slot *slot);

#endif
