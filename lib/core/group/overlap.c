/* overlap.c - a group has one vote in a list, even if the list names it twice or names a member.
 *
 * For two addresses of one server, guard.c lets either one vote, and only while both lead there.
 * That is not enough for a group: after a failover, the two nodes may lead to the old master and
 * the new one. So the group, or the first of two, always keeps the vote. The other node stays
 * barred for as long as they are in one list. */
#include "overlap.h"

#include <stdio.h>
#include <string.h>

#include "../base/hash.h"
#include "group.h"

static uint64_t digest(const char *text, unsigned number)
{
	return text == NULL || text[0] == '\0'
		       ? 0
		       : rlk_hash((uint64_t)number << 8, text, strlen(text));
}

static bool share_a_list(const struct rlk_node *a, const struct rlk_node *b)
{
	const uint32_t *lists = a->core->given.nodes;
	uint32_t both = UINT32_C(1) << a->index | UINT32_C(1) << b->index;

	return (lists[0] & both) == both || (lists[1] & both) == both;
}

/* Two lists may name one server in different ways. Such *twins* take turns to vote as their
 * connections break, so one may have to release a key that the other has set. */
static void find_twins(struct rlk_node *node)
{
	unsigned i;

	for (i = 0; i < node->core->node_count && node->overlap.process != 0; i++) {
		struct rlk_node *other = &node->core->nodes[i];

		if (other != node && !other->left &&
		    other->overlap.process == node->overlap.process &&
		    other->term.voter == node->term.voter && !share_a_list(node, other)) {
			node->overlap.twins |= UINT32_C(1) << i;
			other->overlap.twins |= UINT32_C(1) << node->index;
		}
	}
}

void rlk_overlap_note(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	node->overlap.process = digest(enrolment->run_id, 1);
	node->overlap.data = enrolment->origin != 0 ? enrolment->origin : enrolment->born_us;
	node->overlap.address = digest(enrolment->ip, enrolment->port);
	find_twins(node);
}

void rlk_overlap_forget(const struct rlk_node *node)
{
	unsigned i;

	for (i = 0; i < node->core->node_count; i++) {
		node->core->nodes[i].overlap.twins &= ~(UINT32_C(1) << node->index);
	}
}

/* Until a new client has chosen its group, it does not know who the strangers are. */
static bool is_own(const struct rlk_witnesses *all, const struct rlk_witness *witness)
{
	return !witness->stranger && (all->settled || (!all->disputed && witness->answer != 0));
}

static bool has_answered(const struct rlk_group *group, const char *id)
{
	unsigned i;

	for (i = 0; i < group->witnesses.count && id[0] != '\0'; i++) {
		if (strcmp(group->witnesses.at[i]->said.id, id) == 0 &&
		    is_own(&group->witnesses, group->witnesses.at[i])) {
			return true;
		}
	}
	return false;
}

/* Returns true if @node is one of the group's witnesses, or asks one for the same master. */
static bool shares_a_witness(const struct rlk_group *group, const struct rlk_node *node)
{
	const struct rlk_group *other = node->term.group;
	unsigned i;

	for (i = 0; i < group->witnesses.count; i++) {
		const struct rlk_member *member = &group->witnesses.at[i]->member;

		if (!is_own(&group->witnesses, group->witnesses.at[i])) {
			continue;
		}
		if (other != NULL ? other->name == group->name && has_answered(other, member->id)
				  : node->overlap.address ==
					    digest(member->address.host, member->address.port)) {
			return true;
		}
	}
	return false;
}

static bool is_part_of(const struct rlk_node *node, const struct rlk_node *voter)
{
	if (voter->term.group == NULL || voter->term.group == node->term.group ||
	    (node->term.group != NULL && node->index < voter->index) ||
	    !share_a_list(node, voter)) {
		return false;
	}
	return node->overlap.part_of == voter->index + 1 ||
	       (node->overlap.process != 0 && node->overlap.process == voter->overlap.process) ||
	       shares_a_witness(voter->term.group, node);
}

bool rlk_overlap_bars(struct rlk_node *node, struct rlk_node_error *why)
{
	const struct rlk_core *core = node->core;
	unsigned i = 0;

	while (i < core->node_count && !is_part_of(node, &core->nodes[i])) {
		i++;
	}
	node->overlap.part_of = i < core->node_count ? i + 1 : 0;
	if (node->overlap.part_of == 0) {
		return false;
	}
	why->code = REDLOCK_NODE_ERROR_DUPLICATE;
	snprintf(why->text, sizeof why->text, "same server group as node %u of the list", i + 1);
	return true;
}
