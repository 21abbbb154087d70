/* library_handover.c - two locks of one client on one resource: release by one, callback of the other.
 *
 * One holds the lock while the other one waits, so that each release is a
 * handover. Now and then the library gives the lock back all the same, for other
 * clients; that is part of it, and to be seen in the last percentiles. */
#include <redlock/redlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "workload.h"
#include "library_session.h"

#define RESOURCE "bench:handover"

struct hand {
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

static void stop(struct hand *hand, int status)
{
	hand->status = status;
	uv_stop(&hand->session.loop);
}

static void hand_over(struct hand *hand)
{
	int rv;

	if (!hand->run || !run_next(hand->run, &hand->due_ns)) {
		uv_stop(&hand->session.loop);
		return;
	}
	rv = redlock_release(hand->lock[hand->holder], on_released, hand);
	if (rv != REDLOCK_OK) {
		stop(hand, rv);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct hand *hand = data;
	uint64_t took_ns = now_ns() - hand->due_ns;

	(void)report;
	if (status == REDLOCK_ECANCELED) {
		return; /* It was freed while it waited. */
	}
	if (status != REDLOCK_OK) {
		stop(hand, status);
		return;
	}
	if (hand->run) {
		run_granted(hand->run, took_ns);
		run_finished(hand->run, 0, took_ns);
	}
	hand->holder = lock == hand->lock[1];
	hand->granted = true;
	if (hand->released) {
		on_released(lock, REDLOCK_OK, NULL, hand);
	}
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct hand *hand = data;

	(void)lock;
	(void)report;
	hand->released = true;
	if (status == REDLOCK_OK && hand->granted) {
		hand->granted = hand->released = false;
		status = redlock_acquire(hand->lock[!hand->holder], REDLOCK_WAIT_FOREVER,
					 on_acquired, hand);
		if (status == REDLOCK_OK) {
			hand_over(hand);
		}
	}
	if (status != REDLOCK_OK) {
		stop(hand, status);
	}
}

static void run_hand(void *self, struct run *run)
{
	struct hand *hand = self;

	hand->run = run;
	run_begin(run);
	hand_over(hand);
	uv_run(&hand->session.loop, UV_RUN_DEFAULT);
	if (hand->status != REDLOCK_OK) {
		run_failed(run, "hand over", redlock_status_name(hand->status), false);
	} else if (!run->leave_open && !session_settle(&hand->session)) {
		run_failed(run, "drain", "a node does not answer", false);
	}
	run_end(run);
}

static void close_hand(void *self)
{
	struct hand *hand = self;

	redlock_lock_free(hand->lock[0]);
	redlock_lock_free(hand->lock[1]);
	session_close(&hand->session);
	free(hand);
}

/* One has it, and the other one waits. */
static bool begin(struct hand *hand)
{
	int i;

	for (i = 0; i < 2; i++) {
		if (redlock_lock_new(&hand->lock[i], hand->session.client, RESOURCE,
				     strlen(RESOURCE), NULL) != REDLOCK_OK) {
			return false;
		}
	}
	hand->released = true;
	if (redlock_acquire(hand->lock[0], REDLOCK_WAIT_FOREVER, on_acquired, hand) != REDLOCK_OK) {
		return false;
	}
	uv_run(&hand->session.loop, UV_RUN_DEFAULT);
	return hand->status == REDLOCK_OK;
}

static void *open_hand(int kind, const struct plan *plan, char *why, size_t why_len)
{
	struct hand *hand = calloc(1, sizeof(*hand));
	struct redlock_options options;

	(void)kind;
	session_options(&options, plan);
	if (!hand || session_open(&hand->session, plan, &options, why, why_len) != 0) {
		free(hand);
		return NULL;
	}
	if (!begin(hand)) {
		snprintf(why, why_len, "the library does not get the lock to hand over");
		close_hand(hand);
		return NULL;
	}
	return hand;
}

const struct crowd crowd_ours_hand = {"handover", 0, open_hand, run_hand, close_hand};
