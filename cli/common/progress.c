/* progress.c - what a wait for the lock shows of itself. */
#include "explain.h"

#include "majority.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* Do not report nodes for this long: they may still be connecting. */
#define PATIENCE_MS 3000
/* The restart guard is explained sooner, with the second report of a wait. */
#define GUARD_PATIENCE_MS 1500
/* Back to the first column, and clear the line. */
#define CLEAR "\r\033[K"

static struct {
	struct session *session; /* NULL: no wait is under way. */
	const struct args *args;
	bool shown;	 /* The line is on the terminal. */
	bool told_why;	 /* The lack of a majority was reported, and still lasts. */
	bool told_guard; /* That report included the restart guard. */
	bool asked;	 /* The nodes were asked for the lock's owner. */
	enum obstacle obstacle;
} waiting;

/* ---- The line -------------------------------------------------------------------------------- */

/* A background job must not write over what its user types, and a file must not get the line. */
static bool has_terminal(void)
{
	const struct args *args = waiting.args;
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

/* Time until @needed nodes of @list no longer answer with @vote; -1: not known. */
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

/* Time until enough nodes with @vote have joined @have for a majority of each list. -1: not known,
 * or @have is a majority already. */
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

/* The nodes that answered with @vote. */
static uint32_t voting(const struct redlock_report *report, enum redlock_vote vote)
{
	uint32_t nodes = 0;
	for (size_t i = 0; i < report->node_count; i++) {
		nodes |= (uint32_t)(report->nodes[i].vote == vote) << i;
	}
	return nodes;
}

static int64_t seconds(int64_t ms)
{
	return (ms + 999) / 1000;
}

static void describe_held(const struct redlock_report *report, char *text, size_t size)
{
	int64_t ms = left_ms(report, REDLOCK_VOTE_HELD, voting(report, REDLOCK_VOTE_GRANTED));
	char ahead[48] = "";
	char left[48] = "";
	if (report->ahead == 0) {
		snprintf(ahead, sizeof ahead, ", next in the queue");
	} else if (report->ahead > 0) {
		snprintf(ahead, sizeof ahead, ", position %" PRId64 " in the queue",
			 report->ahead + 1);
	}
	if (ms >= 0 && waiting.args->permits == 0) {
		snprintf(left, sizeof left, ", its lease has %" PRId64 " s left", seconds(ms));
	}
	snprintf(text, size, "%s%s%s",
		 waiting.args->permits > 0 ? "all permits are held" : "held by another", left,
		 ahead);
}

/* Time until the restart guard lets enough nodes vote. -1: that alone is not enough. */
static int64_t guard_left_ms(const struct redlock_report *report)
{
	uint32_t voters = voting(report, REDLOCK_VOTE_GRANTED) | voting(report, REDLOCK_VOTE_HELD) |
			  voting(report, REDLOCK_VOTE_NONE);
	return left_ms(report, REDLOCK_VOTE_WITHHELD, voters);
}

static void describe_no_quorum(const struct redlock_report *report, char *text, size_t size)
{
	int64_t ms = guard_left_ms(report);
	if (ms >= 0) {
		snprintf(text, size, "enough nodes vote in %" PRId64 " s", seconds(ms));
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

static void show(int status, const struct redlock_report *report)
{
	char name[64];
	char why[200];
	char line[400];
	if (!has_terminal()) {
		return;
	}
	const char *given = waiting.args->operands[0];
	out_escape(name, sizeof name, given, strlen(given));
	if (status == REDLOCK_EHELD) {
		describe_held(report, why, sizeof why);
	} else if (status == REDLOCK_EMISMATCH) {
		snprintf(why, sizeof why, "other clients have settings that do not fit");
	} else {
		describe_no_quorum(report, why, sizeof why);
	}
	snprintf(line, sizeof line, "redlock: %s: %" PRIu64 " s: %s", name,
		 report->waited_ms / 1000, why);
	/* A line that is too long would leave its first half behind. */
	size_t most = columns() - 1;
	fprintf(stderr, CLEAR "%.*s", (int)(most < sizeof line ? most : sizeof line), line);
	waiting.shown = true;
}

void progress_hide(void)
{
	if (waiting.shown) {
		fputs(CLEAR, stderr);
		waiting.shown = false;
	}
}

/* ---- What has to be said --------------------------------------------------------------------- */

static void say_no_quorum(const struct redlock_report *report)
{
	struct outcome outcome = {0};
	char why[EXPLAIN_NODES_MAX];
	bool guard = guard_left_ms(report) >= 0;
	/* Servers that were down at first may come up new, which is another reason to wait. */
	if ((guard ? waiting.told_guard : waiting.told_why) ||
	    report->waited_ms < (guard ? GUARD_PATIENCE_MS : PATIENCE_MS)) {
		return;
	}
	waiting.told_why = true;
	waiting.told_guard = guard;
	outcome_keep_nodes(&outcome, report);
	explain_list_nodes(&outcome, why, sizeof why);
	progress_hide();
	/* With --once, a log gets this only with -v: every machine waits for restarted servers, and
	 * cron would send mail from each. */
	(waiting.args->run.once_ms > 0 && !has_terminal() ? out_detail : out_note)(
		waiting.args->operands[0], "waiting: too few nodes can vote, %s needed: %s",
		majority_format_needed(&outcome.majority).text, why);
}

static void on_obstacle(enum obstacle obstacle, void *data)
{
	(void)data;
	waiting.obstacle = obstacle;
	if (waiting.session != NULL && obstacle != OBSTACLE_OTHER &&
	    waiting.args->run.once_ms == 0) {
		progress_hide();
		explain_obstacle(obstacle, true);
	}
}

static void ask_obstacle(void)
{
	const struct args *args = waiting.args;
	/* A semaphore has no single owner. */
	if (!waiting.asked && args->permits == 0) {
		waiting.asked = true;
		explain_ask_obstacle(waiting.session->client, args, on_obstacle, NULL);
	}
}

/* ---- The wait -------------------------------------------------------------------------------- */

void progress_begin(struct session *session, const struct args *args)
{
	waiting.session = session;
	waiting.args = args;
	waiting.shown = waiting.told_why = waiting.told_guard = waiting.asked = false;
	waiting.obstacle = OBSTACLE_OTHER;
}

void waiting_heard(struct redlock_lock *lock, int status, const struct redlock_report *report,
		   void *data)
{
	(void)lock;
	(void)data;
	if (waiting.session == NULL) {
		return;
	}
	if (status == REDLOCK_EHELD) {
		waiting.told_why = waiting.told_guard = false;
		ask_obstacle();
	} else if (status == REDLOCK_EMISMATCH) {
		progress_hide();
		explain_mismatches(waiting.session->client, waiting.args->operands[0]);
	} else {
		say_no_quorum(report);
	}
	show(status, report);
}

enum obstacle waiting_owner(void)
{
	return waiting.obstacle;
}

void progress_end(void)
{
	progress_hide();
	waiting.session = NULL;
}
