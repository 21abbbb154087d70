/* hold_with_waiters.c - hold one lock while others of the same client wait for it, so that
 * contended_lock.py can measure the process from outside. */
#include <redlock/redlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "contend.h"
#include "library_session.h"

struct hold_with_waiters {
	const struct plan *plan;
	struct redlock_client *client;
	char name[32];
};

static void fail(int status)
{
	fprintf(stderr, "redlock-bench: a wait has ended: %s\n", redlock_status_name(status));
	exit(EXIT_FAILURE);
}

static void acquire(struct hold_with_waiters *state, redlock_lock_cb on_acquired)
{
	struct redlock_lock *lock;
	int rv = redlock_lock_new(&lock, state->client, state->name, strlen(state->name), NULL);

	if (rv == REDLOCK_OK) {
		rv = redlock_acquire(lock, REDLOCK_WAIT_FOREVER, on_acquired, state);
	}
	if (rv != REDLOCK_OK) {
		fail(rv);
	}
}

static void on_ended(struct redlock_lock *lock, int status, const struct redlock_report *report,
		     void *data)
{
	(void)lock;
	(void)report;
	(void)data;
	fail(status);
}

static void on_held(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct hold_with_waiters *state = data;
	uint32_t i;

	(void)lock;
	(void)report;
	if (status != REDLOCK_OK) {
		fail(status);
	}
	puts("held");
	fflush(stdout);
	for (i = 0; i < state->plan->others; i++) {
		acquire(state, on_ended);
	}
}

int hold_with_waiters(const struct plan *plan)
{
	struct hold_with_waiters state = {.plan = plan};
	struct redlock_options options;
	int rv;

	snprintf(state.name, sizeof(state.name), "bench:%ld", (long)getpid());
	session_options(&options, plan);
	rv = redlock_client_new(&state.client, uv_default_loop(), plan->urls, plan->node_count,
				&options, NULL);
	if (rv != REDLOCK_OK) {
		fail(rv);
	}
	acquire(&state, on_held);
	return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
