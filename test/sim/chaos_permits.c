/* chaos_permits.c - in some schedules, the clients also share a semaphore.
 *
 * The judges watch the lock of each slot. In addition, a user never keeps a slot that it was not
 * given as its permit, and every wait ends once all is well. */
#include "chaos.h"
#include "permit.h"

#define PERMITS 2
#define USERS 6
#define PERMITS_PERCENT 10

static struct sim_permit users[USERS];
static unsigned user_count;
static uint32_t acts; /* Ordinal. */

static bool is_there(const struct sim_permit *user)
{
	return !user->seat->client->killed && !user->seat->client->closing;
}

static void on_tell(struct sim_permit *user, enum rlk_event news, int status)
{
	if (chaos->over && news == RLK_ACQUIRED && status == 0) {
		sim_release(user->held, true);
	}
}

static void check_one_slot(const struct sim_permit *user)
{
	for (unsigned i = 0; i < PERMITS; i++) {
		const struct sim_lock *lock = user->locks[i];

		sim_fail_if(lock != NULL && sim_held(lock) && lock != user->held &&
				    lock->pending[RLK_ACQUIRED] == 0,
			    "client %u keeps %s, which is not its permit", lock->client->index,
			    lock->resource);
	}
}

static void act(struct sim_permit *user, struct sim_dice *dice)
{
	if (!is_there(user) || user->seat->client->paused) {
		return;
	}
	check_one_slot(user);
	chaos->acts++;
	if (user->held != NULL) {
		sim_release(user->held, true);
	} else if (!user->waits) {
		sim_permit_acquire(user, dice_chance(dice, 40)
						 ? REDLOCK_WAIT_FOREVER
						 : PICK(dice, 0, 1) * chaos->pace_us / 1000);
	} else if (dice_chance(dice, 20)) {
		user->waits = false;
		rlk_slots_cancel(&user->slots);
	}
}

static void on_act(void *data)
{
	struct sim_dice dice;

	if (chaos->over) {
		return;
	}
	if (chaos_decide(CHAOS_PERMITS, acts, &dice)) {
		act(&users[dice_between(&dice, 0, USERS - 1)], &dice);
	}
	acts++;
	chaos_next(CHAOS_PERMITS, acts, sim->now_us + dice_between(&dice, 0, chaos->pace_us / 5),
		   on_act, data);
}

void chaos_permits_start(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_PERMITS);
	struct rlk_lock_config config = {
		.ttl_ms = chaos->ttl_ms, .at_risk_ms = chaos->ttl_ms / 3, .fence = chaos->fenced};
	unsigned clients;

	acts = user_count = 0;
	/* Locks on several resources use the rest of the SIM_KEYS_MAX names. */
	if (chaos->several || !dice_chance(&dice, PERMITS_PERCENT)) {
		return;
	}
	clients = (unsigned)dice_between(&dice, 1, chaos->client_count);
	for (; user_count < USERS; user_count++) {
		config.auto_renew = dice_chance(&dice, 50);
		sim_permit_init(&users[user_count], chaos->clients[user_count % clients], PERMITS,
				&config);
		users[user_count].on_tell = on_tell;
	}
	chaos_next(CHAOS_PERMITS, 0, sim->now_us, on_act, NULL);
}

void chaos_permits_end(void)
{
	for (unsigned i = 0; i < user_count; i++) {
		if (is_there(&users[i]) && users[i].held != NULL) {
			sim_release(users[i].held, true);
		}
	}
}

unsigned chaos_permits_waiting(void)
{
	unsigned waiting = 0;

	for (unsigned i = 0; i < user_count; i++) {
		waiting += is_there(&users[i]) && users[i].waits;
	}
	return waiting;
}
