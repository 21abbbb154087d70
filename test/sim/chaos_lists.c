/* chaos_lists.c - an administrator changes the nodes while everything goes on: each client goes
 * from "old" to "old and new" to "new", at a moment of its own, as it runs or by a new start.
 *
 * The administrator also takes steps back, and repeats them. The last step follows the manual: the
 * check of "redlock status" names no client, and then the longest lease that a client can have had
 * at "old" expires, also if it was killed. */
#include <string.h>

#include "chaos.h"
#include "core/validity.h"
#include "redis/wire.h"

enum step { OLD, BOTH, NEW, STEPS };

static struct {
	struct rlk_lists lists[STEPS];
	unsigned step[CHAOS_CLIENTS_MAX];   /* As it is in the settings of each client. */
	uint32_t taken_back;		    /* Clients that were sent back to "old". */
	uint64_t clean_us;		    /* The check has named no client since; or RLK_NEVER. */
	uint64_t old_us[CHAOS_CLIENTS_MAX]; /* When each client may last have been at "old". */
	bool last_step_begun;		    /* There is no way back to "old" any more. */
	unsigned back_percent;		    /* Of steps, unless a change is pending. */
	uint32_t acts;			    /* Ordinal. */
} change;

void chaos_lists_set(uint32_t old, uint32_t new, struct sim_dice *dice)
{
	memset(&change, 0, sizeof change);
	change.lists[OLD] = sim_lists(old, 0);
	change.lists[BOTH] = sim_lists(old, new);
	change.lists[NEW] = sim_lists(new, 0);
	memset(change.old_us, 0xff, sizeof change.old_us);
	change.clean_us = RLK_NEVER;
	change.back_percent = dice_chance(dice, 30) ? 20 : 0;
}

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
	chaos_lists_set(first, second, dice);
	return old + new - shared;
}

struct sim_client *chaos_lists_client(unsigned index)
{
	sim->lists = change.lists[change.step[index]];
	return sim_client_new();
}

uint32_t chaos_lists_peers(unsigned node)
{
	uint32_t old = change.lists[OLD].nodes[0], new = change.lists[NEW].nodes[0];

	return ((old >> node & 1) != 0 ? old : ~old) & ((new >> node & 1) != 0 ? new : ~new);
}

bool chaos_lists_can_do_without(uint32_t nodes)
{
	return rlk_lists_agree(&change.lists[BOTH], ~nodes);
}

uint32_t chaos_lists_irreplaceable(void)
{
	uint32_t old = change.lists[OLD].nodes[0], new = change.lists[NEW].nodes[0];

	if (old == new || !rlk_sets_meet(old, new)) {
		return 0;
	}
	return rlk_count(old) == 2 || rlk_count(new) == 2 ? old & new : 0;
}

static bool check_names_a_client(void)
{
	const struct sim_client *client;
	struct rlk_lists lists;

	for (client = sim->clients; client != NULL; client = client->next) {
		lists = sim_servers_of(client, &client->core.given);
		if (!client->stopped && !client->killed &&
		    sim_status_names(&change.lists[BOTH], &lists)) {
			return true;
		}
	}
	return false;
}

/* The administrator does not know which clients were forgotten, only which were sent back. */
static void check(void)
{
	for (unsigned i = 0; i < chaos->client_count; i++) {
		if (change.step[i] == OLD || chaos->clients[i]->moves) {
			change.old_us[i] = RLK_NEVER;
		} else if (change.old_us[i] == RLK_NEVER) {
			change.old_us[i] = sim->now_us;
		}
	}
	if (change.clean_us == RLK_NEVER && change.taken_back == 0 && !check_names_a_client()) {
		change.clean_us = sim->now_us;
	}
}

/* The old nodes may have granted fencing tokens so much above those that the new ones grant. */
static uint64_t fences_us(void)
{
	return chaos->fenced ? 2 * RLK_FENCE_DELTA_US + rlk_us(chaos_spread_ms()) : 0;
}

/* Since when may clients be at "new"? RLK_NEVER: not yet known. */
static uint64_t old_is_over_us(void)
{
	if (!sim_assumes(SIM_CLIENTS_AGREE)) {
		return 0;
	}
	return rlk_lists_fit(&change.lists[OLD], &change.lists[NEW])
		       ? 0 /* These have a majority in common. */
		       : rlk_later(sim_leases_over_us(change.clean_us), fences_us());
}

/* A client that keeps running waits for its own leases by itself, so the last one needs no pause.
 */
static bool may_hurry(unsigned index)
{
	bool may = !chaos->closes && !chaos->fenced && (chaos->trouble >> CHAOS_KILL & 1) == 0;

	for (unsigned i = 0; i < chaos->client_count; i++) {
		may &= i == index || sim->now_us >= sim_leases_over_us(change.old_us[i]);
	}
	return may;
}

/* The client gets the lists of that step: as it runs, or by a new start. */
static void give(unsigned index, unsigned step, bool may_restart, struct sim_dice *dice)
{
	const struct rlk_lists *lists = &change.lists[step];

	if (may_restart && chaos->closes && dice_chance(dice, 40)) {
		change.step[index] = step;
		chaos_close_client(index, dice);
	} else if (sim_move(chaos->clients[index], lists->nodes[0], lists->nodes[1])) {
		change.step[index] = step;
	} else {
		return;
	}
	change.last_step_begun |= step == NEW;
	change.taken_back &= ~(UINT32_C(1) << index);
	if (step == OLD) {
		change.taken_back |= UINT32_C(1) << index;
		change.clean_us = RLK_NEVER;
	}
}

static void take_step(unsigned index, struct sim_dice *dice)
{
	const struct sim_client *client = chaos->clients[index];
	unsigned step = change.step[index], roll = (unsigned)dice_between(dice, 0, 99);

	if (client->paused || client->closing) {
		return;
	}
	if (roll < 10) {
		/* Leaving out a step is refused, unless it does no harm. */
		if (step == OLD && !client->moves) {
			give(index, NEW, false, dice);
		}
	} else if (roll < 15) {
		if (step != OLD) {
			give(index, step, false, dice);
		}
	} else if (roll < 15 + (client->moves ? 40 : change.back_percent)) {
		if (step == NEW || (step == BOTH && !change.last_step_begun)) {
			give(index, step - 1, true, dice);
		}
	} else if (step == OLD ||
		   (step == BOTH && (sim->now_us >= old_is_over_us() || may_hurry(index)))) {
		give(index, step + 1, true, dice);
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
	check();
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
	/* Leave time for the last step. Law of polling: only slow schedules include the wait for
	 * fencing tokens.
	 */
	if (!chaos->patient && !chaos->groups) {
		chaos->end_us += rlk_us(sim->config.max_ttl_ms - chaos->ttl_ms) +
				 (chaos->defaults ? fences_us() : 0);
	}
	chaos_next(CHAOS_LISTS, 0, next_us(&dice), on_step, NULL);
}
