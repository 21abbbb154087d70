/* strangers.c - distinguishes the witnesses of the client's group from those of other groups.
 *
 * An address in the URL may pass to a server of another group with the same credentials. Such a
 * *stranger* is not counted, and the witnesses that it names are not asked.
 *
 *   A new client      takes the group to which most of the URL's addresses lead.
 *   A running client  stays with its group. However, it confirms no master unless that group has
 *                     more of those addresses than strangers do, since new clients may differ.
 *                     Once its whole group is gone, it chooses again, and waits out a guard. */
#include "strangers.h"

#include "../core.h"
#include "../validity.h"

static bool includes(const struct rlk_roster *roster, uint64_t id)
{
	unsigned i = 0;

	while (i < roster->count && roster->ids[i] != id) {
		i++;
	}
	return i < roster->count;
}

/* A server can move to another Cluster with its ID, so there the epoch must match too. */
static bool share_a_master(const struct rlk_roster *a, const struct rlk_roster *b)
{
	return a->master.server.address.port != 0 &&
	       (rlk_master_same(&a->master, &b->master) ||
		(a->master.process != 0 && a->master.process == b->master.process));
}

/* One common member proves nothing. It may have changed groups, and Sentinels introduce themselves
 * to whichever Sentinel takes over the address of a former one. */
static bool is_same_group(const struct rlk_roster *a, const struct rlk_roster *b)
{
	unsigned i, common = 0;

	if (share_a_master(a, b)) {
		return true;
	}
	for (i = 0; i < a->count; i++) {
		common += includes(b, a->ids[i]);
	}
	return common >= rlk_quorum(a->count < b->count ? a->count : b->count);
}

void rlk_strangers_mark(const struct rlk_witnesses *all, struct rlk_witness *witness)
{
	witness->stranger = witness->roster.count > 0 && all->own.count > 0 &&
			    !is_same_group(&witness->roster, &all->own);
}

void rlk_strangers_settle(struct rlk_witnesses *all, const struct rlk_master *first)
{
	unsigned i;

	all->settled = true;
	all->own.master = *first;
	all->own.count = 0;
	for (i = 0; i < all->count; i++) {
		if (all->at[i]->said.total != 0 && !all->at[i]->stranger) {
			rlk_roster_add(&all->own, all->at[i]->roster.ids[0]);
		}
	}
}

/* ---- Which group does the URL stand for? ----------------------------------------------------- */

/* A dead address does not count. An unresponsive one keeps its last answer, because it may only be
 * cut off. */
static bool counts_for_url(const struct rlk_witness *witness)
{
	return witness->listed && rlk_witness_has_group(witness) &&
	       witness->error.code != REDLOCK_NODE_ERROR_REFUSED &&
	       witness->error.code != REDLOCK_NODE_ERROR_RESOLVE;
}

/* An address has half of the connect timeout for its first answer. The rest is for the login. */
static bool is_awaited(const struct rlk_witnesses *all, const struct rlk_witness *witness,
		       uint64_t now_us)
{
	return witness->listed && witness->answer == 0 && witness->failures == 0 &&
	       rlk_until(witness->deadline_us, now_us) >
		       rlk_us(all->core->config.connect_timeout_ms) / 2;
}

/* Fills in @group from the URL's addresses that are in the same group as @first. Returns true if
 * they are a majority of the addresses, regardless of the outstanding answers. */
static bool gather(const struct rlk_witnesses *all, const struct rlk_witness *first,
		   struct rlk_roster *group, uint64_t now_us)
{
	unsigned i, addresses = 0, alike = 0;

	*group = (struct rlk_roster){.master = first->roster.master};
	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		addresses += counts_for_url(witness) || is_awaited(all, witness, now_us);
		if (!counts_for_url(witness) || !is_same_group(&witness->roster, &first->roster)) {
			continue;
		}
		alike++;
		if (!includes(group, witness->roster.ids[0])) {
			rlk_roster_add(group, witness->roster.ids[0]);
		}
		if (!share_a_master(&witness->roster, group)) {
			group->master = (struct rlk_master){0};
		}
	}
	return alike >= rlk_quorum(addresses);
}

/* Returns a witness of the group that has most of the addresses, and describes it in @group. If
 * there is none, it returns NULL, and describes the first group in the URL. */
static const struct rlk_witness *choose(const struct rlk_witnesses *all, struct rlk_roster *group,
					uint64_t now_us)
{
	unsigned i;

	for (i = all->count; i-- > 0;) {
		if (counts_for_url(all->at[i]) && gather(all, all->at[i], group, now_us)) {
			return all->at[i];
		}
	}
	return NULL;
}

static bool is_outnumbered(const struct rlk_witnesses *all)
{
	unsigned i, own = 0, strangers = 0;

	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		own += !witness->stranger && witness->listed && rlk_witness_has_group(witness);
		strangers += witness->stranger && counts_for_url(witness);
	}
	return strangers > 0 && strangers >= own;
}

/* Returns true if the witness may still be a live member of the client's group. A first failure may
 * only mean that an idle connection was closed. */
static bool may_be_live_member(const struct rlk_witnesses *all, const struct rlk_witness *witness)
{
	return !witness->stranger && witness->failures <= 1 &&
	       !rlk_witness_is_alias(all, witness) &&
	       (rlk_witness_has_group(witness) || (!witness->listed && witness->answer == 0));
}

static bool was_replaced(const struct rlk_witnesses *all, uint64_t now_us)
{
	const struct rlk_witness *chosen;
	struct rlk_roster group;
	unsigned i;

	for (i = 0; i < all->count; i++) {
		if (may_be_live_member(all, all->at[i])) {
			return false;
		}
	}
	chosen = choose(all, &group, now_us);
	return chosen != NULL && chosen->stranger;
}

void rlk_strangers_review(struct rlk_witnesses *all, uint64_t now_us)
{
	unsigned i;

	if (all->settled ? was_replaced(all, now_us) : all->changed_us != 0) {
		all->settled = false;
		all->changed_us = now_us;
	}
	if (!all->settled) {
		all->disputed = choose(all, &all->own, now_us) == NULL && all->own.count > 0;
		all->reported = all->fewest; /* The old total may be another group's. */
	}
	for (i = 0; i < all->count; i++) {
		rlk_strangers_mark(all, all->at[i]);
	}
	if (all->settled) {
		all->disputed = is_outnumbered(all);
	}
}

/* ---- Naming the stranger --------------------------------------------------------------------- */

const struct rlk_witness *rlk_strangers_culprit(const struct rlk_witnesses *all)
{
	const struct rlk_witness *stranger = NULL;
	unsigned i;

	for (i = 0; i < all->count && stranger == NULL; i++) {
		if (all->at[i]->stranger && all->at[i]->failures == 0 &&
		    rlk_witness_has_group(all->at[i])) {
			stranger = all->at[i];
		}
	}
	/* The client may have learned of it from an earlier entry that is known to both groups. */
	for (i = 0; stranger != NULL && !stranger->listed && all->at[i] != stranger; i++) {
		if (rlk_witness_answers(all->at[i]) &&
		    share_a_master(&all->at[i]->roster, &stranger->roster)) {
			return all->at[i];
		}
	}
	return stranger;
}
