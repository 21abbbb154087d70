/* group_errors.c - describes what is wrong with the witnesses or the master of a group. */
#include "group_errors.h"

#include <string.h>

#include "../../text/append.h"
#include "../../text/digest.h"
#include "../../text/next_step.h"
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

/* ---- Addresses ------------------------------------------------------------------------------- */

static bool is_unreached(enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_REFUSED || code == REDLOCK_NODE_ERROR_NO_ROUTE ||
	       code == REDLOCK_NODE_ERROR_NO_ANSWER || code == REDLOCK_NODE_ERROR_RESOLVE;
}

/* Might another host or port help? The next steps for these codes assume that the URL has the
 * address, so they are wrong for one that the group has announced. */
static bool is_about_address(enum redlock_node_error code)
{
	return is_unreached(code) || code == REDLOCK_NODE_ERROR_NO_TLS ||
	       code == REDLOCK_NODE_ERROR_CERT_NAME || code == REDLOCK_NODE_ERROR_NOT_WITNESS ||
	       code == REDLOCK_NODE_ERROR_REPLICA || code == REDLOCK_NODE_ERROR_READONLY;
}

static void add_cause(struct rlk_node_error *why, const char *host, unsigned port,
		      const char *cause)
{
	char address[RLK_SHOWN_ADDRESS_MAX];

	rlk_address_show(address, host, port);
	rlk_append(why->text, sizeof why->text, " %s%.*s%s: %s",
		   why->code == REDLOCK_NODE_ERROR_ANNOUNCED ? RLK_PHRASE_ANNOUNCED " " : "",
		   ADDRESS_SHOWN_MAX, address, strlen(address) > ADDRESS_SHOWN_MAX ? "..." : "",
		   cause);
}

void rlk_group_name_master(const struct rlk_url *url, struct rlk_node_error *why)
{
	const struct rlk_node_error cause = *why;

	if (url->group != RLK_URL_SERVER && is_about_address(cause.code)) {
		rlk_node_error_set(why, REDLOCK_NODE_ERROR_ANNOUNCED, "its master");
		add_cause(why, url->host, url->port, cause.text);
	}
}

/* ---- Why there is no master ------------------------------------------------------------------ */

/* Does it fail like a server that is down or gone, and not like one that is misconfigured? */
static bool is_absent(const struct rlk_witness *witness)
{
	enum redlock_node_error code = witness->error.code;

	return is_unreached(code) || code == REDLOCK_NODE_ERROR_OTHER ||
	       (witness->member.down && is_about_address(code));
}

/* The failed witness whose error says most, or NULL. */
static const struct rlk_witness *find_failed(const struct rlk_witnesses *all)
{
	const struct rlk_witness *found = NULL;
	unsigned i;

	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		if (witness->failures > 0 && !rlk_witness_is_alias(all, witness) &&
		    (found == NULL || (is_absent(found) && !is_absent(witness)))) {
			found = witness;
		}
	}
	return found;
}

static void add_witness(struct rlk_node_error *why, const struct rlk_witness *failed)
{
	if (!failed->listed && !failed->member.down && is_about_address(failed->error.code)) {
		why->code = REDLOCK_NODE_ERROR_ANNOUNCED;
	}
	rlk_append(why->text, sizeof why->text, ";");
	add_cause(why, failed->member.address.host, failed->member.address.port,
		  failed->error.text);
}

/* The witnesses that answer, but do not name a given master. */
struct dissent {
	unsigned other; /* They name another one, or another epoch. */
	unsigned none;	/* They know no owner of the slot. */
};

static struct dissent count_dissent(const struct rlk_witnesses *all, unsigned voter,
				    const struct rlk_master *master)
{
	struct dissent dissent = {0};
	unsigned i;

	for (i = 0; i < all->count; i++) {
		const struct rlk_master *named = &all->at[i]->said.masters[voter];

		if (!rlk_witness_answers(all->at[i]) || all->at[i]->stranger) {
			continue;
		}
		if (named->server.id[0] == '\0' && named->server.address.port == 0) {
			dissent.none++;
		} else if (master != NULL && !rlk_master_same(named, master)) {
			dissent.other++;
		}
	}
	return dissent;
}

void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why)
{
	const struct rlk_witnesses *all = &group->witnesses;
	const struct rlk_witness *failed = find_failed(all);
	uint64_t now_us = rlk_now(group->cluster);
	struct rlk_tally tally = rlk_witnesses_tally(all, voter, now_us);
	struct dissent dissent = count_dissent(all, voter, tally.master);
	unsigned needed = rlk_witnesses_needed(all);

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
	} else if (dissent.none + needed > all->total) {
		rlk_node_error_set(why, REDLOCK_NODE_ERROR_SLOT,
				   RLK_PHRASE_SLOT
				   ": slot %u has no owner according to %u of %u %s",
				   ((const struct rlk_group_link *)group)->view.slots[voter],
				   dissent.none, all->total, witnesses_of(group));
	} else if (failed != NULL && (all->answers == 0 || !is_absent(failed))) {
		/* The advice for that witness is the one that helps. */
		rlk_node_error_set(why, failed->error.code, "cannot ask %s %s",
				   all->answers == 0 ? "the" : "enough", witnesses_of(group));
		add_witness(why, failed);
	} else {
		rlk_node_error_set(why, REDLOCK_NODE_ERROR_UNCONFIRMED,
				   "the master " RLK_PHRASE_UNCONFIRMED
				   " %u of %u %s, but needs %u",
				   tally.agree, all->total, witnesses_of(group), needed);
		if (dissent.other > 0) {
			rlk_append(why->text, sizeof why->text, "; %u %s another master or epoch",
				   dissent.other, dissent.other == 1 ? "names" : "name");
		} else if (failed != NULL) {
			add_witness(why, failed);
		}
	}
}

/* ---- Missing witnesses ----------------------------------------------------------------------- */

static bool answers_as(const struct rlk_witnesses *all, const char *id)
{
	unsigned i;

	for (i = 0; i < all->count; i++) {
		if (rlk_witness_answers(all->at[i]) && strcmp(all->at[i]->said.id, id) == 0) {
			return true;
		}
	}
	return false;
}

static struct rlk_missing reported_by(const struct rlk_witnesses *all,
				      const struct rlk_testimony *said)
{
	struct rlk_missing found = {.down = said->down};
	unsigned i;

	for (i = 0; i < said->down && i < RLK_DOWN_IDS_MAX; i++) {
		if (answers_as(all, said->down_ids[i])) {
			found.down--;
		} else {
			rlk_append(found.down_ids, sizeof found.down_ids, "%s%s",
				   found.down_ids[0] != '\0' ? " " : "", said->down_ids[i]);
		}
	}
	return found;
}

/* A dead witness counts for as long as any other remembers it, so the longest report is used. A
 * stranger may be at the address of a former member, and has a warning of its own. */
struct rlk_missing rlk_group_find_missing(const struct rlk_witnesses *all)
{
	struct rlk_missing most = {0}, found;
	unsigned i, answering = 0;

	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		answering += rlk_witness_answers(witness);
		if (rlk_witness_answers(witness) && !witness->stranger &&
		    witness->said.down > most.down) {
			found = reported_by(all, &witness->said);
			most = found.down > most.down ? found : most;
		}
	}
	most.count = all->total > answering + most.down ? all->total - answering : most.down;
	return most;
}

/* The warning is repeated when the advice changes. */
void rlk_group_warn(const struct rlk_group *group, unsigned missing)
{
	const struct rlk_group_link *link = (const struct rlk_group_link *)group;
	const struct rlk_witnesses *all = &group->witnesses;
	const char *address = link->url.address;
	struct rlk_missing found = rlk_group_find_missing(all);
	char step[RLK_MISSING_STEP_MAX];

	missing = found.count < missing ? found.count : missing;
	if (missing == 0) {
		return;
	}
	rlk_next_step_for_missing(step, is_sentinel(group), missing, found.down, found.down_ids);
	rlk_warn(link->all, REDLOCK_WARNING_WITNESSES,
		 rlk_digest(address, strlen(address)) + missing + ((uint64_t)found.down << 32),
		 address,
		 "%s: %u of %u %s %s not answer, and the group cannot vote with fewer than %u. "
		 "Next: find them with 'redlock status', and %s",
		 address, missing, all->total, witnesses_of(group), missing == 1 ? "does" : "do",
		 rlk_witnesses_needed(all), step);
}
