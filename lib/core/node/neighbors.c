/* neighbors.c - the votes that a lease needs beside clients with other settings.
 *
 * A *neighbor* has our key format but other servers or another longest TTL, and has posted a notice
 * (notice.c). Its majorities need not overlap ours, so a majority is not enough:
 *
 *   node        1   2   3   4   5
 *   Alice       A   A   .              a majority of 1, 2 and 3
 *   Bob                 B   B   B      all of 3, 4 and 5
 *
 * Our keys must either *deny* the neighbor's list a majority, or *cover* it, which means that they
 * are on every node that has one of its notices. Covering works only if those notices are bound, so
 * that each of the neighbor's leases has a key there. A client therefore binds its own notice for a
 * neighbor that could not deny it. Above, Bob waits until Alice has her key on node 3 and has said
 * so, and from then on both need that node. A client of 1.0 cannot say so, and is only covered.
 *
 * A lease that was won before such a neighbor appeared is renewed by a plain majority, because the
 * neighbor has seen its loose notice. Any other lease is *wary*, and must go on denying or
 * covering.
 *
 * A neighbor's leases may also be longer than our restart guard. A node that may have forgotten one
 * of them is *doubted*, and counts as if its guard were still on.
 *
 * docs/model/neighbors.pml checks the rules for lists. */
#include "neighbors.h"

#include "../lock.h"
#include "../validity.h"
#include "notice.h"

/* How long a neighbor may take to reply to our notice, once it has read it. */
#define YIELD_US 300000

/* ---- Lists ----------------------------------------------------------------------------------- */

/* Returns the nodes of @lists on which the neighbor has a notice. A node that answers shows when a
 * notice has gone, so time alone ends only those on the other nodes. */
static uint32_t find_notices(const struct rlk_core *core, const struct rlk_lists *lists,
			     const struct rlk_neighbor *neighbor, uint64_t now_us)
{
	uint32_t nodes = (neighbor->loose | neighbor->bound) & rlk_lists_nodes(lists), answer = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];

		nodes &= ~((uint32_t)node->barred << i);
		answer |= (uint32_t)(node->state == RLK_UP && !node->suspect) << i;
	}
	return now_us < neighbor->until_us || (nodes & answer) != 0 ? nodes : 0;
}

/* A lease needs a majority of each list, so it is enough to deny one. */
static bool denies(const struct rlk_neighbor *neighbor, uint32_t keys)
{
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		unsigned size = neighbor->sizes[i];

		if (size != 0 && size < rlk_quorum(size) + rlk_count(keys & neighbor->nodes[i])) {
			return true;
		}
	}
	return false;
}

/* Returns true if every majority of @lists denies the neighbor. */
static bool fits(const struct rlk_neighbor *neighbor, const struct rlk_lists *lists)
{
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX * RLK_LISTS_MAX; i++) {
		unsigned ours = i / RLK_LISTS_MAX, theirs = i % RLK_LISTS_MAX;
		unsigned size = neighbor->sizes[theirs];
		unsigned all = size + rlk_count(lists->nodes[ours] & ~neighbor->nodes[theirs]);

		if (size != 0 && rlk_quorum(size) + lists->quorum[ours] > all) {
			return true;
		}
	}
	return false;
}

bool rlk_neighbors_block(const struct rlk_core *core, uint64_t now_us)
{
	const struct rlk_neighbor *neighbor = core->neighbors.at;

	for (; neighbor < core->neighbors.at + core->neighbors.count; neighbor++) {
		if ((find_notices(core, &core->lists, neighbor, now_us) & neighbor->loose) != 0 &&
		    !denies(neighbor, rlk_lists_nodes(&core->lists))) {
			return true;
		}
	}
	return false;
}

bool rlk_neighbors_may_yield(const struct rlk_core *core, uint64_t now_us)
{
	uint64_t since_us = rlk_max_us(core->neighbors.blocked_us, core->notices.since_us);

	return core->neighbors.blocked_us != 0 &&
	       now_us < since_us + RLK_NOTICE_INTERVAL_US + YIELD_US;
}

void rlk_neighbors_set(struct rlk_core *core, unsigned count)
{
	struct rlk_neighbors *neighbors = &core->neighbors;
	uint64_t now_us = rlk_now(core);
	uint32_t wanted = 0;
	unsigned i;

	neighbors->count = count;
	core->notices.clear_us = 0;
	for (i = 0; i < count; i++) {
		const struct rlk_neighbor *neighbor = &neighbors->at[i];
		uint32_t shared = neighbor->nodes[0] | neighbor->nodes[1];
		uint32_t notices = find_notices(core, &core->lists, neighbor, now_us);

		if (!neighbor->is_deaf && rlk_lists_agree(&core->lists, ~shared)) {
			wanted |= shared & notices;
		}
		/* Leases may have been won without that reply, although the neighbor came first. */
		if ((notices & core->notices.late) != 0 && !fits(neighbor, &core->lists)) {
			rlk_notices_make_wary(core);
		}
	}
	if (!rlk_neighbors_block(core, now_us)) {
		neighbors->blocked_us = 0;
	} else if (neighbors->blocked_us == 0) {
		neighbors->blocked_us = now_us;
	}
	rlk_notices_bind(core, wanted);
}

/* ---- Longer leases --------------------------------------------------------------------------- */

/* Returns a lower bound for the node's clock at @at_us. */
static uint64_t clock_us(const struct rlk_node *node, uint64_t at_us)
{
	uint32_t drift_ppm = node->core->config.drift_ppm;
	uint64_t after_us = rlk_until(at_us, node->kept.read_us);
	uint64_t before_us = rlk_until(node->kept.read_us, at_us);

	return rlk_until(node->kept.now_us + 2 * after_us,
			 rlk_on_fast_clock_us(after_us + before_us, drift_ppm));
}

/* Returns true if a loss of data up to @lost_us, on the node's clock, may have hit a lease of the
 * neighbor that is still valid at @at_us. */
static bool may_have_forgotten(const struct rlk_node *node, const struct rlk_neighbor *neighbor,
			       uint64_t lost_us, uint64_t at_us)
{
	uint64_t ago_us = rlk_until(clock_us(node, at_us), lost_us);

	return ago_us < rlk_key_life_us(neighbor->ttl_ms, node->core->config.drift_ppm) &&
	       (neighbor->since_us == 0 || ago_us < rlk_until(at_us, neighbor->since_us));
}

/* What stands between a round and its lease. The sets are of nodes. */
struct obstacles {
	uint32_t notices[RLK_NEIGHBORS_MAX]; /* Of each neighbor. */
	bool conflicts;			     /* Some majorities would not deny one of them. */
	uint32_t promised;
	uint32_t doubted, young; /* The young ones do not even vote early: early_votes.c. */
	const struct rlk_neighbor *longest; /* The last one for which a node is doubted. */
};

static void doubt(const struct rlk_lock *lock, const struct rlk_neighbor *neighbor,
		  struct obstacles *obstacles)
{
	const struct rlk_lists *lists = &lock->round.lists;
	uint64_t start_us = lock->round.start_us;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_node *node = &lock->core->nodes[i];
		uint32_t bit = UINT32_C(1) << i;
		bool is_alone =
			(lists->nodes[0] == bit || lists->nodes[1] == bit) && !node->is_local;
		uint64_t born_us = rlk_max_us(node->kept.born_us, node->floor_from_us);
		uint64_t started_us = rlk_max_us(node->kept.started_us, node->floor_from_us);

		if (node->kept.born_us == 0 || (lock->attempt->counted & bit) != 0 ||
		    !may_have_forgotten(node, neighbor, born_us, start_us)) {
			continue;
		}
		obstacles->doubted |= bit;
		obstacles->longest = neighbor;
		if (is_alone || may_have_forgotten(node, neighbor, started_us, start_us)) {
			obstacles->young |= bit;
		}
	}
}

/* ---- Judging a round ------------------------------------------------------------------------- */

static void find_obstacles(const struct rlk_lock *lock, struct obstacles *obstacles)
{
	struct rlk_core *core = lock->core;
	const struct rlk_lists *lists = &lock->round.lists;
	uint64_t now_us = rlk_now(core);
	unsigned i;

	*obstacles = (struct obstacles){.promised = rlk_notices_promised(core, now_us) &
						    rlk_lists_nodes(lists)};
	for (i = 0; i < core->neighbors.count; i++) {
		const struct rlk_neighbor *neighbor = &core->neighbors.at[i];

		obstacles->notices[i] = find_notices(core, lists, neighbor, now_us);
		obstacles->conflicts |= obstacles->notices[i] != 0 && !fits(neighbor, lists);
		if (obstacles->notices[i] != 0 && neighbor->ttl_ms > core->config.max_ttl_ms) {
			doubt(lock, neighbor, obstacles);
		}
	}
}

/* To its neighbors, a lease that was granted under other lists is a new one: what they have seen of
 * it does not hold any more. */
static bool is_new(const struct rlk_lock *lock)
{
	const struct rlk_attempt *attempt = lock->attempt;

	return lock->state == RLK_ACQUIRING || attempt->adopted ||
	       attempt->lists.nodes[0] != lock->round.lists.nodes[0] ||
	       attempt->lists.nodes[1] != lock->round.lists.nodes[1];
}

/* If a lease is neither new nor wary, its neighbors have seen its notice and keep it safe. Its
 * renewal does not wait for an exchange, which takes a busy program several turns if a node hangs.
 */
static bool minds_notices(const struct rlk_lock *lock)
{
	return is_new(lock) || lock->attempt->is_wary;
}

/* Returns 0 if the grants of @yes would be enough. Otherwise, returns the nodes that matter, and
 * sets *@by to the neighbor that is the reason, if it is known. */
static uint32_t find_lack(const struct rlk_lock *lock, const struct obstacles *obstacles,
			  uint32_t yes, const struct rlk_neighbor **by)
{
	const struct rlk_neighbors *neighbors = &lock->core->neighbors;
	const struct rlk_round *round = &lock->round;
	struct rlk_lists needed =
		rlk_lists_needed(&round->lists, round->early | obstacles->doubted);
	uint32_t keys = yes & ~obstacles->young & rlk_lists_nodes(&needed);
	unsigned i;

	*by = obstacles->longest;
	if (obstacles->doubted != 0 && !rlk_lists_agree(&needed, keys)) {
		return rlk_lists_nodes(&round->lists);
	}
	for (i = 0; i < neighbors->count && minds_notices(lock); i++) {
		uint32_t notices = obstacles->notices[i];
		bool waits = is_new(lock) && (notices & neighbors->at[i].loose) != 0;

		if ((waits || (notices & ~keys) != 0) && !denies(&neighbors->at[i], keys)) {
			*by = &neighbors->at[i];
			return notices | (*by)->nodes[0] | (*by)->nodes[1];
		}
	}
	*by = NULL;
	return obstacles->promised & ~yes;
}

static int hinder(struct rlk_lock *lock, const struct rlk_neighbor *by, uint32_t nodes)
{
	struct rlk_neighbors *neighbors = &lock->core->neighbors;
	unsigned i;

	lock->is_hindered = true;
	neighbors->culprit = by != NULL ? by->profile : neighbors->culprit;
	for (i = 0; i < lock->core->node_count; i++) {
		if ((nodes >> i & 1) != 0 && lock->votes[i].vote == REDLOCK_VOTE_HELD) {
			return REDLOCK_EHELD;
		}
	}
	return REDLOCK_EMISMATCH;
}

static int judge(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;
	const struct rlk_round *round = &lock->round;
	const struct rlk_neighbor *by;
	struct obstacles obstacles;
	uint32_t nodes;

	if (minds_notices(lock) && rlk_notices_are_awaited(lock)) {
		return round->closed ? REDLOCK_EEXPIRED : RLK_UNDECIDED;
	}
	/* A vote may have been withdrawn during the wait: see guard.c. */
	if (!rlk_round_is_enough(round, round->yes)) {
		return rlk_round_open_votes(round) != 0 ? RLK_UNDECIDED : REDLOCK_ENOQUORUM;
	}
	find_obstacles(lock, &obstacles);
	nodes = find_lack(lock, &obstacles, round->yes, &by);
	if (nodes != 0) {
		return (nodes & rlk_round_open_votes(round)) != 0 ? RLK_UNDECIDED
								  : hinder(lock, by, nodes);
	}
	if (core->neighbors.count == 0 && core->notices.promised == 0) {
		core->notices.clear_us = rlk_notices_heard_us(core, rlk_lists_nodes(&core->lists));
	}
	lock->attempt->is_wary |= is_new(lock) && (obstacles.conflicts || obstacles.promised != 0);
	lock->attempt->counted = round->yes & ~obstacles.doubted;
	lock->is_hindered = false;
	return 0;
}

int rlk_neighbors_judge(struct rlk_lock *lock)
{
	const struct rlk_core *core = lock->core;

	if (lock->round.start_us > core->notices.clear_us ||
	    lock->round.start_us <= core->moved_us) {
		return judge(lock);
	}
	lock->attempt->counted = lock->round.yes;
	lock->is_hindered = false;
	return 0;
}
