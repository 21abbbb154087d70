/* explain.c - why a lock was not acquired, and what to do about it, in one message.
 *
 * "Held by another owner" can mislead: the owner may be the `redlock run` that started this
 * process, or the key may not be a lock at all. Waiting cannot help in those cases, so the key is
 * inspected to detect them. All other failures are reported with the library's message. */
#include "explain.h"

#include "../output/output.h"
#include "../tool.h"
#include "inspection.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The longest delay that a better message is worth. */
#define FIND_MS 100

/* ---- What blocks the lock -------------------------------------------------------------------- */

static bool is_word_of(const char *word, size_t length, const char *list)
{
	while (list != NULL && *list != '\0') {
		size_t next = strcspn(list, " ");
		if (next == length && memcmp(list, word, length) == 0) {
			return true;
		}
		list += next + (list[next] == ' ');
	}
	return false;
}

/* COMMAND of `redlock run`, and every process that COMMAND starts, has the tokens of the enclosing
 * locks in its environment. Readers have no token, so for them the name is compared. */
static bool is_held_by_caller(const struct explain *explain, const struct redlock_holder *holder)
{
	const char *name = getenv("REDLOCK_NAME");
	if (holder == NULL || !holder->held || holder->owner_len > REDLOCK_TOKEN_MAX) {
		return false;
	}
	if (is_readers_token(holder->owner, holder->owner_len)) {
		return !explain->args->run.shared && name != NULL &&
		       strcmp(name, explain->query.name) == 0 && getenv("REDLOCK_SLOT") == NULL;
	}
	return is_word_of(holder->owner, holder->owner_len, getenv("REDLOCK_TOKENS")) ||
	       is_word_of(holder->owner, holder->owner_len, getenv("REDLOCK_TOKEN"));
}

/* A key that never expires is not a lock. Only such a key makes an inspection fail with
 * WRONGTYPE. */
static bool is_data(const struct redlock_node_status *node, enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_WRONGTYPE ||
	       (node->answered && node->held && node->remaining_ms < 0);
}

static enum obstacle obstacle_of(const struct explain *explain,
				 const struct redlock_inspection *inspection)
{
	struct majority majority = majority_of(inspection->lists, inspection->list_count);
	uint32_t with_data = 0;
	if (is_held_by_caller(explain, inspection->holder)) {
		return OBSTACLE_CALLER;
	}
	for (size_t i = 0; i < inspection->node_count; i++) {
		with_data |= (uint32_t)is_data(&inspection->nodes[i], inspection->error_codes[i])
			     << i;
	}
	return majority_blocked(&majority, with_data) ? OBSTACLE_DATA : OBSTACLE_OTHER;
}

static int ask_for(struct explain *explain, const char *name);

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct explain *explain = data;
	const struct run_args *run = &explain->args->run;
	enum obstacle obstacle =
		inspection != NULL ? obstacle_of(explain, inspection) : OBSTACLE_OTHER;
	(void)client;
	(void)status;
	if (obstacle != OBSTACLE_OTHER || explain->query.also == run->also_count ||
	    ask_for(explain, run->also[explain->query.also++]) != 0) {
		explain->query.cb(obstacle, explain->query.data);
	}
}

static int ask_for(struct explain *explain, const char *name)
{
	explain->query.name = name;
	return redlock_inspect(explain->session->client, name, strlen(name), on_inspected, explain);
}

int explain_ask_obstacle(struct explain *explain, obstacle_cb cb, void *data)
{
	explain->query.also = 0;
	explain->query.cb = cb;
	explain->query.data = data;
	return ask_for(explain, explain->args->operands[0]);
}

static void on_found(enum obstacle obstacle, void *data)
{
	struct explain *explain = data;
	explain->search.answer = obstacle;
	explain->search.done = true;
}

static void on_clients(struct redlock_client *client, int status,
		       const struct redlock_clients *clients, void *data)
{
	struct explain *explain = data;
	(void)client;
	explain->search.done = true;
	if (status == 0 && clients->count > 0 && clients->clients[0]->role == REDLOCK_ROLE_HOLDER &&
	    clients->clients[0]->unknown[0] == '\0') {
		struct client_shown holder = client_shown(clients->clients[0]);
		client_name(&holder, explain->holder, sizeof explain->holder);
	}
}

/* Find the holder's name, but only for a person at a terminal. A node has to go through all its
 * connections to answer, which is too costly for cron jobs that are refused on all machines at
 * once. */
static void find_holder(struct explain *explain, uint64_t ms)
{
	const char *name = explain->args->operands[0];
	explain->search.done = false;
	if (isatty(STDERR_FILENO) && redlock_find_clients(explain->session->client, name,
							  strlen(name), on_clients, explain) == 0) {
		session_run_for(explain->session, &explain->search.done, ms);
	}
}

/* Returns true if the obstacle is worth looking up. With --once, the exit status depends on it.
 * However, a held lock is then nearly always another machine's, and can be the caller's only inside
 * `redlock run`. */
static bool needs_obstacle(const struct args *args, const struct outcome *outcome)
{
	if (args->run.once_ms > 0) {
		return outcome->status == REDLOCK_ETIMEDOUT || getenv("REDLOCK_NAME") != NULL;
	}
	return !args->manner.quiet && !args->manner.json;
}

void explain_find_obstacle(struct explain *explain, const struct outcome *outcome)
{
	if (outcome_is_taken(outcome) && outcome->status == REDLOCK_EOTHERDATA) {
		explain->obstacle = OBSTACLE_DATA; /* The library has seen that already. */
		explain->query.name = explain->args->operands[0];
		return;
	}
	if (!outcome_is_taken(outcome) || !needs_obstacle(explain->args, outcome) ||
	    explain_ask_obstacle(explain, on_found, explain) != 0) {
		return;
	}
	uint64_t until_ms = clock_ms() + FIND_MS;
	bool answered = session_run_for(explain->session, &explain->search.done, FIND_MS);
	uint64_t now_ms = clock_ms();
	explain->obstacle = explain->search.answer; /* An answer that comes later is ignored. */
	if (answered && now_ms < until_ms && explain->obstacle == OBSTACLE_OTHER &&
	    !explain->args->wait.quiet_if_held) {
		find_holder(explain, until_ms - now_ms);
	}
}

static const char *const obstacle_texts[] = {
	[OBSTACLE_CALLER] =
		"this command was started by the 'redlock run' that has the lock, so it "
		"would wait for itself: leave out the inner 'redlock', or give it "
		"another NAME",
	[OBSTACLE_DATA] = "cannot be locked: the servers have a key of that name with other data "
			  "in it; choose another NAME, or give all clients a --key-format such as "
			  "'lock:%s'",
};

void explain_obstacle(struct explain *explain, enum obstacle obstacle, bool waits)
{
	const char *name = explain->query.name;
	if (obstacle == OBSTACLE_OTHER) {
		return;
	}
	if (explain->obstacle_reported) {
		out_note(name, "gave up waiting");
	} else {
		out_note(name, "%s%s", waits ? "waiting will not help: " : "",
			 obstacle_texts[obstacle]);
	}
	explain->obstacle_reported = true;
}

/* ---- Failures -------------------------------------------------------------------------------- */

void explain_failure(struct explain *explain, const struct outcome *outcome, const char *message)
{
	const struct args *args = explain->args;
	const struct redlock_error *words = &outcome->words;
	const char *name = args->operands[0];
	if (outcome_is_taken(outcome) && explain->obstacle != OBSTACLE_OTHER) {
		explain_obstacle(explain, explain->obstacle, false);
	} else if (outcome_is_taken(outcome) && args->wait.quiet_if_held) {
		out_detail(name, "%s", message);
	} else if (outcome_is_taken(outcome)) {
		/* If another client's settings are to blame, the library's reason names that
		 * client. */
		const char *blame = words->reason_at > 0 ? words->text + words->reason_at : "";
		const char *holder = blame[0] != '\0' ? blame : explain->holder;
		out_note(name, "%s%s%s", message, holder[0] != '\0' ? ": " : "", holder);
	} else {
		out_note(name, "%s", words->text);
	}
}
