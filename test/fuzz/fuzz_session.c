/* fuzz_session.c - any bytes as what a server says, from the log-in to the last release.
 *
 * A client with one node, hence a quorum of one, acquires a lock, extends it, asks which owner it
 * has and releases it. The first byte of the input is the client's options (see begin()), the rest
 * what the server says: see session_server.h.
 *
 * Whatever it says, each callback comes once, nothing stays allocated, and success is told only
 * where the server has answered that very command so. */
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "client/client.h"
#include "client/ports.h"
#include "fuzz.h"
#include "redis/server_info.h"
#include "session_server.h"

#define TTL_MS 10000
/* Long enough for a call and what comes of it. */
#define WAIT_MS 40
#define MAX_TTL_MS 60000

static uv_loop_t loop;
static struct server server;
static size_t blocks;

static struct {
	struct redlock_client *client;
	struct redlock_lock *lock;
	bool guard, fence;
	uint64_t wait_ms;
	unsigned calls; /* Of the operation that is under way: 1 ends it. */
	int status;
	unsigned closed, lost;
} session;

/* ---- Memory ---------------------------------------------------------------------------------- */

static void *counted_calloc(size_t count, size_t size, void *data)
{
	(void)data;
	blocks++;
	return calloc(count, size);
}

static void counted_free(void *block, void *data)
{
	(void)data;
	blocks--;
	free(block);
}

static const struct redlock_allocator counted = {counted_calloc, counted_free, NULL};

/* ---- What success needs ---------------------------------------------------------------------- */

/* "+OK", ":1", or "*1" for a pair that begins with :1. */
static bool says(const redisReply *answer, const char *text)
{
	if (*text == '+') {
		return answer->type == REDIS_REPLY_STATUS && answer->len == 2 &&
		       memcmp(answer->str, "OK", 2) == 0;
	}
	if (*text == '*' && (answer->type != REDIS_REPLY_ARRAY || answer->elements != 2)) {
		return false;
	}
	answer = *text == '*' ? answer->element[0] : answer;
	return answer->type == REDIS_REPLY_INTEGER && answer->integer == atoi(text + 1);
}

/* The uptime in the history of a log-in, with which the node may vote early; 0: there is none. */
static unsigned long long uptime_ms(const redisReply *answer)
{
	return answer->elements > 5 && answer->element[5]->type == REDIS_REPLY_STRING
		       ? strtoull(answer->element[5]->str, NULL, 10) * 1000
		       : 0;
}

static bool says_old_enough(const redisReply *answer, const char *text)
{
	unsigned long long born, now;

	(void)text;
	if (answer->type != REDIS_REPLY_ARRAY || answer->elements < 2 ||
	    answer->element[0]->type != REDIS_REPLY_STRING ||
	    answer->element[1]->type != REDIS_REPLY_STRING) {
		return false;
	}
	born = strtoull(answer->element[0]->str, NULL, 10);
	now = strtoull(answer->element[1]->str, NULL, 10);
	return born > 0 && now / 1000 + uptime_ms(answer) >= born / 1000 + MAX_TTL_MS;
}

static void check_granted(void)
{
	unsigned votes =
		session.fence ? ASKED(RLK_SCRIPT_FENCED) : ASKED_SET | ASKED(RLK_SCRIPT_CONFIRM);

	REQUIRE(server_answered(&server, votes, says, "+OK") ||
		server_answered(&server, votes, says, "*1"));
	REQUIRE(!session.guard ||
		server_answered(&server, ASKED(RLK_SCRIPT_ENROL), says_old_enough, NULL));
	REQUIRE(redlock_lock_held(session.lock));
	REQUIRE(redlock_lock_validity_ms(session.lock) < TTL_MS);
	REQUIRE(redlock_lock_token(session.lock, NULL) != NULL);
	REQUIRE((redlock_lock_fence(session.lock) != 0) == session.fence);
}

/* ---- Callbacks ------------------------------------------------------------------------------- */

static void on_done(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	const struct redlock_node_report *node = &report->nodes[0];

	(void)lock, (void)data;
	session.calls++;
	session.status = status;
	REQUIRE(report->node_count == 1 && report->quorum == 1);
	REQUIRE(node->vote <= REDLOCK_VOTE_WITHHELD && node->error != NULL);
	REQUIRE(node->remaining_ms >= -1);
	REQUIRE(strlen(node->error) < RLK_NODE_ERROR_MAX);
	REQUIRE(report->validity_ms <= TTL_MS);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	(void)lock, (void)report, (void)data;
	REQUIRE(status == REDLOCK_ELOST); /* No session lasts until the lease expires. */
	session.lost++;
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	const struct redlock_node_status *node = &inspection->nodes[0];

	(void)client, (void)data;
	session.calls++;
	session.status = status;
	REQUIRE(node->state <= REDLOCK_NODE_BARRED);
	REQUIRE(strlen(node->product) < RLK_WORD_MAX && strlen(node->version) < RLK_WORD_MAX);
	REQUIRE(strlen(node->role) < RLK_WORD_MAX && strlen(node->error) < RLK_NODE_ERROR_MAX);
	REQUIRE(node->remaining_ms >= -1);
	REQUIRE(node->owner_len == 0 || node->held);
	REQUIRE(node->owner_len <= RLK_OWNER_MAX);
}

static void on_closed(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)status, (void)unused, (void)data;
	session.closed++;
}

/* ---- Turning --------------------------------------------------------------------------------- */

/* A waiting client is idle by itself now and then: do not send it what it has not asked for. */
static bool is_still(unsigned idle)
{
	return idle > (session.wait_ms == 0 || server.asked > server.answered ? 2 : 100);
}

/* Turn until @count is not 0. The client and the server move in turns; when neither does any more,
 * the server says its next piece. What it has said by the end is read, so that it cannot pass for
 * an answer to what is asked next. */
static void turn_until(const unsigned *count)
{
	unsigned idle = 0;
	uint64_t until_us = rlk_clock_us() + 30 * 1000000;

	while (*count == 0) {
		uv_run(&loop, UV_RUN_NOWAIT);
		idle = server_turn(&server) ? 0 : idle + 1;
		if (idle > 2 && (!is_still(idle) || !server_go_on(&server))) {
			usleep(100); /* Only its own deadlines can move the client now. */
			REQUIRE(rlk_clock_us() < until_us);
		}
	}
	uv_run(&loop, UV_RUN_NOWAIT);
}

/* Returns whether it succeeded. */
static bool end_of(int started)
{
	if (started != 0) {
		return false;
	}
	turn_until(&session.calls);
	REQUIRE(session.calls == 1);
	session.calls = 0;
	return session.status == 0;
}

/* First byte: bit 0, the restart guard is on; bit 1, fencing; bit 2, log in with a password; bit 3,
 * nodes are vouched for; bit 5, the server logs the client in by itself; bit 6, wait in the queue;
 * bit 7, each vote asks which server it is. */
static void begin(uint8_t bits)
{
	struct redlock_lock_options lock_options;
	struct redlock_options options;
	const char *urls[1];
	char url[128];

	memset(&session, 0, sizeof session);
	session.guard = (bits & 1) != 0;
	session.fence = (bits & 2) != 0;
	session.wait_ms = (bits & 64) != 0 ? WAIT_MS : 0;
	redlock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.max_ttl_ms = MAX_TTL_MS;
	options.reconnect_min_ms = options.reconnect_max_ms = 60000; /* One connection. */
	options.connect_timeout_ms = 50; /* An inspection waits so long for one that has broken. */
	options.guard = session.guard	  ? REDLOCK_GUARD_ON
			: (bits & 8) != 0 ? REDLOCK_GUARD_DURABLE
					  : REDLOCK_GUARD_OFF;
	options.node_may_change = (bits & 128) != 0;
	options.allocator = &counted;
	snprintf(url, sizeof url, "unix://%s%s", (bits & 4) != 0 ? "user:pw@" : "", server.path);
	urls[0] = url;
	REQUIRE(redlock_client_new(&session.client, &loop, urls, 1, &options, NULL) == 0);
	redlock_lock_options_init(&lock_options);
	lock_options.fence = session.fence;
	lock_options.on_lost = on_lost;
	REQUIRE(redlock_lock_new(&session.lock, session.client, "r", 1, &lock_options) == 0);
}

static void live(void)
{
	if (end_of(redlock_acquire(session.lock, session.wait_ms, on_done, NULL))) {
		check_granted();
		if (end_of(redlock_extend(session.lock, on_done, NULL))) {
			/* A key that was missing was set again. */
			REQUIRE(server_answered(&server, ASKED(RLK_SCRIPT_EXTEND), says, ":1") ||
				server_answered(&server, ASKED(RLK_SCRIPT_EXTEND), says, ":-1"));
		}
		REQUIRE(session.status != REDLOCK_ELOST || session.lost == 1);
		REQUIRE(redlock_lock_held(session.lock) == (session.lost == 0));
	} else {
		REQUIRE(!redlock_lock_held(session.lock));
	}
	if (!server.over) {
		end_of(redlock_inspect(session.client, "r", 1, on_inspected, NULL));
	}
	if (!server.over) {
		end_of(redlock_inspect(session.client, NULL, 0, on_inspected, NULL));
	}
	if (end_of(redlock_release(session.lock, on_done, NULL))) {
		REQUIRE(server_answered(&server, ASKED(RLK_SCRIPT_RELEASE), says, ":1") ||
			server_answered(&server, ASKED(RLK_SCRIPT_RELEASE), says, ":2"));
	}
	REQUIRE(!redlock_lock_held(session.lock));
	REQUIRE(session.lost <= 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
	static bool ready;

	if (!ready) {
		ready = true;
		REQUIRE(uv_loop_init(&loop) == 0);
		server_open(&server);
	}
	if (size == 0) {
		return 0;
	}
	server_begin(&server, (bytes[0] & 32) != 0, bytes + 1, size - 1);
	begin(bytes[0]);
	live();
	redlock_lock_free(session.lock);
	REQUIRE(redlock_client_close(session.client, on_closed, NULL) == 0);
	turn_until(&session.closed);
	uv_run(&loop, UV_RUN_NOWAIT);
	REQUIRE(session.closed == 1);
	REQUIRE(session.calls == 0);
	REQUIRE(blocks == 0);
	REQUIRE(!uv_loop_alive(&loop));
	server_end(&server);
	return 0;
}
