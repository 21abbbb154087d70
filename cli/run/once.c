/* once.c - run --once: one of several machines runs COMMAND, and the others leave it alone; pure.
 */
#include "once.h"

#include "../tool.h"
#include "../common/majority.h"

#include <string.h>

/* For a lost connection, or a slow first one. */
#define TROUBLE_MS 5000

/* ---- Options --------------------------------------------------------------------------------- */

const char *once_refusal(const struct args *args)
{
	if (args->once_ms == 0) {
		return NULL;
	}
	if (args->operand_count < 2 && args->shell_command == NULL) {
		return "--once: needs a COMMAND to run";
	}
	if (args->no_wait || args->wait_set) {
		return "--once and -n or -w: only one of them, since --once goes on trying until "
		       "one machine has the lock";
	}
	if (args->min_hold_ms > 0) {
		return "--once and --min-hold: only one of them, since --once holds the lock for "
		       "its own time";
	}
	if (args->quiet_if_held || args->held_code_set) {
		return "--once: needs no --quiet-if-held and no -E, since it says nothing and ends "
		       "with 0 if another machine has the lock";
	}
	if (args->permits > 0 || args->shared) {
		return "--once: not together with --permits or --shared, which let several "
		       "machines run COMMAND";
	}
	if (args->once_ms < args->ttl_ms) {
		return "--once: shorter than --ttl, so that a machine whose clock is late could "
		       "run COMMAND again (a plain number is seconds)";
	}
	return NULL;
}

void once_choose(struct args *args)
{
	if (args->once_ms > 0) {
		args->quiet_if_held = true;
		args->held_code = CODE_OK;
	}
}

/* ---- The wait -------------------------------------------------------------------------------- */

void once_begin(struct once *once, uint32_t max_ttl_ms)
{
	/* A restarted node does not vote for the longest TTL plus 2 %; then it has to be asked
	 * again. */
	uint64_t guard_ms = (uint64_t)max_ttl_ms + max_ttl_ms / 20 + TROUBLE_MS;
	*once = (struct once){.patience_ms = {
				      [ONCE_HELD] = guard_ms,
				      [ONCE_RESTARTED] = guard_ms,
				      [ONCE_LOADING] = guard_ms,
				      [ONCE_TROUBLE] = TROUBLE_MS,
			      }};
}

static enum once_state state_of(int status, const struct redlock_report *report)
{
	struct lists now = lists_keep(report->lists, report->list_count);
	struct lists lists = lists_after_guard(&now);
	uint32_t well = 0; /* Nodes that vote, or will after their restart. */
	uint32_t loading = 0;
	if (status != REDLOCK_ENOQUORUM) {
		return status == REDLOCK_EHELD ? ONCE_HELD : ONCE_TROUBLE;
	}
	for (size_t i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];
		bool votes = node->vote == REDLOCK_VOTE_GRANTED ||
			     node->vote == REDLOCK_VOTE_HELD || node->vote == REDLOCK_VOTE_NONE;
		well |= (uint32_t)(votes || node->vote == REDLOCK_VOTE_WITHHELD) << i;
		loading |= (uint32_t)(strstr(node->error, "LOADING") != NULL) << i;
	}
	if (lists_agree(&lists, well)) {
		return ONCE_RESTARTED;
	}
	return lists_agree(&lists, well | loading) ? ONCE_LOADING : ONCE_TROUBLE;
}

bool once_goes_on(struct once *once, int status, const struct redlock_report *report)
{
	enum once_state state = state_of(status, report);
	if (!once->seen[state]) {
		once->seen[state] = true;
		once->since_ms[state] = once->last_ms; /* The earliest possible start. */
	}
	if (state != ONCE_TROUBLE) {
		once->seen[ONCE_TROUBLE] = false; /* The trouble is over. */
	}
	once->last_ms = report->waited_ms;
	return report->waited_ms < once->since_ms[state] + once->patience_ms[state];
}
