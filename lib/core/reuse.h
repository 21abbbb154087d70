/* reuse.h - keeps the release of a supplied token away from the next lease under that token. */
#ifndef RLK_REUSE_H
#define RLK_REUSE_H

#include "attempt.h"

/* The claim has become a debt. */
void rlk_reuse_owe(const struct rlk_node *node, struct rlk_claim *debt);
/* The connection has ended without an answer to the release. */
void rlk_reuse_broken(const struct rlk_node *node, struct rlk_claim *debt);
/* The node has logged in. Addresses the debt to its server, or cancels it. */
void rlk_reuse_follow(const struct rlk_node *node, struct rlk_claim *debt);
/* Does the node lead to the keys that the debt is addressed to? */
bool rlk_reuse_leads_to(const struct rlk_node *node, const struct rlk_claim *debt);
/* Can a release that has been sent still arrive? */
bool rlk_reuse_may_arrive(const struct rlk_node *node, const struct rlk_claim *debt);
/* Could a release delete a key that @attempt gets from @node? */
bool rlk_reuse_excludes(const struct rlk_attempt *attempt, unsigned node);
/* Call before @node is asked for a vote. Returns false if it is excluded. */
bool rlk_reuse_begin(const struct rlk_attempt *attempt, unsigned node);

#endif
