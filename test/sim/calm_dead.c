/* calm_dead.c - a calm schedule in which one client waits among up to 20,000 others that die,
 * before or after it has joined the queue. It is a writer, a reader, or wants a permit. The holder
 * then releases or dies. The judge requires that:
 *
 *   1. The client gets the lock within a second of when it could have had it without the dead.
 *   2. If the holder stays, the next client removes the dead tickets from a quorum. */
#include "calm.h"
#include "core/validity.h"

#define PERMITS_MAX 6
#define DELAY_MAX_US UINT64_C(1000000)

static struct dead {
	unsigned permits; /* 0: the clients use a lock, which has the name of slot 0. */
	struct sim_client *leader;
	struct sim_lock *holders[PERMITS_MAX], *lock;
	struct sim_permit permit;
} dead;

static unsigned name_count(void)
{
	return dead.permits > 0 ? dead.permits : 1;
}

static struct rlk_lock_config config_of(bool shared)
{
	return (struct rlk_lock_config){
		.ttl_ms = calm.ttl_ms,
		.at_risk_ms = calm.ttl_ms / 3,
		.auto_renew = true,
		.shared = shared,
	};
}

static struct sim_lock *ask(struct sim_client *client, unsigned slot, bool shared)
{
	struct rlk_lock_config config = config_of(shared);
	struct sim_lock *lock = sim_lock_new(client, sim_slot_name(slot), &config);

	chaos->acts++;
	sim_acquire(lock, REDLOCK_WAIT_FOREVER);
	return lock;
}

/* Long enough to connect, to join the queues, and to find out which nodes are silent. */
static uint64_t settling_us(void)
{
	return rlk_us(2 * (uint64_t)(sim->config.node_timeout_ms + sim->config.retry_max_ms));
}

static void plant(struct sim_dice *dice, uint64_t gone_us)
{
	unsigned count = PICK(dice, 1, 2, 50, 127, 128, 300, 1000, 10000);
	bool shared = dead.permits == 0 && dice_chance(dice, 30);

	for (unsigned i = 0; i < name_count(); i++) {
		sim_line_plant(sim_slot_name(i), count, shared, gone_us);
	}
}

static void start_waiting(struct sim_dice *dice, bool shared)
{
	struct sim_client *client = calm_draw_client(dice);
	struct rlk_lock_config config = config_of(false);

	if (dead.permits > 0) {
		sim_permit_init(&dead.permit, client, dead.permits, &config);
		sim_permit_acquire(&dead.permit, REDLOCK_WAIT_FOREVER);
	} else {
		dead.lock = ask(client, 0, shared);
	}
}

static bool is_served(void)
{
	return dead.permits > 0 ? dead.permit.held != NULL : sim_held(dead.lock);
}

/* Returns when the keys of the dead leader will have expired. */
static uint64_t expiry_us(void)
{
	uint64_t most_ms = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_key *key = sim_key(i, sim_slot_name(0));
		uint64_t ms = key != NULL ? sim_server_left_ms(&sim->servers[i], key) : 0;

		most_ms = ms > most_ms ? ms : most_ms;
	}
	return sim->now_us + rlk_us(most_ms);
}

static void judge_delay(uint64_t free_us)
{
	while (!is_served()) {
		sim_fail_if(sim->now_us > free_us + DELAY_MAX_US,
			    "dead waiters delay a live one by more than a second");
		sim_run(5000);
	}
}

/* The dead are ahead of the new client, and so is at most one live client. A client repeats its
 * join only until a quorum is swept, so that a minority cannot keep it busy. */
static void judge_removal(struct sim_dice *dice)
{
	unsigned healthy = 0, swept = 0;

	sim_run(calm.trip_us); /* A client knows the nodes' time only as well as this. */
	ask(calm_draw_client(dice), 0, false);
	sim_run(settling_us() + DELAY_MAX_US);
	for (unsigned i = 0; i < sim->node_count; i++) {
		bool is_healthy = (calm.unhealthy >> i & 1) == 0;

		healthy += is_healthy;
		swept += is_healthy && sim_line_length(sim_key(i, sim_slot_name(0))) <= 2;
	}
	sim_fail_if(swept < healthy && swept < rlk_quorum(sim->node_count),
		    "only %u nodes are rid of their dead tickets", swept);
}

void calm_play_dead(struct sim_dice *dice)
{
	bool holder_reads, waiter_reads;
	uint64_t gone_us;

	dead = (struct dead){.permits = dice_chance(dice, 25) ? PICK(dice, 1, 3, PERMITS_MAX) : 0};
	holder_reads = dead.permits == 0 && dice_chance(dice, 40);
	waiter_reads = dead.permits == 0 && dice_chance(dice, 40);
	sim->config.in_pauses = false;
	dead.leader = calm_draw_client(dice);
	for (unsigned i = 0; i < name_count(); i++) {
		dead.holders[i] = ask(dead.leader, i, holder_reads);
	}
	/* Law of silence: the outage begins, and is noticed, before the judge starts its clock. */
	sim_run(rlk_us(2 * (uint64_t)calm.ttl_ms) + settling_us());

	gone_us = sim->now_us + settling_us() + dice_between(dice, 0, rlk_us(calm.ttl_ms));
	plant(dice, dice_chance(dice, 50) ? sim->now_us : gone_us);
	sim_run(PICK(dice, 10000, 1000000));
	start_waiting(dice, waiter_reads);
	sim_run(settling_us());
	plant(dice, gone_us);
	sim_run(rlk_until(gone_us, sim->now_us) + PICK(dice, 1, 1, 2000000));

	if (holder_reads && waiter_reads) {
		judge_delay(sim->now_us);
	} else if (dice_chance(dice, 20)) {
		judge_removal(dice);
	} else if (dice_chance(dice, 40)) {
		sim_client_kill(dead.leader);
		sim_run(calm.trip_us);
		judge_delay(expiry_us());
	} else {
		sim_release(dead.holders[dice_between(dice, 0, name_count() - 1)], false);
		judge_delay(sim->now_us);
	}
}
