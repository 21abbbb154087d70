#include "library_session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "lock_kind.h"

#define SETTLE_PAUSE_MS 20
#define PATIENCE_MS 20000
#define CALLGRIND_CONNECT_MS 120000

bool session_is_guarded(void)
{
	const char *guard = getenv("BENCH_GUARD");

	return guard != NULL && strcmp(guard, "on") == 0;
}

void session_options(struct redlock_options *options, const struct plan *plan)
{
	*options = *plan->settings;
	options->ttl_ms = plan->ttl_ms;
	if (options->max_ttl_ms < plan->ttl_ms) {
		options->max_ttl_ms = plan->ttl_ms;
	}
	options->guard = session_is_guarded() ? REDLOCK_GUARD_ON : REDLOCK_GUARD_OFF;
	options->mismatch = options->guard == REDLOCK_GUARD_ON ? REDLOCK_MISMATCH_TELL
							       : REDLOCK_MISMATCH_IGNORE;
	options->node_timeout_ms = plan->node_timeout_ms;
	/* Under callgrind, TLS handshakes take seconds. Repeating one would spoil the count. */
	if (plan->settle_us > 0) {
		options->connect_timeout_ms = CALLGRIND_CONNECT_MS;
	}
	/* Beside the cycles in flight, what a slow node has still to answer of earlier ones. */
	options->max_in_flight = 16 * (plan->in_flight + plan->others) + 65536;
}

int session_open(struct session *session, const struct plan *plan,
		 const struct redlock_options *options, char *why, size_t why_len)
{
	struct redlock_error error = {0};
	int rv;

	session->client = NULL;
	session->absent = plan->absent;
	if (uv_loop_init(&session->loop) != 0) {
		snprintf(why, why_len, "out of memory");
		return -1;
	}
	uv_timer_init(&session->loop, &session->pause);
	rv = redlock_client_new(&session->client, &session->loop, plan->urls, plan->node_count,
				options, &error);
	if (rv == REDLOCK_OK && session_settle(session)) {
		return 0;
	}
	snprintf(why, why_len, "%s",
		 rv == REDLOCK_OK ? "a node is no longer available"
		 : error.text[0]  ? error.text
				  : redlock_strerror(rv));
	session_close(session);
	return -1;
}

int session_lock_new(struct session *session, const struct plan *plan, const char *name,
		     uint32_t index, struct redlock_lock **lock)
{
	struct lock_kind kind;

	lock_kind_init(&kind, plan, name, index);
	return redlock_lock_new_all(lock, session->client, kind.resources, kind.count,
				    &kind.options);
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct session *session = data;
	size_t i;

	(void)client;
	session->unsettled = 0;
	for (i = 0; status == REDLOCK_OK && i < inspection->node_count; i++) {
		const struct redlock_node_status *node = &inspection->nodes[i];

		session->unsettled += node->state != REDLOCK_NODE_UP || node->rtt_us == 0;
	}
	uv_stop(&session->loop);
}

static void on_pause_over(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

void session_pass(struct session *session, uint64_t ms)
{
	uv_update_time(&session->loop);
	uv_timer_start(&session->pause, on_pause_over, ms, 0);
	uv_run(&session->loop, UV_RUN_DEFAULT);
}

bool session_settle(struct session *session)
{
	uint64_t until_ns = now_ns() + PATIENCE_MS * NS_PER_MS;

	for (;;) {
		session->unsettled = SIZE_MAX;
		if (redlock_inspect(session->client, NULL, 0, on_inspected, session) ==
		    REDLOCK_OK) {
			uv_run(&session->loop, UV_RUN_DEFAULT);
		}
		if (session->unsettled <= session->absent || now_ns() >= until_ns) {
			return session->unsettled <= session->absent;
		}
		session_pass(session, SETTLE_PAUSE_MS);
	}
}

void session_close(struct session *session)
{
	if (session->client) {
		redlock_client_close(session->client, NULL, NULL);
	}
	uv_close((uv_handle_t *)&session->pause, NULL);
	uv_run(&session->loop, UV_RUN_DEFAULT);
	uv_loop_close(&session->loop);
}
