/* term.h - the state of a node whose server is the current master of a group: see group.c. */
#ifndef RLK_TERM_H
#define RLK_TERM_H

#include "../ports.h"

/* For how long a master is trusted after a majority of its witnesses was asked. Clients rely on
 * each other's value, so it is part of the protocol. */
#define RLK_TRUST_MS 3000

struct rlk_group;
struct rlk_node;

/* An answer of the master that waits for a confirmation. */
struct rlk_deferred {
	struct rlk_deferred *next;
	struct rlk_request *request;
	struct rlk_answer answer;
	char text[];
};

/* For a single server, group is NULL. */
struct rlk_term {
	struct rlk_group *group;
	uint8_t voter;		   /* Which of the group's masters this is. */
	bool seeking;		   /* The node connects as soon as a master is confirmed. */
	bool unconfirmed;	   /* The last wait for a confirmation has failed. */
	bool overflowed;	   /* There was no memory to defer an answer. */
	uint64_t trusted_until_us; /* Answers that are read later need another confirmation. */
	uint64_t alone_from_us;	   /* Until then, other clients may trust a former master. */
	uint64_t fence_floor;	   /* No former master has granted a greater fencing token. */
	uint64_t confirm_by_us;	   /* The end of the wait for a confirmation, or 0. */
	uint64_t patient_until_us; /* Because of such a wait, no request times out before this. */
	struct rlk_deferred *deferred, *last_deferred;
};

/* Has the group look at its witnesses and voters in the next turn of the loop. */
void rlk_term_wake(struct rlk_group *group);
/* The node is about to be sent a request. */
void rlk_term_use(struct rlk_node *node, uint64_t now_us);
/* Begins the wait for a confirmation, unless it has begun. */
void rlk_term_await(struct rlk_node *node, uint64_t now_us);
/* A node that needs trust has answered. Returns the answer to act on, or NULL if it is deferred. */
const struct rlk_answer *rlk_term_screen(struct rlk_node *node, struct rlk_request *request,
					 const struct rlk_answer *answer, uint64_t came_us);
/* The connection is gone, and with it the deferred answers. */
void rlk_term_lost(struct rlk_node *node);
/* The node has stopped for good, and leaves its group. */
void rlk_term_stop(struct rlk_node *node);

#endif
