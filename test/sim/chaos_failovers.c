/* chaos_failovers.c - what happens to a group: failovers, moved slots, partitions and crashes, of
 * which each witness hears at a time of its own. */
#include <string.h>

#include "chaos.h"
#include "core/validity.h"

#define BLIND_US 300000
#define TRUST_US (RLK_TRUST_MS * UINT64_C(1000))

static struct {
	struct machine {
		struct sim_group *group;
		unsigned index;
		uint64_t isolated_until_us;
		/* For each slot: its last epoch as the master, and since when a majority has known
		 * of a later one, or 0. */
		uint64_t epoch[RLK_VOTERS_MAX], deposed_us[RLK_VOTERS_MAX];
	} machines[SIM_GROUPS_MAX][CHAOS_MACHINES_MAX];
	unsigned by_hand_percent;
	uint32_t acts; /* Ordinal. */
} state;

static struct machine *machine_of(const struct sim_group *group, unsigned index)
{
	return &state.machines[group->index][index];
}

static uint64_t any_time_us(struct sim_dice *dice)
{
	return dice_between(dice, 0,
			    dice_chance(dice, 50) ? TRUST_US : 3 * (TRUST_US + chaos->pace_us));
}

/* ---- News ------------------------------------------------------------------------------------ */

static void note_role(struct machine *machine, unsigned slot)
{
	const struct sim_group *group = machine->group;
	unsigned informed = 0;

	if (group->views[slot].host == machine->index) {
		machine->epoch[slot] = group->views[slot].epoch;
		machine->deposed_us[slot] = 0;
	}
	for (unsigned i = 0; i < group->machines; i++) {
		informed += !group->witnesses[i].is_retired &&
			    group->witnesses[i].views[slot].epoch > machine->epoch[slot];
	}
	if (machine->deposed_us[slot] == 0 && informed >= sim_group_quorum(group)) {
		machine->deposed_us[slot] = sim->now_us;
	}
}

static void note_roles(const struct sim_group *group)
{
	for (unsigned slot = 0; slot < group->slots; slot++) {
		for (unsigned host = 0; host < SIM_HOSTS; host++) {
			note_role(machine_of(group, host), slot);
		}
	}
}

static bool hears(struct machine *machine, sim_event_fn *again)
{
	if (sim->now_us < machine->isolated_until_us) {
		sim_at(machine->isolated_until_us, again, machine);
	}
	return sim->now_us >= machine->isolated_until_us && !chaos->over;
}

/* A Sentinel needs a moment to ask the master at a new address for its run_id. */
static void learn(const struct machine *machine)
{
	struct sim_group *group = machine->group;
	struct sim_witness *witness = &group->witnesses[machine->index];

	if (group->epochs[witness->views[0].epoch].address !=
	    group->epochs[group->views[0].epoch].address) {
		witness->blind_until_us = sim->now_us + BLIND_US;
	}
	sim_group_learn(group, machine->index);
}

static void on_news(void *data)
{
	struct machine *machine = data;

	if (hears(machine, on_news)) {
		learn(machine);
		note_roles(machine->group);
	}
}

static void on_demotion(void *data)
{
	struct machine *machine = data;
	const struct sim_group *group = machine->group;

	/* Reconfigured Sentinels do not know the former master. */
	if (hears(machine, on_demotion) && group->epochs[group->epoch].number == group->epoch) {
		sim_group_demote(machine->group, machine->index);
	}
}

static void spread_news(struct sim_group *group, struct sim_dice *dice)
{
	uint64_t most_us = PICK(dice, 1000, 1000, 300000, 2000000, 8000000);

	note_roles(group);
	for (unsigned i = 0; i < group->machines; i++) {
		sim_at(sim->now_us + dice_between(dice, 0, most_us), on_news, machine_of(group, i));
		if (group->kind == SIM_SENTINEL && sim_assumes(SIM_STEADY_WITNESSES)) {
			sim_at(sim->now_us + any_time_us(dice), on_demotion, machine_of(group, i));
		}
	}
}

/* ---- A new master ---------------------------------------------------------------------------- */

/* It is assumed that a Cluster's server does not get a slot back while it is still trusted from
 * before. A failover may do that all the same, if it also closes the connections. */
static bool returns_too_soon(const struct sim_server *server)
{
	uint64_t deposed_us = machine_of(server->group, server->host)->deposed_us[server->slot];

	return sim_assumes(SIM_STEADY_WITNESSES) && server->group->kind == SIM_CLUSTER &&
	       (deposed_us == 0 || sim->now_us < deposed_us + TRUST_US);
}

static bool may_move_to(const struct sim_server *server)
{
	return server->group->kind == SIM_CLUSTER && server->replica &&
	       sim_group_master(server->group, server->slot)->up;
}

/* It is assumed that a master that was made a replica by hand keeps its data for 3 s, or that its
 * connections are closed. Sentinel closes them itself, and a Cluster's replica answers MOVED. */
static void replicate(struct sim_group *group, unsigned slot, unsigned host)
{
	const struct sim_server *server = sim_group_server(group, slot, host);

	if (group->kind == SIM_SENTINEL && server->replica &&
	    server != sim_group_master(group, slot) && sim->now_us < server->lost_us + TRUST_US &&
	    sim_assumes(SIM_STEADY_WITNESSES)) {
		sim_end_connections(server->index, false);
	}
	sim_group_replicate(group, slot, host);
}

static void change_master(struct sim_group *group, unsigned slot, struct sim_dice *dice)
{
	unsigned host = (group->views[slot].host + PICK(dice, 1, 2)) % SIM_HOSTS;
	const struct sim_server *server = sim_group_server(group, slot, host);

	if (!server->up) {
		return;
	}
	if (returns_too_soon(server)) {
		sim_end_connections(server->index, false);
	}
	if (dice_chance(dice, 30) && may_move_to(server) && !returns_too_soon(server)) {
		sim_group_move_slot(group, slot, host);
	} else {
		if (dice_chance(dice, 40)) {
			replicate(group, slot, host);
		}
		sim_group_fail_over(group, slot, host);
	}
	spread_news(group, dice);
}

/* ---- Failures -------------------------------------------------------------------------------- */

/* Each client is on one side, or reaches both. */
static void partition(struct sim_group *group, uint32_t side, struct sim_dice *dice)
{
	uint64_t for_us = any_time_us(dice);

	sim->tally.partitions++;
	for (unsigned i = 0; i < group->machines; i++) {
		if ((side >> i & 1) != 0) {
			machine_of(group, i)->isolated_until_us = sim->now_us + for_us;
		}
	}
	for (unsigned client = 0; client < chaos->client_count; client++) {
		uint32_t cut = PICK(dice, side, ~side, ~side, 0, 0);

		for (unsigned i = 0; i < group->machines; i++) {
			if ((cut >> i & 1) != 0) {
				sim_group_cut(chaos->clients[client], group, i, for_us);
			}
		}
	}
}

static void on_tie_won(void *data)
{
	const struct sim_server *server = data;
	struct sim_dice dice = dice_for(sim->seed, sim->now_us);

	if (!chaos->over && server->up && !server->replica && !returns_too_soon(server) &&
	    server != sim_group_master(server->group, server->slot)) {
		sim_group_win_back(server->group, server->slot, server->host);
		spread_news(server->group, &dice);
	}
}

/* The master is cut off just as an unrelated slot arrives, and its successor gets the same number.
 */
static void tie_epochs(struct sim_group *group, unsigned slot, struct sim_dice *dice)
{
	struct sim_server *server = sim_group_master(group, slot);
	unsigned host = (server->host + 1) % SIM_HOSTS;

	if (!sim_group_server(group, slot, host)->up ||
	    returns_too_soon(sim_group_server(group, slot, host))) {
		return;
	}
	partition(group, 1U << server->host, dice);
	sim_at(machine_of(group, server->host)->isolated_until_us, on_tie_won, server);
	sim_group_raise_epoch(group, slot);
	sim_group_fail_over(group, slot, host);
	group->epochs[group->epoch].number--;
	spread_news(group, dice);
}

static void on_restart(void *data)
{
	const struct machine *machine = data;

	sim_group_start(machine->group, machine->index);
}

static void crash(struct sim_group *group, unsigned machine, struct sim_dice *dice)
{
	enum sim_memory memory =
		(enum sim_memory)PICK(dice, SIM_KEEPS_ALL, SIM_FORGETS_ALL, SIM_FORGETS_SOME);

	if (machine >= SIM_HOSTS || dice_chance(dice, 30)) {
		group->witnesses[machine].up = false;
		group->witnesses[machine].resets++;
	} else {
		sim_group_stop(group, machine, memory, dice_chance(dice, 30));
	}
	chaos->struck[CHAOS_CRASH]++;
	sim_at(sim->now_us + any_time_us(dice) / 4, on_restart, machine_of(group, machine));
}

/* All Sentinels restart from a template, which names the first master. Nobody has demoted it. */
static void reset_witnesses(struct sim_group *group)
{
	for (unsigned i = 0; i < group->machines; i++) {
		group->witnesses[i].views[0] = (struct sim_view){.host = 0, .epoch = 1};
	}
}

static void strike(struct sim_group *group, struct sim_dice *dice)
{
	unsigned slot = (unsigned)dice_between(dice, 0, group->slots - 1);
	unsigned machine = (unsigned)dice_between(dice, 0, group->machines - 1);
	unsigned master = group->views[slot].host, roll = (unsigned)dice_between(dice, 0, 99);

	if (!sim_assumes(SIM_STEADY_WITNESSES) && group->kind == SIM_SENTINEL &&
	    group->views[0].host != 0) {
		reset_witnesses(group);
	} else if (dice_chance(dice, state.by_hand_percent)) {
		if (chaos_operate(group, dice)) {
			spread_news(group, dice);
		}
	} else if (roll < 20) {
		change_master(group, slot, dice);
	} else if (roll < 45) {
		partition(group, 1U << master | (dice_chance(dice, 30) ? 1U << machine : 0), dice);
		change_master(group, slot, dice);
	} else if (roll < 52) {
		crash(group, master, dice);
		change_master(group, slot, dice);
	} else if (roll < 62) {
		crash(group, machine, dice);
	} else if (roll < 70) {
		partition(group, (uint32_t)dice_roll(dice), dice);
	} else if (roll < 80 && group->kind == SIM_CLUSTER) {
		sim_group_raise_epoch(group, slot);
		spread_news(group, dice);
	} else if (roll < 88 && group->kind == SIM_CLUSTER) {
		tie_epochs(group, slot, dice);
	} else {
		replicate(group, slot, machine % SIM_HOSTS);
		sim_save(sim_group_master(group, slot)->index);
	}
}

static void on_fate(void *data)
{
	struct sim_dice dice;

	if (chaos->over) {
		return;
	}
	if (chaos_decide(CHAOS_GROUPS, state.acts, &dice)) {
		strike(sim->groups[dice_between(&dice, 0, sim->group_count - 1)], &dice);
	}
	state.acts++;
	chaos_next(CHAOS_GROUPS, state.acts, sim->now_us + any_time_us(&dice) / 2, on_fate, data);
}

void chaos_failovers_start(void)
{
	memset(&state, 0, sizeof state);
	state.by_hand_percent = PICK(&chaos->dice, 0, 0, 30, 90);
	for (unsigned i = 0; i < sim->group_count; i++) {
		for (unsigned j = 0; j < CHAOS_MACHINES_MAX; j++) {
			state.machines[i][j].group = sim->groups[i];
			state.machines[i][j].index = j;
		}
		note_roles(sim->groups[i]);
	}
	chaos_next(CHAOS_GROUPS, 0,
		   dice_between(&chaos->dice, sim->now_us, (sim->now_us + chaos->end_us) / 2),
		   on_fate, NULL);
}

void chaos_failovers_end(void)
{
	const struct sim_place_use *first = &sim->places[0];

	chaos_operator_end();

	for (unsigned i = 0; i < sim->group_count; i++) {
		struct sim_group *group = sim->groups[i];

		for (unsigned j = 0; j < group->machines; j++) {
			sim_group_start(group, j);
		}
		/* A plain URL needs its server back. */
		if (first->url == NULL && group->views[0].host != first->host) {
			sim_group_fail_over(group, 0, first->host);
		}
		sim_group_settle(group);
	}
	for (struct sim_conn *conn = sim->conns; conn != NULL; conn = conn->next) {
		if (sim_conn_cut_off_us(conn) > sim->now_us) {
			sim_conn_server_gone(conn, true);
		}
	}
	for (struct sim_client *client = sim->clients; client != NULL; client = client->next) {
		memset(client->cut_off_us, 0, sizeof client->cut_off_us);
	}
}
