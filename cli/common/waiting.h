/* waiting.h - what a wait for the lock shows of itself.
 *
 * At a terminal one line stays up to date: how long the other lease can last, the position in the
 * queue, how long the wait has been. It is gone when the wait is over. Elsewhere, as in a log, a
 * wait for another owner prints nothing; a wait that lacks a majority, or can never end, says why,
 * once. */
#ifndef CLI_WAITING_H
#define CLI_WAITING_H

#include "explain.h"
#include "session.h"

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
