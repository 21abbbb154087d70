/* crowd.h - what the acquires of one client at one semaphore share. slots.c makes the decisions. */
#ifndef RLK_CROWD_H
#define RLK_CROWD_H

#include "lock.h"

/* One acquire. It is in one of the three lists of its crowd. */
struct rlk_crowd_member {
	struct rlk_crowd_member *ahead, *behind;
	struct rlk_crowd_list *list;
};

/* In the order in which they came. */
struct rlk_crowd_list {
	struct rlk_crowd_member *first, *last;
	unsigned count;
};

/* The votes on a failed try, for the reports of the members that have not asked themselves. */
struct rlk_evidence {
	unsigned slot;
	uint32_t early;
	struct rlk_vote_note votes[RLK_NODES_MAX];
};

struct rlk_crowd_slot {
	struct rlk_name *name; /* NULL until a member has asked for it. */
	uint64_t asked_in;     /* The latest pass when the last try began. */
	uint64_t refused_in;   /* The same for the last try that has failed... */
	int status;	       /* ...and its error. */
};

struct rlk_crowd {
	struct rlk_crowd *next, **at; /* The crowds of one semaphore: list.h. */
	struct rlk_cluster *cluster;
	unsigned count, kind;
	struct rlk_crowd_list trying, parked, waiting;
	/* Sets of slots: a try is under way; a member waits in its queue. */
	uint64_t tried, covered;
	uint64_t passes; /* How many have begun, which is also the number of the latest. */
	struct rlk_timer serve;
	struct rlk_evidence held, failed;
	struct rlk_crowd_slot slot[];
};

/* Move @member to the end of @list, or out of its crowd if that is NULL. */
void rlk_crowd_move(struct rlk_crowd_member *member, struct rlk_crowd_list *list);

/* Find or create the crowd for a semaphore of @count slots. @lock is on the first of them. Returns
 * NULL if there is no memory. */
struct rlk_crowd *rlk_crowd_of(const struct rlk_lock *lock, unsigned count);
void rlk_crowd_free_if_empty(struct rlk_crowd *crowd);

/* A member's @lock has begun to try @slot or, if it @waits, to wait for it. */
void rlk_crowd_asked(struct rlk_crowd *crowd, unsigned slot, struct rlk_lock *lock, bool waits);
/* The try of @slot has failed. */
void rlk_crowd_refused(struct rlk_crowd *crowd, unsigned slot, const struct rlk_lock *lock,
		       int status);
/* The set of slots that have refused a try that was sent after @pass began. */
uint64_t rlk_crowd_refusals(const struct rlk_crowd *crowd, uint64_t pass);
/* The set of slots that this client holds, or for whose holder it waits. */
uint64_t rlk_crowd_taken(const struct rlk_crowd *crowd);
/* Copy the votes on the latest try that failed like @status to @lock, and return its slot. */
unsigned rlk_crowd_explain(const struct rlk_crowd *crowd, int status, struct rlk_lock *lock);

#endif
