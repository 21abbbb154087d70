/* chaos_other_data.c - an application keeps data under the names of helper keys, on one node or on
 * all, for a part of the schedule. server_other_data.c judges what becomes of it. */
#include "chaos.h"

#define SCHEDULES_PERCENT 20

static uint32_t acts; /* Ordinal. */

static void plant(struct sim_dice *dice)
{
	const struct chaos_slot *slot = &chaos->slots[dice_between(dice, 0, chaos->slot_count - 1)];
	unsigned helpers = (unsigned)dice_between(dice, 1, SIM_HELPERS);
	uint64_t nodes = dice_chance(dice, 50) ? UINT64_MAX : dice_roll(dice);
	uint64_t until_us = dice_chance(dice, 50) ? chaos->end_us
						  : dice_between(dice, sim->now_us, chaos->end_us);

	for (unsigned i = 0; i < sim->node_count; i++) {
		if ((nodes >> i & 1) != 0) {
			sim_plant_data(i, slot->resources[0], helpers, until_us);
		}
	}
}

static void on_act(void *data)
{
	struct sim_dice dice;

	(void)data;
	if (sim->now_us >= chaos->end_us) {
		return;
	}
	if (chaos_decide(CHAOS_OTHER_DATA, acts, &dice)) {
		plant(&dice);
	}
	acts++;
	chaos_next(CHAOS_OTHER_DATA, acts, sim->now_us + dice_between(&dice, 1, 2 * chaos->pace_us),
		   on_act, NULL);
}

void chaos_other_data_start(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_OTHER_DATA);

	acts = 0;
	/* The servers of a group are not numbered like the nodes. */
	if (!chaos->groups && dice_chance(&dice, SCHEDULES_PERCENT)) {
		chaos_next(CHAOS_OTHER_DATA, 0, sim->now_us + 1, on_act, NULL);
	}
}
