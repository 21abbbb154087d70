/* notice.c - tell clients with other settings that this one may have a lease.
 *
 * An *exchange* posts this client's *notice* on a server, and reads the notices of the others in
 * the same atomic step. So of two clients that try for leases, at least one knows of the other, and
 * neighbors.c keeps it from taking the other's lock. A notice is *bound* if each lease of its
 * client has a key on that server, and otherwise *loose*.
 *
 *   first round          refresh    refresh    last release     linger is over
 *        |-- post ----------|----------|------------|------|----------|-- withdraw
 *
 * An exchange goes out ahead of the votes, and covers the rounds that begin within two intervals of
 * it. A round that wins must also have the replies of the nodes that were not in its majority. It
 * waits for them only as long as a healthy node takes; a node that needs longer is *late*, and is
 * not waited for again until it has replied promptly.
 *
 * A client that has no lease must not stand in the way, so the notice is withdrawn with the last
 * release. But then each lock would wait for all nodes. So if the client takes locks repeatedly,
 * its notice *lingers* through short pauses between them.
 *
 * An idle client goes on with exchanges at a longer interval, to keep its record and its warnings
 * up to date. It also checks its servers then (check.c). */
#include "notice.h"

#include "../lock.h"
#include "../validity.h"

#define IDLE_INTERVAL_US 20000000
#define INTERVAL_MIN_US 10000
#define LINGER_MIN_US 10000
/* If the client is killed meanwhile, its notice stands for a TTL, so it must not linger long. */
#define LINGER_MAX_US 1000000
/* A lease may lack a key only for a moment, such as until the last node has renewed it. */
#define BIND_AGAIN_US 50000
/* A round that follows one that was hindered reads the notices again, but not more often. */
#define AGAIN_US 5000

/* Two intervals are shorter than the restart guard. So a client that trusts a restarted server has
 * read the notices since the restart. */
static uint64_t interval_us(const struct rlk_core *core, uint64_t limit_us)
{
	uint64_t third_us = rlk_us(core->config.max_ttl_ms) / 3;

	return rlk_min_us(rlk_max_us(third_us, INTERVAL_MIN_US), limit_us);
}

static uint64_t reach_us(const struct rlk_core *core)
{
	return 2 * interval_us(core, RLK_NOTICE_INTERVAL_US);
}

/* ---- Posting --------------------------------------------------------------------------------- */

static struct rlk_own_notice notice_for(const struct rlk_node *node, uint64_t now_us)
{
	const struct rlk_core *core = node->core;
	const struct rlk_notices *own = &core->notices;
	uint64_t for_us = core->closing ? rlk_until(own->left_until_us, now_us)
					: reach_us(core) + rlk_us(own->ttl_ms);

	if (own->ttl_ms == 0) {
		return (struct rlk_own_notice){RLK_NO_NOTICE, 0, 0};
	}
	return (struct rlk_own_notice){
		(own->bound >> node->index & 1) != 0 ? RLK_BOUND : RLK_LOOSE, own->ttl_ms,
		rlk_on_fast_clock_us(for_us, core->config.drift_ppm) + RLK_EARLY_US};
}

/* A server with two addresses gets the notice through the one that votes. On a node that has left
 * the lists, the last notice expires with the leases that it was for. */
static void post_on(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	struct rlk_exchanges *exchanges = &node->exchanges;
	struct rlk_own_notice notice = notice_for(node, now_us);
	bool is_listed = (rlk_lists_nodes(&core->lists) >> node->index & 1) != 0;

	if (node->state != RLK_UP ||
	    (notice.kind != RLK_NO_NOTICE && (!is_listed || node->is_duplicate))) {
		return;
	}
	if (!core->ports->exchange(core->world, node->index, &notice)) {
		exchanges->covered_us = RLK_NEVER;
		return;
	}
	exchanges->unanswered++;
	exchanges->last_us = now_us;
	exchanges->last_kind = (uint8_t)notice.kind;
	exchanges->has_notice |= notice.kind != RLK_NO_NOTICE;
	if (exchanges->timed == 0) {
		exchanges->timed = exchanges->unanswered;
		exchanges->timed_us = now_us;
	}
	if (notice.kind == RLK_BOUND) {
		core->notices.promised |= UINT32_C(1) << node->index;
		core->notices.clear_us = 0;
		exchanges->bound_until_us =
			now_us + rlk_us(core->config.node_timeout_ms) +
			rlk_on_fast_clock_us(notice.for_us + RLK_NOTICE_SLACK_US,
					     core->config.drift_ppm);
	}
}

/* Returns when the notice is to be withdrawn, if no lock needs it until then. */
static uint64_t end_us(const struct rlk_notices *own)
{
	return rlk_max_us(own->idle_us + own->linger_us, own->left_until_us);
}

static void rearm(struct rlk_core *core)
{
	struct rlk_notices *own = &core->notices;
	uint64_t at_us = own->checked_us + interval_us(core, IDLE_INTERVAL_US);

	if (own->ttl_ms != 0) {
		at_us = rlk_min_us(at_us, own->posted_us + reach_us(core) / 2);
		at_us = rlk_min_us(at_us, own->users == 0 ? end_us(own) : RLK_NEVER);
		at_us = rlk_min_us(at_us, own->wanted != own->bound ? own->chosen_us + BIND_AGAIN_US
								    : RLK_NEVER);
	}
	rlk_timer_set(&core->timers, &own->timer, core->closing ? RLK_NEVER : at_us);
}

static void post(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_notices *own = &core->notices;
	unsigned i;

	own->posted_us = now_us;
	own->covered_us = own->ttl_ms != 0 ? now_us + reach_us(core) : 0;
	for (i = 0; i < core->node_count; i++) {
		post_on(&core->nodes[i], now_us);
	}
	rearm(core);
}

/* Returns the subset of @nodes on which every lease has a key that lasts as long as the lease. */
static uint32_t find_keys(const struct rlk_lock *lock, uint32_t nodes)
{
	uint64_t valid_us = atomic_load(&lock->valid_until_us);
	unsigned i;

	for (i = 0; i < lock->core->node_count && valid_us != 0; i++) {
		nodes &= ~((uint32_t)(lock->attempt->claims[i].counted_until_us < valid_us) << i);
	}
	return nodes;
}

void rlk_notices_make_wary(struct rlk_core *core)
{
	for (struct rlk_lock *lock = core->locks; lock != NULL; lock = lock->next) {
		if (atomic_load(&lock->valid_until_us) != 0) {
			lock->attempt->is_wary = true;
		}
	}
}

/* A neighbor that has seen a bound notice relies on the keys of the leases that exist now, even
 * after the notice has become loose again. */
static void choose_bound(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_notices *own = &core->notices;
	uint32_t more = own->wanted & ~own->bound;
	struct rlk_lock *lock;

	more &= now_us < own->left_until_us ? ~own->left_lack : UINT32_MAX;
	for (lock = core->locks; lock != NULL && more != 0; lock = lock->next) {
		more = find_keys(lock, more);
	}
	if (more != 0) {
		rlk_notices_make_wary(core);
	}
	own->bound = (own->bound & own->wanted) | more;
	own->chosen_us = now_us;
}

/* Post a notice for which the replies so far do not count. A TTL of 0 withdraws it. */
static void post_anew(struct rlk_core *core, uint32_t ttl_ms, uint64_t now_us)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		core->nodes[i].exchanges.covered_us = 0;
		core->nodes[i].exchanges.timed = 0;
	}
	core->notices.ttl_ms = ttl_ms;
	core->notices.clear_us = 0;
	core->notices.since_us = now_us;
	choose_bound(core, now_us);
	post(core, now_us);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_core *core = RLK_CONTAINER_OF(timer, struct rlk_core, notices.timer);
	struct rlk_notices *own = &core->notices;
	bool checks = now_us >= own->checked_us + interval_us(core, IDLE_INTERVAL_US);
	unsigned i;

	own->checked_us = checks ? now_us : own->checked_us;
	if (own->ttl_ms != 0 && own->users == 0 && now_us >= end_us(own)) {
		post_anew(core, 0, now_us);
	} else if (checks || (own->ttl_ms != 0 && now_us >= own->posted_us + reach_us(core) / 2)) {
		post(core, now_us);
	}
	for (i = 0; i < core->node_count && checks; i++) {
		rlk_check_now(&core->nodes[i]);
	}
	rlk_notices_bind(core, own->wanted);
	rearm(core);
}

void rlk_notices_bind(struct rlk_core *core, uint32_t wanted)
{
	struct rlk_notices *own = &core->notices;
	uint64_t now_us = rlk_now(core);
	uint32_t was = own->bound;
	unsigned i;

	if (core->closing) {
		return;
	}
	own->wanted = wanted;
	choose_bound(core, now_us);
	for (i = 0; i < core->node_count && own->ttl_ms != 0; i++) {
		if (((was ^ own->bound) >> i & 1) != 0) {
			post_on(&core->nodes[i], now_us);
		}
	}
	if (own->bound != wanted) {
		rearm(core);
	}
}

uint32_t rlk_notices_promised(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_notices *own = &core->notices;
	unsigned i;

	for (i = 0; i < core->node_count && own->promised != 0; i++) {
		own->promised &=
			~((uint32_t)(now_us > core->nodes[i].exchanges.bound_until_us) << i);
	}
	return own->promised;
}

/* ---- Locks ----------------------------------------------------------------------------------- */

void rlk_notices_share(struct rlk_lock *lock)
{
	lock->core->notices.users += !lock->needs_notice;
	lock->needs_notice = true;
}

/* Returns true if the round will be lost at once, as it is throughout a restart guard. */
static bool is_hopeless(const struct rlk_lock *lock)
{
	const struct rlk_core *core = lock->core;

	return lock->state == RLK_ACQUIRING && !lock->needs_notice &&
	       (core->notices.ttl_ms == 0 || lock->acquiring.last_status == REDLOCK_ENOQUORUM) &&
	       !rlk_lists_agree(&core->lists, rlk_nodes_voters(core, lock->round.start_us));
}

void rlk_notices_cover(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;
	struct rlk_notices *own = &core->notices;
	uint64_t now_us = lock->round.start_us, pause_us = rlk_until(now_us, own->idle_us);

	if (core->ports->exchange == NULL || is_hopeless(lock)) {
		return;
	}
	rlk_notices_share(lock);
	if (own->ttl_ms == 0 && own->idle_us != 0) {
		own->linger_us = pause_us < LINGER_MAX_US
					 ? rlk_min_us(LINGER_MIN_US + 4 * pause_us, LINGER_MAX_US)
					 : 0;
	}
	if (lock->config.ttl_ms > own->ttl_ms) {
		post_anew(core, lock->config.ttl_ms, now_us);
	} else if (now_us > own->covered_us ||
		   (lock->is_hindered && now_us >= own->posted_us + AGAIN_US)) {
		post(core, now_us);
	}
}

void rlk_notices_leave(const struct rlk_lock *lock)
{
	struct rlk_notices *own = &lock->core->notices;

	own->left_lack &= rlk_now(lock->core) < own->left_until_us ? UINT32_MAX : 0;
	own->left_lack |= ~find_keys(lock, UINT32_MAX);
	rlk_raise_to(&own->left_until_us, atomic_load(&lock->valid_until_us));
}

void rlk_notices_drop(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;
	struct rlk_notices *own = &core->notices;

	if (!lock->needs_notice) {
		return;
	}
	lock->needs_notice = false;
	if (--own->users > 0 || own->ttl_ms == 0 || core->closing) {
		return;
	}
	own->idle_us = rlk_now(core);
	if (end_us(own) <= own->idle_us) {
		post_anew(core, 0, own->idle_us);
	} else if (end_us(own) < own->timer.at_us) {
		rearm(core);
	}
}

/* ---- Waiting for the replies ----------------------------------------------------------------- */

static bool is_prompt(const struct rlk_node *node)
{
	return rlk_node_is_reachable(node) && !node->suspect && !node->barred &&
	       (node->core->notices.late >> node->index & 1) == 0;
}

uint64_t rlk_notices_heard_us(const struct rlk_core *core, uint32_t nodes)
{
	uint64_t heard_us = RLK_NEVER;
	unsigned i;

	if (core->ports->exchange == NULL || core->notices.are_ignored) {
		return RLK_NEVER;
	}
	for (i = 0; i < core->node_count; i++) {
		if ((nodes >> i & 1) != 0 && is_prompt(&core->nodes[i])) {
			heard_us = rlk_min_us(heard_us, core->nodes[i].exchanges.covered_us);
		}
	}
	return heard_us;
}

static void begin_patience(struct rlk_core *core)
{
	struct rlk_notices *own = &core->notices;
	uint64_t patience_us = rlk_nodes_patience_us(core);

	own->awaited_us = rlk_now(core);
	rlk_timer_set_timeout(&core->timers, &own->patience, own->awaited_us, patience_us,
			      (uint32_t)(patience_us / RLK_ANSWER_STEPS));
}

bool rlk_notices_are_awaited(const struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;
	uint32_t nodes = rlk_lists_nodes(&lock->round.lists) & rlk_lists_nodes(&core->lists);

	if (rlk_notices_heard_us(core, nodes) >= lock->round.start_us) {
		return false;
	}
	core->notices.is_awaited = true;
	if (!core->notices.patience.armed) {
		begin_patience(core);
	}
	return true;
}

/* A node that was asked after the patience began gets a patience of its own. So does each step of a
 * login, or else a node that is only a little farther away would count as hung. */
void rlk_notices_give_up(struct rlk_core *core)
{
	struct rlk_notices *own = &core->notices;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		const struct rlk_exchanges *exchanges = &node->exchanges;
		bool owes = exchanges->timed != 0 && exchanges->timed_us <= own->awaited_us;
		bool stalls = rlk_node_is_reachable(node) && exchanges->alive_us <= own->awaited_us;

		own->late |= (uint32_t)(node->state == RLK_UP ? owes : stalls) << i;
	}
}

uint64_t rlk_notices_answered(struct rlk_node *node, bool is_stored, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	struct rlk_notices *own = &core->notices;
	struct rlk_exchanges *exchanges = &node->exchanges;
	uint64_t asked_us = exchanges->timed_us;

	own->clear_us = 0;
	if (--exchanges->unanswered == 0 && is_stored) {
		exchanges->has_notice = exchanges->last_kind != RLK_NO_NOTICE;
		own->promised &= ~((uint32_t)(exchanges->last_kind != RLK_BOUND) << node->index);
	}
	if (exchanges->timed == 0 || --exchanges->timed > 0) {
		return 0;
	}
	exchanges->covered_us = asked_us + reach_us(core);
	exchanges->timed = exchanges->unanswered;
	exchanges->timed_us = exchanges->last_us;
	if (now_us <= asked_us + rlk_nodes_patience_us(core)) {
		own->late &= ~(UINT32_C(1) << node->index);
	}
	return asked_us;
}

/* ---- The client's life ----------------------------------------------------------------------- */

void rlk_notices_init(struct rlk_core *core)
{
	core->notices.timer.fire = on_timer;
}

/* The server may have lost the notice, and leases may have been won without it meanwhile. */
void rlk_notices_up(struct rlk_node *node)
{
	struct rlk_core *core = node->core;
	struct rlk_notices *own = &core->notices;
	uint64_t now_us = rlk_now(core);

	if (core->ports->exchange == NULL) {
		return;
	}
	node->exchanges.unanswered = node->exchanges.timed = 0;
	node->exchanges.covered_us = own->clear_us = 0;
	own->bound &= ~(UINT32_C(1) << node->index);
	choose_bound(core, now_us);
	if (own->ttl_ms != 0 || node->exchanges.has_notice) {
		post_on(node, now_us);
	}
	if (!own->timer.armed || own->checked_us == 0) {
		own->checked_us = now_us;
		rearm(core);
	}
}

void rlk_notices_move(struct rlk_core *core)
{
	if (core->ports->exchange != NULL) {
		core->notices.bound = 0;
		post_anew(core, core->notices.ttl_ms, rlk_now(core));
	}
}

/* No process withdraws the notice for a lease that was left. It is bound wherever that is true, so
 * that it stops no neighbor once the lease has been released. */
void rlk_notices_close(struct rlk_core *core)
{
	struct rlk_notices *own = &core->notices;
	uint64_t now_us = rlk_now(core);
	uint32_t ttl_ms = now_us < own->left_until_us ? own->ttl_ms : 0;

	rlk_notices_stop(core);
	if (own->ttl_ms != 0) {
		own->wanted = UINT32_MAX;
		post_anew(core, ttl_ms, now_us);
	}
	begin_patience(core); /* Also for a withdrawal that is already under way. */
}

bool rlk_notices_are_owed(const struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count && core->notices.patience.armed; i++) {
		const struct rlk_node *node = &core->nodes[i];

		if (node->state == RLK_UP && is_prompt(node) && node->exchanges.has_notice &&
		    node->exchanges.unanswered > 0) {
			return true;
		}
	}
	return false;
}

void rlk_notices_stop(struct rlk_core *core)
{
	rlk_timer_stop(&core->timers, &core->notices.timer);
	rlk_timer_stop(&core->timers, &core->notices.patience);
}
