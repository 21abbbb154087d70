/* ports.c - the core's ports on a real machine: clock, entropy, memory and connections. */
#include "ports.h"

#include <string.h>
#include <time.h>

#include "../redis/connect.h"
#include "../redis/exchange.h"
#include "../redis/group/groups.h"
#include "../redis/recheck.h"
#include "client.h"
#include "memory.h"

static uint64_t read_clock(clockid_t id)
{
	struct timespec t;

	if (clock_gettime(id, &t) != 0) {
		return 0;
	}
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

/* Leases expire while the machine is suspended, so the clock has to go on. CLOCK_MONOTONIC does on
 * macOS, but not on Linux. */
uint64_t rlk_clock_us(void)
{
#if defined CLOCK_BOOTTIME && !defined RLK_PORTABLE
	uint64_t now_us = read_clock(CLOCK_BOOTTIME);

	if (now_us != 0) {
		return now_us;
	}
#endif
	return read_clock(CLOCK_MONOTONIC);
}

bool rlk_entropy(void *bytes, size_t len)
{
	return uv_random(NULL, NULL, bytes, len, 0, NULL) == 0;
}

static uint64_t now_us(void *world)
{
	(void)world;
	return rlk_clock_us();
}

static uint64_t wall_us(void *world)
{
	(void)world;
	return read_clock(CLOCK_REALTIME);
}

/* The mark of the client and the time, which are no secret, and 64 random bits. The bytes for these
 * are fetched for several tokens at a time, and wiped when used. */
static bool token(void *world, char *out)
{
	static const char letters[] = RLK_TOKEN_LETTERS;
	struct redlock_client *client = world;
	size_t i, need = RLK_TOKEN_RANDOM;
	struct timespec now = {0};
	unsigned char *bytes;

	if (client->tokens.entropy_left < need) {
		if (!rlk_entropy(client->tokens.entropy, sizeof client->tokens.entropy)) {
			return false;
		}
		client->tokens.entropy_left = sizeof client->tokens.entropy;
	}
	client->tokens.entropy_left -= need;
	bytes = client->tokens.entropy + client->tokens.entropy_left;
	clock_gettime(CLOCK_REALTIME, &now);
	if (now.tv_sec != client->tokens.head_s) {
		client->tokens.head_s = now.tv_sec;
		rlk_asked_write(client->tokens.head + RLK_MARK_LEN, (uint64_t)now.tv_sec);
	}
	memcpy(out, client->tokens.head, RLK_TOKEN_HEAD_LEN);
	out[RLK_TOKEN_LEN] = '\0';
	out += RLK_TOKEN_HEAD_LEN;
	for (i = 0; i < need; i++) {
		out[2 * i] = letters[bytes[i] >> 4];
		out[2 * i + 1] = letters[bytes[i] & 15];
	}
	memset(bytes, 0, need);
	return true;
}

static void *alloc(void *world, size_t size)
{
	return rlk_calloc(world, size);
}

static void release(void *world, void *block)
{
	rlk_free(world, block);
}

static struct rlk_link *link_of(struct redlock_client *client, unsigned node)
{
	return &client->link[node];
}

static void prepare_node(void *world, unsigned node)
{
	rlk_groups_prepare(link_of(world, node));
}

static void connect_node(void *world, unsigned node)
{
	rlk_link_connect(link_of(world, node));
}

static void disconnect_node(void *world, unsigned node)
{
	rlk_link_disconnect(link_of(world, node));
}

static void send_command(void *world, unsigned node, struct rlk_request *request)
{
	rlk_link_send(link_of(world, node), request);
}

static void doubt_node(void *world, unsigned node)
{
	rlk_liveness_begin(link_of(world, node));
}

static void recheck_node(void *world, unsigned node)
{
	rlk_recheck_begin(link_of(world, node));
}

static void check_node(void *world, unsigned node)
{
	rlk_link_check(link_of(world, node));
}

static void review_node(void *world, unsigned node)
{
	rlk_login_review(link_of(world, node));
}

static bool exchange(void *world, unsigned node, const struct rlk_own_notice *notice)
{
	return rlk_exchange_send(link_of(world, node), notice);
}

static void listen_to_node(void *world, unsigned node)
{
	rlk_subscriber_open(link_of(world, node));
}

static void trace(void *world, const char *line)
{
	struct redlock_client *client = world;
	client->options.trace(client, line, client->options.trace_data);
}

#define COMMON_PORTS                                                                               \
	.now_us = now_us, .wall_us = wall_us, .token = token, .alloc = alloc, .free = release,     \
	.prepare = prepare_node, .connect = connect_node, .disconnect = disconnect_node,           \
	.send = send_command, .doubt = doubt_node, .recheck = recheck_node, .check = check_node,   \
	.review = review_node, .exchange = exchange, .listen = listen_to_node

const struct rlk_ports rlk_client_ports = {COMMON_PORTS};
const struct rlk_ports rlk_client_ports_traced = {COMMON_PORTS, .trace = trace};
