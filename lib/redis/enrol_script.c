/* enrol_script.c - ask a node since when it has kept its data; enrol_text.h has the script. */
#include "restart_guard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../core/validity.h"
#include "link.h"

/* The enrol script reads the incarnation of the node, or begins one. Where this user may run no
 * scripts, other commands do the same, if the server has them. Else the node is excluded, and the
 * reason names the missing right: a lease from there could be neither renewed nor released. */
static void not_enrolled(struct rlk_link *link, const redisReply *reply)
{
	const struct rlk_config *config = &link->all->cluster->config;

	if (!rlk_rights_forbid_scripts(reply->str) && !rlk_rights_forbid(reply->str)) {
		rlk_link_refused(link, reply); /* It may pass: LOADING, OOM... */
		return;
	}
	rlk_tell_nobody(link, reply, RLK_SCRIPT_ENROL);
	if (rlk_rights_forbid_scripts(reply->str)) {
		rlk_enrol_exclude(link, "no scripts", reply, RLK_SCRIPT_ENROL);
		if (!config->may_change) { /* Else each vote has to be checked by a script. */
			rlk_enrol_native(link);
			return;
		}
	} else if (config->may_change) {
		/* Votes would ask for a key that is not there. */
		rlk_enrol_exclude(link, "node_may_change", reply, RLK_SCRIPT_ENROL);
	} else if (config->guard && !config->durable) {
		rlk_enrol_exclude(link, "restart guard", reply, RLK_SCRIPT_ENROL);
	}
	rlk_enrol_end(link, 0, 0);
}

/* A further number may be a sign of lost data that this version does not know. */
struct rlk_history rlk_enrol_read_history(const redisReply *reply)
{
	struct rlk_history history = {0};
	uint64_t *const members[] = {
		&history.uptime_s,    &history.wakeups,	    &history.hz,	 &history.top_hz,
		&history.cpu_us,      &history.main_cpu_us, &history.time_calls, &history.resets,
		&history.replication, &history.flushes,	    &history.evictions,	 &history.rewound,
		&history.other_us,
	};
	const size_t count = sizeof members / sizeof members[0];
	bool is_text = reply->type == REDIS_REPLY_STRING && strlen(reply->str) == reply->len;
	const char *text = is_text ? reply->str : "";
	size_t i, digits;

	for (i = 0; i < count; i++) {
		digits = strspn(text, "0123456789");
		if (digits == 0 || digits > 16 || text[digits] != (i + 1 < count ? ' ' : '\0')) {
			return (struct rlk_history){0};
		}
		*members[i] = strtoull(text, NULL, 10);
		text += digits + 1;
	}
	return history;
}

void rlk_enrol_told(struct rlk_link *link, const redisReply *reply)
{
	uint64_t born_us, now_us;

	if (reply->type != REDIS_REPLY_ARRAY || reply->elements < 2 ||
	    !rlk_wire_number(reply->element[0], &born_us) ||
	    !rlk_wire_number(reply->element[1], &now_us) || born_us == 0 || now_us == 0) {
		rlk_link_fail(link, "unexpected reply to the log-in script");
		return;
	}
	if (reply->elements > 2 && reply->element[2]->type == REDIS_REPLY_STRING) {
		snprintf(link->seen, sizeof link->seen, "%s", reply->element[2]->str);
	}
	link->login.born_us = born_us;
	if (reply->elements == 4 || reply->elements == 6) {
		link->login.history = rlk_enrol_read_history(reply->element[reply->elements - 1]);
	}
	if (reply->elements == 5 || reply->elements == 6) {
		rlk_others_told(link, now_us, reply->element + 3);
		rlk_others_stay(link);
	}
	rlk_enrol_check(link, born_us, now_us);
}

static void on_enrolled(redisAsyncContext *ac, void *r, void *data)
{
	const redisReply *reply = r;
	struct rlk_link *link = rlk_link_answered(ac, reply);

	(void)data;
	if (link == NULL) {
		return;
	}
	if (reply->type == REDIS_REPLY_ERROR) {
		not_enrolled(link, reply);
	} else {
		rlk_enrol_told(link, reply);
	}
}

void rlk_enrol_ask(struct rlk_link *link, redisCallbackFn *cb, const char *text,
		   const char *const *more, int count)
{
	const struct rlk_login *login = &link->login;
	char promotion[16] = "", seen[RLK_SEEN_MAX + 24] = "";
	const char *argv[] = {"EVAL",
			      text,
			      "1",
			      link->all->incarnation_key,
			      login->run_id,
			      rlk_facts_durable(link) ? "1" : "0",
			      rlk_facts_loaded_all(link) ? "1" : "0",
			      promotion,
			      seen,
			      count > 0 ? more[0] : NULL,
			      count > 1 ? more[1] : NULL,
			      count > 2 ? more[2] : NULL};

	if (link->seen[0] != '\0') {
		snprintf(seen, sizeof seen, "%s %" PRIu64, link->seen,
			 rlk_until(rlk_now(link->all->cluster), link->node->heard_us));
	}
	/* Each promotion gives the server a replication id of its own. */
	if (login->was_replica) {
		snprintf(promotion, sizeof promotion, "+%.8s", login->replication_id);
	}
	rlk_link_ask(link, cb, 9 + count, argv, NULL);
}

void rlk_enrol_by_script(struct rlk_link *link)
{
	const char *more[RLK_OTHERS_ARGS];
	int count = rlk_others_args(link, more);

	rlk_enrol_ask(link, on_enrolled, rlk_scripts[RLK_SCRIPT_ENROL].text, more, count);
}
