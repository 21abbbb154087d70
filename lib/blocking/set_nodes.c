/* set_nodes.c - redlock_blocking_set_nodes() and redlock_set_nodes_start(): change the nodes of a
 * client from any thread, with a time limit.
 *
 * As for a new client, the settings of the machine are read on the calling thread, because the
 * client's thread has leases to renew. */
#include <stdlib.h>
#include <string.h>

#include "../client/client.h"
#include "../client/ports.h"
#include "../client/set_nodes.h"
#include "../core/validity.h"
#include "../messages/status.h"
#include "../util/secret.h"
#include "call.h"
#include "completions.h"

/* If the wait times out when the change is about to complete, check again after this time. */
#define RECHECK_US 20000

struct change {
	struct rlk_call call;
	struct rlk_timer timer;
	const char *const *urls;
	size_t url_count;
	struct redlock_settings *settings; /* Used instead of the URLs, unless NULL. */
	int settings_status;		   /* The error from reading the settings, or 0. */
	uint64_t wait_ms;
	struct redlock_error *error; /* May be NULL. */
};

/* ---- On the client's thread ------------------------------------------------------------------ */

static void on_changed(struct redlock_client *client, int status,
		       const struct redlock_report *report, void *data)
{
	struct change *change = data;

	(void)report;
	rlk_timer_stop(&client->core.timers, &change->timer);
	if (status == REDLOCK_ECANCELED) {
		rlk_error(change->error, status,
			  "another list of nodes was set before this one took effect");
	}
	rlk_call_done(&change->call, status);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct change *change = RLK_CONTAINER_OF(timer, struct change, timer);
	struct redlock_client *client = rlk_blocking_client(change->call.client);

	if (rlk_set_nodes_leave(client, change, change->error)) {
		rlk_call_done(&change->call, REDLOCK_ETIMEDOUT);
	} else {
		rlk_timer_set(&client->core.timers, timer, rlk_later(now_us, RECHECK_US));
	}
}

static void run_set_nodes(struct rlk_call *call)
{
	struct change *change = RLK_CONTAINER_OF(call, struct change, call);
	struct redlock_client *client = rlk_blocking_client(call->client);
	int status = change->settings_status;

	if (change->settings != NULL) {
		status = rlk_set_nodes_of(client, change->settings, on_changed, change,
					  change->error);
	} else if (status == 0) {
		status = redlock_client_set_nodes(client, change->urls, change->url_count,
						  on_changed, change, change->error);
	}
	if (status != 0) {
		rlk_call_done(call, status);
		return;
	}
	change->timer.fire = on_timer;
	if (change->wait_ms != REDLOCK_WAIT_FOREVER) {
		rlk_timer_set(&client->core.timers, &change->timer,
			      rlk_later(rlk_clock_us(), rlk_us(change->wait_ms)));
	}
}

/* ---- On the calling thread ------------------------------------------------------------------- */

static void finish(struct change *change, int status)
{
	struct redlock_error *error = change->error;

	if (error != NULL && error->status != status) { /* No message was written. */
		rlk_error(error, status, "%s", rlk_call_strerror(status));
	}
	redlock_settings_free(change->settings);
}

int redlock_blocking_set_nodes(struct redlock_blocking *client, const char *const *urls,
			       size_t url_count, uint64_t wait_ms, struct redlock_error *error)
{
	struct change change = {
		.urls = urls, .url_count = url_count, .wait_ms = wait_ms, .error = error};
	int status;

	if (client == NULL) {
		return rlk_error_of_status(error, REDLOCK_EINVAL);
	}
	rlk_error_of_status(error, 0);
	if (url_count == 0) {
		change.settings_status = redlock_settings_read(&change.settings, error);
	}
	status = rlk_call(client, &change.call, run_set_nodes);
	finish(&change, status);
	return status;
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started {
	struct rlk_completion entry; /* Must be the first member. */
	struct change change;
	size_t size;	    /* The size of the array and its strings, for wiping passwords. */
	const char *urls[]; /* The strings are stored after the array. */
};

static struct started *copy_urls(const char *const *urls, size_t url_count)
{
	size_t size = url_count * sizeof *urls, i;
	struct started *started;
	char *to;

	for (i = 0; i < url_count; i++) {
		size += urls[i] != NULL ? strlen(urls[i]) + 1 : 0;
	}
	started = calloc(1, sizeof *started + size);
	if (started == NULL) {
		return NULL;
	}
	to = (char *)(started->urls + url_count);
	for (i = 0; i < url_count; i++) {
		started->urls[i] = urls[i] != NULL ? to : NULL;
		to = urls[i] != NULL ? stpcpy(to, urls[i]) + 1 : to;
	}
	started->size = size;
	started->change.urls = started->urls;
	started->change.url_count = url_count;
	return started;
}

static void clean_up(struct rlk_completion *entry, int status)
{
	struct started *started = (struct started *)entry;

	finish(&started->change, status);
	rlk_wipe(started->urls, started->size);
}

int redlock_set_nodes_start(struct redlock_blocking *client, const char *const *urls,
			    size_t url_count, uint64_t wait_ms,
			    struct redlock_completions *completions, void *data)
{
	struct started *started;

	if (client == NULL || (urls == NULL && url_count > 0)) {
		return REDLOCK_EINVAL;
	}
	started = copy_urls(urls, url_count);
	if (started == NULL) {
		return REDLOCK_ENOMEM;
	}
	started->change.wait_ms = wait_ms;
	started->change.error = &started->entry.result.error;
	if (url_count == 0) {
		started->change.settings_status =
			redlock_settings_read(&started->change.settings, started->change.error);
	}
	started->entry.clean_up = clean_up;
	return rlk_completion_start(&started->entry, completions, data, client,
				    &started->change.call, run_set_nodes);
}
