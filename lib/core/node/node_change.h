/* node_change.h - change the lists of nodes while the client runs. */
#ifndef RLK_NODE_CHANGE_H
#define RLK_NODE_CHANGE_H

#include "../core.h"

/* New lists of servers, and the node that each server is assigned to. */
struct rlk_plan {
	/* Set by the driver, because the core does not know addresses. */
	unsigned count;
	uint32_t lists[RLK_LISTS_MAX]; /* Bit sets of the new servers. */
	uint32_t same[RLK_NODES_MAX];  /* The nodes that have or had each server's address. */

	/* Set by rlk_node_change_plan(). */
	unsigned places[RLK_NODES_MAX]; /* The node index of each server. */
	uint32_t added;			/* The servers that get a new node. */
	unsigned room;			/* How many more nodes the client can take. */
	struct rlk_lists next;		/* The lists, as sets of nodes. */
};

enum rlk_plan_verdict { RLK_PLAN_OK, RLK_PLAN_NO_ROOM, RLK_PLAN_UNSAFE };

/* A change that has begun. The driver owns the memory, and may free it in over(). */
struct rlk_node_change {
	struct rlk_timer timer;
	struct rlk_node_change *next;
	struct rlk_lists lists;
	bool replaced; /* A later change has taken its place. */
	/* Called once, by rlk_node_change_poll(). @status is 0 if the lists are now in effect,
	 * REDLOCK_ECANCELED if the change was replaced, or the error with which the client has
	 * stopped. */
	void (*over)(struct rlk_core *core, struct rlk_node_change *change, int status);
};

/* What a pending change waits for. */
enum rlk_obstacle {
	RLK_NO_OBSTACLE,
	RLK_TOO_FEW_VOTERS, /* One of the new lists has no majority that can vote. */
	RLK_OLD_LEASE	    /* A client with the new lists could miss one of our leases. */
};

/* Fill in the rest of @plan, without modifying the core. Returns RLK_PLAN_UNSAFE if a quorum of
 * the new lists need not overlap a quorum of the current ones. */
enum rlk_plan_verdict rlk_node_change_plan(const struct rlk_core *core, struct rlk_plan *plan);
/* Connect to the added servers, and replace the pending change, if there is one. The driver must
 * have stored their addresses at the indexes in plan->places. @change must be zeroed, except for
 * over(). */
void rlk_node_change_begin(struct rlk_core *core, struct rlk_node_change *change,
			   const struct rlk_plan *plan);
enum rlk_obstacle rlk_node_change_obstacle(const struct rlk_core *core,
					   const struct rlk_node_change *change);
/* Call in each turn of the loop while core->changes is not NULL. Applies the pending change if
 * it has no obstacle. A nonzero @refusal fails all changes with that status. Returns true if any
 * change has completed or failed. */
bool rlk_node_change_poll(struct rlk_core *core, int refusal);

#endif
