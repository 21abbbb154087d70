/* drain.c - redlock_blocking_drain() and redlock_drain_start(): drain a client from any thread,
 * with a time limit. */
#include <stdlib.h>

#include "../client/client.h"
#include "../client/drain.h"
#include "../client/loop.h"
#include "../client/ports.h"
#include "../core/validity.h"
#include "call.h"
#include "completions.h"

struct draining {
	struct rlk_call call;
	struct rlk_drain drain;
	struct rlk_timer timer;
	uint64_t wait_ms;
};

static void on_drained(struct redlock_client *client, struct rlk_drain *drain, int status)
{
	struct draining *wait = RLK_CONTAINER_OF(drain, struct draining, drain);

	rlk_timer_stop(&client->core.timers, &wait->timer);
	rlk_call_done(&wait->call, status);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct draining *wait = RLK_CONTAINER_OF(timer, struct draining, timer);
	struct redlock_client *client = rlk_blocking_client(wait->call.client);

	(void)now_us;
	rlk_drain_end(client, &wait->drain);
	rlk_call_done(&wait->call, rlk_core_is_drained(&client->core) ? 0 : REDLOCK_ETIMEDOUT);
}

static void run_drain(struct rlk_call *call)
{
	struct draining *wait = RLK_CONTAINER_OF(call, struct draining, call);
	struct redlock_client *client = rlk_blocking_client(call->client);
	int refusal = rlk_client_refusal(client);

	if (refusal != 0) {
		rlk_call_done(call, refusal);
		return;
	}
	wait->drain.done = on_drained;
	wait->timer.fire = on_timer;
	if (wait->wait_ms != REDLOCK_WAIT_FOREVER) {
		rlk_timer_set(&client->core.timers, &wait->timer,
			      rlk_later(rlk_clock_us(), rlk_us(wait->wait_ms)));
	}
	rlk_drain_begin(client, &wait->drain);
}

int redlock_blocking_drain(struct redlock_blocking *client, uint64_t wait_ms)
{
	struct draining wait = {.wait_ms = wait_ms};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &wait.call, run_drain);
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started {
	struct rlk_completion entry; /* Must be the first member. */
	struct draining wait;
};

int redlock_drain_start(struct redlock_blocking *client, uint64_t wait_ms,
			struct redlock_completions *completions, void *data)
{
	struct started *started = client == NULL ? NULL : calloc(1, sizeof *started);

	if (started == NULL) {
		return client == NULL ? REDLOCK_EINVAL : REDLOCK_ENOMEM;
	}
	started->wait.wait_ms = wait_ms;
	return rlk_completion_start(&started->entry, completions, data, client, &started->wait.call,
				    run_drain);
}
