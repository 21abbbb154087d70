/* close.c - redlock_client_close(): shut a client down step by step, and free it.
 *
 * 1. Operations end, and their callbacks run.
 * 2. Leases are released, those of running scopes only when the scope ends. Pending releases then
 *    get a limited time (core/keys/grace.c).
 * 3. Connections and handles are closed.
 * 4. The close callback runs.
 * 5. The memory is freed with the last lock.
 *
 * A forked child shuts down its copy of a client too, but sends nothing to the nodes. */
#include "close.h"

#include <assert.h>

#include "../core/survey/survey.h"
#include "../redis/connect.h"
#include "../redis/group/groups.h"
#include "client.h"
#include "drain.h"
#include "lock_handle.h"
#include "loop.h"
#include "memory.h"
#include "set_nodes.h"

/* ---- Freeing the client ---------------------------------------------------------------------- */

void rlk_client_destroy(struct redlock_client *client)
{
	size_t i;

	rlk_groups_close(&client->links);
	rlk_core_fini(&client->core);
	for (i = 0; client->link != NULL && i < client->room; i++) {
		rlk_url_wipe(&client->link[i].url);
		rlk_records_forget(&client->link[i]);
	}
	rlk_wire_free(&client->links.wire);
	rlk_tls_close(&client->links.tls);
	rlk_warnings_close(&client->links);
	rlk_free(client, client->links.tagged.name);
	rlk_free(client, client->link);
	rlk_free(client, client->key_format);
	rlk_free(client, client->client_name);
	rlk_free(client, client->incarnation_key);
	rlk_free(client, client->credentials_files.names);
	rlk_process_forget(&client->process);
	rlk_free(client, client);
}

void rlk_client_gone(struct redlock_client *client)
{
	if (client->closing.gone && client->lock_count == 0) {
		rlk_client_destroy(client);
	}
}

/* ---- Closing connections and handles --------------------------------------------------------- */

/* Does nothing before stop(), because the handles are open until then. */
static void finish_if_closed(struct redlock_client *client)
{
	redlock_close_cb cb = client->closing.cb;
	void *data = client->closing.data;

	if (client->closing.handles > 0 || client->links.ios.open > 0 || client->closing.gone) {
		return;
	}
	if (!client->closing.requested) {
		return; /* Disowned after a fork, and not closed by the program yet. */
	}
	if (cb != NULL) {
		cb(client, 0, NULL, data);
	}
	client->closing.gone = true;
	rlk_client_gone(client);
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct redlock_client *client = handle->data;

	client->closing.handles--;
	finish_if_closed(client);
}

void rlk_client_io_closed(struct rlk_ios *ios)
{
	finish_if_closed(RLK_CONTAINER_OF(ios, struct redlock_client, links.ios));
}

static void stop(struct redlock_client *client)
{
	client->closing.stopped = true;
	rlk_timer_stop(&client->core.timers, &client->core.grace.timer);
	rlk_core_stop(&client->core);
	rlk_links_close(&client->links);
	uv_close((uv_handle_t *)&client->loop_state.prepare, on_handle_closed);
	uv_close((uv_handle_t *)&client->loop_state.check, on_handle_closed);
	uv_close((uv_handle_t *)&client->loop_state.timer, on_handle_closed);
	uv_close((uv_handle_t *)&client->loop_state.idle, on_handle_closed);
}

void rlk_client_close_when_ready(struct redlock_client *client)
{
	if (client->closing.awaits_scopes) {
		if (rlk_core_has_scopes(&client->core)) {
			return;
		}
		client->closing.awaits_scopes = false;
		rlk_grace_begin(&client->core);
	}
	if (!rlk_grace_waits(&client->core) && !rlk_client_owes_callback(client)) {
		stop(client);
	}
}

/* ---- In a forked child ----------------------------------------------------------------------- */

/* The child may have dropped the loop, or made another one in its memory. So the client is left as
 * it is until the child is seen to run the loop. Locks that the child has freed before are really
 * freed then. */

static void end_locks(struct rlk_core *core)
{
	struct rlk_lock *lock, *next;

	core->closing = true; /* So that no lock begins anything. */
	for (lock = core->locks; lock != NULL; lock = next) {
		next = lock->next;
		if (rlk_lock_of(lock)->dropped) {
			rlk_lock_free(lock);
		} else {
			rlk_lock_end(lock, REDLOCK_EFORKED);
		}
	}
}

void rlk_client_disown(struct redlock_client *client)
{
	struct rlk_core *core = &client->core;

	if (client->closing.disowned || client->closing.stopped) {
		return;
	}
	client->closing.disowned = true;
	rlk_links_forked(&client->links);
	end_locks(core);
	rlk_core_stop(core);
	rlk_surveys_close(core);
	rlk_timers_run(&core->timers, 0); /* They are told by an alarm. */
	while (core->news != NULL) {
		rlk_core_deliver(core);
	}
	rlk_drain_check(client);
	rlk_set_nodes_check(client);
	stop(client);
}

/* ---- Starting to close ----------------------------------------------------------------------- */

int redlock_client_close(struct redlock_client *client, redlock_close_cb cb, void *data)
{
	if (client == NULL) {
		return REDLOCK_EINVAL;
	}
	assert(!client->closing.gone && "this client was already closed");
	if (rlk_is_forked(&client->process)) {
		client->closing.requested = true;
		finish_if_closed(client);
		return REDLOCK_EFORKED;
	}
	if (rlk_client_refusal(client) != 0) {
		return rlk_client_refusal(client);
	}
	rlk_client_wake(client);
	client->closing.requested = true;
	client->closing.cb = cb;
	client->closing.data = data;
	rlk_core_close(&client->core);
	rlk_surveys_close(&client->core);
	client->closing.awaits_scopes = rlk_core_has_scopes(&client->core);
	rlk_grace_begin(&client->core);
	return 0;
}
