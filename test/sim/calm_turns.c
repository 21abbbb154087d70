/* calm_turns.c - a calm schedule in which busy readers and writers share one name, within and
 * between clients. Its judge requires that:
 *
 *   1. Neither side starves: while a lock waits, no lock of the other kind gets many turns.
 *   2. Waiting readers notify nobody, and a client has one ticket for all of them.
 *   3. When one of the waiting readers gets the lock, they all do.
 *
 * The first rule counts turns instead of time, so it holds during every outage. */
#include <string.h>

#include "calm.h"
#include "core/validity.h"

#define NAME "catalog"
#define WRITERS_MAX 3
#define READERS_MAX 6
#define PLAYERS_MAX (WRITERS_MAX + READERS_MAX)
#define TURNS 3
#define HAND_MAX 2
/* A client's writers may hand the lease over among themselves, once for each that is ahead. */
#define OVERTAKES_MAX 8
#define JOB_US UINT64_C(400000)

struct player {
	struct sim_lock *lock;
	bool reads, waits;
	unsigned turns;
	unsigned overtaken[PLAYERS_MAX]; /* By each other player, during this wait. */
};

static struct turns {
	struct sim_dice *dice;
	unsigned writers, count, busy;
	struct player players[PLAYERS_MAX]; /* The writers come first. */
} turns;

static void draw_players(struct sim_dice *dice)
{
	turns = (struct turns){.dice = dice};
	turns.writers = (unsigned)dice_between(dice, 1, WRITERS_MAX);
	turns.count = turns.writers + (unsigned)dice_between(dice, 2, READERS_MAX);
	for (unsigned i = 0; i < turns.count; i++) {
		struct player *player = &turns.players[i];
		struct sim_client *client =
			chaos->clients[dice_between(dice, 0, chaos->client_count - 1)];
		struct rlk_lock_config config = {
			.ttl_ms = calm.ttl_ms,
			.at_risk_ms = calm.ttl_ms / 3,
			.auto_renew = true,
			.shared = i >= turns.writers,
			.fence = i < turns.writers && dice_chance(dice, 20),
		};

		if (client->core.config.hand_max > HAND_MAX) {
			client->core.config.hand_max = HAND_MAX;
		}
		player->reads = config.shared;
		player->lock = sim_lock_new(client, NAME, &config);
		player->lock->data = player;
	}
}

static void ask(void *data)
{
	struct player *player = data;

	chaos->acts++;
	player->waits = true;
	memset(player->overtaken, 0, sizeof player->overtaken);
	sim_acquire(player->lock, REDLOCK_WAIT_FOREVER);
}

/* ---- Everyone is busy ------------------------------------------------------------------------ */

static void judge_turn(const struct player *winner)
{
	for (unsigned i = 0; i < turns.count; i++) {
		struct player *other = &turns.players[i];

		sim_fail_if(other->waits && other->reads != winner->reads &&
				    ++other->overtaken[winner - turns.players] > OVERTAKES_MAX,
			    "a %s of client %u starves", other->reads ? "reader" : "writer",
			    other->lock->client->index);
	}
}

static bool all_had_their_turns(void)
{
	for (unsigned i = 0; i < turns.count; i++) {
		if (turns.players[i].turns < TURNS) {
			return false;
		}
	}
	return true;
}

static void on_done(void *lock)
{
	sim_release(lock, true);
}

/* Nobody stops early, so nobody gets a turn only because the others are done. */
static void on_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	struct player *player = lock->data;

	if (news == RLK_ACQUIRED && status == 0) {
		player->waits = false;
		player->turns++;
		judge_turn(player);
		sim_at(sim->now_us + dice_between(turns.dice, JOB_US / 2, JOB_US), on_done, lock);
	} else if (news != RLK_RELEASED) {
		sim_fail("client %u is disturbed in its turn", lock->client->index);
	} else if (all_had_their_turns()) {
		turns.busy--;
	} else {
		ask(player);
	}
}

static void play_busy(void)
{
	uint64_t end_us = sim->now_us + JOB_US * TURNS * OVERTAKES_MAX * PLAYERS_MAX;

	for (turns.busy = 0; turns.busy < turns.count; turns.busy++) {
		struct player *player = &turns.players[turns.busy];

		player->lock->on_tell = on_event;
		sim_at(sim->now_us + dice_between(turns.dice, 0, JOB_US), ask, player);
	}
	while (turns.busy > 0) {
		sim_fail_if(sim->now_us > end_us || !sim_step(), "readers and writers are stuck");
	}
}

/* ---- One reader holds, a writer waits, and the other readers wait behind it ------------------ */

/* Long enough to subscribe and to join the queues, and to find out which nodes are silent. */
static void settle(void)
{
	sim_run(rlk_us(2 * (uint64_t)(sim->config.node_timeout_ms + sim->config.retry_max_ms)));
}

static void judge_silence(void)
{
	uint64_t published[SIM_NODES_MAX] = {0};

	for (unsigned i = 0; i < sim->node_count; i++) {
		published[i] = sim->servers[i].published;
	}
	sim_run(rlk_us(calm.ttl_ms) * 3 / 2);
	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_key *key = sim_key(i, NAME);

		sim_fail_if(sim->servers[i].published != published[i],
			    "waiting readers send notifications on node %u", i);
		sim_fail_if(key != NULL && key->places > chaos->client_count + 1,
			    "node %u has several tickets for the readers of one client", i);
	}
}

static void await(const struct player *player)
{
	uint64_t end_us = sim->now_us + rlk_us(calm.ttl_ms);

	while (!sim_held(player->lock)) {
		sim_fail_if(sim->now_us > end_us || !sim_step(),
			    "a %s of client %u misses its turn",
			    player->reads ? "reader" : "writer", player->lock->client->index);
	}
	settle();
}

static void play_queue(void)
{
	struct player *writer = &turns.players[0], *holder = &turns.players[turns.writers];
	struct player *end = &turns.players[turns.count];

	ask(holder);
	await(holder);
	ask(writer);
	settle();
	for (struct player *reader = holder + 1; reader < end; reader++) {
		ask(reader);
	}
	settle();
	judge_silence();
	sim_release(holder->lock, false);
	await(writer);
	/* A writer of the same client would be handed the lease. */
	if (turns.writers > 1 && writer[1].lock->client != writer->lock->client) {
		ask(writer + 1);
		settle();
	}
	ask(holder); /* It gets in with the others, even if another writer is ahead of it. */
	settle();
	sim_release(writer->lock, false);
	await(holder);
	for (const struct player *reader = holder + 1; reader < end; reader++) {
		sim_fail_if(!sim_held(reader->lock), "a reader of client %u is left behind",
			    reader->lock->client->index);
	}
}

bool calm_play_turns(struct sim_dice *dice)
{
	/* Laws of the API and of polling: these options rule out readers and queues. */
	if (sim->config.in_pauses) {
		return false;
	}
	draw_players(dice);
	/* Law of loss: a node that comes back without the key passes it on. That publishes, and may
	 * cost the first client its place. */
	if (calm.outage == CALM_ROLLING || dice_chance(dice, 60)) {
		play_busy();
	} else {
		play_queue();
	}
	return true;
}
