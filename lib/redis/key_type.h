/* key_type.h - warns if a lock is held by a key that is not a string. */
#ifndef RLK_REDIS_KEY_TYPE_H
#define RLK_REDIS_KEY_TYPE_H

#include <hiredis/hiredis.h>

#include "../core/node/node.h"

/* The maximum number of bytes of a key that a warning shows. */
#define RLK_KEY_SHOWN_MAX 100
/* The type that the scripts report together with REDLOCK_OWNER_QUEUE. */
#define RLK_TYPE_QUEUE "queue"

struct rlk_link;

/* The state of the type queries on one connection. */
struct rlk_key_type {
	/* The earliest time of a query after a refusal that hints at another type. */
	uint64_t hinted_us;
	uint64_t unhinted_us; /* The same for any other refusal, or 0 before the first refusal. */
	bool blocked;	      /* A query is pending, or the user lacks the permission for it. */
	/* For a node without scripts, the key that is being queried and whether it has a TTL. */
	char key[RLK_KEY_SHOWN_MAX];
	size_t key_len;
	bool expires;
	uint64_t queue_hash; /* The hash of the last name whose key was a queue, or 0. */
	uint64_t asked_hash; /* The hash of the name that is being queried. */
};

/* Call before an acquire is sent. If its key may be the queue of another lock, this queries the
 * type first, so that the answer is there when the refusal arrives. Returns whether it may be. */
bool rlk_key_type_look_ahead(struct rlk_link *link, const struct rlk_command *command);

/* Examines an answer that is neither a yes nor an error, before the core receives it. */
void rlk_key_type_heard(struct rlk_link *link, const struct rlk_request *request,
			const redisReply *reply, const struct rlk_answer *answer);

#endif
