/* reuse.h - keep the release of a supplied token from deleting the next lease under that token. */
#ifndef RLK_REUSE_H
#define RLK_REUSE_H

#include "../attempt.h"

/* Call when a claim has become a debt. Addresses the debt to the node's current server. */
void rlk_reuse_owe(const struct rlk_node *node, struct rlk_claim *debt);
/* Call when the connection has closed without an answer to the release. */
void rlk_reuse_broken(const struct rlk_node *node, struct rlk_claim *debt);
/* Call when the node has logged in. Addresses the debt to its server, or cancels it. */
void rlk_reuse_follow(const struct rlk_node *node, struct rlk_claim *debt);
/* Returns true if the node leads to the process or the data that the debt is addressed to. */
bool rlk_reuse_leads_to(const struct rlk_node *node, const struct rlk_claim *debt);
/* Returns true if a release that has been sent can still reach the server. */
bool rlk_reuse_may_arrive(const struct rlk_node *node, const struct rlk_claim *debt);
/* Returns true if a pending release could delete a key that @attempt gets from @node. */
bool rlk_reuse_excludes(const struct rlk_attempt *attempt, unsigned node);
/* Call before @node is asked for a vote. Returns false if it is excluded. */
bool rlk_reuse_begin(const struct rlk_attempt *attempt, unsigned node);

#endif
