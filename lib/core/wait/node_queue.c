/* node_queue.c - waiting behind other clients, in the queues on the nodes.
 *
 *   WAITING --- a node has reserved the key and notifies us ---> ACQUIRING: confirm by a vote
 *    ^   |                                                        |          |
 *    |   `- the other lease must have expired: join again         | lost     | won
 *    `-------------------------- backoff <------------------------'          v
 *                                                                          HELD
 *
 * A client that is refused adds a *ticket* to the queue on each node. The ticket has the time at
 * which the client began to wait, and the owner token of its next attempt. On a release, the node
 * briefly reserves the key for the first ticket whose client is subscribed, and notifies that
 * client. No other client has to wake up, so the cost of a handover does not grow with the queue.
 *
 * A reservation is not a vote. The notified client confirms it in an ordinary round with its own
 * start time, so the lease has the same guarantees as any other. A node may refuse in that round
 * because the release has not reached it yet. It is asked again if it notifies us within a short
 * grace period; otherwise its refusal is final.
 *
 * A notification may be lost, outdated or forged. If none arrives, the client joins again when the
 * other lease must have expired. After a *false notification*, one that did not lead to a lease,
 * the client confirms immediately only if a quorum notifies it. Otherwise it backs off, and then
 * joins again to get the state of all nodes. However, some voting nodes may have no queue for us.
 * If they form a quorum together with the reservations, only a vote can show whether the lock is
 * free, so the client confirms.
 *
 * If a turn of the program's loop outlasts a reservation, the join of one waiter can take the key
 * just before another confirms, again and again. Such a waiter therefore follows a lost
 * confirmation with a plain vote.
 *
 * Reservations on less than a quorum must not block other clients. While a lease on the other nodes
 * rules out a quorum, the client does not join again, because every join renews a reservation on a
 * node that the holder may need. If there is no such lease, waiting clients have split the
 * reservations. Each then releases its own, so that they all pass to the oldest ticket.
 *
 * Any ticket may be that of a dead client. The scripts remove such tickets, but only so many at a
 * time. A client that is too far back for a release to reach it therefore polls, and a join that
 * leaves dead tickets behind reports that the lock is about to expire, so that it is repeated.
 *
 * Readers wait in the same way, with one ticket for each client (local_queue.c). When one of them
 * confirms, the node also reserves the lock for the other readers in the queue, and notifies them.
 *
 * A lock on several resources has a ticket in the queue of each, and a node counts as having
 * notified it when it has reserved them all. gather.c decides what the lock does until then.
 *
 * Notifications arrive on a second connection to each node, which is opened when a lock first needs
 * a queue, and reopened whenever it breaks. No lock joins a node's queue while that connection is
 * down. Once it is back, waiting locks join again, because they may have missed notifications. */
#include "node_queue.h"

#include <stdio.h>

#include "../base/sort.h"
#include "../kinds/parts.h"
#include "../lock_parts.h"
#include "../validity.h"
#include "../votes.h"
#include "gather.h"
#include "throttle.h"

/* The delay of the second client in the queue, so that clients do not all retry when a lease
 * expires. */
#define STAGGER_US 25000
/* The longest delay that a position in the queue causes, because all clients ahead may be dead. */
#define BEHIND_MAX_US 600000
/* The number of tickets that a release of any version gets through if their clients are dead. */
#define RELEASE_REACH 128
/* The delay before a doubtful notification is checked. It doubles with each false notification. */
#define RECHECK_US 10000
#define RECHECK_MAX_DOUBLINGS 7
/* The delay before joining again if the other lease's remaining TTL is unknown. */
#define UNKNOWN_TTL_US 1000000
/* How long a node's queue is avoided after a join has failed with an error. */
#define QUEUE_ERROR_RETRY_US 10000000
/* The delay before retrying a node that had too many pending requests for a join. */
#define BUSY_RETRY_US 100000
/* How long a node reserves the key for us: enough to confirm, even on a busy machine. The maximum
 * must not grow, because other clients rely on it in unless_held.c. */
#define RESERVATION_MIN_MS 100
#define RESERVATION_MAX_MS 1000
/* On a busy loop, a round trip takes a turn. A waiter may need one to read its notification and
 * another to send the confirmation, and turns vary in length. */
#define CONFIRM_TRIPS 3
/* Ticket numbers leave one hexadecimal digit free, to mark readers or to number resources. */
#define SEQ_MAX ((UINT32_C(1) << RLK_TICKET_PART_AT) - 1)

/* ---- Subscriptions --------------------------------------------------------------------------- */

bool rlk_node_may_notify(const struct rlk_node *node, uint64_t now_us)
{
	return node->state == RLK_UP && !node->suspect && !node->barred &&
	       node->subscription == RLK_SUBSCRIBED && node->no_queue_until_us <= now_us &&
	       !rlk_node_guarded(node, now_us);
}

void rlk_node_subscribe(struct rlk_node *node)
{
	struct rlk_core *core = node->core;

	if (core->listening && node->state == RLK_UP && node->subscription == RLK_NOT_SUBSCRIBED &&
	    node->listen_us == RLK_NEVER && !node->barred && !core->closing) {
		node->subscription = RLK_SUBSCRIBING;
		core->ports->listen(core->world, node->index);
	}
}

static void subscribe_to_all(struct rlk_core *core)
{
	unsigned i;

	if (core->listening) {
		return;
	}
	core->listening = true;
	for (i = 0; i < core->node_count; i++) {
		rlk_node_subscribe(&core->nodes[i]);
	}
}

void rlk_node_unsubscribed(struct rlk_node *node, bool permanent, const char *why)
{
	rlk_trace(node->core, "node %u: has no queue for this client: %s", node->index + 1,
		  why != NULL ? why : "connection lost");
	snprintf(node->no_queue_why, sizeof node->no_queue_why, "%s", why != NULL ? why : "");
	node->subscription = permanent ? RLK_MAY_NOT_SUBSCRIBE : RLK_NOT_SUBSCRIBED;
	if (!permanent) {
		node->listen_us = rlk_later(rlk_now(node->core),
					    rlk_retry_pause_us(&node->listen, &node->core->random));
		rlk_node_wake_by(node, node->listen_us);
	}
}

static uint32_t notifiers(const struct rlk_core *core)
{
	uint64_t now_us = rlk_now(core);
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		nodes |= (uint32_t)rlk_node_may_notify(&core->nodes[i], now_us) << i;
	}
	return nodes;
}

static bool quorum_can_notify(const struct rlk_core *core)
{
	return rlk_lists_agree(&core->lists, notifiers(core));
}

/* ---- Joining --------------------------------------------------------------------------------- */

/* A reply may have been read late, so the offset moves only as far as it is proved wrong. */
void rlk_node_correct_queue_clock(struct rlk_node *node, uint64_t asked_us, uint64_t node_us)
{
	uint64_t least_us = node_us - rlk_now(node->core), most_us = node_us - asked_us;

	if ((int64_t)(node->queue_ahead_us - least_us) < 0) {
		node->queue_ahead_us = least_us;
	} else if ((int64_t)(node->queue_ahead_us - most_us) > 0) {
		node->queue_ahead_us = most_us;
	}
}

/* Returns when the lock began to wait, on a clock that all clients share: the median of the nodes'
 * clocks. */
static uint64_t wait_start_us(const struct rlk_lock *lock)
{
	const struct rlk_core *core = lock->core;
	uint64_t clocks[RLK_NODES_MAX], now_us = rlk_now(core);
	unsigned i, count = 0;

	for (i = 0; i < core->node_count; i++) {
		if (core->nodes[i].tells_time) {
			clocks[count++] = now_us + core->nodes[i].queue_ahead_us;
		}
	}
	if (count == 0) {
		return core->ports->wall_us(core->world) - (now_us - lock->asked_us);
	}
	return rlk_kth(clocks, count, count / 2 + 1) - (now_us - lock->asked_us);
}

/* A key that outlasts the node timeout would look like a holder to unless_held in version 1.0.
 * However, a waiter that takes so long to confirm would miss every shorter reservation. One slow
 * reply does not prove that, so it has to miss one first. */
static uint16_t reservation_ms(const struct rlk_lock *lock)
{
	uint64_t rtt_us = rlk_nodes_rtt_us(lock->core);
	uint64_t ms = RESERVATION_MIN_MS + 8 * rtt_us / 1000;
	uint64_t most_ms = (uint64_t)lock->core->config.node_timeout_ms * 9 / 10;

	most_ms = most_ms > 0 ? most_ms : 1;
	if (lock->acquiring.false_notifications == 0 || CONFIRM_TRIPS * rtt_us < rlk_us(most_ms)) {
		ms = ms > most_ms ? most_ms : ms;
	}
	ms = ms > RESERVATION_MAX_MS ? RESERVATION_MAX_MS : ms;
	return (uint16_t)(ms > lock->config.ttl_ms ? lock->config.ttl_ms : ms);
}

static uint32_t next_seq(struct rlk_core *core)
{
	core->tickets = core->tickets % SEQ_MAX + 1;
	return core->tickets;
}

void rlk_node_queue_skip(struct rlk_lock *lock)
{
	lock->attempt->ticket = (struct rlk_ticket){.seq = next_seq(lock->core)};
}

static void create_ticket(struct rlk_lock *lock)
{
	if (lock->acquiring.queued_since_us == 0) {
		lock->acquiring.queued_since_us = wait_start_us(lock);
		rlk_gather_begin(lock);
	}
	lock->attempt->ticket = (struct rlk_ticket){
		.since_us = lock->acquiring.queued_since_us,
		.seq = next_seq(lock->core),
		.keep_ms = reservation_ms(lock),
	};
}

static void join_later(struct rlk_node *node, uint64_t now_us)
{
	if (node->join_us == RLK_NEVER) {
		node->join_us = rlk_later(now_us, BUSY_RETRY_US);
		rlk_node_wake_by(node, node->join_us);
	}
}

static void join_node(struct rlk_lock *lock, struct rlk_node *node, uint64_t now_us)
{
	uint32_t bit = UINT32_C(1) << node->index;
	/* For a node that can notify us, sending fails only if too many requests are pending. */
	bool too_busy = (rlk_lists_nodes(&lock->round.lists) & bit) != 0 &&
			rlk_node_may_notify(node, now_us) &&
			rlk_votes_ask(lock, bit, RLK_OP_JOIN, now_us) == 0;

	lock->votes[node->index].too_busy = too_busy;
	lock->attempt->claims[node->index].reserved = 0;
	if (too_busy) {
		join_later(node, now_us);
	}
}

static void join_all_nodes(struct rlk_lock *lock)
{
	unsigned i;

	lock->acquiring.notified = 0;
	rlk_gather_join(lock);
	rlk_votes_open(lock, rlk_now(lock->core));
	/* By then, each node has either reported the remaining TTL or timed out. */
	lock->round.until_us =
		rlk_later(lock->round.start_us, rlk_us(lock->core->config.node_timeout_ms));
	for (i = 0; i < lock->core->node_count; i++) {
		join_node(lock, &lock->core->nodes[i], lock->round.start_us);
	}
	rlk_lock_wake_at(lock, lock->round.until_us);
}

bool rlk_node_queue_is_open(const struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;

	/* These locks poll instead. With a token that the program has chosen, a notification could
	 * be meant for an earlier attempt. And a lock that needs more than a majority would be
	 * notified again and again. */
	if (lock->acquiring.deadline_us == 0 || core->config.in_pauses ||
	    lock->config.token_len > 0 || lock->is_hindered) {
		return false;
	}
	subscribe_to_all(core);
	return quorum_can_notify(core);
}

void rlk_node_queue_join(struct rlk_lock *lock)
{
	create_ticket(lock);
	lock->way = REDLOCK_WAY_LINE;
	lock->acquiring.retries = true;
	join_all_nodes(lock);
}

/* Too few nodes have a usable queue, so leave all queues and poll with backoff. */
static struct rlk_step leave_queues(const struct rlk_lock *lock)
{
	rlk_trace(lock->core, "too few nodes have a queue: polling");
	return rlk_step(RLK_BACK_OFF, 0);
}

/* Returns the voting nodes whose queue the lock has not joined. The key may become free there
 * without a notification. */
static uint32_t unjoined_voters(const struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core);
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_node *node = &lock->core->nodes[i];
		bool joined = rlk_node_may_notify(node, now_us) && !lock->votes[i].too_busy;

		nodes |= (uint32_t)(!joined && rlk_node_may_vote(node, now_us)) << i;
	}
	return nodes;
}

/* Returns true if the node has reported a key whose TTL is too long for a reservation. */
static bool shows_lease(const struct rlk_lock *lock, unsigned node)
{
	return lock->votes[node].vote == REDLOCK_VOTE_HELD &&
	       lock->votes[node].remaining_ms > 2 * (int64_t)lock->attempt->ticket.keep_ms;
}

/* Returns the nodes that have reported a lease, and no change since. Lowers @until_us to the time
 * at which the first of those keys expires. */
static uint32_t find_leased(const struct rlk_lock *lock, uint64_t now_us, uint64_t *until_us)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];
		uint64_t end_us =
			rlk_later(lock->round.start_us, rlk_us((uint64_t)note->remaining_ms));

		if (shows_lease(lock, i) && !note->outdated && end_us > now_us &&
		    rlk_node_may_notify(&lock->core->nodes[i], now_us)) {
			nodes |= UINT32_C(1) << i;
			*until_us = end_us < *until_us ? end_us : *until_us;
		}
	}
	return nodes & ~lock->acquiring.notified;
}

/* Returns true if the keys on @leased rule out a quorum for us, while their owner is missing its
 * key on other nodes. If @leased is itself a quorum, only keys that were already missing when we
 * joined count, because a key that disappears later indicates a release. */
static bool holder_needs_others(const struct rlk_lock *lock, uint32_t leased, uint64_t now_us)
{
	const struct rlk_lists *lists = &lock->core->lists;
	uint32_t others = rlk_nodes_voters(lock->core, now_us) & ~leased;
	bool lacks_nodes = !rlk_lists_agree(lists, leased);
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		lacks_nodes |= (others >> i & 1) != 0 && lock->votes[i].vote != REDLOCK_VOTE_NONE &&
			       !shows_lease(lock, i);
	}
	return leased != 0 && lacks_nodes && !rlk_lists_agree(lists, others);
}

/* Returns true if the holder needs the other nodes, so that the lock must wait without joining
 * their queues again. */
static bool yield_to_holder(struct rlk_lock *lock, uint32_t leased, uint64_t now_us)
{
	unsigned i;

	if (!holder_needs_others(lock, leased, now_us)) {
		return false;
	}
	/* On these nodes, the release may come without a notification. */
	for (i = 0; i < lock->core->node_count; i++) {
		if ((leased >> i & 1) != 0 &&
		    (lock->votes[i].foreign || lock->votes[i].rank >= RELEASE_REACH)) {
			join_node(lock, &lock->core->nodes[i], now_us);
		}
	}
	return true;
}

static bool has_open_joins(const struct rlk_lock *lock)
{
	bool is_open = false;

	for (unsigned i = 0; i < lock->core->node_count; i++) {
		is_open |= lock->votes[i].vote == REDLOCK_VOTE_NONE &&
			   lock->attempt->claims[i].unanswered != 0;
	}
	return is_open;
}

/* Returns true if the joins have not had their node timeout, because the client was not listening,
 * or a notification has brought the alarm forward. New joins would make their answers void, on a
 * slow loop again and again. */
static bool awaits_joins(struct rlk_lock *lock, uint64_t now_us)
{
	struct rlk_core *core = lock->core;
	uint64_t until_us =
		rlk_later(core->timers.excused_us, rlk_us(core->config.node_timeout_ms));

	if (!has_open_joins(lock)) {
		return false;
	}
	if (lock->alarm.at_us < lock->round.until_us &&
	    !rlk_lists_agree(&lock->round.lists, lock->round.no | lock->round.yes)) {
		rlk_lock_wake_at(lock, rlk_later(now_us, RECHECK_US));
		return true;
	}
	if (core->timers.excused_us <= lock->round.start_us ||
	    lock->alarm.at_us != lock->round.until_us || until_us <= now_us) {
		return false;
	}
	lock->round.until_us = until_us;
	rlk_lock_wake_at(lock, until_us);
	return true;
}

static struct rlk_step resume(struct rlk_lock *lock, bool is_reserved)
{
	rlk_gather_resume(lock, is_reserved);
	lock->acquiring.false_notifications = 0;
	join_all_nodes(lock);
	return rlk_step(RLK_STAY, 0);
}

/* A parked lock has waited for only one of its resources, so it first asks for the others. */
static struct rlk_step take_turn(struct rlk_lock *lock)
{
	bool resumes = lock->acquiring.gathering.is_parked &&
		       rlk_lists_agree(&lock->core->lists, lock->acquiring.notified);

	return resumes ? resume(lock, true) : rlk_step(RLK_CONFIRM, 0);
}

struct rlk_step rlk_node_queue_rejoin(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core), until_us = rlk_later(now_us, UNKNOWN_TTL_US);
	uint32_t notified = lock->acquiring.notified, leased = find_leased(lock, now_us, &until_us);

	if (!quorum_can_notify(lock->core)) {
		return leave_queues(lock);
	}
	if (notified != 0 &&
	    rlk_lists_agree(&lock->core->lists, notified | unjoined_voters(lock))) {
		return take_turn(lock);
	}
	if (awaits_joins(lock, now_us)) {
		return rlk_step(RLK_STAY, 0);
	}
	if (now_us >= rlk_gather_parked_until_us(lock)) {
		return resume(lock, false);
	}
	if (rlk_gather_obstructs(lock)) {
		if (now_us >= lock->acquiring.gathering.until_us ||
		    (rlk_gather_has_minority(lock) && holder_needs_others(lock, leased, now_us))) {
			rlk_gather_park(lock);
		}
		return rlk_step(RLK_REQUEUE, 0);
	}
	if (yield_to_holder(lock, leased, now_us)) {
		rlk_lock_wake_at(lock, until_us);
		return rlk_step(RLK_STAY, 0);
	}
	if (notified != 0) {
		return rlk_step(RLK_REQUEUE, 0);
	}
	join_all_nodes(lock);
	return rlk_step(RLK_STAY, 0);
}

/* The throttle only considers a quorum, so joins that go to a single node are limited by that
 * node's own backlog. */
static void catch_up(struct rlk_lock *lock, struct rlk_node *node, uint64_t now_us)
{
	if (!rlk_throttle_is_busy(node)) {
		join_node(lock, node, now_us);
	} else {
		lock->votes[node->index].too_busy = true;
		join_later(node, now_us);
	}
}

static void rejoin_waiting_locks(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;

	for (lock = node->core->locks; lock != NULL; lock = lock->next) {
		if (lock->state != RLK_WAITING) {
			continue;
		}
		lock->votes[node->index].outdated = true;
		if (!rlk_throttle_wait(lock)) {
			catch_up(lock, node, now_us);
		}
	}
}

void rlk_node_join_again(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_lock *lock;

	node->join_us = RLK_NEVER;
	if (!rlk_node_may_notify(node, now_us)) {
		/* Locks join when a suspect node answers again, or else when it reconnects. */
		node->joins_when_trusted |= node->suspect;
		return;
	}
	for (lock = node->core->locks; lock != NULL; lock = lock->next) {
		if (lock->state == RLK_WAITING && lock->votes[node->index].too_busy &&
		    !lock->acquiring.throttled) {
			catch_up(lock, node, now_us);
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
	/* Any notifications that the node sent before now were lost. */
	rejoin_waiting_locks(node, rlk_now(node->core));
}

/* ---- In the queue ---------------------------------------------------------------------------- */

/* Returns the lock's position in the queue, as the median over the nodes. Sets @foreign if most
 * nodes report that the release may come without a notification, or if the others are no quorum,
 * and so may all fail unnoticed. */
static unsigned rank_of(const struct rlk_lock *lock, bool *foreign)
{
	uint64_t ranks[RLK_NODES_MAX];
	unsigned i, known = 0;
	uint32_t silent = 0;

	for (i = 0; i < lock->core->node_count; i++) {
		if (lock->votes[i].vote != REDLOCK_VOTE_HELD) {
			continue;
		}
		ranks[known++] = lock->votes[i].rank;
		silent |= (uint32_t)lock->votes[i].foreign << i;
	}
	*foreign = 2 * rlk_count(silent) > known ||
		   (silent != 0 &&
		    !rlk_lists_agree(&lock->round.lists, notifiers(lock->core) & ~silent));
	return known == 0 ? 0 : (unsigned)rlk_kth(ranks, known, (known + 1) / 2);
}

unsigned rlk_node_queue_rank(const struct rlk_lock *lock)
{
	bool foreign;

	return rank_of(lock, &foreign);
}

/* Returns when to check on a notification that is not confirmed immediately. The backoff limits
 * the rate of joins, so it counts from the last one. */
static uint64_t recheck_time_us(const struct rlk_lock *lock)
{
	uint64_t soonest_us = rlk_later(rlk_now(lock->core), RECHECK_US);
	uint64_t at_us = rlk_later(lock->round.start_us,
				   (uint64_t)RECHECK_US << lock->acquiring.false_notifications);

	return at_us > soonest_us ? at_us : soonest_us;
}

/* Returns when to poll, or RLK_NEVER if a release will notify us. A holder that follows another
 * protocol notifies nobody. So the first client in the queue polls. The clients behind it poll too,
 * since those ahead may have given up or died, but less often. */
static uint64_t poll_interval_us(const struct rlk_lock *lock, unsigned rank, bool foreign)
{
	uint64_t first_us = rlk_us(lock->core->config.retry_max_ms), max_us = BEHIND_MAX_US;

	if (!foreign && rank < RELEASE_REACH) {
		return RLK_NEVER;
	}
	if (foreign) {
		max_us = (rank + 1) * first_us < max_us ? (rank + 1) * first_us : max_us;
		max_us = first_us > max_us ? first_us : max_us;
	} else { /* Any join removes dead tickets, so this client's waiters share that work. */
		max_us *= 1 + rlk_gather_crowd(lock) / RELEASE_REACH;
	}
	return max_us / 2 + rlk_random(&lock->core->random) % (max_us / 2 + 1);
}

/* The steps get smaller, so that each position has a time of its own below the maximum. */
static uint64_t stagger_us(unsigned rank)
{
	return (uint64_t)BEHIND_MAX_US * rank / (rank + BEHIND_MAX_US / STAGGER_US - 1);
}

/* Returns the time until a quorum may be free. A node that has not reported a remaining TTL, for
 * example because it could not be asked, may become free at any time. */
static uint64_t time_until_free_us(const struct rlk_lock *lock)
{
	uint64_t remaining_us[RLK_NODES_MAX];
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];

		remaining_us[i] = note->vote == REDLOCK_VOTE_HELD && note->remaining_ms > 0
					  ? rlk_us((uint64_t)note->remaining_ms + 1)
					  : UNKNOWN_TTL_US;
	}
	return rlk_lists_kth(&lock->round.lists, remaining_us, UINT32_MAX);
}

/* Set the alarm to join again when the other lease must have expired, in case its holder has
 * crashed. Clients further back in the queue wait longer. None waits for more than the longest TTL,
 * because the record of a job can last a day, and its deletion notifies nobody. */
static void schedule_rejoin(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core), free_us = time_until_free_us(lock);
	uint64_t most_us = rlk_us(lock->core->config.max_ttl_ms), poll_us, at_us;
	uint64_t parked_us = rlk_gather_parked_until_us(lock);
	bool foreign, rechecks;
	unsigned rank;

	rank = rank_of(lock, &foreign);
	poll_us = poll_interval_us(lock, rank, foreign);
	free_us = rlk_later(free_us, stagger_us(rank));
	free_us = poll_us < free_us ? poll_us : free_us;
	at_us = rlk_later(now_us, free_us < most_us ? free_us : most_us);
	at_us = parked_us < at_us ? parked_us : at_us;
	rechecks = lock->acquiring.notified != 0 && recheck_time_us(lock) < at_us;
	/* A notification that arrived before the replies may need an earlier check. */
	at_us = rechecks ? recheck_time_us(lock) : at_us;
	/* Once the alarm is scheduled, replies and notifications can only make it earlier. */
	if (lock->alarm.at_us == lock->round.until_us || at_us < lock->alarm.at_us) {
		lock->acquiring.false_notifications =
			(uint8_t)(lock->acquiring.false_notifications +
				  (rechecks &&
				   lock->acquiring.false_notifications < RECHECK_MAX_DOUBLINGS));
		rlk_lock_wake_at(lock, at_us);
	}
}

/* A node has reserved the key, which is normally confirmed immediately. After a false notification,
 * if the holder may need that node, or if the lock is parked, go on only if a quorum has notified
 * us, and otherwise schedule a recheck. */
static struct rlk_step confirm_or_recheck(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core), at_us = RLK_NEVER;

	if ((lock->acquiring.false_notifications == 0 && !lock->acquiring.gathering.is_parked &&
	     !holder_needs_others(lock, find_leased(lock, now_us, &at_us), now_us)) ||
	    rlk_lists_agree(&lock->round.lists, lock->acquiring.notified)) {
		return take_turn(lock);
	}
	at_us = recheck_time_us(lock);
	if (at_us < lock->alarm.at_us) {
		lock->acquiring.false_notifications =
			(uint8_t)(lock->acquiring.false_notifications +
				  (lock->acquiring.false_notifications < RECHECK_MAX_DOUBLINGS));
		rlk_lock_wake_at(lock, at_us);
	}
	return rlk_step(RLK_STAY, 0);
}

/* The node has reserved the resources in the set @reserved, and readers hold those in @shared. */
static struct rlk_step on_reserved(struct rlk_lock *lock, unsigned node, uint16_t reserved,
				   uint16_t shared)
{
	if (!rlk_gather_note(lock, node, reserved, shared)) {
		return rlk_step(RLK_STAY, 0);
	}
	lock->acquiring.notified |= UINT32_C(1) << node;
	return confirm_or_recheck(lock);
}

static struct rlk_step on_join_error(struct rlk_lock *lock, unsigned node,
				     const struct rlk_request *request,
				     const struct rlk_answer *answer)
{
	struct rlk_node *at = &lock->core->nodes[node];

	at->no_queue_until_us = rlk_later(rlk_now(lock->core), QUEUE_ERROR_RETRY_US);
	snprintf(at->no_queue_why, RLK_NODE_ERROR_MAX, "%.*s", (int)answer->text_len, answer->text);
	rlk_votes_note_failure(lock, node, RLK_ERROR, request);
	return quorum_can_notify(lock->core) ? rlk_step(RLK_STAY, 0) : leave_queues(lock);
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
		step = on_reserved(lock, node, UINT16_MAX, 0);
		break;
	case RLK_NO:
		rlk_votes_note_expiry(lock, node, answer);
		note->rank = (uint16_t)(answer->rank > UINT16_MAX ? UINT16_MAX : answer->rank);
		note->foreign = answer->foreign;
		rlk_votes_note(lock, node, RLK_VOTE_NO, REDLOCK_VOTE_HELD, request);
		lock->acquiring.refusers |= UINT32_C(1) << node;
		lock->name->contended = true;
		if (answer->reserved != 0 || answer->shared != 0) {
			step = on_reserved(lock, node, answer->reserved, answer->shared);
		}
		break;
	case RLK_ERROR:
		step = on_join_error(lock, node, request, answer);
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
		schedule_rejoin(lock);
	}
	return step;
}

/* ---- While confirming ------------------------------------------------------------------------ */

void rlk_node_queue_confirm(struct rlk_lock *lock)
{
	lock->acquiring.notified = lock->acquiring.may_notify = 0;
	/* The grace period, in which the holder's release should reach all nodes. */
	lock->acquiring.confirm_until_us =
		rlk_later(rlk_now(lock->core), rlk_nodes_patience_us(lock->core));
}

bool rlk_node_queue_may_notify_yet(struct rlk_lock *lock, unsigned node)
{
	uint32_t bit = UINT32_C(1) << node;

	if (lock->acquiring.confirm_until_us == 0) {
		return false;
	}
	if ((lock->acquiring.notified & bit) != 0) {
		/* The notification overtook the refusal. */
		lock->acquiring.notified &= ~bit;
		rlk_votes_ask(lock, bit, RLK_OP_ACQUIRE, rlk_now(lock->core));
	} else {
		lock->acquiring.may_notify |= bit;
	}
	return true;
}

void rlk_node_queue_patience_over(struct rlk_lock *lock)
{
	unsigned i;

	lock->acquiring.confirm_until_us = 0;
	for (i = 0; i < lock->core->node_count; i++) {
		if ((lock->acquiring.may_notify >> i & 1) != 0) {
			rlk_votes_note(lock, i, RLK_VOTE_NO, REDLOCK_VOTE_HELD, NULL);
		}
	}
	lock->acquiring.may_notify = 0;
}

bool rlk_node_queue_was_too_slow(const struct rlk_lock *lock, const struct rlk_attempt *attempt)
{
	return lock->core->timers.excused_us > lock->round.start_us &&
	       rlk_now(lock->core) - lock->round.start_us > rlk_us(attempt->ticket.keep_ms);
}

/* ---- Notifications --------------------------------------------------------------------------- */

struct rlk_lock *rlk_node_queue_find(struct rlk_core *core,
				     const struct rlk_notification *notification)
{
	struct rlk_name *name = NULL;
	struct rlk_lock *lock;

	while ((name = rlk_name_next(core, notification->name, name)) != NULL) {
		lock = name->keeper;
		if (lock != NULL && lock->attempt != NULL && notification->seq != 0 &&
		    lock->attempt->ticket.seq == notification->seq &&
		    notification->part < rlk_part_count(name)) {
			return lock;
		}
	}
	return NULL;
}

/* The node has reserved the key of resource @part for this lock. */
static struct rlk_step on_reservation(struct rlk_lock *lock, unsigned node, unsigned part)
{
	uint32_t bit = UINT32_C(1) << node;

	switch (lock->state) {
	case RLK_WAITING:
		lock->votes[node].outdated = true;
		return on_reserved(lock, node, (uint16_t)(1U << part), 0);
	case RLK_ACQUIRING:
		if ((lock->acquiring.may_notify & bit) != 0 &&
		    lock->acquiring.confirm_until_us != 0) {
			lock->acquiring.may_notify &= ~bit;
			rlk_votes_ask(lock, bit, RLK_OP_ACQUIRE, rlk_now(lock->core));
		} else {
			lock->acquiring.notified |= bit;
		}
		break;
	case RLK_HELD:
	case RLK_EXTENDING:
		/* The vote is not needed any more, but one more node keeps other clients out. */
		if (lock->attempt->claims[node].state != RLK_CLAIM_SET) {
			rlk_attempt_ask(lock->attempt, node, RLK_OP_ACQUIRE, 0,
					rlk_now(lock->core));
		}
		break;
	default:
		break;
	}
	return rlk_step(RLK_STAY, 0);
}

struct rlk_step rlk_node_queue_notified(struct rlk_lock *lock, unsigned node,
					const struct rlk_notification *notification)
{
	uint64_t at_us, earliest_us;

	if (notification->yours) {
		return on_reservation(lock, node, notification->part);
	}
	if (lock->state == RLK_WAITING) {
		lock->votes[node].outdated = true;
		/* Limit the rate of joins, in case a node sends a flood of notifications. */
		earliest_us =
			rlk_later(lock->round.start_us, rlk_us(lock->attempt->ticket.keep_ms));
		at_us = rlk_later(rlk_now(lock->core), rlk_us(notification->in_ms));
		at_us = at_us > earliest_us ? at_us : earliest_us;
		if (at_us < lock->alarm.at_us) {
			rlk_lock_wake_at(lock, at_us);
		}
	}
	return rlk_step(RLK_STAY, 0);
}

void rlk_node_queue_won(struct rlk_lock *lock)
{
	if (lock->attempt->ticket.seq == 0) {
		/* If any client had been in the queue, it would have received the key. */
		lock->name->contended = false;
		return;
	}
	lock->core->counts.called++;
	lock->round.no |= lock->acquiring.may_notify; /* Their notifications may never come. */
}
