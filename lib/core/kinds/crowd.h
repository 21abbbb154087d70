/* crowd.h - what the acquires of one client at one semaphore share. slots.c makes the decisions. */
#ifndef RLK_CROWD_H
#define RLK_CROWD_H

#include "../lock.h"

/* One acquire. It is in one of the three lists of its crowd. */
struct rlk_crowd_member {
	struct rlk_crowd_member *ahead, *behind;
	struct rlk_crowd_list *list;
};

/* A list of members, in order of arrival. */
struct rlk_crowd_list {
	struct rlk_crowd_member *first, *last;
	unsigned count;
};

/* The votes on a failed try. They are reported to members that did not ask the nodes themselves. */
struct rlk_evidence {
	unsigned slot;
	uint32_t early;
	struct rlk_vote_note votes[RLK_NODES_MAX];
};

struct rlk_crowd_slot {
	struct rlk_name *name; /* NULL until a member has asked for the slot. */
	uint64_t asked_in;     /* The value of crowd->passes when the last try began. */
	uint64_t refused_in;   /* The value of asked_in for the last try that failed. */
	int status;	       /* The error of that failed try. */
};

struct rlk_crowd {
	struct rlk_crowd *next, **at; /* Links the crowds of one semaphore (see list.h). */
	struct rlk_core *core;
	unsigned count, kind;
	struct rlk_crowd_list trying, parked, waiting;
	/* Bit sets of the slots that a member is trying, and of those that a member waits for. */
	uint64_t tried, covered;
	uint64_t passes; /* The number of passes begun, which also identifies the latest. */
	struct rlk_timer serve;
	struct rlk_evidence held, failed;
	struct rlk_crowd_slot slot[];
};

/* Move @member to the end of @list, or out of its crowd if @list is NULL. */
void rlk_crowd_move(struct rlk_crowd_member *member, struct rlk_crowd_list *list);

/* Find or create the crowd for a semaphore of @count slots. @lock is on the first of them. Returns
 * NULL if there is no memory. */
struct rlk_crowd *rlk_crowd_of(const struct rlk_lock *lock, unsigned count);
void rlk_crowd_free_if_empty(struct rlk_crowd *crowd);

/* Record that a member's @lock has begun to try @slot or, if @waits is set, to wait for it. */
void rlk_crowd_asked(struct rlk_crowd *crowd, unsigned slot, struct rlk_lock *lock, bool waits);
/* Record that the try of @slot has failed with @status. */
void rlk_crowd_refused(struct rlk_crowd *crowd, unsigned slot, const struct rlk_lock *lock,
		       int status);
/* Returns the set of slots that have refused a try that was sent after @pass began. */
uint64_t rlk_crowd_refusals(const struct rlk_crowd *crowd, uint64_t pass);
/* Returns the set of slots that this client holds, or for whose holder it waits. */
uint64_t rlk_crowd_taken(const struct rlk_crowd *crowd);
/* Copy the votes of a failed try to @lock, and return the slot of that try. It is the latest try
 * that was refused if @status is REDLOCK_EHELD, and otherwise the latest with another error. */
unsigned rlk_crowd_explain(const struct rlk_crowd *crowd, int status, struct rlk_lock *lock);

#endif
