/* retries.c - whether and when a lost round is followed by another.
 *
 * There is one rule: a round is *repeated* if the nodes that might grant the lock now are a quorum.
 * Such a round has shown neither a holder nor an outage, so its outcome is not reported, even to a
 * program that does not wait. Otherwise the acquire fails, joins the queues, or backs off.
 *
 * The rule also lets a round give up on slow nodes. In a *tie*, a quorum has answered but is
 * divided, and the competing clients block each other with their grants. Another round among the
 * prompt nodes settles that sooner than a slow vote would, and the pauses between the repeats add
 * up to more time than any rival takes to release its keys.
 *
 * However, the refusals may be for a dead client's keys. So the last repeat is *patient*: it waits
 * for the slow votes. Meanwhile it watches the prompt nodes, because a live owner soon releases its
 * keys, or copies them to the other nodes. */
#include "../guard/early_votes.h"
#include "../kinds/parts.h"
#include "../lock_parts.h"
#include "../node/reconnect.h"
#include "../validity.h"
#include "../votes.h"

#define SPLITS_MAX 3
#define RELEASE_CHECK_US 1000

/* ---- Repeating a round ----------------------------------------------------------------------- */

/* Returns true if node @i might grant the lock in a new round. The caller accounts for refusals. A
 * node that has failed gets another chance only if the cause is gone. */
static bool might_grant(const struct rlk_lock *lock, unsigned i, int status, uint64_t now_us)
{
	const struct rlk_node *node = &lock->core->nodes[i];
	const struct rlk_vote_note *note = &lock->votes[i];
	bool is_supplied = lock->config.token_len > 0;

	/* A supplied token could not be used on the new connection: see reuse.c. */
	if (!rlk_node_may_vote(node, now_us)) {
		return status == REDLOCK_ENOQUORUM && !is_supplied &&
		       rlk_node_is_stale(node, lock->asked_us, now_us);
	}
	/* Other nodes' failures have kept rlk_fence_mend() from choosing a better token, or the
	 * attempts of rivals keep raising the node's floor, which is a split vote in effect. */
	if (note->fence != RLK_FENCE_FINE) {
		return rlk_round_reason(&lock->round) == RLK_NO_QUORUM ||
		       (status == REDLOCK_ENOQUORUM &&
			(rlk_fence_out_of_reach(lock) >> i & 1) == 0);
	}
	switch (note->vote) {
	case REDLOCK_VOTE_UNREACHABLE:
	case REDLOCK_VOTE_TIMED_OUT:
		/* It is back, or the round was lost without it and has not waited for it. */
		return !lock->round.ran_out || node->lost_us >= lock->round.start_us;
	case REDLOCK_VOTE_ERROR: /* The node may only have been skipped for a pending release. */
		return is_supplied && status == REDLOCK_EHELD && !note->failed;
	default:
		return true;
	}
}

/* Our grants may have blocked the very clients whose keys refused us, so that nobody has won. A
 * lock that can wait leaves such a split to the queues, or to the client that came closest to a
 * quorum. */
static bool may_be_split(const struct rlk_lock *lock, bool will_queue, uint64_t now_us)
{
	const struct rlk_round *round = &lock->round;
	struct rlk_lists needed = rlk_round_needed(round);
	unsigned max_repeats = rlk_lists_agree(&needed, round->no) ? 1 : SPLITS_MAX;

	if (now_us < lock->acquiring.deadline_us) {
		max_repeats = !will_queue && rlk_lists_nearly_agree(&needed, round->yes);
	}
	return round->yes != 0 && lock->acquiring.repeats < max_repeats;
}

/* What the client knows of its neighbors may be out of date. A repeat reads their notices again. */
static bool repeat_hindered(struct rlk_lock *lock, int status, uint64_t now_us)
{
	struct rlk_acquiring *acquiring = &lock->acquiring;
	bool repeats = status == REDLOCK_EHELD
			       ? may_be_split(lock, false, now_us)
			       : acquiring->mismatches < SPLITS_MAX ||
					 rlk_neighbors_may_yield(lock->core, now_us);

	if (!repeats) {
		acquiring->repeats = 0;
	} else if (status == REDLOCK_EHELD || acquiring->repeats == 0) {
		acquiring->repeats++;
	}
	if (status == REDLOCK_EMISMATCH && acquiring->mismatches < RLK_REPEATS_MAX) {
		acquiring->mismatches++;
	}
	return repeats;
}

bool rlk_retries_repeat(struct rlk_lock *lock, int status, bool will_queue, uint64_t now_us)
{
	struct rlk_acquiring *acquiring = &lock->acquiring;
	struct rlk_lists needed;
	uint32_t candidates = 0;
	unsigned i;

	if (lock->is_hindered && (status == REDLOCK_EHELD || status == REDLOCK_EMISMATCH)) {
		return repeat_hindered(lock, status, now_us);
	}
	if (status == REDLOCK_ENOQUORUM) {
		rlk_reconnect_search(lock->core, lock->asked_us);
	}
	needed = rlk_early_needed(lock->core, now_us);
	for (i = 0; i < lock->core->node_count; i++) {
		candidates |= (uint32_t)might_grant(lock, i, status, now_us) << i;
	}
	/* If the round failed with an outage, nodes that refused still count, because a quorum of
	 * refusals would change the status. */
	if (status == REDLOCK_EHELD && !may_be_split(lock, will_queue, now_us)) {
		candidates &= ~acquiring->refused;
	}
	if ((status != REDLOCK_EHELD && status != REDLOCK_ENOQUORUM) ||
	    acquiring->repeats == RLK_REPEATS_MAX || !rlk_lists_agree(&needed, candidates)) {
		acquiring->repeats = 0;
		return false;
	}
	for (i = 0; i < lock->core->node_count; i++) {
		if ((candidates >> i & 1) != 0 && lock->core->nodes[i].suspect) {
			rlk_node_replace_connection(&lock->core->nodes[i], now_us);
		}
	}
	acquiring->repeats++;
	acquiring->fence_retries = 0;
	return true;
}

uint64_t rlk_retries_pause_us(struct rlk_lock *lock, int status)
{
	uint64_t max_us = 2 * rlk_nodes_patience_us(lock->core);
	unsigned count =
		status == REDLOCK_EMISMATCH ? lock->acquiring.mismatches : lock->acquiring.repeats;
	uint64_t limit_us = max_us >> (RLK_REPEATS_MAX - count);

	if (lock->acquiring.repeats == 1 && status == REDLOCK_EHELD) {
		return 0;
	}
	return rlk_pause_us(limit_us, limit_us, 0, &lock->core->random);
}

/* ---- Ties ------------------------------------------------------------------------------------ */

bool rlk_retries_is_patient(const struct rlk_lock *lock)
{
	uint32_t freed = lock->round.yes;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		freed |= (uint32_t)(lock->votes[i].fence != RLK_FENCE_FINE) << i;
	}
	return lock->acquiring.repeats == RLK_REPEATS_MAX && (lock->acquiring.refused & freed) == 0;
}

bool rlk_retries_break_tie(struct rlk_lock *lock)
{
	const struct rlk_round *round = &lock->round;
	uint64_t until_us;

	if (lock->acquiring.confirm_until_us != 0 || round->tops_up ||
	    !rlk_round_is_enough(round, (round->yes | round->no) & ~rlk_fence_out_of_reach(lock))) {
		return false;
	}
	if (rlk_retries_is_patient(lock)) {
		rlk_lock_wake_at(lock,
				 rlk_later(rlk_now(lock->core), rlk_nodes_patience_us(lock->core)));
		return false;
	}
	until_us = rlk_nodes_prompt_until_us(lock->core, rlk_round_open_votes(round));
	if (rlk_now(lock->core) >= until_us) {
		return true;
	}
	rlk_lock_wake_at(lock, until_us);
	return false;
}

/* Returns true if a refusal includes the remaining TTL of the other lease. It does for a reader and
 * for a lock on several resources. Other locks have to ask separately. */
static bool refusal_has_ttl(const struct rlk_lock *lock)
{
	return lock->config.shared || rlk_is_several(lock->name);
}

void rlk_retries_watch(struct rlk_lock *lock, uint64_t now_us)
{
	struct rlk_attempt *attempt = lock->attempt;
	unsigned i;

	if (!rlk_retries_is_patient(lock)) {
		return;
	}
	for (i = 0; i < lock->core->node_count; i++) {
		/* After anything but a clean refusal, the key may be set, and must stay claimed. */
		if (attempt->claims[i].state != RLK_CLAIM_NONE ||
		    attempt->claims[i].unanswered != 0) {
			continue;
		}
		if (lock->votes[i].vote == REDLOCK_VOTE_HELD) {
			rlk_attempt_ask(attempt, i, RLK_OP_ACQUIRE, lock->round.serial, now_us);
		} else if ((lock->acquiring.unasked >> i & 1) != 0 && !refusal_has_ttl(lock)) {
			rlk_attempt_ask(attempt, i, RLK_OP_REMAINING, lock->round.serial, now_us);
		}
	}
}

void rlk_retries_watched(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
			 const struct rlk_answer *answer)
{
	uint32_t bit = lock->acquiring.unasked & UINT32_C(1) << node;

	if (bit != 0 && answer->kind == RLK_VALUE && answer->remaining_ms > 0) {
		lock->acquiring.unasked &= ~bit;
		lock->acquiring.refusers |= bit;
		rlk_votes_note_refusal(lock, node, REDLOCK_VOTE_HELD, request);
	}
}

/* ---- Supplied tokens: a node is not asked until it has answered the last release ------------- */

bool rlk_retries_await_releases(struct rlk_lock *lock, uint64_t now_us)
{
	const struct rlk_core *core = lock->core;
	uint32_t behind = 0;
	unsigned i;

	for (i = 0; lock->config.token_len > 0 && i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];

		behind |= (uint32_t)(!node->suspect && node->first != NULL &&
				     node->first->asked_us <= lock->decided_us)
			  << i;
	}
	/* A node does not count as slow because the client has not been listening. On a slow loop,
	 * this alarm may be the first of its turn, so a delay during the last round counts too. */
	if (behind == 0 || (lock->acquiring.repeats < RLK_REPEATS_MAX &&
			    core->timers.excused_us <= lock->round.start_us &&
			    now_us >= rlk_nodes_prompt_until_us(core, behind))) {
		return false;
	}
	rlk_lock_wake_at(lock, rlk_later(now_us, RELEASE_CHECK_US));
	return true;
}

bool rlk_retries_came_too_soon(const struct rlk_lock *lock)
{
	uint32_t healthy, unasked = 0;
	unsigned i;

	if (lock->config.token_len == 0 || lock->acquiring.last_status != REDLOCK_EHELD) {
		return false;
	}
	healthy = rlk_nodes_voters(lock->core, rlk_now(lock->core));
	for (i = 0; i < lock->core->node_count; i++) {
		healthy &= ~((uint32_t)lock->votes[i].failed << i);
		unasked |= (uint32_t)(lock->votes[i].vote == REDLOCK_VOTE_ERROR) << i;
	}
	return (healthy & unasked & lock->round.fault) != 0 &&
	       rlk_round_is_enough(&lock->round, healthy);
}

/* ---- Backing off ----------------------------------------------------------------------------- */

void rlk_retries_drop_query(struct rlk_lock *lock)
{
	if (lock->acquiring.query != NULL) {
		rlk_attempt_leave(lock->acquiring.query);
		lock->acquiring.query = NULL;
	}
}

/* Shorten the pause if the other lease expires sooner. */
static void heard_remaining(void *owner, unsigned node, const struct rlk_request *request,
			    const struct rlk_answer *answer)
{
	struct rlk_lock *lock = owner;
	uint64_t free_us, now_us;

	(void)request;
	if (lock->state != RLK_PAUSING || answer->kind != RLK_VALUE ||
	    (answer->remaining_ms < 0 && !answer->no_expiry)) {
		return;
	}
	rlk_votes_note_expiry(lock, node, answer);
	free_us = rlk_votes_free_again_us(lock);
	now_us = rlk_now(lock->core);
	if (free_us != RLK_NEVER && rlk_later(now_us, free_us) < lock->alarm.at_us) {
		rlk_lock_wake_at(lock, rlk_later(now_us, free_us));
	}
}

static void ask_remaining(struct rlk_lock *lock)
{
	uint64_t now_us;
	unsigned i;

	if (lock->round.no == 0) {
		return;
	}
	lock->acquiring.query =
		rlk_attempt_new(lock->core, lock->name, lock->config.ttl_ms, NULL, 0);
	if (lock->acquiring.query == NULL) {
		return; /* Keep the pause that the backoff has chosen. */
	}
	lock->acquiring.query->owner = lock;
	lock->acquiring.query->heard = heard_remaining;
	now_us = rlk_now(lock->core);
	for (i = 0; i < lock->core->node_count; i++) {
		/* Do not ask a node that refused only the fencing token: the answer would replace
		 * that reason in the report. */
		if (lock->votes[i].vote == REDLOCK_VOTE_HELD) {
			rlk_attempt_ask(lock->acquiring.query, i, RLK_OP_REMAINING, 0, now_us);
		}
	}
}

/* On a slow loop, every pause ends in the next turn, so locks that have split the votes could
 * refuse each other forever. Half of their pauses therefore last for another turn. */
bool rlk_retries_pause_again(struct rlk_lock *lock, uint64_t now_us)
{
	struct rlk_core *core = lock->core;

	if (core->timers.excused_us <= lock->round.start_us || lock->round.yes == 0 ||
	    lock->acquiring.repeats != 0 || rlk_random(&core->random) >> 63 == 0) {
		return false;
	}
	rlk_lock_wake_at(lock, rlk_later(now_us, rlk_us(core->config.retry_min_ms)));
	return true;
}

void rlk_retries_back_off(struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t pause_us = rlk_lock_backoff_us(lock);
	uint64_t free_us = refusal_has_ttl(lock) ? rlk_votes_free_again_us(lock) : RLK_NEVER;

	lock->way = REDLOCK_WAY_PAUSES;
	lock->acquiring.retries = true;
	lock->acquiring.fence_retries = 0;
	rlk_lock_wake_at(lock, rlk_later(now_us, pause_us < free_us ? pause_us : free_us));
	if (!refusal_has_ttl(lock)) {
		ask_remaining(lock);
	}
}
