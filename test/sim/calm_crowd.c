/* calm_crowd.c - a calm schedule in which many tasks of a client want one semaphore or lock.
 *
 * The tasks start together, as with asyncio.gather(). Either each gets its turn for a short job, or
 * another client keeps all permits and they all give up. Its judge requires that:
 *
 *   1. Commands are in proportion to grants and permits, and not to the size of the crowd.
 *   2. The client's other locks are granted and renewed as usual.
 *   3. Few later tasks of its client overtake a task, even if one permit is never released.
 *   4. Permits stay in use, and a task fails only if all of them are taken. */
#include <inttypes.h>

#include "calm.h"
#include "core/validity.h"

#define TASKS 120
#define PERMITS_MAX 6 /* The other two of the SIM_KEYS_MAX names are the unrelated locks. */
#define IN_FLIGHT_MAX 64
#define TRIES 8
#define RECONNECT_US 200000
/* For one node. Each may involve a try, a ticket, a confirmation, a split vote and releases. */
#define COMMANDS_PER_GRANT 12
#define COMMANDS_PER_PERMIT 24
#define COMMANDS_PER_POLL 3
/* Of a try that is repeated after each split vote. */
#define SPLIT_COMMANDS 8

enum plan { WORK, TIME_OUT, CANCEL, TRY };

struct task {
	struct sim_client *client;
	struct sim_permit permit;
	struct sim_lock *lock; /* With the semaphore: the lock of its permit. */
	bool waits;
	unsigned overtaken;
};

static struct {
	enum plan plan;
	struct sim_dice dice;
	unsigned slots; /* A lock has one. */
	unsigned kept;	/* Those that another client holds throughout. */
	unsigned clients, unfinished, grants, tries_left;
	uint64_t begun_us, job_us, wait_ms;
	struct task tasks[TASKS];
} crowd;

/* ---- The judge ------------------------------------------------------------------------------- */

/* Law of silence: in a rolling restart, the client may not know that the previous node is back.
 * A semaphore reports that only after it has tried the other slots. */
static bool is_reconnecting(int status)
{
	return status == REDLOCK_ENOQUORUM && calm.restarts > 0 &&
	       sim->now_us <
		       calm.outage_us + RECONNECT_US + calm.permits * calm.trip_us * SPLIT_COMMANDS;
}

/* What the crowd's clients have sent to the node that they have asked most. */
static uint64_t count_commands(void)
{
	uint64_t most = 0;

	for (unsigned node = 0; node < sim->node_count; node++) {
		uint64_t sum = 0;

		for (unsigned i = 0; i < crowd.clients; i++) {
			sum += chaos->clients[i]->nodes[node].counts.asked;
		}
		most = sum > most ? sum : most;
	}
	return most;
}

static void check_commands(void)
{
	/* Law of polling. This also covers the renewals. */
	uint64_t polls = 2 * (sim->now_us - crowd.begun_us) / rlk_us(sim->config.retry_max_ms);
	uint64_t limit =
		COMMANDS_PER_GRANT * crowd.grants + 2 * TRIES +
		(COMMANDS_PER_PERMIT + COMMANDS_PER_POLL * polls) * crowd.slots * crowd.clients;

	/* Law of polling: the first and the last try are repeated if the holder lacks a node. */
	limit += calm.outage != CALM_NONE ? 2 * SPLIT_COMMANDS * crowd.slots * crowd.clients : 0;
	/* At a lock, each task that gives up starts the next one, until throttle.c steps in. */
	limit += calm.permits == 0 && crowd.plan != WORK ? 3 * TASKS : 0;
	sim_fail_if(count_commands() > limit, "a crowd sends %" PRIu64 " commands for %u grants",
		    count_commands(), crowd.grants);
}

static void check_order(const struct task *winner)
{
	for (struct task *task = crowd.tasks; task < winner && crowd.plan == WORK; task++) {
		task->overtaken += task->waits && task->client == winner->client;
		sim_fail_if(task->overtaken > 2 * crowd.slots * (crowd.slots - 1),
			    "a task is overtaken by %u later ones", task->overtaken);
	}
}

static void check_refusal(int status)
{
	static const int expected[] = {[TIME_OUT] = REDLOCK_ETIMEDOUT,
				       [CANCEL] = REDLOCK_ECANCELED,
				       [TRY] = REDLOCK_EHELD};

	sim_fail_if(status != expected[crowd.plan] && !is_reconnecting(status),
		    "a task cannot acquire: %s", redlock_strerror(status));
}

/* Without rivals, nothing but round trips separates two jobs. */
static void check_use(void)
{
	unsigned usable = crowd.slots - crowd.kept;
	uint64_t limit_us = 32 * calm.trip_us;

	if (crowd.clients > 1 || calm.outage != CALM_NONE) {
		return;
	}
	if (crowd.plan == WORK) {
		limit_us += (TASKS / usable + 4) * (crowd.job_us + 3 * calm.trip_us) + 100000;
	} else {
		limit_us += rlk_us(crowd.wait_ms + 5);
	}
	sim_fail_if(crowd.grants < usable, "a crowd gets %u of %u free permits", crowd.grants,
		    usable);
	sim_fail_if(sim->now_us - crowd.begun_us > limit_us, "a crowd takes %" PRIu64 " ms",
		    (sim->now_us - crowd.begun_us) / 1000);
}

/* ---- Other locks ----------------------------------------------------------------------------- */

static void on_kept_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	(void)news, (void)status;
	sim_fail_if(!lock->client->closing, "the lease on %s is disturbed", lock->resource);
}

static struct sim_lock *keep(struct sim_client *client, const char *name,
			     const struct rlk_lock_config *config)
{
	struct sim_lock *lock = sim_lock_new(client, name, config);

	sim_fail_if(sim_acquired(lock, REDLOCK_WAIT_FOREVER) != 0, "a free lock is not granted");
	lock->on_tell = on_kept_event;
	return lock;
}

static void on_unrelated_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	sim_fail_if(status != 0 && !is_reconnecting(status), "a lock beside a crowd fails: %s",
		    redlock_strerror(status));
	if (news == RLK_ACQUIRED && status == 0) {
		sim_release(lock, true);
	} else if (--crowd.tries_left > 0 && status == 0) {
		sim_acquire(lock, 0);
	} else {
		crowd.unfinished--;
	}
}

/* ---- Tasks ----------------------------------------------------------------------------------- */

static void on_done(void *lock)
{
	sim_release(lock, true);
}

static void on_event(struct task *task, enum rlk_event news, int status)
{
	if (task->client->closing) {
		return;
	}
	sim_fail_if(news == RLK_AT_RISK || news == RLK_LOST, "the lease of a task is disturbed");
	task->waits = false;
	if (news == RLK_ACQUIRED && status == 0) {
		crowd.grants++;
		check_order(task);
		if (crowd.plan == WORK) {
			sim_at(sim->now_us + dice_between(&crowd.dice, 0, crowd.job_us), on_done,
			       task->lock);
			return;
		}
	} else if (news == RLK_ACQUIRED) {
		check_refusal(status);
	}
	crowd.unfinished--;
}

static void on_lock_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	on_event(lock->data, news, status);
}

static void on_permit_event(struct sim_permit *permit, enum rlk_event news, int status)
{
	struct task *task = RLK_CONTAINER_OF(permit, struct task, permit);

	task->lock = permit->held;
	on_event(task, news, status);
}

static void start(struct task *task, struct sim_client *client, struct rlk_lock_config config)
{
	uint64_t wait_ms = crowd.plan == CANCEL ? REDLOCK_WAIT_FOREVER : crowd.wait_ms;

	*task = (struct task){.client = client, .waits = true};
	chaos->acts++;
	config.ttl_ms -= PICK(&crowd.dice, 0, 0, 0, 100);
	if (calm.permits > 0) {
		sim_permit_init(&task->permit, client, calm.permits, &config);
		task->permit.on_tell = on_permit_event;
		sim_permit_acquire(&task->permit, wait_ms);
	} else {
		task->lock = sim_lock_new(client, sim_slot_name(0), &config);
		task->lock->data = task;
		task->lock->on_tell = on_lock_event;
		sim_acquire(task->lock, wait_ms);
	}
}

static void on_cancel(void *data)
{
	(void)data;
	for (struct task *task = crowd.tasks; task < crowd.tasks + TASKS; task++) {
		if (!task->waits) {
			continue;
		}
		if (calm.permits > 0) {
			rlk_slots_cancel(&task->permit.slots);
			crowd.unfinished--;
		} else {
			sim_cancel(task->lock);
		}
	}
}

/* ---- The schedule ---------------------------------------------------------------------------- */

static void draw_crowd(struct sim_dice *dice)
{
	crowd.dice = dice_for(dice_roll(dice), 0);
	crowd.plan = (enum plan)PICK(dice, WORK, WORK, WORK, TIME_OUT, TIME_OUT, CANCEL, TRY);
	/* Law of resources: each try of a lock asks for itself. */
	calm.permits =
		crowd.plan != TRY && dice_chance(dice, 25) ? 0 : PICK(dice, 1, 2, 3, PERMITS_MAX);
	crowd.slots = crowd.kept = calm.permits > 0 ? calm.permits : 1;
	crowd.clients = dice_chance(dice, 60) ? 1 : chaos->client_count;
	crowd.job_us = rlk_us(PICK(dice, 1, 20, 100));
	crowd.wait_ms = PICK(dice, 1, 30, 300, calm.ttl_ms);
	if (crowd.plan == WORK) {
		crowd.kept = crowd.slots > 1 && dice_chance(dice, 50);
		crowd.wait_ms = REDLOCK_WAIT_FOREVER;
	} else if (crowd.plan == TRY) {
		crowd.kept = (unsigned)dice_between(dice, 0, crowd.slots);
		crowd.wait_ms = 0;
	}
	/* Law of polling: one waiter after another asks for the kept permit, and takes its key on a
	 * restarted node. docs/operations.md advises this pause. */
	if (crowd.plan == WORK && crowd.kept > 0) {
		calm.restart_pause_ms = sim->config.reconnect_max_ms + 2 * (uint64_t)calm.ttl_ms;
	}
	crowd.grants = 0;
	crowd.tries_left = TRIES;
	crowd.unfinished = TASKS + 1;
	/* The limits of a client are scaled down like the crowd. Law of resources: at a lock,
	 * throttle.c still starts one task each millisecond, which does not scale down. */
	sim->config.max_in_flight =
		IN_FLIGHT_MAX + (calm.permits == 0 ? 4 * (uint32_t)calm.trip_us / 1000 : 0);
	for (unsigned i = 0; i < crowd.clients; i++) {
		chaos->clients[i]->core.config.max_in_flight = sim->config.max_in_flight;
		chaos->clients[i]->core.config.pace = IN_FLIGHT_MAX / 4;
	}
}

void calm_play_crowd(struct sim_dice *dice)
{
	struct sim_client *rival = calm_draw_client(dice);
	const struct rlk_lock_config config = {.ttl_ms = calm.ttl_ms,
					       .at_risk_ms = calm.ttl_ms / 3,
					       .auto_renew = true,
					       .fence = dice_chance(dice, 20)};
	struct sim_lock *unrelated = sim_lock_new(chaos->clients[0], "orders", &config), *renewing;
	uint64_t gap_us = PICK(dice, 0, 0, 1) * calm.trip_us / TASKS;

	draw_crowd(dice);
	for (unsigned i = 0; i < crowd.kept; i++) {
		keep(rival, sim_slot_name(i), &config);
	}
	renewing = keep(chaos->clients[0], "bills", &config);
	/* Its first renewal falls into the rush. */
	sim_run(rlk_until(renewing->core->holding.renew_us,
			  sim_client_now(renewing->client) + calm.trip_us / 2));
	crowd.begun_us = sim->now_us;
	for (unsigned i = 0; i < TASKS; i++) {
		start(&crowd.tasks[i], chaos->clients[i % crowd.clients], config);
		if (gap_us > 0) {
			sim_run(gap_us);
		}
	}
	unrelated->on_tell = on_unrelated_event;
	sim_acquire(unrelated, 0);
	if (crowd.plan == CANCEL) {
		sim_at(sim->now_us + rlk_us(crowd.wait_ms), on_cancel, NULL);
	}
	while (crowd.unfinished > 0) {
		sim_fail_if(sim->now_us > crowd.begun_us + TASKS * rlk_us(1000) || !sim_step(),
			    "a task never gets its turn");
	}
	sim_fail_if(renewing->client->core.counts.renewals_failed > 0 && calm.restarts == 0,
		    "a renewal beside a crowd fails");
	check_commands();
	check_use();
}
