/* progress.c - shows the progress of a wait for the lock.
 *
 * On a terminal, one line shows the time left on the other lease, the position in the queue, and
 * the time spent waiting. The line is erased when the wait finishes. Elsewhere, such as in a log,
 * waiting for another owner prints nothing, but a wait that lacks a quorum or can never succeed
 * prints the reason once. */
#include "explain.h"

#include "majority.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* Wait this long before reporting a missing quorum, because nodes may still be connecting. */
#define REPORT_DELAY_MS 3000
/* The restart guard is explained sooner, with the second report of a wait. */
#define GUARD_REPORT_DELAY_MS 1500

/* ---- The progress line ----------------------------------------------------------------------- */

/* A background job must not write over what its user types, and a file must not get the line. */
static bool has_terminal(const struct args *args)
{
	const char *kind = getenv("TERM");
	return !args->manner.quiet && !args->manner.json &&
	       (!args->wait.quiet_if_held || args->run.once_ms > 0) && !out_verbose(1) &&
	       isatty(STDERR_FILENO) && tcgetpgrp(STDERR_FILENO) == getpgrp() && kind != NULL &&
	       strcmp(kind, "dumb") != 0;
}

static int compare_ms(const void *a, const void *b)
{
	int64_t left = *(const int64_t *)a;
	int64_t right = *(const int64_t *)b;
	return (left > right) - (left < right);
}

/* Returns the time until @needed nodes of @list no longer answer with @vote, or -1 if it is
 * unknown. */
static int64_t list_left_ms(const struct redlock_report *report, const struct redlock_list *list,
			    enum redlock_vote vote, size_t needed)
{
	int64_t left[REDLOCK_NODES_MAX];
	size_t count = 0;
	for (size_t i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];
		if ((list->nodes >> i & 1) && node->vote == vote && node->remaining_ms >= 0) {
			left[count++] = node->remaining_ms;
		}
	}
	if (count < needed) {
		return -1;
	}
	qsort(left, count, sizeof *left, compare_ms);
	return left[needed - 1];
}

/* Returns the time until enough nodes with @vote become available to form, together with @have, a
 * majority of each list. Returns -1 if that is unknown, or if @have is already a majority. */
static int64_t left_ms(const struct redlock_report *report, enum redlock_vote vote, uint32_t have)
{
	struct majority majority = majority_of(report->lists, report->list_count);
	int64_t longest = -1;
	if (vote == REDLOCK_VOTE_WITHHELD) {
		majority = majority_after_guard(&majority);
	}
	for (size_t i = 0; i < majority.list_count; i++) {
		const struct redlock_list *list = &majority.lists[i];
		size_t count = count_nodes_in(list, have);
		if (count >= list->quorum) {
			continue;
		}
		int64_t left = list_left_ms(report, list, vote, list->quorum - count);
		if (left < 0) {
			return -1;
		}
		longest = left > longest ? left : longest;
	}
	return longest;
}

static int64_t seconds(int64_t ms)
{
	return (ms + 999) / 1000;
}

static void describe_held(const struct args *args, const struct redlock_report *report, char *text,
			  size_t size)
{
	int64_t ms =
		left_ms(report, REDLOCK_VOTE_HELD, nodes_with_vote(report, REDLOCK_VOTE_GRANTED));
	char ahead[48] = "";
	char left[48] = "";
	if (report->ahead == 0) {
		snprintf(ahead, sizeof ahead, ", next in the queue");
	} else if (report->ahead > 0) {
		snprintf(ahead, sizeof ahead, ", position %" PRId64 " in the queue",
			 report->ahead + 1);
	}
	if (ms >= 0 && args->permits == 0) {
		snprintf(left, sizeof left, ", its lease has %" PRId64 " s left", seconds(ms));
	}
	snprintf(text, size, "%s%s%s",
		 args->permits > 0 ? "all permits are held" : "held by another", left, ahead);
}

/* Returns the time until the restart guard lets enough nodes vote, or -1 if its expiry is not
 * enough for a quorum. */
static int64_t guard_left_ms(const struct redlock_report *report)
{
	return left_ms(report, REDLOCK_VOTE_WITHHELD, nodes_that_vote(report));
}

static void describe_no_quorum(const struct redlock_report *report, char *text, size_t size)
{
	int64_t ms = guard_left_ms(report);
	if (ms >= 0) {
		snprintf(text, size, "enough nodes can vote in %" PRId64 " s", seconds(ms));
	} else {
		snprintf(text, size, "too few nodes can vote");
	}
}

static size_t columns(void)
{
	struct winsize window = {0};
	return ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 1 ? window.ws_col
										   : 80;
}

static void show(struct progress *progress, int status, const struct redlock_report *report)
{
	const struct args *args = progress->explain->args;
	char name[64];
	char why[200];
	char line[400];
	if (!has_terminal(args)) {
		return;
	}
	const char *given = out_name(args->operands[0]);
	out_escape_string(name, sizeof name, given);
	if (status == REDLOCK_EHELD) {
		describe_held(args, report, why, sizeof why);
	} else if (status == REDLOCK_EMISMATCH) {
		snprintf(why, sizeof why, "other clients use different settings");
	} else {
		describe_no_quorum(report, why, sizeof why);
	}
	snprintf(line, sizeof line, "redlock: %s: %" PRIu64 " s: %s", name,
		 report->waited_ms / 1000, why);
	/* A line that wraps could not be erased completely. */
	size_t width = columns() - 1;
	out_show_line(line, width < sizeof line ? width : sizeof line);
}

/* ---- Messages -------------------------------------------------------------------------------- */

static void report_no_quorum(struct progress *progress, const struct redlock_report *report)
{
	const struct args *args = progress->explain->args;
	struct outcome outcome = {0};
	bool guard = guard_left_ms(report) >= 0;
	/* Servers that were down at first may come up new, which is another reason to wait. */
	if ((guard ? progress->reported_guard : progress->reported_quorum) ||
	    report->waited_ms < (guard ? GUARD_REPORT_DELAY_MS : REPORT_DELAY_MS)) {
		return;
	}
	progress->reported_quorum = true;
	progress->reported_guard = guard;
	outcome_keep_nodes(&outcome, REDLOCK_ENOQUORUM, report);
	/* With --once, a log gets this only with -v: every machine waits for restarted servers, and
	 * cron would send mail from each. */
	out_say(args->run.once_ms > 0 && !has_terminal(args) ? OUT_DETAIL : OUT_NOTE,
		args->operands[0], "waiting: %s", outcome.words.text);
}

static void on_obstacle(enum obstacle obstacle, void *data)
{
	struct progress *progress = data;
	struct explain *explain = progress->explain;
	progress->obstacle = obstacle;
	if (explain != NULL && obstacle != OBSTACLE_OTHER && explain->args->run.once_ms == 0) {
		explain_obstacle(explain, obstacle, true);
	}
}

static void ask_obstacle(struct progress *progress)
{
	/* A semaphore has no single owner. */
	if (!progress->asked && progress->explain->args->permits == 0) {
		progress->asked = true;
		explain_ask_obstacle(progress->explain, on_obstacle, progress);
	}
}

/* ---- The wait -------------------------------------------------------------------------------- */

void progress_begin(struct progress *progress, struct explain *explain)
{
	*progress = (struct progress){.explain = explain, .obstacle = OBSTACLE_OTHER};
}

void progress_on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *data)
{
	struct progress *progress = data;
	(void)lock;
	if (progress->explain == NULL) {
		return;
	}
	if (status == REDLOCK_EHELD) {
		progress->reported_quorum = progress->reported_guard = false;
		ask_obstacle(progress);
	} else if (status == REDLOCK_EMISMATCH) {
		session_show_warnings(progress->explain->session);
	} else {
		report_no_quorum(progress, report);
	}
	show(progress, status, report);
}

void progress_end(struct progress *progress)
{
	out_hide_line();
	progress->explain = NULL;
}
