/* api.c - what the program asks of the client: leases are in lease.c. Functions that return a
 * status have told why in errorText(). */
#include "api.h"

#include <stdlib.h>
#include <string.h>

#include "../client/explain.h"
#include "../client/lock_handle.h"
#include "../client/set_nodes.h"
#include "../text/secret.h"
#include "../text/status.h"
#include "host.h"
#include "options.h"

struct redlock_client *rlk_client_here;
struct redlock_error rlk_error_now;

EXPORT(alloc) void *rlk_alloc(size_t size)
{
	return malloc(size);
}

EXPORT(release) void rlk_release(void *block)
{
	free(block);
}

EXPORT(errorText) const char *rlk_error_text(void)
{
	return rlk_error_now.text;
}

EXPORT(statusName) const char *rlk_status_name(int status)
{
	return redlock_status_name(status);
}

EXPORT(errorStatus) int rlk_error_status(void)
{
	return rlk_error_now.status;
}

/* ---- The client ------------------------------------------------------------------------------ */

static void on_trace(struct redlock_client *traced, const char *line, void *data)
{
	(void)traced, (void)data;
	host_trace(line);
}

static void on_quorum(struct redlock_client *judging, int status,
		      const struct redlock_report *report, void *data)
{
	(void)judging, (void)data;
	rlk_notify(0, QUORUM, status, report);
}

#define SECRET_MAX 65536

static int on_credentials(struct redlock_client *asking, const char *server,
			  struct redlock_credentials *credentials, void *data)
{
	char *text = calloc(2, SECRET_MAX);
	int len, status;

	(void)asking, (void)data;
	if (text == NULL) {
		return REDLOCK_ENOMEM;
	}
	len = host_credentials(server, text, 2 * SECRET_MAX);
	status = len < 0 ? redlock_credentials_fail(credentials, text)
			 : redlock_credentials_set(credentials, text, text + strlen(text) + 1);
	rlk_wipe(text, 2 * SECRET_MAX);
	free(text);
	return status;
}

static void on_warning(const char *line, void *data)
{
	(void)data;
	host_notify(0, WARNING, 0, line, NULL);
}

static int open_nodes(const char *const *urls, size_t count, uint32_t question)
{
	int status = rlk_client_new(&rlk_client_here, rlk_loop(), urls, count,
				    &rlk_wasm_options.client.options, rlk_wasm_options.client.tls,
				    &rlk_error_now);

	(void)question;
	if (status == 0) {
		rlk_client_here->links.warnings.queue = on_warning;
	}
	return status;
}

/* The program gives nodes to a new client and to a running one in the same way: @urls are @count of
 * them, each with its NUL; or a text with all of them, if @count is 0; or NULL, for those of the
 * machine. */
typedef int use_nodes(const char *const *urls, size_t count, uint32_t question);

static int with_text(const char *text, use_nodes *use, uint32_t question)
{
	struct redlock_nodes *nodes;
	int status = redlock_nodes_parse(&nodes, text, &rlk_error_now);

	if (status == 0) {
		status = use(nodes->urls, nodes->count, question);
		free(nodes);
	}
	return status;
}

static int with_nodes(const char *urls, size_t count, use_nodes *use, uint32_t question)
{
	/* Two lists with a "|" between them, and one URL more, which is refused. */
	const char *list[2 * REDLOCK_NODES_MAX + 2] = {0};
	size_t i;

	if (urls == NULL) {
		return use(NULL, 0, question);
	}
	if (count == 0) {
		return with_text(urls, use, question);
	}
	for (i = 0; i < count && i < sizeof list / sizeof *list; i++, urls += strlen(urls) + 1) {
		list[i] = urls;
	}
	return use(list, i, question);
}

EXPORT(open) int rlk_open(const char *urls, size_t count)
{
	struct redlock_options *options = &rlk_wasm_options.client.options;

	options->trace = rlk_wasm_options.client.trace ? on_trace : NULL;
	options->on_quorum = rlk_wasm_options.client.on_quorum ? on_quorum : NULL;
	options->credentials = rlk_wasm_options.client.credentials ? on_credentials : NULL;
	return with_nodes(urls, count, open_nodes, 0);
}

/* After open() has succeeded, and before any other call: a warning for the log, or NULL. */
EXPORT(warning) const char *rlk_warning(void)
{
	return rlk_client_here->links.warnings.in_error ? rlk_error_now.text : NULL;
}

/* Has a quorum been connected? */
EXPORT(isReady) int rlk_is_ready(void)
{
	return rlk_client_here != NULL && rlk_client_here->cluster.ready_us != RLK_NEVER;
}

static void on_closed(struct redlock_client *closed, int status, const void *unused, void *data)
{
	(void)closed, (void)unused, (void)data;
	host_notify(0, CLOSED, status, NULL, NULL);
}

/* All leases end at once, and are still to be dropped. */
EXPORT(close) void rlk_close(void)
{
	rlk_leases_revoke_adoptions();
	redlock_client_close(rlk_client_here, on_closed, NULL);
}

static void on_drained(struct redlock_client *drained, int status, const void *unused,
		       void *question)
{
	(void)drained, (void)unused;
	rlk_notify((uint32_t)(uintptr_t)question, DRAINED, status, NULL);
}

/* The program is notified with the number @question, unless this returns an error. */
EXPORT(drain) int rlk_drain(uint32_t question)
{
	int status = redlock_client_drain(rlk_client_here, on_drained, (void *)(uintptr_t)question);

	return rlk_error_of_status(&rlk_error_now, status);
}

/* ---- Other nodes ----------------------------------------------------------------------------- */

static void on_changed(struct redlock_client *changed, int status,
		       const struct redlock_report *report, void *question)
{
	(void)changed, (void)report; /* Of the lists before, if it has failed. */
	if (status == REDLOCK_ECANCELED) {
		host_notify((uint32_t)(uintptr_t)question, CHANGED, status,
			    "another list of servers was set before this one took effect", NULL);
	} else {
		rlk_notify((uint32_t)(uintptr_t)question, CHANGED, status, NULL);
	}
}

static int change_nodes(const char *const *urls, size_t count, uint32_t question)
{
	return redlock_client_set_nodes(rlk_client_here, urls, count, on_changed,
					(void *)(uintptr_t)question, &rlk_error_now);
}

/* Nodes are as for open(). The program is notified with the number @question when they count,
 * unless this returns an error. */
EXPORT(setNodes) int rlk_set_nodes(const char *urls, size_t count, uint32_t question)
{
	if (urls == NULL) {
		rlk_environment_forget();
	}
	return with_nodes(urls, count, change_nodes, question);
}

/* The program waits for them no longer: it is notified of what is in the way, and the client goes
 * on with the change. */
EXPORT(leaveNodes) void rlk_leave_nodes(uint32_t question)
{
	struct redlock_error why;

	if (rlk_set_nodes_leave(rlk_client_here, (void *)(uintptr_t)question, &why)) {
		host_notify(question, CHANGED, why.status, why.text, NULL);
	}
}

/* ---- Numbers --------------------------------------------------------------------------------- */

/* The caller frees it. */
EXPORT(metrics) char *rlk_metrics(const char *label)
{
	size_t len = redlock_client_stats_text(rlk_client_here, label, NULL, 0);
	char *text = malloc(len + 1);

	if (text != NULL) {
		redlock_client_stats_text(rlk_client_here, label, text, len + 1);
	}
	return text;
}

/* ---- The holder of a lock -------------------------------------------------------------------- */

static void on_peeked(struct redlock_client *asked, int status, const struct redlock_holder *holder,
		      const struct redlock_report *report, void *question)
{
	struct redlock_error why;
	bool readers = holder != NULL && strcmp(holder->owner, REDLOCK_OWNER_READERS) == 0;

	rlk_explain(&why, asked, NULL, 0, status, status == REDLOCK_ENOQUORUM ? report : NULL);
	host_peeked((uint32_t)(uintptr_t)question, status, why.text, holder != NULL && holder->held,
		    holder == NULL ? -1 : (double)holder->remaining_ms, readers);
}

/* The program is notified by host_peeked(@question), unless this returns an error. */
EXPORT(peek) int rlk_ask(const char *name, size_t len, uint32_t question)
{
	int status =
		redlock_peek_ex(rlk_client_here, name, len, on_peeked, (void *)(uintptr_t)question);

	return status == REDLOCK_EINVAL ? rlk_error(&rlk_error_now, status,
						    "resource: expected 1 to %d bytes, got %zu",
						    RLK_RESOURCE_MAX, len)
					: rlk_error_of_status(&rlk_error_now, status);
}
