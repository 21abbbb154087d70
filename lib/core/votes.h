/* votes.h - a lock's round: ask the nodes, and wait until their votes decide or the time is up.
 *
 * Acquiring, renewing and releasing all use it. acquire.c and lease.c decide what an answer means,
 * and what a verdict leads to. */
#ifndef RLK_VOTES_H
#define RLK_VOTES_H

#include "lock.h"

/* No node has said anything yet. */
void rlk_votes_clear(struct rlk_lock *lock);
/* @now_us: the clock, read before anything is asked in this round. It waits until each node has
 * answered or was silent for the node timeout; lock->round.until_us may be set to end it sooner. */
void rlk_votes_open(struct rlk_lock *lock, uint64_t now_us);
#define RLK_ALL_NODES UINT32_MAX
/* Ask a set of nodes; returns which of them are asked. The others have no vote. */
uint32_t rlk_votes_ask(struct rlk_lock *lock, uint32_t nodes, enum rlk_op op, uint64_t now_us);
/* Set the lock's alarm to @at_us, or to the end of its round or wait, if that is sooner. */
void rlk_lock_wake_at(struct rlk_lock *lock, uint64_t at_us);
/* Is the time of the round up? Then close it: nodes that have not voted have no vote. */
bool rlk_votes_close_if_late(struct rlk_lock *lock, uint64_t now_us);

void rlk_votes_note(struct rlk_lock *lock, unsigned node, enum rlk_vote ballot,
		    enum redlock_vote vote, const struct rlk_request *request);
/* The vote of a node that could not be asked, or did not answer. */
void rlk_votes_note_failure(struct rlk_lock *lock, unsigned node, enum rlk_answer_kind kind,
			    const struct rlk_request *request);
/* Note how long the node's key lives, or how long the node does not vote. */
void rlk_votes_note_remaining(struct rlk_lock *lock, unsigned node, int64_t remaining_ms);
/* The same, from the node's answer about another owner's key. */
void rlk_votes_note_expiry(struct rlk_lock *lock, unsigned node, const struct rlk_answer *answer);
/* A node says in the round under way that the key is ours. If that is a vote for the lease, note
 * how long the key lives; returns whether it is. */
bool rlk_votes_count(struct rlk_lock *lock, unsigned node);
/* The node has refused: note @vote. */
void rlk_votes_note_refusal(struct rlk_lock *lock, unsigned node, enum redlock_vote vote,
			    const struct rlk_request *request);
/* As rlk_votes_count(), and note its vote: @vote, or why it has none. */
void rlk_votes_note_ours(struct rlk_lock *lock, unsigned node, enum redlock_vote vote,
			 const struct rlk_request *request);

/* Why a round with the verdict RLK_REFUSED is lost: REDLOCK_EHELD or REDLOCK_ENOQUORUM. */
int rlk_votes_why_refused(const struct rlk_lock *lock);
/* Replies have shown what keeps the lock, and those queued behind it, from the lease. */
void rlk_votes_note_why(struct rlk_lock *lock, int status);
/* What to report of a lock that goes on waiting; 0: nothing is known yet. */
int rlk_votes_why_waiting(const struct rlk_lock *lock);
/* The same for a lock whose wait ends between two rounds; 0: only an attempt can tell. */
int rlk_votes_why_not_yet(const struct rlk_lock *lock);
/* How long until enough of the nodes that refused are free, if they said so; or RLK_NEVER. */
uint64_t rlk_votes_free_again_us(const struct rlk_lock *lock);
/* There is no quorum of votes. Will other nodes say something within a moment? Then wait for them:
 * the attempt is decided again with each answer, and is lost when the alarm rings. */
bool rlk_votes_wait_for_rest(struct rlk_lock *lock);
/* The acquire ends with REDLOCK_ENOQUORUM: note what is known of the nodes that have not voted. */
void rlk_votes_explain_outage(struct rlk_lock *lock);
/* Complete the votes with what is known of the nodes that the last round has not heard from. */
void rlk_votes_explain_refusal(struct rlk_lock *lock);
/* Outside a round: report @kind as the reason why the node has no vote. RLK_YES: its present state
 * is the reason, if there is any. */
void rlk_votes_explain_node(struct rlk_lock *lock, unsigned node, enum rlk_answer_kind kind);
/* The next pause, after one more failure. */
uint64_t rlk_lock_backoff_us(struct rlk_lock *lock);

#endif
