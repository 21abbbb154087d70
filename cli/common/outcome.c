/* outcome.c - how an operation on a lock ended, kept after its callback. */
#include "outcome.h"

#include "../../lib/messages/append.h"
#include "../../lib/messages/status.h"
#include "../../lib/messages/unreachable.h"
#include "../output/output.h"
#include "../tool.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const enum redlock_vote votes[] = {
	REDLOCK_VOTE_GRANTED,	  REDLOCK_VOTE_HELD,	  REDLOCK_VOTE_MISSING,
	REDLOCK_VOTE_UNREACHABLE, REDLOCK_VOTE_TIMED_OUT, REDLOCK_VOTE_WITHHELD,
	REDLOCK_VOTE_ERROR,	  REDLOCK_VOTE_NONE,
};

/* The name of a vote in messages, in the singular or the plural. */
static const char *vote_text(enum redlock_vote vote, size_t nodes)
{
	switch (vote) {
	case REDLOCK_VOTE_NONE:
		return "not waited for"; /* "none" would read as a refusal. */
	case REDLOCK_VOTE_WITHHELD:
		return nodes == 1 ? "does not vote yet" : "do not vote yet";
	default:
		return redlock_vote_name(vote);
	}
}

static void copy_node(struct outcome_node *node, const struct redlock_report *report, size_t index)
{
	const struct redlock_node_report *from = &report->nodes[index];
	*node = (struct outcome_node){
		.vote = from->vote,
		.rtt_us = from->rtt_us,
		.remaining_ms = from->remaining_ms,
		.error_code = rlk_advice_code(report->error_codes[index], from->announced),
		.unseen_failovers = (report->unseen_failovers >> index & 1) != 0,
	};
	snprintf(node->address, sizeof node->address, "%s", from->address);
	snprintf(node->error, sizeof node->error, "%s", from->error != NULL ? from->error : "");
}

static bool shows_login(enum redlock_vote vote)
{
	return vote == REDLOCK_VOTE_GRANTED || vote == REDLOCK_VOTE_HELD ||
	       vote == REDLOCK_VOTE_MISSING || vote == REDLOCK_VOTE_WITHHELD;
}

void outcome_keep_nodes(struct outcome *outcome, int status, const struct redlock_report *report)
{
	if (report == NULL) {
		redlock_report_text(NULL, status, &outcome->words);
		return;
	}
	struct redlock_report unnamed = *report; /* Every message begins with the name already. */
	unnamed.resource = NULL;
	redlock_report_text(&unnamed, status, &outcome->words);
	outcome->node_count = report->node_count;
	outcome->quorum = report->quorum;
	outcome->majority = majority_of(report->lists, report->list_count);
	outcome->validity_ms = report->validity_ms;
	for (size_t i = 0; i < report->node_count && i < REDLOCK_NODES_MAX; i++) {
		copy_node(&outcome->nodes[i], report, i);
		if (shows_login(report->nodes[i].vote)) {
			out_logged_in(i);
		}
	}
}

void outcome_set(struct outcome *outcome, int status, const struct redlock_report *report)
{
	outcome->status = status;
	outcome->done = true;
	if (report != NULL) {
		outcome->reason = report->reason;
		outcome->attempts = report->attempts;
		outcome->way = report->way;
		outcome->waited_ms = report->waited_ms;
		outcome->fence = report->fence;
	}
	outcome_keep_nodes(outcome, status, report);
}

void outcome_on_done(struct redlock_lock *lock, int status, const struct redlock_report *report,
		     void *data)
{
	(void)lock;
	outcome_set(data, status, report);
}

void outcome_await(struct outcome *outcome, struct session *session, int started)
{
	if (started != 0) {
		outcome_set(outcome, started, NULL);
	}
	session_run(session, &outcome->done);
}

static uint32_t voted(const struct outcome *outcome, enum redlock_vote vote)
{
	uint32_t nodes = 0;
	for (size_t i = 0; i < outcome->node_count; i++) {
		nodes |= (uint32_t)(outcome->nodes[i].vote == vote) << i;
	}
	return nodes;
}

/* "2 granted, 3 timed out". */
static void list_votes(const struct outcome *outcome, char *text, size_t size)
{
	text[0] = '\0';
	for (size_t i = 0; i < sizeof votes / sizeof *votes; i++) {
		size_t number = count_nodes(voted(outcome, votes[i]));
		if (number > 0) {
			rlk_append(text, size, "%s%zu %s", text[0] != '\0' ? ", " : "", number,
				   vote_text(votes[i], number));
		}
	}
}

void outcome_describe(const struct outcome *outcome, char *text, size_t size)
{
	char list[200];
	const char *what = rlk_lease_strerror(outcome->status);
	switch (outcome->status) {
	case REDLOCK_EHELD:
	case REDLOCK_ETIMEDOUT:
		snprintf(
			text, size, "%s (%s nodes)", what,
			majority_format_count(&outcome->majority, voted(outcome, REDLOCK_VOTE_HELD))
				.text);
		break;
	case REDLOCK_ENOQUORUM:
	case REDLOCK_EEXPIRED:
	case REDLOCK_EUNSUPPORTED:
		list_votes(outcome, list, sizeof list);
		/* Early votes may need all nodes, so omit the quorum. */
		if (voted(outcome, REDLOCK_VOTE_WITHHELD) != 0) {
			snprintf(text, size, "%s (%s)", what, list);
			break;
		}
		snprintf(text, size, list[0] != '\0' ? "%s (%s; %s needed)" : "%s", what, list,
			 majority_format_needed(&outcome->majority).text);
		break;
	default:
		snprintf(text, size, "%s", what);
	}
}

static void explain_node(const struct outcome_node *node, const char *name)
{
	char left[48] = "";
	char trip[48] = "";
	if (node->remaining_ms >= 0 &&
	    (node->vote == REDLOCK_VOTE_HELD || node->vote == REDLOCK_VOTE_WITHHELD)) {
		snprintf(left, sizeof left, ", %" PRId64 " ms left", node->remaining_ms);
	}
	if (node->rtt_us > 0) {
		snprintf(trip, sizeof trip, ", %.2f ms", (double)node->rtt_us / 1000);
	}
	out_detail(name, "%s: %s%s%s%s%s", node->address,
		   vote_text(rlk_vote_for_people(node->vote, node->error_code), 1), left, trip,
		   node->error[0] != '\0' ? ": " : "", node->error);
}

void outcome_explain(const struct outcome *outcome, const char *name)
{
	for (size_t i = 0; i < outcome->node_count; i++) {
		explain_node(&outcome->nodes[i], name);
	}
}

bool outcome_is_taken(const struct outcome *outcome)
{
	return outcome->status == REDLOCK_EHELD || outcome->status == REDLOCK_ETIMEDOUT ||
	       (outcome->status == REDLOCK_EOTHERDATA && outcome->reason == REDLOCK_EOTHERDATA);
}

int outcome_acquire_code(const struct outcome *outcome, int held_code)
{
	if (outcome_is_taken(outcome)) {
		return held_code;
	}
	switch (outcome->status) {
	case 0:
		return CODE_OK;
	case REDLOCK_EMISMATCH:
		return CODE_MISMATCH;
	case REDLOCK_EOTHERDATA:
		return CODE_OTHER_DATA;
	default:
		return CODE_NO_QUORUM;
	}
}

static void node_json(struct json *json, const struct outcome_node *node)
{
	json_open(json, NULL, '{');
	json_string(json, "address", node->address);
	json_string(json, "vote", redlock_vote_name(node->vote));
	json_uint(json, "rtt_us", node->rtt_us);
	json_int(json, "remaining_ms", node->remaining_ms);
	json_string(json, "error", node->error);
	json_bool(json, "unseen_failovers", node->unseen_failovers);
	json_close(json, '{');
}

static const char *address_of(const void *data, size_t node)
{
	const struct outcome *outcome = data;
	return outcome->nodes[node].address;
}

void outcome_json(struct json *json, const struct outcome *outcome, int code, const char *message)
{
	json_string(json, "status", redlock_status_name(outcome->status));
	json_int(json, "exit", code);
	json_string(json, "message", message);
	json_uint(json, "quorum", outcome->quorum);
	majority_json(json, &outcome->majority, address_of, outcome);
	json_uint(json, "attempts", outcome->attempts);
	json_uint(json, "waited_ms", outcome->waited_ms);
	json_string(json, "way", redlock_way_name(outcome->way));
	json_open(json, "nodes", '[');
	for (size_t i = 0; i < outcome->node_count; i++) {
		node_json(json, &outcome->nodes[i]);
	}
	json_close(json, '[');
}
