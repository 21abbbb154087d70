/* taken.h - the option unless_held: fail an acquire if another owner has won the lock. */
#ifndef RLK_TAKEN_H
#define RLK_TAKEN_H

#include "lock.h"
#include "survey.h"

/* Another owner whose keys may be a lease. */
struct rlk_rival {
	struct rlk_finding key; /* From one node; key.held is false if there is no rival. */
	uint32_t nodes;		/* The nodes on which it was last seen. */
	uint32_t voters;	/* The nodes that had it in the last look, and may vote. */
	uint64_t asked_us;	/* When the look began that first found it... */
	uint64_t seen_us;	/* ...and when that look ended. */
	bool outlasted_attempt; /* Its keys have existed for longer than a failed attempt. */
	/* While this rival's nodes could not be read, the keys of another owner lasted longer than
	 * a failed attempt. That owner may have run the job. */
	bool hides_lease;
};

/* A key on one node that may be part of a lease. */
struct rlk_candidate {
	uint64_t owner;		    /* A hash of its value. */
	uint64_t asked_us, seen_us; /* As for a rival. */
	uint64_t guard_until_us;    /* The end of the node's restart guard, as known then. */
};

/* One look at all nodes. It may outlive the acquire, since late answers refer to it. */
struct rlk_taken_look {
	struct rlk_taken *taken;  /* NULL once the look or the acquire has finished. */
	uint64_t read_us;	  /* When the latest reply arrived. */
	bool has_withdrawn;	  /* At the start, our keys could no longer make a quorum. */
	struct rlk_survey survey; /* Must be last, because it ends in a flexible array. */
};

struct rlk_taken {
	struct rlk_timer timer;
	struct rlk_lock *lock;
	struct rlk_name *key;	     /* The first resource that the program has named. */
	struct rlk_taken_look *look; /* The look in progress, or NULL. */
	uint64_t began_us;	     /* Of the acquire. */
	uint64_t pause_us;
	uint32_t unread_nodes;	  /* Nodes that have refused, and have not been read since. */
	uint64_t blind_since_us;  /* When the first look began that made the lock blind. */
	uint64_t errors_since_us; /* Since when every look has had errors, or RLK_NEVER. */
	struct rlk_rival rival;
	uint32_t candidate_nodes; /* The nodes that had a candidate in the last look. */
	uint32_t missing_nodes;	  /* Nodes whose candidate is missing, but may be restored. */
	struct rlk_candidate candidates[RLK_NODES_MAX];
};

/* @taken must be zeroed, and the caller keeps its reference to @key. This does not modify the
 * cluster, so any thread may call it. */
void rlk_taken_init(struct rlk_taken *taken, struct rlk_lock *lock, struct rlk_name *key);
/* Call when the lock has begun an acquire that may wait. */
void rlk_taken_begin(struct rlk_taken *taken);
/* Call when the outcome of the acquire is delivered. */
void rlk_taken_end(struct rlk_taken *taken);

#endif
