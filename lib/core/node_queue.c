/* node_queue.c - waiting behind other clients.
 *
 *   WAITING --- a node notifies us: the key is kept for us ---> ACQUIRING: confirm by a vote
 *    ^   |                                                        |          |
 *    |   `- the other lease must be over: join again              | lost     | won
 *    `-------------------------- backoff <------------------------'          v
 *                                                                          held
 *
 * A refused client leaves a ticket on each node: since when it has waited, and the token under
 * which it will ask. A release on the node passes the key on to the first ticket whose client is
 * subscribed, for a moment, and notifies that client. No other client has to be woken, so the price
 * of a handover does not grow with the number of clients that wait.
 *
 * A key that a node keeps for us is no vote. The client that is notified confirms by an ordinary
 * round, with a start of its own, so whatever holds of a lease that was acquired holds of this one.
 * A node that refuses in that round, since it has not heard of the release yet, is asked again when
 * it notifies us; its refusal is final when our patience is over.
 *
 * A notification may be lost, wrong, or a lie. Without one, the client joins again when the other
 * lease must be over. After a notification that came to nothing, the client confirms at once only
 * if a quorum notifies it. If fewer do, it waits for a growing pause, and then joins again to hear
 * all nodes. But not every node that votes has a queue for us. Where such nodes and those that keep
 * the key are a quorum, nothing short of a vote can tell, so there is one.
 *
 * Reservations that are no quorum must not be in the way. If a lease on the other nodes rules out a
 * quorum, the client does not join again while that lasts, because every join renews a reservation
 * on a node that the holder may need. Otherwise waiters have split the reservations, and each gives
 * its own back, so that they all pass to the oldest ticket.
 *
 * Notifications come on a second connection to each node, which is opened when a lock wants to wait
 * in a queue for the first time, and again whenever it breaks. Without it the node cannot notify
 * us, so no lock waits there; and what the node sent before has to be asked for. */
#include "node_queue.h"

#include <stdio.h>

#include "admission.h"
#include "lock_parts.h"
#include "parts.h"
#include "sort.h"
#include "validity.h"
#include "votes.h"

/* When a lease ends without a release, the clients in the queue do not come all at once. */
#define RANK_US 25000
#define RANK_MOST_US 15000000
/* After a false notification, the next one is followed up after this time, doubled for each false
 * one, at most MISLED_MOST times. */
#define MISLED_US 10000
#define MISLED_MOST 7
/* The wait before a new look, if it is not known how long the other lease lasts. */
#define UNKNOWN_US 1000000
/* A node that refuses us in its queue is asked for it again after this. */
#define NO_LINE_US 10000000
/* A node that had too much to do to be joined is tried again after this. */
#define JOIN_AGAIN_US 100000
/* How long a node reserves the key for us: enough to confirm, even on a busy machine. */
#define KEEP_MIN_MS 100
#define KEEP_MAX_MS 1000

/* ---- Subscriptions --------------------------------------------------------------------------- */

bool rlk_node_may_notify(const struct rlk_node *node, uint64_t now_us)
{
	return node->state == RLK_UP && !node->suspect && !node->barred &&
	       node->subscription == RLK_SUBSCRIBED && node->no_queue_until_us <= now_us &&
	       !rlk_node_guarded(node, now_us);
}

void rlk_node_subscribe(struct rlk_node *node)
{
	struct rlk_cluster *cluster = node->cluster;

	if (cluster->listening && node->state == RLK_UP &&
	    node->subscription == RLK_NOT_SUBSCRIBED && node->listen_us == RLK_NEVER &&
	    !node->barred && !cluster->closing) {
		node->subscription = RLK_SUBSCRIBING;
		cluster->ports->listen(cluster->world, node->index);
	}
}

static void subscribe_to_all(struct rlk_cluster *cluster)
{
	unsigned i;

	if (cluster->listening) {
		return;
	}
	cluster->listening = true;
	for (i = 0; i < cluster->node_count; i++) {
		rlk_node_subscribe(&cluster->nodes[i]);
	}
}

void rlk_node_unsubscribed(struct rlk_node *node, bool for_good, const char *why)
{
	rlk_trace(node->cluster, "node %u: has no queue for this client: %s", node->index + 1,
		  why != NULL ? why : "connection lost");
	snprintf(node->no_queue_why, sizeof node->no_queue_why, "%s", why != NULL ? why : "");
	node->subscription = for_good ? RLK_MAY_NOT_SUBSCRIBE : RLK_NOT_SUBSCRIBED;
	if (!for_good) {
		node->listen_us =
			rlk_later(rlk_now(node->cluster),
				  rlk_retry_pause_us(&node->listen, &node->cluster->random));
		rlk_node_wake_by(node, node->listen_us);
	}
}

/* Would a majority notify us? */
static bool enough_notify(const struct rlk_cluster *cluster)
{
	uint64_t now_us = rlk_now(cluster);
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		nodes |= (uint32_t)rlk_node_may_notify(&cluster->nodes[i], now_us) << i;
	}
	return rlk_lists_agree(&cluster->lists, nodes);
}

/* ---- Joining --------------------------------------------------------------------------------- */

/* Since when the lock has waited, by a clock that all clients share: the median of the nodes'
 * clocks. */
static uint64_t since_us(const struct rlk_lock *lock)
{
	const struct rlk_cluster *cluster = lock->cluster;
	uint64_t clocks[RLK_NODES_MAX], now_us = rlk_now(cluster);
	unsigned i, count = 0;

	for (i = 0; i < cluster->node_count; i++) {
		if (cluster->nodes[i].tells_time) {
			clocks[count++] = now_us + cluster->nodes[i].clock_ahead_us;
		}
	}
	if (count == 0) {
		return cluster->ports->wall_us(cluster->world) - (now_us - lock->asked_us);
	}
	return rlk_kth(clocks, count, count / 2 + 1) - (now_us - lock->asked_us);
}

static uint16_t keep_ms(const struct rlk_lock *lock)
{
	uint64_t ms = KEEP_MIN_MS + 8 * rlk_nodes_rtt_us(lock->cluster) / 1000;

	ms = ms > KEEP_MAX_MS ? KEEP_MAX_MS : ms;
	return (uint16_t)(ms > lock->config.ttl_ms ? lock->config.ttl_ms : ms);
}

static void draw_ticket(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;

	if (lock->acquiring.queued_since_us == 0) {
		lock->acquiring.queued_since_us = since_us(lock);
	}
	cluster->tickets += cluster->tickets + 1 == 0 ? 2 : 1;
	lock->attempt->ticket = (struct rlk_ticket){
		.since_us = lock->acquiring.queued_since_us,
		.seq = cluster->tickets,
		.keep_ms = keep_ms(lock),
	};
}

static void join_later(struct rlk_node *node, uint64_t now_us)
{
	if (node->join_us == RLK_NEVER) {
		node->join_us = rlk_later(now_us, JOIN_AGAIN_US);
		rlk_node_wake_by(node, node->join_us);
	}
}

static void join_at(struct rlk_lock *lock, struct rlk_node *node, uint64_t now_us)
{
	uint32_t bit = UINT32_C(1) << node->index;
	/* A node that would notify us can be asked, unless it has too much to do. */
	bool left_out = (rlk_lists_nodes(&lock->round.lists) & bit) != 0 &&
			rlk_node_may_notify(node, now_us) &&
			rlk_votes_ask(lock, bit, RLK_OP_JOIN, now_us) == 0;

	lock->votes[node->index].left_out = left_out;
	if (left_out) {
		join_later(node, now_us);
	}
}

static void join(struct rlk_lock *lock)
{
	unsigned i;

	lock->acquiring.notified = 0;
	lock->acquiring.probe_first = false;
	rlk_votes_open(lock, rlk_now(lock->cluster));
	/* By then each node has told how long it will be, or will not tell. */
	lock->round.until_us =
		rlk_later(lock->round.start_us, rlk_us(lock->cluster->config.node_timeout_ms));
	for (i = 0; i < lock->cluster->node_count; i++) {
		join_at(lock, &lock->cluster->nodes[i], lock->round.start_us);
	}
	rlk_lock_wake_at(lock, lock->round.until_us);
}

bool rlk_node_queue_is_open(const struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;

	/* These locks poll. Under a program's own token a notification could be meant for an
	 * earlier attempt; a node reserves only one key, not several; and readers go in
	 * together. */
	if (lock->acquiring.deadline_us == 0 || cluster->config.in_pauses ||
	    lock->config.token_len > 0 || rlk_is_several(lock->name) || lock->config.shared) {
		return false;
	}
	subscribe_to_all(cluster);
	return enough_notify(cluster);
}

void rlk_node_queue_join(struct rlk_lock *lock)
{
	draw_ticket(lock);
	lock->way = REDLOCK_WAY_LINE;
	lock->acquiring.retries = true;
	join(lock);
}

/* Too few nodes let us wait in their queues: leave them all, and try again in growing pauses. */
static struct rlk_step leave_queues(const struct rlk_lock *lock)
{
	rlk_trace(lock->cluster, "too few nodes have a queue: polling");
	return rlk_step(RLK_BACK_OFF, 0);
}

/* Nodes that can vote, and in whose queue the lock is not: they may be free without notifying
 * us. */
static uint32_t not_joined(const struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->cluster);
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->cluster->node_count; i++) {
		const struct rlk_node *node = &lock->cluster->nodes[i];
		bool joined = rlk_node_may_notify(node, now_us) && !lock->votes[i].left_out;

		nodes |= (uint32_t)(!joined && rlk_node_may_vote(node, now_us)) << i;
	}
	return nodes;
}

/* A lease is longer than a reservation. */
static bool shows_lease(const struct rlk_lock *lock, unsigned node)
{
	return lock->votes[node].vote == REDLOCK_VOTE_HELD &&
	       lock->votes[node].remaining_ms > 2 * (int64_t)lock->attempt->ticket.keep_ms;
}

/* The nodes that have shown a lease, and no change since.
 * @until_us is lowered to when the first of those keys expires. */
static uint32_t find_leased(const struct rlk_lock *lock, uint64_t now_us, uint64_t *until_us)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->cluster->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];
		uint64_t end_us =
			rlk_later(lock->round.start_us, rlk_us((uint64_t)note->remaining_ms));

		if (shows_lease(lock, i) && !note->outdated && end_us > now_us &&
		    rlk_node_may_notify(&lock->cluster->nodes[i], now_us)) {
			nodes |= UINT32_C(1) << i;
			*until_us = end_us < *until_us ? end_us : *until_us;
		}
	}
	return nodes & ~lock->acquiring.notified;
}

/* Do the keys on @leased rule out a quorum for us, while their owner lacks other nodes? If they
 * are a quorum, that must have been so when we joined: a later change means a release. */
static bool holder_needs_others(const struct rlk_lock *lock, uint32_t leased, uint64_t now_us)
{
	const struct rlk_lists *lists = &lock->cluster->lists;
	uint32_t others = rlk_nodes_voters(lock->cluster, now_us) & ~leased;
	bool lacks_nodes = !rlk_lists_agree(lists, leased);
	unsigned i;

	for (i = 0; i < lock->cluster->node_count; i++) {
		lacks_nodes |= (others >> i & 1) != 0 && lock->votes[i].vote != REDLOCK_VOTE_NONE &&
			       !shows_lease(lock, i);
	}
	return leased != 0 && lacks_nodes && !rlk_lists_agree(lists, others);
}

/* If the holder needs the other nodes, wait on without joining there. */
static bool stand_back(struct rlk_lock *lock, uint32_t leased, uint64_t now_us)
{
	unsigned i;

	if (!holder_needs_others(lock, leased, now_us)) {
		return false;
	}
	/* A foreign holder may release without a notification. */
	for (i = 0; i < lock->cluster->node_count; i++) {
		if ((leased >> i & 1) != 0 && lock->votes[i].foreign) {
			join_at(lock, &lock->cluster->nodes[i], now_us);
		}
	}
	return true;
}

struct rlk_step rlk_node_queue_rejoin(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->cluster), until_us = rlk_later(now_us, UNKNOWN_US);
	uint32_t notified = lock->acquiring.notified, leased = find_leased(lock, now_us, &until_us);

	if (!enough_notify(lock->cluster)) {
		return leave_queues(lock);
	}
	if (notified != 0 && rlk_lists_agree(&lock->cluster->lists, notified | not_joined(lock))) {
		return rlk_step(RLK_CONFIRM, 0);
	}
	if (stand_back(lock, leased, now_us)) {
		rlk_lock_wake_at(lock, until_us);
		return rlk_step(RLK_STAY, 0);
	}
	if (notified != 0) {
		return rlk_step(RLK_REQUEUE, 0);
	}
	join(lock);
	return rlk_step(RLK_STAY, 0);
}

static void join_all(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;

	for (lock = node->cluster->locks; lock != NULL; lock = lock->next) {
		if (lock->state != RLK_WAITING) {
			continue;
		}
		lock->votes[node->index].outdated = true;
		if (!rlk_admission_wait(lock)) {
			join_at(lock, node, now_us);
		}
	}
}

void rlk_node_join_again(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;

	node->join_us = RLK_NEVER;
	if (!rlk_node_may_notify(node, now_us)) {
		node->joins_when_trusted |= node->suspect; /* Else all join when it is up again. */
		return;
	}
	for (lock = node->cluster->locks; lock != NULL; lock = lock->next) {
		if (lock->state == RLK_WAITING && lock->votes[node->index].left_out &&
		    !lock->acquiring.awaits_admission) {
			join_at(lock, node, now_us);
		}
	}
}

void rlk_node_subscribed(struct rlk_node *node)
{
	node->subscription = RLK_SUBSCRIBED;
	node->no_queue_why[0] = '\0';
	rlk_retry_reset(&node->listen);
	/* A suspect node is not asked: the locks join once it answers again. */
	node->joins_when_trusted = node->suspect;
	/* Notifications that it sent before did not reach us. */
	join_all(node, rlk_now(node->cluster));
}

/* ---- In the queue ---------------------------------------------------------------------------- */

/* The lock's position in the queue, as the median of the nodes. @foreign: most nodes say that the
 * holder may notify no client. A single node that says anything else changes neither. */
static unsigned rank_of(const struct rlk_lock *lock, bool *foreign)
{
	uint64_t ranks[RLK_NODES_MAX];
	unsigned i, known = 0, strangers = 0;

	for (i = 0; i < lock->cluster->node_count; i++) {
		if (lock->votes[i].vote != REDLOCK_VOTE_HELD) {
			continue;
		}
		ranks[known++] = lock->votes[i].rank;
		strangers += lock->votes[i].foreign;
	}
	*foreign = 2 * strangers > known;
	return known == 0 ? 0 : (unsigned)rlk_kth(ranks, known, (known + 1) / 2);
}

unsigned rlk_node_queue_rank(const struct rlk_lock *lock)
{
	bool foreign;

	return rank_of(lock, &foreign);
}

/* After a notification that is not believed, the client looks in a while, which is longer each
 * time. */
static uint64_t look_after_call_us(const struct rlk_lock *lock)
{
	return rlk_later(rlk_now(lock->cluster),
			 (uint64_t)MISLED_US << lock->acquiring.false_notifications);
}

/* A holder that follows another protocol releases without a notification. So the first client in
 * the queue polls. The clients behind it poll too, since the first may have given up or died, but
 * less often the further back they are. */
static uint64_t look_us(const struct rlk_lock *lock, unsigned rank)
{
	uint64_t most_us = (rank + 1) * rlk_us(lock->cluster->config.retry_max_ms);

	most_us = most_us > RANK_MOST_US ? RANK_MOST_US : most_us;
	return most_us / 2 + rlk_random(&lock->cluster->random) % (most_us / 2 + 1);
}

/* When a quorum may be free. A node that has not said how long the other lease lasts there, if only
 * because it could not be asked, may be free at any time. */
static uint64_t free_again_us(const struct rlk_lock *lock)
{
	uint64_t left_us[RLK_NODES_MAX];
	unsigned i;

	for (i = 0; i < lock->cluster->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];

		left_us[i] = note->vote == REDLOCK_VOTE_HELD && note->remaining_ms > 0
				     ? rlk_us((uint64_t)note->remaining_ms + 1)
				     : UNKNOWN_US;
	}
	return rlk_lists_kth(&lock->round.lists, left_us, UINT32_MAX);
}

/* Join again when the other lease must be over, one client after the other: its holder may have
 * died. */
static void plan(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->cluster), free_us = free_again_us(lock);
	uint64_t later_us, at_us;
	bool foreign, after_call;
	unsigned rank;

	rank = rank_of(lock, &foreign);
	later_us = rank * (uint64_t)RANK_US;
	later_us = later_us > RANK_MOST_US ? RANK_MOST_US : later_us;
	if (foreign) {
		uint64_t pause_us = look_us(lock, rank);
		free_us = pause_us < free_us ? pause_us : free_us;
	}
	at_us = rlk_later(now_us, rlk_later(free_us, later_us));
	after_call = lock->acquiring.notified != 0 && look_after_call_us(lock) < at_us;
	/* A node notified us before the answers came. */
	at_us = after_call ? look_after_call_us(lock) : at_us;
	/* More answers can only make it sooner; and so can a notification. */
	if (lock->alarm.at_us == lock->round.until_us || at_us < lock->alarm.at_us) {
		lock->acquiring.false_notifications =
			(uint8_t)(lock->acquiring.false_notifications +
				  (after_call &&
				   lock->acquiring.false_notifications < MISLED_MOST));
		rlk_lock_wake_at(lock, at_us);
	}
}

/* A node has reserved the key: confirm at once. After a false notification, or if the holder may
 * need that node, confirm only if a quorum has notified us, and else look again after a while. */
static struct rlk_step consider(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->cluster), at_us = RLK_NEVER;

	if ((lock->acquiring.false_notifications == 0 &&
	     !holder_needs_others(lock, find_leased(lock, now_us, &at_us), now_us)) ||
	    rlk_lists_agree(&lock->round.lists, lock->acquiring.notified)) {
		return rlk_step(RLK_CONFIRM, 0);
	}
	at_us = look_after_call_us(lock);
	if (at_us < lock->alarm.at_us) {
		lock->acquiring.false_notifications =
			(uint8_t)(lock->acquiring.false_notifications +
				  (lock->acquiring.false_notifications < MISLED_MOST));
		rlk_lock_wake_at(lock, at_us);
	}
	return rlk_step(RLK_STAY, 0);
}

static struct rlk_step heard_error(struct rlk_lock *lock, unsigned node,
				   const struct rlk_request *request,
				   const struct rlk_answer *answer)
{
	struct rlk_node *at = &lock->cluster->nodes[node];

	at->no_queue_until_us = rlk_later(rlk_now(lock->cluster), NO_LINE_US);
	snprintf(at->no_queue_why, RLK_NODE_ERROR_MAX, "%.*s", (int)answer->text_len, answer->text);
	rlk_votes_note_failure(lock, node, RLK_ERROR, request);
	return enough_notify(lock->cluster) ? rlk_step(RLK_STAY, 0) : leave_queues(lock);
}

struct rlk_step rlk_node_queue_heard(struct rlk_lock *lock, unsigned node,
				     const struct rlk_request *request,
				     const struct rlk_answer *answer)
{
	struct rlk_vote_note *note = &lock->votes[node];
	struct rlk_step step = {RLK_STAY, 0};

	if (request->op != RLK_OP_JOIN) {
		return step; /* A late answer to an earlier round. */
	}
	switch (answer->kind) {
	case RLK_YES:
		rlk_votes_note(lock, node, RLK_VOTE_YES, REDLOCK_VOTE_GRANTED, request);
		lock->acquiring.notified |= UINT32_C(1) << node;
		step = consider(lock);
		break;
	case RLK_NO:
		rlk_votes_note_remaining(lock, node, answer->remaining_ms);
		note->rank = (uint16_t)(answer->rank > UINT16_MAX ? UINT16_MAX : answer->rank);
		note->foreign = answer->foreign;
		rlk_votes_note(lock, node, RLK_VOTE_NO, REDLOCK_VOTE_HELD, request);
		lock->acquiring.refusers |= UINT32_C(1) << node;
		lock->name->contended = true;
		break;
	case RLK_ERROR:
		step = heard_error(lock, node, request, answer);
		break;
	default:
		rlk_votes_note_failure(lock, node, answer->kind, request);
		break;
	}
	if (step.next == RLK_STAY &&
	    rlk_lists_agree(&lock->round.lists, lock->round.no | lock->round.yes)) {
		if (lock->round.no != 0) {
			rlk_votes_note_why(lock, REDLOCK_EHELD);
		}
		plan(lock);
	}
	return step;
}

/* ---- While confirming ------------------------------------------------------------------------ */

void rlk_node_queue_confirm(struct rlk_lock *lock)
{
	lock->acquiring.notified = lock->acquiring.may_notify = 0;
	/* The time for the holder's release to reach all nodes. */
	lock->acquiring.confirm_until_us =
		rlk_later(rlk_now(lock->cluster), rlk_nodes_patience_us(lock->cluster));
}

bool rlk_node_queue_may_notify_yet(struct rlk_lock *lock, unsigned node)
{
	uint32_t bit = UINT32_C(1) << node;

	if (lock->acquiring.confirm_until_us == 0) {
		return false;
	}
	if ((lock->acquiring.notified & bit) != 0) { /* It has notified us while its refusal was on
						      * its way. */
		lock->acquiring.notified &= ~bit;
		rlk_votes_ask(lock, bit, RLK_OP_ACQUIRE, rlk_now(lock->cluster));
	} else {
		lock->acquiring.may_notify |= bit;
	}
	return true;
}

void rlk_node_queue_patience_over(struct rlk_lock *lock)
{
	unsigned i;

	lock->acquiring.confirm_until_us = 0;
	for (i = 0; i < lock->cluster->node_count; i++) {
		if ((lock->acquiring.may_notify >> i & 1) != 0) {
			rlk_votes_note(lock, i, RLK_VOTE_NO, REDLOCK_VOTE_HELD, NULL);
		}
	}
	lock->acquiring.may_notify = 0;
}

/* ---- Notifications --------------------------------------------------------------------------- */

struct rlk_lock *rlk_node_queue_find(struct rlk_cluster *cluster,
				     const struct rlk_notification *call)
{
	struct rlk_name *name = NULL;
	struct rlk_lock *lock;

	while ((name = rlk_name_next(cluster, call->name, name)) != NULL) {
		lock = name->keeper;
		if (lock != NULL && lock->attempt != NULL && call->seq != 0 &&
		    lock->attempt->ticket.seq == call->seq) {
			return lock;
		}
	}
	return NULL;
}

/* The node keeps the key for us. */
static struct rlk_step is_kept(struct rlk_lock *lock, unsigned node)
{
	uint32_t bit = UINT32_C(1) << node;

	switch (lock->state) {
	case RLK_WAITING:
		lock->acquiring.notified |= bit;
		return consider(lock);
	case RLK_ACQUIRING:
		if ((lock->acquiring.may_notify & bit) != 0 &&
		    lock->acquiring.confirm_until_us != 0) {
			lock->acquiring.may_notify &= ~bit;
			rlk_votes_ask(lock, bit, RLK_OP_ACQUIRE, rlk_now(lock->cluster));
		} else {
			lock->acquiring.notified |= bit;
		}
		break;
	case RLK_HELD:
	case RLK_EXTENDING:
		/* The vote is not needed any more, but one more node keeps other clients out. */
		if (lock->attempt->claims[node].state != RLK_CLAIM_SET) {
			rlk_attempt_ask(lock->attempt, node, RLK_OP_ACQUIRE, 0,
					rlk_now(lock->cluster));
		}
		break;
	default:
		break;
	}
	return rlk_step(RLK_STAY, 0);
}

struct rlk_step rlk_node_queue_notified(struct rlk_lock *lock, unsigned node,
					const struct rlk_notification *call)
{
	uint64_t at_us, earliest_us;

	if (call->yours) {
		return is_kept(lock, node);
	}
	if (lock->state == RLK_WAITING) {
		lock->votes[node].outdated = true;
		/* A node that notifies us again and again must not make us ask all the time. */
		earliest_us =
			rlk_later(lock->round.start_us, rlk_us(lock->attempt->ticket.keep_ms));
		at_us = rlk_later(rlk_now(lock->cluster), rlk_us(call->in_ms));
		at_us = at_us > earliest_us ? at_us : earliest_us;
		if (at_us < lock->alarm.at_us) {
			rlk_lock_wake_at(lock, at_us);
		}
	}
	return rlk_step(RLK_STAY, 0);
}
