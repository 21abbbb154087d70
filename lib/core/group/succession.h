/* succession.h - checks the term that a master has stored against what this client has seen. */
#ifndef RLK_SUCCESSION_H
#define RLK_SUCCESSION_H

#include "witnesses.h"

/* The arguments of lua/term.lua. The times are on the master's clock. */
struct rlk_term_claim {
	uint64_t epoch;
	/* The login is stale if the term of a later epoch has begun since this time. */
	uint64_t stale_from_us;
	uint64_t not_before_us; /* A term that began before this time has ended. */
	uint64_t since_us;	/* The start of a term that continues into this epoch, or 0. */
	bool admitted;		/* The master was admitted in that term. */
};

/* Call when the witnesses have confirmed a master for @node, before it is stored in the group.
 * Returns true if the server or the epoch has changed, which requires a new login. */
bool rlk_succession_confirm(struct rlk_node *node, const struct rlk_tally *tally, uint64_t now_us);
/* Fills in @claim, once a login has read the run_id, born_us and node_now_us of @found. Returns
 * false if the witnesses have named another process. */
bool rlk_succession_claim(struct rlk_node *node, const struct rlk_enrolment *found,
			  struct rlk_term_claim *claim);
/* Call when the login is complete. */
void rlk_succession_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment);

#endif
