/* enrol.c - the last step of a log-in: tell the core since when the node has kept its data, and
 * whether it may vote. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "link.h"

/* Does this client notice when another server process comes to answer? */
static void note_unseen(struct rlk_link *link)
{
	const char *unseen = link->login.excluded == NULL ? rlk_facts_unseen(link) : NULL;
	uint32_t bit = UINT32_C(1) << link->node->index;

	link->all->unseen_failovers &= ~bit;
	if (unseen != NULL) {
		link->all->unseen_failovers |= bit;
		rlk_trace(link->all->cluster, "node %u: its %s may go unnoticed: %s",
			  link->node->index + 1, rlk_facts_unnoticed(link), unseen);
	}
}

/* "run_id:born:replication id", which the scripts compare with node_may_change. */
static void name_incarnation(const struct rlk_login *login, uint64_t born_us,
			     char text[RLK_INCARNATION_MAX])
{
	snprintf(text, RLK_INCARNATION_MAX, "%s:%" PRIu64 ":%s", login->run_id, born_us,
		 login->replication_id);
}

void rlk_enrol_end(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us)
{
	const struct rlk_login *login = &link->login;
	struct rlk_enrolment enrolment = {
		.run_id = login->run_id,
		.barred = login->excluded,
		.durable = rlk_facts_durable(link),
		.is_local = rlk_url_is_local(&link->url),
		.enrolled = born_us != 0,
		.born_us = rlk_facts_born(link, born_us, node_now_us),
		.node_now_us = node_now_us,
		.history = login->history,
	};

	name_incarnation(login, born_us, link->incarnation);
	link->login.born_us = born_us;
	link->wire_node.born_us = enrolment.born_us;
	link->wire_node.incarnation = link->incarnation;
	link->wire_node.incarnation_key = link->all->incarnation_key;
	note_unseen(link);
	rlk_timer_stop(&link->all->cluster->timers, &link->patience);
	if (link->lookup != NULL && rlk_lookup_found(link->lookup) != NULL) {
		rlk_link_forget_lookup(link); /* It would be stale by the next attempt. */
	}
	rlk_node_up(link->node, &enrolment);
}

void rlk_enrol_exclude(struct rlk_link *link, const char *what, const redisReply *why,
		       enum rlk_script_id script)
{
	char *text = link->login.excluded_text;
	size_t size = sizeof link->login.excluded_text;
	size_t len = (size_t)snprintf(text, size, "%s: ", what);

	rlk_tell_refusal(link, text + len, size - len, why, script);
	link->login.excluded = text;
}

/* ---- Can a vote be checked? ------------------------------------------------------------------ */

/* These errors are about a passing state of the server, not about rights. */
bool rlk_enrol_may_pass(const char *error)
{
	return rlk_wire_is_error(error, "BUSY") || rlk_wire_is_error(error, "LOADING") ||
	       rlk_wire_is_error(error, "MASTERDOWN") || rlk_wire_is_error(error, "READONLY");
}

static void on_checked(redisAsyncContext *ac, void *r, void *data)
{
	const redisReply *reply = r;
	struct rlk_link *link = rlk_link_answered(ac, reply);

	(void)data;
	if (link == NULL) {
		return;
	}
	if (reply->type != REDIS_REPLY_ERROR && reply->type != REDIS_REPLY_INTEGER) {
		rlk_link_fail(link, "unexpected reply to the extend script");
		return;
	}
	if (reply->type == REDIS_REPLY_ERROR && rlk_enrol_may_pass(reply->str)) {
		rlk_link_refused(link, reply);
		return;
	}
	if (reply->type == REDIS_REPLY_ERROR && rlk_wire_is_error(reply->str, "CHANGED")) {
		link->login.excluded = "node_may_change: INFO in scripts is about another server";
	} else if (reply->type == REDIS_REPLY_ERROR) {
		rlk_enrol_exclude(link, "node_may_change: no INFO in scripts", reply,
				  RLK_SCRIPT_EXTEND);
	}
	rlk_enrol_end(link, link->login.born_us, link->login.node_now_us);
}

/* On some servers a user may run INFO, but not inside a script, as every vote does with
 * node_may_change. So the script extend is tried on the incarnation key, which is no lock: it
 * checks the server first, and then answers that the key has another owner. */
static void check_a_vote(struct rlk_link *link)
{
	const char *key = link->all->incarnation_key;
	char incarnation[RLK_INCARNATION_MAX];

	name_incarnation(&link->login, link->login.born_us, incarnation);
	rlk_link_ask(link, on_checked, 9,
		     (const char *[]){"EVAL", rlk_scripts[RLK_SCRIPT_EXTEND].text, "2", key, key,
				      "?", "1", "0", incarnation},
		     NULL);
}

void rlk_enrol_check(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us)
{
	link->login.born_us = born_us;
	link->login.node_now_us = node_now_us;
	if (link->all->cluster->config.may_change) {
		check_a_vote(link);
	} else {
		rlk_enrol_end(link, born_us, node_now_us);
	}
}
