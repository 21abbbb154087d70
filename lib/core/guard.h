/* guard.h - may this node vote? */
#ifndef RLK_GUARD_H
#define RLK_GUARD_H

#include "node.h"

/* How far back an admission dates born: longer than any lease, with its drift. Clients recognize an
 * admission by this age, so it is part of the protocol. */
#define RLK_ADMITTED_AGE_US UINT64_C(172800000000)

/* The node has logged in. Bar it, so that it never votes on this connection, if the driver gives a
 * reason, or if another address of the list leads to the same server. */
void rlk_guard_admit(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us);
/* A node is down: a server that votes under its address may do so under another one from now on. */
void rlk_guard_lost(struct rlk_cluster *cluster, uint64_t now_us);
/* The server of this node votes under another one: its votes in open rounds no longer count. */
void rlk_guard_withdraw(struct rlk_node *node, uint64_t now_us);
/* A server votes under one address, though each list may name it by another. Returns @given with
 * the voting address in place of the other. */
struct rlk_lists rlk_guard_lists(const struct rlk_cluster *cluster, const struct rlk_lists *given);
/* Set the restart guard: the node does not vote while a lease that it has forgotten may be
 * valid. */
void rlk_guard_set(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us);
/* The time on the node's clock up to which leases may have been granted that it does not know. Its
 * fencing floor counts from then, like its guard. */
uint64_t rlk_guard_born_us(const struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* node->recheck_us has come: have the driver read the incarnation again. */
void rlk_guard_recheck(struct rlk_node *node, uint64_t now_us);
/* From the driver. Returns true if the node was admitted: its guard is over, and commands have to
 * carry the new born from now on. */
bool rlk_guard_rechecked(struct rlk_node *node, const struct rlk_recheck *found);

#endif
