/* slots.h - which slots of a semaphore to ask for, and when. */
#ifndef RLK_SLOTS_H
#define RLK_SLOTS_H

#include "crowd.h"

enum rlk_slot_state {
	RLK_SLOT_IDLE,
	RLK_SLOT_ASKED,	  /* The acquire waits for this slot. */
	RLK_SLOT_HELD,	  /* The slot's lease is the permit. */
	RLK_SLOT_LEAVING, /* Not wanted any more, but a callback of its lock is due. */
	RLK_SLOT_AWAITED  /* Leaving, but wanted again. That callback will ask for it. */
};

/* The lock of one slot. It is created on first use, and lives until the handle is freed. */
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
	/* Reports the outcome. @slot is the permit, or the slot whose votes explain the failure. */
	void (*done)(struct rlk_slot *slot, int status);
};

struct rlk_slots {
	struct rlk_core *core;
	const struct rlk_slots_user *user;
	struct rlk_slot seat; /* Also the head of the list of created slots. */
	unsigned count;

	/* The state of the current acquire. */
	struct rlk_crowd *crowd; /* NULL unless an acquire is in progress. */
	struct rlk_crowd_member member;
	bool in_queue;	/* The first pass is complete. */
	bool ended;	/* The acquire has finished, and done() is due. */
	unsigned first; /* The slot that is asked first. */
	uint64_t pass;	/* The number of the current pass in the crowd. */
	/* Bit sets of the slots that have yet to answer, and of those that have refused. */
	uint64_t asked, refused;
	int status;		       /* The outcome to report. */
	struct rlk_slot *outcome_slot; /* The slot that produced that outcome. */
	uint32_t attempts;
	uint64_t asked_us, deadline_us;
	uint64_t latest;	/* The slots whose queues were joined in the last step. */
	uint64_t joined_us;	/* The time of that step. */
	unsigned overtaken;	/* Grants to later members since then. */
	struct rlk_timer alarm; /* Fires at the next step or, while parked, at the deadline. */
};

/* Returns how the acquire has waited, if the slot that ended it has waited in @way. That slot may
 * have been asked only once, at the end of the wait. */
static inline enum redlock_way rlk_slots_way(const struct rlk_slots *slots, enum redlock_way way)
{
	return way == REDLOCK_WAY_NONE && slots->in_queue ? REDLOCK_WAY_CLIENT : way;
}

/* @seat is an additional lock on the first slot, which is only ever parked. */
void rlk_slots_init(struct rlk_slots *slots, struct rlk_lock *seat,
		    const struct rlk_slots_user *user, unsigned count);
/* Returns 0 or REDLOCK_ECLOSED. */
int rlk_slots_acquire(struct rlk_slots *slots, uint64_t wait_ms);
/* Abandon the acquire, if there is one. done() is not called. */
void rlk_slots_cancel(struct rlk_slots *slots);
/* Call when the acquire of the slot's lock has finished. Returns false if it has won a lease that
 * is no longer wanted, which the caller must release. */
bool rlk_slot_answered(struct rlk_slot *slot, int status);
/* Call when the slot's lease has been released or lost. */
void rlk_slot_vacated(struct rlk_slot *slot);

#endif
