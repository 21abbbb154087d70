/* reconnect.c - cut the pause before a reconnection short when a quorum depends on it.
 *
 * The pauses between connections to a node that is down grow to seconds, which costs nothing while
 * the other nodes are a quorum. In a rolling restart, however, the next node is stopped as soon as
 * the last one is back, and a lease would be at risk before the client had noticed that.
 *
 * The pauses are cut short once when the quorum is lost, and after each failed renewal, so a long
 * outage causes additional connections only until the leases have expired.
 *
 * An acquire that finds no quorum starts a *search*, in which the nodes that are down are tried at
 * a fixed interval. The search ends with the first interval in which no lock has needed them. Its
 * first connections are awaited like those of a new client, because the last error may be seconds
 * old. The later ones are not, so that further tries fail at once while the outage lasts. */
#include "reconnect.h"

#include "../lock.h"
#include "../validity.h"

#define SEARCH_INTERVAL_MS 250

/* ---- Shorter pauses -------------------------------------------------------------------------- */

static void reconnect_node_by(struct rlk_node *node, uint64_t at_us)
{
	if (node->reconnect_us != RLK_NEVER && node->reconnect_us > at_us) {
		node->reconnect_us = at_us;
		rlk_node_wake_by(node, at_us);
	}
}

static void reconnect_by(struct rlk_core *core, uint64_t at_us)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		reconnect_node_by(&core->nodes[i], at_us);
	}
}

void rlk_reconnect_soon(struct rlk_core *core)
{
	reconnect_by(core, rlk_later(rlk_now(core), rlk_us(core->config.reconnect_min_ms)));
}

void rlk_reconnect_if_needed(struct rlk_core *core)
{
	uint32_t up = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		up |= (uint32_t)(core->nodes[i].state == RLK_UP) << i;
	}
	if (rlk_lists_agree(&core->lists, up)) {
		return;
	}
	reconnect_by(core, rlk_now(core));
	/* A connection that is under way may have begun before the node was back. */
	for (i = 0; i < core->node_count; i++) {
		if (core->nodes[i].state == RLK_CONNECTING && !core->nodes[i].fresh) {
			rlk_retry_reset(&core->nodes[i].reconnect);
		}
	}
}

void rlk_reconnect_and_await(struct rlk_core *core, uint64_t failed_by_us)
{
	uint32_t listed = rlk_lists_nodes(&core->given);
	uint64_t now_us = rlk_now(core);
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];

		/* A group reconnects by itself as soon as its witnesses confirm a master. */
		if ((listed >> i & 1) == 0 || rlk_node_is_reachable(node) ||
		    node->term.unconfirmed || node->failed_us >= failed_by_us) {
			continue;
		}
		if (node->reconnect_us != RLK_NEVER) {
			node->state = RLK_CONNECTING;
			node->reconnect_us = now_us;
			rlk_node_wake_by(node, now_us);
		}
		node->fresh = node->state == RLK_CONNECTING;
	}
}

/* ---- The search ------------------------------------------------------------------------------ */

static uint64_t interval_us(const struct rlk_core *core)
{
	uint32_t min_ms = core->config.reconnect_min_ms;

	return rlk_us(min_ms > SEARCH_INTERVAL_MS ? min_ms : SEARCH_INTERVAL_MS);
}

static bool are_all_up(const struct rlk_core *core)
{
	unsigned i = 0;

	while (i < core->node_count && (core->nodes[i].state == RLK_UP || core->nodes[i].left)) {
		i++;
	}
	return i == core->node_count;
}

/* A node that refuses to set keys, for example because it is full, does not count. */
static bool has_quorum(const struct rlk_core *core)
{
	uint32_t voters = rlk_nodes_voters(core, rlk_now(core));
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		voters &= ~((uint32_t)(core->nodes[i].refusal.text[0] != '\0') << i);
	}
	return rlk_lists_agree(&core->lists, voters);
}

/* This includes the locks that make no attempts, such as those in the nodes' queues. */
static bool is_any_lock_stranded(const struct rlk_core *core)
{
	const struct rlk_lock *lock = has_quorum(core) ? NULL : core->locks;

	while (lock != NULL && !rlk_lock_wants(lock)) {
		lock = lock->next;
	}
	return lock != NULL;
}

static void on_interval(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_core *core = RLK_CONTAINER_OF(timer, struct rlk_core, search);
	bool was_needed = core->search_needed;
	unsigned i;

	core->search_needed = false;
	if (are_all_up(core) || !(was_needed || is_any_lock_stranded(core))) {
		return;
	}
	reconnect_by(core, now_us);
	for (i = 0; i < core->node_count; i++) {
		/* An idle group is polled less often. */
		if (core->nodes[i].term.group != NULL) {
			rlk_term_use(&core->nodes[i], now_us);
		}
	}
	rlk_timer_set(&core->timers, timer, rlk_later(now_us, interval_us(core)));
}

void rlk_reconnect_search(struct rlk_core *core, uint64_t asked_us)
{
	uint64_t now_us = rlk_now(core), old_us = rlk_until(now_us, interval_us(core));
	uint64_t before_us = rlk_until(asked_us, rlk_us(core->config.reconnect_min_ms));

	if (core->search.armed) {
		core->search_needed = true;
	} else if (!are_all_up(core)) {
		/* A failure during this acquire, or just before it, is recent enough. */
		rlk_reconnect_and_await(core, before_us > old_us ? before_us : old_us);
		/* The other nodes are due one interval after their own failure. */
		for (unsigned i = 0; i < core->node_count; i++) {
			uint64_t due_us = core->nodes[i].failed_us + interval_us(core);

			reconnect_node_by(&core->nodes[i], rlk_max_us(due_us, now_us));
		}
		core->search.fire = on_interval;
		rlk_timer_set(&core->timers, &core->search, rlk_later(now_us, interval_us(core)));
	}
}

void rlk_reconnect_failed(struct rlk_core *core)
{
	if (!core->search.armed && is_any_lock_stranded(core)) {
		rlk_reconnect_search(core, 0);
	}
}

/* Returns true if the lock is backing off because too few nodes could be asked. */
static bool pauses_for_outage(const struct rlk_lock *lock)
{
	const struct rlk_acquiring *acquiring = &lock->acquiring;

	return lock->state == RLK_PAUSING && acquiring->repeats == 0 && !acquiring->throttled &&
	       !acquiring->held_back &&
	       (acquiring->last_status == REDLOCK_ENOQUORUM || acquiring->left_queues);
}

void rlk_reconnect_succeeded(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_lock *lock;

	if (!core->search.armed || !has_quorum(core)) {
		return;
	}
	for (lock = core->locks; lock != NULL; lock = lock->next) {
		if (pauses_for_outage(lock)) {
			rlk_timer_set(&core->timers, &lock->alarm, now_us);
		}
	}
}
