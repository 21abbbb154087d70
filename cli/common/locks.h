/* locks.h - what the verbs list and revoke share: a search of the nodes, and its result. */
#ifndef CLI_COMMON_LOCKS_H
#define CLI_COMMON_LOCKS_H

#include "session.h"

/* Prints the result of a search. Returns the exit code. */
typedef int (*locks_report_cb)(const struct args *args, int status,
			       const struct redlock_locks *locks);

/* Connect, and find all locks, or revoke the lock @revoked if that is not NULL. Shows the progress
 * on a terminal. Returns the exit code. */
int locks_search(struct args *args, const char *revoked, locks_report_cb report);

/* Print a table of the locks. */
void locks_print(const struct redlock_locks *locks);
/* Print the result as one JSON object. */
void locks_json(const char *event, const struct redlock_locks *locks, int status, int code,
		const char *message);
/* "2 of 5 nodes answered; ADDRESS: ERROR (NEXT STEP)", or why those that answered are too few. */
void locks_describe_answers(const struct redlock_locks *locks, char *text, size_t size);

#endif
