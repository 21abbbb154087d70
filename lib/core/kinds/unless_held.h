/* unless_held.h - the option unless_held: fail an acquire if another owner has won the lock. */
#ifndef RLK_UNLESS_HELD_H
#define RLK_UNLESS_HELD_H

#include "../lock.h"
#include "../survey/survey.h"
#include "watch.h"

/* The last owner that was seen on a quorum. */
struct rlk_rival {
	struct rlk_finding key; /* From one node; key.held is false if there is no rival. */
	uint32_t voters;	/* Its quorum in the last look, or 0. */
	bool is_alone;		/* That quorum rules out any other lease. */
	bool is_lasting;	/* No reservation for a waiting client explains its keys. */
	bool may_be_reserved;	/* Nothing but that has kept it from being confirmed. */
	uint64_t seen_us;	/* The end of the look that first found it. */
};

/* One look at all nodes. It may outlive the acquire, since late answers refer to it. */
struct rlk_unless_held_look {
	struct rlk_unless_held *check; /* NULL once the look or the acquire has finished. */
	uint64_t read_us;	       /* When the latest reply arrived. */
	uint32_t refusers;	  /* The nodes that have refused the lock since the last look. */
	bool has_withdrawn;	  /* At the start, our keys could no longer make a quorum. */
	struct rlk_survey survey; /* Must be last, because it ends in a flexible array. */
};

struct rlk_unless_held {
	struct rlk_timer timer;
	struct rlk_lock *lock;
	struct rlk_name *key;		   /* The first resource that the program has named. */
	struct rlk_unless_held_look *look; /* The look in progress, or NULL. */
	uint64_t once_ms;		   /* The lock's option; the caller sets it. */
	uint64_t pause_us;
	uint32_t doubtful;	    /* The doubtful nodes. Any of them puts the lock in doubt. */
	uint64_t asked_us, seen_us; /* The start and the end of the look that raised the doubt. */
	bool may_have_run;	    /* A doubt has lasted too long. This is final. */
	uint64_t errors_since_us;   /* Since when every look has had errors, or RLK_NEVER. */
	bool has_prolonged;	    /* The wait has been prolonged to see a reservation out. */
	struct rlk_rival rival;
	struct rlk_run_watch watch;
};

/* @check must be zeroed, and the caller keeps its reference to @key. This does not modify the
 * core, so any thread may call it. */
void rlk_unless_held_init(struct rlk_unless_held *check, struct rlk_lock *lock,
			  struct rlk_name *key);
/* Call when the lock has begun an acquire. */
void rlk_unless_held_begin(struct rlk_unless_held *check);
/* Call when the outcome of the acquire is delivered. */
void rlk_unless_held_end(struct rlk_unless_held *check);

#endif
