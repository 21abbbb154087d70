/* acquire.c - one attempt after another, until the lease is won or given up.
 *
 * An attempt asks the nodes for their votes, and its answers decide what the lock does next. Safety
 * rests on these rules:
 *   1. The clock is read before the first byte leaves; the time in flight is charged to us.
 *   2. A win needs a quorum of grants, and enough validity left by the clock as it is after the
 *      deciding answer.
 *   3. One attempt, one token. A lost attempt is abandoned: its keys are released on every node
 *      that did not clearly refuse them.
 *
 * One node first: clients that ask all nodes at once split the votes among them, and no client
 * wins; in step, they would do so for ever. So the first attempt asks all nodes at once, which
 * takes one round trip and is right where no other client asks. Later attempts ask one *probe node*
 * alone, which is the same node for all clients that have the nodes in the same order. Only one
 * client at a time gets past the probe node, and asks the others. If the probe node refuses, the
 * attempt is over, and has cost one command. A single node must not decide for long, since its key
 * may be left from a dead client: so every fourth attempt asks all nodes at once again. Nor must a
 * node that hangs: if the probe node takes longer than a healthy one, the others are asked. */
#include <inttypes.h>

#include "early.h"
#include "lock_parts.h"
#include "parts.h"
#include "reuse.h"
#include "validity.h"
#include "votes.h"

#define ALL_AT_ONCE_EVERY 4
/* No server closes a connection that was used a shorter time ago than this. */
#define IDLE_US 1000000

/* ---- One node first -------------------------------------------------------------------------- */

/* The first node that can be asked. RLK_NODES_MAX if such nodes are no quorum: a refusal from the
 * probe node would then report an outage as "held by another owner". */
static unsigned probe_node_of(const struct rlk_lock *lock, uint64_t now_us)
{
	uint32_t voters =
		rlk_nodes_voters(lock->cluster, now_us) & rlk_lists_nodes(&lock->cluster->lists);
	unsigned i, probe = 0;

	for (i = lock->cluster->node_count; i-- > 0;) {
		if ((voters >> i & 1) != 0 && rlk_reuse_excludes(lock->attempt, i)) {
			voters &= ~(UINT32_C(1) << i);
		}
		probe = (voters >> i & 1) != 0 ? i : probe;
	}
	return rlk_lists_agree(&lock->cluster->lists, voters) ? probe : RLK_NODES_MAX;
}

/* False: all have to be asked at once. */
static bool ask_probe_node(struct rlk_lock *lock)
{
	uint64_t others_us;
	unsigned probe;

	if (!lock->acquiring.retries || lock->attempts % ALL_AT_ONCE_EVERY == 0 ||
	    lock->attempt->ticket.seq != 0 || lock->acquiring.inherited_until_us != 0) {
		return false;
	}
	probe = probe_node_of(lock, lock->round.start_us);
	if (probe == RLK_NODES_MAX ||
	    rlk_attempt_ask(lock->attempt, probe, RLK_OP_ACQUIRE, lock->round.serial,
			    lock->round.start_us) != RLK_YES) {
		return false;
	}
	lock->acquiring.probe_node = (uint8_t)probe;
	lock->acquiring.probe_first = lock->acquiring.probe_open = true;
	/* Wait for the probe node as long as a healthy node takes, but at most a quarter of the
	 * round: with a short lease the other nodes need the rest. */
	others_us = rlk_until(lock->round.until_us, lock->round.start_us) / 4;
	if (rlk_nodes_patience_us(lock->cluster) < others_us) {
		others_us = rlk_nodes_patience_us(lock->cluster);
	}
	rlk_lock_wake_at(lock, rlk_later(lock->round.start_us, others_us));
	return true;
}

/* An acquire that tries once and gets only some votes may have split them with other such acquires.
 * It gets a second round, which asks the probe node first and so has a winner. */
static bool is_split(const struct rlk_lock *lock)
{
	return lock->acquiring.deadline_us == 0 && lock->round.yes != 0 && !lock->acquiring.retries;
}

/* An acquire that tries once may be the first to notice that nodes have closed idle connections:
 * these are made anew at once, and there is a second round on them. */
static bool was_cut_off(const struct rlk_lock *lock)
{
	uint64_t start_us = lock->round.start_us;
	unsigned i;
	bool idle = false;

	for (i = 0; i < lock->cluster->node_count; i++) {
		const struct rlk_node *node = &lock->cluster->nodes[i];

		idle |= (lock->round.fault & UINT32_C(1) << i) != 0 && node->fresh &&
			rlk_until(start_us, node->heard_us) >= IDLE_US;
	}
	return lock->acquiring.deadline_us == 0 && !lock->acquiring.retries && idle &&
	       rlk_lists_agree(&lock->cluster->lists, rlk_nodes_voters(lock->cluster, start_us));
}

/* If a guard ends during the round, the early votes stay early, but nodes that are asked afterward
 * no longer give the ones that would complete them. A new round gets ordinary votes. */
static bool has_outlasted_a_guard(const struct rlk_lock *lock)
{
	uint32_t ended = rlk_early_guarded(lock->cluster, lock->round.start_us) &
			 ~rlk_early_guarded(lock->cluster, rlk_now(lock->cluster));

	return ended != 0 && (lock->acquiring.deadline_us == 0 || lock->acquiring.probe_first);
}

/* The logins of a new client may show that its two lists name one server in different ways. Only a
 * round that begins after that can count the server's vote in both. */
static bool has_met_a_duplicate(const struct rlk_lock *lock)
{
	const struct rlk_cluster *cluster = lock->cluster;
	uint32_t replaced = rlk_lists_nodes(&cluster->given) & ~rlk_lists_nodes(&cluster->lists);

	return lock->acquiring.deadline_us == 0 && !lock->acquiring.retries &&
	       (replaced & lock->round.fault) != 0;
}

/* A client that is one vote short of a quorum has more votes than any other client, or as many as
 * one other. It tries again at once, while clients with fewer votes pause. It does so only once
 * between two pauses, since the keys that refuse it may be those of dead clients. */
bool rlk_acquire_has_most_votes(struct rlk_lock *lock)
{
	struct rlk_lists needed = rlk_round_needed(&lock->round);
	bool most = lock->round.yes != 0 && !lock->acquiring.preferred &&
		    rlk_lists_nearly_agree(&needed, lock->round.yes);

	lock->acquiring.preferred = most;
	return most;
}

/* ---- The decision ---------------------------------------------------------------------------- */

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
		least = 0; /* The caller asked for this little. */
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

/* Under a program's own token, a node is not asked until it has answered the release of the last
 * attempt. If only that has cost the quorum, there is no outage, and the last refusal stands. */
static bool was_too_soon(const struct rlk_lock *lock)
{
	uint32_t healthy, unasked = 0;
	unsigned i;

	if (lock->config.token_len == 0 || lock->acquiring.last_status != REDLOCK_EHELD) {
		return false;
	}
	healthy = rlk_nodes_voters(lock->cluster, rlk_now(lock->cluster));
	for (i = 0; i < lock->cluster->node_count; i++) {
		healthy &= ~((uint32_t)lock->votes[i].failed << i);
		unasked |= (uint32_t)(lock->votes[i].vote == REDLOCK_VOTE_ERROR) << i;
	}
	return (healthy & unasked & lock->round.fault) != 0 &&
	       rlk_round_is_enough(&lock->round, healthy);
}

static struct rlk_step lose(const struct rlk_lock *lock, int status)
{
	return rlk_step(RLK_LOSE, was_too_soon(lock) ? REDLOCK_EHELD : status);
}

/* A refusal is reported at once. For an outage the lock waits a moment for the other nodes, so that
 * the report has them all. */
static struct rlk_step fail(struct rlk_lock *lock, int status)
{
	if (status == REDLOCK_ENOQUORUM &&
	    (was_cut_off(lock) || has_outlasted_a_guard(lock) || has_met_a_duplicate(lock))) {
		return rlk_step(RLK_TRY_AGAIN, status); /* Nothing is to be reported yet. */
	}
	if (status == REDLOCK_ENOQUORUM && rlk_votes_wait_for_rest(lock)) {
		return rlk_step(RLK_STAY, 0);
	}
	return lose(lock, status);
}

/* Does the deadline of the wait cut this attempt short? The first attempt, with its immediate
 * repeats, is always finished. */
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

void rlk_acquire_heard(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
		       const struct rlk_answer *answer)
{
	switch (answer->kind) {
	case RLK_YES:
		rlk_votes_note_ours(lock, node, REDLOCK_VOTE_GRANTED, request);
		break;
	case RLK_NO:
		lock->acquiring.refusers |= UINT32_C(1) << node;
		rlk_votes_note_remaining(lock, node, answer->remaining_ms);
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

/* ---- A round --------------------------------------------------------------------------------- */

static struct rlk_step ask(struct rlk_lock *lock, uint32_t nodes, enum rlk_op op, uint64_t now_us)
{
	uint64_t confirm_until_us = lock->acquiring.confirm_until_us;

	rlk_votes_ask(lock, nodes, op, now_us);
	rlk_lock_wake_at(lock, confirm_until_us != 0 ? confirm_until_us : RLK_NEVER);
	return rlk_acquire_decide(lock);
}

/* The probe node has not refused: it has granted, or is slow, or hangs. The others have the whole
 * node timeout from now on, however long it took. */
static struct rlk_step ask_the_others(struct rlk_lock *lock)
{
	lock->acquiring.probe_open = false;
	return ask(lock, ~(UINT32_C(1) << lock->acquiring.probe_node), RLK_OP_ACQUIRE,
		   rlk_now(lock->cluster));
}

struct rlk_step rlk_acquire_ask(struct rlk_lock *lock, enum rlk_op op)
{
	lock->cluster->counts.rounds++;
	lock->attempts++;
	lock->acquiring.probe_first = lock->acquiring.probe_open = false;
	rlk_votes_open(lock, rlk_now(lock->cluster));
	lock->round.until_us = latest_us(lock, lock->round.start_us);
	if (lock->cluster->mismatched) {
		return rlk_step(RLK_LOSE, REDLOCK_EMISMATCH); /* No key need be set for that. */
	}
	if (op == RLK_OP_ACQUIRE && ask_probe_node(lock)) {
		return rlk_step(RLK_STAY, 0);
	}
	return ask(lock, RLK_ALL_NODES, op, lock->round.start_us);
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

struct rlk_step rlk_acquire_decide(struct rlk_lock *lock)
{
	if (lock->round.closed && lock->round.verdict != RLK_WON) {
		/* The time is up. A retry with another fencing token may have waited only for the
		 * missing answers. */
		return rlk_fence_mend(lock) ? rlk_step(RLK_TRY_OTHER_FENCE, 0)
					    : lose(lock, rlk_votes_why_refused(lock));
	}
	if (lock->acquiring.probe_open) {
		return lock->votes[lock->acquiring.probe_node].vote == REDLOCK_VOTE_HELD
			       ? rlk_step(RLK_LOSE, REDLOCK_EHELD)
			       : ask_the_others(lock);
	}
	switch (lock->round.verdict) {
	case RLK_VOTING:
		break;
	case RLK_WON:
		return waits_for_all(lock) ? rlk_step(RLK_STAY, 0) : win(lock);
	case RLK_REFUSED:
		if (rlk_fence_is_open(lock) || rlk_round_is_open(&lock->round)) {
			break; /* The answers to come, or their absence, will settle it. */
		}
		if (rlk_fence_mend(lock)) {
			return rlk_step(RLK_TRY_OTHER_FENCE, 0);
		}
		if (is_split(lock)) {
			return rlk_step(RLK_TRY_AGAIN, rlk_votes_why_refused(lock));
		}
		return fail(lock, rlk_votes_why_refused(lock));
	case RLK_NO_QUORUM:
		return fail(lock, REDLOCK_ENOQUORUM);
	}
	return rlk_step(RLK_STAY, 0);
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
	if (lock->acquiring.probe_open && now_us < lock->round.until_us) {
		return ask_the_others(lock);
	}
	if (lock->acquiring.confirm_until_us != 0 && now_us >= lock->acquiring.confirm_until_us) {
		rlk_node_queue_patience_over(lock);
		rlk_lock_wake_at(lock, RLK_NEVER);
		step = rlk_acquire_decide(lock);
	}
	if (step.next == RLK_STAY && now_us >= lock->round.until_us &&
	    lock->round.verdict != RLK_NO_QUORUM && ends_too_early(lock, now_us)) {
		/* This attempt was cut short: report the outcome of the one before. */
		return rlk_step(RLK_LOSE, now_us >= lock->acquiring.deadline_us &&
							  lock->acquiring.last_status != 0
						  ? lock->acquiring.last_status
						  : REDLOCK_EEXPIRED);
	}
	return step;
}

/* ---- Between two attempts -------------------------------------------------------------------- */

void rlk_acquire_drop_query(struct rlk_lock *lock)
{
	if (lock->acquiring.query != NULL) {
		rlk_attempt_leave(lock->acquiring.query);
		lock->acquiring.query = NULL;
	}
}

/* Waiting longer than the other lease lasts would be wasted. */
static void heard_remaining(void *owner, unsigned node, const struct rlk_request *request,
			    const struct rlk_answer *answer)
{
	struct rlk_lock *lock = owner;
	uint64_t free_us, now_us;

	(void)request;
	if (lock->state != RLK_PAUSING || answer->kind != RLK_VALUE || answer->remaining_ms < 0) {
		return;
	}
	rlk_votes_note_remaining(lock, node, answer->remaining_ms);
	free_us = rlk_votes_free_again_us(lock);
	now_us = rlk_now(lock->cluster);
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
		rlk_attempt_new(lock->cluster, lock->name, lock->config.ttl_ms, NULL, 0);
	if (lock->acquiring.query == NULL) {
		return; /* Then the pause is a guess. */
	}
	lock->acquiring.query->owner = lock;
	lock->acquiring.query->heard = heard_remaining;
	now_us = rlk_now(lock->cluster);
	for (i = 0; i < lock->cluster->node_count; i++) {
		/* Do not ask a node that refused only the fencing token: the answer would replace
		 * that reason in the report. */
		if (lock->votes[i].vote == REDLOCK_VOTE_HELD) {
			rlk_attempt_ask(lock->acquiring.query, i, RLK_OP_REMAINING, 0, now_us);
		}
	}
}

/* Does a refusal say how long the other lease lasts? It does for a reader and for several
 * resources; other locks have to ask. */
static bool is_told(const struct rlk_lock *lock)
{
	return lock->config.shared || rlk_is_several(lock->name);
}

void rlk_acquire_back_off(struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t pause_us = rlk_lock_backoff_us(lock);
	uint64_t free_us = is_told(lock) ? rlk_votes_free_again_us(lock) : RLK_NEVER;

	lock->way = REDLOCK_WAY_PAUSES;
	lock->acquiring.retries = true;
	lock->acquiring.fence_retries = 0;
	rlk_lock_wake_at(lock, rlk_later(now_us, pause_us < free_us ? pause_us : free_us));
	if (!is_told(lock)) {
		ask_remaining(lock);
	}
}
