/* guard.c - decide whether a node may vote.
 *
 * A node that has restarted may have forgotten its grants. The *restart guard* keeps it from voting
 * for a new lease until every lease that it may have granted has expired. That is max_ttl plus
 * drift after *born*, the time since which the node has kept its data. The guard is computed for
 * each new connection, and again if check.c finds a change. early_votes.c has the one exception,
 * and switch.c and erasure.c have more reasons to wait.
 *
 * An administrator may *admit* new nodes, which backdates their born time. That breaks no
 * connection, so a client reads born again every few seconds while the guard is active. If the node
 * was admitted, leases and rounds continue as if the guard had expired.
 *
 * One server under two addresses would vote twice, so the later address is excluded for as long as
 * the same server answers under both. An address that is down excludes no other, since it may lead
 * elsewhere by now. If addresses are swapped while a round is under way, or the first one goes
 * down, the server that has voted under one may be asked again under the other. Its first vote is
 * then withdrawn (votes.c). */
#include "guard.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../core.h"
#include "../group/group.h"
#include "../group/overlap.h"
#include "../group/stand_in.h"
#include "../group/succession.h"
#include "../validity.h"
#include "switch.h"

#define RECHECK_US 2000000

/* Returns the time on our clock by which the node's clock will have passed @ends_us, or 0 if it
 * already has. */
static uint64_t passed_us(const struct rlk_config *config, const struct rlk_enrolment *enrolment,
			  uint64_t ends_us, uint64_t now_us)
{
	uint64_t left_us = rlk_until(ends_us, enrolment->node_now_us);

	if (left_us == 0) {
		return 0;
	}
	/* The two clocks may run at different rates, so allow for drift. */
	left_us = rlk_later(left_us, left_us * config->drift_ppm / 1000000 + 2000);
	return rlk_later(now_us, left_us);
}

/* Returns the time on our clock by which any lease that the node granted at @since_us, on its own
 * clock, will have expired. Returns 0 if that time has passed. */
static uint64_t outlived_us(const struct rlk_config *config, const struct rlk_enrolment *enrolment,
			    uint64_t since_us, uint64_t now_us)
{
	uint64_t ends_us =
		rlk_later(since_us, rlk_key_life_us(config->max_ttl_ms, config->drift_ppm));

	return passed_us(config, enrolment, ends_us, now_us);
}

/* Without a run_id, a client cannot tell which process was admitted. */
static void plan_recheck(struct rlk_node *node, uint64_t now_us)
{
	uint64_t at_us = rlk_later(now_us, RECHECK_US);

	node->recheck_us =
		rlk_node_guarded(node, at_us) && node->run_id[0] != '\0' ? at_us : RLK_NEVER;
}

/* Returns the time, on the master's clock, from which no client trusts a former master. */
static uint64_t alone_us(const struct rlk_enrolment *enrolment)
{
	return rlk_later(enrolment->term_us, rlk_us(RLK_TRUST_MS));
}

uint64_t rlk_guard_born_us(const struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	return node->term.group != NULL && enrolment->enrolled && !enrolment->term_admitted
		       ? alone_us(enrolment)
		       : enrolment->born_us;
}

/* Neither the age nor the durability of a group's master proves anything about the leases that
 * another master has granted. An admission asserts that there were none, but does not cover the
 * seconds in which that master may still be trusted. */
static void set_for_term(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t now_us)
{
	const struct rlk_config *config = &node->core->config;
	uint64_t from_us = passed_us(config, enrolment, alone_us(enrolment), now_us);
	uint64_t born_us = rlk_guard_born_us(node, enrolment);
	uint64_t until_us = outlived_us(config, enrolment, born_us, now_us);
	uint64_t changed_us = node->term.group->witnesses.changed_us;
	uint64_t whole_us = changed_us + rlk_key_life_us(RLK_TRUST_MS, config->drift_ppm) +
			    rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);

	/* This group's records do not cover the leases of the group that the client has left. */
	if (changed_us != 0 && whole_us > now_us && whole_us > from_us) {
		from_us = whole_us;
	}
	node->term.fence_floor = rlk_later(born_us, RLK_FENCE_DELTA_US);
	node->term.alone_from_us = from_us;
	node->guard_until_us = node->young_until_us = until_us > from_us ? until_us : from_us;
}

bool rlk_guard_applies(const struct rlk_node *node)
{
	const struct rlk_config *config = &node->core->config;

	return node->term.group != NULL ? config->guard || config->durable
					: config->guard && !config->durable;
}

void rlk_guard_set(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us)
{
	const struct rlk_config *config = &node->core->config;
	uint64_t born_us = enrolment->born_us;
	/* If servers are expected to replace each other, a server's age proves nothing. */
	uint64_t age_us = config->may_change ? 0 : rlk_history_age_us(&enrolment->history, born_us);
	uint64_t full_us = 0; /* When a guard that begins now would expire. */

	node->guard_until_us = node->young_until_us = 0;
	node->durable = enrolment->durable || config->durable;
	node->is_local = enrolment->is_local;
	node->kept.born_us = rlk_guard_applies(node) ? rlk_guard_born_us(node, enrolment) : 0;
	node->kept.started_us =
		rlk_until(node->kept.born_us, node->term.group == NULL ? age_us : 0);
	node->kept.now_us = enrolment->node_now_us;
	node->kept.read_us = now_us;
	if (node->term.group != NULL) {
		rlk_succession_logged_in(node, enrolment);
	}
	if (rlk_guard_applies(node) && node->term.group != NULL) {
		set_for_term(node, enrolment, now_us);
	} else if (rlk_guard_applies(node)) {
		node->guard_until_us = outlived_us(config, enrolment, born_us, now_us);
		node->young_until_us =
			outlived_us(config, enrolment, rlk_until(born_us, age_us), now_us);
		full_us = outlived_us(config, enrolment, enrolment->node_now_us, now_us);
	}
	rlk_switch_note(node, enrolment, now_us, full_us);
	if (node->guard_until_us != 0) {
		rlk_trace(node->core, "node %u: does not vote for %" PRIu64 " ms%s",
			  node->index + 1, (node->guard_until_us - now_us) / 1000,
			  node->young_until_us < node->guard_until_us ? ", except early" : "");
		node->rechecks = false;
		plan_recheck(node, now_us);
	}
	rlk_stand_ins_update(node->core, now_us);
}

static void hold_back(struct rlk_node *node, uint64_t until_us)
{
	rlk_raise_to(&node->guard_until_us, until_us);
	rlk_raise_to(&node->young_until_us, until_us);
}

/* The old guard still applies to the rounds that began during it. */
void rlk_guard_set_again(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t now_us)
{
	uint64_t guarded_us = node->guard_until_us < now_us ? node->guard_until_us : now_us;
	uint64_t young_us = node->young_until_us < now_us ? node->young_until_us : now_us;

	rlk_guard_set(node, enrolment, now_us);
	hold_back(node, young_us);
	node->guard_until_us =
		node->guard_until_us > guarded_us ? node->guard_until_us : guarded_us;
}

/* A guard that is over by now still applies to the requests that were sent before its end. Returns
 * the latest time at which it may have ended, or 0 if no request can be that old. */
static uint64_t ended_us(const struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t since_us, uint64_t now_us)
{
	const struct rlk_config *config = &node->core->config;
	uint64_t life_us = rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);
	uint64_t ago_us = rlk_until(enrolment->node_now_us, since_us + life_us);

	return node->check.reviewing && ago_us < life_us
		       ? rlk_until(now_us, ago_us - ago_us * config->drift_ppm / 1000000)
		       : 0;
}

void rlk_guard_erased(struct rlk_node *node, const struct rlk_enrolment *enrolment,
		      uint64_t since_us, uint64_t now_us)
{
	uint64_t until_us =
		since_us == 0 ? 0 : outlived_us(&node->core->config, enrolment, since_us, now_us);

	if (until_us > node->erasure.until_us) {
		node->erasure.until_us = until_us;
		rlk_trace(node->core,
			  "node %u: may have lost locks, and does not vote for %" PRIu64 " ms",
			  node->index + 1, (until_us - now_us) / 1000);
	}
	hold_back(node, node->erasure.until_us);
	if (until_us == 0) {
		hold_back(node, ended_us(node, enrolment, since_us, now_us));
	}
	rlk_stand_ins_update(node->core, now_us);
}

void rlk_guard_recheck(struct rlk_node *node, uint64_t now_us)
{
	plan_recheck(node, now_us);
	if (node->term.group != NULL) {
		rlk_term_check(node, now_us);
	} else if (!node->rechecks && !node->core->closing) {
		node->rechecks = true;
		node->core->ports->recheck(node->core->world, node->index);
	}
}

/* An older born time alone does not prove an admission: old data may have been restored, the clock
 * may have been set back, or a server that was out of memory may not have stored the born time of
 * our login. So the data must still be in the same life as at our login, and born must be a value
 * that an admission since that login would have written. */
static bool was_admitted(const struct rlk_node *node, const struct rlk_recheck *found)
{
	uint64_t logged_in_us = node->up_since_us + node->clock_ahead_us;
	uint64_t admitted_us = rlk_later(found->born_us, RLK_ADMITTED_AGE_US);

	return node->tells_time && found->same_process && found->same_life &&
	       logged_in_us <= admitted_us && admitted_us <= found->node_now_us;
}

bool rlk_guard_rechecked(struct rlk_node *node, const struct rlk_recheck *found)
{
	uint64_t now_us = rlk_now(node->core);

	node->rechecks = false;
	if (!was_admitted(node, found)) {
		return false;
	}
	rlk_trace(node->core, "node %u: was admitted%s", node->index + 1,
		  now_us < node->switch_until_us ? "" : ", and votes");
	node->recheck_us = RLK_NEVER;
	if (rlk_node_guarded(node, now_us)) {
		node->guard_until_us = now_us;
	}
	if (rlk_node_is_young(node, now_us)) {
		node->young_until_us = now_us;
	}
	node->check.expected.born_us = node->kept.born_us = node->kept.started_us = found->born_us;
	hold_back(node, node->erasure.until_us);
	rlk_switch_admitted(node, found->born_us, now_us);
	rlk_stand_ins_update(node->core, now_us);
	return true;
}

/* Returns another node under whose address the same server votes, or NULL. */
static const struct rlk_node *find_duplicate(const struct rlk_node *node)
{
	const struct rlk_core *core = node->core;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *other = &core->nodes[i];
		if (other != node && !other->is_duplicate && rlk_node_is_reachable(other) &&
		    node->run_id[0] != '\0' && strcmp(other->run_id, node->run_id) == 0) {
			return other;
		}
	}
	return NULL;
}

/* In each list that has only this address of the server, replace it by the address that votes. */
static void use_voting_address(struct rlk_lists *lists, const struct rlk_node *node)
{
	uint32_t bit = UINT32_C(1) << node->index, other = UINT32_C(1) << node->same_as;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		if ((lists->nodes[i] & bit) != 0 && (lists->nodes[i] & other) == 0) {
			lists->nodes[i] = (lists->nodes[i] & ~bit) | other;
		}
	}
}

struct rlk_lists rlk_guard_lists(const struct rlk_core *core, const struct rlk_lists *given)
{
	struct rlk_lists lists = *given;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		if (core->nodes[i].is_duplicate && core->nodes[i].state == RLK_UP) {
			use_voting_address(&lists, &core->nodes[i]);
		}
	}
	return lists;
}

static void unbar_former_duplicates(struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];
		if (node->state == RLK_UP && node->is_duplicate && find_duplicate(node) == NULL) {
			node->is_duplicate = node->barred = false;
			node->error = (struct rlk_node_error){0};
		}
	}
	core->lists = rlk_guard_lists(core, &core->given);
}

static void mark_moved(struct rlk_node *node, uint64_t now_us)
{
	node->past_run_id[0] = '\0';
	node->moved_us = node->core->moved_us = now_us;
}

void rlk_guard_withdraw(struct rlk_node *node, uint64_t now_us)
{
	node->run_id[0] = '\0';
	mark_moved(node, now_us);
}

/* Detect that a different server process answers, because the node has restarted or its address
 * leads elsewhere. Only one former server is remembered, so a second change counts as a move. */
static void change_server(struct rlk_node *node, const char *run_id, uint64_t now_us)
{
	if (node->run_id[0] == '\0' || strcmp(node->run_id, run_id) == 0) {
		return;
	}
	if (node->past_run_id[0] != '\0') {
		mark_moved(node, now_us);
	}
	memcpy(node->past_run_id, node->run_id, sizeof node->run_id);
}

/* Returns true if the server with @run_id answers at the address of another node. */
static bool is_elsewhere(const struct rlk_node *node, const char *run_id)
{
	const struct rlk_core *core = node->core;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *other = &core->nodes[i];
		if (other != node && run_id[0] != '\0' && strcmp(run_id, other->run_id) == 0) {
			return true;
		}
	}
	return false;
}

/* Mark the nodes whose former server now answers at another address. */
static void find_moved(struct rlk_core *core, uint64_t now_us)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];
		if (!rlk_node_is_reachable(node) && is_elsewhere(node, node->run_id)) {
			node->run_id[0] = '\0'; /* We no longer know where its address leads. */
			mark_moved(node, now_us);
		} else if (is_elsewhere(node, node->past_run_id)) {
			mark_moved(node, now_us);
		}
	}
}

void rlk_guard_lost(struct rlk_core *core, uint64_t now_us)
{
	find_moved(core, now_us);
	unbar_former_duplicates(core);
	rlk_stand_ins_update(core, now_us);
}

/* Nodes with different keys are different voters, even while one server has the keys of both. */
static void identify(const struct rlk_node *node, const char *run_id, char id[RLK_RUN_ID_MAX])
{
	if (node->term.group != NULL && node->term.group->tags_keys && run_id[0] != '\0') {
		snprintf(id, RLK_RUN_ID_MAX, "%.56s/%u", run_id, node->term.voter + 1U);
	} else {
		snprintf(id, RLK_RUN_ID_MAX, "%s", run_id);
	}
}

bool rlk_guard_is_same_process(const struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	char id[RLK_RUN_ID_MAX];

	identify(node, enrolment->run_id, id);
	return strcmp(id, node->run_id) == 0;
}

void rlk_guard_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			 uint64_t now_us)
{
	const struct rlk_node *other_address;
	char id[RLK_RUN_ID_MAX];

	node->is_duplicate = false;
	node->past_error = node->error;
	node->error = (struct rlk_node_error){0};
	node->barred = rlk_overlap_bars(node, &node->error);
	identify(node, node->barred ? "" : enrolment->run_id, id);
	change_server(node, id, now_us);
	snprintf(node->run_id, sizeof node->run_id, "%s", id);
	find_moved(node->core, now_us);
	other_address = find_duplicate(node);
	if (enrolment->barred != NULL) {
		node->barred = true;
		node->error.code = enrolment->barred_code;
		snprintf(node->error.text, sizeof node->error.text, "%s", enrolment->barred);
	} else if (other_address != NULL) {
		node->barred = node->is_duplicate = true;
		node->same_as = other_address->index;
		node->error.code = REDLOCK_NODE_ERROR_DUPLICATE;
		snprintf(node->error.text, sizeof node->error.text,
			 "same server as node %u of the list", other_address->index + 1);
	}
	unbar_former_duplicates(node->core);
}
