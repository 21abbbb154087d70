/* session.c */
#include "session.h"
#include "../args/args.h"
#include "../tool.h"
#include "explain.h"
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* purpose.c - what the tool is doing, as `redlock status` shows it for the holder of a lock.
 *
 * All users of the servers can read it, even without access to this machine. Arguments of a command
 * may be passwords, so none is told but the script that an interpreter runs: the first argument, if
 * it is the name of a file that exists. */

static const char *last_part(const char *path)
{
	const char *slash = strrchr(path, '/');
	return slash != NULL && slash[1] != '\0' ? slash + 1 : path;
}

static void purpose_of(const struct args *args, char *text, size_t size)
{
	char *const *command = args->operands + 1;
	if (strcmp(args->verb->name, "run") != 0 ||
	    (args->run.shell_command == NULL && args->operand_count < 2)) {
		snprintf(text, size, "redlock %s", args->verb->name);
	} else if (args->run.shell_command != NULL) {
		snprintf(text, size, "sh -c");
	} else if (args->operand_count > 2 && access(command[1], F_OK) == 0) {
		snprintf(text, size, "%s %s", last_part(command[0]), last_part(command[1]));
	} else {
		snprintf(text, size, "%s", last_part(command[0]));
	}
}

/* session.c - one loop and one client: what every verb that asks the nodes has. */

/* Time for each step of the search for locks on a node. */
#define ADMIT_MS 10000
/* Room for a message of the library and the path of the settings file. */
#define MESSAGE_MAX 2048

static void on_trace(struct redlock_client *client, const char *line, void *data)
{
	(void)client;
	(void)data;
	fprintf(stderr, "redlock: trace: %s\n", line);
}

static void choose_options(struct redlock_options *options, const struct args *args)
{
	redlock_options_init(options);
	options->ttl_ms = args->ttl_ms;
	options->max_ttl_ms = args->max_ttl_ms;
	options->node_timeout_ms = args->node_timeout_ms;
	options->client_name = "redlock";
	options->node_may_change = args->node_may_change;
	options->tls_ca_file = args->tls_ca;
	options->tls_cert_file = args->tls_cert;
	options->tls_key_file = args->tls_key;
	options->refuse_unseen_failovers = args->unseen_failovers == UNSEEN_REFUSE;
	options->mismatch = args->mismatch;
	/* Verbs without a TTL acquire no lease, and so are no danger to other clients. */
	if (!(args->verb->options & OPTIONS_TTL) && args->mismatch != REDLOCK_MISMATCH_IGNORE) {
		options->mismatch = REDLOCK_MISMATCH_LOOK;
	}
	if (args->no_restart_guard) {
		options->guard = REDLOCK_GUARD_OFF;
	}
	if (args->vouches) {
		options->guard = REDLOCK_GUARD_NEW;
		options->connect_timeout_ms = ADMIT_MS;
	}
	if (args->key_format != NULL) {
		options->key_format = args->key_format;
	}
	if (out_verbose(2)) {
		options->trace = on_trace;
	}
}

/* The library names its own fields; people know them as options, or by their names in the file. */
static void translate(const struct args *args, const char *text, char *out, size_t size)
{
	const struct {
		const char *field;
		const char *option;
		const char *value; /* Set if the value may come from the settings. */
	} names[] = {
		{"ttl_ms:", "--ttl:", NULL},
		{"max_ttl_ms:", "--max-ttl:", NULL},
		{"node_timeout_ms:", "--node-timeout:", NULL},
		{"key_format:", "--key-format:", args->key_format},
		{"credentials_file:", "--credentials-file:", args->credentials.paths[0]},
		{"tls_ca_file:", "--tls-ca:", args->tls_ca},
		{"tls_cert_file:", "--tls-cert:", args->tls_cert},
		{"tls_key_file:", "--tls-key:", args->tls_key},
		{"resource:", "NAME:", NULL},
	};
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		size_t length = strlen(names[i].field);
		if (strncmp(text, names[i].field, length) != 0) {
			continue;
		}
		if (settings_have(args, names[i].value)) {
			snprintf(out, size, "%s: %s%s", args->settings->file, names[i].option + 2,
				 text + length);
		} else {
			snprintf(out, size, "%s%s", names[i].option, text + length);
		}
		return;
	}
	rlk_node_list_explain(&args->nodes, text, out, size);
}

static void say_refusal(const struct args *args, const char *text)
{
	char translated[MESSAGE_MAX];
	translate(args, text, translated, sizeof translated);
	out_usage(args->verb->name, "%s", translated);
}

/* A client that opens leaves "ok" or a warning in @text. Only the first client of the process has
 * all the nodes: status opens others for single nodes, which need not use TLS if the rest does. */
static void say_warning(const struct args *args, const char *text)
{
	static bool is_first = true;
	if (is_first && strcmp(text, redlock_strerror(0)) != 0) {
		char translated[MESSAGE_MAX];
		translate(args, text, translated, sizeof translated);
		out_note(NULL, "warning: %s", translated);
	}
	is_first = false;
}

int session_refused(const struct args *args, int status, const struct redlock_error *error)
{
	const char *text = error->text[0] != '\0' ? error->text : redlock_strerror(status);
	if (status == REDLOCK_EINVAL || status == REDLOCK_EUNSUPPORTED) {
		say_refusal(args, text);
		return CODE_USAGE;
	}
	out_note(NULL, "%s", text);
	return CODE_SYSTEM;
}

static int open_client(struct session *session, const struct args *args)
{
	struct redlock_options options;
	struct redlock_error error = {0};
	char purpose[256];
	choose_options(&options, args);
	purpose_of(args, purpose, sizeof purpose);
	options.purpose = purpose;
	char *credentials = credentials_names(&args->credentials);
	options.credentials_file = credentials;
	int status = redlock_client_new(&session->client, &session->loop,
					(const char *const *)args->nodes.urls, args->nodes.count,
					&options, &error);
	free(credentials);
	if (status != 0) {
		return session_refused(args, status, &error);
	}
	say_warning(args, error.text);
	return 0;
}

int session_open(struct session *session, const struct args *args)
{
	*session = (struct session){.args = args};
	signal(SIGPIPE, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	int error = uv_loop_init(&session->loop);
	if (error != 0) {
		out_note(NULL, "no event loop: %s%s", uv_strerror(error),
			 error == UV_EMFILE ? ": let this program open more, 'ulimit -n'" : "");
		return CODE_SYSTEM;
	}
	int code = open_client(session, args);
	if (code != 0) {
		/* A client that failed half-way may have handles that are still closing. */
		uv_run(&session->loop, UV_RUN_DEFAULT);
		uv_loop_close(&session->loop);
	}
	return code;
}

void session_run(struct session *session, const bool *done)
{
	while (!*done) {
		uv_run(&session->loop, UV_RUN_ONCE);
	}
}

static void on_closed(struct redlock_client *client, int status, const void *unused, void *data)
{
	struct session *session = data;
	(void)client;
	(void)status;
	(void)unused;
	session->closed = true;
}

void session_close(struct session *session)
{
	if (redlock_client_close(session->client, on_closed, session) == 0) {
		session_run(session, &session->closed);
	}
	uv_run(&session->loop, UV_RUN_DEFAULT);
	uv_loop_close(&session->loop);
}

void session_keep(int code)
{
	fflush(NULL);
	_exit(code);
}

static bool ends_in(const char *name, const char *end)
{
	size_t len = strlen(name), end_len = strlen(end);

	return len >= end_len && strcmp(name + len - end_len, end) == 0;
}

static struct redlock_resource resource(const char *name)
{
	return (struct redlock_resource){name, strlen(name)};
}

/* NAME, and those to be locked with it. Returns how many. */
static size_t list_names(const struct args *args, struct redlock_resource *list)
{
	size_t count = 0;
	list[count++] = resource(args->operands[0]);
	for (unsigned i = 0; i < args->run.also_count; i++) {
		list[count++] = resource(args->run.also[i]);
	}
	return count;
}

static const char *find_bad(const struct redlock_resource *list, size_t at)
{
	const char *name = list[at].bytes;
	if (list[at].len > 65536) {
		return "longer than 64 KiB";
	}
	if (ends_in(name, ":fence") || ends_in(name, ":line:on") || ends_in(name, ":readers")) {
		return "may not end in :fence, :line:on or :readers";
	}
	for (size_t i = 0; i < at; i++) {
		if (strcmp(list[i].bytes, name) == 0) {
			return "the same name twice";
		}
	}
	return NULL;
}

/* Which name is wrong; 0: none is, by itself. */
static int say_bad(const struct args *args, const struct redlock_resource *list, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const char *bad = find_bad(list, i);
		if (bad != NULL) {
			return out_usage(args->verb->name, "%s: %s", i == 0 ? "NAME" : "--also",
					 bad);
		}
	}
	return 0;
}

int session_lock(struct session *session, const struct args *args,
		 struct redlock_lock_options *options, struct redlock_lock **lock)
{
	struct redlock_resource list[REDLOCK_RESOURCES_MAX];
	struct redlock_error error = {0};
	size_t count = list_names(args, list);
	if (options->on_waiting == NULL) {
		options->on_waiting = waiting_heard;
	}
	options->error = &error;
	int status = redlock_lock_new_all(lock, session->client, list, count, options);
	int code = status == REDLOCK_EINVAL ? say_bad(args, list, count) : 0;
	return code != 0 || status == 0 ? code : session_refused(args, status, &error);
}
