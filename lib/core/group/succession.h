/* succession.h - what a client's own observations say about the term that a master has stored. */
#ifndef RLK_SUCCESSION_H
#define RLK_SUCCESSION_H

#include "witnesses.h"

/* The arguments of lua/term.lua. The times are on the master's clock. */
struct rlk_term_claim {
	uint64_t epoch;
	uint64_t stale_from_us; /* A later epoch's term that began since then makes the login stale.
				 */
	uint64_t not_before_us; /* A term that began earlier is over. */
	uint64_t since_us;	/* The term that began then continues into this epoch; or 0. */
	bool admitted;		/* That term was. */
};

/* The witnesses have confirmed a master for @node. Call before it replaces the group's last one.
 * Returns true if it is another server or epoch, which needs another login. */
bool rlk_succession_confirm(struct rlk_node *node, const struct rlk_tally *tally, uint64_t now_us);
/* A login has found the run_id, born_us and node_now_us of @found. Returns false if the witnesses
 * have named another process. */
bool rlk_succession_claim(struct rlk_node *node, const struct rlk_enrolment *found,
			  struct rlk_term_claim *claim);
/* The login is complete. */
void rlk_succession_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment);

#endif
