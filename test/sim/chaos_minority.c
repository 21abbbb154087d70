/* chaos_minority.c - a minority of the nodes stays broken, each in its way, and the others are
 * well: a waiting client gets the lock, and every lock can be had, within seconds. */
#include <stdio.h>
#include <string.h>

#include "chaos.h"

#define BREAKDOWNS(X)                                                                              \
	X(DOWN, "is down")                                                                         \
	X(HANGS, "hangs")                                                                          \
	X(HANGS_AT_TIMES, "hangs at times")                                                        \
	X(FAILS, "answers with errors")                                                            \
	X(FAILS_AT_TIMES, "answers with errors at times")                                          \
	X(IS_SLOW, "answers too late")                                                             \
	X(IS_REPLICA, "is a replica")                                                              \
	X(RESTARTS, "restarts again and again")                                                    \
	X(HANGS_UP, "breaks its connections again and again")                                      \
	X(STOPS_NOTIFYING, "breaks its subscriptions again and again")                             \
	X(HAS_OLD_KEYS, "has keys of a dead client")                                               \
	X(HAS_HIGH_FENCES, "has fencing tokens of a time to come")                                 \
	X(LIES, "notifies without reason")                                                         \
	X(IS_ELSEWHERE, "has an address that leads to another node")

#define BREAKDOWN_ENUM(name, text) name,
enum breakdown { BREAKDOWNS(BREAKDOWN_ENUM) BREAKDOWN_KINDS };

#define BREAKDOWN_TEXT(name, text) text,
static const char *const texts[] = {BREAKDOWNS(BREAKDOWN_TEXT)};

#define DEAD_CLIENT "a dead client"
#define SOON_MS 3000
/* Percent of the schedules; in the others all nodes are well at once. */
#define BROKEN_PERCENT 50

struct broken_node {
	unsigned node;
	enum breakdown how;
	struct sim_dice dice;
};

static struct minority {
	struct broken_node nodes[SIM_NODES_MAX];
	unsigned count;
	bool over;
	char text[256]; /* Of all of them. */
} minority;

/* ---- Breaking nodes -------------------------------------------------------------------------- */

static void for_each_client(void (*harm)(struct sim_client *client, unsigned node), unsigned node)
{
	struct sim_client *client;

	for (client = sim->clients; client != NULL; client = client->next) {
		harm(client, node);
	}
}

/* Law of fencing windows: a node that forgets its fencing tokens asks for one that is a minute
 * ahead, as far as nodes grant. Those whose clocks are behind grant it when they have caught up:
 * not if it asks anew before. */
static uint64_t pause_us(const struct broken_node *broken)
{
	return broken->how == RESTARTS ? 2000 * chaos_spread_ms() : 0;
}

/* What happens again and again. */
static void on_trouble(void *data)
{
	struct broken_node *broken = data;
	struct sim_server *server = &sim->servers[broken->node];
	struct sim_dice *dice = &broken->dice;

	if (minority.over) {
		return;
	}
	switch (broken->how) {
	case HANGS_AT_TIMES:
		(server->paused ? sim_resume : sim_pause)(broken->node);
		break;
	case RESTARTS:
		if (server->up) {
			sim_stop(broken->node, SIM_KEEPS_ALL, dice_chance(dice, 30));
		} else {
			sim_start(broken->node);
		}
		break;
	case HANGS_UP:
		for_each_client(sim_break, broken->node);
		break;
	case STOPS_NOTIFYING:
		for_each_client(sim_deafen, broken->node);
		break;
	case LIES:
		sim_ear_lie(chaos->clients[dice_between(dice, 0, chaos->client_count - 1)],
			    broken->node, dice);
		break;
	default:
		return;
	}
	sim_at(sim->now_us + pause_us(broken) +
		       dice_between(dice, 10000, chaos->defaults ? 5000000 : 100000),
	       on_trouble, broken);
}

static void leave_keys(unsigned node)
{
	unsigned i;

	for (i = 0; i < SIM_KEYS_MAX && sim->resources[i].name[0] != '\0'; i++) {
		if (sim_key(node, sim->resources[i].name) == NULL) {
			sim_plant(node, sim->resources[i].name, DEAD_CLIENT, 3600000);
		}
	}
}

/* Granted when its clock was two days ahead. */
static void raise_fences(unsigned node)
{
	struct sim_server *server = &sim->servers[node];
	uint64_t fence = sim_clock_read(&server->clock) + UINT64_C(172800000000);
	unsigned i;

	for (i = 0; i < SIM_KEYS_MAX && sim->resources[i].name[0] != '\0'; i++) {
		const char *name = sim->resources[i].name;
		sim_key_find_or_make(server, name, strlen(name))->fence = fence;
	}
}

static void slow_down(struct sim_client *client, unsigned node)
{
	client->to_us[node] = 2000 * (uint64_t)sim->config.node_timeout_ms;
}

static void break_node(struct broken_node *broken)
{
	switch (broken->how) {
	case DOWN:
		sim_stop(broken->node, SIM_KEEPS_ALL, dice_chance(&broken->dice, 50));
		break;
	case HANGS:
		sim_pause(broken->node);
		break;
	case FAILS:
		sim->servers[broken->node].error_percent = 100;
		break;
	case FAILS_AT_TIMES:
		sim->servers[broken->node].error_percent = 30;
		break;
	case IS_SLOW:
		for_each_client(slow_down, broken->node);
		break;
	case IS_REPLICA:
		sim_demote(broken->node);
		break;
	case HAS_OLD_KEYS:
		leave_keys(broken->node);
		break;
	case HAS_HIGH_FENCES:
		raise_fences(broken->node);
		break;
	case IS_ELSEWHERE:
		for (unsigned i = 0; i < chaos->client_count; i++) {
			chaos_lead_astray(chaos->clients[i], broken->node, &broken->dice);
		}
		break;
	default:
		on_trouble(broken);
		break;
	}
}

static void break_minority(struct sim_dice *dice)
{
	unsigned first = (unsigned)dice_between(dice, 0, sim->node_count - 1), i, node;
	unsigned most = (sim->node_count - 1) / 2;
	uint32_t nodes = 0;
	/* As in the schedule itself: see forbid() in chaos_setup.c. */
	unsigned kinds = chaos->trouble >> CHAOS_TWIN & 1 ? BREAKDOWN_KINDS : IS_ELSEWHERE;
	size_t len = 0;

	minority = (struct minority){.count = 0};
	for (i = 0; i < most; i++) {
		struct broken_node *broken = &minority.nodes[minority.count];
		node = (first + i) % sim->node_count;
		if (chaos->moves && !chaos_lists_can_do_without(nodes | UINT32_C(1) << node)) {
			continue;
		}
		minority.count++;
		nodes |= UINT32_C(1) << node;
		broken->node = node;
		broken->how = (enum breakdown)dice_between(dice, 0, kinds - 1);
		broken->dice = dice_for(sim->seed, 4712 + i);
		len += (size_t)snprintf(minority.text + len, sizeof minority.text - len,
					"%snode %u %s", minority.count == 1 ? "" : ", ",
					broken->node, texts[broken->how]);
		break_node(broken);
	}
	sim_note("for good: %s", minority.text);
}

static void mend_minority(void)
{
	unsigned i, j;

	minority.over = true;
	for (i = 0; i < minority.count; i++) {
		for (j = 0; j < SIM_KEYS_MAX && sim->resources[j].name[0] != '\0'; j++) {
			const struct sim_key *key =
				sim_key(minority.nodes[i].node, sim->resources[j].name);
			if (key != NULL && sim_key_is(key, DEAD_CLIENT, strlen(DEAD_CLIENT))) {
				sim_plant(minority.nodes[i].node, sim->resources[j].name, "", 0);
			}
		}
	}
	chaos_heal();
}

/* ---- The others are a majority --------------------------------------------------------------- */

static uint32_t working_nodes(void)
{
	uint32_t nodes = UINT32_MAX;

	for (unsigned i = 0; i < minority.count; i++) {
		nodes &= ~(UINT32_C(1) << minority.nodes[i].node);
	}
	return nodes;
}

/* Law of loss: a server that has lost data behind an idle connection begins its guard only when a
 * lock asks it, which may have been the previous lock. */
static uint64_t late_guard_ms(const struct sim_client *client)
{
	for (unsigned i = 0; i < client->core.node_count; i++) {
		const struct sim_conn *conn = client->links[i].conn;
		bool has_begun = (working_nodes() >> i & 1) != 0 &&
				 rlk_node_guarded(&client->nodes[i], sim_client_now(client));

		if (has_begun || (conn != NULL && conn->run != sim->servers[conn->server].runs)) {
			return (uint64_t)sim->config.max_ttl_ms * 5 / 4;
		}
	}
	return 0;
}

static void acquire_each(void)
{
	unsigned i;
	int status;

	for (i = 0; i < chaos->slot_count; i++) {
		struct sim_lock *lock = chaos->slots[i].lock;
		if (lock->client->killed || lock->client->closing ||
		    lock->core->state != RLK_IDLE) {
			continue;
		}
		status = sim_acquired(lock, SOON_MS + late_guard_ms(lock->client) +
						    2 * chaos_spread_ms());
		if (status == REDLOCK_ENOQUORUM && chaos_no_fence_fits(lock, working_nodes())) {
			continue;
		}
		sim_fail_if(status != 0, "client %u cannot have %s soon: %s, while %s",
			    lock->client->index, lock->resource, redlock_strerror(status),
			    minority.text);
		sim_released(lock);
		sim_run(100000);
	}
}

void chaos_minority(void)
{
	struct sim_dice dice = dice_for(sim->seed, 4711);
	/* What was left behind before is over then, and so is each restart guard. */
	uint64_t settled_us = 3000000 + chaos_aftermath_us();

	/* Law of resources: with little room for requests, pending releases fill the healthy nodes,
	 * too. */
	if (sim->node_count < 3 || sim->config.max_in_flight < 1000 ||
	    !dice_chance(&dice, BROKEN_PERCENT)) {
		return;
	}
	break_minority(&dice);
	chaos_serve(minority.text);
	chaos_let_go();
	sim_run(settled_us);
	acquire_each();
	mend_minority();
	sim_run(settled_us);
}
