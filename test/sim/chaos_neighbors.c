/* chaos_neighbors.c - a schedule of clients that disagree on the servers and on the longest TTL.
 *
 * The judge's check for two holders is on, as in every schedule. Such clients exclude each other
 * only if they can reach a common server, so one server is in every list and never fails. All
 * others may crash, hang or be cut off, and another program's keys leave gaps in the leases.
 *
 * In a third of the schedules nothing fails. There, a client that has no lease must stop no other.
 */
#include "chaos.h"
#include "core/validity.h"

#define MS UINT64_C(1000)
#define COMMON 0U
#define SLOTS 2

static struct member {
	unsigned index;
	uint32_t acts, lists[RLK_LISTS_MAX], max_ttl_ms;
	struct sim_lock *locks[SLOTS];
} members[CHAOS_CLIENTS_MAX];

static struct {
	bool is_calm;
	uint32_t out; /* The nodes that are stopped or paused. */
	uint32_t strikes;
} world;

static unsigned numbers[SIM_NODES_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};

/* ---- Clients --------------------------------------------------------------------------------- */

/* Sparse lists have little in common. */
static uint32_t draw_list(struct sim_dice *dice)
{
	uint32_t nodes = (uint32_t)(dice_roll(dice) & (dice_roll(dice) | dice_roll(dice)));

	return (nodes | 1U << COMMON) & ((1U << sim->node_count) - 1);
}

static bool has_had_lease_since(const struct sim_client *except, uint64_t since_us)
{
	for (const struct sim_lock *lock = sim->locks; lock != NULL; lock = lock->next) {
		if (lock->client != except && lock->last_until_us != 0 &&
		    (lock->seen_until_us != 0 || lock->ended_us >= since_us)) {
			return true;
		}
	}
	return false;
}

static void on_tell(struct sim_lock *lock, enum rlk_event news, int status)
{
	/* Law of neighbors: a wary lease may need a node that another key has kept it from. */
	sim_fail_if(world.is_calm && news == RLK_LOST && status == REDLOCK_EEXPIRED &&
			    lock->core->config.auto_renew &&
			    lock->replies.not_renewed_us <= lock->last_seen_us,
		    "client %u cannot renew its lease beside a neighbor", lock->client->index);
	if (news != RLK_ACQUIRED) {
		return;
	}
	sim->tally.beside += status == 0 && lock->client->core.neighbors.count > 0;
	sim->tally.hindered += status != 0 && lock->core->is_hindered;
	sim_fail_if(world.is_calm && status == REDLOCK_EMISMATCH &&
			    !has_had_lease_since(lock->client, lock->asked_us[RLK_ACQUIRED]),
		    "client %u is stopped by clients that have no lease", lock->client->index);
}

static void start(struct member *member, struct sim_dice *dice)
{
	uint32_t longest_ms = sim->config.max_ttl_ms;
	struct sim_client *client;

	sim->lists = sim_lists(member->lists[0], member->lists[1]);
	sim->config.max_ttl_ms = member->max_ttl_ms;
	client = chaos->clients[member->index] = sim_client_new();
	sim->config.max_ttl_ms = longest_ms;
	client->clock.ppm = chaos_rate_ppm(dice);
	for (unsigned i = 0; i < sim->node_count; i++) { /* The common server may be the slowest. */
		client->to_us[i] = client->from_us[i] = PICK(dice, 100, 100, 500, 2000);
	}
	sim_client_start(client);
	for (unsigned i = 0; i < SLOTS; i++) {
		struct rlk_lock_config config = {.ttl_ms = member->max_ttl_ms / PICK(dice, 1, 1, 2),
						 .auto_renew = dice_chance(dice, 60),
						 .shared = dice_chance(dice, 10)};

		member->locks[i] =
			sim_lock_new(client, dice_chance(dice, 75) ? "bills" : "orders", &config);
		member->locks[i]->on_tell = on_tell;
	}
}

static void on_go_on(void *client)
{
	sim_client_resume(client);
}

/* The process ends, and the next one may have other settings. */
static void restart(struct member *member, bool kills, struct sim_dice *dice)
{
	if (kills) {
		chaos->struck[CHAOS_KILL]++;
		sim_client_kill(chaos->clients[member->index]);
	}
	sim_client_close(chaos->clients[member->index]);
	if (dice_chance(dice, 30)) {
		member->lists[0] = draw_list(dice);
		member->lists[1] = 0;
	}
	start(member, dice);
}

static void move(struct member *member, struct sim_dice *dice)
{
	uint32_t first = member->lists[member->lists[1] != 0 && dice_chance(dice, 70)];
	uint32_t second = member->lists[1] == 0 ? draw_list(dice) : 0;

	if (sim_move(chaos->clients[member->index], first, second)) {
		member->lists[0] = first;
		member->lists[1] = second;
	}
}

static void act(struct member *member, struct sim_dice *dice)
{
	struct sim_client *client = chaos->clients[member->index];
	struct sim_lock *lock = member->locks[dice_between(dice, 0, SLOTS - 1)];
	unsigned roll = (unsigned)dice_between(dice, 0, world.is_calm ? 91 : 99);

	chaos->acts++;
	if (roll < 50) {
		sim_acquire(lock, PICK(dice, 0, 0, 100, 3000, 20000));
	} else if (roll < 60) {
		sim_extend(lock);
	} else if (roll < 80) {
		sim_release(lock, true);
	} else if (roll < 83) {
		sim_cancel(lock);
	} else if (roll < 92) {
		restart(member, false, dice);
	} else if (roll < 94) {
		restart(member, true, dice);
	} else if (roll < 97) {
		move(member, dice);
	} else {
		chaos->struck[CHAOS_CLIENT_PAUSE]++;
		sim_client_pause(client);
		sim_at(sim->now_us + dice_between(dice, 0, 2 * chaos->pace_us), on_go_on, client);
	}
}

/* Clients often act at the same moment, as cron jobs do. */
static uint64_t next_us(struct sim_dice *dice)
{
	uint64_t at_us = sim->now_us + dice_between(dice, 1, chaos->pace_us / PICK(dice, 1, 4, 50));

	return dice_chance(dice, 30) ? at_us + 200 * MS - at_us % (200 * MS) : at_us;
}

static void on_act(void *data)
{
	struct member *member = data;
	unsigned actor = CHAOS_USER + member->index;
	struct sim_dice dice;

	if (chaos->over) {
		return;
	}
	if (chaos_decide(actor, member->acts, &dice) && !chaos->clients[member->index]->paused) {
		act(member, &dice);
	}
	chaos_next(actor, ++member->acts, next_us(&dice), on_act, member);
}

/* ---- Failures -------------------------------------------------------------------------------- */

static void on_return(void *data)
{
	unsigned node = *(unsigned *)data;

	if (sim->servers[node].up) {
		sim_resume(node);
	} else {
		sim_start(node);
	}
	world.out &= ~(UINT32_C(1) << node);
}

static void strike(unsigned node, struct sim_dice *dice)
{
	struct sim_client *client = chaos->clients[dice_between(dice, 0, chaos->client_count - 1)];
	uint64_t for_us = dice_between(dice, MS, chaos->pace_us / PICK(dice, 1, 1, 20));
	unsigned kind = PICK(dice, CHAOS_CUT, CHAOS_CUT, CHAOS_BREAK, CHAOS_NODE_PAUSE, CHAOS_CRASH,
			     CHAOS_CRASH);

	chaos->struck[kind]++;
	if (kind == CHAOS_CUT) {
		sim_cut(client, node, for_us);
	} else if (kind == CHAOS_BREAK) {
		sim_break(client, node);
	} else {
		world.out |= UINT32_C(1) << node;
		sim_at(sim->now_us + for_us, on_return, &numbers[node]);
		if (kind == CHAOS_NODE_PAUSE) {
			sim_pause(node);
		} else {
			sim_stop(node, SIM_FORGETS_ALL, false);
		}
	}
}

static void on_strike(void *data)
{
	struct sim_dice dice;
	bool strikes = chaos_decide(CHAOS_FATE, world.strikes, &dice);
	unsigned node = (unsigned)dice_between(&dice, 0, sim->node_count - 1);

	if (chaos->over) {
		return;
	}
	if (strikes && (node == COMMON || dice_chance(&dice, 30))) {
		node = dice_chance(&dice, 60) ? COMMON : node;
		if (sim->servers[node].up && sim_key(node, "bills") == NULL) {
			sim_plant(node, "bills", "another program",
				  (uint32_t)dice_between(&dice, 1, chaos->pace_us / MS / 4));
		}
	} else if (strikes && (world.out >> node & 1) == 0) {
		strike(node, &dice);
	}
	chaos_next(CHAOS_FATE, ++world.strikes, next_us(&dice), on_strike, data);
}

/* ---- The schedule ---------------------------------------------------------------------------- */

void chaos_neighbors_play(uint64_t seed)
{
	struct sim_dice dice = dice_for(seed, UINT64_MAX);
	bool lists_differ = dice_chance(&dice, 75), ttls_differ = !lists_differ || seed % 4 == 0;

	sim_new(lists_differ ? PICK(&dice, 3, 5, 5, 6, 7) : PICK(&dice, 3, 3, 5), seed);
	sim->posts_notices = true;
	sim->names_differ = dice_chance(&dice, 30);
	sim->jitter_us = PICK(&dice, 0, 200, 1000);
	sim->config.max_ttl_ms = PICK(&dice, 1200, 3000, 9000);
	sim->config.node_timeout_ms = 100;
	chaos->pace_us = rlk_us(sim->config.max_ttl_ms);
	chaos->client_count = (unsigned)dice_between(&dice, 2, CHAOS_CLIENTS_MAX);
	world.is_calm = seed % 3 == 0;
	world.out = world.strikes = 0;
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim->servers[i].clock.ppm = chaos_rate_ppm(&dice);
	}
	for (unsigned i = 0; i < chaos->client_count; i++) {
		members[i] = (struct member){
			.index = i,
			.lists = {lists_differ ? draw_list(&dice) : (1U << sim->node_count) - 1},
			.max_ttl_ms = sim->config.max_ttl_ms / (ttls_differ && i % 2 == 1 ? 6 : 1)};
		start(&members[i], &dice);
		chaos_next(CHAOS_USER + i, 0, sim->now_us, on_act, &members[i]);
	}
	if (!world.is_calm) {
		chaos_next(CHAOS_FATE, 0, next_us(&dice), on_strike, NULL);
	}
	sim_run(dice_between(&dice, 2 * chaos->pace_us, 6 * chaos->pace_us));
	chaos->over = true;
	while (world.out != 0 && sim_step()) {
	}
}
