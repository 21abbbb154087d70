/* probe.c - ask one node first, so that competing clients do not split the votes again.
 *
 * The first round of an acquire asks all nodes at once, which is fastest if no other client asks.
 * Later rounds ask a *probe node* alone: the first one that answers promptly, which is the same for
 * all clients that have the nodes in the same order. Only one client at a time gets past it and
 * asks the others. If the probe node refuses, the round is over and has cost one command.
 *
 * A single node must not decide for long, because its key may be left from a dead client, so some
 * rounds ask all nodes at once again. The others are also asked if the probe node takes longer than
 * a healthy one. */
#include "lock_parts.h"
#include "reuse.h"
#include "validity.h"
#include "votes.h"

/* Returns RLK_NODES_MAX if the nodes that can be asked are no quorum, because a refusal from the
 * probe node would then report an outage as "held by another owner". */
static unsigned probe_node_of(const struct rlk_lock *lock, uint64_t now_us)
{
	const struct rlk_cluster *cluster = lock->cluster;
	uint32_t voters = rlk_nodes_voters(cluster, now_us) & rlk_lists_nodes(&cluster->lists);
	unsigned i, probe = RLK_NODES_MAX;

	for (i = cluster->node_count; i-- > 0;) {
		uint32_t bit = voters & UINT32_C(1) << i;

		if (bit != 0 && rlk_reuse_excludes(lock->attempt, i)) {
			voters &= ~bit;
		} else if (now_us < rlk_nodes_prompt_until_us(cluster, bit)) {
			probe = i;
		}
	}
	return rlk_lists_agree(&cluster->lists, voters) ? probe : RLK_NODES_MAX;
}

bool rlk_probe_ask(struct rlk_lock *lock)
{
	uint64_t start_us = lock->round.start_us, others_us, latest_us;
	unsigned probe =
		rlk_retries_may_probe(lock) ? probe_node_of(lock, start_us) : RLK_NODES_MAX;

	if (probe == RLK_NODES_MAX || rlk_attempt_ask(lock->attempt, probe, RLK_OP_ACQUIRE,
						      lock->round.serial, start_us) != RLK_YES) {
		return false;
	}
	lock->acquiring.probe_node = (uint8_t)probe;
	lock->acquiring.probes++;
	lock->acquiring.probe_open = true;
	/* With a short lease, the other nodes need most of the round. */
	latest_us = rlk_later(start_us, rlk_until(lock->round.until_us, start_us) / 4);
	others_us = rlk_nodes_prompt_until_us(lock->cluster, UINT32_C(1) << probe);
	rlk_lock_wake_at(lock, others_us < latest_us ? others_us : latest_us);
	return true;
}
