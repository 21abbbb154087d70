/* copies.c - set missing copies of the key, on nodes that did not grant a lease which was won.
 *
 * A lease that only a bare quorum knows of ends too early if one of its nodes forgets it; a lease
 * that every node knows of survives a minority that does. A node may lack our key because another
 * client tried at the same moment, and releases its keys as soon as it has lost; or the node did
 * not answer, and does again. So such nodes are asked once more, as a renewal would ask them: soon
 * after the win, when those releases have arrived; a few times, since they may be late; and when
 * the other key must be gone, if the node tells how long it lives.
 *
 * Nothing of the lease depends on the answers, and its end stays the same. A node that is silent is
 * not asked before it answers again. Nor is a node that still has a question of ours to answer: its
 * refusal of the old question must not be taken for the answer to the new one.
 *
 * None of this is done under a program's own token: another process that goes on with the lease
 * could release it there without our knowing. */
#include "../kinds/parts.h"
#include "../lock_parts.h"
#include "../validity.h"

/* The first try comes this long after the win, if the nodes are near: the sooner, the shorter the
 * lease depends on every one of its nodes. There are many tries, since a node may pass its key on
 * among waiting clients for a tenth of a second. */
#define FIRST_US UINT64_C(500)
#define LATER_TIMES 3
#define LATER_MOST_US UINT64_C(150000)
#define FILLS 16
/* Keys live a little longer than they say. */
#define GONE_US 1000

/* The nodes that have not said that they have the key, except those that answered with an error:
 * they would do so again. */
uint32_t rlk_copies_missing(const struct rlk_lock *lock)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		if (lock->attempt->claims[i].state != RLK_CLAIM_SET && !lock->votes[i].failed) {
			nodes |= UINT32_C(1) << i;
		}
	}
	return nodes;
}

/* The nodes to ask: they refused or did not answer, and are still in a list. None, if another
 * client may have had the lease. */
static uint32_t wanting(const struct rlk_lock *lock)
{
	uint32_t asked = (lock->round.no | lock->round.fault) & rlk_lists_nodes(&lock->core->lists);

	return asked == 0 || lock->attempt->taken ? 0 : asked & rlk_copies_missing(lock);
}

/* The time until the first try: within two round trips the refusal has reached us, and the releases
 * of other clients have reached the node. The round trips of silent nodes do not count. */
static uint64_t first_us(const struct rlk_lock *lock, uint32_t nodes)
{
	uint64_t us = FIRST_US, trips_us;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_node *node = &lock->core->nodes[i];
		trips_us = 2 * (uint64_t)node->rtt_us;
		if (trips_us > us && (nodes >> i & 1) != 0 && node->state == RLK_UP &&
		    !node->suspect) {
			us = trips_us;
		}
	}
	return us;
}

static void plan(struct rlk_lock *lock, uint64_t now_us)
{
	uint32_t nodes = wanting(lock);
	uint64_t us;
	unsigned i;

	lock->holding.copies_us = 0;
	if (nodes == 0 || lock->holding.copy_rounds == FILLS || lock->config.token_len > 0) {
		return;
	}
	us = first_us(lock, nodes);
	for (i = 0; i < lock->holding.copy_rounds && us < LATER_MOST_US; i++) {
		us *= LATER_TIMES;
	}
	lock->holding.copies_us = rlk_later(now_us, us < LATER_MOST_US ? us : LATER_MOST_US);
}

void rlk_copies_begin(struct rlk_lock *lock, uint64_t now_us)
{
	lock->holding.copy_rounds = 0;
	plan(lock, now_us);
}

/* Plan a try for when the other client's key expires. A node that keeps naming short times must not
 * make us ask all the time. */
static void plan_for(struct rlk_lock *lock, int64_t remaining_ms, uint64_t now_us)
{
	uint64_t us = rlk_us((uint64_t)remaining_ms) + GONE_US;

	if (lock->holding.copy_rounds == FILLS && us < LATER_MOST_US) {
		us = LATER_MOST_US;
	}
	if (lock->holding.copies_us == 0 || rlk_later(now_us, us) < lock->holding.copies_us) {
		lock->holding.copies_us = rlk_later(now_us, us);
	}
}

static enum rlk_vote ballot_of(enum rlk_answer_kind kind)
{
	return kind == RLK_NO || kind == RLK_MISSING || kind == RLK_FENCE_LOW ? RLK_VOTE_NO
									      : RLK_VOTE_FAULT;
}

bool rlk_copies_heard(struct rlk_lock *lock, unsigned node, const struct rlk_answer *answer)
{
	uint64_t now_us;

	if (answer->kind == RLK_YES || lock->config.token_len > 0 || lock->attempt->taken) {
		return false;
	}
	rlk_round_vote(&lock->round, node, ballot_of(answer->kind));
	if (answer->kind == RLK_ERROR) {
		lock->votes[node].failed = true;
		return false;
	}
	if (answer->kind == RLK_FENCE_LOW) {
		rlk_fence_note_floor(lock->core, answer->fence);
	}
	now_us = rlk_now(lock->core);
	if (lock->holding.copies_us == 0) {
		plan(lock, now_us);
	}
	/* 0: for less than a millisecond. */
	if (answer->kind == RLK_NO && answer->remaining_ms >= 0) {
		plan_for(lock, answer->remaining_ms, now_us);
	}
	return lock->holding.copies_us != 0;
}

/* Ask by an extend in two cases. A plain repair would be refused by our own key, if that is there
 * after all. And a node that must have our key has to report its loss before it gets the key
 * again. */
static enum rlk_op question(const struct rlk_lock *lock, unsigned node, uint64_t now_us)
{
	const struct rlk_attempt *attempt = lock->attempt;
	bool is_plain = attempt->ticket.seq == 0 && attempt->fence == 0 && !attempt->shared &&
			!rlk_is_several(lock->name);

	return (is_plain && attempt->claims[node].state != RLK_CLAIM_NONE) ||
			       rlk_loss_is_granted(attempt, node, now_us)
		       ? RLK_OP_EXTEND
		       : RLK_OP_REPAIR;
}

void rlk_copies_set(struct rlk_lock *lock, uint64_t now_us)
{
	uint32_t nodes = wanting(lock);
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		if ((nodes >> i & 1) != 0 && lock->attempt->claims[i].unanswered == 0) {
			rlk_attempt_ask(lock->attempt, i, question(lock, i, now_us),
					lock->round.serial, now_us);
		}
	}
	lock->holding.copy_rounds =
		(uint8_t)(lock->holding.copy_rounds + (lock->holding.copy_rounds < FILLS));
	plan(lock, now_us);
}
