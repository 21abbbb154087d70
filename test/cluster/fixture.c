/* fixture.c - five nodes, a client and one lock, for each test of test_quorum.c. */
#include "fixture.h"

#include "loop.h"
#include "proxy.h"
#include "servers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <hiredis/hiredis.h>

#define NODES 5
#define ALL_NODES "xxxxx"
#define FIRST_COMPOSE_PORT 6401
/* A client that waits for a node to time out fails the test. */
#define LONG_TIMEOUT_MS (2 * LOOP_DEADLINE_MS)

struct redlock_options options;
struct redlock_lock *lock;

static struct servers local_servers;
static struct proxy *proxies[NODES];
static redisContext *controls[NODES]; /* The test's own connections, which bypass the proxies. */
static bool paused[NODES];
static uv_loop_t loop;
static struct redlock_client *client;
static struct outcome outcome;
static char key[64];

/* ---- Keys ------------------------------------------------------------------------------------ */

/* The caller frees the reply. */
static redisReply *command(size_t node, const char *format, ...)
{
	redisReply *reply;
	va_list args;

	va_start(args, format);
	reply = redisvCommand(controls[node], format, args);
	va_end(args);
	ck_assert_msg(reply != NULL, "node %zu: %s", node + 1, controls[node]->errstr);
	ck_assert_msg(reply->type != REDIS_REPLY_ERROR, "node %zu: %s", node + 1, reply->str);
	return reply;
}

void rival_takes(const char *nodes)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'R') {
			freeReplyObject(command(i, "SET %s %s PX %d", key, STRANGER, RIVAL_TTL_MS));
		}
	}
}

static char owner_on(size_t node)
{
	redisReply *reply = command(node, "GET %s", key);
	const char *token = redlock_lock_held(lock) ? redlock_lock_token(lock, NULL) : NULL;
	char owner = '?';

	if (reply->type == REDIS_REPLY_NIL) {
		owner = '-';
	} else if (strcmp(reply->str, STRANGER) == 0) {
		owner = 'R';
	} else if (token == NULL || strcmp(reply->str, token) == 0) {
		owner = 'L';
	}
	freeReplyObject(reply);
	return owner;
}

void rival_withdraws(void)
{
	for (size_t i = 0; i < NODES; i++) {
		if (owner_on(i) == 'R') {
			freeReplyObject(command(i, "DEL %s", key));
		}
	}
}

static const char *current_keys(void)
{
	static char owners[NODES + 1];

	for (size_t i = 0; i < NODES; i++) {
		owners[i] = owner_on(i);
	}
	return owners;
}

const char *keys(void)
{
	wait_for_replies(ALL_NODES);
	return current_keys();
}

void wait_for_keys(const char *expected)
{
	uint64_t deadline_ms = now_ms() + LOOP_DEADLINE_MS / 2;

	while (strcmp(current_keys(), expected) != 0 && now_ms() < deadline_ms) {
		run_for(2);
	}
	ck_assert_str_eq(current_keys(), expected);
}

void set_key_ttls(unsigned ttl_ms)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		freeReplyObject(command(i, "PEXPIRE %s %u", key, ttl_ms));
	}
}

struct range {
	uint64_t min, max;
};

static struct range key_ttls_ms(void)
{
	struct range range = {UINT64_MAX, 0};

	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		redisReply *reply = command(i, "PTTL %s", key);
		uint64_t ttl_ms = reply->integer > 0 ? (uint64_t)reply->integer : 0;

		ck_assert_msg(reply->integer != -1, "the key on node %zu never expires", i + 1);
		freeReplyObject(reply);
		range.min = ttl_ms < range.min ? ttl_ms : range.min;
		range.max = ttl_ms > range.max ? ttl_ms : range.max;
	}
	return range;
}

uint64_t shortest_key_ttl_ms(void)
{
	return key_ttls_ms().min;
}

uint64_t longest_key_ttl_ms(void)
{
	return key_ttls_ms().max;
}

/* ---- The network and the clock --------------------------------------------------------------- */

void hold_replies(void)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		proxy_hold(proxies[i], PROXY_TO_CLIENT, true);
	}
}

static bool holds_a_reply(void *proxy)
{
	return proxy_pending(proxy, PROXY_TO_CLIENT) > 0;
}

void wait_for_held_replies(void)
{
	for (size_t i = 0; i < NODES; i++) {
		if (!paused[i]) {
			loop_until(&loop, holds_a_reply, proxies[i], "the node has sent a reply");
		}
	}
}

void deliver_replies(const char *nodes)
{
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			proxy_hold(proxies[i], PROXY_TO_CLIENT, false);
		}
	}
}

void deliver_in_order(const char *replies)
{
	for (size_t i = 0; i < NODES; i++) {
		char node[] = "-----";

		if (replies[i] == '.') {
			continue;
		}
		if (replies[i] == 'E') {
			loop_until(&loop, holds_a_reply, proxies[i], "the node has sent a reply");
			proxy_replace(proxies[i], PROXY_TO_CLIENT, "-ERR simulated failure\r\n");
		}
		node[i] = 'x';
		deliver_replies(node);
		wait_for_replies(node);
	}
}

void pause_node(size_t number)
{
	wait_for_replies(ALL_NODES);
	paused[number - 1] = true;
	proxy_hold(proxies[number - 1], PROXY_TO_SERVER, true);
}

void resume_node(size_t number)
{
	paused[number - 1] = false;
	proxy_hold(proxies[number - 1], PROXY_TO_SERVER, false);
}

struct redlock_node_stats stats_of_node(size_t number)
{
	struct redlock_node_stats stats;

	assert_status(redlock_client_node_stats(client, number - 1, &stats), REDLOCK_OK);
	return stats;
}

static bool has_answered(void *node)
{
	return stats_of_node(*(size_t *)node + 1).in_flight_now == 0;
}

void wait_for_replies(const char *nodes)
{
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x' && !paused[i]) {
			loop_until(&loop, has_answered, &i, "the node has answered all requests");
		}
	}
	loop_turn(&loop); /* Runs the callbacks that the replies have caused. */
}

uint64_t now_ms(void)
{
	return loop_clock_ms();
}

void run_for(unsigned ms)
{
	loop_run_ms(&loop, ms + 1); /* Its clock rounds down. */
}

void block_for(unsigned ms)
{
	uv_sleep(ms);
}

/* ---- Operations ------------------------------------------------------------------------------ */

static void start_acquire_within(uint64_t wait_ms)
{
	outcome = (struct outcome){0};
	assert_status(redlock_acquire(lock, wait_ms, outcome_take, &outcome), REDLOCK_OK);
	loop_turn(&loop); /* Sends the requests. */
}

void start_acquire(void)
{
	start_acquire_within(0);
}

void start_waiting_acquire(void)
{
	start_acquire_within(REDLOCK_WAIT_FOREVER);
}

void start_extend(void)
{
	outcome = (struct outcome){0};
	assert_status(redlock_extend(lock, outcome_take, &outcome), REDLOCK_OK);
	loop_turn(&loop);
}

void start_release(void)
{
	outcome = (struct outcome){0};
	assert_status(redlock_release(lock, outcome_take, &outcome), REDLOCK_OK);
	loop_turn(&loop);
}

int result(void)
{
	loop_wait_for(&loop, &outcome);
	return outcome.status;
}

int acquire(void)
{
	return acquire_sync(&loop, lock, 0, &outcome);
}

int extend(void)
{
	return extend_sync(&loop, lock, &outcome);
}

int release(void)
{
	return release_sync(&loop, lock, &outcome);
}

bool is_decided(void)
{
	return outcome.done;
}

uint64_t reported_validity_ms(void)
{
	return outcome.report.validity_ms;
}

uint64_t expiry_ms(void)
{
	uint64_t before_ms, validity_ms;

	/* Try again if the test was descheduled between the readings. */
	do {
		before_ms = now_ms();
		validity_ms = redlock_lock_validity_ms(lock);
	} while (now_ms() != before_ms);
	return validity_ms != 0 ? before_ms + validity_ms : 0;
}

const char *reported_refusals(void)
{
	static char marks[NODES + 1];

	for (size_t i = 0; i < NODES; i++) {
		marks[i] = outcome.nodes[i].vote == REDLOCK_VOTE_HELD ? 'R' : '-';
	}
	return marks;
}

/* ---- Batches of other locks ------------------------------------------------------------------ */

static struct {
	struct redlock_lock *lock;
	struct outcome acquired, released;
} batch[BATCH_SIZE];
static struct redlock_lock *another_lock;

static uint64_t attempts(void)
{
	struct redlock_stats stats;

	assert_status(redlock_client_stats(client, &stats), REDLOCK_OK);
	return stats.attempts;
}

void hold_another_lock(void)
{
	struct outcome acquired = {0};
	char name[sizeof key + 32];

	(void)snprintf(name, sizeof name, "%s-%" PRIu64, key, now_ms());
	assert_status(redlock_lock_new(&another_lock, client, name, REDLOCK_TEXT, NULL),
		      REDLOCK_OK);
	assert_status(redlock_acquire(another_lock, REDLOCK_WAIT_FOREVER, outcome_take, &acquired),
		      REDLOCK_OK);
	loop_wait_for(&loop, &acquired);
	assert_status(acquired.status, REDLOCK_OK);
	wait_for_replies(ALL_NODES);
}

uint64_t start_batch(void)
{
	static unsigned serial;
	uint64_t before = attempts();
	char name[sizeof key + 16];

	memset(batch, 0, sizeof batch);
	for (size_t i = 0; i < BATCH_SIZE; i++) {
		(void)snprintf(name, sizeof name, "%s:%u", key, serial++);
		assert_status(redlock_lock_new(&batch[i].lock, client, name, REDLOCK_TEXT, NULL),
			      REDLOCK_OK);
		assert_status(redlock_acquire(batch[i].lock, REDLOCK_WAIT_FOREVER, outcome_take,
					      &batch[i].acquired),
			      REDLOCK_OK);
	}
	return attempts() - before;
}

void finish_batch(void)
{
	for (size_t i = 0; i < BATCH_SIZE; i++) {
		loop_wait_for(&loop, &batch[i].acquired);
		assert_status(batch[i].acquired.status, REDLOCK_OK);
		assert_status(redlock_release(batch[i].lock, outcome_take, &batch[i].released),
			      REDLOCK_OK);
	}
	for (size_t i = 0; i < BATCH_SIZE; i++) {
		loop_wait_for(&loop, &batch[i].released);
		assert_status(batch[i].released.status, REDLOCK_OK);
		redlock_lock_free(batch[i].lock);
	}
	wait_for_replies(ALL_NODES);
}

size_t batch_keys(void)
{
	size_t count = 0;

	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		redisReply *reply = command(i, "KEYS %s:*", key);

		count += reply->elements;
		freeReplyObject(reply);
	}
	return count;
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

static void connect_node(size_t node, unsigned port)
{
	controls[node] = redisConnect("127.0.0.1", (int)port);
	ck_assert_msg(controls[node] != NULL && controls[node]->err == 0,
		      "cannot connect to 127.0.0.1:%u", port);
	proxies[node] = proxy_new(port);
}

static void open_nodes(void)
{
	const char *compose = getenv("REDLOCK_TEST_CLUSTER");

	if (compose != NULL && compose[0] != '\0') {
		for (unsigned i = 0; i < NODES; i++) {
			connect_node(i, FIRST_COMPOSE_PORT + i);
		}
		return;
	}
	servers_start(&local_servers, NODES, NULL);
	for (size_t i = 0; i < NODES; i++) {
		server_make_old(&local_servers.at[i]);
		connect_node(i, local_servers.at[i].port);
	}
}

static bool all_nodes_vote(void *unused)
{
	static struct inspected seen;
	size_t voters = 0;

	(void)unused;
	inspect_sync(&loop, client, NULL, &seen);
	for (size_t i = 0; i < NODES; i++) {
		voters += seen.nodes[i].state == REDLOCK_NODE_UP && seen.nodes[i].guard_ms == 0;
	}
	return voters == NODES;
}

static void open_client(void)
{
	char texts[NODES][32];
	const char *urls[NODES];
	struct redlock_error error;
	int status;

	for (size_t i = 0; i < NODES; i++) {
		(void)snprintf(texts[i], sizeof texts[i], "redis://127.0.0.1:%u",
			       proxy_port(proxies[i]));
		urls[i] = texts[i];
	}
	status = redlock_client_new(&client, &loop, urls, NODES, &options, &error);
	ck_assert_msg(status == REDLOCK_OK, "%s", error.text);
	assert_status(redlock_lock_new(&lock, client, key, REDLOCK_TEXT, NULL), REDLOCK_OK);
}

static void close_client(void)
{
	redlock_lock_free(lock);
	redlock_lock_free(another_lock);
	another_lock = NULL;
	close_sync(&loop, client);
}

static bool is_connected(void *unused)
{
	(void)unused;
	for (size_t i = 0; i < NODES; i++) {
		if (!paused[i] && stats_of_node(i + 1).state != REDLOCK_NODE_UP) {
			return false;
		}
	}
	return true;
}

void restart_client(void)
{
	close_client();
	open_client();
	loop_until(&loop, is_connected, NULL, "the nodes that are not paused are connected");
}

void apply_options(void)
{
	restart_client();
	loop_until(&loop, all_nodes_vote, NULL, "all five nodes can vote");
}

void start_over(uint32_t node_timeout_ms)
{
	close_client();
	for (size_t i = 0; i < NODES; i++) {
		freeReplyObject(command(i, "DEL %s", key));
	}
	options.node_timeout_ms = node_timeout_ms != 0 ? node_timeout_ms : LONG_TIMEOUT_MS;
	open_client();
	loop_until(&loop, all_nodes_vote, NULL, "all five nodes can vote");
}

void fixture_setup(void)
{
	(void)snprintf(key, sizeof key, "cluster:%ld:%" PRIu64, (long)getpid(), now_ms());
	ck_assert_int_eq(uv_loop_init(&loop), 0);
	redlock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.node_timeout_ms = options.connect_timeout_ms = LONG_TIMEOUT_MS;
	open_nodes();
	open_client();
	loop_until(&loop, all_nodes_vote, NULL, "all five nodes can vote");
}

/* Check itself prints nothing until all tests have run. */
static void print_passed(void)
{
	(void)fputs("ok - ", stdout);
	for (const char *letter = tcase_name(); *letter != '\0'; letter++) {
		(void)putchar(*letter == '_' ? ' ' : *letter);
	}
	(void)putchar('\n');
	(void)fflush(stdout);
}

/* Check calls this only after a test has passed. */
void fixture_teardown(void)
{
	for (size_t i = 0; i < NODES; i++) {
		resume_node(i + 1);
	}
	deliver_replies(ALL_NODES);
	close_client();
	for (size_t i = 0; i < NODES; i++) {
		freeReplyObject(command(i, "DEL %s", key));
		redisFree(controls[i]);
		proxy_free(proxies[i]);
	}
	loop_finish(&loop);
	servers_finish(&local_servers);
	print_passed();
}
