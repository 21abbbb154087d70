/* votes.h - a lock's round: ask the nodes, and wait until their votes decide or the time is up.
 *
 * Acquiring, renewing and releasing all use it. acquire.c and lease.c decide what an answer means,
 * and what a verdict leads to. */
#ifndef RLK_VOTES_H
#define RLK_VOTES_H

#include "lock.h"

/* Reset the recorded vote of every node. */
void rlk_votes_clear(struct rlk_lock *lock);
/* Begin a round. @now_us must have been read before any request of the round is made. The round
 * waits until each node has answered or timed out, unless the caller sets lock->round.until_us to
 * an earlier deadline. */
void rlk_votes_open(struct rlk_lock *lock, uint64_t now_us);
#define RLK_ALL_NODES UINT32_MAX
/* Send @op to a set of nodes, and return those that were asked. The others have no vote. */
uint32_t rlk_votes_ask(struct rlk_lock *lock, uint32_t nodes, enum rlk_op op, uint64_t now_us);
/* Set the lock's alarm to @at_us, or to the end of its round or wait, if that is sooner. */
void rlk_lock_wake_at(struct rlk_lock *lock, uint64_t at_us);
/* If the round's deadline has passed, close the round and return true. Nodes that have not voted
 * count as failed. */
bool rlk_votes_close_if_late(struct rlk_lock *lock, uint64_t now_us);

void rlk_votes_note(struct rlk_lock *lock, unsigned node, enum rlk_vote ballot,
		    enum redlock_vote vote, const struct rlk_request *request);
/* Record that a node could not be asked, did not answer, or answered with an error. */
void rlk_votes_note_failure(struct rlk_lock *lock, unsigned node, enum rlk_answer_kind kind,
			    const struct rlk_request *request);
/* Record the remaining TTL of the node's key, or the time until the node may vote. */
void rlk_votes_note_remaining(struct rlk_lock *lock, unsigned node, int64_t remaining_ms);
/* Record the remaining TTL from the node's answer about another owner's key. */
void rlk_votes_note_expiry(struct rlk_lock *lock, unsigned node, const struct rlk_answer *answer);
/* Note whether the node has a key without a TTL, and tell the user if such keys block the lock. */
void rlk_votes_note_no_expiry(struct rlk_lock *lock, unsigned node, bool no_expiry);

/* Returns true if the nodes that may ever grant the lock are too few. */
static inline bool rlk_votes_never_free(const struct rlk_lock *lock)
{
	return !rlk_lists_agree(&lock->core->lists, ~lock->name->no_expiry);
}

/* Call when a node confirms our key in the current round. Returns true, and records how long the
 * key is valid, if the answer counts as a vote for the lease. */
bool rlk_votes_count(struct rlk_lock *lock, unsigned node);
/* Record a refusal, which is reported as @vote. */
void rlk_votes_note_refusal(struct rlk_lock *lock, unsigned node, enum redlock_vote vote,
			    const struct rlk_request *request);
/* Like rlk_votes_count(), but also record @vote, or the reason why the answer does not count. */
void rlk_votes_note_ours(struct rlk_lock *lock, unsigned node, enum redlock_vote vote,
			 const struct rlk_request *request);

/* Returns true if the node has answered that a helper key of the lock holds foreign data. */
static inline bool rlk_vote_is_other_data(const struct rlk_vote_note *note)
{
	return note->vote == REDLOCK_VOTE_ERROR && note->foreign;
}

/* Returns the status of a lost round: REDLOCK_EHELD, REDLOCK_ENOQUORUM or REDLOCK_EOTHERDATA. */
int rlk_votes_why_refused(const struct rlk_lock *lock);
/* Record @status as the reason why the lock, and those queued behind it, have no lease yet. */
void rlk_votes_note_why(struct rlk_lock *lock, int status);
/* Returns the status to report for a lock that is still waiting, or 0 if none is known yet. */
int rlk_votes_why_waiting(const struct rlk_lock *lock);
/* Like rlk_votes_why_waiting(), for a wait that times out between two rounds. Returns 0 if it takes
 * an attempt to find the reason. */
int rlk_votes_why_not_yet(const struct rlk_lock *lock);
/* Returns the time until enough of the nodes that refused are free, or RLK_NEVER if unknown. */
uint64_t rlk_votes_free_again_us(const struct rlk_lock *lock);
/* Call when a quorum has become impossible. Returns true if votes are outstanding, in which case
 * the lock waits briefly for them. The attempt is evaluated again after each answer, and is lost
 * when the alarm fires. */
bool rlk_votes_wait_for_rest(struct rlk_lock *lock);
/* For an acquire that fails with REDLOCK_ENOQUORUM, record why nodes have not voted. */
void rlk_votes_explain_outage(struct rlk_lock *lock);
/* For a refused acquire, record what is known of the nodes without a vote in the last round. */
void rlk_votes_explain_refusal(struct rlk_lock *lock);
/* Outside a round, record @kind as the reason why the node has no vote. If @kind is RLK_YES, the
 * reason, if any, is derived from the node's current state. */
void rlk_votes_explain_node(struct rlk_lock *lock, unsigned node, enum rlk_answer_kind kind);
/* Count one more failure, and return the pause before the next try. */
uint64_t rlk_lock_backoff_us(struct rlk_lock *lock);
/* Returns true if excused time has let the round outlast the node timeout, or a twentieth of
 * max_hold. Its lease is then shorter than programs expect, and is *topped up* by an extension
 * before it is reported. That is done only once, because the loop may always be that late. */
bool rlk_votes_came_late(const struct rlk_lock *lock, uint64_t now_us);

#endif
