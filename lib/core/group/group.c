/* group.c - follows the master of a group, and lets it vote only while the group vouches for it.
 *
 * A master that has been replaced may keep granting locks for as long as it is cut off. Four rules
 * make that harmless:
 *
 *   Majority    a master is confirmed when a majority of the witnesses names it (witnesses.c)
 *   Trust       its answers count for 3 s from when that majority was asked (term.c)
 *   Term        its restart guard counts from its first confirmation, plus 3 s (guard.c)
 *   Carry-over  during that guard, it renews only leases whose keys on the former master outlast
 *               those 3 s (votes.c)
 *
 *                     term begins      alone                              grants new leases
 *   new master             |--- 3 s ---|------------ max TTL -------------|----------
 *   old master  ------ may be trusted -|---- its leases may be valid -----|
 *
 * Any two majorities overlap, and a witness does not go back to an older epoch. So once any client
 * has confirmed the new master, none can confirm the old one again. Nothing depends on elections,
 * replication or the servers' timeouts.
 *
 * Neither an address nor an epoch proves that this is still the same group, process or data. For
 * that, see strangers.c, succession.c and term.c.
 *
 * This file decides when to ask the witnesses, and when a voter connects or disconnects. All of
 * that happens in one timer, so the driver's events never call back into the driver. */
#include "group.h"

#include <inttypes.h>

#include "../validity.h"
#include "strangers.h"
#include "succession.h"

#define POLL_US 1000000
/* The polling interval while a voter is down, failing or unconfirmed. */
#define FAST_POLL_US 250000
/* A failing witness is asked at doubling intervals, up to FAST_POLL_US << DOUBLINGS_MAX, unless a
 * lock lacks a quorum. */
#define DOUBLINGS_MAX 2
#define WARN_AFTER_POLLS 10
#define SENTINELS_MIN 3

static const struct rlk_node_error silent = {REDLOCK_NODE_ERROR_NO_ANSWER, "no answer in time"};

static uint64_t connect_deadline_us(const struct rlk_group *group, uint64_t now_us)
{
	return rlk_later(now_us, rlk_us(group->core->config.connect_timeout_ms));
}

/* ---- Asking the witnesses -------------------------------------------------------------------- */

void rlk_group_failed(struct rlk_group *group, struct rlk_witness *witness,
		      const struct rlk_node_error *why)
{
	witness->busy = false;
	witness->failures++;
	witness->error = *why;
	rlk_term_wake(group);
}

void rlk_group_answered(struct rlk_group *group, struct rlk_witness *witness,
			const struct rlk_testimony *said, const struct rlk_member *others,
			unsigned count)
{
	static const struct rlk_node_error replaced = {
		REDLOCK_NODE_ERROR_OTHER, "a server with another ID answers at this address"};

	if (!rlk_witnesses_note(&group->witnesses, witness, said, others, count)) {
		rlk_group_failed(group, witness, &replaced);
		return;
	}
	rlk_strangers_mark(&group->witnesses, witness);
	if (!(witness->stranger && group->witnesses.settled) && said->total <= RLK_GROUP_MAX) {
		rlk_witnesses_adopt(&group->witnesses, others, count);
	}
	witness->busy = false;
	witness->failures = 0;
	witness->error = (struct rlk_node_error){0};
	rlk_term_wake(group);
}

static void hang_up(struct rlk_group *group, struct rlk_witness *witness)
{
	if (witness->in_use) {
		group->ports->hang_up(group, witness);
	}
	witness->in_use = witness->busy = false;
}

static void drop(struct rlk_group *group, struct rlk_witness *witness)
{
	hang_up(group, witness);
	if (group->ports->forget != NULL) {
		group->ports->forget(witness);
	}
	rlk_witnesses_remove(&group->witnesses, witness);
}

/* A witness that was busy when the poll began is asked as soon as it is free. */
static bool is_due(const struct rlk_group *group, const struct rlk_witness *witness)
{
	unsigned doublings = witness->failures < DOUBLINGS_MAX ? witness->failures : DOUBLINGS_MAX;
	bool backs_off = doublings > 0 && !group->core->search.armed;
	uint64_t pause_us = backs_off ? (uint64_t)FAST_POLL_US << doublings : 1;

	/* The first failure may only mean that an idle connection was closed. */
	if (witness->failures == 1 && witness->said.total != 0) {
		return true;
	}
	return witness->asked_us == RLK_NEVER || witness->asked_us + pause_us <= group->polled_us;
}

static void poll_witness(struct rlk_group *group, struct rlk_witness *witness, uint64_t now_us)
{
	if (witness->busy && now_us < witness->deadline_us) {
		return;
	}
	if (witness->busy) {
		witness->failures++;
		witness->error = silent;
	}
	if (witness->failures > 0) {
		hang_up(group, witness);
	}
	if (!is_due(group, witness)) {
		return;
	}
	if (rlk_witness_is_alias(&group->witnesses, witness)) {
		hang_up(group, witness);
		return;
	}
	witness->busy = witness->in_use = true;
	witness->asked_us = now_us;
	witness->deadline_us = connect_deadline_us(group, now_us);
	group->ports->ask(group, witness);
}

/* The number of witnesses in each state. */
struct census {
	unsigned answering;
	unsigned busy;
	unsigned down; /* The highest number of failed witnesses that any answer reports. */
};

static struct census take_census(const struct rlk_group *group)
{
	struct census census = {0};
	unsigned i;

	for (i = 0; i < group->witnesses.count; i++) {
		const struct rlk_witness *witness = group->witnesses.at[i];

		census.busy += witness->busy;
		if (rlk_witness_answers(witness) && !witness->stranger) {
			census.answering++;
			census.down =
				witness->said.down > census.down ? witness->said.down : census.down;
		}
	}
	return census;
}

static unsigned count_missing(const struct rlk_group *group, const struct census *census)
{
	return (unsigned)rlk_until(group->witnesses.total, census->answering);
}

/* Dead witnesses count toward the total until they are removed, so warn while the others are still
 * a majority. Using the other witnesses' reports lets even a short-lived client detect them. */
static void warn_of_missing(const struct rlk_group *group, const struct census *census)
{
	unsigned missing = count_missing(group, census);

	if (group->incomplete_polls < WARN_AFTER_POLLS && census->down < missing) {
		missing = census->down;
	}
	if (missing > 0 && !group->witnesses.disputed &&
	    census->answering >= rlk_witnesses_needed(&group->witnesses)) {
		group->ports->warn(group, missing);
	}
}

static void warn_of_url(const struct rlk_group *group)
{
	const struct rlk_witnesses *all = &group->witnesses;
	const struct rlk_witness *stranger = rlk_strangers_culprit(all);

	if (all->settled &&
	    (stranger != NULL || (group->name != 0 && all->reported > all->fewest))) {
		group->ports->warn_of_url(group, stranger);
	}
}

/* An idle client still polls, so that the term of a new master begins before a lock needs it. */
static uint64_t next_poll_us(const struct rlk_group *group, uint64_t now_us)
{
	bool is_healthy = !group->doubts;
	unsigned i;

	if (group->polled_us == RLK_NEVER) {
		return now_us;
	}
	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		const struct rlk_node *node = group->voters[i];

		is_healthy &= node == NULL || (node->state == RLK_UP && !node->suspect &&
					       node->term.confirm_by_us == 0);
	}
	if (now_us >= group->idle_from_us) {
		return group->polled_us + (is_healthy ? RLK_GROUP_IDLE_POLL_US : POLL_US);
	}
	return group->polled_us + (is_healthy ? POLL_US : FAST_POLL_US);
}

static void begin_poll(struct rlk_group *group, uint64_t now_us)
{
	struct census census = take_census(group);

	group->incomplete_polls =
		count_missing(group, &census) > 0 ? group->incomplete_polls + 1 : 0;
	group->polled_us = now_us;
	group->doubts = false;
}

/* ---- Following the master -------------------------------------------------------------------- */

static void disconnect(struct rlk_node *node)
{
	if (!node->term.seeking) {
		node->core->ports->disconnect(node->core->world, node->index);
	}
}

/* Skip the node's backoff, because the cause of its failure is gone. */
static void reconnect_now(struct rlk_node *node)
{
	rlk_retry_reset(&node->reconnect);
	if (node->reconnect_us != RLK_NEVER) {
		rlk_node_connect(node);
	}
}

static void log_in_again(struct rlk_node *node, const struct rlk_node_error *why)
{
	if (node->state == RLK_UP) {
		disconnect(node);
		rlk_retry_reset(&node->reconnect);
		node->suspect = false; /* Requests may wait for the new connection. */
		rlk_node_down(node, why);
	} else if (node->state == RLK_CONNECTING && node->reconnect_us == RLK_NEVER) {
		disconnect(node);
		rlk_term_lost(node);
		node->term.seeking = true;
	}
	reconnect_now(node);
}

static void confirm(struct rlk_node *node, const struct rlk_tally *tally, uint64_t now_us)
{
	static const struct rlk_node_error changed = {REDLOCK_NODE_ERROR_OTHER,
						      "the group has a new master"};
	struct rlk_group *group = node->term.group;
	struct rlk_master *master = &group->masters[node->term.voter];

	if (rlk_succession_confirm(node, tally, now_us)) {
		rlk_trace(node->core, "node %u: the master is %s:%u, in epoch %" PRIu64,
			  node->index + 1, tally->master->server.address.host,
			  tally->master->server.address.port, tally->master->epoch);
		node->term.trusted_until_us = 0;
		log_in_again(node, &changed);
	} else if (node->term.unconfirmed) {
		reconnect_now(node);
	}
	if (tally->trusted_until_us > node->term.trusted_until_us ||
	    master->process != tally->master->process) {
		node->term.trusted_until_us = tally->trusted_until_us;
	}
	*master = *tally->master;
	node->term.unconfirmed = false;
	if (rlk_term_counts_until_us(&node->term) != 0) {
		node->term.succession.unbroken_until_us = rlk_term_counts_until_us(&node->term);
	}
	rlk_strangers_settle(&group->witnesses, &group->masters[0]);
}

/* The requests that have waited get the node timeout from now on. */
static void stop_waiting(struct rlk_node *node, uint64_t now_us)
{
	if (node->term.confirm_by_us != 0) {
		node->term.confirm_by_us = 0;
		node->term.patient_until_us =
			rlk_later(now_us, rlk_us(node->core->config.node_timeout_ms));
		rlk_node_rearm(node);
	}
}

/* The master is trusted: continue with whatever has waited for that. */
static void resume(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	struct rlk_term *term = &node->term;
	struct rlk_deferred *copy = term->deferred, *next;

	stop_waiting(node, now_us);
	for (term->deferred = NULL; copy != NULL; copy = next) {
		next = copy->next;
		rlk_node_answer(node, copy->request, &copy->answer, now_us);
		core->ports->free(core->world, copy);
	}
	if (term->seeking) {
		term->seeking = false;
		term->check_us = now_us;
		core->ports->connect(core->world, node->index);
	}
}

static bool wants_master(const struct rlk_node *node)
{
	return node->state == RLK_UP || node->term.seeking;
}

static void follow(struct rlk_node *node, bool polls, uint64_t now_us)
{
	static const struct rlk_node_error no_memory = {REDLOCK_NODE_ERROR_OTHER, "out of memory"};
	static const struct rlk_node_error outdated = {REDLOCK_NODE_ERROR_OTHER,
						       "the master has changed since the login"};
	struct rlk_term *term = &node->term;
	struct rlk_group *group = term->group;
	struct rlk_tally tally = rlk_witnesses_tally(&group->witnesses, term->voter, now_us);

	if (term->overflowed) {
		disconnect(node);
		rlk_node_down(node, &no_memory);
	} else if (term->outdated) {
		log_in_again(node, &outdated);
	}
	if (node->is_duplicate) { /* Its requests go to another node (see stand_in.c). */
		group->idle_from_us = now_us + RLK_GROUP_IDLE_US;
	}
	if (tally.trusted_until_us != 0 &&
	    !rlk_master_has_moved_on(&group->witnesses, tally.master, term->voter, now_us)) {
		confirm(node, &tally, now_us);
	} else if (rlk_master_has_moved_on(&group->witnesses, &group->masters[term->voter],
					   term->voter, now_us)) {
		term->trusted_until_us = 0;
	}
	if (now_us <
	    (term->deferred != NULL ? rlk_term_counts_until_us(term) : term->trusted_until_us)) {
		resume(node, now_us);
	} else if (!wants_master(node)) {
		stop_waiting(node, now_us);
	} else if (polls || term->seeking || node->first != NULL) {
		rlk_term_await(node, now_us);
	}
}

/* Without a confirmed master, the node is down, and so costs the other nodes no time. */
static void give_up(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_term *term = &node->term;
	struct rlk_node_error why = silent;

	if (now_us >= term->trusted_until_us) {
		term->group->ports->explain(term->group, term->voter, &why);
	}
	term->confirm_by_us = term->patient_until_us = 0;
	term->unconfirmed = true;
	disconnect(node);
	node->suspect = true; /* Requests must not wait for the next connection. */
	rlk_node_down(node, &why);
}

/* ---- The timer ------------------------------------------------------------------------------- */

/* Each tick ends a step of the timeouts of all witnesses and voters (timers.h). A voter's wait may
 * have begun only during that step, because answers are read before timers run. */
static void end_step(struct rlk_group *group, uint64_t now_us)
{
	struct rlk_core *core = group->core;
	uint64_t latest_us = connect_deadline_us(group, now_us);
	uint64_t begin_us = rlk_min_us(group->ticked_us, group->tick.at_us);
	uint64_t by_us =
		rlk_timers_excuse(&core->timers, begin_us, rlk_connect_step_us(core), now_us);
	unsigned i;

	for (i = 0; i < group->witnesses.count; i++) {
		group->witnesses.at[i]->deadline_us += by_us;
	}
	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		struct rlk_node *node = group->voters[i];

		if (node != NULL && node->term.confirm_by_us != 0) {
			node->term.confirm_by_us =
				rlk_min_us(node->term.confirm_by_us + by_us, latest_us);
		}
	}
}

/* Fails the waits that have timed out or cannot succeed. Returns when to check the others. */
static uint64_t end_waits(struct rlk_group *group, const struct census *census, uint64_t now_us)
{
	bool is_hopeless =
		census->busy == 0 && (group->witnesses.disputed ||
				      census->answering < rlk_witnesses_needed(&group->witnesses));
	uint64_t soon_us = now_us + rlk_min_us(FAST_POLL_US, rlk_connect_step_us(group->core));
	uint64_t at_us = census->busy > 0 ? soon_us : RLK_NEVER;
	unsigned i;

	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		struct rlk_node *node = group->voters[i];

		if (node == NULL || node->term.confirm_by_us == 0) {
			continue;
		}
		if ((is_hopeless && now_us >= node->term.trusted_until_us) ||
		    now_us >= node->term.confirm_by_us) {
			give_up(node, now_us);
		} else {
			at_us = rlk_min_us(rlk_min_us(at_us, soon_us), node->term.confirm_by_us);
		}
	}
	return at_us;
}

static void ask_witnesses(struct rlk_group *group, uint64_t now_us)
{
	unsigned i;

	if (now_us >= next_poll_us(group, now_us)) {
		begin_poll(group, now_us);
	}
	for (i = 0; i < group->witnesses.count; i++) {
		poll_witness(group, group->witnesses.at[i], now_us);
	}
	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		if (group->voters[i] != NULL &&
		    group->voters[i]->term.check_us < group->polled_us) {
			rlk_term_check(group->voters[i], now_us);
		}
	}
}

static void on_tick(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_group *group = RLK_CONTAINER_OF(timer, struct rlk_group, tick);
	bool polls = now_us >= next_poll_us(group, now_us);
	struct rlk_witness *unneeded;
	struct census census;
	uint64_t at_us;
	unsigned i;

	if (!rlk_group_has_voters(group)) {
		rlk_group_close(group);
		return;
	}
	end_step(group, now_us);
	rlk_strangers_review(&group->witnesses, now_us);
	while ((unneeded = rlk_witnesses_review(&group->witnesses, now_us)) != NULL) {
		drop(group, unneeded);
	}
	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		if (group->voters[i] != NULL) {
			follow(group->voters[i], polls, now_us);
		}
	}
	rlk_core_drop_overlaps(group->core);
	ask_witnesses(group, now_us);
	census = take_census(group);
	warn_of_missing(group, &census);
	warn_of_url(group);
	at_us = end_waits(group, &census, now_us);
	group->ticked_us = at_us != RLK_NEVER ? now_us : RLK_NEVER;
	if (!timer->armed) { /* If it is armed, something has woken the group again. */
		rlk_timer_set(&group->core->timers, timer,
			      rlk_min_us(at_us, next_poll_us(group, now_us)));
	}
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

void rlk_group_init(struct rlk_group *group, struct rlk_core *core,
		    const struct rlk_group_ports *ports, uint64_t name, bool tags_keys)
{
	group->core = group->witnesses.core = core;
	group->ports = ports;
	group->name = name;
	group->tags_keys = tags_keys;
	group->witnesses.size = ports->witness_size;
	group->tick.fire = on_tick;
	group->polled_us = group->ticked_us = RLK_NEVER;
}

bool rlk_group_list(struct rlk_group *group, const struct rlk_address *addresses, unsigned count)
{
	struct rlk_witnesses *all = &group->witnesses;

	if (!rlk_witnesses_list(all, addresses, count)) {
		return false;
	}
	/* A Sentinel that has just started knows no others, and must not be a majority. */
	all->fewest = group->name == 0 ? 1 : count > SENTINELS_MIN ? count : SENTINELS_MIN;
	all->total = all->reported = all->reported > all->fewest ? all->reported : all->fewest;
	return true;
}

void rlk_group_attach(struct rlk_group *group, unsigned voter, struct rlk_node *node)
{
	group->voters[voter] = node;
	group->idle_from_us = rlk_now(group->core) + RLK_GROUP_IDLE_US;
	node->term.group = group;
	node->term.voter = (uint8_t)voter;
}

bool rlk_group_has_voters(const struct rlk_group *group)
{
	unsigned i = 0;

	while (i < RLK_VOTERS_MAX && group->voters[i] == NULL) {
		i++;
	}
	return i < RLK_VOTERS_MAX;
}

void rlk_group_close(struct rlk_group *group)
{
	while (group->witnesses.count > 0) {
		drop(group, group->witnesses.at[0]);
	}
	rlk_timer_stop(&group->core->timers, &group->tick);
}
