/* early_votes.c - votes of nodes whose restart guard has not expired yet.
 *
 * The guard counts from born, which is the first login of any client. The server may have run for
 * much longer than that:
 *
 *   process starts        longest lease later
 *        |---------------------|   born                  longest lease later
 *                                   |----------------------------|
 *        |       young         |    |           early            |     ordinary votes
 *
 * Once the server is no longer *young*, it cannot have forgotten a lease in a restart (history.c).
 * But it may have been put behind the address a moment ago, and no new client can tell. So until
 * its guard expires, its vote is *early*: it counts only if all nodes of the list grant the lock.
 * Another client's lease has keys on a majority, so at least one node refuses, unless a majority
 * was replaced.
 *
 * A vote for a new lease stays early even if the guard expires during the round. The node may have
 * restarted since it voted, without our noticing, and the holder whom it had forgotten may have set
 * its key there again and renewed its lease. A lease that is valid has no such rival, so its votes
 * are judged by the present time.
 *
 * A list with one node has no such protection, and has early votes only if the server is on this
 * machine. Where a majority of a list has ordinary votes, early ones add nothing and are not asked
 * for. */
#include "early_votes.h"

#include "../core.h"

/* The state of a client's nodes, as bit sets. */
struct nodes {
	uint32_t guarded, young;
	uint32_t ordinary; /* Nodes whose guard is known to have expired. */
	uint32_t absent;   /* Nodes that cannot vote, regardless of their age. */
	uint32_t local;
};

static struct nodes classify_nodes(const struct rlk_core *core, uint64_t now_us)
{
	struct nodes nodes = {0};
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		bool is_guarded = rlk_node_guarded(node, now_us);
		bool is_absent = !rlk_node_is_reachable(node) || node->barred || node->suspect;

		nodes.guarded |= (uint32_t)is_guarded << i;
		nodes.young |= (uint32_t)rlk_node_is_young(node, now_us) << i;
		nodes.ordinary |= (uint32_t)(node->state == RLK_UP && !is_guarded) << i;
		nodes.absent |= (uint32_t)is_absent << i;
		nodes.local |= (uint32_t)node->is_local << i;
	}
	return nodes;
}

/* Returns the nodes of every list that has no majority of ordinary votes. */
static uint32_t find_needed(const struct rlk_lists *lists, const struct nodes *nodes)
{
	uint32_t needed = 0;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		if (rlk_count(lists->nodes[i] & nodes->ordinary) < lists->quorum[i]) {
			needed |= lists->nodes[i];
		}
	}
	return needed;
}

/* Returns the remote nodes that are the only node of a list. */
static uint32_t find_alone(const struct rlk_lists *lists, const struct nodes *nodes)
{
	uint32_t alone = 0;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		alone |= rlk_count(lists->nodes[i]) == 1 ? lists->nodes[i] : 0;
	}
	return alone & ~nodes->local;
}

uint64_t rlk_early_from_us(const struct rlk_node *node, uint64_t now_us)
{
	const struct rlk_core *core = node->core;
	struct nodes nodes = classify_nodes(core, now_us);
	uint32_t needed = find_needed(&core->lists, &nodes);
	uint32_t alone = find_alone(&core->lists, &nodes) & ~nodes.ordinary;
	uint64_t from_us = 0;
	unsigned i;

	if ((needed >> node->index & 1) == 0 || (needed & nodes.absent) != 0 || alone != 0) {
		return node->guard_until_us;
	}
	for (i = 0; i < core->node_count; i++) {
		if ((needed >> i & 1) != 0 && core->nodes[i].young_until_us > from_us) {
			from_us = core->nodes[i].young_until_us;
		}
	}
	return from_us < node->guard_until_us ? from_us : node->guard_until_us;
}

enum rlk_early_obstacle rlk_early_obstacle(const struct rlk_node *node, uint64_t now_us)
{
	const struct rlk_lists *lists = &node->core->lists;
	struct nodes nodes = classify_nodes(node->core, now_us);
	uint32_t needed = find_needed(lists, &nodes), bit = UINT32_C(1) << node->index;

	if ((find_alone(lists, &nodes) & bit) != 0) {
		return RLK_EARLY_ALONE;
	}
	return (needed & bit) != 0 && (needed & nodes.absent) != 0 && (needed & nodes.young) == 0
		       ? RLK_EARLY_INCOMPLETE
		       : RLK_EARLY_OTHER;
}

uint32_t rlk_early_guarded(const struct rlk_core *core, uint64_t now_us)
{
	return classify_nodes(core, now_us).guarded;
}

uint32_t rlk_early_nodes(const struct rlk_core *core, uint64_t now_us)
{
	uint32_t early = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		bool is_early =
			rlk_node_guarded(node, now_us) && !rlk_early_withholds(node, now_us);

		early |= (uint32_t)is_early << i;
	}
	return early;
}

struct rlk_lists rlk_early_needed(const struct rlk_core *core, uint64_t now_us)
{
	return rlk_lists_needed(&core->lists, rlk_early_nodes(core, now_us));
}
