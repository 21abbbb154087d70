/* locks.h - what the verbs list and revoke share: a search of the nodes, and its result. */
#ifndef CLI_COMMON_LOCKS_H
#define CLI_COMMON_LOCKS_H

#include "session.h"

struct locks_search {
	const struct args *args;
	/* Start the operation with these arguments. Returns its status. */
	int (*start)(struct locks_search *search, struct redlock_client *client,
		     redlock_scan_cb on_scan, redlock_locks_cb cb);
	/* Print the result. Returns the exit code. */
	int (*report)(struct locks_search *search, int status, const struct redlock_locks *locks);
	uint64_t shown_ms;
	bool done;
	int code;
};

/* Connect, run the search and show its progress on a terminal. Returns the exit code. */
int locks_search(struct locks_search *search, struct args *args);

/* Print a table of the locks. */
void locks_print(const struct redlock_locks *locks);
/* Print the result as one JSON object. */
void locks_json(const char *event, const struct redlock_locks *locks, int status, int code,
		const char *message);
/* "2 of 5 nodes answered; ADDRESS: ERROR (NEXT STEP)", or why those that answered are too few. */
void locks_describe_answers(const struct redlock_locks *locks, char *text, size_t size);

#endif
