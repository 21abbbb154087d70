/* early_votes.h - votes of nodes whose restart guard is not over yet. */
#ifndef RLK_EARLY_VOTES_H
#define RLK_EARLY_VOTES_H

#include "lists.h"
#include "node.h"

/* From when the node votes, as far as is known at @now_us: when its guard ends, or before that with
 * early votes. */
uint64_t rlk_early_from_us(const struct rlk_node *node, uint64_t now_us);
/* The nodes that are in their guard; and those of them that vote early. */
uint32_t rlk_early_guarded(const struct rlk_cluster *cluster, uint64_t now_us);
uint32_t rlk_early_nodes(const struct rlk_cluster *cluster, uint64_t now_us);
/* The votes that a lease needs at @now_us: see rlk_lists_needed(). */
struct rlk_lists rlk_early_needed(const struct rlk_cluster *cluster, uint64_t now_us);

enum rlk_early_obstacle {
	RLK_EARLY_OTHER,     /* A node is young, or early votes are not needed. */
	RLK_EARLY_ALONE,     /* It is a single remote server. */
	RLK_EARLY_INCOMPLETE /* All that is missing is another node of the list. */
};

/* Why a node that is withheld does not vote early: for messages. */
enum rlk_early_obstacle rlk_early_obstacle(const struct rlk_node *node, uint64_t now_us);

/* Does the restart guard keep the node from voting? */
static inline bool rlk_early_withholds(const struct rlk_node *node, uint64_t now_us)
{
	return rlk_node_guarded(node, now_us) && now_us < rlk_early_from_us(node, now_us);
}

#endif
