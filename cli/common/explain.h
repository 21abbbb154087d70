/* explain.h */
#ifndef CLI_COMMON_EXPLAIN_H
#define CLI_COMMON_EXPLAIN_H

#include "outcome.h"
#include "session.h"
#include <redlock/redlock.h>

/* mismatch.h - other clients of the nodes whose settings do not fit. */

/* Warn of each difference that the client has found, once. */
void mismatch_warn(const struct redlock_client *client, const char *name);

/* explain.h - what holds a lock that cannot be acquired, as far as it matters for the next step. */

enum owner {
	OWNER_OTHER,  /* Another client, or not known. */
	OWNER_CALLER, /* The `redlock run` that started this process, and waits for it. */
	OWNER_DATA    /* No lock is there, but data of another kind. */
};

typedef void (*owner_cb)(enum owner owner, void *data);

/* Ask the nodes once for NAME and --also; @cb comes later, unless this returns an error of
 * redlock_inspect(). */
int owner_ask(struct redlock_client *client, const struct args *args, owner_cb cb, void *data);

/* The same, after the wait, if the wait ended with "held by another owner" and the answer is
 * needed. Runs the loop until the nodes have answered, or for a moment. */
enum owner owner_find(struct session *session, const struct args *args,
		      const struct outcome *outcome);

/* Report @owner, and what to do; nothing for OWNER_OTHER. @waits: the tool is still waiting. A
 * second report is short. */
void owner_say(enum owner owner, bool waits);

/* reason.h - why nodes do not vote, and what to do about it. */

/* Room for the reasons of several nodes, and for the explanation of the restart guard. */
#define REASON_MAX 1400

/* "a:7301, b:7301: Connection refused (start the server there, or correct the address); c:7301:
 * ...": each node that has neither granted nor refused. "" if there is none. */
void reason_list(const struct outcome *outcome, char *text, size_t size);

/* Say @message about the lock @name, and behind it what reason_list() has. */
void reason_note(const struct outcome *outcome, const char *name, const char *message);

/* Say why the lock NAME could not be had. @message: the outcome in short, as in JSON. @owner: see
 * owner_find(). Silent where --quiet-if-held asks for it: another owner has the lock. */
void reason_say(const struct args *args, const struct outcome *outcome, enum owner owner,
		const char *message);

/* After an acquire: warn that failovers of its nodes may go unnoticed, unless the user accepts
 * that. */
void reason_warn(const struct args *args, const struct outcome *outcome);

/* waiting.h - what a wait for the lock shows of itself.
 *
 * At a terminal one line stays up to date: how long the other lease can last, the position in the
 * queue, how long the wait has been. It is gone when the wait is over. Elsewhere, as in a log, a
 * wait for another owner prints nothing; a wait that lacks a majority, or can never end, says why,
 * once. */

/* The wait for @args->operands[0] begins; there is one at a time. */
void waiting_begin(struct session *session, const struct args *args);
/* For on_waiting of a lock; @data is not used. */
void waiting_heard(struct redlock_lock *lock, int status, const struct redlock_report *report,
		   void *data);
/* The owner of the lock, as far as known. */
enum owner waiting_owner(void);
/* Clear the line from the terminal. The next report draws the line again. */
void waiting_hide(void);
void waiting_end(void);

#endif
