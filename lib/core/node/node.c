/* node.c - one server: its connection, and the requests that it has not answered.
 *
 *            connect                log-in done
 *   DOWN ----------> CONNECTING ----------------> UP
 *     ^------------------'-------------------------'   connection lost
 *
 * An accepted request is answered exactly once for good. Nothing waits for an answer longer than
 * the node timeout after the request was sent, nor for a connection that takes longer, except for
 * the first connections of a client and the confirmation of a group's master (term.c): the request
 * is reported as silent then. The real answer may still come, and says only whether the key is set.
 *
 * The timeout starts when the driver flushes the request. Until then it lies in a buffer, for as
 * long as the program is busy, and that time says nothing about the node. Validity is not affected:
 * it counts from the start of the round. After the flush, the timeout runs only while the client
 * listens (timers.h).
 *
 * The breaker: a node that was silent is suspect. Nothing asks it for votes, so it costs no time,
 * until it answers something. Releases still go to it, behind the commands that they undo. If the
 * node stays silent, the connection is dropped, and the next log-in is the probe. */
#include "node.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../base/sort.h"
#include "../core.h"
#include "../guard/early_votes.h"
#include "../guard/guard.h"
#include "../validity.h"

/* A connection that has lasted this long has worked: the server did not just accept and close
 * it. */
#define PROVEN_US 500000
/* How long a healthy node may take: four round trips, but at least this, on a busy machine. */
#define PATIENCE_MIN_US 20000
/* A flush is late after this fraction of the node timeout. Shorter delays are those of any large
 * batch, and not worth a pass over its requests. */
#define LATE_FLUSH_PART 16

static const struct rlk_answer SILENT = {.kind = RLK_SILENT, .remaining_ms = -1};
static const struct rlk_answer BROKEN = {.kind = RLK_BROKEN, .remaining_ms = -1};

/* ---- Requests -------------------------------------------------------------------------------- */

/* The requests of a node lie behind each other in memory, as the answers will come. */
static struct rlk_request *request_new(struct rlk_node *node)
{
	struct rlk_block *block = node->block;
	struct rlk_request *request;

	if (block == NULL) {
		block = rlk_pool_take(node->core, &node->core->pool.blocks, sizeof *block);
		if (block == NULL) {
			return NULL;
		}
		block->given = block->in_use = 0;
		node->block = block;
	}
	request = &block->requests[block->given];
	request->place = block->given++;
	block->in_use++;
	if (block->given == RLK_BLOCK_REQUESTS) {
		node->block = NULL;
	}
	return request;
}

static void request_drop(struct rlk_node *node, struct rlk_request *request)
{
	struct rlk_block *block = rlk_block_of(request);

	if (--block->in_use == 0) {
		if (node->block == block) {
			node->block = NULL;
		}
		rlk_pool_put(&node->core->pool.blocks, block);
	}
}

static void append(struct rlk_node *node, struct rlk_request *request)
{
	RLK_INVARIANT(node->last == NULL || node->last->asked_us <= request->asked_us);
	if (node->last != NULL) {
		node->last->next = request;
	} else {
		node->first = request;
	}
	node->last = request;
	if (node->first_awaited == NULL) {
		node->first_awaited = request;
	}
	node->in_flight++;
}

static void detach(struct rlk_node *node, struct rlk_request *request)
{
	struct rlk_request *before = NULL, **at = &node->first;

	RLK_INVARIANT(node->in_flight > 0);
	/* It is the first: answers come in the order of the requests, but for one sent again. */
	while (*at != request) {
		before = *at;
		at = &before->next;
	}
	*at = request->next;
	if (node->last == request) {
		node->last = before;
	}
	if (node->first_awaited == request) {
		node->first_awaited = request->next;
	}
	node->in_flight--;
}

/* Give the request its final answer, and free it. */
static void finish(struct rlk_node *node, struct rlk_request *request,
		   const struct rlk_answer *answer)
{
	detach(node, request);
	request->asker->kind->heard(request->asker, node, request, answer);
	request_drop(node, request);
}

static void await_flush(struct rlk_core *core, uint64_t now_us)
{
	if (now_us < core->flushes.asked_us) {
		core->flushes.asked_us = now_us;
	}
}

void rlk_node_send_check(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_check *check = &node->check;

	check->uncovered = 0;
	check->unanswered++;
	if (check->timed == 0) {
		check->timed = check->unanswered;
		check->timed_us = now_us;
	}
	node->core->ports->check(node->core->world, node->index);
}

static void send(struct rlk_node *node, struct rlk_request *request)
{
	struct rlk_check *check = &node->check;
	bool checked = check->on && (request->checked || (check->covers_extensions &&
							  rlk_is_vote((enum rlk_op)request->op)));

	RLK_INVARIANT(node->state == RLK_UP && !request->sent);
	request->sent = true;
	request->checked = checked;
	node->counts.asked++;
	node->core->ports->send(node->core->world, node->index, request);
	if (checked && ++check->uncovered == RLK_CHECK_EVERY) {
		rlk_node_send_check(node, request->asked_us);
	}
}

/* ---- Asking ---------------------------------------------------------------------------------- */

enum rlk_answer_kind rlk_node_refusal(const struct rlk_node *node, enum rlk_op op, uint64_t now_us)
{
	if (node->state == RLK_DOWN || (node->state == RLK_CONNECTING && !node->fresh)) {
		return RLK_UNREACHABLE;
	}
	if (node->state == RLK_CONNECTING) {
		/* The lease may be over when the connection is there: no key is set for it then. */
		return op == RLK_OP_REPAIR ? RLK_UNREACHABLE : RLK_YES;
	}
	if (node->barred && op != RLK_OP_INSPECT &&
	    !(op == RLK_OP_RELEASE && (rlk_node_is_spare(node) || node->overlap.part_of != 0))) {
		return RLK_BARRED;
	}
	if ((op == RLK_OP_ACQUIRE && rlk_early_withholds(node, now_us)) ||
	    (op == RLK_OP_JOIN && rlk_node_guarded(node, now_us))) {
		return RLK_WITHHELD;
	}
	return node->suspect && (rlk_is_vote(op) || op == RLK_OP_REMAINING || op == RLK_OP_JOIN)
		       ? RLK_UNREACHABLE
		       : RLK_YES;
}

bool rlk_node_may_vote(const struct rlk_node *node, uint64_t now_us)
{
	return rlk_node_refusal(node, RLK_OP_ACQUIRE, now_us) == RLK_YES;
}

/* For a client that has just begun, the first connections take longer than answers do: names are
 * looked up, and each connection costs several round trips. So its requests wait for as long as
 * connecting may take. But once a quorum is connected, the other nodes get only the node timeout: a
 * dead node must cost nothing. */
static uint64_t first_deadline_us(const struct rlk_node *node, uint64_t asked_us)
{
	const struct rlk_config *config = &node->core->config;
	uint64_t answer_us = rlk_us(config->node_timeout_ms), ready_us = node->core->ready_us;
	uint64_t connect_us = rlk_us(config->connect_timeout_ms);
	uint64_t latest_us = rlk_later(asked_us, connect_us > answer_us ? connect_us : answer_us);
	uint64_t soon_us = rlk_later(ready_us > asked_us ? ready_us : asked_us, answer_us);

	return soon_us < latest_us ? soon_us : latest_us;
}

/* Returns when the request times out, unless time has been excused. */
static inline uint64_t due_us(const struct rlk_node *node, const struct rlk_request *request)
{
	uint64_t at_us;

	if (node->counts.ups == 0) { /* Nothing has been sent. */
		at_us = first_deadline_us(node, request->asked_us);
		if (node->core->ready_us != RLK_NEVER) {
			return at_us;
		}
	} else {
		at_us = rlk_later(request->asked_us, rlk_us(node->core->config.node_timeout_ms));
	}
	return at_us > node->term.patient_until_us ? at_us : node->term.patient_until_us;
}

/* All requests share the excused time of the first, so that they stay in order. */
static uint64_t deadline_us(const struct rlk_node *node, const struct rlk_request *request)
{
	uint64_t at_us = due_us(node, request);

	return at_us > node->excused_until_us ? at_us : node->excused_until_us;
}

static inline uint32_t step_us(const struct rlk_node *node)
{
	uint32_t timeout_ms = node->core->config.node_timeout_ms;

	return node->state == RLK_UP ? rlk_step_us(timeout_ms, RLK_ANSWER_STEPS)
				     : rlk_step_us(timeout_ms, RLK_LOGIN_STEPS);
}

/* Returns when the current step of the first request's timeout began. */
static uint64_t step_begin_us(const struct rlk_node *node)
{
	uint64_t asked_us = node->first_awaited->asked_us;

	return asked_us > node->looked_us ? asked_us : node->looked_us;
}

enum rlk_answer_kind rlk_node_ask(struct rlk_node *node, struct rlk_asker *asker, enum rlk_op op,
				  bool checked, uint32_t round, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	enum rlk_answer_kind refusal = rlk_node_refusal(node, op, now_us);
	struct rlk_request *request;

	if (node->term.group != NULL) {
		rlk_term_use(node, now_us);
	}
	if (refusal != RLK_YES) {
		return refusal;
	}
	/* A release is never refused, because its SET was accepted. attempt.c limits renewals. */
	if (rlk_node_is_full(node) && op != RLK_OP_RELEASE && op != RLK_OP_EXTEND) {
		return RLK_FULL;
	}
	request = request_new(node);
	if (request == NULL) {
		return RLK_FULL;
	}
	await_flush(core, now_us);
	/* Requests are in the order of their deadlines. */
	if (node->last != NULL && node->last->asked_us > now_us) {
		now_us = node->last->asked_us;
	}
	*request = (struct rlk_request){
		.asker = asker,
		.asked_us = now_us,
		.round = round,
		.op = (uint8_t)op,
		.node = (uint8_t)node->index,
		.place = request->place,
		.checked = checked,
	};
	append(node, request);
	if (node->first_awaited == request) { /* Else the alarm is set for an earlier one. */
		rlk_node_wake_by(node, rlk_later(now_us, step_us(node)));
	}
	if (node->state == RLK_UP) {
		send(node, request);
	}
	return RLK_YES;
}

unsigned rlk_node_withdraw(struct rlk_node *node, struct rlk_asker *asker, unsigned most,
			   bool *would_set)
{
	struct rlk_request *request, *next;
	unsigned withdrawn = 0;

	*would_set = false;
	for (request = node->first; request != NULL && withdrawn < most; request = next) {
		next = request->next;
		if (request->asker == asker && !request->sent && request->op != RLK_OP_RELEASE) {
			*would_set |= request->op == RLK_OP_ACQUIRE;
			detach(node, request);
			request_drop(node, request);
			withdrawn++;
		}
	}
	return withdrawn;
}

void rlk_node_withdraw_release(struct rlk_node *node, const struct rlk_asker *asker)
{
	struct rlk_request *request = node->first;

	while (request != NULL && (request->asker != asker || request->op != RLK_OP_RELEASE)) {
		request = request->next;
	}
	if (request != NULL) {
		detach(node, request);
		request_drop(node, request);
	}
}

static void drop_later(struct rlk_node *node, uint64_t now_us)
{
	node->replacing = false;
	node->drop_us =
		rlk_later(now_us, rlk_us(1000 + 2 * (uint64_t)node->core->config.node_timeout_ms));
}

/* A suspect node has answered. It is trusted again if no other request is late; else it gets more
 * time before its connection is dropped. */
static void note_progress(struct rlk_node *node, const struct rlk_request *answered,
			  uint64_t now_us)
{
	const struct rlk_request *first = node->first == answered ? answered->next : node->first;

	if (!node->suspect) {
		return;
	}
	drop_later(node, now_us);
	if (first == NULL || !first->late) {
		node->suspect = false;
		rlk_trace(node->core, "node %u: answers again", node->index + 1);
		if (node->joins_when_trusted) {
			rlk_node_wake_by(node, now_us);
		}
	}
}

/* The node has answered in time. Its pace doubles with each round trip while its backlog takes less
 * than a quarter of the time that the network leaves it, and otherwise grows by one. If no step of
 * the timeout has ended since the request, any longer delay was the client's own. */
static void raise_pace(struct rlk_node *node, const struct rlk_request *request)
{
	uint64_t spare_us =
		rlk_until(rlk_us(node->core->config.node_timeout_ms), node->least_rtt_us);

	if (node->rtt_us - node->least_rtt_us < spare_us / 4 ||
	    node->looked_us <= request->asked_us || ++node->paced_answers >= node->pace) {
		node->pace++;
		node->paced_answers = 0;
	}
}

static void keep_error(struct rlk_node_error *error, const struct rlk_answer *answer)
{
	error->code = answer->code;
	snprintf(error->text, sizeof error->text, "%.*s", (int)answer->text_len, answer->text);
}

/* A server that is full, or cannot write to its disk, still answers, and renews leases. Only a
 * command that sets a key finds out. */
static void note_refusal(struct rlk_node *node, enum rlk_op op, const struct rlk_answer *answer)
{
	if (op == RLK_OP_EXTEND || (!rlk_is_vote(op) && op != RLK_OP_TRY)) {
		return;
	}
	if (answer->kind == RLK_ERROR) {
		keep_error(&node->refusal, answer);
	} else {
		node->refusal.text[0] = '\0';
	}
}

void rlk_node_answer(struct rlk_node *node, struct rlk_request *request,
		     const struct rlk_answer *answer, uint64_t came_us)
{
	assert(request->sent);
	if (node->needs_trust) {
		answer = rlk_term_screen(node, request, answer, came_us);
		if (answer == NULL) {
			return;
		}
	}
	node->heard_us = came_us;
	node->rtt_us = (uint32_t)rlk_until(came_us, request->asked_us);
	node->least_rtt_us = node->rtt_us < node->least_rtt_us ? node->rtt_us : node->least_rtt_us;
	node->counts.late += request->late;
	node->counts.rtt_sum_us += node->rtt_us;
	node->counts.rtt[rlk_rtt_bucket(node->rtt_us)]++;
	if (node->pace < RLK_PACE_MOST && !request->late) {
		raise_pace(node, request);
	}
	note_progress(node, request, came_us);
	note_refusal(node, (enum rlk_op)request->op, answer);
	if (answer->kind == RLK_ERROR) {
		node->counts.errors++;
		/* Keep the reason why the node is barred: it explains this error. */
		if (!node->barred) {
			keep_error(&node->error, answer);
		}
	} else {
		rlk_retry_reset(&node->reconnect); /* It does what it is there for. */
	}
	finish(node, request, answer);
}

/* ---- The connection -------------------------------------------------------------------------- */

void rlk_node_connect(struct rlk_node *node)
{
	node->reconnect_us = RLK_NEVER;
	node->state = RLK_CONNECTING;
	if (node->term.group != NULL) {
		node->term.seeking = true;
		rlk_term_wake(node->term.group);
		return;
	}
	node->core->ports->connect(node->core->world, node->index);
}

/* Once a quorum has been connected, no request has more than the node timeout left. */
static void limit_excuse(struct rlk_node *node, uint64_t now_us)
{
	uint64_t latest_us = rlk_later(now_us, rlk_us(node->core->config.node_timeout_ms));

	if (node->core->ready_us != RLK_NEVER && node->excused_until_us > latest_us) {
		node->excused_until_us = latest_us;
	}
}

/* Note when a quorum is connected for the first time. The other nodes have less time from then
 * on. */
static void note_ready(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_lists needed = rlk_early_needed(core, now_us);
	uint32_t met = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		met |= (uint32_t)(core->nodes[i].counts.ups > 0) << i;
	}
	if (core->ready_us != RLK_NEVER || !rlk_lists_agree(&needed, met)) {
		return;
	}
	core->ready_us = now_us;
	for (i = 0; i < core->node_count; i++) {
		limit_excuse(&core->nodes[i], now_us);
		rlk_node_rearm(&core->nodes[i]);
	}
}

void rlk_node_connected(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			uint64_t now_us)
{
	/* The last step of the login may have been late, too. See rlk_votes_came_late(). */
	if (node->first_awaited != NULL) {
		rlk_timers_excuse(&node->core->timers, step_begin_us(node), step_us(node), now_us);
	}
	node->state = RLK_UP;
	node->counts.ups++;
	node->fresh = false;
	node->suspect = false;
	node->refusal.text[0] = '\0';
	rlk_guard_logged_in(node, enrolment, now_us);
	rlk_guard_set(node, enrolment, now_us);
	rlk_erasure_logged_in(node, enrolment, now_us);
	note_ready(node->core, now_us);
	node->look_again_us = node->barred && !node->is_duplicate
				      ? rlk_later(now_us, node->reconnect.max_us)
				      : RLK_NEVER;
	node->up_since_us = node->heard_us = now_us;
	rlk_trace(node->core, "node %u: up%s%s", node->index + 1,
		  node->barred ? ", cannot vote: " : "", node->error.text);
	if (enrolment->enrolled) {
		node->tells_time = true;
		node->clock_ahead_us = node->queue_ahead_us = enrolment->node_now_us - now_us;
	}
	node->subscription = RLK_NOT_SUBSCRIBED;
	node->no_queue_until_us = 0;
}

static void send_late(struct rlk_node *node, struct rlk_request *request, uint64_t now_us)
{
	request->asked_us = now_us;
	await_flush(node->core, now_us);
	send(node, request);
}

void rlk_node_send_waiting(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_answer answer = {.remaining_ms = -1};
	struct rlk_request *request, *next;

	for (request = node->first; request != NULL; request = next) {
		next = request->next;
		if (!request->sent &&
		    rlk_node_refusal(node, (enum rlk_op)request->op, now_us) == RLK_YES) {
			send_late(node, request, now_us);
		}
	}
	/* heard() may change the list: start over after each. */
	for (request = node->first; request != NULL; request = next) {
		next = request->next;
		if (!request->sent) {
			answer.kind = rlk_node_refusal(node, (enum rlk_op)request->op, now_us);
			finish(node, request, &answer);
			next = node->first;
		}
	}
}

/* Servers, and what is between them and us, close connections that are idle. So a node that worked
 * is connected to again at once, and requests wait for the new connection as for the first one. If
 * the new connection fails before it was of any use, the node is down. A client that is closing
 * reconnects only for its pending releases. */
static bool is_likely_to_come_back(const struct rlk_node *node)
{
	return node->state == RLK_UP && !node->barred &&
	       (!node->core->closing || node->debts != NULL) &&
	       (node->suspect ? node->replacing : node->reconnect.failures == 0);
}

static void end_checks(struct rlk_node *node)
{
	rlk_answers_clear(node->core, &node->check.held);
	node->check = (struct rlk_check){.on = false};
}

void rlk_node_lost(struct rlk_node *node, const struct rlk_node_error *why)
{
	struct rlk_core *core = node->core;
	uint64_t now_us = rlk_now(core), pause_us;
	bool at_once;

	rlk_trace(core, "node %u: down: %s", node->index + 1, why->text);
	/* A server that lets us in only to fail is not to be connected to again and again. */
	if (node->state == RLK_UP &&
	    (rlk_until(now_us, node->up_since_us) >= PROVEN_US ||
	     rlk_until(now_us, node->up_since_us) >= node->reconnect.max_us)) {
		rlk_retry_reset(&node->reconnect);
	}
	at_once = is_likely_to_come_back(node);
	if (node->state == RLK_UP) {
		node->counts.downs++;
		node->lost_us = now_us;
	}
	node->state = at_once ? RLK_CONNECTING : RLK_DOWN;
	node->fresh = at_once;
	node->failed_us = now_us;
	node->suspect = false;
	node->guard_until_us = node->young_until_us = 0;
	node->look_again_us = node->recheck_us = node->listen_us = node->join_us = RLK_NEVER;
	node->subscription = RLK_NOT_SUBSCRIBED;
	node->error = *why;
	end_checks(node);
	rlk_term_lost(node);
	rlk_guard_lost(core, now_us);
	/* What is asked from now on is not sent yet, and may wait. */
	while (node->first != NULL && (!at_once || node->first->sent)) {
		finish(node, node->first, &BROKEN);
	}
	if (!core->closing || node->debts != NULL) {
		pause_us = rlk_retry_pause_us(&node->reconnect, &core->random);
		node->reconnect_us = rlk_later(now_us, at_once ? 0 : pause_us);
		rlk_node_wake_by(node, node->reconnect_us);
	}
}

void rlk_node_stop(struct rlk_node *node)
{
	if (node->state != RLK_DOWN && !node->term.seeking) {
		node->core->ports->disconnect(node->core->world, node->index);
	}
	node->state = RLK_DOWN;
	end_checks(node);
	rlk_term_stop(node);
	while (node->first != NULL) {
		finish(node, node->first, &BROKEN);
	}
	node->subscription = RLK_NOT_SUBSCRIBED;
	node->reconnect_us = node->listen_us = node->join_us = RLK_NEVER;
	node->sweep_us = node->look_again_us = node->recheck_us = RLK_NEVER;
	rlk_timer_stop(&node->core->timers, &node->alarm);
}

/* ---- Time: requests are in the order of their deadlines, late ones first --------------------- */

/* A long backlog is a likelier cause, and its debts would leave no room on the new connection. */
bool rlk_node_is_stale(const struct rlk_node *node, uint64_t before_us, uint64_t now_us)
{
	const struct rlk_config *config = &node->core->config;

	return node->suspect && !node->barred && node->up_since_us < before_us &&
	       rlk_until(now_us, node->heard_us) >= rlk_us(config->node_timeout_ms) &&
	       node->in_flight + node->debt_count < config->max_in_flight / 2;
}

/* The alarm rings after the next flush, so releases still follow the commands that they undo. */
void rlk_node_replace_connection(struct rlk_node *node, uint64_t now_us)
{
	node->replacing = true;
	node->drop_us = rlk_later(now_us, RLK_NEXT_TURN_US);
	rlk_node_wake_by(node, node->drop_us);
}

/* Have the driver check whether the connection is dead. */
static void doubt(struct rlk_node *node)
{
	if (node->core->ports->doubt != NULL) {
		node->core->ports->doubt(node->core->world, node->index);
	}
}

static void call_silent(struct rlk_node *node, struct rlk_request *request, uint64_t now_us)
{
	node->first_awaited = request->next;
	node->fresh = false;
	if (!request->sent) {
		node->failed_us = now_us;
		finish(node, request, &SILENT); /* It never left: clean. */
		return;
	}
	request->late = true;
	node->counts.silences++;
	if (!node->suspect) {
		node->suspect = true;
		node->pace = RLK_PACE_LEAST;
		node->paced_answers = 0;
		drop_later(node, now_us);
		rlk_trace(node->core, "node %u: no answer for %" PRIu32 " ms", node->index + 1,
			  node->core->config.node_timeout_ms);
		doubt(node);
	}
	request->asker->kind->heard(request->asker, node, request, &SILENT);
}

/* End the current step of the first request's timeout. If the node has answered during that step,
 * the excused deadline may be an earlier request's, so the timeout counts from this step instead.
 */
static void end_step(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_core *core = node->core;
	uint64_t begin_us = step_begin_us(node), at_us = deadline_us(node, node->first_awaited);
	uint64_t late_us = rlk_timers_excuse(&core->timers, begin_us, step_us(node), now_us);
	uint64_t whole_us = rlk_later(begin_us, rlk_us(core->config.node_timeout_ms));

	if (late_us == 0 || at_us == RLK_NEVER) {
		return;
	}
	if (node->heard_us >= node->looked_us && at_us < whole_us) {
		at_us = whole_us;
	}
	node->excused_until_us = at_us + late_us;
	limit_excuse(node, now_us);
}

void rlk_node_excuse(struct rlk_node *node, uint64_t now_us)
{
	node->excused_until_us = rlk_later(now_us, rlk_us(node->core->config.node_timeout_ms));
}

void rlk_node_note_absence(struct rlk_node *node, uint64_t now_us)
{
	struct rlk_core *core = node->core;

	/* The timeout of a request that has not been flushed is yet to start. */
	if (node->first_awaited != NULL && node->first_awaited->asked_us <= core->flushes.last_us) {
		rlk_timers_excuse(&core->timers, step_begin_us(node), step_us(node), now_us);
	}
}

void rlk_node_expire(struct rlk_node *node, uint64_t now_us)
{
	if (node->first_awaited != NULL) {
		end_step(node, now_us);
	}
	node->looked_us = now_us;
	while (node->first_awaited != NULL && deadline_us(node, node->first_awaited) <= now_us) {
		call_silent(node, node->first_awaited, now_us);
	}
	/* The check for a dead connection blames no server, so it does not wait for excused time.
	 */
	if (node->first_awaited != NULL && node->first_awaited->sent && !node->suspect &&
	    due_us(node, node->first_awaited) <= now_us) {
		doubt(node);
	}
}

const struct rlk_node_error *rlk_node_why_log_in_anew(const struct rlk_node *node, uint64_t now_us)
{
	static const struct rlk_node_error silent = {REDLOCK_NODE_ERROR_NO_ANSWER,
						     "no answer; connecting again"};

	if (node->state != RLK_UP) {
		return NULL;
	}
	if (node->check.failure != NULL) {
		return node->check.failure;
	}
	if (node->suspect && node->drop_us <= now_us) {
		return &silent;
	}
	/* The node was barred at its log-in: log in anew to see whether the reason still holds. */
	return node->look_again_us <= now_us ? &node->error : NULL;
}

void rlk_node_rearm(struct rlk_node *node)
{
	if (node->first_awaited != NULL) {
		uint64_t at_us = due_us(node, node->first_awaited);

		rlk_node_wake_by(node, at_us > node->looked_us ? at_us : node->excused_until_us);
		rlk_node_wake_by(node, rlk_later(step_begin_us(node), step_us(node)));
	}
	if (node->state == RLK_UP && node->suspect) {
		rlk_node_wake_by(node, node->drop_us);
	}
	rlk_node_wake_by(node, node->sweep_us);
	rlk_node_wake_by(node, node->reconnect_us);
	rlk_node_wake_by(node, node->look_again_us);
	rlk_node_wake_by(node, node->recheck_us);
	rlk_node_wake_by(node, node->listen_us);
	rlk_node_wake_by(node, node->join_us);
	rlk_node_wake_by(node, node->leaves_us);
}

void rlk_node_wake_by(struct rlk_node *node, uint64_t at_us)
{
	if (at_us != RLK_NEVER && (!node->alarm.armed || at_us < node->alarm.at_us)) {
		rlk_timer_set(&node->core->timers, &node->alarm, at_us);
	}
}

/* ---- All nodes of a client ------------------------------------------------------------------- */

/* The node's alarm may ring too early now; it is set again then. Requests that wait for a login get
 * their start from send_late(). */
static void restart_timeouts(struct rlk_node *node, uint64_t after_us, uint64_t now_us)
{
	struct rlk_request *request;

	for (request = node->first_awaited; request != NULL; request = request->next) {
		if (request->sent && request->asked_us > after_us) {
			request->asked_us = now_us;
		}
	}
}

void rlk_nodes_flush(struct rlk_core *core, uint64_t now_us)
{
	struct rlk_flushes *flushes = &core->flushes;
	unsigned i;

	if (now_us > flushes->asked_us + rlk_us(core->config.node_timeout_ms) / LATE_FLUSH_PART) {
		flushes->late_from_us = flushes->asked_us;
		flushes->late_until_us = now_us;
		for (i = 0; i < core->node_count; i++) {
			restart_timeouts(&core->nodes[i], flushes->last_us, now_us);
		}
	}
	for (i = 0; i < core->node_count; i++) {
		if (core->nodes[i].check.uncovered > 0) {
			rlk_node_send_check(&core->nodes[i], now_us);
		}
	}
	flushes->last_us = now_us;
	flushes->asked_us = RLK_NEVER;
}

uint64_t rlk_nodes_flushed_us(const struct rlk_core *core, uint64_t asked_us)
{
	const struct rlk_flushes *flushes = &core->flushes;

	return asked_us >= flushes->late_from_us && asked_us < flushes->late_until_us
		       ? flushes->late_until_us
		       : asked_us;
}

uint64_t rlk_nodes_listening_us(const struct rlk_core *core, uint64_t asked_us)
{
	uint64_t flushed_us = rlk_nodes_flushed_us(core, asked_us);

	return flushed_us > core->timers.excused_us ? flushed_us : core->timers.excused_us;
}

uint64_t rlk_nodes_rtt_us(const struct rlk_core *core)
{
	uint64_t rtts_us[RLK_NODES_MAX];
	uint32_t known = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		if (node->state == RLK_UP && !node->suspect && node->rtt_us != 0) {
			rtts_us[i] = node->rtt_us;
			known |= UINT32_C(1) << i;
		}
	}
	return rlk_lists_kth(&core->lists, rtts_us, known);
}

uint32_t rlk_nodes_voters(const struct rlk_core *core, uint64_t now_us)
{
	uint32_t voters = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		voters |= (uint32_t)rlk_node_may_vote(&core->nodes[i], now_us) << i;
	}
	return voters;
}

uint64_t rlk_nodes_patience_us(const struct rlk_core *core)
{
	uint64_t patience_us = 4 * rlk_nodes_rtt_us(core);
	uint64_t most_us = rlk_us(core->config.node_timeout_ms);

	patience_us = patience_us > PATIENCE_MIN_US ? patience_us : PATIENCE_MIN_US;
	return patience_us < most_us ? patience_us : most_us;
}

/* Since when the node has owed us an answer or a login. The first logins are compared with those of
 * the quorum, because they take many round trips. */
static uint64_t owing_since_us(const struct rlk_node *node)
{
	if (node->state != RLK_UP) {
		return node->counts.ups == 0 ? node->core->ready_us : node->lost_us;
	}
	return node->first != NULL ? node->first->asked_us : RLK_NEVER;
}

uint64_t rlk_nodes_prompt_until_us(const struct rlk_core *core, uint32_t nodes)
{
	uint64_t patience_us = rlk_nodes_patience_us(core), latest_us = 0;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		uint64_t until_us = rlk_later(owing_since_us(node), patience_us);

		if ((nodes >> i & 1) != 0 && node->rtt_us <= patience_us && until_us > latest_us) {
			latest_us = until_us;
		}
	}
	return latest_us;
}

void rlk_node_init(struct rlk_node *node, struct rlk_core *core, unsigned index)
{
	memset(node, 0, sizeof *node);
	node->core = core;
	node->index = index;
	node->fresh = true;
	node->pace = RLK_PACE_MOST;
	node->least_rtt_us = UINT32_MAX;
	node->sweep_us = node->reconnect_us = node->look_again_us = node->recheck_us = RLK_NEVER;
	node->listen_us = node->join_us = node->leaves_us = RLK_NEVER;
	node->reconnect.min_us = rlk_us(core->config.reconnect_min_ms);
	node->reconnect.max_us = rlk_us(core->config.reconnect_max_ms);
	node->listen = node->reconnect;
}
