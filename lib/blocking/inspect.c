/* requests.c */
#include "../client/client.h"
#include "../client/close.h"
#include "../client/lock_handle.h"
#include "../client/loop.h"
#include "../client/nodes.h"
#include "../client/ports.h"
#include "../client/set_nodes.h"
#include "../core/validity.h"
#include "../text/secret.h"
#include "../text/status.h"
#include "call.h"
#include <stdlib.h>
#include <string.h>

/* blocking_inspect.c - an inspection that is waited for, and kept.
 *
 * The library lends its answer to a callback on the client's thread. This copies it, with all that
 * it points to, into one piece of memory. */

struct question {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_inspection *copy;
};

static struct question *question_of(struct rlk_call *call)
{
	return (struct question *)((char *)call - offsetof(struct question, call));
}

/* Where bytes are put, one behind the other; while @at is NULL, they are only counted. */
struct box {
	char *at;
	size_t used;
};

static void keep(struct box *box, const void **bytes, size_t len)
{
	if (*bytes != NULL && box->at != NULL) {
		*bytes = memcpy(box->at + box->used, *bytes, len);
	}
	box->used += *bytes != NULL ? len : 0;
}

static void keep_text(struct box *box, const char **text)
{
	const void *bytes = *text;

	keep(box, &bytes, strlen(*text) + 1);
	*text = bytes;
}

static void keep_node(struct box *box, struct redlock_node_status *node)
{
	keep_text(box, &node->address);
	keep_text(box, &node->product);
	keep_text(box, &node->version);
	keep_text(box, &node->role);
	keep_text(box, &node->error);
	keep_text(box, &node->mode);
	keep_text(box, &node->eviction);
	keep_text(box, &node->lacks);
	keep(box, &node->owner, node->owner_len);
}

static struct redlock_inspection *copy_of(const struct redlock_inspection *lent)
{
	struct redlock_inspection *copy;
	struct redlock_node_status node, *nodes;
	struct redlock_list *lists;
	bool *can_vote;
	struct box box = {0};
	const char *mismatch = lent->mismatch;
	size_t i;

	keep_text(&box, &mismatch);
	for (i = 0; i < lent->node_count; i++) {
		node = lent->nodes[i];
		keep_node(&box, &node);
	}
	copy = malloc(sizeof *copy + lent->node_count * (sizeof *nodes + sizeof *can_vote) +
		      lent->list_count * sizeof *lists + box.used);
	if (copy == NULL) {
		return NULL;
	}
	nodes = (struct redlock_node_status *)(copy + 1);
	lists = (struct redlock_list *)(nodes + lent->node_count);
	can_vote = (bool *)(lists + lent->list_count);
	box = (struct box){.at = (char *)(can_vote + lent->node_count)};
	for (i = 0; i < lent->node_count; i++) {
		nodes[i] = lent->nodes[i];
		can_vote[i] = lent->can_vote[i];
		keep_node(&box, &nodes[i]);
	}
	memcpy(lists, lent->lists, lent->list_count * sizeof *lists);
	keep_text(&box, &mismatch);
	*copy = *lent;
	copy->mismatch = mismatch;
	copy->nodes = nodes;
	copy->lists = lists;
	copy->can_vote = can_vote;
	return copy;
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct question *question = data;

	(void)client;
	if (status == 0) {
		question->copy = copy_of(inspection);
		status = question->copy == NULL ? REDLOCK_ENOMEM : 0;
	}
	rlk_call_done(&question->call, status);
}

static void ask(struct rlk_call *call)
{
	struct question *question = question_of(call);
	int status = redlock_inspect(rlk_blocking_client(call->client), question->resource,
				     question->resource_len, on_inspected, question);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_inspect(struct redlock_blocking *client, const void *resource,
			     size_t resource_len, struct redlock_inspection **inspection)
{
	struct question question = {.resource = resource, .resource_len = resource_len};
	int status;

	if (client == NULL || inspection == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &question.call, ask);
	if (status == 0) {
		*inspection = question.copy;
	}
	return status;
}

/* blocking_stats.c - a client's numbers, asked for from any thread. */

/* What is wanted, and where to; on the stack of the thread that waits. */
struct question_blocking_stats {
	struct rlk_call call;
	struct redlock_stats *stats;
	struct redlock_node_stats *node_stats;
	size_t node, size;
	const char *label;
	char *text;
	size_t len;
};

static struct question_blocking_stats *question_of_blocking_stats(struct rlk_call *call)
{
	return (struct question_blocking_stats *)((char *)call -
						  offsetof(struct question_blocking_stats, call));
}

static void ask_client(struct rlk_call *call)
{
	struct question_blocking_stats *question = question_of_blocking_stats(call);

	rlk_call_done(call, redlock_client_stats_sized(rlk_blocking_client(call->client),
						       question->stats, question->size));
}

static void ask_node(struct rlk_call *call)
{
	struct question_blocking_stats *question = question_of_blocking_stats(call);

	rlk_call_done(call, redlock_client_node_stats_sized(rlk_blocking_client(call->client),
							    question->node, question->node_stats,
							    question->size));
}

static void ask_text(struct rlk_call *call)
{
	struct question_blocking_stats *question = question_of_blocking_stats(call);

	question->len = redlock_client_stats_text(rlk_blocking_client(call->client),
						  question->label, question->text, question->size);
	rlk_call_done(call, 0);
}

int redlock_blocking_stats_sized(struct redlock_blocking *client, struct redlock_stats *stats,
				 size_t size)
{
	struct question_blocking_stats question = {.stats = stats, .size = size};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &question.call, ask_client);
}

int redlock_blocking_node_stats_sized(struct redlock_blocking *client, size_t node,
				      struct redlock_node_stats *stats, size_t size)
{
	struct question_blocking_stats question = {.node_stats = stats, .node = node, .size = size};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &question.call, ask_node);
}

int redlock_blocking_stats_text(struct redlock_blocking *client, const char *label, char *text,
				size_t size, size_t *len)
{
	struct question_blocking_stats question = {.label = label, .text = text, .size = size};
	int status;

	if (client == NULL || len == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &question.call, ask_text);
	*len = question.len;
	return status;
}

/* peek_start.c - redlock_peek() for threads without an event loop: wait for it, or do not. */

struct question_peek_start {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_holder *holder;
};

static void on_answer(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, void *data)
{
	struct question_peek_start *question = data;

	(void)client;
	if (status == 0) {
		*question->holder = *holder;
	}
	rlk_call_done(&question->call, status);
}

static void ask_peek_start(struct rlk_call *call)
{
	struct question_peek_start *question =
		RLK_CONTAINER_OF(call, struct question_peek_start, call);
	int status = redlock_peek(rlk_blocking_client(call->client), question->resource,
				  question->resource_len, on_answer, question);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_peek(struct redlock_blocking *client, const void *resource,
			  size_t resource_len, struct redlock_holder *holder)
{
	struct question_peek_start question = {
		.resource = resource, .resource_len = resource_len, .holder = holder};

	return client == NULL || holder == NULL ? REDLOCK_EINVAL
						: rlk_call(client, &question.call, ask_peek_start);
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started {
	struct rlk_completion entry; /* First. */
	struct question_peek_start question;
	char resource[];
};

static void on_done(struct rlk_call *call)
{
	rlk_completion_done_kept(&RLK_CONTAINER_OF(call, struct started, question.call)->entry,
				 call);
}

int redlock_peek_start(struct redlock_blocking *client, const void *resource, size_t given_len,
		       struct redlock_completions *completions, void *data)
{
	size_t resource_len = rlk_name_len(resource, given_len);
	struct started *started;
	int status;

	if (client == NULL || resource == NULL || resource_len == 0 ||
	    resource_len > RLK_RESOURCE_MAX) {
		return REDLOCK_EINVAL;
	}
	started = calloc(1, sizeof *started + resource_len);
	if (started == NULL) {
		return REDLOCK_ENOMEM;
	}
	memcpy(started->resource, resource, resource_len);
	started->question = (struct question_peek_start){.resource = started->resource,
							 .resource_len = resource_len,
							 .holder = &started->entry.over.holder};
	status = rlk_completion_open(&started->entry, completions, data);
	if (status == 0) {
		status = rlk_call_start_kept(client, &started->question.call, ask_peek_start,
					     on_done);
	}
	if (status != 0) {
		rlk_completion_drop(&started->entry);
	}
	return status;
}

/* drain.c - redlock_client_drain() for threads without an event loop: wait for it, or do not. */

struct draining {
	struct rlk_call call;
	struct rlk_drain drain;
	struct rlk_timer timer;
	uint64_t wait_ms;
};

static void over(struct redlock_client *client, struct rlk_drain *drain, int status)
{
	struct draining *wait = RLK_CONTAINER_OF(drain, struct draining, drain);

	rlk_timer_stop(&client->cluster.timers, &wait->timer);
	rlk_call_done(&wait->call, status);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct draining *wait = RLK_CONTAINER_OF(timer, struct draining, timer);

	struct redlock_client *client = rlk_blocking_client(wait->call.client);

	(void)now_us;
	rlk_drain_end(client, &wait->drain);
	rlk_call_done(&wait->call,
		      rlk_cluster_is_drained(&client->cluster) ? 0 : REDLOCK_ETIMEDOUT);
}

static void begin(struct rlk_call *call)
{
	struct draining *wait = RLK_CONTAINER_OF(call, struct draining, call);
	struct redlock_client *client = rlk_blocking_client(call->client);
	int refusal = rlk_client_refusal(client);

	if (refusal != 0) {
		rlk_call_done(call, refusal);
		return;
	}
	wait->drain.over = over;
	wait->timer.fire = on_timer;
	if (wait->wait_ms != REDLOCK_WAIT_FOREVER) {
		rlk_timer_set(&client->cluster.timers, &wait->timer,
			      rlk_later(rlk_clock_us(), rlk_us(wait->wait_ms)));
	}
	rlk_drain_begin(client, &wait->drain);
}

int redlock_blocking_drain(struct redlock_blocking *client, uint64_t wait_ms)
{
	struct draining wait = {.wait_ms = wait_ms};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &wait.call, begin);
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started_drain {
	struct rlk_completion entry; /* First. */
	struct draining wait;
};

static void on_done_drain(struct rlk_call *call)
{
	rlk_completion_done_kept(&RLK_CONTAINER_OF(call, struct started_drain, wait.call)->entry,
				 call);
}

int redlock_drain_start(struct redlock_blocking *client, uint64_t wait_ms,
			struct redlock_completions *completions, void *data)
{
	struct started_drain *started = client == NULL ? NULL : calloc(1, sizeof *started);
	int status;

	if (started == NULL) {
		return client == NULL ? REDLOCK_EINVAL : REDLOCK_ENOMEM;
	}
	started->wait.wait_ms = wait_ms;
	status = rlk_completion_open(&started->entry, completions, data);
	if (status == 0) {
		status = rlk_call_start_kept(client, &started->wait.call, begin, on_done_drain);
	}
	if (status != 0) {
		rlk_completion_drop(&started->entry);
	}
	return status;
}

/* requests.c - redlock_client_set_nodes() for threads without an event loop: wait for it, or do
 * not.
 *
 * The settings of the machine are read on the thread that calls, as for a new client: that of the
 * client has leases to renew. */

/* The new nodes are ready, and the callback is due: look again after this time if it does not
 * come. */
#define LOOK_AGAIN_US 20000

struct change {
	struct rlk_call call;
	struct rlk_timer timer;
	const char *const *urls;
	size_t url_count;
	struct redlock_settings *settings; /* In place of the URLs, or NULL. */
	int unread;			   /* Why there are none. */
	uint64_t wait_ms;
	struct redlock_error *error; /* Or NULL. */
};

/* ---- On the client's thread ------------------------------------------------------------------ */

static void on_changed(struct redlock_client *client, int status,
		       const struct redlock_report *report, void *data)
{
	struct change *change = data;

	(void)report;
	rlk_timer_stop(&client->cluster.timers, &change->timer);
	if (status == REDLOCK_ECANCELED) {
		rlk_error(change->error, status, "other nodes were given before these took over");
	}
	rlk_call_done(&change->call, status);
}

static void on_timer_requests(struct rlk_timer *timer, uint64_t now_us)
{
	struct change *change = RLK_CONTAINER_OF(timer, struct change, timer);
	struct redlock_client *client = rlk_blocking_client(change->call.client);

	if (rlk_set_nodes_leave(client, change, change->error)) {
		rlk_call_done(&change->call, REDLOCK_ETIMEDOUT);
	} else {
		rlk_timer_set(&client->cluster.timers, timer, rlk_later(now_us, LOOK_AGAIN_US));
	}
}

static void begin_requests(struct rlk_call *call)
{
	struct change *change = RLK_CONTAINER_OF(call, struct change, call);
	struct redlock_client *client = rlk_blocking_client(call->client);
	int status = change->unread;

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
	change->timer.fire = on_timer_requests;
	if (change->wait_ms != REDLOCK_WAIT_FOREVER) {
		rlk_timer_set(&client->cluster.timers, &change->timer,
			      rlk_later(rlk_clock_us(), rlk_us(change->wait_ms)));
	}
}

/* ---- On any other ---------------------------------------------------------------------------- */

static void finish(struct change *change, int status)
{
	struct redlock_error *error = change->error;

	if (error != NULL && error->status != status) { /* It has no words of its own. */
		rlk_error_of_status(error, status);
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
		change.unread = redlock_settings_read(&change.settings, error);
	}
	status = rlk_call(client, &change.call, begin_requests);
	finish(&change, status);
	return status;
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started_requests {
	struct rlk_completion entry; /* First. */
	struct change change;
	size_t size;	    /* Of the URLs and their texts, which may have passwords. */
	const char *urls[]; /* Their texts follow. */
};

static struct started_requests *copy(const char *const *urls, size_t url_count)
{
	size_t size = url_count * sizeof *urls, i;
	struct started_requests *started;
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

static void on_done_requests(struct rlk_call *call)
{
	struct started_requests *started =
		RLK_CONTAINER_OF(call, struct started_requests, change.call);

	finish(&started->change, call->status);
	rlk_wipe(started->urls, started->size);
	rlk_completion_done_kept(&started->entry, call);
}

int redlock_set_nodes_start(struct redlock_blocking *client, const char *const *urls,
			    size_t url_count, uint64_t wait_ms,
			    struct redlock_completions *completions, void *data)
{
	struct started_requests *started;
	int status;

	if (client == NULL || (urls == NULL && url_count > 0)) {
		return REDLOCK_EINVAL;
	}
	started = copy(urls, url_count);
	if (started == NULL) {
		return REDLOCK_ENOMEM;
	}
	started->change.wait_ms = wait_ms;
	started->change.error = &started->entry.over.error;
	if (url_count == 0) {
		started->change.unread =
			redlock_settings_read(&started->change.settings, started->change.error);
	}
	status = rlk_completion_open(&started->entry, completions, data);
	if (status == 0) {
		status = rlk_call_start_kept(client, &started->change.call, begin_requests,
					     on_done_requests);
	}
	if (status != 0) {
		finish(&started->change, status);
		rlk_wipe(started->urls, started->size);
		rlk_completion_drop(&started->entry);
	}
	return status;
}
