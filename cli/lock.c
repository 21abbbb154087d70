/* lock.c - the verbs lock, extend and unlock, for a lease that outlives the process.
 *
 * lock acquires a lease, prints its owner token and exits; extend and unlock go on with the lease
 * by that token. Closing the client releases whatever any attempt may have set. So once lock has
 * printed the token, or after extend, the client is closed only if it has left the lease. */
#include "../lib/messages/status.h"
#include "args/args.h"
#include "common/explain.h"
#include "common/outcome.h"
#include "common/session.h"
#include "tool.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

/* ---- Leaving the lease to the caller --------------------------------------------------------- */

/* How long the nodes that a decision did not wait for may delay the exit. */
#define SETTLE_MS 100

static void on_settled(struct redlock_client *client, int status,
		       const struct redlock_inspection *inspection, void *done)
{
	(void)client;
	(void)status;
	(void)inspection;
	*(bool *)done = true;
}

/* A lease is granted or renewed as soon as a majority has agreed. The requests to the other nodes
 * should arrive as well before the connections close. The answer to a later request proves that
 * they have.
 *
 * Closing the client then tells clients with other settings which nodes have the lease's key.
 * Without that, they could get no lock until the lease would have expired, even after an unlock. */
static _Noreturn void leave_and_exit(struct session *session, struct redlock_lock *lock, int code)
{
	bool settled = false;
	if (redlock_inspect(session->client, NULL, 0, on_settled, &settled) == 0) {
		session_run_for(session, &settled, SETTLE_MS);
	}
	if (redlock_leave(lock) == 0) {
		session_close_within(session, SETTLE_MS);
	}
	session_keep(code);
}

/* ---- lock ------------------------------------------------------------------------------------ */

struct acquisition {
	struct args *args;
	struct session session;
	struct signals signals;
	int signum; /* The first signal that asked the tool to end, or 0. */
	struct redlock_lock *lock;
	struct outcome outcome;
	struct explain explain;
	struct progress progress;
};

static const int ending_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, 0};

static void on_signal(int signum, void *data)
{
	struct acquisition *acquisition = data;
	if (acquisition->signum == 0) {
		acquisition->signum = signum;
	}
	redlock_cancel(acquisition->lock);
}

/* Ends with the outcome's status set, whatever happened. */
static void acquire(struct acquisition *acquisition)
{
	progress_begin(&acquisition->progress, &acquisition->explain);
	int status = redlock_acquire(acquisition->lock, args_wait_ms(acquisition->args),
				     outcome_on_done, &acquisition->outcome);
	outcome_await(&acquisition->outcome, &acquisition->session, status);
	progress_end(&acquisition->progress);
	explain_find_obstacle(&acquisition->explain, &acquisition->outcome);
}

static bool print_lease(const struct acquisition *acquisition, const char *token)
{
	const struct args *args = acquisition->args;
	if (!args->manner.json) {
		printf("%s\n", token);
		return out_flush();
	}
	struct json json = json_event(stdout, "lock");
	json_string(&json, "name", args->operands[0]);
	json_string(&json, "token", token);
	json_uint(&json, "ttl_ms", args->client.ttl_ms);
	json_uint(&json, "validity_ms", redlock_lock_validity_ms(acquisition->lock));
	outcome_json(&json, &acquisition->outcome, CODE_OK, "held");
	return json_end(&json);
}

static void print_failure(struct acquisition *acquisition, int code, const char *message)
{
	const struct args *args = acquisition->args;
	outcome_explain(&acquisition->outcome, args->operands[0]);
	if (acquisition->signum != 0) {
		out_note(args->operands[0], "%s", message);
	} else {
		explain_failure(&acquisition->explain, &acquisition->outcome, message);
	}
	if (args->manner.json) {
		struct json json = json_event(stdout, "lock");
		json_string(&json, "name", args->operands[0]);
		outcome_json(&json, &acquisition->outcome, code, message);
		json_end(&json);
	}
}

/* Does not return once the token is out: the lease is the caller's from then on. */
static int hand_over(struct acquisition *acquisition)
{
	const char *name = acquisition->args->operands[0];
	const char *token = redlock_lock_token(acquisition->lock, NULL);
	if (token == NULL) {
		outcome_set(&acquisition->outcome, REDLOCK_EEXPIRED, NULL);
		print_failure(acquisition, CODE_NO_QUORUM, rlk_lease_strerror(REDLOCK_EEXPIRED));
		return CODE_NO_QUORUM;
	}
	if (!print_lease(acquisition, token)) {
		out_note(name, "cannot print the token: %s; releasing the lock", strerror(errno));
		return CODE_OUTPUT;
	}
	outcome_explain(&acquisition->outcome, name);
	session_show_warnings(&acquisition->session);
	leave_and_exit(&acquisition->session, acquisition->lock, CODE_OK);
}

static int lock_it(struct acquisition *acquisition)
{
	char message[512];
	acquire(acquisition);
	if (acquisition->outcome.status == 0 && acquisition->signum == 0) {
		return hand_over(acquisition);
	}
	if (acquisition->outcome.status == 0) {
		outcome_set(&acquisition->outcome, REDLOCK_ECANCELED, NULL);
	}
	int code = outcome_acquire_code(&acquisition->outcome, CODE_HELD);
	outcome_describe(&acquisition->outcome, message, sizeof message);
	if (acquisition->signum != 0) {
		code = CODE_SIGNAL + acquisition->signum;
	}
	print_failure(acquisition, code, message);
	return code;
}

int verb_lock(struct args *args)
{
	struct acquisition acquisition = {
		.args = args,
		.explain = {.session = &acquisition.session, .args = args},
	};
	struct redlock_lock_options options;
	int code = args_find_nodes(args);
	if (code == 0) {
		code = session_open(&acquisition.session, args);
	}
	if (code != 0) {
		return code;
	}
	redlock_lock_options_init(&options);
	options.ttl_ms = args->client.ttl_ms;
	options.auto_renew = false;
	options.ttl_in_token = true;
	options.quorum_wait_ms = args->wait.quorum_ms;
	options.on_waiting = progress_on_waiting;
	options.data = &acquisition.progress;
	code = session_lock(&acquisition.session, &options, &acquisition.lock);
	if (code == 0) {
		signals_watch(&acquisition.signals, &acquisition.session.loop, ending_signals,
			      on_signal, &acquisition);
		code = lock_it(&acquisition);
	}
	redlock_lock_free(acquisition.lock);
	signals_close(&acquisition.signals);
	session_close(&acquisition.session);
	signals_die_of_ctrl_c(code, false);
	return code;
}

/* ---- extend and unlock ----------------------------------------------------------------------- */

#define TOKEN_SIZE (REDLOCK_TOKEN_MAX + 2) /* One more than fits, to see what is too long. */

/* "-" reads the token from stdin: every user can see arguments in `ps`. */
static int read_token(const struct args *args, char token[TOKEN_SIZE])
{
	const char *given = args->operands[1];
	if (strcmp(given, "-") != 0) {
		snprintf(token, TOKEN_SIZE, "%s", given);
	} else if (fgets(token, TOKEN_SIZE, stdin) == NULL) {
		return out_usage(args->verb->name, "TOKEN: nothing to read on standard input");
	}
	token[strcspn(token, "\r\n")] = '\0';
	if (token[0] == '\0' || strlen(token) > REDLOCK_TOKEN_MAX) {
		return out_usage(args->verb->name,
				 "TOKEN: expected 1 to %d characters, as "
				 "printed by 'redlock lock'",
				 REDLOCK_TOKEN_MAX);
	}
	return 0;
}

/* Say how it went; returns the exit code. Scripts may compare @done_json, so it never changes. */
static int report(const struct args *args, const struct outcome *outcome, const char *done,
		  const char *done_json)
{
	char failure[512];
	const char *name = args->operands[0], *message = done_json;
	int code = CODE_OK;
	outcome_explain(outcome, name);
	if (outcome->status == 0) {
		out_detail(name, "%s", done);
	} else if (outcome->status == REDLOCK_ELOST || outcome->status == REDLOCK_EEXPIRED) {
		code = CODE_LOST;
		message = "not held with this token";
		out_note(name, "%s: the lease has expired, or TOKEN belongs to a different lease",
			 message);
	} else {
		code = CODE_NO_QUORUM;
		outcome_describe(outcome, failure, sizeof failure);
		message = failure;
		explain_failure(&(struct explain){.args = args}, outcome, message);
	}
	if (!args->manner.json) {
		return code;
	}
	struct json json = json_event(stdout, args->verb->name);
	json_string(&json, "name", name);
	json_uint(&json, "validity_ms", outcome->validity_ms);
	outcome_json(&json, outcome, code, message);
	return json_end(&json) || code != 0 ? code : CODE_OUTPUT;
}

static int open_lease(struct session *session, struct args *args, struct redlock_lock **lock)
{
	struct redlock_lock_options options;
	char token[TOKEN_SIZE];
	int code = args_find_nodes(args);
	if (code == 0) {
		code = read_token(args, token);
	}
	if (code == 0) {
		code = session_open(session, args);
	}
	if (code != 0) {
		return code;
	}
	redlock_lock_options_init(&options);
	options.ttl_ms = args->client.ttl_ms;
	options.ttl_in_token = !args->given[RLK_OPTION_ttl_ms];
	options.token = token;
	options.token_len = strlen(token);
	code = session_lock(session, &options, lock);
	if (code != 0) {
		session_close(session);
	}
	return code;
}

/* The lease belongs to the caller, whether or not it was extended. */
int verb_extend(struct args *args)
{
	struct session session;
	struct redlock_lock *lock = NULL;
	struct outcome outcome = {0};
	int code = open_lease(&session, args, &lock);
	if (code != 0) {
		return code;
	}
	outcome_await(&outcome, &session, redlock_extend(lock, outcome_on_done, &outcome));
	leave_and_exit(&session, lock, report(args, &outcome, "extended", "extended"));
}

int verb_unlock(struct args *args)
{
	struct session session;
	struct redlock_lock *lock = NULL;
	struct outcome outcome = {0};
	int code = open_lease(&session, args, &lock);
	if (code != 0) {
		return code;
	}
	outcome_await(&outcome, &session, redlock_release(lock, outcome_on_done, &outcome));
	redlock_lock_free(lock);
	session_close(&session);
	return report(args, &outcome, "released", "given back");
}
