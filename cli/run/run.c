/* run.c - the verb run: a command that runs under the lock, and only under it. */
#include "run.h"

#include "../clock.h"
#include "../tool.h"
#include "../common/reason.h"
#include "../guardian/terminal.h"
#include "../verbs.h"
#include "../common/waiting.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define GUARDIAN_KILLED "the process that watches the lease was killed"

static const int watched_signals[] = {SIGINT,  SIGTERM, SIGHUP,	 SIGQUIT, SIGUSR1,
				      SIGUSR2, SIGTSTP, SIGCONT, 0};

static int check(struct args *args)
{
	const char *beside_once = once_refusal(args);
	if (args->shell_command != NULL && args->operand_count > 1) {
		return out_usage("run", "-c: takes the place of COMMAND, give only one of them");
	}
	if (args->shell_command == NULL && args->empty_command) {
		return out_usage("run", "--: expected a COMMAND behind it (was a variable not "
					"set?); to hold the lock without one, leave out the '--'");
	}
	if (beside_once != NULL) {
		return out_usage("run", "%s", beside_once);
	}
	if (args->fence && args->also_count > 0) {
		return out_usage("run", "--fence and --also: a fencing token is of one name");
	}
	if (args->shared && args->fence) {
		return out_usage("run", "--shared, --fence: not both");
	}
	if (args->shared && args->permits > 0) {
		return out_usage("run", "--shared, --permits: not both");
	}
	if (args->shared && args->also_count > 0) {
		return out_usage("run", "--shared and --also: only one of them");
	}
	if (args->permits > 0 && args->also_count > 0) {
		return out_usage("run", "--permits and --also: only one of them");
	}
	if (args->ttl_ms < PLAN_TTL_MIN_MS) {
		return out_usage("run",
				 "--ttl: expected at least %d ms, less leaves no time to "
				 "stop the command",
				 PLAN_TTL_MIN_MS);
	}
	if (args->kill_after_set && args->kill_after_ms > plan_grace_max_ms(args->ttl_ms)) {
		return out_usage("run",
				 "--kill-after: expected at most %u ms with a TTL of %u ms (half "
				 "of it is for renewals)",
				 plan_grace_max_ms(args->ttl_ms), args->ttl_ms);
	}
	return 0;
}

static void warn_of_wait(const struct args *args)
{
	if (args->wait_set && args->min_hold_ms > 0 && args->wait_ms >= args->min_hold_ms) {
		out_note(args->operands[0],
			 "warning: --wait is not shorter than --min-hold, so every machine that "
			 "waits runs the command, one after the other; for one machine alone, use "
			 "--once in place of both");
	}
}

static void choose_command(struct run *run)
{
	struct args *args = run->args;
	struct command *command = &run->command;
	plan_make(&run->plan, args->ttl_ms, args->kill_after_set, args->kill_after_ms);
	command->argv = args->operands + 1;
	if (args->shell_command != NULL) {
		run->shell_argv[0] = "/bin/sh";
		run->shell_argv[1] = "-c";
		run->shell_argv[2] = args->shell_command;
		command->argv = (char *const *)run->shell_argv;
	}
	command->lock_name = run->name;
	command->ttl_ms = args->ttl_ms;
	command->grace_ms = run->plan.grace_ms;
	command->terminal = terminal_open();
	command->tool = getpid();
	command->tool_group = getpgrp();
	sigprocmask(SIG_SETMASK, NULL, &command->signals);
}

static int open_grip(struct run *run)
{
	run->grip.on_at_risk = run_on_at_risk;
	run->grip.on_lost = run_on_lost;
	run->grip.on_waiting = run->args->once_ms > 0 ? once_heard : NULL;
	run->grip.data = run;
	return grip_open(&run->grip, &run->session, run->args, run->plan.at_risk_ms);
}

static int watch(struct run *run)
{
	uv_loop_t *loop = &run->session.loop;
	uv_timer_init(loop, &run->timer);
	run->timer.data = run;
	exporter_start(&run->exporter, loop, run->session.client, run->name, run->args->stats);
	follow_start(&run->follow, loop, run->session.client, run->args);
	int error = ward_watch(&run->ward, loop, run_on_news, run);
	if (error == 0) {
		error = signals_watch(&run->signals, loop, watched_signals, run_on_signal, run);
	}
	if (error != 0) {
		out_note(run->name, "%s", uv_strerror(error));
		return CODE_SYSTEM;
	}
	return 0;
}

static enum run_end end_of(const struct run *run)
{
	if (run->stopped_for_lease) {
		return RUN_LOST;
	}
	return !run->started && run->outcome.status == REDLOCK_ENOQUORUM ? RUN_NO_QUORUM : RUN_WELL;
}

static void unwatch(struct run *run)
{
	uv_close((uv_handle_t *)&run->timer, NULL);
	exporter_stop(&run->exporter, end_of(run));
	follow_stop(&run->follow);
	ward_unwatch(&run->ward);
	signals_close(&run->signals);
}

static bool acquire(struct run *run)
{
	waiting_begin(&run->session, run->args);
	once_begin(&run->once, run->args->max_ttl_ms);
	int status = grip_acquire(&run->grip, args_wait_ms(run->args), &run->outcome);
	if (status != 0) {
		outcome_set(&run->outcome, status, NULL);
	}
	session_run(&run->session, &run->outcome.done);
	waiting_end();
	once_end_wait(run);
	if (run->args->permits == 0) { /* A semaphore has no single owner. */
		run->owner = owner_find(&run->session, run->args, &run->outcome);
	}
	once_judge(run);
	return run->outcome.status == 0;
}

static void release(struct run *run)
{
	struct outcome released = {0};
	if (grip_release(&run->grip, &released) != 0) {
		return;
	}
	session_run(&run->session, &released.done);
	if (released.status == REDLOCK_ELOST) {
		out_note(run->name,
			 "the lock was lost before it was released: its lease had ended, or its "
			 "keys were deleted on the servers");
	} else if (released.status == REDLOCK_ENOQUORUM) {
		reason_note(&released, run->name,
			    "not released on enough nodes, so it may stay held until its lease is "
			    "over");
	}
}

static int command_code(int status)
{
	return WIFSIGNALED(status) ? CODE_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

static int exit_code(const struct run *run)
{
	if (run->refusal != 0) {
		return run->refusal == ENOENT ? CODE_NOT_FOUND : CODE_CANNOT_RUN;
	}
	if (run->guardian_died || run->stopped_for_lease) {
		return CODE_LOST;
	}
	if (run->finished) {
		return command_code(run->status);
	}
	if (run->signum != 0) {
		return CODE_SIGNAL + run->signum;
	}
	return outcome_acquire_code(&run->outcome, run->args->held_code);
}

/* A hold without a command ended, and not because it was asked to. */
static bool is_broken_off(const struct run *run)
{
	return run->started && !run_has_command(run) &&
	       (run->guardian_died || run->stopped_for_lease);
}

/* The lease is left to end by itself, so that there is time to stop what relies on it. */
static void describe_end_of_hold(const struct run *run, char *text, size_t size)
{
	const char *why = run->guardian_died ? GUARDIAN_KILLED : "lock lost";
	uint64_t left_ms = grip_validity_ms(&run->grip);
	if (left_ms > 0) {
		snprintf(text, size, "%s: another client may have the lock in %" PRIu64 " ms", why,
			 left_ms);
	} else {
		snprintf(text, size, "%s: another client may have the lock", why);
	}
}

static void describe(const struct run *run, char *text, size_t size)
{
	if (run->refusal != 0) {
		char shown[200];
		const char *program = run_has_command(run) ? run->command.argv[0] : "redlock";
		out_escape(shown, sizeof shown, program, strlen(program));
		snprintf(text, size, "cannot run '%s': %s", shown, strerror(run->refusal));
	} else if (is_broken_off(run)) {
		describe_end_of_hold(run, text, size);
	} else if (run->guardian_died) {
		snprintf(text, size, GUARDIAN_KILLED ", %s",
			 run->ward.goes_on ? "but a process of the command goes on"
					   : "command stopped");
	} else if (run->stopped_for_lease) {
		snprintf(text, size,
			 run->ward.goes_on ? "lock lost, but a process of the command goes on"
					   : "lock lost, command stopped");
	} else if (run->finished) {
		snprintf(text, size, run_has_command(run) ? "command ended" : "hold ended");
	} else if (run->signum != 0) {
		snprintf(text, size, "ended by signal %d before the command was started",
			 run->signum);
	} else if (run->outcome.reason == REDLOCK_EHELD) {
		snprintf(text, size,
			 "not run here: another machine may have held the lock and run the "
			 "command, but too few nodes confirmed it; check whether it ran");
	} else {
		outcome_describe(&run->outcome, text, size);
	}
}

static void print_json(const struct run *run, int code, const char *message)
{
	struct json json;
	json_begin(&json, stderr);
	json_string(&json, "event", "run");
	json_string(&json, "name", run->name);
	json_uint(&json, "ttl_ms", run->args->ttl_ms);
	json_uint(&json, "held_ms", run->held_ms);
	if (run->fence != 0) {
		json_uint(&json, "fence", run->fence);
	}
	if (run->slot >= 0) {
		json_int(&json, "slot", run->slot);
	}
	if (!run_has_command(run)) {
		/* There is no command to report on. */
	} else if (run->finished && WIFSIGNALED(run->status)) {
		json_int(&json, "command_signal", WTERMSIG(run->status));
	} else if (run->finished) {
		json_int(&json, "command_exit", WEXITSTATUS(run->status));
	}
	if (run->ward.goes_on) {
		json_bool(&json, "goes_on", true);
	}
	outcome_json(&json, &run->outcome, code, message);
	json_end(&json);
}

/* What to do about a command that cannot be run; "" if the system's words are enough. */
static const char *refusal_step(const struct run *run)
{
	const char *program = run->command.argv[0];
	struct stat file;
	if (run->refusal == EACCES && stat(program, &file) == 0 && S_ISDIR(file.st_mode)) {
		return ": it is a directory, so name a program in it";
	}
	if (run->refusal == EACCES) {
		return ": make it executable, 'chmod +x'";
	}
	if (run->refusal == ENOENT && strchr(program, '/') == NULL) {
		return ": it is in no directory of PATH, so give its whole path";
	}
	/* ENOENT is also the error for a missing interpreter. */
	return run->refusal == ENOENT && access(program, F_OK) == 0
		       ? ": the program that its first line names is missing"
		       : "";
}

/* The run failed only because the lock was not acquired. */
static bool is_refused(const struct run *run)
{
	return run->outcome.status != 0 && run->refusal == 0 && !run->guardian_died &&
	       !run->stopped_for_lease && !run->finished && run->signum == 0;
}

/* Called after the lock was released. */
static int report(struct run *run)
{
	char message[512];
	int code = exit_code(run);
	describe(run, message, sizeof message);
	outcome_explain(&run->outcome, run->name);
	if (run->finished && !run->stopped_for_lease) {
		out_detail(run->name, "%s with exit code %d", message, code);
	} else if (is_refused(run)) {
		reason_say(run->args, &run->outcome, run->owner, message);
	} else if (run->stopped_for_lease) {
		reason_note(&run->outcome, run->name, message);
	} else {
		out_note(run->name, "%s%s", message, refusal_step(run));
	}
	if (run->args->manner.json) {
		print_json(run, code, message);
	}
	return code;
}

/* Exit at once, and release nothing: the work that relies on the lock has to stop first, or the
 * lease has to keep late machines out. */
static _Noreturn void leave(struct run *run)
{
	int code = report(run);
	unwatch(run);
	ward_dismiss(&run->ward);
	session_keep(code);
}

static int under_lock(struct run *run)
{
	int code = open_grip(run);
	if (code != 0) {
		return code;
	}
	code = watch(run);
	if (code == 0 && acquire(run)) {
		run->fence = run->outcome.fence;
		run->slot = grip_slot(&run->grip);
		reason_warn(run->args, &run->outcome);
		run_hold(run);
		if (run->left || is_broken_off(run)) {
			leave(run);
		}
		release(run);
	}
	unwatch(run);
	grip_free(&run->grip);
	return code;
}

int verb_run(struct args *args)
{
	struct run run = {.args = args, .slot = -1};
	int code = check(args);
	if (code == 0) {
		code = args_find_nodes(args);
	}
	if (code != 0) {
		return code;
	}
	warn_of_wait(args);
	once_choose(args);
	run.name = args->operands[0];
	choose_command(&run);
	int error = ward_fork(&run.ward, &run.command);
	if (error != 0) {
		out_note(run.name, "cannot start a process: %s", strerror(error));
		return CODE_SYSTEM;
	}
	code = session_open(&run.session, args);
	if (code == 0) {
		code = under_lock(&run);
		session_close(&run.session);
	}
	ward_dismiss(&run.ward);
	return code != 0 ? code : report(&run);
}
