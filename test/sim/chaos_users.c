/* chaos_users.c - what programs do with their locks: anything, at any time, from callbacks too. */
#include "chaos.h"

uint64_t chaos_moment_us(struct sim_dice *dice)
{
	const struct sim_lock *lock =
		chaos->slots[dice_between(dice, 0, chaos->slot_count - 1)].lock;
	const struct rlk_node *node =
		&lock->client->nodes[dice_between(dice, 0, sim->node_count - 1)];
	uint64_t near_us = chaos->pace_us / 20, at_us = 0;

	if (node->guard_until_us != 0 && dice_chance(dice, 20)) {
		at_us = sim_clock_when(&lock->client->clock, node->guard_until_us) +
			dice_between(dice, 0, near_us / 4);
		if (dice_chance(dice, 50)) { /* The guard ends during the round. */
			at_us = sim_clock_when(&lock->client->clock, node->guard_until_us) -
				dice_between(dice, 0, 3 * sim->latency_us + sim->jitter_us);
		}
	} else if (node->leaves_us != 0 && node->leaves_us != RLK_NEVER && dice_chance(dice, 30)) {
		at_us = sim_clock_when(&lock->client->clock, node->leaves_us) -
			dice_between(dice, 0, 2 * sim->latency_us);
	} else if (lock->last_until_us != 0 && dice_chance(dice, 40)) {
		at_us = sim_clock_when(&lock->client->clock, lock->last_until_us) +
			dice_between(dice, 0, 2 * near_us) - near_us;
	}
	if (at_us <= sim->now_us) {
		at_us = sim->now_us +
			dice_between(dice, 0, dice_chance(dice, 50) ? near_us : chaos->pace_us / 2);
	}
	return at_us;
}

static uint64_t wait_ms(struct sim_dice *dice)
{
	uint64_t ttl_ms = chaos->pace_us / 1000;

	switch (dice_between(dice, 0, 4)) {
	case 0:
	case 1:
		return 0;
	case 2:
		return dice_between(dice, 1, ttl_ms / 2);
	case 3:
		return dice_between(dice, ttl_ms, 10 * ttl_ms);
	default:
		return UINT64_MAX;
	}
}

/* The manual has a successor wait for one TTL. This one waits only until the last release of the
 * former client has arrived or is lost, which is never later. */
bool chaos_has_token(struct chaos_slot *slot)
{
	const struct sim_client *former = slot->former;

	if (former != NULL && (former->killed || former->stopped) &&
	    sim_conns_releasing(slot->token, slot->config.token_len) == 0) {
		slot->former = NULL;
	}
	return slot->former == NULL || !sim_assumes(SIM_CLIENTS_AGREE);
}

void chaos_close_client(unsigned client, struct sim_dice *dice)
{
	unsigned i;

	for (i = 0; i < chaos->slot_count; i++) {
		/* The others are freed when all is over. */
		if (chaos->slots[i].client == client && dice_chance(dice, 50)) {
			sim_lock_free(chaos->slots[i].lock);
		}
	}
	sim_client_close(chaos->clients[client]);
	chaos_replace_client(client, dice_chance(dice, 50), dice);
}

void chaos_close_drained(void)
{
	struct sim_dice dice = dice_for(sim->seed, 78);
	unsigned i;

	for (i = 0; i < chaos->client_count; i++) {
		if (chaos->clients[i]->core.draining) {
			chaos_close_client(i, &dice);
		}
	}
}

/* A client is closed at once, or is drained first. */
static void end_client(unsigned client, struct sim_dice *dice)
{
	if (!chaos->clients[client]->core.draining && dice_chance(dice, 40)) {
		sim_drain(chaos->clients[client]);
	} else {
		chaos_close_client(client, dice);
	}
}

static void on_second_thoughts(void *data)
{
	struct chaos_slot *slot = data;
	struct sim_dice dice = dice_for(sim->seed, sim->now_us);

	if (chaos->over || chaos->clients[slot->client]->paused) {
		return;
	}
	if (dice_chance(&dice, 40)) {
		sim_cancel(slot->lock);
	} else if (chaos->closes && dice_chance(&dice, 40)) {
		chaos_close_client(slot->client, &dice);
	} else {
		sim_lock_free(slot->lock);
		chaos_replace_lock(slot);
	}
}

/* Leave the lease, as another process would, and adopt it; perhaps give up when the answers come.
 */
static void adopt(struct chaos_slot *slot, struct sim_dice *dice)
{
	sim_leave(slot->lock);
	if (sim_extend(slot->lock) == 0 && dice_chance(dice, 60)) {
		sim_at(sim->now_us + dice_between(dice, 0, 4 * sim->latency_us + sim->lazy_us),
		       on_second_thoughts, slot);
	}
}

/* Law of the API: not a reader. A patient schedule shows that no key waits for its expiry. */
static bool may_keep(const struct chaos_slot *slot)
{
	return slot->config.scope == REDLOCK_SCOPE_KEEPS && !slot->config.shared && !chaos->patient;
}

/* In the order of act(). */
static unsigned roll_by_habit(enum chaos_habit habit, struct sim_dice *dice)
{
	if (habit == CHAOS_TAKES && dice_chance(dice, 70)) {
		return dice_chance(dice, 50) ? 0 : 58;
	}
	if (habit == CHAOS_RENEWS && dice_chance(dice, 70)) {
		return dice_chance(dice, 75) ? 40 : 99;
	}
	return (unsigned)dice_between(dice, 0, 99);
}

static void act(struct chaos_slot *slot, struct sim_dice *dice)
{
	unsigned roll = roll_by_habit(slot->habit, dice);

	if (!chaos_has_token(slot)) {
		return;
	}
	chaos->acts++;
	if (dice_chance(dice, 15)) {
		chaos_trouble_soon(chaos->clients[slot->client], dice);
	}
	if (roll < 40) {
		sim_acquire(slot->lock, wait_ms(dice));
	} else if (roll < 58) {
		sim_extend(slot->lock);
	} else if (roll >= 73 && roll < 78 && may_keep(slot)) {
		sim_keep(slot->lock);
	} else if (roll < 78) {
		sim_release(slot->lock, dice_chance(dice, 70));
	} else if (roll < 84) {
		sim_cancel(slot->lock);
	} else if (roll < 88) {
		sim_lock_free(slot->lock);
		chaos_replace_lock(slot);
	} else if (roll < 90) {
		if (chaos->closes) {
			end_client(slot->client, dice);
		}
	} else if (roll < 92) {
		sim_survey(chaos->clients[slot->client], roll == 90 ? NULL : slot->resources[0]);
	} else if (roll < 96) {
		sim_peek(chaos->clients[slot->client], slot->resources[0]);
	} else if (slot->config.token_len > 0 && !slot->config.shared) { /* Law of the API. */
		adopt(slot, dice);
	}
}

/* Often a callback does something. */
static void on_tell(struct sim_lock *lock, enum rlk_event news, int status)
{
	struct chaos_slot *slot = lock->data;
	struct sim_dice dice = dice_for(sim->seed, 1000 * (slot->index + 1) + slot->tells);
	unsigned actor = CHAOS_CALLBACK + slot->index;
	bool again = news == RLK_EXTENDED && status != 0 && dice_chance(&dice, 30);

	if (chaos->serving) {
		chaos_recovery_told(lock, news, status);
	}
	if (chaos->over || lock->freed) {
		return;
	}
	slot->tells++;
	if ((!again && !dice_chance(&dice, slot->habit == CHAOS_ANYTHING ? 25 : 60)) ||
	    !chaos_decide(actor, slot->tells, &dice)) {
		return;
	}
	if (again) {
		sim_extend(lock); /* The lease has not ended yet. */
		return;
	}
	if (dice_chance(&dice, 30)) {
		slot = &chaos->slots[dice_between(&dice, 0, chaos->slot_count - 1)];
	}
	act(slot, &dice);
}

static void on_act(void *data)
{
	struct chaos_slot *slot = data;
	unsigned actor = CHAOS_USER + slot->index;
	struct sim_dice dice;

	if (chaos->over) {
		return;
	}
	if (chaos_decide(actor, slot->acts, &dice) && !chaos->clients[slot->client]->paused) {
		act(slot, &dice);
	}
	slot->acts++;
	chaos_next(actor, slot->acts, chaos_moment_us(&dice), on_act, slot);
}

static void on_reaction(void *data)
{
	struct chaos_slot *slot = data;
	struct sim_dice dice = dice_for(sim->seed, sim->now_us);

	if (!chaos->over && !chaos->clients[slot->client]->paused) {
		act(slot, &dice);
	}
}

void chaos_act_soon(const struct sim_client *client, struct sim_dice *dice)
{
	for (unsigned i = 0; i < chaos->slot_count; i++) {
		if (chaos->slots[i].lock->client == client) {
			sim_at(sim->now_us +
				       dice_between(dice, 1, 3 * sim->latency_us + sim->jitter_us),
			       on_reaction, &chaos->slots[i]);
		}
	}
}

void chaos_users_start(void)
{
	struct chaos_slot *slot;
	unsigned i;

	for (i = 0; i < chaos->slot_count; i++) {
		slot = &chaos->slots[i];
		slot->lock->on_tell = on_tell;
		chaos_next(CHAOS_USER + i, 0, chaos_moment_us(&chaos->dice), on_act, slot);
	}
}
