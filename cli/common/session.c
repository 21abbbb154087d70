/* session.c - opens and closes the loop and the client of a verb, creates its lock, and reports in
 * the terms of the command line what the library refuses. */
#include "session.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../../lib/messages/status.h"
#include "../../lib/parse/resource_name.h"
#include "../tool.h"

/* Time for each step of the search for locks on a node. */
#define ADMIT_MS 10000

/* ---- The options of the client --------------------------------------------------------------- */

static const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');
	return slash != NULL && slash[1] != '\0' ? slash + 1 : path;
}

/* What this process does, as `redlock status` shows it for the holder of a lock.
 *
 * All users of the servers can read it, even without access to this machine. Arguments of COMMAND
 * may be passwords, so the only one shown is the script that an interpreter runs: the first
 * argument, if it is the name of a file that exists. */
static void purpose_of(const struct args *args, char *text, size_t size)
{
	char *const *command = args->operands + 1;
	if (strcmp(args->verb->name, "run") != 0 ||
	    (args->run.shell_command == NULL && args->operand_count < 2)) {
		snprintf(text, size, "redlock %s", args->verb->name);
	} else if (args->run.shell_command != NULL) {
		snprintf(text, size, "sh -c");
	} else if (args->operand_count > 2 && access(command[1], F_OK) == 0) {
		snprintf(text, size, "%s %s", base_name(command[0]), base_name(command[1]));
	} else {
		snprintf(text, size, "%s", base_name(command[0]));
	}
}

static void on_trace(struct redlock_client *client, const char *line, void *data)
{
	(void)client;
	(void)data;
	fprintf(stderr, "redlock: trace: %s\n", line);
}

static void choose_options(struct redlock_options *options, const struct args *args)
{
	*options = args->client;
	options->client_name = "redlock";
	/* The library must know if nobody has chosen a key format. */
	if ((args->verb->options & OPTIONS_NODES) && args->settings == NULL &&
	    !args->given[RLK_OPTION_key_format]) {
		options->key_format = NULL;
	}
	/* Verbs without a TTL acquire no lease, and so are no danger to other clients. Even
	 * "ignore" would leave a record, which could stop those clients. */
	if (!(args->verb->options & OPTIONS_TTL)) {
		options->mismatch = REDLOCK_MISMATCH_LOOK;
	}
	/* Verbs without that option only use a lease that exists, so the choice has been made. */
	options->accept_unseen_failovers |= args->given[RLK_OPTION_refuse_unseen_failovers] ||
					    !(args->verb->options & OPTIONS_TRUST);
	if (args->vouches) {
		options->guard = REDLOCK_GUARD_NEW;
		options->connect_timeout_ms = ADMIT_MS;
	}
	options->trace = out_verbose(2) ? on_trace : NULL;
}

/* ---- Errors and warnings of the library ------------------------------------------------------ */

/* The library names members of its structs; users know options, or settings in a file. */
static void name_subject(const struct args *args, struct redlock_error *error)
{
	enum rlk_option_id id = rlk_option_by_member(error->option);
	const char *name = id != RLK_OPTION_COUNT ? rlk_option_table[id].setting : NULL;
	if (name != NULL && settings_have(args, id)) {
		rlk_error_subject(error, "%s: %s", args->settings->file, name);
	} else if (name != NULL) {
		rlk_error_subject(error, "--%s", name);
	} else if (error->option != NULL && strcmp(error->option, "resource") == 0) {
		rlk_error_subject(error, "NAME");
	} else {
		rlk_node_list_explain(&args->nodes, error);
	}
}

static void warn_about_lock(struct session *session, const char *text)
{
	if (session->shows_warnings) {
		out_note(session->args->operands[0], "warning: %s", text);
	} else if (session->postponed_count < POSTPONED_MAX) {
		char *copy = strdup(text);
		session->postponed[session->postponed_count] = copy;
		session->postponed_count += copy != NULL;
	}
}

void session_show_warnings(struct session *session)
{
	session->shows_warnings = true;
	for (size_t i = 0; i < session->postponed_count; i++) {
		warn_about_lock(session, session->postponed[i]);
		free(session->postponed[i]);
	}
	session->postponed_count = 0;
}

static void on_warning(struct redlock_client *client, const struct redlock_warning *warning,
		       void *data)
{
	struct session *session = data;
	struct redlock_error unused;
	(void)client;
	switch (warning->kind) {
	case REDLOCK_WARNING_MISMATCH:
	case REDLOCK_WARNING_WITNESSES:
		warn_about_lock(session, warning->text);
		break;
	case REDLOCK_WARNING_TLS_UNUSED:
		/* The verb status opens further clients, for single nodes. */
		if (session->is_first) {
			rlk_error_about(&unused, warning->subject, RLK_TLS_UNUSED RLK_TLS_IGNORED);
			name_subject(session->args, &unused);
			out_note(NULL, "warning: %s", unused.text);
		}
		break;
	case REDLOCK_WARNING_ENVIRONMENT:
		if (session->is_first) {
			out_note(NULL, "warning: %s", warning->text);
		}
		break;
	case REDLOCK_WARNING_NO_EXPIRY:
		if (session->args->permits > 0) { /* explain.c reports this for any other lock. */
			out_note(NULL, "warning: %s", warning->text);
		}
		break;
	case REDLOCK_WARNING_MAX_HOLD:	   /* run.c reports it, if the command is stopped. */
	case REDLOCK_WARNING_CHANGE_STUCK: /* reload.c reports every delayed change. */
		break;
	default:
		out_note(NULL, "warning: %s", warning->text);
	}
}

int session_refused(const struct args *args, int status, const struct redlock_error *error)
{
	struct redlock_error shown = *error;
	if (shown.text[0] == '\0') {
		rlk_error_of_status(&shown, status);
	}
	if (status == REDLOCK_EINVAL || status == REDLOCK_EUNSUPPORTED) {
		name_subject(args, &shown);
		out_usage(args->verb->name, "%s", shown.text);
		return CODE_USAGE;
	}
	out_note(NULL, "%s", shown.text);
	return CODE_SYSTEM;
}

/* ---- The session ----------------------------------------------------------------------------- */

static int open_client(struct session *session, const struct args *args)
{
	struct redlock_options options;
	struct redlock_error error = {0};
	char purpose[256];
	choose_options(&options, args);
	purpose_of(args, purpose, sizeof purpose);
	options.purpose = purpose;
	options.on_warning = on_warning;
	options.on_warning_data = session;
	char *credentials = credentials_names(&args->credentials);
	options.credentials_file = credentials;
	int status = redlock_client_new(&session->client, &session->loop,
					(const char *const *)args->nodes.urls, args->nodes.count,
					&options, &error);
	free(credentials);
	return status != 0 ? session_refused(args, status, &error) : 0;
}

int session_open(struct session *session, const struct args *args)
{
	static unsigned opened;
	*session = (struct session){.args = args, .is_first = opened++ == 0};
	signal(SIGPIPE, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	int error = uv_loop_init(&session->loop);
	if (error != 0) {
		out_note(NULL, "cannot create an event loop: %s%s", uv_strerror(error),
			 error == UV_EMFILE ? ": raise the limit with 'ulimit -n'" : "");
		return CODE_SYSTEM;
	}
	int code = open_client(session, args);
	if (code != 0) {
		/* A client that failed half-way may have handles that are still closing. */
		uv_run(&session->loop, UV_RUN_DEFAULT);
		uv_loop_close(&session->loop);
		return code;
	}
	uv_timer_init(&session->loop, &session->timer);
	return 0;
}

void session_run(struct session *session, const bool *done)
{
	while (!*done) {
		uv_run(&session->loop, UV_RUN_ONCE);
	}
}

static void on_time_up(uv_timer_t *timer)
{
	uv_stop(timer->loop); /* Otherwise, this turn of the loop could still wait for I/O. */
}

bool session_run_for(struct session *session, const bool *done, uint64_t ms)
{
	uv_update_time(&session->loop);
	uv_timer_start(&session->timer, on_time_up, ms, 0);
	while ((done == NULL || !*done) && uv_is_active((uv_handle_t *)&session->timer)) {
		uv_run(&session->loop, UV_RUN_ONCE);
	}
	uv_timer_stop(&session->timer);
	return done != NULL && *done;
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
	uv_close((uv_handle_t *)&session->timer, NULL);
	uv_run(&session->loop, UV_RUN_DEFAULT);
	uv_loop_close(&session->loop);
	while (session->postponed_count > 0) {
		free(session->postponed[--session->postponed_count]);
	}
}

void session_close_within(struct session *session, uint64_t ms)
{
	if (redlock_client_close(session->client, on_closed, session) == 0) {
		session_run_for(session, &session->closed, ms);
	}
}

void session_keep(int code)
{
	fflush(NULL);
	_exit(code);
}

/* ---- The lock -------------------------------------------------------------------------------- */

static const char *check_name(const struct redlock_resource *list, size_t at)
{
	const char *name = list[at].bytes;
	if (list[at].len > RLK_RESOURCE_MAX) {
		return "longer than 64 KiB";
	}
	if (rlk_reserved_suffix(name, list[at].len) != NULL) {
		return "must not end in " RLK_RESERVED_SUFFIXES;
	}
	for (size_t i = 0; i < at; i++) {
		if (strcmp(list[i].bytes, name) == 0) {
			return "the same name is given twice";
		}
	}
	return NULL;
}

/* The library has refused the lock, but does not say for which of the names. Report that name and
 * return an exit code, or return 0 if none is wrong by itself. */
static int report_bad_name(const struct args *args, const struct redlock_resource *list,
			   size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const char *bad = check_name(list, i);
		if (bad != NULL) {
			return out_usage(args->verb->name, "%s: %s", i == 0 ? "NAME" : "--also",
					 bad);
		}
	}
	return 0;
}

int session_lock(struct session *session, struct redlock_lock_options *options,
		 struct redlock_lock **lock)
{
	const struct args *args = session->args;
	struct redlock_resource list[REDLOCK_RESOURCES_MAX] = {0};
	struct redlock_error error = {0};
	size_t count = 1 + args->run.also_count;
	for (size_t i = 0; i < count; i++) {
		const char *name = i == 0 ? args->operands[0] : args->run.also[i - 1];
		list[i] = (struct redlock_resource){name, strlen(name)};
	}
	options->error = &error;
	int status = redlock_lock_new_all(lock, session->client, list, count, options);
	int code = status == REDLOCK_EINVAL ? report_bad_name(args, list, count) : 0;
	return code != 0 || status == 0 ? code : session_refused(args, status, &error);
}
