/* probe.c - ask some nodes first, so that competing clients do not split the votes again.
 *
 * The first round of an acquire asks all nodes at once, which is fastest if no other client asks.
 * Later rounds ask a *probe node* alone: the first one that answers promptly, which is the same for
 * all clients that have the nodes in the same order. Only one client at a time gets past it and
 * asks the others. If the probe node refuses, the round is lost and has cost one command.
 *
 * A single node must not decide for long, because its key may be left over from a dead client, so
 * some rounds ask all nodes at once again. The others are also asked if the probe node takes longer
 * than a healthy one.
 *
 * The last repeat after a tie (retries.c) waits for slow nodes. It first asks the slow nodes and
 * those that have refused, so that while it waits it holds no key that the holder or a rival
 * needs. */
#include "../keys/reuse.h"
#include "../lock_parts.h"
#include "../validity.h"
#include "../votes.h"

#define ALL_AT_ONCE_EVERY 4

/* Returns the nodes that can be asked and that answer promptly. Returns 0 if less than a quorum is
 * connected, because a refusal from the probe node would then report an outage as "held". */
static uint32_t find_prompt(const struct rlk_lock *lock, uint64_t now_us)
{
	const struct rlk_core *core = lock->core;
	uint32_t voters = rlk_nodes_voters(core, now_us) & rlk_lists_nodes(&core->lists),
		 prompt = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		uint32_t bit = voters & UINT32_C(1) << i;

		if (bit != 0 &&
		    (core->nodes[i].state != RLK_UP || rlk_reuse_excludes(lock->attempt, i))) {
			voters &= ~bit;
		} else if (now_us < rlk_nodes_prompt_until_us(core, bit)) {
			prompt |= bit;
		}
	}
	return rlk_lists_agree(&core->lists, voters) ? prompt : 0;
}

void rlk_probe_choose(struct rlk_lock *lock)
{
	struct rlk_acquiring *acquiring = &lock->acquiring;
	uint32_t prompt =
		lock->attempt->ticket.seq == 0 ? find_prompt(lock, lock->round.start_us) : 0;
	unsigned max_probes = acquiring->repeats == 0 ? ALL_AT_ONCE_EVERY - 1 : 1;
	bool is_last = acquiring->repeats == RLK_REPEATS_MAX;

	if (!is_last && prompt != 0 && acquiring->probes < max_probes) {
		acquiring->unasked = ~(UINT32_C(1) << __builtin_ctz(prompt));
		acquiring->probes++;
	} else {
		acquiring->unasked = is_last ? prompt & ~acquiring->refused : 0;
		acquiring->probes = 0;
	}
}

bool rlk_probe_is_refused(const struct rlk_lock *lock)
{
	return lock->acquiring.probes != 0 &&
	       lock->votes[__builtin_ctz(~lock->acquiring.unasked)].vote == REDLOCK_VOTE_HELD;
}

bool rlk_probe_waits(struct rlk_lock *lock)
{
	const struct rlk_round *round = &lock->round;
	uint32_t unasked = lock->acquiring.unasked;
	uint64_t now_us = rlk_now(lock->core), at_us = 0;
	/* With a short lease, the other nodes need most of the round. */
	uint64_t latest_us = round->start_us + rlk_until(round->until_us, round->start_us) / 4;

	if (lock->acquiring.probes != 0) {
		at_us = rlk_nodes_prompt_until_us(lock->core,
						  rlk_round_open_votes(round) & ~unasked);
	} else if (round->verdict == RLK_VOTING && rlk_retries_is_patient(lock) &&
		   !rlk_round_is_enough(round, round->yes | unasked)) {
		at_us = rlk_later(now_us, rlk_nodes_patience_us(lock->core));
	}
	at_us = at_us < latest_us ? at_us : latest_us;
	/* Timers run with an older reading of the clock, by which the round may not have timed out
	 * yet. An alarm in the past would then fire forever. */
	rlk_lock_wake_at(lock, now_us < at_us ? at_us : RLK_NEVER);
	return now_us < at_us || now_us >= round->until_us;
}
