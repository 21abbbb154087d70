/* node_queue.h - notifications from the nodes, on which locks wait behind other clients. */
#ifndef RLK_NODE_QUEUE_H
#define RLK_NODE_QUEUE_H

#include "cluster.h"

/* A notification from a node. */
struct rlk_notification {
	bool yours;	    /* The key is reserved for us; else we are next in the queue. */
	uint32_t name, seq; /* The end of the name's hash, and the ticket: as we gave them. */
	uint32_t in_ms;	    /* If we are next: when to look, unless a notification comes first. */
};

/* From the driver. */
void rlk_node_notified(struct rlk_cluster *cluster, unsigned node,
		       const struct rlk_notification *call);
/* The client is subscribed at the node from now on. */
void rlk_node_subscribed(struct rlk_node *node);
/* The subscription has failed or ended. @for_good: the node does not allow it on this connection.
 * @why: in words, or NULL. */
void rlk_node_unsubscribed(struct rlk_node *node, bool for_good, const char *why);

/* Subscribe at a node that is up, if any lock wants to be notified. */
void rlk_node_subscribe(struct rlk_node *node);
/* The node had too much to do for some locks to join its queue: they try again. */
void rlk_node_join_again(struct rlk_node *node, uint64_t now_us);
/* Would it notify us? */
bool rlk_node_may_notify(const struct rlk_node *node, uint64_t now_us);

#endif
