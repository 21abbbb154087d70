/* explain.h - what holds a lock that cannot be acquired, as far as it matters for the next step. */
#ifndef CLI_OWNER_H
#define CLI_OWNER_H

#include "outcome.h"
#include "session.h"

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
/* After owner_find(): the client that holds the lock, if known and stderr is a terminal; else
 * "". */
const char *owner_client(void);

/* Report @owner, and what to do; nothing for OWNER_OTHER. @waits: the tool is still waiting. A
 * second report is short. */
void owner_say(enum owner owner, bool waits);

#endif
