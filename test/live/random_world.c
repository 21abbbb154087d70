/* random_world.c - see its header. */
#include "random_world.h"

#include <signal.h>
#include <stdio.h>

#include "blocking.h"

enum kind { PLAIN, FENCED, READER, SEVERAL, PERMIT, OWN_TOKEN, UNLESS_HELD, KINDS };

struct world world;

static enum kind favorite_kind;
static unsigned permits;
static bool servers_fail;

/* ---- The servers ----------------------------------------------------------------------------- */

/* Thousands of seeds would use up the TCP ports. */
void world_open(void)
{
	rig_open(COUNT(world.urls), NULL);
	for (size_t i = 0; i < COUNT(world.urls); i++) {
		char url[sizeof rig.urls[i]];

		(void)snprintf(url, sizeof url, "unix://%s", rig.servers.at[i].socket_path);
		world.urls[i] = memcpy(rig.urls[i], url, sizeof url);
	}
}

void world_draw(void)
{
	world.calm = one_in(3);
	world.deletes_keys = !world.calm && one_in(3);
	world.lingers = one_in(30);
	servers_fail = !world.calm && one_in(2);
	favorite_kind = (enum kind)draw(KINDS);
	permits = 1 + draw(3);
	note("the world is %s", world.calm ? "calm" : "rough");
}

/* Only the parent of the servers can use server_stop(). */
static void set_hung(size_t node, bool hung)
{
	struct server *server = &rig.servers.at[node];

	if (server->stopped != hung) {
		note("server %zu %s", node, hung ? "hangs" : "resumes");
		ck_assert_int_eq(kill(server->pid, hung ? SIGSTOP : SIGCONT), 0);
		server->stopped = hung;
	}
}

void world_disturb(void)
{
	size_t node = draw(NODES);

	if (world.deletes_keys && one_in(2)) {
		note("the keys are deleted");
		rig_do("DEL a b s#0 s#1");
	} else if (servers_fail && !rig.servers.at[node].stopped && one_in(4)) {
		note("server %zu cuts its connections", node);
		server_do(&rig.servers.at[node], "CLIENT KILL TYPE %s",
			  one_in(3) ? "pubsub" : "normal");
	} else if (servers_fail) {
		set_hung(node, one_in(3));
	}
}

void world_resume(void)
{
	for (size_t i = 0; i < NODES; i++) {
		set_hung(i, false);
	}
}

void world_expect_clean(void)
{
	uint64_t end_ms = loop_clock_ms() + LOOP_DEADLINE_MS;

	for (size_t i = 0; world.calm && i < NODES; i++) {
		while (server_leftovers(&rig.servers.at[i]) > 0) {
			EXPECT(loop_clock_ms() < end_ms, "no key is left behind");
			nap_ms(5);
		}
	}
}

/* ---- Options --------------------------------------------------------------------------------- */

struct redlock_options draw_client_options(void)
{
	struct redlock_options options = rig.options;

	options.wait_in_pauses = one_in(8);
	options.retry_min_ms = options.reconnect_min_ms = 2;
	options.retry_max_ms = options.reconnect_max_ms = 20;
	if (!world.calm) {
		options.node_timeout_ms = 10 + draw(30);
		options.connect_timeout_ms = 100;
	}
	if (one_in(4)) {
		options.tls_ca_file = "unused.pem"; /* This causes a warning. */
	}
	return options;
}

void draw_shape(struct shape *shape, unsigned id)
{
	static const struct redlock_resource names[] = {{"a", 1}, {"b", 1}, {"s", 1}};
	static const uint32_t ttls_ms[] = {15, 15, 40, 300};
	struct redlock_lock_options *options = &shape->options;
	enum kind kind = one_in(2) ? favorite_kind : (enum kind)draw(KINDS);

	if (world.calm && kind >= OWN_TOKEN) {
		kind = PLAIN;
	}
	shape->resources = &names[kind == PERMIT ? 2 : kind == SEVERAL ? 0 : draw(2)];
	shape->count = kind == SEVERAL ? 2 : 1;
	redlock_lock_options_init(options);
	options->ttl_ms = world.calm ? rig.options.ttl_ms : DRAW_OF(ttls_ms);
	options->at_risk_ms = one_in(2) ? options->ttl_ms : 0;
	options->max_hold_ms = !world.calm && one_in(4) ? 5 + draw(20) : 0;
	options->quorum_wait_ms = !world.calm && one_in(8) ? 1 : 0;
	options->auto_renew = one_in(2);
	options->fence = kind == FENCED || (kind == SEVERAL && one_in(2));
	options->shared = kind == READER;
	options->permits = kind == PERMIT ? permits : 0;
	options->unless_held = kind == UNLESS_HELD;
	if (kind == OWN_TOKEN) {
		options->token = shape->token;
		options->token_len = (size_t)snprintf(shape->token, sizeof shape->token, "t%u", id);
	}
	note("#%u is of kind %d, on '%s', with a TTL of %u ms", id, (int)kind,
	     (const char *)shape->resources->bytes, options->ttl_ms);
}

bool shapes_conflict(const struct shape *one, const struct shape *other)
{
	/* A token may be reused only if no command is more than one TTL late: see leases.md. */
	if (servers_fail && (one->options.token != NULL || other->options.token != NULL)) {
		return false;
	}
	return !world.deletes_keys && !(one->options.shared && other->options.shared) &&
	       one->resources < other->resources + other->count &&
	       other->resources < one->resources + one->count;
}

/* ---- Actions --------------------------------------------------------------------------------- */

void actions_skew(struct action *actions, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		actions[i].weight *= one_in(4) ? 8 : 1;
	}
}

void actions_run_one(const struct action *actions, size_t count, struct user *user)
{
	unsigned total = 0, left;

	for (size_t i = 0; i < count; i++) {
		total += actions[i].weight;
	}
	for (left = draw(total); left >= actions->weight; actions++) {
		left -= actions->weight;
	}
	actions->run(user);
}

void expect_status(unsigned id, const char *what, int status, unsigned allowed)
{
	note("#%u %s: %s", id, what, redlock_status_name(status));
	EXPECT(status <= 0 && (allowed >> -status & 1) != 0, "the header allows this status here");
}
