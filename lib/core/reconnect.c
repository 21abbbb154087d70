/* reconnect.c - cut the pause before a reconnection short when a quorum depends on it.
 *
 * The pauses between connections to a node that is down grow to seconds, which costs nothing while
 * the other nodes are a quorum. In a rolling restart, however, the next node is stopped as soon as
 * the last one is back, and a lease would be at risk before the client had noticed that.
 *
 * The pauses are cut short once when the quorum is lost, and after each failed renewal, so a long
 * outage causes additional connections only until the leases have expired. */
#include "reconnect.h"

#include "validity.h"

static void reconnect_by(struct rlk_cluster *cluster, uint64_t at_us)
{
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		struct rlk_node *node = &cluster->nodes[i];

		if (node->reconnect_us != RLK_NEVER && node->reconnect_us > at_us) {
			node->reconnect_us = at_us;
			rlk_node_wake_by(node, at_us);
		}
	}
}

void rlk_reconnect_soon(struct rlk_cluster *cluster)
{
	reconnect_by(cluster,
		     rlk_later(rlk_now(cluster), rlk_us(cluster->config.reconnect_min_ms)));
}

void rlk_reconnect_if_needed(struct rlk_cluster *cluster)
{
	uint32_t up = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		up |= (uint32_t)(cluster->nodes[i].state == RLK_UP) << i;
	}
	if (rlk_lists_agree(&cluster->lists, up)) {
		return;
	}
	reconnect_by(cluster, rlk_now(cluster));
	/* A connection that is under way may have begun before the node was back. */
	for (i = 0; i < cluster->node_count; i++) {
		if (cluster->nodes[i].state == RLK_CONNECTING && !cluster->nodes[i].fresh) {
			rlk_retry_reset(&cluster->nodes[i].reconnect);
		}
	}
}
