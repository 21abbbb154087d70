/* chaos_lists.c - an administrator changes the nodes while everything goes on: each client goes
 * from "old" to "old and new" to "new", at a moment of its own, as it runs or by a new start.
 *
 * The first client takes the last step when none is at "old" any more, and the longest lease that
 * one of them can have had there is over: also if it was killed, or sleeps. */
#include <string.h>

#include "chaos.h"
#include "core/validity.h"
#include "redis/wire.h"

/* The old nodes may have granted fencing tokens so much above those that the new ones grant; and
 * clocks differ by less than a second. That is longer than a schedule lasts, so with fencing tokens
 * the last step is taken only if the lists share a majority; docs/model has the others. */
#define FENCES_US (2 * RLK_FENCE_DELTA_US + 1000000)

enum step { OLD, BOTH, NEW, STEPS };

static struct {
	struct rlk_lists lists[STEPS];
	unsigned step[CHAOS_CLIENTS_MAX]; /* As it is in the settings of each client. */
	uint32_t acts;			  /* Ordinal. */
} change;

unsigned chaos_lists_draw(struct sim_dice *dice)
{
	static const unsigned sizes[] = {3, 5, 3, 3, 1, 2, 4};
	unsigned old = sizes[dice_between(dice, 0, 6)], new = sizes[dice_between(dice, 0, 6)];
	unsigned least = old < new ? old : new, shared;
	uint32_t first, second;

	shared = dice_chance(dice, 50) ? (unsigned)dice_between(dice, 0, least) : 0;
	shared = old + new - shared > SIM_NODES_MAX ? old + new - SIM_NODES_MAX : shared;
	first = (UINT32_C(1) << old) - 1;
	second = ((UINT32_C(1) << new) - 1) << (old - shared);
	memset(&change, 0, sizeof change);
	change.lists[OLD] = sim_lists(first, 0);
	change.lists[BOTH] = sim_lists(first, second);
	change.lists[NEW] = sim_lists(second, 0);
	return old + new - shared;
}

struct sim_client *chaos_lists_client(unsigned index)
{
	struct sim_client *client;

	sim->lists = change.lists[change.step[index]];
	client = sim_client_new();
	client->first_step = change.step[index];
	return client;
}

bool chaos_lists_can_do_without(uint32_t nodes)
{
	return rlk_lists_agree(&change.lists[BOTH], ~nodes);
}

/* Since when may clients be at "new"? RLK_NEVER: not yet known. */
static uint64_t old_is_over_us(void)
{
	return rlk_lists_fit(&change.lists[OLD], &change.lists[NEW])
		       ? 0 /* These have a majority in common. */
		       : rlk_later(sim_leases_over_us(OLD), chaos->fenced ? FENCES_US : 0);
}

static void take_step(unsigned index, struct sim_dice *dice)
{
	struct sim_client *client = chaos->clients[index];
	/* Some try to leave one out. They are refused, unless that does no harm. */
	bool leaves_out = dice_chance(dice, 10);
	unsigned next = change.step[index] + (leaves_out ? 2 : 1);

	if (next >= STEPS || client->paused || client->closing ||
	    (!leaves_out && next == NEW && sim->now_us < old_is_over_us())) {
		return;
	}
	if (!leaves_out && chaos->closes && dice_chance(dice, 40)) {
		change.step[index] = next;
		chaos_close_client(index, dice);
	} else if (sim_move(client, change.lists[next].nodes[0], change.lists[next].nodes[1])) {
		change.step[index] = next;
	}
}

/* As soon as it may be, since that is when most can go wrong. */
static uint64_t next_us(struct sim_dice *dice)
{
	uint64_t over_us = old_is_over_us();

	if (over_us > sim->now_us && over_us != RLK_NEVER && dice_chance(dice, 60)) {
		return over_us;
	}
	return sim->now_us + dice_between(dice, 0, chaos->pace_us / 4);
}

static void on_step(void *data)
{
	struct sim_dice dice;

	(void)data;
	if (chaos->over) {
		return;
	}
	if (chaos_decide(CHAOS_LISTS, change.acts, &dice)) {
		take_step((unsigned)dice_between(&dice, 0, chaos->client_count - 1), &dice);
	}
	change.acts++;
	chaos_next(CHAOS_LISTS, change.acts, next_us(&dice), on_step, NULL);
}

void chaos_lists_start(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_LISTS);
	uint32_t old = rlk_lists_nodes(&change.lists[OLD]);
	unsigned i;

	/* New nodes may be servers that were never used. */
	for (i = 0; i < sim->node_count && dice_chance(&dice, 70); i++) {
		if ((old >> i & 1) == 0) {
			memset(&sim->servers[i].data, 0, sizeof sim->servers[i].data);
		}
	}
	chaos->end_us = sim->now_us + dice_between(&dice, 2 * chaos->pace_us, 8 * chaos->pace_us);
	chaos_next(CHAOS_LISTS, 0, next_us(&dice), on_step, NULL);
}
