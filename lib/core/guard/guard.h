/* guard.h - decide whether a node may vote. */
#ifndef RLK_GUARD_H
#define RLK_GUARD_H

#include "../node/node.h"

/* An admission backdates a node's born time by this much, which exceeds any lease plus its drift.
 * Clients recognize an admission by this age, so it is part of the protocol. */
#define RLK_ADMITTED_AGE_US UINT64_C(172800000000)

/* Call when the node has logged in. Bars the node from voting on this connection if the driver
 * gives a reason, or if another address in the list leads to the same server. */
void rlk_guard_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t now_us);
/* Call when a node has gone down. Its server may then vote under another address. */
void rlk_guard_lost(struct rlk_core *core, uint64_t now_us);
/* Withdraw the node's votes from open rounds, because its server votes as another node. */
void rlk_guard_withdraw(struct rlk_node *node, uint64_t now_us);
/* A server votes under only one address, although the two lists may use different addresses for it.
 * Returns a copy of @given in which both use the voting address. */
struct rlk_lists rlk_guard_lists(const struct rlk_core *core, const struct rlk_lists *given);
/* Returns true if a review has found the server process that the node has logged in to. */
bool rlk_guard_is_same_process(const struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* Returns false if the options have turned the guard off for this node, and with it the checks. */
bool rlk_guard_applies(const struct rlk_node *node);
/* Set the restart guard: the node does not vote while a lease that it has forgotten may be
 * valid. */
void rlk_guard_set(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us);
/* The same for a node that is already up, and whose born time has changed. */
void rlk_guard_set_again(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t now_us);
/* Lengthen the guard of a node that may have lost locks up to @since_us, on its own clock, without
 * a restart. A time of 0 means that it has not. */
void rlk_guard_erased(struct rlk_node *node, const struct rlk_enrolment *enrolment,
		      uint64_t since_us, uint64_t now_us);
/* Returns the time, on the node's clock, up to which leases may have been granted without the node
 * knowing of them. Both its guard and its fencing floor count from that time. */
uint64_t rlk_guard_born_us(const struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* Call at node->recheck_us. Makes the driver read the incarnation again. */
void rlk_guard_recheck(struct rlk_node *node, uint64_t now_us);
/* The driver calls this with the result of a recheck. Returns true if the node was admitted. Its
 * guard is then lifted, unless switch.c or erasure.c has imposed it, and commands must carry the
 * new born time. */
bool rlk_guard_rechecked(struct rlk_node *node, const struct rlk_recheck *found);

#endif
