/* judge_replies.c - an error is not an answer: what a client concludes needs replies that say so.
 *
 *   1. "Held by another owner", as an outcome or while waiting, needs a refusal, a key that was
 *      read, or a lease of the same client. Locks that want a resource together share this.
 *   2. "Free" needs replies from enough nodes that could vote when they replied, to
 *      questions that followed an earlier reply.
 *   3. With unless_held, a refused lock does not try again while all its looks fail.
 *   4. Nor is it held back once every node that has refused it or shown a key is seen empty.
 *   5. It ends with "held" only if it has read a key at least a node timeout before. */
#include "core/votes.h"
#include "judge.h"
#include "message.h"

/* Of three consecutive looks, the second has both begun and been evaluated in between. */
#define LOOKS 3

static size_t index_of(const char *resource)
{
	return (size_t)(sim_resource(resource) - sim->resources);
}

/* ---- Held ------------------------------------------------------------------------------------ */

static void note_held(const struct sim_client *client, const struct rlk_name *name)
{
	struct sim_lock *lock;

	for (lock = client->locks; lock != NULL; lock = lock->next_live) {
		lock->replies.held |= lock->core->name == name;
	}
}

void sim_replies_asked(struct sim_lock *lock)
{
	const struct sim_lock *other;

	lock->replies = (struct sim_replies){0};
	for (other = lock->client->locks; other != NULL; other = other->next_live) {
		lock->replies.held |= other->replies.held && other->core->state != RLK_IDLE &&
				      other->core->name == lock->core->name;
	}
}

void sim_replies_turn(const struct sim_client *client)
{
	const struct sim_lock *lock;

	for (lock = client->locks; lock != NULL; lock = lock->next_live) {
		sim_fail_if(
			!lock->replies.held && rlk_lock_wants(lock->core) &&
				rlk_votes_why_waiting(lock->core) == REDLOCK_EHELD,
			"client %u reports that it waits for a holder of %s, and no reply says so",
			client->index, lock->resource);
	}
}

void sim_replies_told(const struct sim_lock *lock, enum rlk_event news, int status)
{
	uint64_t watched_us =
		lock->replies.key_us != 0 ? sim_client_now(lock->client) - lock->replies.key_us : 0;

	sim_fail_if(lock->unless_held != NULL && status == REDLOCK_EHELD &&
			    watched_us / 1000 < sim->config.node_timeout_ms,
		    "client %u skips %s without a confirmed holder", lock->client->index,
		    lock->resource);
	sim_fail_if(news == RLK_ACQUIRED && !lock->replies.held &&
			    (status == REDLOCK_EHELD || status == REDLOCK_ETIMEDOUT),
		    "client %u is told that %s is held, and no reply says so", lock->client->index,
		    lock->resource);
}

/* ---- Free ------------------------------------------------------------------------------------ */

static bool remembers(const struct sim_conn *conn)
{
	const struct rlk_node *node = &conn->client->nodes[conn->node];

	return !node->barred && node->young_until_us <= sim_client_now(conn->client);
}

static void note_read(const struct sim_conn *conn, size_t resource, const struct sim_look *look)
{
	uint64_t lost_us = sim->servers[conn->server].lost_us;
	struct sim_client *client = conn->client;
	struct sim_read *read = &client->reads[resource][conn->node];

	/* The client has to notice a loss since its login, unless it is too old to matter. */
	if (!remembers(conn) ||
	    (sim->config.guard && lost_us > conn->standing.login_us && lost_us < look->run_us &&
	     lost_us > sim->servers[conn->server].vouched_us &&
	     sim->now_us < lost_us + 1000 * (uint64_t)sim->config.max_ttl_ms)) {
		return;
	}
	read->early_us = look->looked_us;
	if (client->nodes[conn->node].guard_until_us <= sim_client_now(client)) {
		read->ordinary_us = look->looked_us;
	}
}

/* An answer that arrived during a review is held back for one more check, and is judged again. */
void sim_replies_checked(struct sim_conn *conn)
{
	const struct rlk_check *check = &conn->client->nodes[conn->node].check;

	for (size_t i = 0; i < SIM_KEYS_MAX && !check->reviewing; i++) {
		if (conn->unchecked[i].run_us != 0) {
			note_read(conn, i, &conn->unchecked[i]);
		}
		if (rlk_answers_count(&check->held) == 0) {
			conn->unchecked[i].run_us = 0;
		}
	}
}

void sim_replies_free(const struct sim_client *client, const char *resource, uint64_t asked_us)
{
	const struct sim_read *reads = client->reads[index_of(resource)];
	const struct rlk_lists *lists = &client->core.lists;
	uint32_t early = 0, ordinary = 0;
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		early |= (uint32_t)(reads[i].early_us > asked_us) << i;
		ordinary |= (uint32_t)(reads[i].ordinary_us > asked_us) << i;
	}
	for (i = 0; i < RLK_LISTS_MAX; i++) {
		sim_fail_if(rlk_count(lists->nodes[i] & ordinary) < lists->quorum[i] &&
				    (lists->nodes[i] & ~early) != 0,
			    "client %u is told that %s is free, and too few replies say so",
			    client->index, resource);
	}
}

/* ---- Rivals ---------------------------------------------------------------------------------- */

void sim_replies_begun(const struct sim_lock *lock)
{
	note_held(lock->client, lock->core->name);
	sim_fail_if(lock->replies.blind_us != 0 &&
			    lock->core->round.start_us > lock->replies.blind_us,
		    "client %u gets %s after a refusal, and no reply says that it has no rival",
		    lock->client->index, lock->resource);
}

static void check_rival_is_gone(const struct sim_lock *lock)
{
	uint32_t empty = 0;
	unsigned i;

	/* Law of one vote: a reply may not count if another server can be behind the address. */
	if (lock->client->core.moved_us >= lock->core->asked_us) {
		return;
	}
	for (i = 0; i < SIM_NODES_MAX; i++) {
		empty |= (uint32_t)(lock->replies.empty[i] >= LOOKS) << i;
	}
	sim_fail_if(lock->core->acquiring.held_back && (lock->replies.shown & ~empty) == 0,
		    "client %u waits for a rival on %s, and the replies say that it is gone",
		    lock->client->index, lock->resource);
}

static bool is_checked_at_once(const struct sim_conn *conn, const struct sim_message *message)
{
	const struct rlk_check *check = &conn->client->nodes[conn->node].check;
	const struct sim_message *next = sim_queue_ready_check(&conn->to_client);

	if (!message->request->checked && rlk_answers_count(&check->held) == 0) {
		return check->failure == NULL;
	}
	return next != NULL && !check->reviewing && check->failure == NULL &&
	       conn->client->fail_percent == 0 && conn->run == sim->servers[conn->server].runs &&
	       next->enrolment.reading.born_us == check->expected.born_us &&
	       next->enrolment.reading.master == check->expected.master &&
	       !next->enrolment.reading.is_replica && !next->enrolment.reading.is_unsynced;
}

bool sim_reply_is_confirmed(const struct sim_conn *conn, const struct sim_message *message)
{
	const struct rlk_node *node = &conn->client->nodes[conn->node];
	const struct rlk_node *voter = node->term.group != NULL ? node : node->stand_in.principal;

	return is_checked_at_once(conn, message) &&
	       (voter == NULL ||
		sim_client_now(conn->client) < rlk_term_counts_until_us(&voter->term));
}

/* Law of loss: a server that is in its guard after a reconnect may never have had the key. This
 * also applies to its previous reply, because the connection may have broken before that look
 * ended. */
static bool may_be_replaced(struct sim_lock *lock, const struct sim_conn *conn)
{
	const struct rlk_node *node = &conn->client->nodes[conn->node];
	bool was_guarded = lock->replies.guarded[conn->node];

	lock->replies.guarded[conn->node] = rlk_node_guarded(node, sim_client_now(conn->client));
	return (was_guarded || lock->replies.guarded[conn->node]) &&
	       node->lost_us >= lock->core->asked_us;
}

static void note_key(struct sim_replies *replies, unsigned node)
{
	replies->shown |= UINT32_C(1) << node;
	memset(replies->empty, 0, sizeof replies->empty);
}

static void note_look(struct sim_lock *lock, const struct sim_conn *conn,
		      const struct sim_message *message)
{
	struct sim_replies *replies = &lock->replies;

	if (message->answer.kind != RLK_VALUE) {
		if (replies->refused_us != 0 && message->sent_us > replies->refused_us &&
		    ++replies->errors[conn->node] == LOOKS && replies->blind_us == 0) {
			replies->blind_us = sim_client_now(lock->client);
		}
		return;
	}
	replies->refused_us = replies->blind_us = 0;
	memset(replies->errors, 0, sizeof replies->errors);
	if (message->answer.held) {
		note_key(replies, conn->node);
		replies->key_us =
			replies->key_us != 0 ? replies->key_us : sim_client_now(lock->client);
	} else if (may_be_replaced(lock, conn)) {
		replies->empty[conn->node] = 0;
	} else if (remembers(conn) && sim_reply_is_confirmed(conn, message)) {
		replies->empty[conn->node]++;
		check_rival_is_gone(lock);
	}
}

static void note_refusal(const struct sim_conn *conn, const struct rlk_request *request)
{
	for (struct sim_lock *lock = conn->client->locks; lock != NULL; lock = lock->next_live) {
		if (lock->core->name == ((const struct rlk_attempt *)request->asker)->name) {
			note_key(&lock->replies, conn->node);
		}
		if (request->op == RLK_OP_EXTEND && request->asker == (void *)lock->core->attempt) {
			lock->replies.not_renewed_us = sim_client_now(conn->client);
		}
	}
}

static void note_unless_held(struct sim_lock *lock, const struct sim_conn *conn,
			     const struct sim_message *message)
{
	const struct rlk_request *request = message->request;
	const struct rlk_unless_held_look *look = lock->unless_held->look;

	if (look != NULL && request->asker == &look->survey.asker) {
		note_look(lock, conn, message);
	} else if (request->op == RLK_OP_ACQUIRE && lock->core->state == RLK_ACQUIRING &&
		   request->round == lock->core->round.serial && lock->replies.refused_us == 0 &&
		   sim_reply_is_confirmed(conn, message)) {
		lock->replies.refused_us = sim->now_us;
	}
}

/* ---- A reply --------------------------------------------------------------------------------- */

void sim_replies_answered(struct sim_conn *conn, const struct sim_message *message)
{
	const struct rlk_answer *answer = &message->answer;
	enum rlk_op op = (enum rlk_op)message->request->op;
	bool refuses = answer->kind == RLK_NO && (rlk_is_vote(op) || op == RLK_OP_JOIN);
	const struct rlk_name *name;
	struct sim_lock *lock;

	if (refuses || (op == RLK_OP_REMAINING && answer->remaining_ms > 0)) {
		note_refusal(conn, message->request);
	}
	if (!refuses && op != RLK_OP_INSPECT) {
		return;
	}
	if (op == RLK_OP_INSPECT) {
		conn->client->looked_us = sim->now_us;
	}
	name = rlk_request_describe(message->request).name;
	if (refuses || answer->held) {
		note_held(conn->client, name);
	}
	if (name == NULL || message->request->late) {
		return;
	}
	if (answer->kind == RLK_VALUE && !rlk_is_several(name)) {
		conn->unchecked[index_of(name->bytes)] =
			(struct sim_look){message->looked_us, message->run_us};
		if (!message->request->checked) {
			sim_replies_checked(conn);
		}
	}
	for (lock = conn->client->locks; lock != NULL; lock = lock->next_live) {
		if (lock->unless_held != NULL && rlk_lock_wants(lock->core)) {
			note_unless_held(lock, conn, message);
		}
	}
}
