/* node_queue.h - notifications for locks that wait in the nodes' queues, behind other clients. */
#ifndef RLK_NODE_QUEUE_H
#define RLK_NODE_QUEUE_H

#include "../core.h"

/* In a ticket, the index of one of several resources is stored above this bit of the number. */
#define RLK_TICKET_PART_AT 28

/* A notification from a node. */
struct rlk_notification {
	bool yours;	    /* True if the key is reserved for us, false if we are only next. */
	uint8_t part;	    /* Which of the lock's resources it is about. */
	uint32_t name, seq; /* The low bits of the name's hash, and our ticket number. */
	uint32_t in_ms;	    /* If we are next, when to check again unless notified first. */
};

/* The driver calls this for each notification. */
void rlk_node_notified(struct rlk_core *core, unsigned node,
		       const struct rlk_notification *notification);
/* Call when the node has confirmed the subscription. */
void rlk_node_subscribed(struct rlk_node *node);
/* Call when the subscription has failed or was closed. @permanent means that the node does not
 * allow it on this connection. @why is an error message, or NULL. */
void rlk_node_unsubscribed(struct rlk_node *node, bool permanent, const char *why);
/* Call when the node has reported that its clock read @node_us, at some time since @asked_us. */
void rlk_node_correct_queue_clock(struct rlk_node *node, uint64_t asked_us, uint64_t node_us);

/* Subscribe at a node that is up, if any lock wants to be notified. */
void rlk_node_subscribe(struct rlk_node *node);
/* Retry the joins that were postponed because the node had too many pending requests. */
void rlk_node_join_again(struct rlk_node *node, uint64_t now_us);
/* Returns true if the node can currently send us notifications. */
bool rlk_node_may_notify(const struct rlk_node *node, uint64_t now_us);

#endif
