#include "background_locks.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "child_process.h"
#include "clock.h"

#define OTHER_CLIENT_FAMILY 's' /* In the names of the locks that the other client holds. */
#define OTHER_TTL_MS 30000
#define TIMEOUT_MS 120000 /* Limits each wait for setup and shutdown. */
#define POLL_MS 100
/* All waiters count as queued once the client has sent no request for this long. */
#define QUIET_MS 200
#define CONCURRENT_ACQUIRES 64 /* Limited, so that the servers are not overloaded. */

static bool make_locks(struct background_locks *background, struct session *session, char family,
		       uint32_t count)
{
	struct redlock_lock_options options;
	char name[RESOURCE_NAME_MAX];

	redlock_lock_options_init(&options);
	if (family == OTHER_CLIENT_FAMILY) {
		options.ttl_ms = OTHER_TTL_MS;
		options.auto_renew = true;
	}
	*background = (struct background_locks){.session = session};
	background->locks = calloc(count, sizeof(struct redlock_lock *));
	while (background->locks && background->count < count) {
		snprintf(name, sizeof(name), RESOURCE_NAME_FORMAT, family, background->count);
		if (redlock_lock_new(&background->locks[background->count], session->client, name,
				     strlen(name), &options) != REDLOCK_OK) {
			return false;
		}
		background->count++;
	}
	return background->locks != NULL;
}

void background_locks_close(struct background_locks *background)
{
	uint32_t i;

	for (i = 0; i < background->count; i++) {
		redlock_lock_free(background->locks[i]);
	}
	free(background->locks);
}

static void start_next(struct background_locks *background, uint64_t wait_ms);

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct background_locks *background = data;

	(void)lock;
	(void)report;
	if (status == REDLOCK_ECANCELED) {
		return; /* The lock was freed while it waited. */
	}
	background->errors += status != REDLOCK_OK;
	background->ended++;
	start_next(background, 0);
	if (background->ended == background->count) {
		uv_stop(&background->session->loop);
	}
}

static void start_next(struct background_locks *background, uint64_t wait_ms)
{
	while (background->started < background->count) {
		if (redlock_acquire(background->locks[background->started++], wait_ms, on_acquired,
				    background) == REDLOCK_OK) {
			return;
		}
		background->errors++;
		background->ended++;
	}
}

bool background_locks_hold(struct background_locks *background, struct session *session,
			   char family, uint32_t count)
{
	int i;

	if (!make_locks(background, session, family, count)) {
		return false;
	}
	for (i = 0; i < CONCURRENT_ACQUIRES; i++) {
		start_next(background, 0);
	}
	if (background->ended < background->count) {
		uv_run(&session->loop, UV_RUN_DEFAULT);
	}
	return background->errors == 0;
}

/* Returns the number of requests that the client has sent to all nodes. */
static uint64_t requests(const struct background_locks *background)
{
	struct redlock_node_stats stats;
	uint64_t sum = 0;
	size_t i;

	for (i = 0; i < redlock_client_node_count(background->session->client); i++) {
		redlock_client_node_stats(background->session->client, i, &stats);
		sum += stats.requests;
	}
	return sum;
}

bool background_locks_wait(struct background_locks *background, struct session *session,
			   const struct plan *plan)
{
	uint64_t until_ns = now_ns() + TIMEOUT_MS * NS_PER_MS;
	uint64_t before;

	if (!make_locks(background, session, OTHER_CLIENT_FAMILY, plan->others)) {
		return false;
	}
	while (background->started < background->count) {
		start_next(background, REDLOCK_WAIT_FOREVER);
	}
	do {
		before = requests(background);
		session_pass(session, QUIET_MS);
	} while (requests(background) != before && now_ns() < until_ns);
	return background->errors == 0;
}

/* ---- Another client -------------------------------------------------------------------------- */

enum { OTHER_STARTING, OTHER_HOLDING, OTHER_FAILED, OTHER_STOPPING };

struct other_client {
	struct shared_memory memory;
	pid_t pid;
};

static bool hold_until_stopped(void *shared, void *data)
{
	const struct plan *plan = data;
	atomic_int *state = shared;
	struct redlock_options options;
	struct session session;
	struct background_locks background = {0};
	char why[128];
	bool ok;

	session_options(&options, plan);
	if (session_open(&session, plan, &options, why, sizeof(why)) != 0) {
		atomic_store(state, OTHER_FAILED);
		return false;
	}
	ok = background_locks_hold(&background, &session, OTHER_CLIENT_FAMILY, plan->others);
	atomic_store(state, ok ? OTHER_HOLDING : OTHER_FAILED);
	while (atomic_load(state) == OTHER_HOLDING) {
		session_pass(&session, POLL_MS);
	}
	background_locks_close(&background);
	session_close(&session);
	return ok;
}

struct other_client *other_client_start(const struct plan *plan)
{
	struct other_client *other = calloc(1, sizeof(*other));
	uint64_t until_ns = now_ns() + TIMEOUT_MS * NS_PER_MS;
	struct plan own = *plan;

	if (!other || shared_memory_open(&other->memory, sizeof(atomic_int)) != 0) {
		free(other);
		return NULL;
	}
	other->pid = child_fork(&other->memory, hold_until_stopped, &own);
	while (other->pid > 0 &&
	       atomic_load((atomic_int *)other->memory.shared) == OTHER_STARTING &&
	       now_ns() < until_ns) {
		sleep_ns(POLL_MS * NS_PER_MS);
	}
	if (atomic_load((atomic_int *)other->memory.shared) == OTHER_HOLDING) {
		return other;
	}
	other_client_stop(other);
	return NULL;
}

void other_client_stop(struct other_client *other)
{
	atomic_store((atomic_int *)other->memory.shared, OTHER_STOPPING);
	if (other->pid > 0) {
		child_await(other->pid, now_ns() + TIMEOUT_MS * NS_PER_MS);
	}
	shared_memory_close(&other->memory);
	free(other);
}
