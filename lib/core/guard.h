/* guard.h - may this node vote? */
#ifndef RLK_GUARD_H
#define RLK_GUARD_H

#include "node.h"

/* The node has logged in. Bar it, so that it never votes on this connection, if the driver gives a
 * reason, or if another address of the list leads to the same server. */
void rlk_guard_admit(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us);
/* A node is down: a server that votes under its address may do so under another one from now on. */
void rlk_guard_lost(struct rlk_cluster *cluster, uint64_t now_us);
/* A server votes under one address, though each list may name it by another. Returns @given with
 * the voting address in place of the other. */
struct rlk_lists rlk_guard_lists(const struct rlk_cluster *cluster, const struct rlk_lists *given);
/* Set the restart guard: the node does not vote while a lease that it has forgotten may be
 * valid. */
void rlk_guard_set(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us);

#endif
