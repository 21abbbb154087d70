/* holder.h - determine who holds a lock from the nodes' answers. */
#ifndef RLK_HOLDER_H
#define RLK_HOLDER_H

#include <redlock/redlock.h>

#include "survey.h"

struct rlk_ruling {
	bool known;		      /* The answers settle whether the lock is held. */
	struct redlock_holder holder; /* Valid only if known is set. */
	/* The nodes with the holder's key or, if there is no holder, the most common owner's. */
	uint32_t nodes;
};

/* The options and the callback of a query. */
struct rlk_query {
	/* Wait for every node, and ask each whether it would grant a lock. Otherwise the query
	 * finishes as soon as the answers settle it. */
	bool thorough;
	/* Called once, never from rlk_query_start(). @survey has the last answers of the nodes. */
	void (*done)(const struct rlk_query *query, const struct rlk_survey *survey,
		     const struct rlk_ruling *ruling);
	/* Called when the lock seems free, as the second survey begins. May be NULL. */
	void (*seems_free)(const struct rlk_query *query, const struct rlk_survey *survey);
	/* These are reserved for the caller. */
	void (*cb)(void);
	void *data;
};

/* Find out who holds the lock on @name or, if that is NULL, only check the nodes. Copies @query,
 * and takes over the reference to @name. Returns 0 or REDLOCK_ENOMEM. */
int rlk_query_start(struct rlk_core *core, struct rlk_name *name, const struct rlk_query *query);

/* Determine what the answers so far say about the holder. */
void rlk_holder_judge(const struct rlk_survey *survey, struct rlk_ruling *ruling);
/* Returns the nodes that have the same owner as @node. */
uint32_t rlk_holder_nodes(const struct rlk_survey *survey, unsigned node);
/* Returns the nodes that gave no usable answer, so that any owner may have their vote. */
uint32_t rlk_holder_unknown(const struct rlk_survey *survey);
/* Returns the nodes that have answered and have lost no data, even if they may not vote yet. A key
 * that such a node no longer has was released or has expired. */
uint32_t rlk_holder_intact_nodes(const struct rlk_survey *survey);
/* Returns true if an owner that has the key on @nodes could be holding the lock. */
bool rlk_holder_may_hold(const struct rlk_survey *survey, uint32_t nodes);

#endif
