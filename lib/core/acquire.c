/* acquire.c - one round of Redlock.
 *
 *   1. Read the clock, and ask all nodes for the key, under a new owner token.
 *   2. Count the grants as they arrive, until they are a quorum or cannot become one.
 *   3. Read the clock again. The lease is won only if enough of its validity is left.
 *   4. Otherwise the round is lost, and steps.c releases its keys on every node that did not
 *      clearly refuse them.
 *
 * Safety rests on these steps alone. Whether and when another round follows is up to retries.c. */
#include "lock_parts.h"
#include "validity.h"
#include "votes.h"

/* ---- The time that a round has --------------------------------------------------------------- */

/* Validity: a lease with less left than this is not worth having. */
static uint64_t least_us(const struct rlk_lock *lock)
{
	uint64_t percent = lock->cluster->config.min_validity_percent;

	return rlk_us(lock->config.ttl_ms) / 100 * percent;
}

/* A lease that was handed over is ours only if that was settled before its end: other clients may
 * have had it since. */
static bool is_too_late_to_inherit(const struct rlk_lock *lock, uint64_t now_us)
{
	return lock->acquiring.inherited_until_us != 0 &&
	       now_us >= lock->acquiring.inherited_until_us;
}

/* Does the deadline of the wait cut this attempt short? The first attempt, with its repeats, is
 * always finished. */
static bool ends_with_wait(const struct rlk_lock *lock)
{
	return lock->acquiring.deadline_us != 0 && lock->acquiring.retries;
}

/* Has the wait ended, or the lease that was handed over? Then healthy nodes may not have had time
 * to answer. */
static bool ends_too_early(const struct rlk_lock *lock, uint64_t now_us)
{
	return (ends_with_wait(lock) && now_us >= lock->acquiring.deadline_us) ||
	       is_too_late_to_inherit(lock, now_us);
}

/* The attempt cannot win any more after this, if its requests left at @left_us without delay. */
static inline uint64_t latest_us(const struct rlk_lock *lock, uint64_t left_us)
{
	uint64_t valid_us =
		rlk_valid_until_us(left_us, lock->config.ttl_ms, lock->cluster->config.drift_ppm);

	if (lock->acquiring.inherited_until_us != 0 &&
	    lock->acquiring.inherited_until_us < valid_us) {
		return lock->acquiring.inherited_until_us;
	}
	return ends_with_wait(lock) && lock->acquiring.deadline_us < valid_us
		       ? lock->acquiring.deadline_us
		       : valid_us - least_us(lock);
}

/* ---- Ask all nodes --------------------------------------------------------------------------- */

static struct rlk_step ask(struct rlk_lock *lock, uint32_t nodes, enum rlk_op op, uint64_t now_us)
{
	uint64_t confirm_until_us = lock->acquiring.confirm_until_us;

	rlk_votes_ask(lock, nodes, op, now_us);
	rlk_lock_wake_at(lock, confirm_until_us != 0 ? confirm_until_us : RLK_NEVER);
	return rlk_acquire_decide(lock);
}

/* The others have the whole node timeout from now on, however long the probe has taken. */
static struct rlk_step ask_the_others(struct rlk_lock *lock)
{
	uint32_t others = lock->acquiring.unasked;

	lock->acquiring.unasked = lock->acquiring.probes = 0;
	return ask(lock, others, RLK_OP_ACQUIRE, rlk_now(lock->cluster));
}

struct rlk_step rlk_acquire_ask(struct rlk_lock *lock, enum rlk_op op)
{
	lock->cluster->counts.rounds++;
	lock->attempts++;
	rlk_votes_open(lock, rlk_now(lock->cluster));
	lock->round.until_us = latest_us(lock, lock->round.start_us);
	if (lock->cluster->mismatched) {
		return rlk_step(RLK_LOSE, REDLOCK_EMISMATCH); /* No key need be set for that. */
	}
	if (lock->acquiring.retries || lock->acquiring.repeats != 0) {
		rlk_probe_choose(lock);
	}
	return ask(lock, ~lock->acquiring.unasked, op, lock->round.start_us);
}

/* ---- Count the votes ------------------------------------------------------------------------- */

void rlk_acquire_heard(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
		       const struct rlk_answer *answer)
{
	if (request->op == RLK_OP_REMAINING) {
		rlk_retries_watched(lock, node, request, answer);
		return;
	}
	switch (answer->kind) {
	case RLK_YES:
		if (lock->round.no != 0 && !request->late &&
		    rlk_round_retract_no(&lock->round, node)) {
			lock->votes[node] = (struct rlk_vote_note){.remaining_ms = -1};
		}
		rlk_votes_note_ours(lock, node, REDLOCK_VOTE_GRANTED, request);
		break;
	case RLK_NO:
		lock->acquiring.refusers |= UINT32_C(1) << node;
		rlk_votes_note_expiry(lock, node, answer);
		if (rlk_node_queue_may_notify_yet(lock, node)) {
			break;
		}
		rlk_votes_note_refusal(lock, node, REDLOCK_VOTE_HELD, request);
		break;
	case RLK_MISSING: /* Handed over, and not there any more. */
		rlk_votes_note_refusal(lock, node, REDLOCK_VOTE_MISSING, request);
		break;
	case RLK_FENCE_LOW:
	case RLK_FENCE_HIGH:
		rlk_fence_refused(lock, node, request, answer);
		break;
	default:
		rlk_votes_note_failure(lock, node, answer->kind, request);
		break;
	}
}

/* Must the lock wait for more votes? Each node tells at log-in which other clients it has seen: see
 * hears_all in cluster.h. */
static bool waits_for_all(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;

	cluster->hears_all = cluster->hears_all && !lock->round.closed &&
			     rlk_round_open_votes(&lock->round) != 0;
	return cluster->hears_all;
}

/* ---- Check the validity, or give the keys back ----------------------------------------------- */

/* Validity: counted from the start of the round, and judged by the clock as it is now, after the
 * deciding answer. */
static struct rlk_step win(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->cluster);
	uint64_t valid_us = rlk_valid_until_us(lock->round.start_us, lock->config.ttl_ms,
					       lock->cluster->config.drift_ppm);
	uint64_t least = least_us(lock);

	if (lock->cluster->mismatched) {
		return rlk_step(RLK_LOSE, REDLOCK_EMISMATCH);
	}
	if (lock->config.max_hold_ms != 0) {
		uint64_t most_us =
			rlk_later(lock->round.start_us, rlk_us(lock->config.max_hold_ms));
		valid_us = most_us < valid_us ? most_us : valid_us;
		if (lock->config.max_hold_ms < lock->config.ttl_ms) {
			least = 0; /* The caller asked for this little. */
		}
	}
	if (rlk_later(now_us, least > RLK_EARLY_US ? least : RLK_EARLY_US) >= valid_us ||
	    is_too_late_to_inherit(lock, now_us)) {
		return rlk_step(RLK_LOSE, REDLOCK_EEXPIRED);
	}
	if (lock->attempt->ticket.seq != 0) {
		lock->cluster->counts.called++;
		lock->round.no |=
			lock->acquiring.may_notify; /* Their notifications may never come. */
	} else {
		lock->name->contended = false; /* Else a client in the queue would have got the
						* key. */
	}
	lock->attempt->lists = lock->round.lists;
	rlk_fence_won(lock);
	atomic_store(&lock->valid_until_us, valid_us);
	lock->decided_us = now_us;
	return rlk_step(RLK_HOLD, 0);
}

static struct rlk_step lose(struct rlk_lock *lock)
{
	int status = rlk_votes_why_refused(lock);

	if (rlk_fence_mend(lock)) {
		return rlk_step(RLK_TRY_OTHER_FENCE, 0);
	}
	/* A refusal is reported at once. For an outage the lock waits a moment for the other nodes,
	 * so that the report has them all. */
	if (rlk_round_reason(&lock->round) == RLK_NO_QUORUM && rlk_votes_wait_for_rest(lock)) {
		return rlk_step(RLK_STAY, 0);
	}
	return rlk_step(RLK_LOSE, rlk_retries_came_too_soon(lock) ? REDLOCK_EHELD : status);
}

/* Can the answers to come still win the round, or change the reason why it is lost? */
static bool is_open(const struct rlk_lock *lock)
{
	return lock->round.verdict == RLK_VOTING ||
	       (lock->round.verdict == RLK_REFUSED &&
		(rlk_fence_is_open(lock) || rlk_round_is_open(&lock->round)));
}

struct rlk_step rlk_acquire_decide(struct rlk_lock *lock)
{
	if (lock->acquiring.unasked != 0 && !lock->round.closed) {
		if (rlk_probe_is_refused(lock)) {
			return rlk_step(RLK_LOSE, REDLOCK_EHELD);
		}
		return rlk_probe_waits(lock) ? rlk_step(RLK_STAY, 0) : ask_the_others(lock);
	}
	if (lock->round.verdict == RLK_WON) {
		return waits_for_all(lock) ? rlk_step(RLK_STAY, 0) : win(lock);
	}
	if (!lock->round.closed && is_open(lock) &&
	    (lock->round.no == 0 || !rlk_retries_break_tie(lock))) {
		return rlk_step(RLK_STAY, 0);
	}
	return lose(lock);
}

struct rlk_step rlk_acquire_alarm(struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t left_us = rlk_nodes_flushed_us(lock->cluster, lock->round.start_us);
	struct rlk_step step = {RLK_STAY, 0};

	/* A late flush is no outage: the nodes get their time, and win() judges the validity. */
	if (left_us != lock->round.start_us && lock->round.verdict == RLK_VOTING) {
		lock->round.until_us = latest_us(lock, left_us);
		rlk_lock_wake_at(lock, RLK_NEVER);
	}
	if (lock->acquiring.confirm_until_us != 0 && now_us >= lock->acquiring.confirm_until_us) {
		rlk_node_queue_patience_over(lock);
	}
	if (lock->acquiring.confirm_until_us == 0) {
		rlk_retries_watch(lock, now_us);
		rlk_lock_wake_at(lock, RLK_NEVER);
		step = rlk_acquire_decide(lock);
	}
	if (step.next == RLK_STAY && now_us >= lock->round.until_us &&
	    lock->round.verdict != RLK_NO_QUORUM && ends_too_early(lock, now_us)) {
		/* This attempt was cut short: report the outcome of the one before. */
		return rlk_step(RLK_LOSE, lock->acquiring.last_status != 0
						  ? lock->acquiring.last_status
						  : REDLOCK_EEXPIRED);
	}
	return step;
}
