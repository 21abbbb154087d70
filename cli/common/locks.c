/* locks.c - run a search for locks, and print them as a table or as JSON. */
#include "locks.h"

#include "../tool.h"
#include "inspection.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define PROGRESS_EVERY_MS 250

/* ---- The search ------------------------------------------------------------------------------ */

struct search {
	const struct args *args;
	locks_report_cb report;
	uint64_t shown_ms;
	bool done;
	int code;
};

static void on_scan(struct redlock_client *client, uint64_t keys, void *data)
{
	struct search *search = data;
	char line[80];
	(void)client;
	if (clock_ms() >= search->shown_ms + PROGRESS_EVERY_MS) {
		search->shown_ms = clock_ms();
		snprintf(line, sizeof line, "redlock: searched %" PRIu64 " keys", keys);
		out_show_line(line, sizeof line);
	}
}

static void on_found(struct redlock_client *client, int status, const struct redlock_locks *locks,
		     void *data)
{
	struct search *search = data;
	(void)client;
	out_hide_line();
	for (size_t i = 0; i < locks->node_count && locks->answers == locks->node_count; i++) {
		out_logged_in(i);
	}
	search->done = true;
	if (status == REDLOCK_ENOMEM) {
		out_error(NULL, "out of memory");
		search->code = CODE_SYSTEM;
	} else {
		search->code = search->report(search->args, status, locks);
	}
}

int locks_search(struct args *args, const char *revoked, locks_report_cb report)
{
	redlock_scan_cb progress = isatty(STDERR_FILENO) && !args->manner.quiet ? on_scan : NULL;
	struct session session;
	int code = args_find_nodes(args);
	if (code == 0) {
		code = session_open(&session, args);
	}
	if (code != 0) {
		return code;
	}
	struct search search = {.args = args, .report = report, .shown_ms = clock_ms()};
	int status = revoked != NULL
			     ? redlock_revoke(session.client, revoked, strlen(revoked), progress,
					      on_found, &search)
			     : redlock_find_locks(session.client, progress, on_found, &search);
	if (status == 0) {
		session_run(&session, &search.done);
	} else if (status == REDLOCK_EINVAL) {
		search.code = out_usage(args->verb->name, "NAME: empty, or longer than 64 KiB");
	} else {
		out_error(NULL, "%s", redlock_strerror(status));
		search.code = CODE_SYSTEM;
	}
	session_close(&session);
	return out_flush() || search.code != CODE_OK ? search.code : CODE_OUTPUT;
}

/* ---- The result ------------------------------------------------------------------------------ */

static const char *kind_of(const struct redlock_lock_info *lock)
{
	if (lock->state != REDLOCK_LEASE_HELD) {
		return lock->state == REDLOCK_LEASE_REVOKED ? "revoked" : "finished";
	}
	return lock->holder->role == REDLOCK_ROLE_READER   ? "shared"
	       : lock->holder->role == REDLOCK_ROLE_PERMIT ? "permit"
							   : "exclusive";
}

static void add_lock(struct table *table, const struct redlock_lock_info *lock)
{
	char name[1024], left[32], waiting[32], asked[32], holder[900];
	struct client_shown client = client_shown(lock->holder);
	out_escape(name, sizeof name, lock->resource, lock->resource_len);
	snprintf(left, sizeof left, "%.1f s", (double)lock->holder->remaining_ms / 1000);
	snprintf(waiting, sizeof waiting, "%zu", lock->waiting);
	clients_time(lock->holder->asked_ms, asked, sizeof asked);
	client_name(&client, holder, sizeof holder);
	const char *cells[] = {name, kind_of(lock), left, waiting, asked, holder};
	table_add(table, cells);
}

void locks_print(const struct redlock_locks *locks)
{
	static const char *const head[] = {"NAME", "KIND", "LEFT", "WAITING", "ASKED AT", "HOLDER"};
	if (locks->count == 0) {
		return;
	}
	struct table table = table_begin(head, sizeof head / sizeof *head);
	for (size_t i = 0; i < locks->count; i++) {
		add_lock(&table, locks->locks[i]);
	}
	table_print(&table);
}

void locks_json(const char *event, const struct redlock_locks *locks, int status, int code,
		const char *message)
{
	struct json json = json_event(stdout, event);
	json_string(&json, "status", redlock_status_name(status));
	json_int(&json, "exit", code);
	json_string(&json, "message", message);
	json_uint(&json, "answers", locks->answers);
	json_open(&json, "locks", '[');
	for (size_t i = 0; i < locks->count; i++) {
		const struct redlock_lock_info *lock = locks->locks[i];
		struct client_shown client = client_shown(lock->holder);
		json_open(&json, NULL, '{');
		json_string(&json, "name", lock->resource);
		json_string(&json, "kind", kind_of(lock));
		json_int(&json, "remaining_ms", lock->holder->remaining_ms);
		json_uint(&json, "waiting", lock->waiting);
		client_json(&json, "holder", &client);
		json_close(&json, '{');
	}
	json_close(&json, '[');
	json_end(&json);
}

void locks_describe_answers(const struct redlock_locks *locks, char *text, size_t size)
{
	char shown[512], error[800];
	if (locks->error[0] == '\0') {
		snprintf(
			text, size,
			"too few nodes can vote, so they may have lost keys: see 'redlock status'");
		return;
	}
	out_escape_string(shown, sizeof shown, locks->error);
	out_node_error(error, sizeof error, shown, locks->error_code);
	snprintf(text, size, "%zu of %zu nodes answered; %s", locks->answers, locks->node_count,
		 error);
}
