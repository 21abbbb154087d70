/* key_expiry.h - finds out whether the key that refuses an acquire ever expires. */
#ifndef RLK_REDIS_KEY_EXPIRY_H
#define RLK_REDIS_KEY_EXPIRY_H

#include "../core/node/node.h"

struct rlk_link;

/* The state that all links of a client share. In a mask, each name has the bit that its hash
 * selects. Names that share a bit only cause a needless or a later query. */
struct rlk_key_expiry {
	bool is_first_due; /* The client's first acquire has a query. Its creator sets this. */
	uint32_t round;	   /* The last round with a query, or 0 before the first. */
	uint64_t due;	   /* The names whose next acquire has a query. */
	uint64_t recent;   /* The names that have become due since the mask was cleared. */
	uint64_t clear_us; /* When it is cleared next. */
};

/* Call before a command is sent. Returns true if the commands of this round are preceded by a
 * query, which has then been sent to this node. */
bool rlk_key_expiry_look_ahead(struct rlk_link *link, const struct rlk_request *request,
			       const struct rlk_command *command);

/* Call with an answer that is neither a yes nor an error, before the core receives it. Adds what
 * the query has found to a refusal. */
void rlk_key_expiry_heard(struct rlk_link *link, const struct rlk_request *request,
			  struct rlk_answer *answer);

#endif
