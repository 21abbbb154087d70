/* library_handover.c - two locks of one client on one resource: release by one, callback of the
 * other.
 *
 * One holds the lock while the other one waits, so that each release is a
 * handover. Now and then the library gives the lock back all the same, for other
 * clients; that is part of it, and to be seen in the last percentiles. */
#include <redlock/redlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "library_session.h"
#include "workload.h"

#define RESOURCE "bench:handover"

struct handover {
	struct session session;
	struct redlock_lock *lock[2];
	int holder;
	bool granted;  /* The next one has it. */
	bool released; /* And the last one is free to wait again. */
	uint64_t due_ns;
	struct run *run;
	int status; /* Of what went wrong. */
};

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data);

static void stop(struct handover *handover, int status)
{
	handover->status = status;
	uv_stop(&handover->session.loop);
}

static void handover_over(struct handover *handover)
{
	int rv;

	if (!handover->run || !run_next(handover->run, &handover->due_ns)) {
		uv_stop(&handover->session.loop);
		return;
	}
	rv = redlock_release(handover->lock[handover->holder], on_released, handover);
	if (rv != REDLOCK_OK) {
		stop(handover, rv);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct handover *handover = data;
	uint64_t took_ns = now_ns() - handover->due_ns;

	(void)report;
	if (status == REDLOCK_ECANCELED) {
		return; /* It was freed while it waited. */
	}
	if (status != REDLOCK_OK) {
		stop(handover, status);
		return;
	}
	if (handover->run) {
		run_granted(handover->run, took_ns);
		run_finished(handover->run, 0, took_ns);
	}
	handover->holder = lock == handover->lock[1];
	handover->granted = true;
	if (handover->released) {
		on_released(lock, REDLOCK_OK, NULL, handover);
	}
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct handover *handover = data;

	(void)lock;
	(void)report;
	handover->released = true;
	if (status == REDLOCK_OK && handover->granted) {
		handover->granted = handover->released = false;
		status = redlock_acquire(handover->lock[!handover->holder], REDLOCK_WAIT_FOREVER,
					 on_acquired, handover);
		if (status == REDLOCK_OK) {
			handover_over(handover);
		}
	}
	if (status != REDLOCK_OK) {
		stop(handover, status);
	}
}

static void run_handover(void *self, struct run *run)
{
	struct handover *handover = self;

	handover->run = run;
	run_begin(run);
	handover_over(handover);
	uv_run(&handover->session.loop, UV_RUN_DEFAULT);
	if (handover->status != REDLOCK_OK) {
		run_failed(run, "hand over", redlock_status_name(handover->status), false);
	} else if (!run->leave_open && !session_settle(&handover->session)) {
		run_failed(run, "drain", "a node does not answer", false);
	}
	run_end(run);
}

static void close_handover(void *self)
{
	struct handover *handover = self;

	redlock_lock_free(handover->lock[0]);
	redlock_lock_free(handover->lock[1]);
	session_close(&handover->session);
	free(handover);
}

/* One has it, and the other one waits. */
static bool begin(struct handover *handover)
{
	int i;

	for (i = 0; i < 2; i++) {
		if (redlock_lock_new(&handover->lock[i], handover->session.client, RESOURCE,
				     strlen(RESOURCE), NULL) != REDLOCK_OK) {
			return false;
		}
	}
	handover->released = true;
	if (redlock_acquire(handover->lock[0], REDLOCK_WAIT_FOREVER, on_acquired, handover) !=
	    REDLOCK_OK) {
		return false;
	}
	uv_run(&handover->session.loop, UV_RUN_DEFAULT);
	return handover->status == REDLOCK_OK;
}

static void *open_handover(int kind, const struct plan *plan, char *why, size_t why_len)
{
	struct handover *handover = calloc(1, sizeof(*handover));
	struct redlock_options options;

	(void)kind;
	session_options(&options, plan);
	if (!handover || session_open(&handover->session, plan, &options, why, why_len) != 0) {
		free(handover);
		return NULL;
	}
	if (!begin(handover)) {
		snprintf(why, why_len, "the library does not get the lock to hand over");
		close_handover(handover);
		return NULL;
	}
	return handover;
}

const struct workload workload_library_handover = {"handover", 0, open_handover, run_handover,
						   close_handover};
