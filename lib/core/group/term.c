/* term.c - an answer of a group's master counts only if it is read while that master is trusted.
 *
 * Trust lapses on a healthy group too, in a client that was idle or whose loop was blocked. A
 * request is then sent as usual, the witnesses are asked at the same time, and the answer is
 * *deferred* until they have confirmed the master. That is as safe as an answer that the network
 * has delayed for so long. If they do not confirm it, group.c drops the connection.
 *
 * The master must also vouch for itself in the same way. It can be made a replica and a master
 * again without the witnesses' knowledge, and keep its connections but not its locks. */
#include "term.h"

#include <string.h>

#include "../validity.h"
#include "group.h"

void rlk_term_wake(struct rlk_group *group)
{
	uint64_t now_us = rlk_now(group->core);

	if (!group->tick.armed || group->tick.at_us > now_us) {
		rlk_timer_set(&group->core->timers, &group->tick, now_us);
	}
}

void rlk_term_use(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_group *group = node->term.group;

	if (now_us >= group->idle_from_us ||
	    (now_us >= rlk_term_counts_until_us(&node->term) && node->term.confirm_by_us == 0)) {
		rlk_term_wake(group);
	}
	group->idle_from_us = now_us + RLK_GROUP_IDLE_US;
}

void rlk_term_await(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_term *term = &node->term;

	if (term->confirm_by_us == 0) {
		term->confirm_by_us =
			rlk_later(now_us, rlk_us(node->core->config.connect_timeout_ms));
		term->patient_until_us = RLK_NEVER;
	}
}

void rlk_term_check(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_term *term = &node->term;

	if (node->state == RLK_UP && !term->checking && term->checked_until_us != RLK_NEVER) {
		term->checking = true;
		term->check_us = now_us;
		node->core->ports->recheck(node->core->world, node->index);
	}
}

void rlk_term_checked(struct rlk_node *node, bool is_unchanged)
{
	struct rlk_term *term = &node->term;
	uint64_t until_us =
		rlk_valid_until_us(term->check_us, RLK_TRUST_MS, node->core->config.drift_ppm);

	term->checking = false;
	term->outdated |= !is_unchanged;
	term->checked_until_us = term->outdated ? 0 : until_us;
	rlk_term_wake(term->group);
}

static void defer(struct rlk_node *node, struct rlk_request *request,
		  const struct rlk_answer *answer)
{
	struct rlk_term *term = &node->term;
	size_t len = answer->text != NULL ? answer->text_len : 0;
	struct rlk_deferred *copy =
		node->core->ports->alloc(node->core->world, sizeof *copy + len + 1);

	if (copy == NULL) {
		term->overflowed = true;
		return;
	}
	copy->request = request;
	copy->answer = *answer;
	if (answer->text != NULL) {
		copy->answer.text = memcpy(copy->text, answer->text, len);
	}
	if (term->deferred != NULL) {
		term->last_deferred->next = copy;
	} else {
		term->deferred = copy;
	}
	term->last_deferred = copy;
}

/* The group does not manage the connection of a stand-in, so its answers cannot wait. */
static const struct rlk_answer *screen_stand_in(const struct rlk_node *voter,
						const struct rlk_answer *answer, uint64_t came_us)
{
	static const char text[] = "its group has not confirmed this master lately";
	static const struct rlk_answer unconfirmed = {
		.kind = RLK_ERROR,
		.remaining_ms = -1,
		.code = REDLOCK_NODE_ERROR_OTHER,
		.text = text,
		.text_len = sizeof text - 1,
	};

	return came_us < rlk_term_counts_until_us(&voter->term) ? answer : &unconfirmed;
}

const struct rlk_answer *rlk_term_screen(struct rlk_node *node, struct rlk_request *request,
					 const struct rlk_answer *answer, uint64_t came_us)
{
	struct rlk_term *term = &node->term;

	if (term->group == NULL) {
		return screen_stand_in(node->stand_in.principal, answer, came_us);
	}
	if (answer->kind == RLK_ERROR && !term->group->doubts) {
		term->group->doubts = true; /* The slot may be moving. */
		rlk_term_wake(term->group);
	}
	/* The time of the answer counts, because a command may run long after it was sent. */
	if (came_us < rlk_term_counts_until_us(term) && term->deferred == NULL &&
	    !term->overflowed) {
		return answer;
	}
	defer(node, request, answer);
	rlk_term_await(node, came_us); /* The node's alarm may fire before the group's. */
	rlk_term_wake(term->group);
	return NULL;
}

void rlk_term_lost(struct rlk_node *node)
{
	struct rlk_term *term = &node->term;
	struct rlk_deferred *copy;

	while ((copy = term->deferred) != NULL) {
		term->deferred = copy->next;
		node->core->ports->free(node->core->world, copy);
	}
	term->seeking = term->overflowed = term->checking = term->outdated = false;
	term->process = term->checked_until_us = 0;
}

void rlk_term_stop(struct rlk_node *node)
{
	struct rlk_group *group = node->term.group;

	if (group != NULL) {
		rlk_term_lost(node);
		group->voters[node->term.voter] = NULL;
		node->term = (struct rlk_term){0};
		rlk_term_wake(group);
	}
}
