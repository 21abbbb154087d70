/* notice.c - tell clients with other settings that this one may have a lease.
 *
 * An *exchange* posts this client's *notice* on a server, and reads the notices of the others in
 * the same atomic step. So of two clients that try for leases, at least one knows of the other, and
 * neighbors.c keeps it from taking the other's lock.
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
static uint64_t interval_us(const struct rlk_cluster *cluster, uint64_t limit_us)
{
	uint64_t third_us = rlk_us(cluster->config.max_ttl_ms) / 3;

	return rlk_min_us(rlk_max_us(third_us, INTERVAL_MIN_US), limit_us);
}

static uint64_t reach_us(const struct rlk_cluster *cluster)
{
	return 2 * interval_us(cluster, RLK_NOTICE_INTERVAL_US);
}

/* ---- Posting --------------------------------------------------------------------------------- */

static struct rlk_own_notice notice_for(const struct rlk_node *node, uint64_t now_us)
{
	const struct rlk_cluster *cluster = node->cluster;
	const struct rlk_notices *own = &cluster->notices;
	uint64_t for_us = cluster->closing ? rlk_until(own->left_until_us, now_us)
					   : reach_us(cluster) + rlk_us(own->ttl_ms);

	if (own->ttl_ms == 0) {
		return (struct rlk_own_notice){RLK_NO_NOTICE, 0, 0};
	}
	return (struct rlk_own_notice){
		(own->bound >> node->index & 1) != 0 ? RLK_BOUND : RLK_LOOSE, own->ttl_ms,
		rlk_on_fast_clock_us(for_us, cluster->config.drift_ppm) + RLK_EARLY_US};
}

/* A server with two addresses gets the notice through the one that votes. On a node that has left
 * the lists, the last notice expires with the leases that it was for. */
static void post_on(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_cluster *cluster = node->cluster;
	struct rlk_exchanges *exchanges = &node->exchanges;
	struct rlk_own_notice notice = notice_for(node, now_us);
	bool is_listed = (rlk_lists_nodes(&cluster->lists) >> node->index & 1) != 0;

	if (node->state != RLK_UP ||
	    (notice.kind != RLK_NO_NOTICE && (!is_listed || node->is_duplicate))) {
		return;
	}
	if (!cluster->ports->exchange(cluster->world, node->index, &notice)) {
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
		cluster->notices.promised |= UINT32_C(1) << node->index;
		cluster->notices.clear_us = 0;
		exchanges->bound_until_us =
			now_us + rlk_us(cluster->config.node_timeout_ms) +
			rlk_on_fast_clock_us(notice.for_us + RLK_NOTICE_SLACK_US,
					     cluster->config.drift_ppm);
	}
}

/* Returns when the notice is to be withdrawn, if no lock needs it until then. */
static uint64_t end_us(const struct rlk_notices *own)
{
	return rlk_max_us(own->idle_us + own->linger_us, own->left_until_us);
}

static void rearm(struct rlk_cluster *cluster)
{
	struct rlk_notices *own = &cluster->notices;
	uint64_t at_us = own->checked_us + interval_us(cluster, IDLE_INTERVAL_US);

	if (own->ttl_ms != 0) {
		at_us = rlk_min_us(at_us, own->posted_us + reach_us(cluster) / 2);
		at_us = rlk_min_us(at_us, own->users == 0 ? end_us(own) : RLK_NEVER);
		at_us = rlk_min_us(at_us, own->wanted != own->bound ? own->chosen_us + BIND_AGAIN_US
								    : RLK_NEVER);
	}
	rlk_timer_set(&cluster->timers, &own->timer, cluster->closing ? RLK_NEVER : at_us);
}

static void post(struct rlk_cluster *cluster, uint64_t now_us)
{
	struct rlk_notices *own = &cluster->notices;
	unsigned i;

	own->posted_us = now_us;
	own->covered_us = own->ttl_ms != 0 ? now_us + reach_us(cluster) : 0;
	for (i = 0; i < cluster->node_count; i++) {
		post_on(&cluster->nodes[i], now_us);
	}
	rearm(cluster);
}

/* Returns the subset of @nodes on which every lease has a key that lasts as long as the lease. */
static uint32_t find_keys(const struct rlk_lock *lock, uint32_t nodes)
{
	uint64_t valid_us = atomic_load(&lock->valid_until_us);
	unsigned i;

	for (i = 0; i < lock->cluster->node_count && valid_us != 0; i++) {
		nodes &= ~((uint32_t)(lock->attempt->claims[i].counted_until_us < valid_us) << i);
	}
	return nodes;
}

void rlk_notices_make_wary(struct rlk_cluster *cluster)
{
	for (struct rlk_lock *lock = cluster->locks; lock != NULL; lock = lock->next) {
		if (atomic_load(&lock->valid_until_us) != 0) {
			lock->attempt->is_wary = true;
		}
	}
}

/* A neighbor that has seen a bound notice relies on the keys of the leases that exist now, even
 * after the notice has become loose again. */
static void choose_bound(struct rlk_cluster *cluster, uint64_t now_us)
{
	struct rlk_notices *own = &cluster->notices;
	uint32_t more = own->wanted & ~own->bound;
	struct rlk_lock *lock;

	more &= now_us < own->left_until_us ? ~own->left_lack : UINT32_MAX;
	for (lock = cluster->locks; lock != NULL && more != 0; lock = lock->next) {
		more = find_keys(lock, more);
	}
	if (more != 0) {
		rlk_notices_make_wary(cluster);
	}
	own->bound = (own->bound & own->wanted) | more;
	own->chosen_us = now_us;
}

/* Post a notice for which the replies so far do not count. A TTL of 0 withdraws it. */
static void post_anew(struct rlk_cluster *cluster, uint32_t ttl_ms, uint64_t now_us)
{
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		cluster->nodes[i].exchanges.covered_us = 0;
		cluster->nodes[i].exchanges.timed = 0;
	}
	cluster->notices.ttl_ms = ttl_ms;
	cluster->notices.clear_us = 0;
	cluster->notices.since_us = now_us;
	choose_bound(cluster, now_us);
	post(cluster, now_us);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_cluster *cluster = RLK_CONTAINER_OF(timer, struct rlk_cluster, notices.timer);
	struct rlk_notices *own = &cluster->notices;
	bool checks = now_us >= own->checked_us + interval_us(cluster, IDLE_INTERVAL_US);
	unsigned i;

	own->checked_us = checks ? now_us : own->checked_us;
	if (own->ttl_ms != 0 && own->users == 0 && now_us >= end_us(own)) {
		post_anew(cluster, 0, now_us);
	} else if (checks ||
		   (own->ttl_ms != 0 && now_us >= own->posted_us + reach_us(cluster) / 2)) {
		post(cluster, now_us);
	}
	for (i = 0; i < cluster->node_count && checks; i++) {
		rlk_check_now(&cluster->nodes[i]);
	}
	rlk_notices_bind(cluster, own->wanted);
	rearm(cluster);
}

void rlk_notices_bind(struct rlk_cluster *cluster, uint32_t wanted)
{
	struct rlk_notices *own = &cluster->notices;
	uint64_t now_us = rlk_now(cluster);
	uint32_t was = own->bound;
	unsigned i;

	if (cluster->closing) {
		return;
	}
	own->wanted = wanted;
	choose_bound(cluster, now_us);
	for (i = 0; i < cluster->node_count && own->ttl_ms != 0; i++) {
		if (((was ^ own->bound) >> i & 1) != 0) {
			post_on(&cluster->nodes[i], now_us);
		}
	}
	if (own->bound != wanted) {
		rearm(cluster);
	}
}

uint32_t rlk_notices_promised(struct rlk_cluster *cluster, uint64_t now_us)
{
	struct rlk_notices *own = &cluster->notices;
	unsigned i;

	for (i = 0; i < cluster->node_count && own->promised != 0; i++) {
		own->promised &=
			~((uint32_t)(now_us > cluster->nodes[i].exchanges.bound_until_us) << i);
	}
	return own->promised;
}

/* ---- Locks ----------------------------------------------------------------------------------- */

void rlk_notices_share(struct rlk_lock *lock)
{
	lock->cluster->notices.users += !lock->needs_notice;
	lock->needs_notice = true;
}

/* Returns true if the round will be lost at once, as it is throughout a restart guard. */
static bool is_hopeless(const struct rlk_lock *lock)
{
	const struct rlk_cluster *cluster = lock->cluster;

	return lock->state == RLK_ACQUIRING && !lock->needs_notice &&
	       (cluster->notices.ttl_ms == 0 || lock->acquiring.last_status == REDLOCK_ENOQUORUM) &&
	       !rlk_lists_agree(&cluster->lists, rlk_nodes_voters(cluster, lock->round.start_us));
}

void rlk_notices_cover(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;
	struct rlk_notices *own = &cluster->notices;
	uint64_t now_us = lock->round.start_us, pause_us = rlk_until(now_us, own->idle_us);

	if (cluster->ports->exchange == NULL || is_hopeless(lock)) {
		return;
	}
	rlk_notices_share(lock);
	if (own->ttl_ms == 0 && own->idle_us != 0) {
		own->linger_us = pause_us < LINGER_MAX_US
					 ? rlk_min_us(LINGER_MIN_US + 4 * pause_us, LINGER_MAX_US)
					 : 0;
	}
	if (lock->config.ttl_ms > own->ttl_ms) {
		post_anew(cluster, lock->config.ttl_ms, now_us);
	} else if (now_us > own->covered_us ||
		   (lock->is_hindered && now_us >= own->posted_us + AGAIN_US)) {
		post(cluster, now_us);
	}
}

void rlk_notices_leave(const struct rlk_lock *lock)
{
	struct rlk_notices *own = &lock->cluster->notices;

	own->left_lack &= rlk_now(lock->cluster) < own->left_until_us ? UINT32_MAX : 0;
	own->left_lack |= ~find_keys(lock, UINT32_MAX);
	rlk_raise_to(&own->left_until_us, atomic_load(&lock->valid_until_us));
}

void rlk_notices_drop(struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;
	struct rlk_notices *own = &cluster->notices;

	if (!lock->needs_notice) {
		return;
	}
	lock->needs_notice = false;
	if (--own->users > 0 || own->ttl_ms == 0 || cluster->closing) {
		return;
	}
	own->idle_us = rlk_now(cluster);
	if (end_us(own) <= own->idle_us) {
		post_anew(cluster, 0, own->idle_us);
	} else if (end_us(own) < own->timer.at_us) {
		rearm(cluster);
	}
}

/* ---- Waiting for the replies ----------------------------------------------------------------- */

static bool is_prompt(const struct rlk_node *node)
{
	return rlk_node_is_reachable(node) && !node->suspect && !node->barred &&
	       (node->cluster->notices.late >> node->index & 1) == 0;
}

uint64_t rlk_notices_heard_us(const struct rlk_cluster *cluster, uint32_t nodes)
{
	uint64_t heard_us = RLK_NEVER;
	unsigned i;

	if (cluster->ports->exchange == NULL || cluster->notices.are_ignored) {
		return RLK_NEVER;
	}
	for (i = 0; i < cluster->node_count; i++) {
		if ((nodes >> i & 1) != 0 && is_prompt(&cluster->nodes[i])) {
			heard_us = rlk_min_us(heard_us, cluster->nodes[i].exchanges.covered_us);
		}
	}
	return heard_us;
}

static void begin_patience(struct rlk_cluster *cluster)
{
	struct rlk_notices *own = &cluster->notices;
	uint64_t patience_us = rlk_nodes_patience_us(cluster);

	own->awaited_us = rlk_now(cluster);
	rlk_timer_set_timeout(&cluster->timers, &own->patience, own->awaited_us, patience_us,
			      (uint32_t)(patience_us / RLK_ANSWER_STEPS));
}

bool rlk_notices_are_awaited(const struct rlk_lock *lock)
{
	struct rlk_cluster *cluster = lock->cluster;
	uint32_t nodes = rlk_lists_nodes(&lock->round.lists) & rlk_lists_nodes(&cluster->lists);

	if (rlk_notices_heard_us(cluster, nodes) >= lock->round.start_us) {
		return false;
	}
	cluster->notices.is_awaited = true;
	if (!cluster->notices.patience.armed) {
		begin_patience(cluster);
	}
	return true;
}

/* A node that was asked after the patience began gets a patience of its own. So does each step of a
 * login, or else a node that is only a little farther away would count as hung. */
void rlk_notices_give_up(struct rlk_cluster *cluster)
{
	struct rlk_notices *own = &cluster->notices;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];
		const struct rlk_exchanges *exchanges = &node->exchanges;
		bool owes = exchanges->timed != 0 && exchanges->timed_us <= own->awaited_us;
		bool stalls = rlk_node_is_reachable(node) && exchanges->alive_us <= own->awaited_us;

		own->late |= (uint32_t)(node->state == RLK_UP ? owes : stalls) << i;
	}
}

uint64_t rlk_notices_answered(struct rlk_node *node, bool is_stored, uint64_t now_us)
{
	struct rlk_cluster *cluster = node->cluster;
	struct rlk_notices *own = &cluster->notices;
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
	exchanges->covered_us = asked_us + reach_us(cluster);
	exchanges->timed = exchanges->unanswered;
	exchanges->timed_us = exchanges->last_us;
	if (now_us <= asked_us + rlk_nodes_patience_us(cluster)) {
		own->late &= ~(UINT32_C(1) << node->index);
	}
	return asked_us;
}

/* ---- The client's life ----------------------------------------------------------------------- */

void rlk_notices_init(struct rlk_cluster *cluster)
{
	cluster->notices.timer.fire = on_timer;
}

/* The server may have lost the notice, and leases may have been won without it meanwhile. */
void rlk_notices_up(struct rlk_node *node)
{
	struct rlk_cluster *cluster = node->cluster;
	struct rlk_notices *own = &cluster->notices;
	uint64_t now_us = rlk_now(cluster);

	if (cluster->ports->exchange == NULL) {
		return;
	}
	node->exchanges.unanswered = node->exchanges.timed = 0;
	node->exchanges.covered_us = own->clear_us = 0;
	own->bound &= ~(UINT32_C(1) << node->index);
	choose_bound(cluster, now_us);
	if (own->ttl_ms != 0 || node->exchanges.has_notice) {
		post_on(node, now_us);
	}
	if (!own->timer.armed || own->checked_us == 0) {
		own->checked_us = now_us;
		rearm(cluster);
	}
}

void rlk_notices_move(struct rlk_cluster *cluster)
{
	if (cluster->ports->exchange != NULL) {
		cluster->notices.bound = 0;
		post_anew(cluster, cluster->notices.ttl_ms, rlk_now(cluster));
	}
}

/* No process withdraws the notice for a lease that was left. It is bound wherever that is true, so
 * that it stops no neighbor once the lease has been released. */
void rlk_notices_close(struct rlk_cluster *cluster)
{
	struct rlk_notices *own = &cluster->notices;
	uint64_t now_us = rlk_now(cluster);
	uint32_t ttl_ms = now_us < own->left_until_us ? own->ttl_ms : 0;

	rlk_notices_stop(cluster);
	if (own->ttl_ms != 0) {
		own->wanted = UINT32_MAX;
		post_anew(cluster, ttl_ms, now_us);
	}
	begin_patience(cluster); /* Also for a withdrawal that is already under way. */
}

bool rlk_notices_are_owed(const struct rlk_cluster *cluster)
{
	unsigned i;

	for (i = 0; i < cluster->node_count && cluster->notices.patience.armed; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		if (node->state == RLK_UP && is_prompt(node) && node->exchanges.has_notice &&
		    node->exchanges.unanswered > 0) {
			return true;
		}
	}
	return false;
}

void rlk_notices_stop(struct rlk_cluster *cluster)
{
	rlk_timer_stop(&cluster->timers, &cluster->notices.timer);
	rlk_timer_stop(&cluster->timers, &cluster->notices.patience);
}
