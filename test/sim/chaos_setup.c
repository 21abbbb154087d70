/* chaos_setup.c - the clients and nodes of a schedule, and their conditions. */
#include <stdio.h>
#include <string.h>

#include "chaos.h"

#define DEFAULT_TTL_MS 10000

/* Is the schedule to be this odd? Asked once for each. */
static bool is_odd(enum chaos_oddity oddity)
{
	struct sim_dice dice;
	return chaos_decide(CHAOS_CAST, oddity, &dice);
}

/* Any rate that the drift allowance covers; often the worst. Where clocks are set, that has the
 * other half of the allowance. */
int64_t chaos_rate_ppm(struct sim_dice *dice)
{
	uint64_t drift_ppm = sim->config.drift_ppm;
	/* The fastest is that much faster than the slowest, not than the world. */
	uint64_t half =
		drift_ppm * 1000000 / (2000000 + drift_ppm) / (chaos->may_set_clocks ? 2 : 1);

	half *= sim_assumes(SIM_STEADY_CLOCKS) ? 1 : 4;
	switch (dice_between(dice, 0, 2)) {
	case 0:
		return (int64_t)half;
	case 1:
		return -(int64_t)half;
	default:
		return (int64_t)dice_between(dice, 0, 2 * half) - (int64_t)half;
	}
}

/* With groups, leases are about as long as the 3 s of trust. The pauses grow with them. */
static void slow_down(struct rlk_config *config)
{
	config->connect_timeout_ms *= 10;
	config->retry_min_ms *= 20;
	config->retry_max_ms = 300 + 7 * config->retry_max_ms;
	config->reconnect_min_ms *= 20;
	config->reconnect_max_ms = 500 + 10 * config->reconnect_max_ms;
}

static void draw_options(uint32_t pace_ms)
{
	struct sim_dice *dice = &chaos->dice;

	sim->config = (struct rlk_config){
		.max_ttl_ms = chaos->ttl_ms * (chaos->patient ? 1 : PICK(dice, 1, 1, 1, 2, 6)),
		.drift_ppm = PICK(dice, 10000, 10000, 50000, 100000),
		.node_timeout_ms = PICK(dice, 5, pace_ms / 20 + 1, pace_ms / 4, pace_ms),
		.connect_timeout_ms = PICK(dice, 10, 50, 200),
		.min_validity_percent = PICK(dice, 0, 0, 20, 50),
		.retry_min_ms = PICK(dice, 1, 5),
		.retry_max_ms = PICK(dice, 5, 20, 100),
		.reconnect_min_ms = PICK(dice, 1, 10),
		.reconnect_max_ms = PICK(dice, 10, 100),
		.max_in_flight = PICK(dice, 3, 20, 65536, 65536),
		.pace = PICK(dice, 1, 4, RLK_PACE_MOST, RLK_PACE_MOST),
		.hand_max = PICK(dice, 0, 2, 16),
		.in_pauses = dice_chance(dice, 15),
		.guard = !chaos->durable || dice_chance(dice, 50),
		.durable = chaos->durable,
		.may_change = chaos->may_change,
	};
	if (chaos->groups) {
		slow_down(&sim->config);
	}
}

static void draw_times(void)
{
	struct sim_dice *dice = &chaos->dice;
	uint32_t pace_ms = chaos->defaults
				   ? DEFAULT_TTL_MS
				   : PICK(dice, 50, 100, 200, 400) * (chaos->groups ? 20 : 1);

	chaos->pace_us = 1000 * (uint64_t)pace_ms;
	chaos->ttl_ms = chaos->patient ? 60000 : pace_ms;
	if (!chaos->defaults) { /* A new world has those. */
		draw_options(pace_ms);
	}
	sim->latency_us = PICK(dice, 50, 200, 1000);
	sim->jitter_us = PICK(dice, 0, 200, 3000) * is_odd(CHAOS_JITTER);
	sim->lazy_us = PICK(dice, 0, 0, 100, 1000) * is_odd(CHAOS_LAZY);
	sim->stray_percent = PICK(dice, 0, 50, 90, 100);
	sim->stray_min_us = 0;
	sim->stray_max_us =
		PICK(dice, 1000, pace_ms * 200, pace_ms * 1000, pace_ms * 3000, pace_ms * 8000);
	sim->stray_pounces = PICK(dice, 0, 0, 30, 80);
}

static void draw_nodes(void)
{
	struct sim_dice *dice = &chaos->dice;
	bool rates = is_odd(CHAOS_NODE_RATES);
	bool clocks = is_odd(CHAOS_NODE_CLOCKS);
	unsigned i, mute = dice_chance(dice, 20) ? 30 : 0;

	for (i = 0; i < sim->node_count; i++) {
		struct sim_server *server = &sim->servers[i];
		server->clock.ppm = chaos_rate_ppm(dice) * rates;
		/* After a node forgot its fencing tokens, they begin delta ahead of its clock;
		 * a node whose clock is behind refuses them for as long as that. */
		server->clock.base_us += dice_between(dice, 0, 500000) * clocks;
		if (chaos->durable || dice_chance(dice, 20)) {
			sim_sync_writes(i);
		} else {
			server->evicts =
				(chaos->trouble >> CHAOS_ERASE & 1) != 0 && dice_chance(dice, 70);
		}
		server->mute = dice_chance(dice, mute);
		server->no_line = dice_chance(dice, mute);
	}
	/* One clock is more than a minute ahead: fencing tokens have a narrower window then. If
	 * that node restarts, locks poll for as long, which in short pauses only repeats the same
	 * events (Law of polling).
	 */
	if (clocks && chaos->fenced && sim->config.retry_max_ms >= 100 && dice_chance(dice, 20)) {
		sim->servers[sim->node_count - 1].clock.base_us +=
			dice_between(dice, 60000000, 80000000);
	}
}

/* A client's wall clock may show anything: it only proposes fencing tokens. */
uint64_t chaos_wall_us(struct sim_dice *dice)
{
	const uint64_t hour_us = UINT64_C(3600000000);

	switch (dice_between(dice, 0, 7)) {
	case 0:
		return dice_between(dice, 0, 1000);
	case 1:
		return SIM_WALL_US - dice_between(dice, 0, 1000 * hour_us);
	case 2:
		return SIM_WALL_US + dice_between(dice, 0, 1000000 * hour_us);
	case 3:
		return SIM_WALL_US + dice_between(dice, 0, 120000000);
	default:
		return SIM_WALL_US + dice_between(dice, 0, 50000000) - 15000000;
	}
}

static void draw_client(unsigned index, struct sim_dice *dice)
{
	struct sim_client *client = chaos->moves ? chaos_lists_client(index) : sim_client_new();
	unsigned i;

	client->clock.ppm = chaos_rate_ppm(dice) * chaos->client_rates;
	client->clock.base_us += dice_between(dice, 0, 1000000000) * chaos->client_clocks;
	if (chaos->client_clocks) {
		client->wall.base_us = chaos_wall_us(dice);
	}
	for (i = 0; i < sim->node_count && chaos->uneven; i++) {
		client->to_us[i] = dice_between(dice, sim->latency_us / 2, sim->latency_us * 2);
		client->from_us[i] = dice_between(dice, sim->latency_us / 2, sim->latency_us * 2);
	}
	chaos->clients[index] = client;
	sim_client_start(client);
}

static void draw_token(struct chaos_slot *slot, struct sim_dice *dice)
{
	slot->config.token = slot->token;
	slot->config.token_len = (uint8_t)snprintf(slot->token, sizeof slot->token, "%08x",
						   (unsigned)dice_roll(dice));
}

/* Law of the API: no readers where there are several resources. */
static void draw_config(struct chaos_slot *slot, bool fences, bool own_tokens)
{
	struct sim_dice *dice = &chaos->dice;
	uint32_t ttl_ms = chaos->ttl_ms;
	bool one = slot->resource_count == 1;

	slot->config = (struct rlk_lock_config){
		.ttl_ms = PICK(dice, ttl_ms, ttl_ms, ttl_ms, ttl_ms, ttl_ms - ttl_ms / 4,
			       ttl_ms - ttl_ms / 4, sim->config.max_ttl_ms),
		.auto_renew = dice_chance(dice, 50),
		.fence = fences && dice_chance(dice, 80),
		.max_hold_ms = dice_chance(dice, 20) ? dice_between(dice, 20, 4 * ttl_ms) : 0,
	};
	slot->config.scope = (uint8_t)((sim->seed + slot->index) % (REDLOCK_SCOPE_KEEPS + 1));
	slot->config.at_risk_ms = slot->config.ttl_ms / 3;
	slot->config.shared = chaos->shared && one && !slot->config.fence && dice_chance(dice, 50);
	if (own_tokens && dice_chance(dice, 60)) {
		draw_token(slot, dice);
	}
}

void chaos_replace_lock(struct chaos_slot *slot)
{
	void (*on_tell)(struct sim_lock *, enum rlk_event, int) =
		slot->lock == NULL ? NULL : slot->lock->on_tell;

	do { /* Its own token stays with the slot: that is one user going on. */
		slot->lock = sim_lock_new_all(chaos->clients[slot->client], slot->resources,
					      slot->resource_count, &slot->config);
	} while (slot->lock == NULL);
	slot->lock->data = slot;
	slot->lock->on_tell = on_tell;
}

void chaos_replace_client(unsigned client, bool same_tokens, struct sim_dice *dice)
{
	const struct sim_client *former = chaos->clients[client];
	unsigned i;

	draw_client(client, dice);
	for (i = 0; i < chaos->slot_count; i++) {
		if (chaos->slots[i].client != client) {
			continue;
		}
		if (chaos->slots[i].config.token_len > 0 &&
		    !(same_tokens && chaos_has_token(&chaos->slots[i]))) {
			draw_token(&chaos->slots[i], dice); /* It is another party. */
			chaos->slots[i].former = NULL;
		} else if (chaos->slots[i].config.token_len > 0) {
			chaos->slots[i].former = former;
		}
		chaos_replace_lock(&chaos->slots[i]);
	}
}

/* One of the first @most of them, or several of them all: two or three, in order. */
static void draw_resources(struct chaos_slot *slot, unsigned most)
{
	static const char *const resources[] = {"bills", "orders", "stock"};
	struct sim_dice *dice = &chaos->dice;
	unsigned i, out;

	if (!chaos->several || dice_chance(dice, 50)) {
		slot->resource_count = 1;
		slot->resources[0] = resources[dice_between(dice, 0, most - 1)];
		return;
	}
	out = (unsigned)dice_between(dice, 0, 5);
	for (i = 0; i < 3; i++) {
		if (i != out) {
			slot->resources[slot->resource_count++] = resources[i];
		}
	}
}

static void draw_slot(unsigned client, unsigned resources, bool fences, bool own_tokens)
{
	struct chaos_slot *slot = &chaos->slots[chaos->slot_count];

	slot->index = chaos->slot_count++;
	slot->client = client;
	draw_resources(slot, resources);
	slot->habit = dice_chance(&chaos->dice, 60)   ? CHAOS_ANYTHING
		      : dice_chance(&chaos->dice, 50) ? CHAOS_TAKES
						      : CHAOS_RENEWS;
	draw_config(slot, fences, own_tokens);
	chaos_replace_lock(slot);
}

static void draw_slots(void)
{
	struct sim_dice *dice = &chaos->dice;
	unsigned most = chaos->several ? 3 : dice_chance(dice, 80) ? 1 : 2, i, j, locks;
	/* Law of the API: see redlock_lock_new(). Law of leftovers: such keys are left on purpose.
	 */
	bool own_tokens = !chaos->patient && dice_chance(dice, 35);

	for (i = 0; i < chaos->client_count; i++) {
		locks = dice_chance(dice, 60) ? 1
					      : (unsigned)dice_between(dice, 1, CHAOS_LOCKS_MAX);
		for (j = 0; j < locks; j++) {
			draw_slot(i, most, chaos->fenced, own_tokens);
		}
	}
}

/* Short and dense, since trouble needs company rather than time; a few are long. */
static uint64_t length_us(void)
{
	struct sim_dice *dice = &chaos->dice;
	uint64_t pace_us = chaos->pace_us;

	if (chaos->groups) {
		return dice_between(dice, 4000000 + pace_us, 9000000 + 3 * pace_us);
	}
	return dice_chance(dice, 2) ? dice_between(dice, 8 * pace_us, 24 * pace_us)
				    : dice_between(dice, pace_us / 2, 3 * pace_us);
}

/* Trouble that would break what the promises rest on, in this schedule.
 *
 * A quorum of 5 shares one node with another quorum: if a single node broke its
 * word (a clock set forward by a TTL, data lost unnoticed), that node could be
 * the one. So no minority may do so either, however small: what is assumed of
 * the nodes is kept by all of them, all the time. */
static void forbid(void)
{
	const unsigned losses = 1U << CHAOS_TAKE_OVER | 1U << CHAOS_REPLACE | 1U << CHAOS_WIPE |
				(chaos->durable ? 0 : 1U << CHAOS_CRASH);

	/* Clients with this option look for no loss. */
	if (chaos->durable && sim_assumes(SIM_VISIBLE_LOSS)) {
		chaos->trouble &= ~(1U << CHAOS_SYNC | 1U << CHAOS_REPLACE | 1U << CHAOS_WIPE |
				    1U << CHAOS_TAKE_OVER);
	}
	/* Law of leftovers. These schedules show that all other keys are released. */
	if (chaos->patient) {
		chaos->trouble &= ~(1U << CHAOS_KILL | 1U << CHAOS_TWIN);
	}
	/* Law of the API: a group is admitted in its own way, which chaos_groups.c does. */
	if (chaos->groups) {
		chaos->trouble &= ~(1U << CHAOS_ADMIT);
	}
	chaos->may_set_clocks = (chaos->trouble >> CHAOS_NODE_CLOCK & 1) != 0;
	/* Another library has one list, and knows neither restart guards nor groups. */
	chaos->foreign = !chaos->patient && dice_chance(&chaos->dice, 30) &&
			 (((chaos->trouble & losses) == 0 && !chaos->moves && !chaos->groups) ||
			  !sim_assumes(SIM_CLIENTS_AGREE));
	/* A client that starts after a switch cannot see it. */
	chaos->switches = (chaos->trouble >> CHAOS_REPLACE & 1) != 0 && !chaos->moves &&
			  dice_chance(&chaos->dice, 40);
	if (chaos->switches && sim_assumes(SIM_STABLE_ADDRESSES)) {
		chaos->trouble &= ~(1U << CHAOS_KILL);
		chaos->closes = false;
	}
}

/* A detour must leave each list with its servers. */
static void draw_crossed(void)
{
	unsigned first = (unsigned)dice_between(&chaos->dice, 0, sim->node_count - 1);
	uint32_t peers = chaos->moves && sim_assumes(SIM_STABLE_ADDRESSES)
				 ? chaos_lists_peers(first)
				 : UINT32_MAX;

	for (unsigned i = 0; (chaos->trouble >> CHAOS_TWIN & 1) != 0 && i < sim->node_count; i++) {
		if (sim->places[i].group == NULL &&
		    (chaos->durable || dice_chance(&chaos->dice, 70))) {
			chaos->crossed |= peers & UINT32_C(1) << i;
		}
	}
}

/* Law of the API: users without a right to scripts have plain locks only. */
static void forbid_scripts(void)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim->servers[i].no_scripts = true;
	}
}

void chaos_cast(void)
{
	struct sim_dice *dice = &chaos->dice;
	unsigned i;

	chaos->defaults = dice_chance(dice, 10);
	/* Law of leftovers: with a TTL of a minute, no node loses data and no client leaves. */
	chaos->patient = !chaos->defaults && !chaos->groups && dice_chance(dice, 22);
	chaos->durable = chaos->patient || (!chaos->defaults && dice_chance(dice, 22));
	/* A plain URL cannot call a server durable that has been a replica. */
	chaos->durable &=
		!chaos->groups || sim->places[0].url != NULL || !sim_assumes(SIM_VISIBLE_LOSS);
	chaos->closes = !chaos->patient && dice_chance(dice, 30);
	chaos->fenced = dice_chance(dice, 40);
	chaos->may_change = !chaos->defaults && !chaos->durable && dice_chance(dice, 20);
	chaos->shared = dice_chance(dice, 40);
	/* Few kinds of trouble at a time go deeper than all of them at once. */
	chaos->trouble = (unsigned)(dice_roll(dice) & dice_roll(dice));
	if (dice_chance(dice, 20)) {
		chaos->trouble = (unsigned)dice_roll(dice);
	}
	/* Addresses trade places only if detours are frequent. */
	if (dice_chance(dice, 8)) {
		chaos->trouble = 1U << CHAOS_TWIN | 1U << CHAOS_BREAK | 1U << CHAOS_CUT |
				 1U << dice_between(dice, 0, CHAOS_TROUBLE_KINDS - 1);
	}
	forbid();
	draw_crossed();
	chaos->client_rates = is_odd(CHAOS_CLIENT_RATES);
	chaos->client_clocks = is_odd(CHAOS_CLIENT_CLOCKS);
	chaos->uneven = is_odd(CHAOS_UNEVEN);
	draw_times();
	chaos_rival_draw();
	draw_nodes();
	chaos_groups_draw_servers();
	chaos->client_count = (unsigned)dice_between(dice, 2, dice_chance(dice, 60) ? 3 : 4);
	for (i = 0; i < chaos->client_count; i++) {
		draw_client(i, dice);
	}
	/* Law of the API: see redlock_lock_new_all(). */
	chaos->several = dice_chance(dice, 25);
	draw_slots();
	chaos->end_us = sim->now_us + length_us();
	chaos_draw_histories();
	if (!chaos->durable && !chaos->foreign && !chaos->groups && dice_chance(dice, 10)) {
		chaos_new_nodes();
	}
	if (!chaos->fenced && !chaos->shared && !chaos->several && dice_chance(dice, 25)) {
		forbid_scripts();
	}
}
