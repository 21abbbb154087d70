/* early.h - votes of nodes whose restart guard is not over yet. */
#ifndef RLK_EARLY_H
#define RLK_EARLY_H

#include "lists.h"
#include "node.h"

/* From when the node votes, as far as is known at @now_us: when its guard ends, or before that with
 * early votes. */
uint64_t rlk_early_from_us(const struct rlk_node *node, uint64_t now_us);
/* The votes that a lease needs at @now_us: see rlk_lists_needed(). */
struct rlk_lists rlk_early_needed(const struct rlk_cluster *cluster, uint64_t now_us);

/* Does the restart guard keep the node from voting? */
static inline bool rlk_early_withholds(const struct rlk_node *node, uint64_t now_us)
{
	return rlk_node_guarded(node, now_us) && now_us < rlk_early_from_us(node, now_us);
}

#endif
