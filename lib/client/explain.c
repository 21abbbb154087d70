/* explain.c - turns a status and a report into an error message: the lock, what has happened, the
 * reason of each node, and what to do next. */
#include "explain.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "../core/lists.h"
#include "../text/escape.h"
#include "../text/next_step.h"
#include "client.h"
#include "drain.h"
#include "error_from_text.h"
#include "report.h"
#include "short_ttl.h"

#define SHOWN_MAX 100 /* Bytes of a name. */

/* No character of UTF-8 is cut in two. */
static size_t shown_len(const char *resource, size_t len)
{
	size_t shown = len < SHOWN_MAX ? len : SHOWN_MAX;

	while (shown < len && shown > 0 && ((unsigned char)resource[shown] & 0xc0) == 0x80) {
		shown--;
	}
	return shown;
}

/* A name may have any bytes: control characters are not for a terminal or a log. */
static void name(struct redlock_error *error, const char *resource, size_t len)
{
	size_t shown = shown_len(resource, len), i = 0, control;
	char *at = stpcpy(error->text, "lock '");

	while (i < shown) {
		control = rlk_control_length(resource + i, shown - i);
		*at++ = control > 0 ? '?' : resource[i];
		i += control > 0 ? control : 1;
	}
	strcpy(at, shown < len ? "...': " : "': ");
}

/* ---- The report ------------------------------------------------------------------------------ */

/* The node whose next step explains the restart guard: the one that waits longest. Or NULL. */
static const struct redlock_node_report *find_withheld(const struct redlock_report *report)
{
	const struct redlock_node_report *found = NULL;
	size_t i;

	for (i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];

		if (node->vote == REDLOCK_VOTE_WITHHELD &&
		    (found == NULL || node->remaining_ms > found->remaining_ms)) {
			found = node;
		}
	}
	return found;
}

/* The client that has made @report, which has nodes; or NULL.
 *
 * A program may pass a report that it has built or copied itself, and if it was compiled before
 * error_codes existed, its struct ends before that member. So the library's reports are recognized
 * by pointing into a client's buffer, and any other report has only its texts. */
static const struct redlock_client *client_of(const struct redlock_report *report)
{
	uintptr_t client = (uintptr_t)report->nodes - offsetof(struct redlock_client, report.nodes);

	return (uintptr_t)report->lists == client + offsetof(struct redlock_client, report.lists)
		       ? (const struct redlock_client *)client
		       : NULL;
}

/* The code of the error of @node, which is one of the nodes of @report. */
static enum redlock_node_error code_of(const struct redlock_report *report,
				       const struct redlock_node_report *node)
{
	const struct redlock_client *client = client_of(report);

	return client != NULL ? client->report.codes[node - report->nodes]
			      : rlk_error_code_from_text(node->error);
}

/* Add the next step for @code as a whole or not at all, unless it is there already. The steps begin
 * at @start. Returns false if there is no room. */
static bool add_next_step(struct redlock_error *error, size_t start, enum redlock_node_error code)
{
	const char *step = rlk_next_step(code);
	size_t len = strlen(error->text);
	bool ends = start > 0 && error->text[start - 1] == '.';
	const char *before = len > start ? "; " : ends ? " Next: " : ". Next: ";

	if (step == NULL || strstr(error->text + start, step) != NULL) {
		return true;
	}
	if (len + strlen(before) + strlen(step) >= sizeof error->text) {
		return false;
	}
	snprintf(error->text + len, sizeof error->text - len, "%s%s", before, step);
	return true;
}

/* Each step once, however many nodes need it. The restart guard comes last, since its explanation
 * has several sentences. Returns false if there is no room for that. */
static bool add_next_steps(struct redlock_error *error, const struct redlock_report *report)
{
	const struct redlock_node_report *withheld = find_withheld(report);
	size_t start = strlen(error->text), i;

	for (i = 0; i < report->node_count; i++) {
		if (report->nodes[i].vote != REDLOCK_VOTE_WITHHELD) {
			add_next_step(error, start, code_of(report, &report->nodes[i]));
		}
	}
	return withheld == NULL || add_next_step(error, start, code_of(report, withheld));
}

/* @only: if not NULL, the other nodes that are withheld are counted and not named. */
static void add_nodes(struct redlock_error *error, const struct redlock_report *report,
		      const struct redlock_node_report *only)
{
	size_t i, len, more = 0;

	for (i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];

		/* Skip nodes without a vote: a lock in the local queue asks none, and a decided
		 * round does not wait for the rest. */
		if (node->vote == REDLOCK_VOTE_GRANTED || node->vote == REDLOCK_VOTE_NONE) {
			continue;
		}
		if (only != NULL && node != only && node->vote == REDLOCK_VOTE_WITHHELD) {
			more++;
			continue;
		}
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, "; %s: %s%s%s", node->address,
			 redlock_vote_name(node->vote), node->error[0] != '\0' ? ": " : "",
			 node->error);
	}
	if (more > 0) {
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, "; %zu more withheld", more);
	}
}

void rlk_explain_nodes(struct redlock_error *error, const struct redlock_report *report)
{
	size_t start, len;

	if (error == NULL || report == NULL) {
		return;
	}
	start = strlen(error->text);
	add_nodes(error, report, NULL);
	if (error->status == REDLOCK_EMISMATCH && report->mismatch != NULL) {
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, ": %s", report->mismatch);
	}
	/* A wait may end before any node has answered its last attempt. */
	if ((error->status == REDLOCK_EEXPIRED ||
	     (error->status == REDLOCK_ENOQUORUM && error->text[start] == '\0')) &&
	    report->node_count > 0 && client_of(report) != NULL) {
		rlk_short_ttl_append(client_of(report), report, error);
	}
	/* Else nothing needs to be mended: another client has the lock, or this one is closed. */
	if (error->status == REDLOCK_ENOQUORUM && !add_next_steps(error, report)) {
		error->text[start] = '\0';
		add_nodes(error, report, find_withheld(report));
		add_next_steps(error, report);
	}
}

/* With two lists, many nodes may agree, and yet too few of one list. A report that an older program
 * has made itself has no lists, and no nodes either. */
static void add_lists(struct redlock_error *error, const struct redlock_report *report)
{
	const struct redlock_list *lists;
	size_t len = strlen(error->text);

	if (report != NULL && report->node_count > 0 && report->list_count == 2) {
		lists = report->lists;
		snprintf(error->text + len, sizeof error->text - len,
			 " (old list: %zu of %zu, needs %zu; new list: %zu of %zu, needs %zu)",
			 lists[0].agree, lists[0].node_count, lists[0].quorum, lists[1].agree,
			 lists[1].node_count, lists[1].quorum);
	}
}

/* With early votes, the failure of a minority is enough, which needs an explanation. */
static void add_early(struct redlock_error *error, const struct redlock_report *report)
{
	size_t i, len = strlen(error->text);

	for (i = 0; report != NULL && report->node_count > 0 && i < report->list_count; i++) {
		if (report->lists[i].quorum > rlk_quorum((unsigned)report->lists[i].node_count)) {
			snprintf(error->text + len, sizeof error->text - len,
				 " (all nodes are needed until the restart guard is over)");
			return;
		}
	}
}

/* A report that an older program has made itself is shorter, and has no nodes. */
static int reason_of(const struct redlock_report *report)
{
	return report != NULL && report->node_count > 0 ? report->reason : 0;
}

int rlk_explain(struct redlock_error *error, const struct redlock_client *client,
		const char *resource, size_t resource_len, int status,
		const struct redlock_report *report)
{
	size_t len;

	if (error == NULL) {
		return status;
	}
	error->status = status;
	error->text[0] = '\0';
	if (resource != NULL) {
		name(error, resource, resource_len);
	}
	len = strlen(error->text);
	if (status == 0 && report != NULL && report->validity_ms > 0) {
		snprintf(error->text + len, sizeof error->text - len, "held for %" PRIu64 " ms%s",
			 report->validity_ms,
			 client != NULL && client->report.warns_of_max_hold
				 ? "; " RLK_MAX_HOLD_WARNING
				 : "");
	} else if (status == REDLOCK_ENOQUORUM && reason_of(report) == REDLOCK_EHELD) {
		snprintf(
			error->text + len, sizeof error->text - len,
			"another owner may have held the lock, but too few nodes could confirm it");
	} else if (status == 0 && reason_of(report) == REDLOCK_ELOST) {
		snprintf(error->text + len, sizeof error->text - len, "%s",
			 redlock_strerror(report->reason));
	} else {
		snprintf(error->text + len, sizeof error->text - len, "%s",
			 rlk_drain_strerror(client, status));
	}
	if (status == REDLOCK_ENOQUORUM) {
		add_lists(error, report);
	}
	if (status == REDLOCK_ENOQUORUM || status == REDLOCK_EEXPIRED) {
		add_early(error, report);
	}
	rlk_explain_nodes(error, status != 0 ? report : NULL);
	return status;
}

const char *redlock_report_text(const struct redlock_report *report, int status,
				struct redlock_error *why)
{
	if (why == NULL) {
		return redlock_strerror(status);
	}
	if (report != NULL) {
		rlk_explain(why, report->node_count > 0 ? client_of(report) : NULL,
			    report->resource, report->resource_len, status, report);
	} else {
		rlk_explain(why, NULL, NULL, 0, status, NULL);
	}
	return why->text;
}
