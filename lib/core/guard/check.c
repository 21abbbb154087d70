/* check.c - a vote counts only once its server is seen to have lost nothing.
 *
 * A login does not vouch for later votes. A flush, an eviction and REPLICAOF break no connection,
 * and behind some proxies neither does a restart. So every write that contains votes ends with a
 * *check*, and the grants are held back until its reply has come:
 *
 *   vote, vote, ..., check --- as expected ---------------------------------> the votes count
 *                      '------ differs --> review --+-- the same process ---> the guard decides
 *                                                   '-- another one --------> log in again
 *
 * A check reads the incarnation, the replication ID and the count of evictions. It need not be
 * atomic with the votes, because it runs after them, and lost data does not come back.
 *
 * A difference does not prove a loss: a backup changes the replication ID too. So the client
 * *reviews* the server, by repeating the questions of a login on the same connection. If data was
 * lost, that starts a guard (erasure.c) before the held answers are passed on, and votes.c does not
 * count them. Either way they still tell where keys were set, and no request fails for lack of an
 * answer. */
#include "check.h"

#include <string.h>

#include "../core.h"
#include "../validity.h"
#include "erasure.h"
#include "guard.h"

/* A start time is computed from two whole numbers of seconds, which are not read at once. */
#define START_TOLERANCE_S 2

static void fail(struct rlk_node *node, const struct rlk_node_error *why, uint64_t now_us)
{
	node->check.failure = why;
	rlk_node_wake_by(node, now_us);
}

void rlk_check_begin(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	struct rlk_check *check = &node->check;

	check->on = rlk_guard_applies(node) && enrolment->enrolled && enrolment->barred == NULL;
	/* A durable server votes at once after a crash, so it must have stored every extension. */
	check->covers_extensions = enrolment->durable && node->term.group == NULL;
	check->expected = enrolment->reading;
	check->passed_us = enrolment->asked_us;
}

void rlk_check_now(struct rlk_node *node)
{
	const struct rlk_check *check = &node->check;

	if (check->on && check->unanswered == 0 && !check->reviewing) {
		rlk_node_send_check(node, rlk_now(node->core));
	}
}

/* ---- Holding answers back -------------------------------------------------------------------- */

/* A refusal or an error gives nobody a lease, whatever the server has lost. However, a renewal that
 * misses its key would take a restart behind a proxy for a deletion, and give the lease up. */
static bool relies_on_data(const struct rlk_check *check, const struct rlk_request *request,
			   const struct rlk_answer *answer)
{
	if (answer->kind == RLK_YES || answer->kind == RLK_VALUE) {
		return request->checked;
	}
	return check->on && request->op == RLK_OP_EXTEND && answer->kind != RLK_ERROR;
}

void rlk_check_answer(struct rlk_node *node, struct rlk_request *request,
		      const struct rlk_answer *answer, uint64_t came_us)
{
	static const struct rlk_node_error no_memory = {REDLOCK_NODE_ERROR_OTHER, "out of memory"};
	struct rlk_check *check = &node->check;

	if (check->failure != NULL) {
		return; /* The end of the connection answers this request. */
	}
	if (rlk_answers_count(&check->held) == 0 && !relies_on_data(check, request, answer)) {
		rlk_node_answer(node, request, answer, came_us);
	} else if (!rlk_answers_add(node->core, &check->held, request, answer)) {
		fail(node, &no_memory, came_us);
	} else if (check->unanswered == 0) { /* Usually a check is under way already. */
		rlk_node_excuse(node, came_us);
		rlk_check_now(node);
	}
}

/* Passes on the @count oldest answers, and those behind them that need no check. Unless @instead is
 * NULL, it replaces the answers that do. */
static void pass_on(struct rlk_node *node, unsigned count, const struct rlk_answer *instead,
		    uint64_t now_us)
{
	struct rlk_answers *held = &node->check.held;
	struct rlk_kept_answer kept;
	unsigned i;

	for (i = 0; rlk_answers_count(held) > 0; i++) {
		const struct rlk_kept_answer *next = &held->at[held->first];
		bool relies = relies_on_data(&node->check, next->request, &next->answer);

		if (relies && i >= count) {
			rlk_check_now(node);
			return;
		}
		kept = rlk_answers_take(held);
		rlk_node_answer(node, kept.request,
				relies && instead != NULL ? instead : &kept.answer, now_us);
		rlk_answers_done(node->core, &kept);
	}
}

/* ---- The check ------------------------------------------------------------------------------- */

static bool is_same_master(const struct rlk_reading *a, const struct rlk_reading *b)
{
	return a->master == b->master && a->is_replica == b->is_replica &&
	       a->start_s <= b->start_s + START_TOLERANCE_S &&
	       b->start_s <= a->start_s + START_TOLERANCE_S;
}

/* If the number of commands falls, the statistics were reset, and may hide an eviction. */
static bool is_as_expected(const struct rlk_reading *reading, const struct rlk_reading *expected)
{
	return reading->born_us == expected->born_us && is_same_master(reading, expected) &&
	       reading->evictions == expected->evictions &&
	       reading->commands >= expected->commands && !reading->is_unsynced;
}

/* Returns false if this check is of no use, because a review will replace what is expected. */
static bool take_reply(struct rlk_check *check)
{
	RLK_INVARIANT(check->unanswered > 0);
	check->unanswered--;
	check->timed -= check->timed > 0;
	return !check->reviewing && check->failure == NULL;
}

static void review(struct rlk_node *node, const struct rlk_reading *reading, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	struct rlk_check *check = &node->check;

	rlk_trace(core, "node %u: has changed since the login", node->index + 1);
	check->reviewing = true;
	check->differing = *reading;
	check->reviewed = rlk_answers_count(&check->held);
	rlk_node_excuse(node, now_us);
	core->ports->review(core->world, node->index);
}

void rlk_check_read(struct rlk_node *node, const struct rlk_reading *reading, uint64_t came_us)
{
	struct rlk_check *check = &node->check;

	if (!take_reply(check)) {
		return;
	}
	if (!is_as_expected(reading, &check->expected)) {
		review(node, reading, came_us);
		return;
	}
	check->expected.commands = reading->commands;
	if (check->timed == 0 && check->timed_us > check->passed_us) {
		check->passed_us = check->timed_us;
	}
	pass_on(node, rlk_answers_count(&check->held), NULL, came_us);
}

/* The connection stays, because extensions may still succeed, as in a slot that is being moved. */
void rlk_check_refused(struct rlk_node *node, const struct rlk_node_error *why, uint64_t came_us)
{
	const struct rlk_answer error = {
		.kind = RLK_ERROR,
		.remaining_ms = -1,
		.code = why->code,
		.text = why->text,
		.text_len = strlen(why->text),
	};

	if (take_reply(&node->check)) {
		pass_on(node, rlk_answers_count(&node->check.held), &error, came_us);
	}
}

/* ---- The review ------------------------------------------------------------------------------ */

/* Returns why the connection cannot be kept, or NULL. */
static const struct rlk_node_error *why_log_in_again(const struct rlk_node *node,
						     const struct rlk_enrolment *enrolment)
{
	static const struct rlk_node_error barred = {REDLOCK_NODE_ERROR_OTHER,
						     "the server has changed since the login"};
	static const struct rlk_node_error other = {
		REDLOCK_NODE_ERROR_OTHER,
		"another server has answered on the same connection: a proxy has hidden a restart "
		"or a failover, or spreads commands over several servers"};

	if (enrolment->barred != NULL || !enrolment->enrolled || node->check.differing.is_replica) {
		return &barred;
	}
	/* The review must have reached the server that has run the check, and thus the votes. */
	return rlk_guard_is_same_process(node, enrolment) &&
			       is_same_master(&node->check.differing, &enrolment->reading)
		       ? NULL
		       : &other;
}

static struct rlk_changes find_changes(const struct rlk_check *check,
				       const struct rlk_enrolment *enrolment)
{
	const struct rlk_reading *was = &check->expected, *is = &enrolment->reading;

	return (struct rlk_changes){
		.since_us = check->passed_us,
		.born = check->differing.born_us != was->born_us || is->born_us != was->born_us,
		.master = !is_same_master(was, is) &&
			  (enrolment->was_replica || enrolment->run_id[0] == '\0'),
		.evictions = is->evictions != was->evictions,
		.statistics = check->differing.commands < was->commands ||
			      is->commands < check->differing.commands,
	};
}

void rlk_check_reviewed(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	static const struct rlk_node_error new_term = {REDLOCK_NODE_ERROR_OTHER,
						       "the master has changed since the login"};
	const struct rlk_node_error *why = why_log_in_again(node, enrolment);
	struct rlk_check *check = &node->check;
	const struct rlk_changes changes = find_changes(check, enrolment);
	uint64_t now_us = rlk_now(node->core);

	RLK_INVARIANT(check->reviewing);
	if (check->failure != NULL) {
		return;
	}
	if (why == NULL) {
		rlk_erasure_reviewed(node, enrolment, &changes, now_us);
		why = node->term.group != NULL && (changes.born || changes.master) ? &new_term
										   : NULL;
	}
	if (why != NULL) {
		fail(node, why, now_us);
		return;
	}
	rlk_check_begin(node, enrolment);
	check->reviewing = false;
	rlk_node_rearm(node);
	pass_on(node, check->reviewed, NULL, now_us);
}
