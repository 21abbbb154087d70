/* taken.h - the option unless_held: end an acquire if another owner has the lock. */
#ifndef RLK_TAKEN_H
#define RLK_TAKEN_H

#include "lock.h"
#include "survey.h"

/* Another owner whose keys may be a lease. */
struct rlk_rival {
	struct rlk_finding key; /* On one of its nodes; key.held is false if there is no rival. */
	uint32_t nodes;		/* Where it was seen last. */
	uint32_t voters;	/* The nodes that had it in the last look, and may vote. */
	uint64_t asked_us;	/* When the look began that first found it... */
	uint64_t seen_us;	/* ...and when that look ended. */
	bool lasted;		/* It has stayed for longer than a lost attempt does. */
};

/* A key on one node that may be part of a lease. */
struct rlk_candidate {
	uint64_t owner;		    /* A hash of its value. */
	uint64_t asked_us, seen_us; /* As for a rival. */
	uint64_t guard_until_us;    /* The node's, at that time. */
};

/* One look at all nodes. It may outlive the acquire, since late answers refer to it. */
struct rlk_taken_look {
	struct rlk_taken *taken;  /* NULL: the acquire is over. */
	uint64_t read_us;	  /* When the last node answered that did not time out. */
	bool has_withdrawn;	  /* At the start, our keys could no longer make a quorum. */
	struct rlk_survey survey; /* Last: it ends in an array. */
};

struct rlk_taken {
	struct rlk_timer timer;
	struct rlk_lock *lock;
	struct rlk_name *key;	     /* Of the first resource that the program has named. */
	struct rlk_taken_look *look; /* Under way; NULL: none is. */
	uint64_t pause_us;
	uint32_t unread;   /* Nodes that have refused, and have not shown their key since. */
	uint64_t blind_us; /* While the lock is blind: when the first such look began. */
	uint64_t
		errors_us; /* Since when errors have kept every look from a quorum; or RLK_NEVER. */
	struct rlk_rival rival;
	uint32_t candidate_nodes; /* The nodes that had a candidate in the last look. */
	uint32_t missing_nodes;	  /* Those whose candidate was not there, but may return. */
	struct rlk_candidate candidates[RLK_NODES_MAX];
};

/* @taken: zeroed memory. @key stays the caller's. This changes nothing of the cluster, so any
 * thread may do it. */
void rlk_taken_init(struct rlk_taken *taken, struct rlk_lock *lock, struct rlk_name *key);
/* Call when the lock has begun an acquire that may wait. */
void rlk_taken_begin(struct rlk_taken *taken);
/* Call when the outcome of the acquire is delivered. */
void rlk_taken_end(struct rlk_taken *taken);

#endif
