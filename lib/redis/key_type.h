/* key_type.h - finds out whether a lock is held by a key of another type, and warns of that. */
#ifndef RLK_REDIS_KEY_TYPE_H
#define RLK_REDIS_KEY_TYPE_H

#include <hiredis/hiredis.h>

#include "../core/node.h"

/* A warning shows this much of a key. */
#define RLK_KEY_SHOWN_MAX 100

struct rlk_link;

/* Of one connection. */
struct rlk_key_type {
	uint64_t sign_us;  /* A refusal that suggests another type is followed up from then on. */
	uint64_t other_us; /* Any other refusal is; 0: there has been none. */
	bool asks;	   /* A question is unanswered, or the user may not ask. */
	/* Without scripts: the key in question, and whether it has a TTL. */
	char key[RLK_KEY_SHOWN_MAX];
	size_t key_len;
	bool expires;
};

/* Look at an answer that is neither a yes nor an error, before the core gets it. */
void rlk_key_type_heard(struct rlk_link *link, const struct rlk_request *request,
			const redisReply *reply, const struct rlk_answer *answer);

#endif
