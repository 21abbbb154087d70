/* once.c - run --once: one of several machines runs COMMAND, and the others skip it.
 *
 * The library reports when this run is done or alive on another machine (unless_held). Until then,
 * a machine keeps trying for as long as the obstacle may take to clear by itself:
 *
 *   the votes are split, or keys of a dead client are left      the longest TTL
 *   servers are new or restarted, and may have forgotten locks  the longest TTL
 *   restarted servers load their data                           the longest TTL
 *   anything else: servers down, wrong passwords...             --quorum-wait
 *
 * Each of the first three is timed from when it was first seen, so that servers which restart again
 * and again cannot make a machine wait forever. The last stays below the time of --once, because
 * the others may be running COMMAND meanwhile.
 *
 * After COMMAND, min_hold.c decides what becomes of the lock; the steps that only --once takes are
 * at the end of this file. */
#include "run.h"

#include "../common/inspection.h"
#include "../common/majority.h"
#include "../tool.h"

#include <inttypes.h>
#include <string.h>

/* The time allowed for a lost connection, or for a slow first connection. */
#define TROUBLE_MS 5000

/* ---- Options --------------------------------------------------------------------------------- */

const char *once_refusal(const struct args *args)
{
	if (args->run.once_ms == 0) {
		return NULL;
	}
	if (args->operand_count < 2 && args->run.shell_command == NULL) {
		return "--once: needs a COMMAND to run";
	}
	if (args->wait.never || args->wait.limit_set) {
		return "--once cannot be combined with -n or -w, because it keeps trying until one "
		       "machine has the lock";
	}
	if (args->run.min_hold_ms > 0) {
		return "--once cannot be combined with --min-hold, because it already holds the "
		       "lock for its own duration";
	}
	if (args->permits > 0 || args->run.shared) {
		return "--once cannot be combined with --permits or --shared, which let several "
		       "machines run COMMAND";
	}
	if (args->run.once_ms < args->client.ttl_ms) {
		return "--once: shorter than --ttl, so a machine whose clock is behind could run "
		       "COMMAND again (a plain number is seconds)";
	}
	if (args->wait.quorum_ms >= args->run.once_ms) {
		return "--quorum-wait: not shorter than --once, so a machine that is cut off could "
		       "run COMMAND again";
	}
	return NULL;
}

/* ---- The wait -------------------------------------------------------------------------------- */

/* A restarted node does not vote for the longest TTL plus 2 %; then it has to be asked again. */
static uint64_t guard_ms_of(uint32_t max_ttl_ms)
{
	return (uint64_t)max_ttl_ms + max_ttl_ms / 20 + TROUBLE_MS;
}

uint64_t once_trouble_ms(const struct args *args)
{
	uint64_t once_ms = args->run.once_ms, guard_ms = guard_ms_of(args->client.max_ttl_ms);
	uint64_t ms = once_ms / 10 > TROUBLE_MS ? once_ms / 10 : TROUBLE_MS;
	if (args->wait.quorum_ms != 0) {
		return args->wait.quorum_ms;
	}
	ms = ms < guard_ms ? ms : guard_ms;
	return ms < once_ms / 2 ? ms : once_ms / 2;
}

void once_begin(struct once *once, uint32_t max_ttl_ms, uint64_t trouble_ms)
{
	uint64_t guard_ms = guard_ms_of(max_ttl_ms);
	uint64_t start_ms = guard_ms > trouble_ms ? guard_ms : trouble_ms;
	*once = (struct once){.patience_ms = {
				      [ONCE_HELD] = guard_ms,
				      [ONCE_RESTARTED] = start_ms,
				      [ONCE_LOADING] = start_ms,
				      [ONCE_TROUBLE] = trouble_ms,
			      }};
}

static enum once_state state_of(int status, const struct redlock_report *report)
{
	struct majority now = majority_of(report->lists, report->list_count);
	struct majority majority = majority_after_guard(&now);
	/* The nodes that vote, or will vote after their restart guard. */
	uint32_t healthy = nodes_that_vote(report) | nodes_with_vote(report, REDLOCK_VOTE_WITHHELD);
	uint32_t loading = 0;
	if (status != REDLOCK_ENOQUORUM) {
		return status == REDLOCK_EHELD ? ONCE_HELD : ONCE_TROUBLE;
	}
	for (size_t i = 0; i < report->node_count; i++) {
		loading |= (uint32_t)(report->error_codes[i] == REDLOCK_NODE_ERROR_LOADING) << i;
	}
	if (majority_reached(&majority, healthy)) {
		return ONCE_RESTARTED;
	}
	return majority_reached(&majority, healthy | loading) ? ONCE_LOADING : ONCE_TROUBLE;
}

bool once_goes_on(struct once *once, int status, const struct redlock_report *report)
{
	enum once_state state = state_of(status, report);
	if (!once->seen[state]) {
		once->seen[state] = true;
		once->since_ms[state] = once->last_ms; /* The earliest possible start. */
	}
	if (state != ONCE_TROUBLE) {
		once->seen[ONCE_TROUBLE] = false; /* A later failure gets a new time limit. */
	}
	once->last_ms = report->waited_ms;
	return report->waited_ms < once->since_ms[state] + once->patience_ms[state];
}

void once_on_waiting(struct run *run, int status, const struct redlock_report *report)
{
	bool is_futile = run->progress.obstacle != OBSTACLE_OTHER;
	if (!is_futile && once_goes_on(&run->once, status, report)) {
		return;
	}
	outcome_set(&run->trouble, status == REDLOCK_EHELD ? REDLOCK_ETIMEDOUT : status, report);
	redlock_cancel(run->lock);
}

void once_end_wait(struct run *run)
{
	if (run->trouble.done && run->outcome.status == REDLOCK_ECANCELED && run->signum == 0) {
		run->outcome = run->trouble;
	}
}

void once_judge(struct run *run)
{
	struct args *args = run->args;
	const struct outcome *outcome = &run->outcome;
	bool is_lock = run->explain.obstacle == OBSTACLE_OTHER;
	bool is_in_the_way =
		outcome->reason == REDLOCK_EBUSY || outcome->reason == REDLOCK_EOTHERDATA;
	if (args->run.once_ms == 0 || (is_lock && is_in_the_way)) {
		return; /* As for any other holder: status 75, or what -E says. */
	}
	/* Unless this run is done or alive elsewhere, COMMAND may have run nowhere. */
	args->wait.quiet_if_held = is_lock && outcome->status == REDLOCK_EHELD;
	args->run.held_code = args->wait.quiet_if_held ? CODE_OK : CODE_NO_QUORUM;
}

/* ---- After the command ----------------------------------------------------------------------- */

struct question {
	bool done, is_revoked;
};

static void on_peeked(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, void *data)
{
	struct question *question = data;
	(void)client;
	question->done = true;
	question->is_revoked = status == 0 && is_revoked_token(holder->owner, holder->owner_len);
}

bool once_is_revoked(struct run *run)
{
	struct question question = {0};
	if (redlock_peek(run->session.client, run->name, strlen(run->name), on_peeked, &question) ==
	    0) {
		session_run(&run->session, &question.done);
	}
	if (question.is_revoked) {
		out_note(run->name,
			 "the lease was revoked after the command had exited, so it may run again");
	}
	return question.is_revoked;
}

bool once_acquire_again(struct run *run, uint64_t wait_ms)
{
	struct outcome outcome = {0};
	if (redlock_acquire(run->lock, wait_ms, outcome_on_done, &outcome) != 0) {
		return false;
	}
	out_detail(run->name, "the lease %s: acquiring the lock again", run_how_lost(run));
	session_run(&run->session, &outcome.done);
	if (outcome.status == 0) {
		run->checked = true; /* The command did not run under this lease. */
		run->lost = false;
		run->outcome.status = 0;
	} else if (outcome.status == REDLOCK_EHELD) {
		out_note(run->name,
			 "the lease %s after the command had exited, and another machine has the "
			 "lock now: it may run the command again",
			 run_how_lost(run));
	}
	/* After another machine's failed attempt, the lock may still be free. */
	return outcome.status == 0 || (outcome.reason != 0 && outcome.reason != REDLOCK_EBUSY &&
				       outcome.reason != REDLOCK_EOTHERDATA);
}

bool once_remember(struct run *run, uint32_t duration_ms)
{
	struct outcome stored = {0};
	run->remembers = redlock_remember(run->lock, duration_ms, outcome_on_done, &stored) == 0;
	if (!run->remembers) {
		return false;
	}
	session_run(&run->session, &stored.done);
	run->taken = run->taken || (stored.status == REDLOCK_ELOST && !run->checked);
	run->checked = true;
	if (stored.status == 0) {
		out_detail(run->name, "held for another %" PRIu32 " ms (--once)", duration_ms);
	} else if (stored.status == REDLOCK_ENOQUORUM) {
		out_note(run->name,
			 "too few nodes have recorded this run so far, so a late machine may "
			 "repeat it: %s",
			 stored.words.text);
	}
	while (run->remembers && !run->interrupted) {
		run->woken = false;
		session_run(&run->session, &run->woken);
	}
	return true;
}

void once_on_record_over(struct run *run, int status)
{
	run->remembers = false;
	run->woken = true;
	if (status == REDLOCK_ELOST) {
		out_note(run->name, "the record of this run was revoked or lost, and if another "
				    "machine has the lock now, it may run the command again");
	}
}
