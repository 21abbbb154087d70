/* hold.c - the time between the win of the lock and its release, for run.
 *
 * The library renews the lease; this file tells the guardian of renewals, handles the guardian's
 * reports about the command, and passes signals to the command. */
#include "run.h"

#include "../clock.h"
#include "min_hold.h"
#include "../common/mismatch.h"
#include "ready.h"
#include "../common/waiting.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Pause after a failure to acquire the lock again. */
#define RETRY_MS 100

static void look(struct run *run);

static void on_look(uv_timer_t *timer)
{
	look(timer->data);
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

static void order_times(struct run *run, struct order *order, uint64_t now_ms, uint64_t validity_ms)
{
	order->term_at_ms = plan_term_at_ms(&run->plan, now_ms, validity_ms);
	order->kill_at_ms = plan_kill_at_ms(&run->plan, now_ms, validity_ms);
	run->told_ms = order->kill_at_ms;
	ward_order(&run->ward, order);
}

static void start(struct run *run, uint64_t now_ms, uint64_t validity_ms)
{
	struct order order = {.kind = ORDER_START, .fence = run->fence, .slot = run->slot};
	const char *token = grip_token(&run->grip);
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
		ward_order(&run->ward,
			   &(struct order){.kind = ORDER_LEASE, .kill_at_ms = run->told_ms});
		ward_wake(&run->ward);
	} else {
		end(run);
	}
}

/* Tell the guardian the new times when the lease was renewed. The clock is read before the
 * validity, so a delay in between only makes the times earlier. A command is not started under a
 * lease with little time left, since the command would get TERM at once: the library renews such a
 * lease first. */
static void look(struct run *run)
{
	uint64_t now_ms = clock_ms();
	uint64_t validity_ms = grip_validity_ms(&run->grip);
	uint64_t kill_at_ms = plan_kill_at_ms(&run->plan, now_ms, validity_ms);
	if (run->over) {
		return;
	}
	mismatch_warn(run->session.client, run->name);
	if (validity_ms == 0) {
		lose(run);
		return;
	}
	if (!run->started && validity_ms > run->plan.at_risk_ms) {
		start(run, now_ms, validity_ms);
	} else if (run->started && kill_at_ms >= run->told_ms + run->plan.step_ms) {
		order_times(run, &(struct order){.kind = ORDER_LEASE}, now_ms, validity_ms);
	}
	arm(run, on_look, plan_pause_ms(&run->plan, validity_ms));
}

void run_on_at_risk(int status, const struct redlock_report *report, void *data)
{
	struct run *run = data;
	(void)status;
	/* The guardian's deadline is the same, and its news may have come first. */
	if (!run->over || run->stopped_for_lease) {
		outcome_keep_nodes(&run->outcome, report);
	}
	if (run->over) {
		return;
	}
	out_detail(run->name, "the lease is at risk: %" PRIu64 " ms are left",
		   run->outcome.validity_ms);
	look(run);
	ward_wake(&run->ward);
}

void run_on_lost(int status, const struct redlock_report *report, void *data)
{
	struct run *run = data;
	run->outcome.status = status;
	outcome_keep_nodes(&run->outcome, report);
	lose(run);
	if (status == REDLOCK_ELOST && !run->over) {
		out_note(run->name,
			 "the lease is lost: its keys were deleted or replaced on the servers");
	} else if (run->started && !run->over) {
		ward_kill(&run->ward);
	}
}

static void pass_on(struct run *run, int signum)
{
	bool asks_to_exit = signum != SIGUSR1 && signum != SIGUSR2;
	run->interrupted = run->interrupted || asks_to_exit;
	if (run->started && !run->over) {
		ward_signal(&run->ward, signum);
		return;
	}
	if (run->finished && !asks_to_exit) {
		return;
	}
	if (run->signum == 0) {
		run->signum = signum;
	}
	if (grip_cancel(&run->grip) != 0) {
		end(run);
	}
}

/* Suspend the tool like any other program, and the command with it. The guardian keeps running, and
 * ends the command in time if the tool is not continued. */
static void stop(struct run *run)
{
	if (run->started && !run->over) {
		ward_signal(&run->ward, SIGTSTP);
	}
	waiting_hide();
	raise(SIGSTOP);
}

static void resume(struct run *run)
{
	if (!run->started || run->over) {
		return;
	}
	look(run);
	if (!run->lost) {
		ward_order(&run->ward, &(struct order){.kind = ORDER_RESUME});
	}
}

void run_on_signal(int signum, void *data)
{
	struct run *run = data;
	if (signum == SIGTSTP) {
		stop(run);
	} else if (signum == SIGCONT) {
		resume(run);
	} else {
		pass_on(run, signum);
	}
}

static void on_gone(struct run *run, const struct news *news)
{
	run->finished = true;
	run->status = news->value;
	run->stopped_for_lease = news->for_lease;
	run->stopped_by_signal = news->by_signal;
	run->over = true;
	if (news->for_lease && run->outcome.status == 0) {
		/* The guardian ended the command shortly before the lease ran out. */
		run->outcome.status = REDLOCK_EEXPIRED;
	}
}

void run_on_news(struct ward *ward, const struct news *news, void *data)
{
	struct run *run = data;
	(void)ward;
	if (news == NULL) {
		run->guardian_died = true;
		grip_cancel(&run->grip);
		end(run);
		return;
	}
	switch (news->kind) {
	case NEWS_STARTED:
		run->began_at_ms = clock_ms();
		out_detail(run->name, "started process %d", news->value);
		if (!run_has_command(run)) {
			ready_tell(run);
		}
		break;
	case NEWS_REFUSED:
		run->refusal = news->value;
		end(run);
		break;
	case NEWS_ENDING:
		if (run_has_command(run) && !run->lost) {
			out_note(run->name, "the lease is running out, stopping the command");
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
		   run->args->once_ms > 0 ? "--once" : "--min-hold");
	wait_ms(run, rest_ms);
	if (run->lost && run->args->once_ms == 0) {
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

static void obey_min_hold(struct run *run)
{
	const struct args *args = run->args;
	struct min_hold hold = min_hold_begin(run->began_at_ms, args->min_hold_ms, args->once_ms);
	for (;;) {
		uint64_t now_ms = clock_ms();
		switch (min_hold_next(&hold, now_ms, !run->lost, run->interrupted)) {
		case MIN_HOLD_KEEP:
			keep(run, hold.until_ms - now_ms);
			break;
		case MIN_HOLD_ACQUIRE:
			if (!once_acquire_again(run, hold.until_ms - now_ms)) {
				return;
			}
			if (run->lost && !run->interrupted) {
				wait_ms(run, RETRY_MS);
			}
			break;
		case MIN_HOLD_LEAVE:
			once_leave(run, min_hold_leave_ttl_ms(&hold, now_ms, args->max_ttl_ms));
			return;
		case MIN_HOLD_RELEASE:
			return;
		}
	}
}

void run_hold(struct run *run)
{
	run->acquired_at_ms = clock_ms();
	look(run);
	session_run(&run->session, &run->over);
	uv_timer_stop(&run->timer);
	if (ran_to_its_end(run)) {
		obey_min_hold(run);
	}
	run->held_ms = clock_ms() - run->acquired_at_ms;
}
