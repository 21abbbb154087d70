/* once_run.c - run --once: the wait for the lock, and what becomes of it after COMMAND. */
#include "run.h"

#include "../tool.h"
#include "../common/waiting.h"

#include <inttypes.h>
#include <string.h>

void once_heard(int status, const struct redlock_report *report, void *data)
{
	struct run *run = data;
	bool in_vain = waiting_owner() != OWNER_OTHER;
	if (!in_vain && once_goes_on(&run->once, status, report)) {
		return;
	}
	outcome_set(&run->trouble, status == REDLOCK_EHELD ? REDLOCK_ETIMEDOUT : status, report);
	grip_cancel(&run->grip);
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
	if (args->once_ms > 0 &&
	    (run->outcome.status != REDLOCK_EHELD || run->owner != OWNER_OTHER)) {
		/* No other machine is known to hold the lock, so COMMAND may have run nowhere. */
		args->quiet_if_held = false;
		args->held_code = CODE_NO_QUORUM;
	}
}

bool once_acquire_again(struct run *run, uint64_t wait_ms)
{
	struct outcome outcome = {0};
	run->grip.on_waiting = NULL; /* This wait does not give up early. */
	if (grip_acquire(&run->grip, wait_ms, &outcome) != 0) {
		return false;
	}
	out_detail(run->name, "the lease %s: acquiring the lock again", run_how_lost(run));
	session_run(&run->session, &outcome.done);
	if (outcome.status == 0) {
		run->lost = false;
		run->outcome.status = 0;
	} else if (outcome.status == REDLOCK_EHELD) {
		out_note(run->name,
			 "the lease %s after the command had ended, and another "
			 "machine has the lock now: it may run the command again",
			 run_how_lost(run));
	}
	/* After another machine's failed attempt, the lock may still be free. */
	return outcome.status == 0 || outcome.reason == REDLOCK_EHELD;
}

/* A lock object has one TTL for life, so a second one takes over the lease to make it longer.
 * Returns the new validity, or 0. */
static uint64_t prolong(struct run *run, const char *token, uint32_t ttl_ms)
{
	struct redlock_lock_options options;
	struct outcome outcome = {0};
	redlock_lock_options_init(&options);
	options.ttl_ms = ttl_ms;
	options.token = token;
	options.token_len = strlen(token);
	grip_free(&run->grip);
	run->grip.lock = NULL;
	if (session_lock(&run->session, run->args, &options, &run->grip.lock) != 0 ||
	    redlock_extend(run->grip.lock, outcome_on_done, &outcome) != 0) {
		return 0;
	}
	session_run(&run->session, &outcome.done);
	return outcome.status == 0 ? outcome.validity_ms : 0;
}

void once_leave(struct run *run, uint32_t ttl_ms)
{
	char token[REDLOCK_TOKEN_MAX + 1];
	const char *own = grip_token(&run->grip);
	uint64_t left_ms = grip_validity_ms(&run->grip);
	snprintf(token, sizeof token, "%s", own != NULL ? own : "");
	if (redlock_leave(run->grip.lock) != 0) {
		return;
	}
	run->left = true;
	uint64_t longer_ms = ttl_ms > left_ms ? prolong(run, token, ttl_ms) : 0;
	out_detail(run->name, "not released: the lease expires in %" PRIu64 " ms (--once)",
		   longer_ms > left_ms ? longer_ms : left_ms);
}
