/* health.c - tracks whether enough nodes can vote.
 *
 * A program that sets on_quorum is notified of each change. A lock with the option quorum_wait_ms
 * gives up when too few nodes could vote for that long. A client that uses neither option skips
 * these checks.
 *
 *   UNKNOWN ---> ENOUGH <---> TOO_FEW
 *      `--------------------------^
 *
 * The state does not change while it depends on nodes that are still connecting, because they may
 * vote soon. Before it leaves ENOUGH, the nodes that were already down get one more connection,
 * because in a rolling restart they are back by now. */
#include "health.h"

#include "../core/guard/early_votes.h"
#include "../core/node/reconnect.h"
#include "../core/validity.h"
#include "client.h"
#include "lock_handle.h"
#include "ports.h"
#include "report.h"

/* If a lock's first attempt is still in progress, check again after this time. */
#define RECHECK_US 20000

/* ---- Locks that wait ------------------------------------------------------------------------- */

static bool is_waiting(const struct rlk_lock *lock)
{
	return rlk_lock_wants(lock) && lock->acquiring.deadline_us != 0;
}

/* Fail the waits that have exceeded quorum_wait_ms. Returns the time of the next check. */
static uint64_t end_waits(struct redlock_client *client, uint64_t now_us)
{
	uint64_t next_us = RLK_NEVER, since_us, until_us;
	struct rlk_lock *lock;

	for (lock = client->core.locks; lock != NULL; lock = lock->next) {
		uint64_t limit_ms = rlk_lock_of(lock)->quorum_wait_ms;

		if (limit_ms == 0 || !is_waiting(lock)) {
			continue;
		}
		since_us = rlk_max_us(lock->asked_us, client->health.since_us);
		until_us = rlk_later(since_us, rlk_us(limit_ms - 1));
		/* The first attempt is always allowed to finish, because the nodes may have
		 * recovered without this client noticing. */
		if (until_us <= now_us && rlk_lock_is_first_attempt(lock)) {
			until_us = rlk_later(now_us, RECHECK_US);
		}
		if (until_us <= now_us) {
			rlk_lock_end(lock, REDLOCK_ENOQUORUM);
		} else if (until_us < next_us) {
			next_us = until_us;
		}
	}
	return next_us;
}

/* ---- The nodes ------------------------------------------------------------------------------- */

/* Set the masks of the nodes that can vote, and of those that are connecting. Returns the time at
 * which the next guarded node can vote, or RLK_NEVER. */
static uint64_t find_voters(const struct redlock_client *client, uint64_t now_us, uint32_t *voters,
			    uint32_t *undecided)
{
	uint64_t next_us = RLK_NEVER;
	unsigned i;

	*voters = *undecided = 0;
	for (i = 0; i < client->core.node_count; i++) {
		const struct rlk_node *node = &client->nodes[i];

		*voters |= (uint32_t)rlk_node_can_vote(node) << i;
		*undecided |= (uint32_t)(rlk_node_state_of(node) == REDLOCK_NODE_CONNECTING) << i;
		if (rlk_node_guarded(node, now_us)) {
			uint64_t from_us = rlk_early_from_us(node, now_us);

			if (now_us < from_us && from_us < next_us) {
				next_us = from_us;
			}
		}
	}
	return next_us;
}

/* Returns true if on_quorum was called. */
static bool set_state(struct redlock_client *client, enum rlk_quorum_state state, uint64_t now_us)
{
	struct redlock_report report;

	client->health.state = state;
	client->health.since_us = now_us;
	client->health.check_us = 0;
	if (client->options.on_quorum == NULL) {
		return false;
	}
	rlk_report_nodes(client, &report);
	client->options.on_quorum(client, state == RLK_ENOUGH ? 0 : REDLOCK_ENOQUORUM, &report,
				  client->options.on_quorum_data);
	return true;
}

bool rlk_health_check(struct redlock_client *client)
{
	struct rlk_health *health = &client->health;
	uint64_t now_us = rlk_clock_us(), next_us;
	const struct rlk_lists needed = rlk_early_needed(&client->core, now_us), *lists = &needed;
	uint32_t voters, undecided;
	bool notified = false;

	if (client->closing.requested) {
		return false;
	}
	next_us = find_voters(client, now_us, &voters, &undecided);
	if (rlk_lists_agree(lists, voters)) {
		health->enough_us = now_us;
		return health->state != RLK_ENOUGH && set_state(client, RLK_ENOUGH, now_us);
	}
	if (health->state == RLK_ENOUGH && !rlk_lists_agree(lists, voters | undecided)) {
		rlk_reconnect_and_await(&client->core, health->enough_us + 1);
		next_us = find_voters(client, now_us, &voters, &undecided);
	}
	if (health->state != RLK_TOO_FEW && !rlk_lists_agree(lists, voters | undecided)) {
		notified = set_state(client, RLK_TOO_FEW, now_us);
	}
	if (health->state == RLK_TOO_FEW && health->check_us <= now_us) {
		health->check_us = end_waits(client, now_us);
	}
	next_us = rlk_min_us(health->check_us, next_us);
	if (next_us != RLK_NEVER && !client->closing.requested) {
		rlk_timer_set(&client->core.timers, &health->timer, next_us);
	}
	return notified;
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	(void)timer, (void)now_us; /* The timer only wakes the loop. */
}

void rlk_health_init(struct redlock_client *client)
{
	client->health.timer.fire = on_timer;
	client->health.watched = client->options.on_quorum != NULL;
}

void rlk_health_wait_begin(struct redlock_lock *lock)
{
	if (lock->quorum_wait_ms != 0) {
		lock->client->health.watched = true;
		lock->client->health.check_us = 0;
	}
}
