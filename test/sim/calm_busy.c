/* calm_busy.c - the programs of a calm schedule that do not always listen to their servers.
 *
 * Such a program starts its loop late, is stopped for a while during its login, or works between
 * the turns of its loop. Each of these delays is well within its TTL. Its logins take several round
 * trips, as real ones do, and each of them needs a turn. */
#include "calm.h"
#include "core/validity.h"

#define BUSY_PERCENT 25

enum habit { STARTS_LATE, IS_STOPPED, TURNS_SLOWLY };

uint64_t calm_turn_us(const struct sim_client *client)
{
	return client->index < CHAOS_CLIENTS_MAX ? calm.loops[client->index].turn_us : 0;
}

static void on_work(void *data);

/* The timers may run before the replies are read, as they do after a slow I/O callback. */
static void on_back(void *data)
{
	struct calm_loop *loop = data;

	sim_client_resume(loop->client);
	if (loop->turn_us > 0) {
		sim_at(sim->now_us + sim->jitter_us + sim->lazy_us + 1, on_work, loop);
	}
}

static void leave_loop(struct calm_loop *loop, uint64_t for_us)
{
	chaos->struck[CHAOS_CLIENT_PAUSE]++;
	sim_client_pause(loop->client);
	sim_at(sim->now_us + for_us, on_back, loop);
}

static void on_work(void *data)
{
	struct calm_loop *loop = data;

	if (calm.unfinished > 0) {
		leave_loop(loop, loop->turn_us);
	}
}

static void on_stop(void *data)
{
	struct calm_loop *loop = data;

	if (loop->client->core.ready_us == RLK_NEVER && calm.unfinished > 0) {
		leave_loop(loop, loop->stop_us);
	}
}

static void draw_habit(struct calm_loop *loop, struct sim_dice *dice)
{
	uint64_t ttl_us = rlk_us(calm.ttl_ms), stop_us = dice_between(dice, 1000, ttl_us / 3);
	unsigned greetings = (unsigned)dice_between(dice, 0, CALM_GREETINGS_MAX);

	loop->client->greetings = greetings;
	switch ((enum habit)PICK(dice, STARTS_LATE, IS_STOPPED, TURNS_SLOWLY)) {
	case STARTS_LATE:
		loop->stop_us = stop_us;
		leave_loop(loop, stop_us);
		break;
	case IS_STOPPED:
		loop->stop_us = stop_us;
		sim_at(sim->now_us + dice_between(dice, 0, (greetings + 1) * calm.trip_us / 2),
		       on_stop, loop);
		break;
	case TURNS_SLOWLY:
		loop->turn_us = dice_between(dice, ttl_us / 100, ttl_us / 15);
		leave_loop(loop, loop->turn_us);
		break;
	}
}

void calm_busy_start(void)
{
	struct sim_dice dice;

	/* Law of silence: in a rolling restart, the servers do fail. */
	if (!chaos_decide(CHAOS_FATE + 1, 0, &dice) || !dice_chance(&dice, BUSY_PERCENT) ||
	    calm.outage == CALM_ROLLING) {
		return;
	}
	for (unsigned i = 0; i < chaos->client_count; i++) {
		if (i == 0 || dice_chance(&dice, 50)) {
			calm.loops[i].client = chaos->clients[i];
			draw_habit(&calm.loops[i], &dice);
		}
	}
}
