/* fixture.c - five nodes, a client and one lock, for each test of this directory. */
#include "fixture.h"

#include "clock.h"
#include "proxy.h"
#include "sandbox.h"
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
#define LAST_DATABASE 15
/* This key marks the database of the tests. */
#define MARKER "cluster:tests"

struct redlock_options options;
struct redlock_lock_options lock_options;
struct outcome at_risk, lost;
struct redlock_client *client;
struct redlock_lock *lock, *second;

static struct servers local_servers;
static struct proxy *proxies[NODES];
static redisContext *controls[NODES]; /* The test's own connections, which bypass the proxies. */
static unsigned ports[NODES], database;
static bool paused[NODES], held_back[NODES], disconnected[NODES];
static size_t listed = NODES; /* The length of the client's list. */
static uv_loop_t loop;
static struct redlock_client *second_client;
static bool is_closing, is_closed;
static struct outcome outcome, second_outcome;
static const char key[] = "resource";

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

static bool has_token(const struct redlock_lock *holder, const char *value)
{
	const char *token = holder != NULL ? redlock_lock_token(holder, NULL) : NULL;

	return token != NULL && strcmp(value, token) == 0;
}

static char owner_on(size_t node)
{
	redisReply *reply = command(node, "GET %s", key);
	char owner = '?';

	if (reply->type == REDIS_REPLY_NIL) {
		owner = '-';
	} else if (strcmp(reply->str, STRANGER) == 0) {
		owner = 'R';
	} else if (has_token(second, reply->str)) {
		owner = 'S';
	} else if (has_token(lock, reply->str) || !redlock_lock_held(lock)) {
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

void assert_keys_last(uint64_t ttl_ms, uint64_t since_ms)
{
	const unsigned rounding_ms = 3;
	struct range range = key_ttls_ms();

	ck_assert_uint_le(range.max, ttl_ms);
	ck_assert_uint_ge(range.min + (now_ms() - since_ms) + rounding_ms, ttl_ms);
	ck_assert(redlock_lock_held(lock));
	ck_assert_uint_le(redlock_lock_validity_ms(lock) + ttl_ms / 100, range.min);
}

void on_nodes(const char *nodes, const char *format)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			freeReplyObject(command(i, format, key));
		}
	}
}

char *ask_node(size_t number, const char *format)
{
	redisReply *reply = command(number - 1, format, key);
	char digits[24], *text;

	(void)snprintf(digits, sizeof digits, "%lld", reply->integer);
	text = strdup(reply->str != NULL ? reply->str : digits);
	ck_assert_ptr_nonnull(text);
	freeReplyObject(reply);
	return text;
}

uint64_t number_on_node(size_t number, const char *format)
{
	char *text = ask_node(number, format);
	long long value = strtoll(text, NULL, 10);

	free(text);
	return value > 0 ? (uint64_t)value : 0;
}

static bool has_queue(void *length)
{
	for (size_t number = 1; number <= NODES; number++) {
		if (number_on_node(number, "ZCARD %s:line") != *(uint64_t *)length) {
			return false;
		}
	}
	return true;
}

void wait_for_queue(uint64_t length)
{
	loop_until(&loop, has_queue, &length, "the queues have the expected length");
	wait_for_replies(ALL_NODES);
}

/* ---- Lost data ------------------------------------------------------------------------------- */

static void flush_node(size_t node)
{
	/* In one step, because a database that has keys but no marker is somebody else's. */
	freeReplyObject(command(node, "EVAL %s 1 %s",
				"redis.call('FLUSHDB') redis.call('SET', KEYS[1], 1)", MARKER));
}

/* Records that the node has had all its data since @born_us: see docs/protocol.md. */
static void set_born(size_t node, int64_t born_us)
{
	static const char field[] = "run_id:";
	redisReply *info = command(node, "INFO server");
	const char *id = strstr(info->str, field);

	ck_assert_ptr_nonnull(id);
	id += strlen(field);
	freeReplyObject(command(node, "SET redlock:incarnation %b:%lld:0", id, strcspn(id, "\r"),
				(long long)born_us));
	freeReplyObject(info);
}

/* A node may still execute the last requests of a client that has closed. */
static bool has_no_client(void *node)
{
	redisReply *list = command(*(size_t *)node, "CLIENT LIST");
	char field[16], *rest = list->str;
	bool is_found = false;

	(void)snprintf(field, sizeof field, " db=%u ", database);
	for (char *line; (line = strtok_r(rest, "\n", &rest)) != NULL;) {
		is_found |= strstr(line, field) != NULL && strstr(line, " name=libredlock") != NULL;
	}
	freeReplyObject(list);
	return !is_found;
}

/* Leaves all nodes empty, but able to vote. */
static void reset_nodes(void)
{
	for (size_t i = 0; i < NODES; i++) {
		loop_until(&loop, has_no_client, &i, "the former clients have gone");
		flush_node(i);
		set_born(i, 1);
	}
}

void flush_nodes(const char *nodes)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			flush_node(i);
		}
	}
}

void flush_nodes_in_the_past(const char *nodes, int64_t ago_ms)
{
	flush_nodes(nodes);
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			redisReply *time = command(i, "TIME");
			int64_t now_us = strtoll(time->element[0]->str, NULL, 10) * 1000000 +
					 strtoll(time->element[1]->str, NULL, 10);

			freeReplyObject(time);
			set_born(i, now_us - ago_ms * 1000);
		}
	}
}

void restart_nodes_with_old_data(const char *nodes)
{
	on_nodes(nodes, "DEL %s");
	disconnect_nodes(nodes);
	on_nodes(nodes, "SET redlock:incarnation 0123456789abcdef0123456789abcdef01234567:1:0");
	reconnect_nodes();
}

/* ---- The network and the clock --------------------------------------------------------------- */

void hold_replies(void)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		held_back[i] = true;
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
		if (held_back[i] && !paused[i]) {
			loop_until(&loop, holds_a_reply, proxies[i], "the node has sent a reply");
		}
	}
}

void deliver_replies(const char *nodes)
{
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			held_back[i] = false;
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

static struct redlock_node_stats stats_of(struct redlock_client *asked, size_t node)
{
	struct redlock_node_stats stats;

	assert_status(redlock_client_node_stats(asked, node, &stats), REDLOCK_OK);
	return stats;
}

struct redlock_node_stats stats_of_node(size_t number)
{
	return stats_of(client, number - 1);
}

static bool is_connected(void *asked)
{
	for (size_t i = 0; i < listed; i++) {
		enum redlock_node_state state = stats_of(asked, i).state;
		bool is_up = state != REDLOCK_NODE_DOWN && state != REDLOCK_NODE_CONNECTING;

		if (!paused[i] && is_up == disconnected[i]) {
			return false;
		}
	}
	return true;
}

static void wait_for_connections(void)
{
	loop_until(&loop, is_connected, client, "the client has the connections that it can have");
	if (second_client != NULL) {
		loop_until(&loop, is_connected, second_client, "the second client has them too");
	}
}

void disconnect_nodes(const char *nodes)
{
	wait_for_replies(ALL_NODES);
	for (size_t i = 0; i < NODES; i++) {
		if (nodes[i] == 'x') {
			disconnected[i] = true;
			proxy_welcome(proxies[i], true, 0);
			proxy_cut(proxies[i]);
		}
	}
	deliver_replies(nodes);
	wait_for_connections();
}

void reconnect_nodes(void)
{
	for (size_t i = 0; i < NODES; i++) {
		disconnected[i] = false;
		proxy_welcome(proxies[i], false, 0);
	}
	wait_for_connections();
}

static bool has_answered(void *node)
{
	size_t i = *(size_t *)node;

	return (is_closing || stats_of(client, i).in_flight_now == 0) &&
	       (second_client == NULL || stats_of(second_client, i).in_flight_now == 0);
}

void wait_for_replies(const char *nodes)
{
	for (size_t i = 0; i < listed; i++) {
		if (nodes[i] == 'x' && !paused[i] && !held_back[i] && !disconnected[i]) {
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

/* Ages the keys by the time until @at_ms, and returns that time. */
static uint64_t age_keys(uint64_t at_ms)
{
	static const char script[] = "local left = redis.call('PTTL', KEYS[1]) "
				     "if left > 0 then "
				     "redis.call('PEXPIRE', KEYS[1], left - ARGV[1]) end";
	uint64_t start_ms = now_ms(), ms = at_ms > start_ms ? at_ms - start_ms : 0;

	for (size_t i = 0; i < NODES; i++) {
		freeReplyObject(command(i, "EVAL %s 1 %s %u", script, key, (unsigned)ms));
	}
	return ms;
}

void skip_to(uint64_t at_ms)
{
	clock_skip(age_keys(at_ms));
}

void suspend_until(uint64_t at_ms)
{
	clock_suspend(age_keys(at_ms));
}

void catch_up(void)
{
	/* The library's timer rounds up, and a callback may have to wait for the next turn. */
	run_for(3);
	loop_turn(&loop);
	loop_turn(&loop);
	wait_for_replies(ALL_NODES);
}

/* ---- Operations ------------------------------------------------------------------------------ */

void start_acquire_within(uint64_t wait_ms)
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

void start_keep(void)
{
	outcome = (struct outcome){0};
	assert_status(redlock_keep(lock, outcome_take, &outcome), REDLOCK_OK);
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

/* ---- Clients and locks ----------------------------------------------------------------------- */

const char *url_of_node(size_t number)
{
	static char urls[NODES][40];
	size_t node = number - 1;

	(void)snprintf(urls[node], sizeof urls[node], "redis://127.0.0.1:%u/%u",
		       proxy_port(proxies[node]), database);
	return urls[node];
}

/* With a @url_count of 0, the nodes come from the settings file. */
static struct redlock_client *new_client(size_t url_count)
{
	struct redlock_client *made;
	const char *urls[NODES];
	struct redlock_error error;
	int status;

	for (size_t i = 0; i < NODES; i++) {
		urls[i] = url_of_node(i + 1);
	}
	status = redlock_client_new(&made, &loop, urls, url_count, &options, &error);
	ck_assert_msg(status == REDLOCK_OK, "%s", error.text);
	loop_until(&loop, is_connected, made, "the new client has connected");
	return made;
}

int replace_lock(const struct redlock_lock_options *chosen)
{
	redlock_lock_free(lock);
	lock = NULL;
	at_risk = lost = (struct outcome){0};
	return redlock_lock_new(&lock, client, key, REDLOCK_TEXT, chosen);
}

static void open_client(size_t url_count)
{
	client = new_client(url_count);
	assert_status(replace_lock(&lock_options), REDLOCK_OK);
}

static void on_closed(struct redlock_client *closed, int status, const void *unused, void *data)
{
	(void)closed;
	(void)unused;
	(void)data;
	assert_status(status, REDLOCK_OK);
	is_closed = true;
}

void start_closing(void)
{
	is_closing = true;
	assert_status(redlock_client_close(client, on_closed, NULL), REDLOCK_OK);
}

static void close_client(void)
{
	redlock_lock_free(lock);
	redlock_lock_free(another_lock);
	lock = another_lock = NULL;
	if (!is_closing) {
		start_closing();
	}
	loop_wait(&loop, &is_closed);
	is_closing = is_closed = false;
}

void restart_client(void)
{
	close_client();
	open_client(listed);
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

void apply_options(void)
{
	start_over(options.node_timeout_ms);
}

void start_over(uint32_t node_timeout_ms)
{
	close_client();
	reset_nodes();
	options.node_timeout_ms = node_timeout_ms != 0 ? node_timeout_ms : LONG_TIMEOUT_MS;
	open_client(NODES);
	loop_until(&loop, all_nodes_vote, NULL, "all five nodes can vote");
}

void use_nodes(const char *numbers)
{
	close_client();
	reset_nodes();
	listed = strlen(numbers);
	for (size_t i = 0; i < listed; i++) {
		proxy_lead_to(proxies[i], ports[numbers[i] - '1']);
	}
	open_client(listed);
}

void use_settings_file(const char *line)
{
	char path[128];
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/redlock.conf", sandbox_root());
	file = fopen(path, "w");
	ck_assert_ptr_nonnull(file);
	(void)fprintf(file, "%s\nnodes = %s, %s, %s, %s, %s\n", line, url_of_node(1),
		      url_of_node(2), url_of_node(3), url_of_node(4), url_of_node(5));
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_eq(setenv("REDLOCK_CONFIG", path, 1), 0);
	close_client();
	open_client(0);
}

static void add_second_lock(struct redlock_client *owner)
{
	struct redlock_lock_options same = lock_options;

	same.on_at_risk = same.on_lost = NULL;
	assert_status(redlock_lock_new(&second, owner, key, REDLOCK_TEXT, &same), REDLOCK_OK);
}

void add_second_lock_to_the_client(void)
{
	add_second_lock(client);
}

void add_second_lock_with_its_own_client(void)
{
	second_client = new_client(listed);
	add_second_lock(second_client);
}

int second_acquires(void)
{
	return acquire_sync(&loop, second, 0, NULL);
}

void start_second_waiting(void)
{
	second_outcome = (struct outcome){0};
	assert_status(redlock_acquire(second, REDLOCK_WAIT_FOREVER, outcome_take, &second_outcome),
		      REDLOCK_OK);
	catch_up();
}

int second_result(void)
{
	loop_wait_for(&loop, &second_outcome);
	return second_outcome.status;
}

int second_releases(void)
{
	return release_sync(&loop, second, NULL);
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

static bool is_ours_or_unused(unsigned number)
{
	bool is_usable = true;

	for (size_t i = 0; i < NODES; i++) {
		freeReplyObject(command(i, "SELECT %u", number));
		is_usable &= number_on_node(i + 1, "DBSIZE") == 0 ||
			     number_on_node(i + 1, "EXISTS " MARKER) == 1;
	}
	return is_usable;
}

static void open_nodes(void)
{
	const char *variable = getenv("REDLOCK_TEST_CLUSTER");
	bool is_compose = variable != NULL && variable[0] != '\0';

	if (!is_compose) {
		/* Like the containers, so that the restart guard has the same choices to make. */
		servers_start(&local_servers, NODES, &(struct server_options){.durable = true});
	}
	for (unsigned i = 0; i < NODES; i++) {
		ports[i] = is_compose ? FIRST_COMPOSE_PORT + i : local_servers.at[i].port;
		controls[i] = redisConnect("127.0.0.1", (int)ports[i]);
		ck_assert_msg(controls[i] != NULL && controls[i]->err == 0,
			      "cannot connect to 127.0.0.1:%u", ports[i]);
		proxies[i] = proxy_new(ports[i]);
	}
	for (database = LAST_DATABASE; !is_ours_or_unused(database); database--) {
		ck_assert_msg(database > 1, "the tests need an empty database other than 0");
	}
	reset_nodes();
}

static void on_at_risk(struct redlock_lock *holder, int status, const struct redlock_report *report,
		       void *unused)
{
	(void)unused;
	outcome_take(holder, status, report, &at_risk);
}

static void on_lost(struct redlock_lock *holder, int status, const struct redlock_report *report,
		    void *unused)
{
	(void)unused;
	outcome_take(holder, status, report, &lost);
}

void fixture_setup(void)
{
	ck_assert_int_eq(uv_loop_init(&loop), 0);
	redlock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.node_timeout_ms = options.connect_timeout_ms = LONG_TIMEOUT_MS;
	redlock_lock_options_init(&lock_options);
	lock_options.on_at_risk = on_at_risk;
	lock_options.on_lost = on_lost;
	open_nodes();
	open_client(NODES);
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
		proxy_welcome(proxies[i], false, 0);
	}
	deliver_replies(ALL_NODES);
	redlock_lock_free(second);
	if (second_client != NULL) {
		close_sync(&loop, second_client);
	}
	close_client();
	for (size_t i = 0; i < NODES; i++) {
		proxy_free(proxies[i]);
	}
	for (size_t i = 0; i < NODES; i++) {
		loop_until(&loop, has_no_client, &i, "the clients have gone");
		freeReplyObject(command(i, "FLUSHDB"));
		redisFree(controls[i]);
	}
	loop_finish(&loop);
	servers_finish(&local_servers);
	print_passed();
}
