/* reason.c - why the lock could not be had, in one message: nodes with the same trouble share one
 * text. */
#include "reason.h"

#include "../output/output.h"
#include "../output/step.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has_voted(const struct outcome_node *node)
{
	return node->vote == REDLOCK_VOTE_GRANTED || node->vote == REDLOCK_VOTE_HELD ||
	       node->vote == REDLOCK_VOTE_MISSING || node->vote == REDLOCK_VOTE_NONE;
}

static const char *error_of(const struct outcome_node *node)
{
	return node->error[0] != '\0' ? node->error : outcome_vote_text(node->vote, 1);
}

static bool same_reason(const struct outcome_node *a, const struct outcome_node *b)
{
	return !has_voted(a) && !has_voted(b) && strcmp(error_of(a), error_of(b)) == 0;
}

/* The restart guard is explained once, for the node that waits longest. */
static bool needs_step(const struct outcome *outcome, const struct outcome_node *node)
{
	const struct outcome_node *longest = NULL;
	for (size_t i = 0; i < outcome->node_count; i++) {
		const struct outcome_node *each = &outcome->nodes[i];
		if (each->vote == REDLOCK_VOTE_WITHHELD &&
		    (longest == NULL || each->remaining_ms > longest->remaining_ms)) {
			longest = each;
		}
	}
	return node->vote != REDLOCK_VOTE_WITHHELD || same_reason(node, longest);
}

/* Print all nodes that have the reason of @nodes[at], unless an earlier node has that reason. */
static void describe(const struct outcome *outcome, size_t at, FILE *to)
{
	const struct outcome_node *nodes = outcome->nodes;
	for (size_t i = 0; i < at; i++) {
		if (same_reason(&nodes[i], &nodes[at])) {
			return;
		}
	}
	fprintf(to, "%s%s", ftell(to) > 0 ? "; " : "", nodes[at].address);
	for (size_t i = at + 1; i < outcome->node_count; i++) {
		if (same_reason(&nodes[i], &nodes[at])) {
			fprintf(to, ", %s", nodes[i].address);
		}
	}
	char text[600];
	step_append(error_of(&nodes[at]), text, sizeof text);
	fprintf(to, ": %s", needs_step(outcome, &nodes[at]) ? text : error_of(&nodes[at]));
}

void reason_list(const struct outcome *outcome, char *text, size_t size)
{
	static const char more[] = "... ('redlock status' shows all)";
	char *whole = NULL;
	size_t length = 0;
	text[0] = '\0';
	FILE *to = open_memstream(&whole, &length);
	if (to == NULL) {
		return;
	}
	for (size_t i = 0; i < outcome->node_count; i++) {
		if (!has_voted(&outcome->nodes[i])) {
			describe(outcome, i, to);
		}
	}
	if (ftell(to) > 0 && lists_need_all(&outcome->lists)) {
		fprintf(to, "; all nodes are needed until the restart guard is over");
	}
	if (fclose(to) == 0) {
		snprintf(text, size, "%s", whole);
		if (length >= size && size > sizeof more) {
			memcpy(text + size - sizeof more, more, sizeof more);
		}
	}
	free(whole);
}

void reason_note(const struct outcome *outcome, const char *name, const char *message)
{
	char why[REASON_MAX];
	reason_list(outcome, why, sizeof why);
	out_note(name, "%s%s%s", message, why[0] != '\0' ? ": " : "", why);
}

void reason_say(const struct args *args, const struct outcome *outcome, enum owner owner,
		const char *message)
{
	const char *name = args->operands[0];
	bool held = outcome->status == REDLOCK_EHELD || outcome->status == REDLOCK_ETIMEDOUT;
	if (held && owner != OWNER_OTHER) {
		owner_say(owner, false);
	} else if (held) {
		if (!args->quiet_if_held) {
			const char *client = owner_client();
			out_note(name, "%s%s%s", message, client[0] != '\0' ? ": " : "", client);
		} else {
			out_detail(name, "%s", message);
		}
	} else if (outcome->status == REDLOCK_EMISMATCH) {
		/* The first difference will do: its next step may end the others, too. */
		out_note(name, "%s: %.*s", message, (int)strcspn(outcome->mismatch, "\n"),
			 outcome->mismatch);
	} else if (outcome->status == REDLOCK_EEXPIRED) {
		out_note(name,
			 "%s: the nodes answer too slowly for a lease of %u ms, try a longer "
			 "--ttl",
			 message, args->ttl_ms);
	} else {
		reason_note(outcome, name, message);
	}
}

void reason_warn(const struct args *args, const struct outcome *outcome)
{
	bool unseen = false;
	for (size_t i = 0; i < outcome->node_count; i++) {
		unseen = unseen || outcome->nodes[i].unseen_failovers;
	}
	/* Without the restart guard no client looks for restarts. */
	if (unseen && args->unseen_failovers == UNSEEN_TELL && !args->no_restart_guard) {
		out_note(args->operands[0],
			 "warning: failovers of some nodes may go unnoticed, and then a second "
			 "client can get this lock: 'redlock status' names them. To go on without "
			 "this line: --unseen-failovers accept; without such nodes: "
			 "--unseen-failovers refuse");
	}
}
