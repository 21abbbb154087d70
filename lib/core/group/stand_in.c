/* stand_in.c - a master that one list names by its own address, and the other by its group.
 *
 * That is how clients move from a plain URL to the group's. A server votes under one node only
 * (guard.c), which *stands in* for the other one. This is usually the plain node, so holders keep
 * their leases. It must not be a way around the group's rules: the stand-in gets the guard and the
 * fencing floor of the term, and its answers count only while the master is trusted (term.c).
 *
 * When the two nodes stop sharing a server, the rounds in progress still count one vote for both
 * lists. So the former stand-in has no vote in those rounds (votes.c). */
#include "stand_in.h"

#include "../core.h"
#include "../validity.h"

static const struct rlk_node *find_principal(const struct rlk_node *node)
{
	const struct rlk_core *core = node->core;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *other = &core->nodes[i];

		if (other->is_duplicate && other->state == RLK_UP &&
		    other->same_as == node->index &&
		    (other->term.group == NULL) != (node->term.group == NULL) &&
		    (rlk_lists_nodes(&core->given) >> i & 1) != 0) {
			return other;
		}
	}
	return NULL;
}

static void adopt_term(struct rlk_node *node, const struct rlk_node *voter)
{
	rlk_raise_to(&node->guard_until_us, voter->guard_until_us);
	rlk_raise_to(&node->young_until_us, voter->young_until_us);
	rlk_raise_to(&node->core->last_fence, voter->term.fence_floor);
	node->term.alone_from_us = voter->term.alone_from_us;
}

static void dismiss(struct rlk_node *node, uint64_t now_us)
{
	node->stand_in.until_us = node->core->moved_us = now_us;
	/* A new login gives a plain node its own guard back. */
	if (node->term.group == NULL && node->state == RLK_UP && rlk_node_guarded(node, now_us)) {
		node->look_again_us = now_us;
		rlk_timer_set(&node->core->timers, &node->alarm, now_us);
	}
}

void rlk_stand_ins_update(struct rlk_core *core, uint64_t now_us)
{
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		struct rlk_node *node = &core->nodes[i];
		const struct rlk_node *principal = find_principal(node);

		if (node->stand_in.principal != NULL && node->stand_in.principal != principal) {
			dismiss(node, now_us);
		}
		if (principal != NULL && principal->term.group != NULL) {
			adopt_term(node, principal);
		}
		node->stand_in.principal = principal;
		node->needs_trust = node->term.group != NULL || principal != NULL;
	}
}
