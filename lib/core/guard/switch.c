/* switch.c - an address that passes to a server with other data.
 *
 * The restart guard asks whether a server has kept its data. A standby that takes over an address
 * has kept its own, but it knows nothing of the leases that were granted there. Only a client that
 * has logged in to both servers can tell, so it remembers the *occupant* of each address:
 *
 *   the login finds                                         which is
 *   the same process, or the same data                      a reconnection or a durable restart
 *   the occupant of another address in the list             a detour: the two trade places
 *   a process and data from after the connection was lost   a restart, which guard.c covers
 *   anything else                                           a *switch*
 *
 * After a switch, the client treats the server as if it had lost its data at this login, because
 * other clients may have used the previous one until then. Switching back counts as another switch.
 * Nothing is written to the server, or one client's stale DNS answer would stop all the others.
 *
 * A group has terms instead (term.c), and a server that cannot be identified is not compared. */
#include "switch.h"

#include <string.h>

#include "../core.h"
#include "../validity.h"
#include "guard.h"

/* Test servers start from a file with this born time, which does not reflect their age. */
#define SEEDED_BORN_US 1

static bool is_same(const struct rlk_occupant *known, const struct rlk_enrolment *enrolment)
{
	if (strcmp(known->run_id, enrolment->run_id) == 0) {
		return true;
	}
	return known->origin != 0 && enrolment->origin != 0 ? known->origin == enrolment->origin
							    : known->born_us == enrolment->born_us;
}

static bool leads_to(const struct rlk_node *node, const struct rlk_occupant *occupant)
{
	return node->run_id[0] != '\0' && strcmp(node->run_id, occupant->run_id) == 0;
}

/* Returns true if @other is a plain node, not a group, and is in every list that @node is in. */
static bool covers(const struct rlk_node *other, const struct rlk_node *node)
{
	const uint32_t *lists = node->core->given.nodes;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		if ((lists[i] >> node->index & 1) > (lists[i] >> other->index & 1)) {
			return false;
		}
	}
	return other != node && !other->left && other->term.group == NULL;
}

/* Two nodes may trade servers if that leaves each list with the servers that it had. */
static bool may_trade(const struct rlk_node *a, const struct rlk_node *b)
{
	return covers(a, b) && covers(b, a);
}

static void trade(struct rlk_node *a, struct rlk_node *b)
{
	struct rlk_occupant of_a = a->occupant;

	a->occupant = b->occupant;
	b->occupant = of_a;
}

/* Returns the known occupant that the login has found, or NULL if the server is new to one of the
 * node's lists. */
static struct rlk_occupant *recognize(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	unsigned i;

	if (is_same(&node->occupant, enrolment)) {
		return &node->occupant;
	}
	for (i = 0; i < node->core->node_count; i++) {
		struct rlk_node *other = &node->core->nodes[i];

		if (covers(other, node) && is_same(&other->occupant, enrolment)) {
			if (!may_trade(node, other)) {
				return &other->occupant;
			}
			trade(node, other);
			return &node->occupant;
		}
	}
	return NULL;
}

/* Returns the occupant that a new server replaces, which is never one that another address still
 * leads to. Each trade gives one more node its own server, so the loop ends. */
static struct rlk_occupant *find_replaced(struct rlk_node *node)
{
	unsigned i = 0;

	while (i < node->core->node_count) {
		struct rlk_node *other = &node->core->nodes[i++];

		if (may_trade(node, other) && leads_to(other, &node->occupant) &&
		    !leads_to(other, &other->occupant)) {
			trade(node, other);
			i = 0;
		}
	}
	return &node->occupant;
}

/* Returns a lower bound for the age of the process or of its data, whichever is older. */
static uint64_t age_us(const struct rlk_enrolment *enrolment)
{
	uint64_t data_us = rlk_until(enrolment->node_now_us, enrolment->born_us);

	if (enrolment->born_us == SEEDED_BORN_US) {
		data_us = 0;
	} else if (data_us >= RLK_ADMITTED_AGE_US) {
		data_us -= RLK_ADMITTED_AGE_US;
	}
	return data_us > enrolment->ran_us ? data_us : enrolment->ran_us;
}

/* The absence ends when the login was sent. Its reply may be late, but the age in it is fixed. */
static bool looks_restarted(const struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	uint64_t away_us = rlk_until(enrolment->asked_us, node->lost_us);

	return age_us(enrolment) <= rlk_on_fast_clock_us(away_us, node->core->config.drift_ppm);
}

static void hold_back(struct rlk_node *node, const struct rlk_occupant *occupant, uint64_t now_us)
{
	rlk_raise_to(&node->floor_from_us, occupant->switched_us);
	if (now_us < occupant->until_us) {
		rlk_raise_to(&node->switch_until_us, occupant->until_us);
		rlk_raise_to(&node->guard_until_us, occupant->until_us);
		rlk_raise_to(&node->young_until_us, occupant->until_us);
	}
}

/* Apply the guard after a switch to every node that leads to the new server. That server may also
 * have an address in the other list, and vote for both lists under that address. */
static void apply(struct rlk_core *core, uint64_t now_us)
{
	unsigned i, k;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_occupant *occupant = &core->nodes[i].occupant;

		for (k = 0; k < core->node_count && occupant->switched_us != 0; k++) {
			struct rlk_node *node = &core->nodes[k];

			if (node->state == RLK_UP && node->term.group == NULL &&
			    leads_to(node, occupant)) {
				hold_back(node, occupant, now_us);
			}
		}
	}
}

void rlk_switch_note(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us,
		     uint64_t until_us)
{
	struct rlk_occupant *occupant;

	node->floor_from_us = node->switch_until_us = 0;
	if (node->term.group != NULL || !enrolment->enrolled || node->run_id[0] == '\0') {
		return;
	}
	occupant = recognize(node, enrolment);
	if (occupant == NULL) {
		occupant = find_replaced(node);
		if (occupant->run_id[0] != '\0' && !looks_restarted(node, enrolment)) {
			rlk_trace(node->core, "node %u: has passed to a server with other data",
				  node->index + 1);
			occupant->switched_us = enrolment->node_now_us;
			occupant->until_us = until_us;
		}
	}
	if (occupant->switched_us > enrolment->node_now_us) { /* Its clock was set back. */
		occupant->switched_us = enrolment->node_now_us;
	}
	memcpy(occupant->run_id, node->run_id, sizeof occupant->run_id);
	occupant->origin = enrolment->origin;
	occupant->born_us = enrolment->born_us;
	apply(node->core, now_us);
}

void rlk_switch_admitted(struct rlk_node *node, uint64_t born_us, uint64_t now_us)
{
	if (leads_to(node, &node->occupant)) {
		node->occupant.born_us = born_us;
	}
	apply(node->core, now_us);
}
