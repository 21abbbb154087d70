/* explain.h */
#ifndef CLI_COMMON_EXPLAIN_H
#define CLI_COMMON_EXPLAIN_H

#include "outcome.h"
#include "session.h"
#include <redlock/redlock.h>

/* mismatch.h - other clients of the nodes whose settings do not fit. */

/* Warn of each difference that the client has found, once. */
void explain_mismatches(const struct redlock_client *client, const char *name);

/* explain.h - what holds a lock that cannot be acquired, as far as it matters for the next step. */

enum obstacle {
	OBSTACLE_OTHER,	 /* Another client, or not known. */
	OBSTACLE_CALLER, /* The `redlock run` that started this process, and waits for it. */
	OBSTACLE_DATA	 /* No lock is there, but data of another kind. */
};

typedef void (*obstacle_cb)(enum obstacle obstacle, void *data);

/* Ask the nodes once for NAME and --also; @cb comes later, unless this returns an error of
 * redlock_inspect(). */
int explain_ask_obstacle(struct redlock_client *client, const struct args *args, obstacle_cb cb,
			 void *data);

/* The same, after the wait, if the wait ended with "held by another owner" and the answer is
 * needed. Runs the loop until the nodes have answered, or for a moment. */
enum obstacle explain_find_obstacle(struct session *session, const struct args *args,
				    const struct outcome *outcome);

/* Report @obstacle, and what to do; nothing for OBSTACLE_OTHER. @waits: the tool is still waiting.
 * A second report is short. */
void explain_obstacle(enum obstacle obstacle, bool waits);

/* reason.h - why nodes do not vote, and what to do about it. */

/* Room for the reasons of several nodes, and for the explanation of the restart guard. */
#define EXPLAIN_NODES_MAX 1400

/* "a:7301, b:7301: Connection refused (start the server there, or correct the address); c:7301:
 * ...": each node that has neither granted nor refused. "" if there is none. */
void explain_list_nodes(const struct outcome *outcome, char *text, size_t size);

/* Say @message about the lock @name, and behind it what explain_list_nodes() has. */
void explain_with_nodes(const struct outcome *outcome, const char *name, const char *message);

/* Say why the lock NAME could not be had. @message: the outcome in short, as in JSON. @obstacle:
 * see explain_find_obstacle(). Silent where --quiet-if-held asks for it: another owner has the
 * lock. */
void explain_failure(const struct args *args, const struct outcome *outcome, enum obstacle obstacle,
		     const char *message);

/* After an acquire: warn that failovers of its nodes may go unnoticed, unless the user accepts
 * that. */
void explain_unseen_failovers(const struct args *args, const struct outcome *outcome);

/* waiting.h - what a wait for the lock shows of itself.
 *
 * At a terminal one line stays up to date: how long the other lease can last, the position in the
 * queue, how long the wait has been. It is gone when the wait is over. Elsewhere, as in a log, a
 * wait for another owner prints nothing; a wait that lacks a majority, or can never end, says why,
 * once. */

/* The wait for @args->operands[0] begins; there is one at a time. */
void progress_begin(struct session *session, const struct args *args);
/* For on_waiting of a lock; @data is not used. */
void waiting_heard(struct redlock_lock *lock, int status, const struct redlock_report *report,
		   void *data);
/* The owner of the lock, as far as known. */
enum obstacle waiting_owner(void);
/* Clear the line from the terminal. The next report draws the line again. */
void progress_hide(void);
void progress_end(void);

#endif
