/* calm_several.c - a calm schedule in which locks on two or three names wait beside other locks.
 *
 * It has one of four casts. Its judge requires that:
 *
 *   1. Beside busy writers and readers, and in a ring of overlapping pairs, no waiter is overtaken
 *      often, and each lock on several names gets its share of the turns.
 *   2. Such a lock is served even if its names are held for seconds, and never free together.
 *   3. While one of its names stays held, it soon lets others use the rest, and then waits quietly
 *      without losing its place.
 *   4. Programs that nest single locks on its names always finish.
 *
 * The limits follow from what the manual promises, so they do not use the constants of gather.c. */
#include <inttypes.h>
#include <string.h>

#include "calm.h"
#include "core/validity.h"

#define NAMES_MAX 4
#define PLAYERS_MAX 8
#define TURNS 6
#define HAND_MAX 2
/* A waiter keeps free names for the short time at first. Once on each trip around its names, it
 * keeps them for the long time. */
#define SHORT_PATIENCE_US UINT64_C(100000)
#define LONG_PATIENCE_US UINT64_C(1000000)
/* How often a waiter passes on the names that it cannot use yet. */
#define REQUEUE_US 10000
/* A limit that depends on chance is exceeded once in e^this schedules, about a billion. */
#define CERTAINTY 21
/* As in calm_judge.c. */
#define HANDOVER_TRIPS 16
#define SPLIT_US 300000

/* A program that takes its locks one after another, holds them all, and releases them. */
struct player {
	struct sim_client *client;
	struct sim_lock *locks[SIM_PARTS_MAX];
	unsigned names; /* A set. */
	unsigned count, taken, turns;
	bool reads, waits;
	uint64_t hold_us; /* RLK_NEVER: until the schedule releases it. */

	/* The judge's notes. */
	uint64_t asked_us;
	unsigned overtaken[PLAYERS_MAX]; /* By each other player, during this wait. */
};

static struct several {
	struct sim_dice *dice;
	unsigned name_count, count, busy, fenced_percent;
	bool shares_clients;
	bool repeats; /* A player asks again as soon as it has released. */
	void (*judge_turn)(const struct player *winner);
	uint64_t granted_us; /* When any lock was last granted. */
	struct player players[PLAYERS_MAX];
} several;

static const char *const names[NAMES_MAX] = {"alice", "bob", "carol", "dave"};

/* ---- Players --------------------------------------------------------------------------------- */

static void take_next(void *data)
{
	struct player *player = data;

	if (!player->client->closing) {
		sim_acquire(player->locks[player->taken], REDLOCK_WAIT_FOREVER);
	}
}

static void ask(void *data)
{
	struct player *player = data;

	chaos->acts++;
	player->waits = true;
	player->asked_us = sim->now_us;
	memset(player->overtaken, 0, sizeof player->overtaken);
	take_next(player);
}

static void release(void *data)
{
	struct player *player = data;

	for (unsigned i = player->count; i > 0 && !player->client->closing; i--) {
		sim_release(player->locks[i - 1], true);
	}
}

static void on_granted(struct player *player)
{
	several.granted_us = sim->now_us;
	if (++player->taken < player->count) {
		sim_at(sim->now_us + dice_between(several.dice, 0, player->hold_us), take_next,
		       player);
		return;
	}
	player->waits = false;
	player->turns++;
	if (several.judge_turn != NULL) {
		several.judge_turn(player);
	}
	sim_at(rlk_later(sim->now_us, player->hold_us), release, player);
}

static void on_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	struct player *player = lock->data;

	if (lock->client->closing) {
		return;
	}
	if (news == RLK_ACQUIRED && status == 0) {
		on_granted(player);
	} else if (news != RLK_RELEASED) {
		sim_fail("the lock on %s is disturbed: %s", lock->resource,
			 redlock_strerror(status));
	} else if (--player->taken > 0) {
		return;
	} else if (several.repeats) {
		ask(player);
	} else {
		several.busy--;
	}
}

static void add_lock(struct player *player, unsigned set)
{
	const struct rlk_lock_config config = {
		.ttl_ms = calm.ttl_ms,
		.at_risk_ms = calm.ttl_ms / 3,
		.auto_renew = true,
		.shared = player->reads,
		.fence = !player->reads && dice_chance(several.dice, several.fenced_percent),
	};
	const char *parts[NAMES_MAX];
	unsigned count = 0;
	struct sim_lock *lock;

	for (unsigned i = 0; i < NAMES_MAX; i++) {
		if ((set >> i & 1) != 0) {
			parts[count++] = names[i];
		}
	}
	lock = sim_lock_new_all(player->client, parts, count, &config);
	lock->data = player;
	lock->on_tell = on_event;
	player->locks[player->count++] = lock;
	player->names |= set;
}

/* It has no lock yet. */
static struct player *new_player(uint64_t hold_us)
{
	struct player *player = &several.players[several.count++];

	player->hold_us = hold_us;
	player->client =
		several.shares_clients
			? chaos->clients[dice_between(several.dice, 0, chaos->client_count - 1)]
			: calm_draw_client(several.dice);
	if (player->client->core.config.hand_max > HAND_MAX) {
		player->client->core.config.hand_max = HAND_MAX;
	}
	return player;
}

static struct player *add_player(unsigned set, bool reads, uint64_t hold_us)
{
	struct player *player = new_player(hold_us);

	player->reads = reads;
	add_lock(player, set);
	return player;
}

/* Returns a set of @count names that includes @set. */
static unsigned draw_names(unsigned set, unsigned count)
{
	while (rlk_count(set) < count) {
		set |= 1U << dice_between(several.dice, 0, several.name_count - 1);
	}
	return set;
}

static unsigned draw_one_of(unsigned set)
{
	unsigned name;

	do {
		name = draw_names(0, 1);
	} while ((name & set) == 0);
	return name;
}

/* Long enough to subscribe and to join the queues, and to find out which nodes are silent. */
static void settle(void)
{
	sim_run(rlk_us(2 * (uint64_t)(sim->config.node_timeout_ms + sim->config.retry_max_ms)));
}

/* Each player so far begins at some time in the next @within_us, and then stays busy. */
static void start_all(uint64_t within_us)
{
	several.repeats = true;
	for (; several.busy < several.count; several.busy++) {
		sim_at(sim->now_us + dice_between(several.dice, 0, within_us), ask,
		       &several.players[several.busy]);
	}
}

/* ---- Limits ---------------------------------------------------------------------------------- */

/* How long a free name may take to reach its next holder, as in calm_judge.c. A waiter for several
 * names may have it until its next requeue. */
static uint64_t handover_us(void)
{
	return HANDOVER_TRIPS * calm.trip_us + REQUEUE_US +
	       (calm.outage != CALM_NONE ? CALM_PATIENCE_US : 0);
}

/* For how long a waiter may keep free names on one trip around its names. */
static uint64_t patience_per_trip_us(const struct player *waiter)
{
	unsigned count = rlk_count(waiter->names);

	return LONG_PATIENCE_US + (count - 1) * SHORT_PATIENCE_US + count * handover_us();
}

/* Returns true if the player is served within @limit_us of its request. */
static bool is_served_within(const struct player *player, uint64_t limit_us)
{
	uint64_t end_us = player->asked_us + limit_us;

	while (player->waits && sim->now_us <= end_us && sim_step()) {
	}
	return !player->waits && sim->now_us <= end_us;
}

/* ---- 1. Short holds -------------------------------------------------------------------------- */

static bool are_rivals(const struct player *a, const struct player *b)
{
	return a != b && (a->names & b->names) != 0 && !(a->reads && b->reads);
}

/* Every other player may be ahead of the waiter once, directly or through another name, and its
 * client may then hand the lease over. A rival on a name that the waiter has given up can have two
 * turns during each of those holds, because no hold is twice as long as another. */
static unsigned overtakes_max(void)
{
	return 2 * (several.count - 1) * (several.shares_clients ? 1 + HAND_MAX : 1);
}

static void judge_overtaking(const struct player *winner)
{
	for (unsigned i = 0; i < several.count; i++) {
		struct player *other = &several.players[i];

		sim_fail_if(other->waits && are_rivals(other, winner) &&
				    ++other->overtaken[winner - several.players] > overtakes_max(),
			    "the waiter for %s is overtaken %u times by one rival",
			    other->locks[0]->resource, overtakes_max() + 1);
	}
}

/* Returns true if a waiter's patience outlasts one turn of every other player, so that all are
 * served in the order of their arrival. A handover within a client is not in that order. */
static bool is_in_order(void)
{
	uint64_t sum_us = 0;

	for (unsigned i = 0; i < several.count; i++) {
		sum_us += several.players[i].hold_us + 2 * calm.trip_us;
	}
	return sum_us < SHORT_PATIENCE_US && !several.shares_clients;
}

/* Rivals then alternate. Half of that is required, and one turn may be under way. */
static void judge_shares(void)
{
	for (unsigned i = 0; i < several.count * several.count; i++) {
		const struct player *a = &several.players[i / several.count];
		const struct player *b = &several.players[i % several.count];

		sim_fail_if(rlk_count(a->names) > 1 && are_rivals(a, b) &&
				    b->turns > 2 * (a->turns + 1),
			    "the lock on %s gets %u turns, and a rival %u", a->locks[0]->resource,
			    a->turns, b->turns);
	}
}

static bool all_had_their_turns(void)
{
	for (unsigned i = 0; i < several.count; i++) {
		if (several.players[i].turns < TURNS) {
			return false;
		}
	}
	return true;
}

static uint64_t draw_short_hold_us(void)
{
	uint64_t least_us = REQUEUE_US + calm.trip_us;

	return dice_between(several.dice, least_us, 2 * least_us);
}

static void cast_ring(void)
{
	for (unsigned i = 0; i < several.name_count; i++) {
		add_player(1U << i | 1U << (i + 1) % several.name_count, false,
			   draw_short_hold_us());
	}
}

static void cast_busy_names(void)
{
	unsigned set = draw_names(0, PICK(several.dice, 2, 2, 3));
	unsigned each = PICK(several.dice, 1, 2), reads_percent = PICK(several.dice, 0, 50);

	add_player(set, false, draw_short_hold_us());
	if (dice_chance(several.dice, 30)) {
		add_player(draw_names(0, 2), false, draw_short_hold_us());
	}
	for (unsigned i = 0; i < NAMES_MAX * each; i++) {
		unsigned name = 1U << i % NAMES_MAX;

		if ((set & name) != 0) {
			add_player(name, dice_chance(several.dice, reads_percent),
				   draw_short_hold_us());
		}
	}
}

/* Nobody stops early, so nobody gets a turn only because the others are done. */
static void play_short_holds(void)
{
	(dice_chance(several.dice, 40) ? cast_ring : cast_busy_names)();
	several.judge_turn = judge_overtaking;
	several.granted_us = sim->now_us;
	start_all(draw_short_hold_us());
	while (!all_had_their_turns()) {
		sim_fail_if(sim->now_us > several.granted_us + rlk_us(calm.ttl_ms) || !sim_step(),
			    "busy locks on several names are stuck");
	}
	if (is_in_order()) {
		judge_shares();
	}
}

/* ---- 2. Long holds --------------------------------------------------------------------------- */

/* The waiter wakes up when one name is free, and is served if the other holds end within its
 * patience. If not, the next hold of that name begins so much later. With equal holds on two names,
 * one name thus falls behind the other by the difference in patience on each trip, until their
 * holds end together. The first try and the first waking do not count. */
static uint64_t tries_by_drift(uint64_t turn_us)
{
	uint64_t drift_us = LONG_PATIENCE_US - SHORT_PATIENCE_US - handover_us();

	return 2 + 2 * (1 + (rlk_until(turn_us, LONG_PATIENCE_US) + drift_us - 1) / drift_us);
}

/* Other holds may cancel the drift, so it takes chance. Every second try is patient, and each other
 * name becomes free during such a try in proportion to its length. */
static uint64_t tries_by_chance(uint64_t turn_us, unsigned count)
{
	uint64_t odds = 1 + turn_us / LONG_PATIENCE_US;

	return odds * (count > 2 ? odds : 1) * 2 * CERTAINTY;
}

/* Each name of @set gets @each writers. Its holds are longer by @step_us than those of the name
 * before it. Returns the longest hold. */
static uint64_t cast_slow_writers(unsigned set, unsigned each, uint64_t step_us)
{
	unsigned count = rlk_count(set);
	/* Three names take too many tries to simulate the longest holds. */
	uint64_t most_us = (count == 2 ? 3000000 : 2000000) - (count - 1) * step_us;
	uint64_t hold_us = dice_between(several.dice, 200000, most_us);

	for (unsigned i = 0; i < NAMES_MAX; i++) {
		for (unsigned j = 0; j < each * (set >> i & 1); j++) {
			add_player(1U << i, false, hold_us);
		}
		hold_us += step_us * (set >> i & 1);
	}
	return hold_us - step_us;
}

static void play_long_holds(void)
{
	unsigned count = PICK(several.dice, 2, 2, 2, 3), set = draw_names(0, count);
	/* Two writers in one client would hand the lease over, and so make the holds irregular. */
	unsigned each = several.shares_clients ? 1 : PICK(several.dice, 1, 2);
	uint64_t step_us =
		PICK(several.dice, 0, 0, 1, 2) * (LONG_PATIENCE_US - SHORT_PATIENCE_US) / 2;
	uint64_t hold_us = cast_slow_writers(set, each, step_us), turn_us = hold_us + handover_us();
	uint64_t tries = count == 2 && step_us == 0 ? tries_by_drift(turn_us)
						    : tries_by_chance(turn_us, count);
	struct player *waiter;

	start_all(hold_us);
	waiter = add_player(set, false, RLK_NEVER);
	sim_run(dice_between(several.dice, hold_us, 2 * hold_us));
	ask(waiter);
	/* The writers that came earlier are served first. Then each try follows a hold. */
	sim_fail_if(
		!is_served_within(waiter, each * turn_us + tries * (turn_us + LONG_PATIENCE_US)),
		"a waiter for %u names starves beside holds of up to %" PRIu64 " ms", count,
		hold_us / 1000);
}

/* ---- 3. One name stays held ------------------------------------------------------------------ */

static void take_within(struct player *player, uint64_t limit_us)
{
	ask(player);
	sim_fail_if(!is_served_within(player, limit_us + handover_us()),
		    "a free name is kept from another lock for over %" PRIu64 " ms",
		    (limit_us + handover_us()) / 1000);
}

static uint64_t count_commands(const struct sim_client *client)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		sum += client->nodes[i].counts.asked;
	}
	return sum;
}

/* A waiter joins again whenever the lease must have expired. The holder renews it before half of
 * its TTL is over, so that happens at most three times in one TTL. Behind readers, it also makes a
 * short try each time that its wait has doubled, with a join and a release for each requeue. */
static uint64_t quiet_commands_max(const struct player *waiter, const struct player *holder)
{
	uint64_t waited_us = sim->now_us - waiter->asked_us, commands = 3;
	uint64_t end_us = waited_us + rlk_us(calm.ttl_ms);

	for (waited_us /= 2; holder->reads && waited_us < end_us; waited_us *= 2) {
		commands += 2 * (SHORT_PATIENCE_US / REQUEUE_US + 2);
	}
	return commands * sim->node_count;
}

static void judge_silence(const struct player *waiter, const struct player *holder)
{
	uint64_t most = quiet_commands_max(waiter, holder);
	uint64_t before = count_commands(waiter->client), sent;

	sim_run(rlk_us(calm.ttl_ms));
	sent = count_commands(waiter->client) - before;
	sim_fail_if(sent > most, "a waiter for a name that stays held sends %" PRIu64 " commands",
		    sent);
}

/* The guest uses a free name, first while the waiter gathers and then between two of its jobs. */
static void visit(struct player *guest, const struct player *waiter)
{
	sim_run(dice_between(several.dice, 0, SHORT_PATIENCE_US));
	take_within(guest, SHORT_PATIENCE_US);
	sim_run(dice_between(several.dice, 0, 2 * SHORT_PATIENCE_US));
	release(guest);
	while (guest->taken > 0 && sim_step()) {
	}
	take_within(guest, LONG_PATIENCE_US);
	release(guest);
	sim_run(patience_per_trip_us(waiter));
}

static void play_held_name(void)
{
	unsigned set = draw_names(0, PICK(several.dice, 2, 3)), held = draw_one_of(set);
	struct player *waiter = add_player(set, false, RLK_NEVER), *holder, *later, *guest;

	guest = add_player(draw_one_of(set & ~held), dice_chance(several.dice, 20), RLK_NEVER);
	several.shares_clients = false; /* The holder's renewals are not the waiter's commands. */
	holder = add_player(held, dice_chance(several.dice, 25), RLK_NEVER);
	later = add_player(held, false, RLK_NEVER);
	ask(holder);
	settle();
	ask(waiter);
	sim_run(handover_us()); /* Its place in the queue is decided. */
	ask(later);
	visit(guest, waiter);
	settle();
	judge_silence(waiter, holder);
	release(holder);
	waiter->asked_us = sim->now_us;
	sim_fail_if(!is_served_within(waiter, 2 * handover_us()),
		    "a waiter for several names misses its turn after a long wait");
}

/* ---- 4. Nested locks ------------------------------------------------------------------------- */

static void add_nester(bool reverses, uint64_t hold_us)
{
	struct player *player = new_player(hold_us);
	unsigned set = draw_names(0, PICK(several.dice, 2, 2, 3));

	player->reads = dice_chance(several.dice, 20);
	for (unsigned i = 0; i < NAMES_MAX; i++) {
		unsigned name = 1U << (reverses ? NAMES_MAX - 1 - i : i);

		if ((set & name) != 0) {
			add_lock(player, name);
		}
	}
}

/* Among themselves, the nesting programs cannot deadlock, so one of them waits only for a name that
 * a waiter keeps. Within one trip, each waiter parks on a name that is really held. */
static void play_nests(void)
{
	uint64_t hold_us = rlk_us(PICK(several.dice, 5, 50, 200));
	uint64_t limit_us = hold_us + handover_us() + SPLIT_US, until_us;
	bool reverses = dice_chance(several.dice, 50);

	for (unsigned i = PICK(several.dice, 1, 1, 2); i > 0; i--) {
		unsigned set = draw_names(0, PICK(several.dice, 2, 3));

		limit_us += patience_per_trip_us(add_player(set, false, hold_us));
	}
	for (unsigned i = PICK(several.dice, 1, 2, 3); i > 0; i--) {
		add_nester(reverses, hold_us);
	}
	several.granted_us = sim->now_us;
	until_us = sim->now_us + TURNS * (hold_us + 2 * calm.trip_us);
	start_all(hold_us);
	while (several.busy > 0) {
		several.repeats = sim->now_us < until_us;
		sim_fail_if(sim->now_us > several.granted_us + limit_us || !sim_step(),
			    "nested locks are stuck beside a lock on several names");
	}
}

/* ---- The schedule ---------------------------------------------------------------------------- */

void calm_play_several(struct sim_dice *dice)
{
	static void (*const plays[])(void) = {play_short_holds, play_long_holds, play_held_name,
					      play_nests};

	several = (struct several){.dice = dice};
	several.name_count = PICK(dice, 3, NAMES_MAX);
	several.fenced_percent = PICK(dice, 0, 50, 100);
	several.shares_clients = dice_chance(dice, 50);
	/* Law of loss: a node that comes back has lost its reservations and subscriptions, so only
	 * the rule that counts turns holds in a rolling restart. */
	plays[calm.outage == CALM_ROLLING ? 0 : dice_between(dice, 0, 3)]();
	several.repeats = false;
}
