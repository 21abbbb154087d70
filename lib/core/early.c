/* early.c - votes of nodes whose restart guard is not over yet.
 *
 * The guard counts from born, which is the first log-in of any client. The server may have run for
 * much longer than that:
 *
 *   process starts        longest lease later
 *        |---------------------|   born                  longest lease later
 *                                   |----------------------------|
 *        |       young         |    |           early            |     ordinary votes
 *
 * Once it is no longer *young*, it cannot have forgotten a lease in a restart (history.c). But it
 * may have been put behind the address a moment ago, and no new client can tell. So until its guard
 * is over, its vote is *early*: it counts only if all nodes of the list say yes. Another client's
 * lease stands on a majority, so one of them refuses, unless a majority was replaced.
 *
 * A list with one node has no such protection, and has early votes only if the server is on this
 * machine. Where a majority of a list has ordinary votes, early ones add nothing and are not asked
 * for. */
#include "early.h"

#include "cluster.h"

/* The nodes whose guard is known to be over. */
static uint32_t find_ordinary(const struct rlk_cluster *cluster, uint64_t now_us)
{
	uint32_t ordinary = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		ordinary |= (uint32_t)(node->state == RLK_UP && !rlk_node_guarded(node, now_us))
			    << i;
	}
	return ordinary;
}

/* From when all nodes of @list can vote, early or not; RLK_NEVER: not as things stand. */
static uint64_t all_vote_us(const struct rlk_cluster *cluster, uint32_t list)
{
	uint64_t from_us = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		if ((list >> i & 1) == 0) {
			continue;
		}
		if (!rlk_node_is_reachable(node) || node->barred || node->suspect ||
		    (rlk_count(list) == 1 && !node->is_local)) {
			return RLK_NEVER;
		}
		from_us = node->young_until_us > from_us ? node->young_until_us : from_us;
	}
	return from_us;
}

uint64_t rlk_early_from_us(const struct rlk_node *node, uint64_t now_us)
{
	const struct rlk_lists *lists = &node->cluster->lists;
	uint32_t ordinary = find_ordinary(node->cluster, now_us), needed = 0;
	uint64_t from_us = 0, list_us;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		if (rlk_count(lists->nodes[i] & ordinary) < lists->quorum[i]) {
			needed |= lists->nodes[i];
			list_us = all_vote_us(node->cluster, lists->nodes[i]);
			from_us = list_us > from_us ? list_us : from_us;
		}
	}
	return (needed >> node->index & 1) != 0 && from_us < node->guard_until_us
		       ? from_us
		       : node->guard_until_us;
}

struct rlk_lists rlk_early_needed(const struct rlk_cluster *cluster, uint64_t now_us)
{
	uint32_t early = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		early |= (uint32_t)(rlk_node_guarded(node, now_us) &&
				    !rlk_early_withholds(node, now_us))
			 << i;
	}
	return rlk_lists_needed(&cluster->lists, early);
}
