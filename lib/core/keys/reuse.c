/* reuse.c - keep the release of a supplied token from deleting the next lease under that token.
 *
 * A server cannot tell two uses of a token apart, so the client has to keep them in order. Doing so
 * for each node is not enough, because one server can be reached through several: addresses trade
 * places, two lists name it differently, and nodes come and go. A pending release (a debt) under
 * such a token is therefore *addressed* to the server that its node led to, and one rule applies: a
 * server gets either the release or a vote.
 *
 *   - While the release may still arrive there, no node asks that server for a vote. After its
 *     connection has closed, that is for one more TTL, even if the node leaves.
 *   - Otherwise, a vote through another node cancels the release. The key then expires, unless the
 *     next release deletes it.
 *
 * A debt follows its node to another server only until the token is used again, because the rule
 * has not protected that server. */
#include "reuse.h"

#include <string.h>

#include "../core.h"
#include "../kinds/parts.h"
#include "../validity.h"

/* The voters of a group have separate keys. A collision between the digests of two servers errs on
 * the safe side. */
static struct rlk_addressee addressee_of(const struct rlk_node *node)
{
	uint64_t process =
		node->overlap.process != 0 ? node->overlap.process + node->term.voter : node->index;
	uint64_t data = node->overlap.data != 0 ? node->overlap.data + node->term.voter : process;

	return (struct rlk_addressee){(uint32_t)process, (uint32_t)data};
}

bool rlk_reuse_leads_to(const struct rlk_node *node, const struct rlk_claim *debt)
{
	struct rlk_addressee server = addressee_of(node);

	return server.process == debt->to.process || server.data == debt->to.data;
}

static bool is_late(const struct rlk_node *node, const struct rlk_claim *debt)
{
	return debt->late_until_us != 0 && rlk_now(node->core) < debt->late_until_us;
}

bool rlk_reuse_may_arrive(const struct rlk_node *node, const struct rlk_claim *debt)
{
	return (debt->release_sent && node->state == RLK_UP) || is_late(node, debt);
}

void rlk_reuse_owe(const struct rlk_node *node, struct rlk_claim *debt)
{
	struct rlk_attempt *attempt = rlk_attempt_of(node, debt);

	debt->to = addressee_of(node);
	debt->canceled = false;
	if (attempt->at == NULL) {
		RLK_LIST_ADD(node->core->released, attempt);
	}
}

void rlk_reuse_broken(const struct rlk_node *node, struct rlk_claim *debt)
{
	struct rlk_attempt *attempt = rlk_attempt_of(node, debt);

	debt->stray = true;
	debt->dies_us = RLK_NEVER;
	debt->late_until_us =
		rlk_later(rlk_now(node->core),
			  rlk_key_life_us(attempt->longest_ms, node->core->config.drift_ppm));
}

void rlk_reuse_follow(const struct rlk_node *node, struct rlk_claim *debt)
{
	if (!rlk_reuse_leads_to(node, debt) &&
	    (rlk_attempt_of(node, debt)->reused || is_late(node, debt))) {
		debt->canceled = true;
	} else if (!debt->canceled) {
		debt->to = addressee_of(node);
	}
}

static bool share_keys(const struct rlk_attempt *a, const struct rlk_attempt *b)
{
	return a->token_len == b->token_len && memcmp(a->token, b->token, a->token_len) == 0 &&
	       (a->name == b->name || rlk_names_meet(a->name, b->name));
}

/* A node delivers its own release before it votes again. */
static bool is_in_the_way(const struct rlk_attempt *old, const struct rlk_node *node)
{
	const struct rlk_claim *own = &old->claims[node->index];
	unsigned i;

	for (i = 0; i < old->core->node_count; i++) {
		const struct rlk_claim *debt = &old->claims[i];

		if (debt->owed && debt->to.process == addressee_of(node).process &&
		    rlk_reuse_may_arrive(&old->core->nodes[i], debt)) {
			return true;
		}
	}
	return own->owed && (!own->canceled || rlk_reuse_may_arrive(node, own));
}

bool rlk_reuse_excludes(const struct rlk_attempt *attempt, unsigned node)
{
	const struct rlk_attempt *old = attempt->own_token ? attempt->core->released : NULL;

	while (old != NULL &&
	       !(share_keys(old, attempt) && is_in_the_way(old, &attempt->core->nodes[node]))) {
		old = old->next;
	}
	return old != NULL;
}

bool rlk_reuse_begin(const struct rlk_attempt *attempt, unsigned node)
{
	const struct rlk_core *core = attempt->core;
	struct rlk_attempt *old;
	unsigned i;

	if (rlk_reuse_excludes(attempt, node)) {
		return false;
	}
	for (old = core->released; old != NULL; old = old->next) {
		if (!share_keys(old, attempt)) {
			continue;
		}
		old->reused = true;
		for (i = 0; i < core->node_count; i++) {
			old->claims[i].canceled |=
				rlk_reuse_leads_to(&core->nodes[node], &old->claims[i]);
		}
	}
	return true;
}
