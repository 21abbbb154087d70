/* holder.h - who has a lock, judged from what the nodes say. */
#ifndef RLK_HOLDER_H
#define RLK_HOLDER_H

#include <redlock/redlock.h>

#include "survey.h"

struct rlk_ruling {
	bool known;		      /* The answers settle whether the lock is held. */
	struct redlock_holder holder; /* If they do. */
	uint32_t nodes; /* The nodes with the holder's key; else those of the most common owner. */
};

/* What a query is to do, and whom it tells. */
struct rlk_query {
	/* Wait for every node, and ask each whether it would grant a lock. Otherwise the query ends
	 * as soon as the answers settle it. */
	bool thorough;
	/* Called once, never from rlk_query_start(). @survey has the last answers of the nodes. */
	void (*done)(const struct rlk_query *query, const struct rlk_survey *survey,
		     const struct rlk_ruling *ruling);
	/* The caller's own. */
	void (*cb)(void);
	void *data;
};

/* Find out who has the lock on @name; without a name, only look at the nodes. Copies @query, and
 * takes over @name. Returns 0 or REDLOCK_ENOMEM. */
int rlk_query_start(struct rlk_cluster *cluster, struct rlk_name *name,
		    const struct rlk_query *query);

/* The nodes that have the same owner as @node. */
uint32_t rlk_holder_nodes(const struct rlk_survey *survey, unsigned node);
/* The nodes whose answer is no evidence either way: any owner may have their vote. */
uint32_t rlk_holder_unknown(const struct rlk_survey *survey);
/* The nodes that have answered and have lost no data, even if they may not vote yet. A key that
 * such a node no longer has was released or has expired. */
uint32_t rlk_holder_intact_nodes(const struct rlk_survey *survey);
/* May an owner that has the key on @nodes hold the lock? */
bool rlk_holder_may_hold(const struct rlk_survey *survey, uint32_t nodes);

#endif
