/* connection.c - connections: two ordered queues of messages, which may end at any moment.
 *
 * What the core may rely on is what lib/redis/connect.c and link.c promise: connecting ends
 * later in rlk_node_up() or rlk_node_down(), sending never calls back, answers
 * come in order, and after the end of a connection none of its requests is
 * answered. What it may not rely on: that the requests of a dead connection
 * were not executed, or will not be, behind those of the next one. */
#include <stdlib.h>
#include <string.h>

#include "judge.h"
#include "message.h"

static void pump_to_server(void *data);
static void pump_to_client(void *data);

/* ---- Queues ---------------------------------------------------------------------------------- */

static void schedule(struct sim_conn *conn, struct sim_queue *queue, uint64_t at_us)
{
	if (!queue->pumping && queue->first != NULL) {
		queue->pumping = true;
		sim_at(at_us, queue == &conn->to_server ? pump_to_server : pump_to_client, conn);
	}
}

struct sim_message *sim_conn_push(struct sim_conn *conn, struct sim_queue *queue,
				  enum sim_message_kind kind, uint64_t latency_us)
{
	struct sim_message *message =
		sim_queue_push(queue, kind, latency_us + sim->servers[conn->server].lag_us);

	schedule(conn, queue, queue->first->ready_us);
	return message;
}

struct sim_message *sim_conn_append(struct sim_conn *conn, struct sim_queue *queue,
				    enum sim_message_kind kind, uint64_t latency_us)
{
	/* In slow times, even one write may be torn apart. */
	if (queue->last == NULL || sim->slow_percent > 0) {
		return sim_conn_push(conn, queue, kind, latency_us);
	}
	return sim_queue_append(queue, kind,
				sim->now_us + latency_us + sim->servers[conn->server].lag_us);
}

struct sim_message *sim_conn_tell(struct sim_conn *conn, int kind)
{
	return sim_conn_push(conn, &conn->to_client, (enum sim_message_kind)kind,
			     conn->client->from_us[conn->node]);
}

/* A closed connection may deliver at any time. Only a token that is used again has a bound: one TTL
 * after the client has let go of the connection. */
static bool is_bounded(const struct sim_message *message)
{
	return message->kind == SIM_ASK && message->command.supplied &&
	       sim_assumes(SIM_CLIENTS_AGREE);
}

static void orphan(struct sim_conn *conn)
{
	struct sim_dice *dice = &conn->to_server.dice;

	if (conn->ended_us == 0) {
		conn->ended_us = sim->now_us;
		/* A machine that is gone says no farewell. */
		conn->noticed_us =
			conn->ended_us + (dice_chance(dice, 70) ? dice_between(dice, 0, 2000)
								: dice_between(dice, 0, 3000000));
	}
	sim_queue_orphan(&conn->to_server);
	/* What would be too late comes at the last moment instead. */
	for (struct sim_message *at = conn->to_server.first; at != NULL; at = at->next) {
		uint64_t last_us = sim->now_us + 1000 * (uint64_t)at->command.ttl_ms;

		if (is_bounded(at) && at->ready_us > last_us) {
			at->ready_us = last_us;
		}
	}
}

/* ---- Ends ------------------------------------------------------------------------------------ */

void sim_conn_end(struct sim_conn *conn)
{
	if (conn->ending) {
		return;
	}
	conn->ending = true;
	sim_queue_flush(&conn->to_client);
	if (!conn->detached) {
		sim_conn_push(conn, &conn->to_client, SIM_DOWN, conn->client->from_us[conn->node]);
	}
}

void sim_conn_detach(struct sim_conn *conn)
{
	conn->detached = true;
	conn->closed_us = sim->now_us;
	sim_guard_closed(conn);
	sim_votes_closed(conn);
	sim_queue_flush(&conn->to_client);
	orphan(conn);
	conn->client->has_strays[conn->node] |= conn->to_server.first != NULL;
}

void sim_conn_break(struct sim_conn *conn)
{
	orphan(conn);
	sim_conn_end(conn);
}

void sim_conn_server_gone(struct sim_conn *conn, bool quietly)
{
	conn->dead = true;
	sim_queue_flush(&conn->to_server);
	if (!quietly) {
		sim_conn_end(conn);
	}
}

static void wake(struct sim_conn *conn, struct sim_queue *queue)
{
	schedule(conn, queue, sim->now_us + dice_between(&queue->dice, 0, sim->jitter_us));
}

void sim_conn_wake(struct sim_conn *conn)
{
	/* Which connection a server looks at first is its own affair. */
	wake(conn, &conn->to_server);
	wake(conn, &conn->to_client);
}

static void conn_free(struct sim_conn *conn)
{
	if (conn->prev != NULL) {
		conn->prev->next = conn->next;
	} else {
		sim->conns = conn->next;
	}
	if (conn->next != NULL) {
		conn->next->prev = conn->prev;
	}
	sim_queue_flush(&conn->to_server);
	sim_queue_flush(&conn->to_client);
	free(conn);
}

/* Free the connection once neither side can see anything of it again. */
static void free_if_over(struct sim_conn *conn)
{
	if (conn->detached && conn->to_server.first == NULL && conn->to_client.first == NULL &&
	    !conn->to_server.pumping && !conn->to_client.pumping &&
	    (!conn->subscribed || conn->noticed_us <= sim->now_us)) {
		conn_free(conn);
	}
}

void sim_conns_free(void)
{
	while (sim->conns != NULL) {
		conn_free(sim->conns);
	}
	sim_messages_free();
}

/* ---- Under way ------------------------------------------------------------------------------- */

uint64_t sim_conn_cut_off_us(const struct sim_conn *conn)
{
	const struct sim_server *server = &sim->servers[conn->server];

	return server->group == NULL ? 0
				     : conn->client->cut_off_us[server->group->index][server->host];
}

/* Returns the message whose time has come, or NULL. */
static struct sim_message *next(struct sim_conn *conn, struct sim_queue *queue)
{
	enum sim_way way = queue == &conn->to_server ? SIM_TO_SERVER : SIM_TO_CLIENT;
	uint64_t cut_us = conn->client->cut_until_us[conn->node][way];

	queue->pumping = false;
	if (queue->first == NULL) {
		return NULL;
	}
	cut_us = cut_us > sim->now_us ? cut_us : sim_conn_cut_off_us(conn);
	if (cut_us > sim->now_us) {
		schedule(conn, queue, cut_us + dice_between(&queue->dice, 0, sim->jitter_us));
		return NULL;
	}
	if (queue->first->ready_us > sim->now_us) {
		schedule(conn, queue, queue->first->ready_us);
		return NULL;
	}
	return sim_queue_pop(queue);
}

static void go_on(struct sim_conn *conn, struct sim_queue *queue)
{
	if (queue->first != NULL) {
		schedule(conn, queue, queue->first->ready_us);
	} else {
		free_if_over(conn);
	}
}

const struct sim_conn *sim_conn_by_group(const struct sim_conn *conn)
{
	for (unsigned i = 0; conn->epoch == 0 && sim->group_count > 0 && i < SIM_NODES_MAX; i++) {
		const struct sim_conn *other = conn->client->links[i].conn;

		if (other != NULL && other->server == conn->server && other->epoch != 0) {
			return other;
		}
	}
	return conn;
}

static bool is_too_late(const struct sim_conn *conn, const struct sim_message *message)
{
	return conn->detached && is_bounded(message) &&
	       sim->now_us > conn->closed_us + 1000 * (uint64_t)message->command.ttl_ms;
}

uint32_t sim_conns_releasing(const char *token, size_t len)
{
	uint32_t servers = 0;

	for (const struct sim_conn *conn = sim->conns; conn != NULL; conn = conn->next) {
		const struct sim_message *at = conn->dead ? NULL : conn->to_server.first;

		for (; at != NULL; at = at->next) {
			if (at->kind == SIM_ASK && at->command.op == RLK_OP_RELEASE &&
			    at->command.token_len == len &&
			    memcmp(at->command.token, token, len) == 0 && !is_too_late(conn, at)) {
				servers |= UINT32_C(1) << conn->server;
			}
		}
	}
	return servers;
}

/* What survived an earlier connection of the same pair is read first, when it does most harm. */
static void pounce(const struct sim_conn *conn)
{
	bool *has_strays = &conn->client->has_strays[conn->node];
	struct sim_conn *old;
	struct sim_message *message;

	if (!*has_strays) {
		return;
	}
	*has_strays = false;
	for (old = sim->conns; old != NULL; old = old->next) {
		if (old->client != conn->client || old->node != conn->node || !old->detached ||
		    old->to_server.first == NULL) {
			continue;
		}
		*has_strays = true;
		if (old->server == conn->server && !old->dead &&
		    !is_too_late(old, old->to_server.first)) {
			message = sim_queue_pop(&old->to_server);
			sim_arrive_at_server(old, message);
			sim_message_free(message);
			return;
		}
	}
}

const struct sim_message *sim_queue_ready_check(const struct sim_queue *queue)
{
	const struct sim_message *at = queue->first;

	while (at != NULL && (at->kind == SIM_ASK || at->kind == SIM_ANSWER)) {
		at = at->next;
	}
	return at != NULL && at->ready_us <= sim->now_us &&
			       (at->kind == SIM_CHECK || at->kind == SIM_CHECKED)
		       ? at
		       : NULL;
}

/* A check, or its reply, is read together with what precedes it, if it has arrived. */
static void deliver_check(struct sim_conn *conn, struct sim_queue *queue)
{
	bool to_server = queue == &conn->to_server;

	while (sim_queue_ready_check(queue) != NULL &&
	       (to_server ? queue->first->kind == SIM_CHECK : !conn->client->paused)) {
		struct sim_message *message = sim_queue_pop(queue);

		(to_server ? sim_arrive_at_server : sim_arrive_at_client)(conn, message);
		sim_message_free(message);
	}
}

static void pump_to_server(void *data)
{
	struct sim_conn *conn = data;
	struct sim_message *message;

	if (sim->servers[conn->server].paused) {
		conn->to_server.pumping = false; /* Until it goes on. */
		return;
	}
	message = next(conn, &conn->to_server);
	if (message == NULL) {
		free_if_over(conn);
		return;
	}
	if (dice_chance(&conn->to_server.dice, sim->stray_pounces) ||
	    (sim->stray_pounces > 0 && message->kind == SIM_ASK &&
	     message->command.op == RLK_OP_REPAIR)) {
		pounce(conn);
	}
	if (!is_too_late(conn, message)) {
		sim_arrive_at_server(conn, message);
	}
	sim_message_free(message);
	deliver_check(conn, &conn->to_server);
	go_on(conn, &conn->to_server);
}

static void pump_to_client(void *data)
{
	struct sim_conn *conn = data;
	struct sim_message *message;

	if (conn->client->paused) {
		conn->to_client.pumping = false;
		return;
	}
	message = next(conn, &conn->to_client);
	if (message == NULL) {
		free_if_over(conn);
		return;
	}
	sim_arrive_at_client(conn, message);
	sim_message_free(message);
	deliver_check(conn, &conn->to_client);
	go_on(conn, &conn->to_client);
}

/* ---- Departures ------------------------------------------------------------------------------ */

struct sim_conn *sim_conn_open(struct sim_client *client, unsigned node, bool ear)
{
	struct sim_conn *conn = sim_alloc(sizeof *conn);
	uint64_t which =
		(client->index + 1) * UINT64_C(1000000) + node * 10000 + client->conns[node]++;

	conn->to_server.dice = dice_for(sim->seed, which);
	conn->to_client.dice = dice_for(~sim->seed, which);
	conn->client = client;
	conn->node = node;
	sim_conn_route(conn);
	conn->next = sim->conns;
	if (conn->next != NULL) {
		conn->next->prev = conn;
	}
	sim->conns = conn;
	conn->ear = ear;
	sim_conn_push(conn, &conn->to_server, ear ? SIM_LISTEN : SIM_LOG_IN, client->to_us[node]);
	return conn;
}

/* The command gets the name of the first of several resources, for the messages about it. */
static void name_it(struct sim_command *command, const struct rlk_name *name)
{
	struct rlk_part part = {0};
	unsigned i;

	for (i = 0; rlk_part_next(name, &part); i++) {
		command->parts[i].len = part.len;
		memcpy(command->parts[i].name, part.bytes, part.len);
	}
	command->part_count = rlk_is_several(name) ? i : 0;
	command->name_len = command->parts[0].len;
	memcpy(command->name, command->parts[0].name, command->name_len);
}

void sim_command_fill(struct sim_command *to, const struct rlk_command *command, unsigned caller)
{
	to->op = command->op;
	to->name_len = 0;
	to->part_count = to->part = 0;
	to->token_len = command->token_len;
	to->ttl_ms = command->ttl_ms;
	to->longest_ms = command->longest_ms;
	to->fence = command->fence;
	to->shared = command->shared;
	to->supplied = command->supplied;
	to->finished = command->finished;
	to->stays = command->stays;
	to->floor_from_us = 0;
	to->is_stale = false;
	to->ticket = command->ticket;
	to->caller = caller;
	if (command->token_len > 0) {
		memcpy(to->token, command->token, command->token_len);
	}
	if (command->name != NULL) {
		to->hash = (uint32_t)command->name->hash;
		name_it(to, command->name);
	}
}

void sim_conn_ask(struct sim_conn *conn, struct rlk_request *request,
		  const struct rlk_command *command)
{
	uint64_t floor_us = conn->client->nodes[conn->node].floor_from_us;
	struct sim_message *message =
		sim_conn_push(conn, &conn->to_server, SIM_ASK, conn->client->to_us[conn->node]);

	sim_note("client %u asks node %u to %s as %.4s", conn->client->index, conn->node,
		 sim_op_name(command->op), command->token_len > 0 ? command->token : "nobody");
	message->request = request;
	message->run = conn->run;
	message->looked_us = conn->client->looked_us;
	sim_command_fill(&message->command, command, conn->client->index);
	message->command.floor_from_us = floor_us > conn->born_us ? floor_us : conn->born_us;
}

void sim_conn_recheck(void *world, unsigned node)
{
	struct sim_client *client = world;
	struct sim_conn *conn = client->links[node].conn;

	if (!client->killed) {
		sim_conn_push(conn, &conn->to_server, SIM_RECHECK, client->to_us[node]);
	}
}

void sim_conn_check(void *world, unsigned node)
{
	struct sim_client *client = world;
	struct sim_conn *conn = client->links[node].conn;

	if (!client->killed) {
		sim_conn_append(conn, &conn->to_server, SIM_CHECK, client->to_us[node]);
	}
}

void sim_conn_review(void *world, unsigned node)
{
	struct sim_client *client = world;
	struct sim_conn *conn = client->links[node].conn;

	sim_conn_push(conn, &conn->to_server, SIM_REVIEW, client->to_us[node]);
}
