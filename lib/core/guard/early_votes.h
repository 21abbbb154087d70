/* early_votes.h - votes of nodes whose restart guard has not expired yet. */
#ifndef RLK_EARLY_VOTES_H
#define RLK_EARLY_VOTES_H

#include "../lists.h"
#include "../node/node.h"

/* Returns the time from which the node may vote, as far as is known at @now_us. This is when its
 * guard expires, or sooner if it may vote early. */
uint64_t rlk_early_from_us(const struct rlk_node *node, uint64_t now_us);
/* These return the nodes that are in their restart guard, and the subset that votes early. */
uint32_t rlk_early_guarded(const struct rlk_core *core, uint64_t now_us);
uint32_t rlk_early_nodes(const struct rlk_core *core, uint64_t now_us);
/* Returns the votes that a lease needs at @now_us. See rlk_lists_needed(). */
struct rlk_lists rlk_early_needed(const struct rlk_core *core, uint64_t now_us);

enum rlk_early_obstacle {
	RLK_EARLY_OTHER,     /* A node is young, or early votes are not needed. */
	RLK_EARLY_ALONE,     /* The node is the only one in its list, and is remote. */
	RLK_EARLY_INCOMPLETE /* The only obstacle is that another node is unavailable. */
};

/* Returns why a withheld node does not vote early. The result is only used in messages. */
enum rlk_early_obstacle rlk_early_obstacle(const struct rlk_node *node, uint64_t now_us);

/* Returns true if the restart guard keeps the node from casting any vote, even an early one. */
static inline bool rlk_early_withholds(const struct rlk_node *node, uint64_t now_us)
{
	return rlk_node_guarded(node, now_us) && now_us < rlk_early_from_us(node, now_us);
}

#endif
