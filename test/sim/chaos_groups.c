/* chaos_groups.c - the cast of a schedule whose nodes are groups, or include one. */
#include <string.h>

#include "chaos.h"

enum shape {
	ONE_VOTER,
	THREE_VOTERS,
	BESIDE_TWO_SERVERS,
	TWO_GROUPS_AND_A_SERVER,
	LISTED_TWICE_BESIDE_A_SERVER,
	ONE_TO_THREE_VOTERS,
	ONE_TO_THREE_BY_OTHER_HOSTS, /* The URLs do not show that they share a voter. */
	PLAIN_TO_GROUP
};

/* A Cluster on three machines may be a single shard. */
static struct sim_group *draw_group(enum sim_group_kind kind, unsigned slots, struct sim_dice *dice)
{
	return sim_group_new(kind, PICK(dice, 3, 3, 3, 3, 4, 5), slots);
}

static void draw_url(struct sim_group *group, unsigned place, unsigned voters,
		     struct sim_dice *dice)
{
	struct sim_url *url = sim_url_new(group, place, voters);

	url->by_name = dice_chance(dice, 30);
	if (group->kind == SIM_CLUSTER || dice_chance(dice, 30)) {
		url->count = (unsigned)dice_between(dice, 1, SIM_HOSTS);
	}
	if (url->by_name && dice_chance(dice, 30)) {
		url->machines[1] = 0; /* Two names of one witness. */
	}
}

static void draw_voter(unsigned place, struct sim_dice *dice)
{
	enum sim_group_kind kind = dice_chance(dice, 50) ? SIM_SENTINEL : SIM_CLUSTER;

	draw_url(draw_group(kind, 1, dice), place, 1, dice);
}

void chaos_groups_new(uint64_t seed)
{
	static const unsigned places[] = {1, 3, 3, 3, 3, 3, 4, 2};
	struct sim_dice dice = dice_for(seed, CHAOS_GROUPS);
	enum shape shape = dice_chance(&dice, 30)
				   ? ONE_VOTER
				   : (enum shape)dice_between(&dice, 0, PLAIN_TO_GROUP);

	chaos_new_world(places[shape], seed);
	switch (shape) {
	case TWO_GROUPS_AND_A_SERVER:
		draw_voter(1, &dice);
		/* fall through */
	case ONE_VOTER:
	case BESIDE_TWO_SERVERS:
		draw_voter(0, &dice);
		break;
	case LISTED_TWICE_BESIDE_A_SERVER:
		draw_voter(0, &dice);
		draw_url(sim->groups[0], 1, 1, &dice);
		break;
	case THREE_VOTERS:
		draw_url(draw_group(SIM_CLUSTER, 3, &dice), 0, 3, &dice);
		break;
	case ONE_TO_THREE_VOTERS:
		draw_url(draw_group(SIM_CLUSTER, 3, &dice), 0, 3, &dice);
		chaos_lists_set(0x1, 0x7, &dice);
		break;
	case ONE_TO_THREE_BY_OTHER_HOSTS:
		draw_url(draw_group(SIM_CLUSTER, 3, &dice), 0, 1, &dice);
		draw_url(sim->groups[0], 1, 3, &dice);
		chaos_lists_set(0x1, 0xe, &dice);
		break;
	case PLAIN_TO_GROUP:
		draw_url(draw_group(SIM_SENTINEL, 1, &dice), 1, 1, &dice);
		sim->places[0].group = sim->groups[0];
		chaos_lists_set(0x1, 0x2, &dice);
		break;
	}
	chaos->moves = shape >= ONE_TO_THREE_VOTERS;
}

/* Fencing tokens rely on a new master's clock not being behind that of the old one. */
static void draw_servers(struct sim_group *group, struct sim_dice *dice)
{
	bool syncs = dice_chance(dice, 20);
	struct sim_clock clock = {0};

	for (unsigned host = 0; host < SIM_HOSTS; host++) {
		if (host == 0 || !chaos->fenced || !sim_assumes(SIM_STEADY_CLOCKS)) {
			clock.base_us = SIM_WALL_US + dice_between(dice, 0, 500000);
			clock.ppm = chaos_rate_ppm(dice);
		}
		for (unsigned slot = 0; slot < group->slots; slot++) {
			struct sim_server *server = sim_group_server(group, slot, host);

			server->clock = clock;
			server->is_local = true;
			server->evicts = !syncs && (chaos->trouble >> CHAOS_ERASE & 1) != 0;
			if (syncs) {
				sim_sync_writes(server->index);
			}
		}
	}
}

static void on_admit(void *data)
{
	struct sim_group *group = data;

	for (unsigned slot = 0; slot < group->slots; slot++) {
		sim_group_admit(group, slot);
	}
}

/* SIM_VISIBLE_LOSS: the administrator is right that there are no leases, since no guard can be over
 * yet. */
static void make_new(struct sim_group *group, struct sim_dice *dice)
{
	for (unsigned slot = 0; slot < group->slots; slot++) {
		for (unsigned host = 0; host < SIM_HOSTS; host++) {
			sim_never_used(sim_group_server(group, slot, host)->index);
		}
	}
	sim_at(sim->now_us + dice_between(dice, 0, chaos->pace_us / 2), on_admit, group);
}

void chaos_groups_draw_servers(void)
{
	for (unsigned i = 0; i < sim->group_count; i++) {
		draw_servers(sim->groups[i], &chaos->dice);
		if (!chaos->moves && dice_chance(&chaos->dice, 8)) {
			make_new(sim->groups[i], &chaos->dice);
		}
	}
}
