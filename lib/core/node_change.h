/* node_change.h - change the lists of nodes while the client runs. */
#ifndef RLK_NODE_CHANGE_H
#define RLK_NODE_CHANGE_H

#include "cluster.h"

/* New lists of servers, and where the servers go among the nodes of the client. */
struct rlk_plan {
	/* From the driver, which alone knows addresses. */
	unsigned count;
	uint32_t lists[RLK_LISTS_MAX]; /* Sets of these servers. */
	uint32_t same[RLK_NODES_MAX];  /* For each, the nodes that have or had its address. */

	/* From rlk_node_change_plan(). */
	unsigned places[RLK_NODES_MAX]; /* The node of each server. */
	uint32_t added;			/* The servers that get a new node. */
	unsigned room;			/* How many new nodes the client has room for. */
	struct rlk_lists next;		/* The lists, as sets of nodes. */
};

enum rlk_plan_verdict { RLK_PLAN_OK, RLK_PLAN_NO_ROOM, RLK_PLAN_UNSAFE };

/* A change that has begun. The driver owns the memory, and may free it in over(). */
struct rlk_node_change {
	struct rlk_timer timer;
	struct rlk_node_change *next;
	struct rlk_lists lists;
	bool replaced; /* A later change has taken its place. */
	/* Called once, by rlk_changes_look(). @status: 0 if the lists are now in effect,
	 * REDLOCK_ECANCELED if the change was replaced, or why the client has stopped. */
	void (*over)(struct rlk_cluster *cluster, struct rlk_node_change *change, int status);
};

/* What a pending change waits for. */
enum rlk_obstacle {
	RLK_NO_OBSTACLE,
	RLK_TOO_FEW_VOTERS, /* One of its lists has no majority that can vote. */
	RLK_OLD_LEASE	    /* A client with its lists could miss a lease of this client. */
};

/* Complete @plan; this changes nothing in the cluster. RLK_PLAN_UNSAFE: the lists share no majority
 * with the present ones. */
enum rlk_plan_verdict rlk_node_change_plan(const struct rlk_cluster *cluster,
					   struct rlk_plan *plan);
/* Connect to the added servers, whose addresses the driver has put in their places, and replace the
 * pending change, if there is one. @change is zeroed, except for over(). */
void rlk_node_change_begin(struct rlk_cluster *cluster, struct rlk_node_change *change,
			   const struct rlk_plan *plan);
enum rlk_obstacle rlk_node_change_obstacle(const struct rlk_cluster *cluster,
					   const struct rlk_node_change *change);
/* Call in each turn of the loop while cluster->changes is not NULL: put the pending change into
 * effect if nothing is in its way. A @refusal other than 0 ends all changes with that status.
 * Returns whether a change has ended. */
bool rlk_changes_look(struct rlk_cluster *cluster, int refusal);

#endif
