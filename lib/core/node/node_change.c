/* node_change.c - change the lists of nodes while the client runs.
 *
 *   added ----------> listed -----------------------> leaving -------------> left
 *      connects, and     votes   in no list any more     its last lease         its index is free
 *      has no vote                                       has expired
 *
 * A change is *pending* until a majority of each new list can vote, and the client keeps its
 * present lists until then. A later change replaces a pending one.
 *
 * Nothing happens to a lease when the lists change. It was granted by majorities of the old lists,
 * and stays valid until it expires. A renewal needs majorities of the current lists. It finds no
 * key on new nodes, sets it there, and counts that as a vote, as it does where a node has lost the
 * key (lease.c). An attempt in progress keeps the lists that it began with.
 *
 * So a client that has just changed its lists still has leases from the old lists, until they are
 * renewed or expire. Those leases must not coexist with a client that has no list in common with
 * them. This client ensures that for itself, by delaying its next change until then. For other
 * clients, and for those that died, the administrator waits until the longest TTL has passed. */
#include "node_change.h"

#include "../group/stand_in.h"
#include "../guard/guard.h"
#include "../lock.h"
#include "../validity.h"

/* How often to check whether a pending change can take effect. */
#define CHECK_INTERVAL_US 20000

/* ---- Assigning servers to nodes -------------------------------------------------------------- */

/* Returns the first node in @same that has not left, or RLK_NODES_MAX. */
static unsigned find_node(const struct rlk_core *core, uint32_t same)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		if ((same >> i & 1) != 0 && !core->nodes[i].left) {
			return i;
		}
	}
	return RLK_NODES_MAX;
}

static void find_places(const struct rlk_core *core, struct rlk_plan *plan)
{
	unsigned i, from = 0;

	plan->room = core->room - core->node_count;
	for (i = 0; i < core->node_count; i++) {
		plan->room += core->nodes[i].left;
	}
	plan->added = 0;
	for (i = 0; i < plan->count; i++) {
		plan->places[i] = find_node(core, plan->same[i]);
		if (plan->places[i] == RLK_NODES_MAX) {
			plan->places[i] = rlk_core_find_place(core, from);
			plan->added |= UINT32_C(1) << i;
			from = plan->places[i] + 1;
		}
	}
}

enum rlk_plan_verdict rlk_node_change_plan(const struct rlk_core *core, struct rlk_plan *plan)
{
	unsigned i, list;
	uint32_t set;

	find_places(core, plan);
	if (rlk_count(plan->added) > plan->room) {
		return RLK_PLAN_NO_ROOM;
	}
	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = 0, set = 0; i < plan->count; i++) {
			set |= (plan->lists[list] >> i & 1) << plan->places[i];
		}
		rlk_lists_set(&plan->next, list, set);
	}
	return rlk_lists_fit(&core->given, &plan->next) ? RLK_PLAN_OK : RLK_PLAN_UNSAFE;
}

/* The nodes in @needed stay. Each of the others leaves once every lease that it may have granted
 * has expired. */
static void keep_only(struct rlk_core *core, uint32_t needed, uint64_t now_us)
{
	uint64_t life_us = rlk_key_life_us(core->config.max_ttl_ms, core->config.drift_ppm);
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];

		if ((needed >> i & 1) != 0) {
			node->leaves_us = RLK_NEVER;
		} else if (node->leaves_us == RLK_NEVER && !node->left) {
			node->leaves_us = rlk_later(now_us, life_us);
			rlk_node_wake_by(node, node->leaves_us);
		}
	}
}

/* ---- The pending change ---------------------------------------------------------------------- */

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	(void)timer, (void)now_us; /* The timer only wakes the loop. */
}

void rlk_node_change_begin(struct rlk_core *core, struct rlk_node_change *change,
			   const struct rlk_plan *plan)
{
	unsigned i;

	for (i = 0; i < plan->count; i++) {
		if ((plan->added >> i & 1) != 0) {
			rlk_core_add_node(core, plan->places[i]);
		}
	}
	/* The nodes of this change stay, even if they were about to leave. Those that only a
	 * replaced change needed do not. */
	keep_only(core, rlk_lists_nodes(&core->given) | rlk_lists_nodes(&plan->next),
		  rlk_now(core));
	if (core->changes != NULL) {
		core->changes->replaced = true;
	}
	change->timer.fire = on_timer;
	change->lists = plan->next;
	change->next = core->changes;
	core->changes = change;
}

/* Returns the lists of the lock's lease or current attempt, or NULL if it has neither. */
static const struct rlk_lists *lists_of(const struct rlk_lock *lock)
{
	if (lock->state == RLK_ACQUIRING || rlk_lock_is_adopting(lock)) {
		return &lock->round.lists;
	}
	return atomic_load(&lock->valid_until_us) != 0 ? &lock->attempt->lists : NULL;
}

/* Returns true if this client has a lease that a client with @lists could miss. */
static bool has_lease_beyond(const struct rlk_core *core, const struct rlk_lists *lists)
{
	const struct rlk_lists *lease_lists;
	const struct rlk_lock *lock;

	for (lock = core->locks; lock != NULL; lock = lock->next) {
		lease_lists = lists_of(lock);
		if (lease_lists != NULL && !rlk_lists_fit(lease_lists, lists)) {
			return true;
		}
	}
	return false;
}

/* Returns the nodes that would inherit the guard of a group in @given. See stand_in.c. */
static uint32_t find_guarded_stand_ins(const struct rlk_core *core, const struct rlk_lists *given)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];

		if ((rlk_lists_nodes(given) >> i & 1) != 0 && node->term.group != NULL &&
		    node->is_duplicate && rlk_node_guarded(node, rlk_now(core))) {
			nodes |= UINT32_C(1) << node->same_as;
		}
	}
	return nodes;
}

/* node->refusal does not count here. Only an acquire clears it, so it could hold up the change
 * forever in a client that is idle or only renews. Early votes are not enough, since the next
 * failure of a node would then stop all locks. */
static bool can_vote(const struct rlk_core *core, const struct rlk_lists *lists, uint32_t without)
{
	uint64_t now_us = rlk_now(core);
	uint32_t ready = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		bool votes = node->state == RLK_UP && rlk_node_may_vote(node, now_us) &&
			     !rlk_node_guarded(node, now_us);

		ready |= (uint32_t)votes << i;
	}
	return rlk_lists_agree(lists, ready & ~without);
}

enum rlk_obstacle rlk_node_change_obstacle(const struct rlk_core *core,
					   const struct rlk_node_change *change)
{
	struct rlk_lists next = rlk_guard_lists(core, &change->lists);

	if (!can_vote(core, &next, find_guarded_stand_ins(core, &change->lists))) {
		return RLK_TOO_FEW_VOTERS;
	}
	return has_lease_beyond(core, &next) ? RLK_OLD_LEASE : RLK_NO_OBSTACLE;
}

/* Wake the waiting locks: they have asked only the nodes of the old lists. */
static void ask_again(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_lock *lock;

	for (lock = core->locks; lock != NULL; lock = lock->next) {
		if (lock->state == RLK_WAITING || lock->state == RLK_PAUSING) {
			rlk_timer_set(&core->timers, &lock->alarm, now_us);
		}
	}
}

static void take_effect(struct rlk_core *core, const struct rlk_lists *lists)
{
	uint64_t now_us = rlk_now(core);

	core->given = *lists;
	core->lists = rlk_guard_lists(core, lists);
	rlk_stand_ins_update(core, now_us);
	keep_only(core, rlk_lists_nodes(lists), now_us);
	rlk_notices_move(core);
	ask_again(core, now_us);
}

bool rlk_node_change_poll(struct rlk_core *core, int refusal)
{
	struct rlk_node_change *change = core->changes, *next;
	bool ended = false;
	int status;

	core->changes = NULL;
	/* The newest change comes first, so that the callback of an older one finds it in the list,
	 * and may replace it. */
	for (; change != NULL; change = next) {
		next = change->next;
		status = refusal == 0 && change->replaced ? REDLOCK_ECANCELED : refusal;
		if (status == 0 && rlk_node_change_obstacle(core, change) != RLK_NO_OBSTACLE) {
			change->next = NULL;
			core->changes = change;
			rlk_timer_set(&core->timers, &change->timer,
				      rlk_later(rlk_now(core), CHECK_INTERVAL_US));
			continue;
		}
		if (status == 0) {
			take_effect(core, &change->lists);
		}
		rlk_timer_stop(&core->timers, &change->timer);
		change->over(core, change, status);
		ended = true;
	}
	return ended;
}
