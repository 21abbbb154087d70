/* record.c - a key that remembers finished work, so that other clients do not repeat it.
 *
 * When the lease ends, its key gets the remaining time as its TTL, and so outlasts both this
 * process and a failover that keeps the data. Further rounds restore the key where it is missing.
 * They use the commands of a renewal, which never touch another owner's key. If the token said that
 * a job was running, they also mark it as done (token_run.h).
 *
 * A record is not a lease. Nobody works under it and no validity is derived from it, so it may last
 * longer than the longest TTL, and a node's restart guard does not matter. */
#include "../lock_parts.h"
#include "../validity.h"
#include "../votes.h"

#define PAUSE_MIN_US 10000

/* A command's TTL is the time that is left, rounded up. */
static void update_ttl(struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t left_us = rlk_until(lock->record_until_us, now_us + 1);

	lock->attempt->ttl_ms = (uint32_t)(left_us / 1000 + 1);
}

/* The first pauses are short, because the losers' keys may still be in the way on some nodes. They
 * grow to the interval of renewals, which is shorter than a restart guard. */
static uint64_t next_round_us(const struct rlk_lock *lock)
{
	uint64_t pause_us = lock->round.start_us - lock->asked_us + PAUSE_MIN_US;
	uint64_t limit_us = rlk_us(lock->config.ttl_ms) / 3;
	uint64_t retry_us = rlk_us(lock->core->config.retry_max_ms);

	if (lock->round.verdict == RLK_VOTING) {
		return RLK_NEVER;
	}
	if (lock->round.verdict != RLK_WON && retry_us < limit_us) {
		limit_us = retry_us;
	}
	return lock->round.start_us + (pause_us < limit_us ? pause_us : limit_us);
}

/* The first round also shows whether the lease lasted to its end. A restored key does not. */
static struct rlk_step decide_first_round(struct rlk_lock *lock)
{
	const struct rlk_round *round = &lock->round;

	if (round->verdict == RLK_VOTING) {
		return rlk_step(RLK_STAY, 0);
	}
	if (rlk_loss_is_taken(lock->attempt)) {
		return rlk_step(RLK_REMEMBERED, REDLOCK_ELOST);
	}
	if (round->verdict != RLK_WON) {
		return rlk_step(RLK_REMEMBERED, REDLOCK_ENOQUORUM);
	}
	return rlk_loss_is_excluded(lock->attempt, round->yes) || rlk_round_open_votes(round) == 0
		       ? rlk_step(RLK_REMEMBERED, 0)
		       : rlk_step(RLK_STAY, 0);
}

struct rlk_step rlk_record_decide(struct rlk_lock *lock)
{
	const struct rlk_round *round = &lock->round;

	if (rlk_lists_agree(&round->lists, round->no)) {
		return rlk_step(RLK_FORGET, REDLOCK_ELOST);
	}
	rlk_lock_wake_at(lock, next_round_us(lock));
	return lock->user_releases ? decide_first_round(lock) : rlk_step(RLK_STAY, 0);
}

struct rlk_step rlk_record_store(struct rlk_lock *lock, uint64_t now_us)
{
	if (now_us >= lock->record_until_us) {
		return rlk_step(RLK_FORGET, REDLOCK_EEXPIRED);
	}
	update_ttl(lock, now_us);
	rlk_votes_open(lock, now_us);
	rlk_votes_ask(lock, RLK_ALL_NODES, RLK_OP_EXTEND, now_us);
	return rlk_record_decide(lock);
}

static void restore(struct rlk_lock *lock, unsigned node)
{
	uint64_t now_us = rlk_now(lock->core);
	enum rlk_answer_kind kind;

	update_ttl(lock, now_us);
	kind = rlk_attempt_ask(lock->attempt, node, RLK_OP_REPAIR, lock->round.serial, now_us);
	if (kind != RLK_YES) {
		rlk_votes_note_failure(lock, node, kind, NULL);
	}
}

void rlk_record_heard(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
		      const struct rlk_answer *answer)
{
	switch (answer->kind) {
	case RLK_YES:
		rlk_votes_note(lock, node, RLK_VOTE_YES, REDLOCK_VOTE_GRANTED, request);
		break;
	case RLK_MISSING:
		restore(lock, node);
		break;
	case RLK_NO: /* Our own key can refuse a repair, if an earlier repair arrived late. */
		rlk_votes_note(lock, node,
			       request->op == RLK_OP_EXTEND ? RLK_VOTE_NO : RLK_VOTE_FAULT,
			       REDLOCK_VOTE_HELD, request);
		break;
	default:
		rlk_votes_note_failure(lock, node, answer->kind, request);
		break;
	}
}
