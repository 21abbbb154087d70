/* set_nodes.c - a client changes its lists of nodes while it runs: the driver of
 * lib/core/node/node_change.c, as lib/client/set_nodes.c is in the library.
 *
 * Sets are of servers. Where a client has a server among its nodes is the client's own affair. */
#include <stdlib.h>
#include <string.h>

#include "core/node/node_change.h"
#include "core/validity.h"
#include "redis/mismatch_rules.h"
#include "sim.h"

struct move {
	struct rlk_node_change change;
	unsigned number;
};

struct rlk_lists sim_lists(uint32_t first, uint32_t second)
{
	struct rlk_lists lists = {0};

	rlk_lists_set(&lists, 0, first);
	rlk_lists_set(&lists, 1, second);
	return lists;
}

struct rlk_lists sim_servers_of(const struct sim_client *client, const struct rlk_lists *nodes)
{
	uint32_t first = 0, second = 0;
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		first |= (nodes->nodes[0] >> i & 1) << client->route[i];
		second |= (nodes->nodes[1] >> i & 1) << client->route[i];
	}
	return sim_lists(first, second);
}

static void set_address(struct sim_client *client, unsigned node, unsigned server)
{
	client->route[node] = server;
	client->links[node].reused_us = client->conns[node] > 0 ? sim->now_us : 0;
	if (client->links[node].met.login_us != 0) {
		client->links[node].former = &sim->servers[client->links[node].met.server];
	}
	client->links[node].seen = (struct sim_seen){.number = 0};
	client->links[node].met = (struct sim_acquaintance){0};
	client->links[node].view = (struct sim_notices_read){0};
}

bool sim_node_has_left(const struct sim_client *client, unsigned node)
{
	uint64_t reused_us = client->links[node].reused_us;

	return client->nodes[node].left ||
	       (reused_us != 0 && sim->now_us < sim_leases_over_us(reused_us));
}

unsigned sim_add_node(struct sim_client *client, unsigned server)
{
	unsigned node = rlk_core_find_place(&client->core, 0);

	sim_fail_if(node == RLK_NODES_MAX, "client %u has no room for node %u", client->index,
		    server);
	set_address(client, node, server);
	rlk_core_add_node(&client->core, node);
	return node;
}

/* ---- A change -------------------------------------------------------------------------------- */

static void on_over(struct rlk_core *core, struct rlk_node_change *change, int status)
{
	struct sim_client *client = core->world;
	struct move *move = RLK_CONTAINER_OF(change, struct move, change);

	if (status == 0) {
		sim_note("client %u changes its lists", client->index);
		sim->tally.changes++;
		client->moved_us = sim->now_us;
		sim_notices_compare(client);
	}
	sim_judge_change_over(client, move->number, status);
	free(move);
}

/* @lists are of addresses: @addresses has that of each of the client's nodes. */
static bool begin(struct sim_client *client, const struct rlk_lists *lists,
		  const unsigned *addresses)
{
	unsigned listed[SIM_NODES_MAX], i, node;
	struct rlk_plan plan = {0};
	struct move *move;

	for (i = 0; i < SIM_NODES_MAX; i++) {
		if ((rlk_lists_nodes(lists) >> i & 1) == 0) {
			continue;
		}
		for (node = 0; node < client->core.node_count; node++) {
			plan.same[plan.count] |= (uint32_t)(addresses[node] == i) << node;
		}
		plan.lists[0] |= (lists->nodes[0] >> i & 1) << plan.count;
		plan.lists[1] |= (lists->nodes[1] >> i & 1) << plan.count;
		listed[plan.count++] = i;
	}
	if (rlk_node_change_plan(&client->core, &plan) != RLK_PLAN_OK) {
		return false;
	}
	for (i = 0; i < plan.count; i++) {
		if ((plan.added >> i & 1) != 0) {
			set_address(client, plan.places[i], listed[i]);
		}
	}
	move = sim_alloc(sizeof *move);
	move->change.over = on_over;
	rlk_node_change_begin(&client->core, &move->change, &plan);
	move->number = sim_judge_change_begun(client, &plan.next);
	client->moves = true;
	sim_client_wake(client);
	return true;
}

void sim_move_nodes(struct sim_client *client, const struct rlk_lists *lists)
{
	static const unsigned own[SIM_NODES_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};

	sim_fail_if(!begin(client, lists, own), "client %u refuses the lists", client->index);
}

bool sim_move(struct sim_client *client, uint32_t first, uint32_t second)
{
	struct rlk_lists lists = sim_lists(first, second);
	bool begun = !client->closing && !client->killed && begin(client, &lists, client->route);

	sim_note("client %u %s change its lists to %x and %x", client->index,
		 begun ? "is to" : "may not", first, second);
	return begun;
}

void sim_move_look(struct sim_client *client)
{
	if (client->changes.begun == 0) {
		return;
	}
	rlk_node_change_poll(&client->core, client->closing ? REDLOCK_ECLOSED : 0);
	client->moves = client->core.changes != NULL;
	sim_judge_change_turn(client);
}

/* ---- The administrator's check --------------------------------------------------------------- */

/* Write the profile of a client with these servers, and parse it into @profile. */
static void use(struct rlk_profile *profile, char *line, const struct rlk_lists *servers)
{
	char *end = rlk_profile_begin(line, sim->config.max_ttl_ms, "%s");
	unsigned list, i;

	for (list = 0; list < RLK_LISTS_MAX; list++) {
		char before = list == 0 ? ' ' : '|';

		for (i = 0; i < SIM_NODES_MAX; i++) {
			if ((servers->nodes[list] >> i & 1) != 0) {
				end = rlk_profile_add(end, before, (char[]){(char)('a' + i), '\0'},
						      "");
				before = ',';
			}
		}
	}
	sim_fail_if(!rlk_profile_read(profile, line, strlen(line)), "cannot read the line '%s'",
		    line);
}

static bool objects(const struct rlk_lists *ours, const struct rlk_lists *theirs, bool checks)
{
	char our_line[RLK_PROFILE_MAX], their_line[RLK_PROFILE_MAX];
	struct rlk_other other = {.who = "a client"};
	struct rlk_profile profile;

	use(&profile, our_line, ours);
	use(&other.profile, their_line, theirs);
	return rlk_mismatch(&profile, &other, checks) != 0;
}

bool sim_status_names(const struct rlk_lists *ours, const struct rlk_lists *theirs)
{
	return objects(ours, theirs, true);
}

bool sim_client_objects(const struct rlk_lists *ours, const struct rlk_lists *theirs)
{
	return objects(ours, theirs, false);
}

uint64_t sim_leases_over_us(uint64_t since_us)
{
	return rlk_later(since_us, rlk_key_life_us(sim->config.max_ttl_ms, sim->config.drift_ppm));
}

/* ---- The beginning --------------------------------------------------------------------------- */

static unsigned last_of(uint32_t set)
{
	unsigned i = 0;

	while (set >> i > 1) {
		i++;
	}
	return i;
}

void sim_move_begin(struct sim_client *client)
{
	uint32_t listed = rlk_lists_nodes(&sim->lists);
	unsigned i;

	if (listed == 0) {
		return;
	}
	client->core.node_count = last_of(listed) + 1;
	rlk_core_set_lists(&client->core, sim->node_count, &sim->lists);
	for (i = 0; i < client->core.node_count; i++) {
		client->nodes[i].left = (listed >> i & 1) == 0;
	}
}

void sim_client_start(struct sim_client *client)
{
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		if (!client->nodes[i].left) {
			sim_group_prepare(client, i);
			rlk_node_connect(&client->nodes[i]);
		}
	}
	sim_client_wake(client);
}
