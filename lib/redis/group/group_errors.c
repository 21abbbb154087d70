/* group_errors.c - describes what is wrong with the witnesses or the master of a group. */
#include "group_errors.h"

#include <string.h>

#include "../../text/digest.h"
#include "../link.h"
#include "../phrases.h"
#include "witness.h"

/* A node's error is short, and a long host name must not crowd out the cause. */
#define ADDRESS_SHOWN_MAX 48

static bool is_sentinel(const struct rlk_group *group)
{
	return ((const struct rlk_group_link *)group)->url.group == RLK_URL_SENTINEL;
}

static const char *witnesses_of(const struct rlk_group *group)
{
	return is_sentinel(group) ? "Sentinels" : "Cluster servers";
}

/* Is this how a server fails that is down or gone, and not one that is misconfigured? */
static bool is_absence(enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_REFUSED || code == REDLOCK_NODE_ERROR_NO_ROUTE ||
	       code == REDLOCK_NODE_ERROR_NO_ANSWER || code == REDLOCK_NODE_ERROR_RESOLVE ||
	       code == REDLOCK_NODE_ERROR_OTHER;
}

/* The failed witness whose error says most, or NULL. */
static const struct rlk_witness *find_failed(const struct rlk_witnesses *all)
{
	const struct rlk_witness *found = NULL;
	unsigned i;

	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		if (witness->failures > 0 && !rlk_witness_is_alias(all, witness) &&
		    (found == NULL ||
		     (is_absence(found->error.code) && !is_absence(witness->error.code)))) {
			found = witness;
		}
	}
	return found;
}

static void add_cause(struct rlk_node_error *why, enum redlock_node_error code,
		      const struct rlk_witness *witness)
{
	const struct rlk_node_error head = *why;
	char address[RLK_SHOWN_ADDRESS_MAX];

	rlk_address_show(address, witness->member.address.host, witness->member.address.port);
	rlk_node_error_set(why, code, "%s; %.*s%s: %s", head.text, ADDRESS_SHOWN_MAX, address,
			   strlen(address) > ADDRESS_SHOWN_MAX ? "..." : "", witness->error.text);
}

void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why)
{
	const struct rlk_witnesses *all = &group->witnesses;
	const struct rlk_witness *failed = find_failed(all);
	uint64_t now_us = rlk_now(group->cluster);
	struct rlk_tally tally = rlk_witnesses_tally(all, voter, now_us);

	if (all->total > RLK_GROUP_MAX) {
		rlk_node_error_set(why, REDLOCK_NODE_ERROR_GROUP_SIZE,
				   "there are %u %s, and " RLK_PHRASE_GROUP_SIZE " %d", all->total,
				   witnesses_of(group), RLK_GROUP_MAX);
	} else if (tally.trusted_until_us != 0 &&
		   rlk_master_has_moved_on(all, tally.master, voter, now_us)) {
		rlk_node_error_set(why, REDLOCK_NODE_ERROR_UNCONFIRMED,
				   "the master " RLK_PHRASE_UNCONFIRMED
				   " %u of %u %s, but reports a later epoch itself",
				   tally.agree, all->total, witnesses_of(group));
	} else if (failed != NULL && (all->answers == 0 || !is_absence(failed->error.code))) {
		/* The advice for that witness is the one that helps. */
		rlk_node_error_set(why, failed->error.code, "cannot ask %s %s",
				   all->answers == 0 ? "the" : "enough", witnesses_of(group));
		add_cause(why, failed->error.code, failed);
	} else {
		rlk_node_error_set(
			why, REDLOCK_NODE_ERROR_UNCONFIRMED,
			"the master " RLK_PHRASE_UNCONFIRMED " %u of %u %s, but needs %u",
			tally.agree, all->total, witnesses_of(group), rlk_witnesses_needed(all));
		if (failed != NULL) {
			add_cause(why, why->code, failed);
		}
	}
}

void rlk_group_name_master(const struct rlk_url *url, struct rlk_node_error *why)
{
	const struct rlk_node_error cause = *why;
	char address[RLK_SHOWN_ADDRESS_MAX];

	if (url->group == RLK_URL_SERVER || cause.code == REDLOCK_NODE_ERROR_OTHER ||
	    !is_absence(cause.code)) {
		return;
	}
	rlk_address_show(address, url->host, url->port);
	rlk_node_error_set(why, cause.code, "its master %.*s%s: %s", ADDRESS_SHOWN_MAX, address,
			   strlen(address) > ADDRESS_SHOWN_MAX ? "..." : "", cause.text);
}

void rlk_group_warn(const struct rlk_group *group, unsigned missing)
{
	const struct rlk_group_link *link = (const struct rlk_group_link *)group;
	const char *address = link->url.address;
	unsigned total = group->witnesses.total;

	rlk_warn(link->all, REDLOCK_WARNING_WITNESSES,
		 rlk_digest(address, strlen(address)) + missing, address,
		 "%s: %u of %u %s %s not answer, and the group cannot vote with fewer than %u. "
		 "Next: find them with 'redlock status', and restart them or remove them with %s; "
		 "see docs/deployments.md",
		 address, missing, total, witnesses_of(group), missing == 1 ? "does" : "do",
		 rlk_witnesses_needed(&group->witnesses),
		 is_sentinel(group) ? "SENTINEL RESET" : "CLUSTER FORGET");
}
