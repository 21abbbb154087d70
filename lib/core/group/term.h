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

/* What a client knows of a voter's masters so far: see succession.c. */
struct rlk_succession {
	/* When the last confirmation of the master expires, and that of its predecessor (or 0). */
	uint64_t confirmed_until_us, former_until_us;
	/* The term that the last login found. */
	uint64_t process, born_us, since_us;
	bool admitted;
	uint64_t unbroken_until_us; /* The term continues into epochs confirmed before this. */
	bool continues;		    /* The term has continued, but no login has stored that yet. */
};

/* For a single server, group is NULL. */
struct rlk_term {
	struct rlk_group *group;
	uint8_t voter;		   /* Which of the group's masters this is. */
	bool seeking;		   /* The node connects as soon as a master is confirmed. */
	bool unconfirmed;	   /* The last wait for a confirmation has failed. */
	bool overflowed;	   /* There was no memory to defer an answer. */
	bool checking;		   /* The master has yet to answer rlk_term_check(). */
	bool outdated;		   /* The master's role or term has changed since the login. */
	uint64_t check_us;	   /* The start of the last check, or of the connection. */
	uint64_t checked_until_us; /* Answers that are read later need another check. */
	uint64_t process;	   /* The digest of the run_id on this connection, or 0. */
	uint64_t trusted_until_us; /* Answers that are read later need another confirmation. */
	uint64_t alone_from_us;	   /* Until then, other clients may trust a former master. */
	uint64_t fence_floor;	   /* No former master has granted a greater fencing token. */
	uint64_t confirm_by_us;	   /* The end of the wait for a confirmation, or 0. */
	uint64_t patient_until_us; /* Because of such a wait, no request times out before this. */
	struct rlk_deferred *deferred, *last_deferred;
	struct rlk_succession succession;
};

/* Returns the time before which the master's answers must be read in order to count. */
static inline uint64_t rlk_term_counts_until_us(const struct rlk_term *term)
{
	return term->trusted_until_us < term->checked_until_us ? term->trusted_until_us
							       : term->checked_until_us;
}

/* Makes the group check its witnesses and voters in the next turn of the loop. */
void rlk_term_wake(struct rlk_group *group);
/* Call before a request is sent to the node. */
void rlk_term_use(struct rlk_node *node, uint64_t now_us);
/* Begins the wait for a confirmation, unless it has begun. */
void rlk_term_await(struct rlk_node *node, uint64_t now_us);
/* Asks the master whether it has been a replica, or has another term, since the login. */
void rlk_term_check(struct rlk_node *node, uint64_t now_us);
/* The driver calls this with the master's answer to rlk_term_check(). */
void rlk_term_checked(struct rlk_node *node, bool is_unchanged);
/* Call for each answer of a node with needs_trust. Returns the answer to act on, or NULL if it is
 * deferred. */
const struct rlk_answer *rlk_term_screen(struct rlk_node *node, struct rlk_request *request,
					 const struct rlk_answer *answer, uint64_t came_us);
/* Call when the connection has closed. Discards the deferred answers. */
void rlk_term_lost(struct rlk_node *node);
/* Call when the node has stopped permanently. Removes it from its group. */
void rlk_term_stop(struct rlk_node *node);

#endif
