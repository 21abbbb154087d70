/* chaos_play.c - one schedule, from its cast to its quiet end.
 *
 * A schedule depends on its seed alone. Each decision has dice of its own, so
 * that the others stay what they are when one of them is left out. */
#include "chaos.h"

/* Of the schedules in which the nodes are changed. */
#define MOVES_PERCENT 15
/* Real clients always post notices, but with short TTLs their refreshes outnumber all other events.
 * This number shares no factor with the other divisors of the seed. */
#define NOTICES_EVERY 11

struct chaos *chaos;

static bool is_quiet(unsigned actor)
{
	return sim->now_us < chaos->quiet_until_us && actor >= CHAOS_USER &&
	       actor < CHAOS_FOREIGNER;
}

bool chaos_decide(unsigned actor, uint32_t ordinal, struct sim_dice *dice)
{
	*dice = dice_for(sim->seed ^ UINT64_C(0x5851f42d4c957f2d) * (actor + 1), ordinal);
	return (chaos->tape == NULL || tape_pass(chaos->tape, actor, ordinal, sim->now_us)) &&
	       !is_quiet(actor);
}

void chaos_next(unsigned actor, uint32_t ordinal, uint64_t at_us, sim_event_fn *run, void *data)
{
	const struct tape_mark *mark;

	if (chaos->tape != NULL && chaos->tape->playing) {
		mark = tape_find(chaos->tape, actor, ordinal);
		at_us = mark == NULL ? RLK_NEVER : mark->at_us;
	}
	sim_at(at_us, run, data);
}

void chaos_new_world(unsigned nodes, uint64_t seed)
{
	sim_new(nodes, seed);
	sim->posts_notices = seed % NOTICES_EVERY == 0;
}

void chaos_play(uint64_t seed)
{
	/* Most clusters are of three or five nodes. */
	static const unsigned nodes[] = {3, 5, 3, 5, 1, 3, 4, 5, 2, 3};
	struct sim_dice dice = dice_for(seed, CHAOS_LISTS);

	if (chaos->groups) {
		chaos_groups_new(seed);
	} else {
		chaos->moves = dice_chance(&dice, MOVES_PERCENT);
		chaos_new_world(chaos->moves ? chaos_lists_draw(&dice) : nodes[seed % 10], seed);
	}
	chaos->dice = dice_for(seed, UINT64_MAX);
	/* The judge's short cuts are judged, too. */
	sim->thorough = seed / 10 % 64 == 0;
	chaos_cast();
	chaos_users_start();
	chaos_rival_stage();
	chaos_jobs_start();
	chaos_permits_start();
	chaos_trouble_start();
	if (chaos->moves) {
		chaos_lists_start();
	}
	if (chaos->groups) {
		chaos_failovers_start();
	}
	if (chaos->foreign) {
		chaos_foreigner_start();
	}
	chaos_other_data_start();
	sim_run(chaos->end_us - sim->now_us);
	chaos_recover();
}
