/* inbox.h - the replies of one connection: the callback for each, and limits on their size. */
#ifndef RLK_INBOX_H
#define RLK_INBOX_H

#include <hiredis/async.h>
#include <redlock/redlock.h>
#include <stdbool.h>

#include "slots.h"

struct rlk_due {
	redisCallbackFn *cb;
	void *data;
};

struct rlk_inbox {
	const struct redlock_allocator *allocator;
	redisReader *reader; /* Of the context; reads and builds replies. */
	struct rlk_slots slots;
	/* Replies that are due, oldest first: a ring; cap is a power of two. */
	struct rlk_due *due;
	size_t cap, first, count;
	size_t unsent;		  /* The youngest of them: no byte of their questions has left. */
	size_t answerable;	  /* The oldest: asked before what is being read came in. */
	redisCallbackFn *unasked; /* Gets what comes while none is due; NULL: that is a fault. */
	redisCallbackFn *lists;	  /* The callback of questions for long lists. */
	size_t bytes;		  /* Of the reply that is coming in. */
	size_t skip;		  /* Bytes of a too long list that are still to be dropped. */
	char why[128];
};

/* @unasked and @lists: see above; both may be NULL. */
void rlk_inbox_open(struct rlk_inbox *inbox, const struct redlock_allocator *allocator,
		    redisReader *reader, redisCallbackFn *unasked, redisCallbackFn *lists);
void rlk_inbox_close(struct rlk_inbox *inbox);
/* Make room for one more; false: out of memory. Then rlk_inbox_expect() cannot fail. */
bool rlk_inbox_reserve(struct rlk_inbox *inbox);
void rlk_inbox_expect(struct rlk_inbox *inbox, redisCallbackFn *cb, void *data);
/* All questions so far are on their way, or may be in part. */
void rlk_inbox_sent(struct rlk_inbox *inbox);
/* The reader has got @bytes more. They can only answer questions that were sent before. */
void rlk_inbox_came(struct rlk_inbox *inbox, size_t bytes);
/* Set @reply to the next complete reply, or NULL, and @due to its callback. Free the reply by
 * rlk_slots_free(). Returns NULL, or how the server has broken the protocol. */
const char *rlk_inbox_next(struct rlk_inbox *inbox, redisReply **reply, struct rlk_due *due);

#endif
