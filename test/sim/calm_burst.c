/* calm_burst.c - bursts of acquires go at the pace of the healthy majority.
 *
 * In a *race*, several clients ask for a free lock at the same moment. One of them gets it within a
 * bounded number of round trips, and the reports of the others show why they did not.
 *
 * In a *stream*, one client takes free locks as fast as it can. Each takes one round trip, what the
 * client owes to any node stays bounded, and no key is left behind. */
#include <inttypes.h>

#include "calm.h"
#include "contest.h"
#include "core/validity.h"

/* Law of polling: a round trip counts as at least this long for the pauses after a split vote. */
#define TRIP_MIN_US 5000
#define RACE_TRIPS 40
#define STREAM_CYCLES 100
/* Healthy nodes stay below both limits, because each lock has only a few requests under way. */
#define STREAM_PACE (4 * SIM_KEYS_MAX)
#define STREAM_IN_FLIGHT (6 * SIM_KEYS_MAX)

/* ---- Races ----------------------------------------------------------------------------------- */

static void check_report(const struct sim_lock *lock)
{
	uint32_t in_the_way = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		enum redlock_vote vote = (enum redlock_vote)lock->core->votes[i].vote;

		in_the_way |= (uint32_t)(vote != REDLOCK_VOTE_NONE && vote != REDLOCK_VOTE_GRANTED)
			      << i;
	}
	sim_fail_if(lock->status[RLK_ACQUIRED] != 0 &&
			    rlk_lists_agree(&lock->client->core.lists, ~in_the_way),
		    "client %u is refused, and its report leaves a quorum open",
		    lock->client->index);
}

void calm_play_race(struct sim_dice *dice)
{
	static struct contest race;
	uint64_t trip_us = calm.trip_us > TRIP_MIN_US ? calm.trip_us : TRIP_MIN_US;
	uint64_t spread_us = PICK(dice, 0, 1) * calm.trip_us;
	unsigned count = (unsigned)dice_between(dice, 2, 5), new_percent = PICK(dice, 0, 50, 100);

	race = (struct contest){.ttl_ms = calm.ttl_ms};
	race.kind = (enum contest_kind)dice_between(dice, 0, CONTEST_KINDS - 1);
	race.wait_ms = race.kind == CONTEST_UNLESS_HELD || dice_chance(dice, 50) ? calm.ttl_ms : 0;
	sim_run(rlk_us(PICK(dice, 0, 100, 2 * calm.ttl_ms)));
	for (unsigned i = 0; i < count; i++) {
		bool is_new = i >= chaos->client_count || dice_chance(dice, new_percent);
		struct sim_client *client = is_new ? calm_draw_client(dice) : chaos->clients[i];

		contest_enter(&race, client, sim->now_us + dice_between(dice, 0, spread_us));
	}
	/* Law of polling: tries may all fail. scene_minority.c checks that this is rare. */
	sim_fail_if(!contest_run(&race, 1) && race.wait_ms != 0, "nobody gets a free lock");
	sim_fail_if(race.waits_us[0] > RACE_TRIPS * trip_us,
		    "a race for a free lock takes %" PRIu64 " round trips",
		    race.waits_us[0] / trip_us);
	sim_run(RACE_TRIPS * trip_us);
	for (unsigned i = 0; i < count && race.wait_ms == 0 && race.kind != CONTEST_PERMIT; i++) {
		check_report(race.contestants[i].lock);
	}
}

/* ---- Streams --------------------------------------------------------------------------------- */

/* How often the stream has been delayed, and when that last ended. */
static unsigned delays;
static uint64_t delayed_us;

/* Law of silence: the locks that post a notice wait for an unhealthy node until it is seen to be
 * late. A slow node may also log in during that wait, which doubles it. Or it may reply just in
 * time, and is then waited for by the second notice too, which lingers. */
static void check_pace(const struct sim_lock *lock, enum rlk_event news)
{
	uint64_t took_us = sim->now_us - lock->asked_us[news];
	uint64_t patience_us = rlk_max_us(CALM_PATIENCE_US, 4 * calm.trip_us);
	unsigned waits = 0;

	if (sim->posts_notices && news == RLK_ACQUIRED && calm.unhealthy != 0) {
		waits = calm.outage == CALM_SLOW ? 2 : 1;
	}
	if (took_us > calm.trip_us && lock->asked_us[news] >= delayed_us) {
		delays++;
		delayed_us = sim->now_us;
	}
	sim_fail_if(took_us > calm.trip_us + (delays <= waits ? waits * patience_us : 0),
		    "a free lock takes %" PRIu64 " us", took_us);
}

static void on_cycle(struct sim_lock *lock, enum rlk_event news, int status)
{
	sim_fail_if(status != 0, "a free lock fails: %s", redlock_strerror(status));
	check_pace(lock, news);
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim_fail_if(lock->client->nodes[i].debt_count > STREAM_IN_FLIGHT + SIM_KEYS_MAX,
			    "the releases that are owed to node %u pile up", i + 1);
	}
	if (news == RLK_ACQUIRED) {
		sim_release(lock, true);
	} else if (--calm.unfinished >= SIM_KEYS_MAX) {
		sim_acquire(lock, REDLOCK_WAIT_FOREVER);
	}
}

void calm_play_stream(struct sim_dice *dice)
{
	struct sim_client *client;

	sim->config.pace = STREAM_PACE;
	sim->config.max_in_flight = STREAM_IN_FLIGHT;
	client = calm_draw_client(dice);
	sim_run(4 * calm.trip_us + rlk_us(PICK(dice, 0, 100, 2 * calm.ttl_ms)));
	calm.unfinished = STREAM_CYCLES;
	delayed_us = delays = 0;
	for (unsigned i = 0; i < SIM_KEYS_MAX; i++) {
		struct sim_lock *lock = sim_lock_new(
			client, sim_slot_name(i),
			&(struct rlk_lock_config){.ttl_ms = calm.ttl_ms, .at_risk_ms = 1});

		lock->on_tell = on_cycle;
		sim_acquire(lock, REDLOCK_WAIT_FOREVER);
	}
	while (calm.unfinished > 0) {
		sim_fail_if(!sim_step(), "a free lock is never granted");
	}
	sim_run(rlk_us(sim->config.node_timeout_ms));
	for (unsigned node = 0; node < sim->node_count; node++) {
		bool answers = sim->servers[node].up && !sim->servers[node].paused;

		for (unsigned i = 0; answers && i < SIM_KEYS_MAX; i++) {
			sim_fail_if(sim_key(node, sim_slot_name(i)) != NULL,
				    "a key is left on node %u", node + 1);
		}
	}
}
