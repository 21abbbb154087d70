/* run.c - the verb run: a command that runs under the lock, and only under it.
 *
 *   fork the guardian ---> acquire ---> hold ---> --min-hold, --once ---> release ---> report
 *
 * The library renews the lease, and the guardian (../guardian) starts the command and stops it in
 * time. While the lock is held, this file tells the guardian of renewals, handles the guardian's
 * reports about the command, and passes signals to the command. */
#include "run.h"

#include "../tool.h"
#include "min_hold.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* Pause after a failure to acquire the lock again. */
#define RETRY_MS 100
/* The guardian may stop the command just before the library reports why the lease is at risk. */
#define REASON_MS 10

#define GUARDIAN_KILLED "the process that watches the lease was killed"
#define MAX_HOLD_PASSED "--max-hold has passed"

/* ---- Options --------------------------------------------------------------------------------- */

static int check_max_hold(const struct run_args *args)
{
	if (args->max_hold_ms == 0) {
		return 0;
	}
	if (args->max_hold_ms < DEADLINES_TTL_MIN_MS) {
		return out_usage("run", "--max-hold: expected at least %d ms, or 0 for no limit",
				 DEADLINES_TTL_MIN_MS);
	}
	if (args->min_hold_ms > args->max_hold_ms) {
		return out_usage("run", "--max-hold: shorter than --min-hold, which has to hold "
					"the lock for its whole duration");
	}
	return 0;
}

static int check(struct args *args)
{
	const char *beside_once = once_refusal(args);
	if (args->run.shell_command != NULL && args->operand_count > 1) {
		return out_usage("run", "-c and COMMAND cannot be combined");
	}
	if (args->run.shell_command != NULL && args->run.shell_command[0] == '\0') {
		return out_usage("run", "-c: must not be empty (was a variable not set?)");
	}
	if (args->run.shell_command == NULL && args->run.empty_command) {
		return out_usage("run", "--: expected a COMMAND after it (was a variable not "
					"set?); to hold the lock without one, leave out the '--'");
	}
	/* Only a name that starts with '-' needs the dashes, so this is `run $UNSET -- job`. */
	if (args->run.dashes_first && args->operand_count == 1 && args->run.shell_command == NULL &&
	    args->operands[0][0] != '-') {
		return out_usage("run", "is NAME missing before '--' (was a variable not set?); to "
					"hold a lock without a COMMAND, leave out the '--'");
	}
	if (beside_once != NULL) {
		return out_usage("run", "%s", beside_once);
	}
	if (args->run.shared && args->run.fence) {
		return out_usage("run", "--shared and --fence cannot be combined");
	}
	if (args->run.shared && args->permits > 0) {
		return out_usage("run", "--shared and --permits cannot be combined");
	}
	if (args->run.shared && args->run.also_count > 0) {
		return out_usage("run", "--shared and --also cannot be combined");
	}
	if (args->permits > 0 && args->run.also_count > 0) {
		return out_usage("run", "--permits and --also cannot be combined");
	}
	if (args->client.ttl_ms < DEADLINES_TTL_MIN_MS) {
		return out_usage(
			"run", "--ttl: expected at least %d ms, to leave time to stop the command",
			DEADLINES_TTL_MIN_MS);
	}
	if (args->run.kill_after_set &&
	    args->run.kill_after_ms > deadlines_grace_max_ms(args->client.ttl_ms)) {
		return out_usage("run",
				 "--kill-after: expected at most %u ms with a TTL of %u ms (half "
				 "of the TTL is reserved for renewals)",
				 deadlines_grace_max_ms(args->client.ttl_ms), args->client.ttl_ms);
	}
	return check_max_hold(&args->run);
}

static void warn_of_wait(const struct args *args)
{
	if (args->wait.limit_set && args->run.min_hold_ms > 0 &&
	    args->wait.limit_ms >= args->run.min_hold_ms) {
		out_note(args->operands[0],
			 "warning: --wait is not shorter than --min-hold, so every waiting machine "
			 "will run the command in turn; to run it on only one machine, use --once "
			 "instead of both");
	}
}

static void choose_command(struct run *run)
{
	struct args *args = run->args;
	struct command *command = &run->command;
	deadlines_init(&run->deadlines, args->client.ttl_ms, args->run.kill_after_set,
		       args->run.kill_after_ms);
	command->argv = args->operands + 1;
	if (args->run.shell_command != NULL) {
		run->shell_argv[0] = "/bin/sh";
		run->shell_argv[1] = "-c";
		run->shell_argv[2] = args->run.shell_command;
		command->argv = (char *const *)run->shell_argv;
	}
	command->lock_name = run->name;
	command->ttl_ms = args->client.ttl_ms;
	command->grace_ms = run->deadlines.grace_ms;
	command->single_child = args->run.single_child;
	command->terminal = terminal_open();
	command->tool = getpid();
	command->tool_group = getpgrp();
	sigprocmask(SIG_SETMASK, NULL, &command->signals);
}

/* ---- Announcing the lock, when there is no command ------------------------------------------- */

static void fence_and_slot_json(struct json *json, const struct run *run)
{
	if (run->fence != 0) {
		json_uint(json, "fence", run->fence);
	}
	if (run->slot >= 0) {
		json_int(json, "slot", run->slot);
	}
}

static void print_held_json(const struct run *run)
{
	struct json json = json_event(stdout, "held");
	json_string(&json, "name", out_name(run->name));
	fence_and_slot_json(&json, run);
	json_end(&json);
}

static void print_held_text(const struct run *run, const char *name)
{
	printf("redlock: %s: held until Ctrl-C or TERM", name);
	if (run->fence != 0) {
		printf(", fencing token %" PRIu64, run->fence);
	}
	if (run->slot >= 0) {
		printf(", slot %d", run->slot);
	}
	printf("\n");
	fflush(stdout);
}

/* sd_notify(3) in a few lines, so that the tool does not need libsystemd. */
static void notify_service_manager(const char *name)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	char text[300];
	const char *path = getenv("NOTIFY_SOCKET");
	size_t length = path != NULL ? strlen(path) : 0;
	if (length < 2 || length >= sizeof address.sun_path || strchr("/@", path[0]) == NULL) {
		return;
	}
	memcpy(address.sun_path, path, length);
	if (path[0] == '@') {
		address.sun_path[0] = '\0'; /* An abstract socket address. */
	}
	snprintf(text, sizeof text, "READY=1\nSTATUS=holds the lock %s", name);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return;
	}
	sendto(fd, text, strlen(text), MSG_NOSIGNAL, (struct sockaddr *)&address,
	       (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length));
	close(fd);
}

/* One line on standard output, and READY=1 for a service manager that waits for it. The owner token
 * is not printed: standard output may be a log. */
static void announce_held(const struct run *run)
{
	char name[200];
	out_escape_string(name, sizeof name, run->name);
	if (run->args->manner.json) {
		print_held_json(run);
	} else if (!run->args->manner.quiet) {
		print_held_text(run, name);
	}
	notify_service_manager(name);
}

/* ---- Keeping the guardian up to date --------------------------------------------------------- */

static void check_lease(struct run *run);

static void on_check_timer(uv_timer_t *timer)
{
	check_lease(timer->data);
}

static void arm(struct run *run, uv_timer_cb cb, uint64_t pause_ms)
{
	/* Timers count from the loop's last look at the clock. */
	uv_update_time(&run->session.loop);
	uv_timer_start(&run->timer, cb, pause_ms, 0);
}

static void end(struct run *run)
{
	run->over = true;
	run->woken = true;
	uv_timer_stop(&run->timer);
}

/* Returns how much of the lease the command may use. With --once, the lock has to outlast a command
 * that ends in time, so the library cannot be left to end the lease at --max-hold. */
static uint64_t usable_ms(const struct run *run, uint64_t now_ms)
{
	uint64_t max_hold_ms = deadlines_max_hold_ms(&run->deadlines, run->args->run.max_hold_ms);
	uint64_t validity_ms = redlock_lock_validity_ms(run->lock);
	uint64_t end_ms = run->asked_at_ms + max_hold_ms;
	if (max_hold_ms == 0 || now_ms + validity_ms <= end_ms) {
		return validity_ms;
	}
	return end_ms > now_ms ? end_ms - now_ms : validity_ms > 0;
}

/* The time ends because of --max-hold if TERM is due no earlier than that allows. The slack covers
 * the delay in taking asked_at_ms. */
static bool is_at_max_hold(const struct run *run, uint64_t now_ms, uint64_t validity_ms)
{
	uint64_t max_hold_ms = deadlines_max_hold_ms(&run->deadlines, run->args->run.max_hold_ms);
	return max_hold_ms != 0 &&
	       now_ms + validity_ms + run->deadlines.slack_ms >= run->asked_at_ms + max_hold_ms;
}

static void order_times(struct run *run, struct order *order, uint64_t now_ms, uint64_t validity_ms)
{
	order->term_at_ms = deadlines_term_at_ms(&run->deadlines, now_ms, validity_ms);
	order->kill_at_ms = deadlines_kill_at_ms(&run->deadlines, now_ms, validity_ms);
	order->at_max_hold = is_at_max_hold(run, now_ms, validity_ms);
	run->told_ms = order->kill_at_ms;
	control_order(&run->control, order);
}

static void start(struct run *run, uint64_t now_ms, uint64_t validity_ms)
{
	struct order order = {.kind = ORDER_START, .fence = run->fence, .slot = run->slot};
	const char *token = redlock_lock_token(run->lock, NULL);
	if (token == NULL) {
		return;
	}
	snprintf(order.token, sizeof order.token, "%s", token);
	run->started = true;
	order_times(run, &order, now_ms, validity_ms);
}

/* TERM at once. KILL comes after the grace, or at the time that the guardian knows if that is
 * sooner; for a lease that has expired, that time has passed. */
static void lose(struct run *run)
{
	run->lost = true;
	if (run->outcome.status == 0) {
		run->outcome.status = REDLOCK_EEXPIRED;
	}
	if (run->started && !run->over) {
		control_order(&run->control,
			      &(struct order){.kind = ORDER_LEASE, .kill_at_ms = run->told_ms});
		control_wake(&run->control);
	} else {
		end(run);
	}
}

/* Tell the guardian the new times when the lease was renewed. The clock is read before the
 * validity, so a delay in between only makes the times earlier. A command is not started under a
 * lease with little time left, since the command would get TERM at once: the library renews such a
 * lease first. */
static void check_lease(struct run *run)
{
	uint64_t now_ms = clock_ms();
	uint64_t validity_ms = usable_ms(run, now_ms);
	uint64_t kill_at_ms = deadlines_kill_at_ms(&run->deadlines, now_ms, validity_ms);
	bool is_last = is_at_max_hold(run, now_ms, validity_ms);
	/* The renewal that reaches --max-hold may gain very little, and no other follows. */
	uint32_t step_ms = is_last ? 1 : run->deadlines.step_ms;
	if (run->over) {
		return;
	}
	if (validity_ms == 0) {
		lose(run);
		return;
	}
	if (!run->started && validity_ms > run->deadlines.at_risk_ms) {
		start(run, now_ms, validity_ms);
	} else if (!run->started && is_last) {
		run->at_max_hold = true;
		run->outcome.status = REDLOCK_EEXPIRED;
		end(run);
		return;
	} else if (run->started && kill_at_ms >= run->told_ms + step_ms) {
		order_times(run, &(struct order){.kind = ORDER_LEASE}, now_ms, validity_ms);
	}
	arm(run, on_check_timer, deadlines_pause_ms(&run->deadlines, validity_ms));
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct run *run = data;
	(void)lock;
	/* The guardian's deadline is the same, and its news may have come first. */
	if (!run->over || run->stopped_for_lease) {
		outcome_keep_nodes(&run->outcome, status, report);
		run->has_reason = true;
	}
	if (run->over) {
		return;
	}
	out_detail(run->name, "the lease is at risk: %" PRIu64 " ms are left",
		   run->outcome.validity_ms);
	check_lease(run);
	control_wake(&run->control);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct run *run = data;
	(void)lock;
	if (run->remembers) {
		once_on_record_over(run, status);
		return;
	}
	run->taken = run->taken || (status == REDLOCK_ELOST && !run->checked);
	run->outcome.status = status;
	outcome_keep_nodes(&run->outcome, status, report);
	run->has_reason = true;
	lose(run);
	if (status == REDLOCK_ELOST && !run->over) {
		out_note(run->name,
			 "the lease is lost: its keys were deleted or replaced on the servers");
	} else if (run->started && !run->over) {
		control_kill(&run->control);
	}
}

/* ---- Signals --------------------------------------------------------------------------------- */

static const int watched_signals[] = {SIGINT,  SIGTERM, SIGHUP,	 SIGQUIT,  SIGUSR1, SIGUSR2,
				      SIGTSTP, SIGCONT, SIGCHLD, SIGWINCH, 0};

static void pass_on(struct run *run, int signum)
{
	bool asks_to_exit = signum != SIGUSR1 && signum != SIGUSR2;
	run->interrupted = run->interrupted || asks_to_exit;
	if (run->started && !run->over) {
		run->forwarded = asks_to_exit ? signum : run->forwarded;
		control_signal(&run->control, signum);
		return;
	}
	if (run->finished && !asks_to_exit) {
		return;
	}
	if (run->signum == 0) {
		run->signum = signum;
	}
	if (run->checks || redlock_cancel(run->lock) != 0) {
		end(run);
	}
}

/* Suspend the tool like any other program, and the command with it. The guardian keeps running, and
 * ends the command in time if the tool is not continued. */
static void stop(struct run *run)
{
	if (run->started && !run->over) {
		control_signal(&run->control, SIGTSTP);
	}
	out_hide_line();
	raise(SIGSTOP);
}

static void resume(struct run *run)
{
	if (!run->started || run->over) {
		return;
	}
	check_lease(run);
	if (!run->lost) {
		control_order(&run->control, &(struct order){.kind = ORDER_RESUME});
	}
}

static void on_signal(int signum, void *data)
{
	struct run *run = data;
	if (signum == SIGTSTP) {
		stop(run);
	} else if (signum == SIGCONT) {
		resume(run);
	} else if (signum == SIGCHLD) {
		control_reap(&run->control);
	} else if (signum == SIGWINCH) {
		/* Resizing a terminal must not cancel a wait, or count as an interruption. */
		if (run->command.single_child && run->started && !run->over) {
			control_signal(&run->control, signum);
		}
	} else {
		pass_on(run, signum);
	}
}

/* ---- Reports of the guardian ----------------------------------------------------------------- */

static void on_gone(struct run *run, const struct news *news)
{
	run->finished = !news->no_status;
	run->status = news->value;
	run->stopped_for_lease = news->for_lease;
	run->at_max_hold = news->for_lease && news->at_max_hold;
	run->stopped_by_signal = news->by_signal;
	run->int_at_terminal =
		news->had_terminal && WIFSIGNALED(run->status) && WTERMSIG(run->status) == SIGINT;
	run->over = true;
	if (news->for_lease && run->outcome.status == 0) {
		/* The guardian ended the command shortly before the lease ran out. */
		run->outcome.status = REDLOCK_EEXPIRED;
	}
}

static void on_news(struct control *control, const struct news *news, void *data)
{
	struct run *run = data;
	(void)control;
	if (news == NULL) {
		run->guardian_died = true;
		redlock_cancel(run->lock);
		end(run);
		return;
	}
	switch (news->kind) {
	case NEWS_STARTED:
		run->began_at_ms = clock_ms();
		out_detail(run->name, "started process %d", news->value);
		if (!run_has_command(run)) {
			announce_held(run);
		}
		break;
	case NEWS_REFUSED:
		run->refusal = news->value;
		end(run);
		break;
	case NEWS_ENDING:
		if (run_has_command(run) && !run->lost) {
			out_note(run->name, "%s, stopping the command",
				 news->at_max_hold ? MAX_HOLD_PASSED : "the lease is running out");
		}
		break;
	case NEWS_STOPPED:
		/* Ctrl-Z reached the command only; it was meant for the job. */
		kill(0, SIGTSTP);
		break;
	case NEWS_GONE:
		on_gone(run, news);
		break;
	}
}

/* ---- Holding the lock ------------------------------------------------------------------------ */

static void on_hold_over(uv_timer_t *timer)
{
	struct run *run = timer->data;
	run->woken = true;
}

/* Ends early for a signal, or the loss of the lease. */
static void wait_ms(struct run *run, uint64_t ms)
{
	run->woken = false;
	/* The loop's clock may be up to a millisecond ahead of clock_ms(). */
	arm(run, on_hold_over, ms + 1);
	session_run(&run->session, &run->woken);
	uv_timer_stop(&run->timer);
}

static void keep(struct run *run, uint64_t rest_ms)
{
	out_detail(run->name, "held for another %" PRIu64 " ms (%s)", rest_ms,
		   run->args->run.once_ms > 0 ? "--once" : "--min-hold");
	wait_ms(run, rest_ms);
	if (run->lost && run->args->run.once_ms == 0) {
		out_note(run->name,
			 "the lease %s before --min-hold had passed: another machine may have "
			 "the lock now",
			 run_how_lost(run));
	}
}

/* A service manager signals all processes at once, so the command may have died of the signal
 * before the guardian could pass it on. */
static bool ran_to_its_end(const struct run *run)
{
	return run->finished && !run->stopped_for_lease && !run->stopped_by_signal &&
	       !(run->interrupted && WIFSIGNALED(run->status));
}

/* A release or a record shows whether the keys have survived the command. If the lease is kept
 * instead, a renewal has to show it now, because a later loss does not concern the command. */
static void check_keys(struct run *run)
{
	struct outcome renewed = {0};
	run->checks = redlock_extend(run->lock, outcome_on_done, &renewed) == 0;
	if (run->checks) {
		session_run(&run->session, &renewed.done);
	}
	if (renewed.status == REDLOCK_ELOST) {
		session_run(&run->session, &run->lost);
	}
	run->checks = false;
	run->checked = true;
}

static void obey_min_hold(struct run *run)
{
	const struct args *args = run->args;
	struct min_hold hold =
		min_hold_begin(run->began_at_ms, args->run.min_hold_ms, args->run.once_ms);
	hold.succeeded = run->status == 0 && !run->control.goes_on;
	for (;;) {
		hold.revoked = hold.once && run->lost && !run->interrupted && once_is_revoked(run);
		uint64_t now_ms = clock_ms();
		switch (min_hold_next(&hold, now_ms, !run->lost, run->interrupted)) {
		case MIN_HOLD_KEEP:
			if (run->checked) {
				keep(run, hold.until_ms - now_ms);
			} else {
				check_keys(run);
			}
			break;
		case MIN_HOLD_ACQUIRE:
			if (!once_acquire_again(run, hold.until_ms - now_ms)) {
				return;
			}
			if (run->lost && !run->interrupted) {
				wait_ms(run, RETRY_MS);
			}
			break;
		case MIN_HOLD_REMEMBER:
			if (once_remember(run, min_hold_record_ms(&hold, now_ms,
								  args->client.max_ttl_ms))) {
				return;
			}
			session_run(&run->session, &run->lost);
			break;
		case MIN_HOLD_RELEASE:
			return;
		}
	}
}

/* Hold the lock while the command runs: from the win to its end, and to the end of --min-hold. The
 * lease is still held, over or a record when this returns. */
static void hold_lock(struct run *run)
{
	uint64_t acquired_at_ms = clock_ms();
	check_lease(run);
	session_run(&run->session, &run->over);
	uv_timer_stop(&run->timer);
	if (ran_to_its_end(run)) {
		obey_min_hold(run);
	} else if (run->stopped_for_lease && !run->at_max_hold && !run->has_reason) {
		wait_ms(run, REASON_MS);
	}
	run->held_ms = clock_ms() - acquired_at_ms;
}

/* ---- Acquiring and releasing ----------------------------------------------------------------- */

/* --once may give up the first wait; it does not when it acquires the lock again. */
static void on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct run *run = data;
	progress_on_waiting(lock, status, report, &run->progress);
	if (run->args->run.once_ms > 0 && !run->finished) {
		once_on_waiting(run, status, report);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct run *run = data;
	run->slot = status == 0 ? (int)report->slot : -1;
	run->asked_at_ms = clock_ms() - report->elapsed_us / 1000;
	outcome_on_done(lock, status, report, &run->outcome);
}

static int open_lease(struct run *run)
{
	const struct args *args = run->args;
	struct redlock_lock_options options;
	redlock_lock_options_init(&options);
	options.ttl_ms = args->client.ttl_ms;
	options.at_risk_ms = run->deadlines.at_risk_ms;
	if (args->run.once_ms == 0) {
		options.max_hold_ms = deadlines_max_hold_ms(&run->deadlines, args->run.max_hold_ms);
	}
	options.auto_renew = true;
	options.fence = args->run.fence;
	options.shared = args->run.shared;
	options.permits = args->permits;
	options.unless_held = args->run.once_ms > 0;
	options.once_ms = args->run.once_ms;
	options.quorum_wait_ms = args->wait.quorum_ms;
	options.on_at_risk = on_at_risk;
	options.on_lost = on_lost;
	options.on_waiting = on_waiting;
	options.data = run;
	return session_lock(&run->session, &options, &run->lock);
}

static int watch(struct run *run)
{
	uv_loop_t *loop = &run->session.loop;
	uv_timer_init(loop, &run->timer);
	run->timer.data = run;
	metrics_start(&run->metrics, loop, run->session.client, run->name, run->args->run.stats);
	reload_start(&run->reload, loop, run->session.client, run->args);
	int error = control_watch(&run->control, loop, on_news, run);
	if (error == 0) {
		error = signals_watch(&run->signals, loop, watched_signals, on_signal, run);
		control_reap(&run->control); /* Inherited children may have exited already. */
	}
	if (error != 0) {
		out_note(run->name, "%s", uv_strerror(error));
		return CODE_SYSTEM;
	}
	return 0;
}

/* If the keys were deleted or a process has survived, there may be two holders, and that is the
 * more important news. */
static bool ran_too_long(const struct run *run)
{
	return run->at_max_hold && !run->taken && !run->control.goes_on;
}

static enum run_end end_of(const struct run *run)
{
	if (ran_too_long(run)) {
		return RUN_MAX_HOLD;
	}
	if (run->stopped_for_lease || run->taken) {
		return RUN_LOST;
	}
	return !run->started && run->outcome.status == REDLOCK_ENOQUORUM ? RUN_NO_QUORUM : RUN_WELL;
}

static void unwatch(struct run *run)
{
	uv_close((uv_handle_t *)&run->timer, NULL);
	metrics_stop(&run->metrics, end_of(run));
	reload_stop(&run->reload);
	control_unwatch(&run->control);
	signals_close(&run->signals);
}

static bool acquire(struct run *run)
{
	progress_begin(&run->progress, &run->explain);
	once_begin(&run->once, run->args->client.max_ttl_ms, once_trouble_ms(run->args));
	int status = redlock_acquire(run->lock, args_wait_ms(run->args), on_acquired, run);
	outcome_await(&run->outcome, &run->session, status);
	progress_end(&run->progress);
	once_end_wait(run);
	if (run->args->permits == 0) { /* A semaphore has no single owner. */
		explain_find_obstacle(&run->explain, &run->outcome);
	}
	once_judge(run);
	return run->outcome.status == 0;
}

static void release(struct run *run)
{
	struct outcome released = {0};
	uint64_t valid_until_ms = clock_ms() + redlock_lock_validity_ms(run->lock);
	if (redlock_release(run->lock, outcome_on_done, &released) != 0) {
		return;
	}
	session_run(&run->session, &released.done);
	/* A late release may find keys that have merely expired since the command exited. */
	if (released.status == REDLOCK_ELOST && !run->checked && clock_ms() < valid_until_ms) {
		run->taken = true;
	} else if (released.status == REDLOCK_ELOST) {
		out_note(run->name, "the lock was lost before it was released: its lease had "
				    "expired, or its keys were deleted on the servers");
	} else if (released.status == REDLOCK_ENOQUORUM) {
		out_note(run->name, "%s", released.words.text);
	}
}

/* ---- The result ------------------------------------------------------------------------------ */

static int command_code(int status)
{
	return WIFSIGNALED(status) ? CODE_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

static int exit_code(const struct run *run)
{
	if (run->refusal != 0) {
		return run->refusal == ENOENT ? CODE_NOT_FOUND : CODE_CANNOT_RUN;
	}
	if (ran_too_long(run)) {
		return CODE_MAX_HOLD;
	}
	if (run->guardian_died || run->stopped_for_lease) {
		return CODE_LOST;
	}
	if (run->finished) {
		return run->taken && run->status == 0 ? CODE_LOST : command_code(run->status);
	}
	if (run->control.goes_on) {
		return CODE_SIGNAL + run->forwarded;
	}
	if (run->signum != 0) {
		return CODE_SIGNAL + run->signum;
	}
	return outcome_acquire_code(&run->outcome, run->args->run.held_code);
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
	const char *of_lease = ran_too_long(run) ? MAX_HOLD_PASSED : "lock lost";
	const char *why = run->guardian_died ? GUARDIAN_KILLED : of_lease;
	uint64_t left_ms = redlock_lock_validity_ms(run->lock);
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
		out_escape_string(shown, sizeof shown, program);
		snprintf(text, size, "cannot run '%s': %s", shown, strerror(run->refusal));
	} else if (is_broken_off(run)) {
		describe_end_of_hold(run, text, size);
	} else if (ran_too_long(run)) {
		snprintf(text, size, MAX_HOLD_PASSED "%s",
			 run->started ? ", command stopped" : " before the command was started");
	} else if (run->guardian_died) {
		snprintf(text, size, GUARDIAN_KILLED ", %s",
			 run->control.goes_on
				 ? "but one of the command's processes is still running"
				 : "command stopped");
	} else if (run->stopped_for_lease) {
		snprintf(text, size,
			 run->control.goes_on
				 ? "lock lost, but one of the command's processes is still running"
				 : "lock lost, command stopped");
	} else if (run->finished && run->taken) {
		snprintf(text, size,
			 "the lock was lost before it was released: its keys were deleted on the "
			 "servers, so another client may have held it too");
	} else if (run->finished) {
		snprintf(text, size, run_has_command(run) ? "command ended" : "hold ended");
	} else if (run->control.goes_on) {
		snprintf(text, size, "ended by signal %d, but the command is still running",
			 run->forwarded);
	} else if (run->signum != 0) {
		snprintf(text, size, "ended by signal %d before the command was started",
			 run->signum);
	} else if (run->outcome.reason == REDLOCK_EHELD) {
		snprintf(text, size,
			 "not run here: another machine may have held the lock and run the "
			 "command, but too few nodes confirmed it; check whether it ran");
	} else if (run->outcome.reason != 0) {
		snprintf(text, size, "not run here: %.400s", run->outcome.words.text);
	} else {
		outcome_describe(&run->outcome, text, size);
	}
}

static void print_result_json(const struct run *run, int code, const char *message)
{
	struct json json = json_event(stderr, "run");
	json_string(&json, "name", out_name(run->name));
	json_uint(&json, "ttl_ms", run->args->client.ttl_ms);
	json_uint(&json, "held_ms", run->held_ms);
	fence_and_slot_json(&json, run);
	if (!run_has_command(run)) {
		/* There is no command to report on. */
	} else if (run->finished && WIFSIGNALED(run->status)) {
		json_int(&json, "command_signal", WTERMSIG(run->status));
	} else if (run->finished) {
		json_int(&json, "command_exit", WEXITSTATUS(run->status));
	}
	if (run->at_max_hold) {
		json_bool(&json, "max_hold_reached", true);
	}
	if (run->control.goes_on) {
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
		return ": it is a directory, not a program";
	}
	if (run->refusal == EACCES) {
		return ": make it executable with 'chmod +x'";
	}
	if (run->refusal == ENOENT && strpbrk(program, " \t\n;|&<>") != NULL &&
	    access(program, F_OK) != 0) {
		return ": if this is a whole command line, pass it to -c or remove its quotes";
	}
	if (run->refusal == ENOENT && strchr(program, '/') == NULL) {
		return ": it is not in PATH, so give its absolute path";
	}
	/* ENOENT is also the error for a missing interpreter. */
	return run->refusal == ENOENT && access(program, F_OK) == 0
		       ? ": the interpreter on its '#!' line is missing"
		       : "";
}

/* The run failed only because the lock was not acquired. */
static bool is_refused(const struct run *run)
{
	return run->outcome.status != 0 && run->refusal == 0 && !run->guardian_died &&
	       !run->stopped_for_lease && !run->finished && run->signum == 0 &&
	       !run->control.goes_on;
}

/* Called after the lock was released. */
static int report(struct run *run)
{
	char message[512];
	int code = exit_code(run);
	if (run->finished && run->taken) { /* --once may have acquired the lock again. */
		run->outcome.status = REDLOCK_ELOST;
	}
	describe(run, message, sizeof message);
	outcome_explain(&run->outcome, run->name);
	if (ran_too_long(run)) {
		out_note(run->name, "%s", message);
	} else if (run->at_max_hold) {
		out_note(run->name, "%s: " MAX_HOLD_PASSED "%s", message,
			 run->taken ? ", and the lock's keys were deleted on the servers" : "");
	} else if (run->finished && !run->stopped_for_lease && !run->taken) {
		out_detail(run->name, "%s with exit status %d", message, code);
	} else if (is_refused(run) && run->outcome.reason == REDLOCK_EHELD) {
		out_note(run->name, "not run here, so check whether it ran: %s",
			 run->outcome.words.text);
	} else if (is_refused(run) && run->outcome.reason != 0 &&
		   run->explain.obstacle == OBSTACLE_OTHER) {
		out_say(run->args->wait.quiet_if_held ? OUT_DETAIL : OUT_NOTE, run->name, "%s",
			message);
	} else if (is_refused(run)) {
		explain_failure(&run->explain, &run->outcome, message);
	} else if (run->stopped_for_lease) {
		/* If the library saw no risk, then its last renewal did not reach the guardian in
		 * time. */
		out_note(run->name, "%s: %s", message,
			 run->has_reason ? run->outcome.words.text
					 : "this process was paused or too busy");
	} else {
		out_note(run->name, "%s%s", message, refusal_step(run));
	}
	if (run->args->manner.json) {
		print_result_json(run, code, message);
	}
	return code;
}

/* ---- The verb -------------------------------------------------------------------------------- */

/* Exit at once, and release nothing: the work that relies on the lock has to stop first, or the
 * record has to keep late machines out. */
static _Noreturn void leave(struct run *run)
{
	int code = report(run);
	unwatch(run);
	control_dismiss(&run->control);
	signals_die_of_ctrl_c(code, run->int_at_terminal);
	session_keep(code);
}

static int under_lock(struct run *run)
{
	int code = open_lease(run);
	if (code != 0) {
		return code;
	}
	code = watch(run);
	if (code == 0 && acquire(run)) {
		run->fence = run->outcome.fence;
		session_show_warnings(&run->session);
		hold_lock(run);
		if (run->control.goes_on && !run->lost) {
			out_note(run->name,
				 "the lock is left to expire instead of being released, because "
				 "one of the command's processes is still running");
		}
		if (run->remembers || run->control.goes_on || is_broken_off(run)) {
			leave(run);
		}
		release(run);
	}
	unwatch(run);
	redlock_lock_free(run->lock);
	return code;
}

int verb_run(struct args *args)
{
	struct run run = {
		.args = args,
		.explain = {.session = &run.session, .args = args},
		.slot = -1,
	};
	int code = check(args);
	if (code == 0) {
		code = args_find_nodes(args);
	}
	if (code != 0) {
		return code;
	}
	warn_of_wait(args);
	run.name = args->operands[0];
	choose_command(&run);
	int error = control_fork_guardian(&run.control, &run.command);
	if (error != 0) {
		out_note(run.name, "cannot start a process: %s", strerror(error));
		return CODE_SYSTEM;
	}
	code = session_open(&run.session, args);
	if (code == 0) {
		code = under_lock(&run);
		session_close(&run.session);
	}
	control_dismiss(&run.control);
	code = code != 0 ? code : report(&run);
	signals_die_of_ctrl_c(code, run.int_at_terminal);
	return code;
}
