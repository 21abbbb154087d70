/* loop.c - when a client needs its event loop, and which calls it refuses.
 *
 * The work itself is done by client.c, in each turn of the loop. This file sets the timer so that
 * the next turn comes in time, and lets the loop exit while an unreferenced client is idle. It also
 * refuses calls that no turn could serve: after a fork, after the client was closed, and from a
 * thread other than the loop's. */
#include "loop.h"

#include "../core/survey/survey.h"
#include "../core/validity.h"
#include "client.h"
#include "lock_handle.h"
#include "ports.h"

/* ---- Refusing calls -------------------------------------------------------------------------- */

int rlk_client_refusal(const struct redlock_client *client)
{
	int status = rlk_client_end(client);

	return status == 0 && rlk_is_elsewhere(client) ? REDLOCK_ETHREAD : status;
}

int rlk_resource_refusal(const struct redlock_client *client, const void *resource,
			 size_t resource_len)
{
	resource_len = rlk_name_len(resource, resource_len);
	if (client == NULL || resource == NULL || resource_len == 0 ||
	    resource_len > RLK_RESOURCE_MAX) {
		return REDLOCK_EINVAL;
	}
	return rlk_client_refusal(client);
}

/* ---- Keeping the loop alive ------------------------------------------------------------------ */

static bool has_survey(const struct redlock_client *client)
{
	const struct rlk_survey *survey = client->core.surveys;

	while (survey != NULL && survey->told) {
		survey = survey->next;
	}
	return survey != NULL;
}

bool rlk_client_owes_callback(const struct redlock_client *client)
{
	return client->core.news != NULL || client->core.changes != NULL ||
	       client->drains != NULL || client->links.warnings.pending != NULL ||
	       has_survey(client);
}

/* Returns true if a responsive node has an unanswered release. A node that hangs must not keep the
 * program from exiting. */
static bool has_release(const struct redlock_client *client)
{
	const struct rlk_node *node = client->nodes;
	const struct rlk_node *end = node + client->core.node_count;

	while (node < end &&
	       (node->state != RLK_UP || node->suspect || rlk_debts_unanswered(node) == 0)) {
		node++;
	}
	return node < end;
}

static bool is_client_idle(const struct redlock_client *client)
{
	return !client->closing.requested && !rlk_client_owes_callback(client) &&
	       rlk_core_is_at_rest(&client->core) && !has_release(client);
}

void rlk_client_keep_loop(struct redlock_client *client, bool busy)
{
	if (busy || !is_client_idle(client)) {
		uv_ref((uv_handle_t *)&client->loop_state.prepare);
	} else {
		uv_unref((uv_handle_t *)&client->loop_state.prepare);
	}
}

void redlock_client_unref(struct redlock_client *client)
{
	if (client != NULL && !client->closing.requested) {
		client->loop_state.lets_loop_end = true;
		rlk_client_keep_loop(client, false);
	}
}

/* ---- The timer ------------------------------------------------------------------------------- */

static void on_idle(uv_idle_t *idle)
{
	(void)idle; /* The turn that follows does the work. */
}

/* Keep the loop from sleeping until a turn has set the timer again. A timer of 0 ms cannot do that:
 * since libuv 1.45, uv_run() may return between the timer and the turn, and in earlier versions a
 * timer that restarts itself with 0 ms never lets the loop continue. */
static void stay_awake(struct redlock_client *client)
{
	client->loop_state.timer_us = 0;
	uv_idle_start(&client->loop_state.idle, on_idle);
}

static void on_timer(uv_timer_t *timer)
{
	stay_awake(timer->data);
}

static bool is_callback_due(const struct redlock_client *client)
{
	return client->core.news != NULL || client->links.warnings.pending != NULL ||
	       (client->drains != NULL && rlk_core_is_drained(&client->core));
}

void rlk_client_set_timer(struct redlock_client *client, bool at_once)
{
	uint64_t next_us = rlk_timers_next_us(&client->core.timers), left_us;

	if (at_once || is_callback_due(client)) {
		next_us = 0;
	}
	if (next_us == client->loop_state.timer_us) {
		return;
	}
	left_us = next_us == 0 ? 0 : rlk_until(next_us, rlk_clock_us());
	if (left_us <= RLK_NEXT_TURN_US) { /* A timer would take a millisecond. */
		stay_awake(client);
		return;
	}
	uv_idle_stop(&client->loop_state.idle);
	client->loop_state.timer_us = next_us;
	if (next_us == RLK_NEVER) {
		uv_timer_stop(&client->loop_state.timer);
		return;
	}
	uv_update_time(client->loop); /* The timer counts from the loop's cached time. */
	uv_timer_start(&client->loop_state.timer, on_timer, left_us / 1000 + (left_us % 1000 != 0),
		       0);
}

/* Requests are sent when the loop runs. A loop that is embedded in another one may already have run
 * in this iteration, so its timeout must keep the outer loop from sleeping. */
void rlk_client_wake(struct redlock_client *client)
{
	if (client->loop_state.lets_loop_end && !client->closing.stopped) {
		rlk_client_keep_loop(client, true);
	}
	if (!client->loop_state.turning && !client->closing.stopped &&
	    client->loop_state.timer_us != 0) {
		stay_awake(client);
	}
}
