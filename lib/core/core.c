/* core.c - the nodes, and what all locks of a client share; where events of nodes enter. */
#include "core.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "attempt.h"
#include "group/overlap.h"
#include "guard/guard.h"
#include "lock.h"
#include "node/node_removal.h"
#include "node/reconnect.h"
#include "round.h"
#include "wait/node_queue.h"

/* ---- Events of nodes ------------------------------------------------------------------------- */

/* Subscribe at all nodes: one that was barred as a second address of a server may vote now. See
 * guard.c. */
static void subscribe(struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		rlk_node_subscribe(&core->nodes[i]);
	}
}

void rlk_node_up(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	uint64_t now_us = rlk_now(node->core);

	rlk_overlap_note(node, enrolment);
	rlk_core_drop_overlaps(node->core);
	rlk_node_connected(node, enrolment, now_us);
	rlk_check_begin(node, enrolment);
	rlk_notices_up(node);
	rlk_debts_up(node, now_us);
	rlk_node_send_waiting(node, now_us);
	subscribe(node->core);
	rlk_reconnect_succeeded(node->core, now_us);
	rlk_node_rearm(node);
}

void rlk_node_down(struct rlk_node *node, const struct rlk_node_error *why)
{
	rlk_debts_broken(node);
	rlk_node_lost(node, why);
	if (node->fresh) { /* Else it has not worked lately. */
		rlk_reconnect_if_needed(node->core);
	}
	rlk_reconnect_failed(node->core);
	subscribe(node->core);
}

void rlk_node_exchanged(struct rlk_node *node, uint64_t node_now_us, bool is_stored)
{
	uint64_t now_us = rlk_now(node->core);
	uint64_t asked_us = rlk_notices_answered(node, is_stored, now_us);

	if (node_now_us != 0) {
		node->kept.now_us = node_now_us;
		node->kept.read_us = now_us;
	}
	if (node_now_us != 0 && asked_us != 0) {
		rlk_node_correct_queue_clock(node, asked_us, node_now_us);
	}
	rlk_locks_decide(node->core);
}

static void on_patience(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_core *core = RLK_CONTAINER_OF(timer, struct rlk_core, notices.patience);

	(void)now_us;
	rlk_notices_give_up(core);
	rlk_locks_decide(core);
}

void rlk_core_drop_overlaps(struct rlk_core *core)
{
	struct rlk_node_error why;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];

		if (node->overlap.part_of != 0 || !rlk_overlap_bars(node, &why)) {
			continue;
		}
		rlk_guard_withdraw(node, rlk_now(core));
		if (node->state == RLK_UP) {
			core->ports->disconnect(core->world, i);
			rlk_node_down(node, &why);
		}
	}
}

static void on_node_alarm(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_node *node = RLK_CONTAINER_OF(timer, struct rlk_node, alarm);
	bool could_vote = rlk_node_may_vote(node, now_us);
	const struct rlk_node_error *why;

	rlk_node_expire(node, now_us);
	if (could_vote && !rlk_node_may_vote(node, now_us)) {
		rlk_reconnect_failed(node->core);
	}
	why = rlk_node_why_log_in_anew(node, now_us);
	if (why != NULL) {
		node->core->ports->disconnect(node->core->world, node->index);
		rlk_node_down(node, why);
	}
	if (node->sweep_us <= now_us) {
		rlk_debts_sweep(node, now_us);
	}
	if (node->reconnect_us <= now_us) {
		rlk_node_connect(node);
	}
	if (rlk_node_remove_if_due(node, now_us)) {
		subscribe(node->core);
		return;
	}
	if (node->recheck_us <= now_us) {
		rlk_guard_recheck(node, now_us);
	}
	if (node->listen_us <= now_us) {
		node->listen_us = RLK_NEVER;
		rlk_node_subscribe(node);
	}
	if (node->joins_when_trusted && rlk_node_may_notify(node, now_us)) {
		rlk_node_subscribed(node);
	}
	if (node->join_us <= now_us) {
		rlk_node_join_again(node, now_us);
	}
	rlk_node_rearm(node);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void init_node(struct rlk_core *core, unsigned index)
{
	rlk_node_init(&core->nodes[index], core, index);
	core->nodes[index].alarm.fire = on_node_alarm;
}

void rlk_core_init(struct rlk_core *core, const struct rlk_ports *ports, void *world,
		   const struct rlk_config *config, struct rlk_node *nodes, unsigned node_count,
		   uint64_t seed)
{
	unsigned i;

	assert(seed != 0);
	memset(core, 0, sizeof *core);
	core->ports = ports;
	core->world = world;
	core->config = *config;
	core->nodes = nodes;
	core->node_count = core->room = node_count;
	rlk_lists_set(&core->lists, 0, (uint32_t)((UINT64_C(1) << node_count) - 1));
	core->given = core->lists;
	core->ready_us = core->flushes.asked_us = RLK_NEVER;
	core->random = seed;
	core->names_seed = rlk_random(&core->random);
	snprintf(core->caller, sizeof core->caller, "%012" PRIx64, rlk_random(&core->random) >> 16);
	rlk_locks_init(core);
	rlk_notices_init(core);
	core->notices.patience.fire = on_patience;
	rlk_pool_init(core);
	for (i = 0; i < node_count; i++) {
		init_node(core, i);
	}
}

void rlk_core_set_lists(struct rlk_core *core, unsigned room, const struct rlk_lists *lists)
{
	core->room = room;
	core->given = core->lists = *lists;
}

unsigned rlk_core_find_place(const struct rlk_core *core, unsigned from)
{
	unsigned i = from;

	while (i < core->node_count && !core->nodes[i].left) {
		i++;
	}
	return i < core->room ? i : RLK_NODES_MAX;
}

static void start_node(struct rlk_core *core, unsigned index)
{
	if (core->ports->prepare != NULL) {
		core->ports->prepare(core->world, index);
	}
	rlk_node_connect(&core->nodes[index]);
}

void rlk_core_add_node(struct rlk_core *core, unsigned index)
{
	struct rlk_node *node = &core->nodes[index];

	if (index == core->node_count) {
		init_node(core, core->node_count++);
	} else { /* The last releases of the node that has left may still arrive. */
		struct rlk_claim *debts = node->debts;
		unsigned debt_count = node->debt_count;

		rlk_timer_stop(&core->timers, &node->alarm);
		init_node(core, index);
		node->debts = debts;
		node->debt_count = debt_count;
	}
	start_node(core, index);
}

void rlk_core_start(struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		start_node(core, i);
	}
}

void rlk_core_stop(struct rlk_core *core)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		rlk_node_stop(&core->nodes[i]);
		rlk_debts_forget(&core->nodes[i]);
	}
	rlk_timer_stop(&core->timers, &core->search);
	rlk_notices_stop(core);
	rlk_pool_stop(core);
}

void rlk_core_fini(struct rlk_core *core)
{
	assert(core->locks == NULL);
	rlk_pool_free(core);
	rlk_names_free(core);
}

unsigned rlk_core_owed(const struct rlk_core *core)
{
	unsigned i, owed = rlk_notices_are_owed(core);

	for (i = 0; i < core->node_count; i++) {
		if (core->nodes[i].state != RLK_DOWN) {
			owed += rlk_debts_unanswered(&core->nodes[i]);
		}
	}
	return owed;
}
