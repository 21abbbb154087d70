/* explain.h - reports why a lock cannot be acquired, and what to do about it.
 *
 * explain.c finds and formats the reasons, and progress.c reports them during the wait. Their state
 * belongs to the waiting subcommand. The nodes may answer after the wait has finished, so both
 * structs must live until the session is closed. */
#ifndef CLI_COMMON_EXPLAIN_H
#define CLI_COMMON_EXPLAIN_H

#include "outcome.h"
#include "session.h"

#include <redlock/redlock.h>

/* ---- What blocks the lock -------------------------------------------------------------------- */

/* What holds a lock that cannot be acquired, as far as it matters for the next step. */
enum obstacle {
	OBSTACLE_OTHER,	 /* Another client, or an unknown cause. */
	OBSTACLE_CALLER, /* The `redlock run` that started this process, and waits for it. */
	OBSTACLE_DATA	 /* The key holds other data instead of a lock. */
};

typedef void (*obstacle_cb)(enum obstacle obstacle, void *data);

/* What is known, and what has been reported, about the lock of a subcommand. The caller sets
 * session and args, and the rest to zero. */
struct explain {
	struct session *session; /* May be NULL if only explain_failure() is called. */
	const struct args *args;
	enum obstacle obstacle; /* The result of explain_find_obstacle(). */
	bool obstacle_reported;
	char holder[600]; /* The client that holds the lock, or "". */
	/* The inspection in progress. A subcommand has only one lock, whose names are inspected one
	 * at a time. */
	struct {
		unsigned also; /* The number of --also names inspected so far, after NAME. */
		const char *name;
		obstacle_cb cb;
		void *data;
	} query;
	struct {
		enum obstacle answer;
		bool done; /* The nodes have answered. */
	} search;
};

/* Inspect NAME and the --also names once. @cb is called later, unless this function returns an
 * error from redlock_inspect(). */
int explain_ask_obstacle(struct explain *explain, obstacle_cb cb, void *data);

/* Set @explain->obstacle if the wait failed with "held by another owner" and the cause is needed.
 * Runs the loop until the nodes have answered, with a short timeout. */
void explain_find_obstacle(struct explain *explain, const struct outcome *outcome);

/* Report @obstacle and its remedy, unless it is OBSTACLE_OTHER. @waits is true if the wait
 * continues. A second call reports only that the wait was given up. */
void explain_obstacle(struct explain *explain, enum obstacle obstacle, bool waits);

/* ---- Failures -------------------------------------------------------------------------------- */

/* Report why an operation on the lock NAME has failed. @message is the short form of the outcome,
 * as in JSON. --quiet-if-held suppresses the report that another owner holds the lock. */
void explain_failure(struct explain *explain, const struct outcome *outcome, const char *message);

/* ---- Progress of a wait ---------------------------------------------------------------------- */

/* Initialize this struct to zero. */
struct progress {
	struct explain *explain; /* NULL unless a wait is in progress. */
	bool reported_quorum;	 /* A missing quorum was reported, and still lasts. */
	bool reported_guard;	 /* That report included the restart guard. */
	bool asked;		 /* explain_ask_obstacle() was called. */
	enum obstacle obstacle;	 /* Its result, or OBSTACLE_OTHER until that arrives. */
};

/* Call this when the wait for the lock of @explain begins. */
void progress_begin(struct progress *progress, struct explain *explain);
/* An on_waiting callback whose @data is the struct progress. @lock is not used. */
void progress_on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *data);
void progress_end(struct progress *progress);

#endif
