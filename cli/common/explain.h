/* explain.h - tells the user why a lock is not acquired, and what to do about it.
 *
 * explain.c finds and words the reasons; progress.c reports them while the wait lasts. Their state
 * belongs to the verb that waits. Answers of the nodes may arrive after the wait is over, so both
 * structs have to live until the session is closed. */
#ifndef CLI_COMMON_EXPLAIN_H
#define CLI_COMMON_EXPLAIN_H

#include "outcome.h"
#include "session.h"

#include <redlock/redlock.h>

/* ---- What is in the way ---------------------------------------------------------------------- */

/* What holds a lock that cannot be acquired, as far as it matters for the next step. */
enum obstacle {
	OBSTACLE_OTHER,	 /* Another client, or not known. */
	OBSTACLE_CALLER, /* The `redlock run` that started this process, and waits for it. */
	OBSTACLE_DATA	 /* No lock is there, but data of another kind. */
};

typedef void (*obstacle_cb)(enum obstacle obstacle, void *data);

/* What is known, and what has been reported, about the lock of one verb. The caller sets session
 * and args, and the rest to zero. */
struct explain {
	struct session *session; /* May be NULL if only explain_failure() is called. */
	const struct args *args;
	enum obstacle obstacle; /* The result of explain_find_obstacle(). */
	bool obstacle_reported;
	char holder[600]; /* The client that holds the lock, or "". */
	/* One question at a time: a verb wants one lock, which may have several names. */
	struct {
		unsigned also; /* How many names of --also have been asked for, after NAME. */
		const char *name;
		obstacle_cb cb;
		void *data;
	} question;
	struct {
		enum obstacle answer;
		bool done; /* The nodes have answered, or the time is over. */
		bool timer_closed;
	} search;
};

/* Ask the nodes once for NAME and --also; @cb comes later, unless this returns an error of
 * redlock_inspect(). */
int explain_ask_obstacle(struct explain *explain, obstacle_cb cb, void *data);

/* Set @explain->obstacle after a wait, if that ended with "held by another owner" and the answer is
 * needed. Runs the loop until the nodes have answered, or for a moment. */
void explain_find_obstacle(struct explain *explain, const struct outcome *outcome);

/* Report @obstacle, and what to do; nothing for OBSTACLE_OTHER. @waits: the wait goes on. A second
 * report is short. */
void explain_obstacle(struct explain *explain, enum obstacle obstacle, bool waits);

/* ---- Failures -------------------------------------------------------------------------------- */

/* Report why an operation on the lock NAME has failed. @message: the outcome in short, as in JSON.
 * Silent where --quiet-if-held asks for it: another owner has the lock. */
void explain_failure(struct explain *explain, const struct outcome *outcome, const char *message);

/* ---- Progress of a wait ---------------------------------------------------------------------- */

/* All zero before the wait. */
struct progress {
	struct explain *explain; /* NULL: no wait is under way. */
	bool shown;		 /* The line is on the terminal. */
	bool told_why;		 /* The lack of a majority was reported, and still lasts. */
	bool told_guard;	 /* That report included the restart guard. */
	bool asked;		 /* The nodes were asked what is in the way. */
	enum obstacle obstacle;	 /* Their answer, as far as known. */
};

/* The wait for the lock of @explain begins. */
void progress_begin(struct progress *progress, struct explain *explain);
/* An on_waiting callback whose @data is the struct progress. @lock is not used. */
void progress_on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *data);
/* Clear the line from the terminal. The next report draws the line again. */
void progress_hide(struct progress *progress);
void progress_end(struct progress *progress);

#endif
