#include "background_locks.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "child_process.h"

#define FAMILY_OF_OTHER 's'
#define OTHER_TTL_MS 30000
#define OTHER_MS 120000 /* For it to begin, and to end. */
#define LOOK_MS 100
/* All are in the queue when the nodes were asked nothing for this time. */
#define STILL_MS 200
#define AT_ONCE 64 /* So the servers are not swamped. */

static bool make_locks(struct many *many, struct session *session, char family, uint32_t count)
{
	struct redlock_lock_options options;
	char name[CROWD_NAME_MAX];

	redlock_lock_options_init(&options);
	if (family == FAMILY_OF_OTHER) {
		options.ttl_ms = OTHER_TTL_MS;
		options.auto_renew = true;
	}
	*many = (struct many){.session = session};
	many->locks = calloc(count, sizeof(struct redlock_lock *));
	while (many->locks && many->count < count) {
		snprintf(name, sizeof(name), CROWD_NAME_FORMAT, family, many->count);
		if (redlock_lock_new(&many->locks[many->count], session->client, name, strlen(name),
				     &options) != REDLOCK_OK) {
			return false;
		}
		many->count++;
	}
	return many->locks != NULL;
}

void many_close(struct many *many)
{
	uint32_t i;

	for (i = 0; i < many->count; i++) {
		redlock_lock_free(many->locks[i]);
	}
	free(many->locks);
}

static void start_next(struct many *many, uint64_t wait_ms);

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct many *many = data;

	(void)lock;
	(void)report;
	if (status == REDLOCK_ECANCELED) {
		return; /* It was freed while it waited. */
	}
	many->errors += status != REDLOCK_OK;
	many->ended++;
	start_next(many, 0);
	if (many->ended == many->count) {
		uv_stop(&many->session->loop);
	}
}

static void start_next(struct many *many, uint64_t wait_ms)
{
	while (many->started < many->count) {
		if (redlock_acquire(many->locks[many->started++], wait_ms, on_acquired, many) ==
		    REDLOCK_OK) {
			return;
		}
		many->errors++;
		many->ended++;
	}
}

bool many_hold(struct many *many, struct session *session, char family, uint32_t count)
{
	int i;

	if (!make_locks(many, session, family, count)) {
		return false;
	}
	for (i = 0; i < AT_ONCE; i++) {
		start_next(many, 0);
	}
	if (many->ended < many->count) {
		uv_run(&session->loop, UV_RUN_DEFAULT);
	}
	return many->errors == 0;
}

/* What the client has asked of all nodes. */
static uint64_t requests(const struct many *many)
{
	struct redlock_node_stats stats;
	uint64_t sum = 0;
	size_t i;

	for (i = 0; i < redlock_client_node_count(many->session->client); i++) {
		redlock_client_node_stats(many->session->client, i, &stats);
		sum += stats.requests;
	}
	return sum;
}

bool many_wait(struct many *many, struct session *session, const struct plan *plan)
{
	uint64_t until_ns = now_ns() + OTHER_MS * NS_PER_MS;
	uint64_t before;

	if (!make_locks(many, session, FAMILY_OF_OTHER, plan->others)) {
		return false;
	}
	while (many->started < many->count) {
		start_next(many, REDLOCK_WAIT_FOREVER);
	}
	do {
		before = requests(many);
		session_pass(session, STILL_MS);
	} while (requests(many) != before && now_ns() < until_ns);
	return many->errors == 0;
}

/* ---- Another client -------------------------------------------------------------------------- */

enum { OTHER_BEGINS, OTHER_HOLDS, OTHER_FAILED, OTHER_ENDS };

struct other_client {
	struct stage stage;
	pid_t pid;
};

static bool hold_until_told(void *shared, void *data)
{
	const struct plan *plan = data;
	atomic_int *state = shared;
	struct redlock_options options;
	struct session session;
	struct many many = {0};
	char why[128];
	bool fine;

	session_options(&options, plan);
	if (session_open(&session, plan, &options, why, sizeof(why)) != 0) {
		atomic_store(state, OTHER_FAILED);
		return false;
	}
	fine = many_hold(&many, &session, FAMILY_OF_OTHER, plan->others);
	atomic_store(state, fine ? OTHER_HOLDS : OTHER_FAILED);
	while (atomic_load(state) == OTHER_HOLDS) {
		session_pass(&session, LOOK_MS);
	}
	many_close(&many);
	session_close(&session);
	return fine;
}

struct other_client *other_client_start(const struct plan *plan)
{
	struct other_client *other = calloc(1, sizeof(*other));
	uint64_t until_ns = now_ns() + OTHER_MS * NS_PER_MS;
	struct plan own = *plan;

	if (!other || stage_open(&other->stage, sizeof(atomic_int)) != 0) {
		free(other);
		return NULL;
	}
	other->pid = stage_fork(&other->stage, hold_until_told, &own);
	while (other->pid > 0 && atomic_load((atomic_int *)other->stage.shared) == OTHER_BEGINS &&
	       now_ns() < until_ns) {
		sleep_ns(LOOK_MS * NS_PER_MS);
	}
	if (atomic_load((atomic_int *)other->stage.shared) == OTHER_HOLDS) {
		return other;
	}
	other_client_stop(other);
	return NULL;
}

void other_client_stop(struct other_client *other)
{
	atomic_store((atomic_int *)other->stage.shared, OTHER_ENDS);
	if (other->pid > 0) {
		stage_await(other->pid, now_ns() + OTHER_MS * NS_PER_MS);
	}
	stage_close(&other->stage);
	free(other);
}
