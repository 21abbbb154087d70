/* chaos_rival.c - what follows the replacement of a server in some schedules. Independent faults
 * hardly ever line up like this:
 *
 *   1. The holder of a lease cannot reach the new server, so it does not expose the replacement.
 *   2. A rival gets an early vote there, and its round lasts until about the end of the guard.
 *   3. The server loses its data again, and the holder comes back to renew its lease. */
#include "chaos.h"
#include "core/validity.h"

/* Of the schedules that allow it. */
#define STAGED_PERCENT 5

/* There is one at a time. */
static struct rivalry {
	unsigned node;
	struct chaos_slot *holder, *rival;
	uint64_t trip_us; /* The longest round trip. */
	struct sim_dice dice;
} rivalry;

static bool can_act(struct chaos_slot *slot)
{
	return !chaos->over && !slot->lock->client->paused && chaos_has_token(slot);
}

static void on_return(void *data)
{
	(void)data;
	chaos->has_rival = false;
	if (can_act(rivalry.holder)) {
		sim_extend(rivalry.holder->lock);
	}
}

static void on_second_loss(void *data)
{
	(void)data;
	if (chaos->over || !sim->servers[rivalry.node].up) {
		return;
	}
	if (dice_chance(&rivalry.dice, 30)) {
		chaos_replace(rivalry.node, &rivalry.dice);
	} else {
		sim_stop(rivalry.node, SIM_FORGETS_ALL, true);
		sim_start(rivalry.node);
	}
}

static void on_attempt(void *data)
{
	struct sim_client *client = rivalry.rival->lock->client;
	uint64_t until_us =
		sim_clock_when(&client->clock, client->nodes[rivalry.node].guard_until_us);
	uint64_t for_us = rlk_until(until_us, sim->now_us);
	unsigned slow = (unsigned)dice_between(&rivalry.dice, 0, sim->node_count - 1);

	(void)data;
	if (can_act(rivalry.rival)) {
		sim_silence(client, dice_chance(&rivalry.dice, 50) ? rivalry.node : slow,
			    SIM_TO_CLIENT,
			    for_us + dice_between(&rivalry.dice, 0, rivalry.trip_us));
		sim_acquire(rivalry.rival->lock, 0);
	}
}

/* A client asks for early votes while it is reconnecting to the nodes that have ordinary ones. */
static void on_disconnect(void *data)
{
	struct sim_client *client = rivalry.rival->lock->client;
	unsigned i;

	(void)data;
	if (!can_act(rivalry.rival)) {
		return;
	}
	sim_cancel(rivalry.rival->lock);
	for (i = 0; i < sim->node_count; i++) {
		if (i != rivalry.node && sim_key(i, rivalry.rival->resources[0]) != NULL) {
			sim_break(client, i);
			sim_silence(
				client, i, SIM_TO_SERVER,
				dice_between(&rivalry.dice, chaos->pace_us / 4, chaos->pace_us));
		}
	}
}

static bool find_parties(void)
{
	unsigned i;

	for (i = 0; i < chaos->slot_count * chaos->slot_count; i++) {
		rivalry.holder = &chaos->slots[i / chaos->slot_count];
		rivalry.rival = &chaos->slots[i % chaos->slot_count];
		if (sim_held(rivalry.holder->lock) &&
		    rivalry.holder->client != rivalry.rival->client &&
		    rivalry.holder->lock->about[0] == rivalry.rival->lock->about[0]) {
			return true;
		}
	}
	return false;
}

void chaos_rival_start(unsigned node, struct sim_dice *dice)
{
	uint64_t trip_us = 4 * sim->latency_us + 2 * sim->jitter_us, left_us, in_us;
	unsigned i;

	if (chaos->has_rival || !find_parties()) {
		return;
	}
	chaos->has_rival = true;
	rivalry.node = node;
	rivalry.trip_us = trip_us;
	rivalry.dice = dice_for(dice_roll(dice), 0);
	left_us = rlk_until(rivalry.holder->lock->leases[0].until_us, sim->now_us);
	in_us = dice_between(dice, left_us / 2, left_us);
	for (i = 0; i < chaos->client_count; i++) {
		if (i != rivalry.rival->client) {
			sim_cut(chaos->clients[i], node, in_us + 2 * trip_us);
		}
	}
	sim_at(sim->now_us + in_us, on_disconnect, NULL);
	sim_at(sim->now_us + in_us + trip_us, on_attempt, NULL);
	sim_at(sim->now_us + in_us + 2 * trip_us, on_second_loss, NULL);
	sim_at(sim->now_us + in_us + 4 * trip_us, on_return, NULL);
}

/* ---- Schedules that are staged for it -------------------------------------------------------- */

void chaos_rival_draw(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_RIVAL);

	chaos->stages_rival = !chaos->groups && !chaos->defaults && !chaos->switches &&
			      !chaos->durable && !chaos->may_change && !chaos->foreign &&
			      sim->node_count >= 3 && dice_chance(&dice, STAGED_PERCENT);
	if (chaos->stages_rival) {
		sim->config.max_ttl_ms = chaos->ttl_ms;
		sim->config.node_timeout_ms = sim->config.connect_timeout_ms = chaos->ttl_ms;
		chaos->quiet_until_us = sim->now_us + dice_between(&dice, 0, 3 * chaos->pace_us);
	}
}

/* Replace a node as soon as the first client holds a lease that another one wants. */
static void on_watch(void *data)
{
	struct sim_dice dice;

	if (chaos->over || chaos->has_rival) {
		return;
	}
	if (!find_parties() || rivalry.holder->client != 0) {
		sim_at(sim->now_us + chaos->pace_us / 16, on_watch, data);
	} else if (chaos_decide(CHAOS_RIVAL, 0, &dice)) {
		if (can_act(rivalry.rival)) {
			sim_cancel(rivalry.rival->lock);
		}
		chaos_replace((unsigned)__builtin_ctz(chaos->replaceable), &dice);
	}
}

/* The first client reaches only a bare majority, so the rival can get the other nodes. */
void chaos_rival_stage(void)
{
	unsigned i, spare = sim->node_count - rlk_quorum(sim->node_count);

	if (!chaos->stages_rival || chaos->replaceable == 0) {
		return;
	}
	chaos->end_us = sim->now_us + 2 * chaos->pace_us;
	for (i = 0; i < sim->node_count && spare > 0; i++) {
		if ((chaos->replaceable >> i & 1) == 0) {
			sim_cut(chaos->clients[0], i, chaos->end_us - sim->now_us);
			spare--;
		}
	}
	sim_acquire(chaos->slots[0].lock, chaos->ttl_ms);
	on_watch(NULL);
}
