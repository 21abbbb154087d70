/* chaos_faults.c - what goes wrong, what that does to a client or to a node, and when it is well
 * again. */
#include <stdlib.h>

#include "chaos.h"
#include "core/base/list.h"

struct fault {
	struct fault *next, **at;
	enum chaos_trouble kind;
	unsigned node;
	struct sim_client *client;
	struct sim_dice dice;
};

/* Those that have a pending event. A schedule may end before it is due. */
static struct fault *faults;

static struct fault *new_fault(enum chaos_trouble kind, struct sim_client *client, unsigned node,
			       const struct sim_dice *dice)
{
	struct fault *fault = sim_alloc(sizeof *fault);

	*fault = (struct fault){.kind = kind, .node = node, .client = client, .dice = *dice};
	RLK_LIST_ADD(faults, fault);
	return fault;
}

static void free_fault(struct fault *fault)
{
	RLK_LIST_REMOVE(fault);
	free(fault);
}

void chaos_faults_free(void)
{
	struct fault *fault;

	while ((fault = faults) != NULL) {
		faults = fault->next;
		free(fault);
	}
}

static void break_client(struct sim_client *client)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim_break(client, i);
	}
}

static void storm(struct fault *fault)
{
	unsigned i;

	if (!dice_chance(&fault->dice, 50)) {
		break_client(fault->client);
		return;
	}
	for (i = 0; i < chaos->client_count; i++) {
		sim_break(chaos->clients[i], fault->node);
	}
}

static void kill(struct sim_client *client, struct sim_dice *dice)
{
	bool same_tokens = dice_chance(dice, 60);
	struct sim_lock *lock;
	unsigned i;

	if (sim->client_count >= CHAOS_CLIENTS_MAX + 3) {
		return;
	}
	for (i = 0; chaos->clients[i] != client; i++) {
	}
	sim_client_kill(client);
	for (lock = client->locks; lock != NULL && same_tokens; lock = lock->next_live) {
		lock->handed_over = lock->core->config.token_len > 0;
		lock->rules.let_go |= lock->handed_over;
	}
	sim_judge(client);
	chaos_replace_client(i, same_tokens, dice);
}

/* Within the margin: what the clocks' rates leave of the allowance for drift, and once in the life
 * of any lease. Not back where a node may forget its fencing tokens: it would take its clock, less
 * than it was, for what it has granted at most. */
static void set_clock(unsigned node, struct sim_dice *dice)
{
	uint64_t most_us = (uint64_t)chaos->ttl_ms * 3 / 4 * sim->config.drift_ppm / 2000;
	bool back = dice_chance(dice, 50) && (chaos->durable || !chaos->fenced);
	int64_t by_us = (int64_t)(dice_chance(dice, 50) ? most_us : dice_between(dice, 0, most_us));

	if (!sim_assumes(SIM_STEADY_CLOCKS)) {
		by_us = (int64_t)dice_between(dice, 0, chaos->pace_us);
	} else if (chaos->clock_set_us[node] + 3000 * (uint64_t)sim->config.max_ttl_ms >
		   sim->now_us) {
		return;
	}
	chaos->clock_set_us[node] = sim->now_us;
	sim_set_clock(node, back ? -by_us : by_us);
}

/* A client cannot tell a detour to a server that has lost its data from a restart of the right one.
 * So the two do not happen to one server within the life of a lease. */
static bool is_long_ago(uint64_t at_us)
{
	return at_us + 1200 * (uint64_t)sim->config.max_ttl_ms < sim->now_us ||
	       !sim_assumes(SIM_STABLE_ADDRESSES);
}

static bool may_lose_data(unsigned node)
{
	/* SIM_STEADY_CLOCKS: chaos_minority.c gives nodes fencing tokens that no floor would cover.
	 */
	if (chaos->over) {
		return false;
	}
	for (const struct sim_client *client = sim->clients; client != NULL;
	     client = client->next) {
		for (unsigned i = 0; i < sim->node_count; i++) {
			if (client->leads_to[i] != i &&
			    (i == node || client->leads_to[i] == node)) {
				return is_long_ago(sim->now_us);
			}
		}
	}
	/* Only independent servers have detours. */
	return sim->servers[node].group != NULL || is_long_ago(chaos->detour_us[node]);
}

static void lead(struct sim_client *client, unsigned address, unsigned server)
{
	if (client->leads_to[address] == server) {
		return;
	}
	sim_note("client %u: address %u leads to node %u", client->index, address, server);
	chaos->detour_us[address] = chaos->detour_us[client->leads_to[address]] = sim->now_us;
	client->leads_to[address] = server;
	for (unsigned i = 0; i < client->core.node_count; i++) {
		if (client->route[i] == address) {
			sim_break(client, i);
		}
	}
}

/* The address of the other server follows a moment later, so that the two trade places. */
static void on_trade(void *data)
{
	struct fault *fault = data;
	unsigned server = fault->client->leads_to[fault->node];

	if (!chaos->over) {
		lead(fault->client, server, fault->node);
	}
	free_fault(fault);
}

/* A renewal that finds its key is not checked. So until the next check, a client cannot tell that
 * an address leads to the process that has secretly taken over another of its connections. */
static bool is_settled(unsigned node)
{
	return is_long_ago(sim->servers[node].lost_us) &&
	       is_long_ago(sim->servers[node].taken_over_us);
}

void chaos_lead_astray(struct sim_client *client, unsigned node, struct sim_dice *dice)
{
	unsigned server = (unsigned)dice_between(dice, 0, sim->node_count - 1);

	if ((chaos->crossed >> node & chaos->crossed >> server & 1) != 0 && is_settled(node) &&
	    is_settled(server)) {
		lead(client, node, server);
		if (!chaos->over && dice_chance(dice, 40)) {
			sim_at(sim->now_us + dice_between(dice, 0, 6 * sim->latency_us), on_trade,
			       new_fault(CHAOS_TWIN, client, node, dice));
		}
	}
}

static void harm_client(struct fault *fault)
{
	struct sim_dice *dice = &fault->dice;

	switch (fault->kind) {
	case CHAOS_BREAK:
		sim_break(fault->client, fault->node);
		break;
	case CHAOS_STORM:
		storm(fault);
		break;
	case CHAOS_CUT:
		sim_cut(fault->client, fault->node, dice_between(dice, 0, chaos->pace_us));
		break;
	case CHAOS_SILENCE:
		sim_silence(fault->client, fault->node,
			    dice_chance(dice, 50) ? SIM_TO_SERVER : SIM_TO_CLIENT,
			    dice_between(dice, 0, chaos->pace_us));
		break;
	case CHAOS_CLIENT_PAUSE:
		sim_client_pause(fault->client);
		break;
	case CHAOS_SUSPEND: /* A laptop is closed: when it is opened, its connections are gone. */
		sim_client_pause(fault->client);
		break_client(fault->client);
		break;
	case CHAOS_KILL:
		kill(fault->client, dice);
		break;
	case CHAOS_WALL_CLOCK:
		fault->client->wall.base_us = chaos_wall_us(dice);
		break;
	case CHAOS_NO_MEMORY:
		fault->client->fail_percent = 20;
		break;
	case CHAOS_NO_ENTROPY:
		fault->client->no_entropy = true;
		break;
	case CHAOS_DEAF:
		sim_deafen(fault->client, fault->node);
		break;
	case CHAOS_LIES:
		sim_ear_lie(fault->client, fault->node, dice);
		break;
	case CHAOS_TWIN:
		chaos_lead_astray(fault->client, fault->node, dice);
		break;
	default:
		break;
	}
}

static void harm_node(struct fault *fault)
{
	bool up = sim->servers[fault->node].up;

	switch (fault->kind) {
	case CHAOS_CRASH:
		if (up && may_lose_data(fault->node)) {
			chaos_crash(fault->node, &fault->dice);
		} else if (up) {
			sim_stop(fault->node, SIM_KEEPS_ALL, false);
		}
		break;
	case CHAOS_SAVE:
		sim_save(fault->node);
		break;
	case CHAOS_NODE_PAUSE:
		sim_pause(fault->node);
		break;
	case CHAOS_NODE_CLOCK:
		set_clock(fault->node, &fault->dice);
		break;
	case CHAOS_SLOW:
		sim->slow_percent = 10;
		sim->slow_us = chaos->pace_us;
		break;
	case CHAOS_ERRORS:
		sim->servers[fault->node].error_percent = 30;
		break;
	case CHAOS_BARRED:
		if (up) {
			sim_demote(fault->node);
		}
		break;
	case CHAOS_TAKE_OVER:
		if (up && may_lose_data(fault->node)) {
			chaos_take_over(fault->node, &fault->dice);
		}
		break;
	case CHAOS_SYNC:
		chaos_switch_syncing(fault->node, &fault->dice);
		break;
	case CHAOS_REPLACE:
		chaos_replace(fault->node, &fault->dice);
		break;
	case CHAOS_WIPE:
		if (may_lose_data(fault->node)) {
			chaos_wipe(fault->node, &fault->dice);
		}
		break;
	case CHAOS_ERASE:
		if (may_lose_data(fault->node)) {
			chaos_erase(fault->node, &fault->dice);
		}
		break;
	case CHAOS_ADMIT:
		chaos_admit(&fault->dice);
		break;
	default:
		break;
	}
}

static void mend_node(unsigned node)
{
	bool is_independent = sim->servers[node].group == NULL;

	if (is_independent && !sim->servers[node].up) {
		sim_start(node);
	}
	if (sim->servers[node].paused) {
		sim_resume(node);
	}
	sim->servers[node].error_percent = 0;
	if (is_independent && sim->servers[node].replica) {
		sim_promote(node, SIM_KEEPS_ALL);
	}
}

static void mend_client(struct sim_client *client)
{
	client->fail_percent = 0;
	client->no_entropy = false;
	sim_client_resume(client);
}

static void on_mend(void *data)
{
	struct fault *fault = data;

	switch (fault->kind) {
	case CHAOS_CRASH:
	case CHAOS_NODE_PAUSE:
	case CHAOS_ERRORS:
		mend_node(fault->node);
		break;
	case CHAOS_BARRED:
		if (may_lose_data(fault->node)) {
			chaos_promote(fault->node, &fault->dice);
		}
		mend_node(fault->node);
		break;
	case CHAOS_TAKE_OVER:
		if (may_lose_data(fault->node)) {
			chaos_hand_back(fault->node, &fault->dice);
		}
		break;
	case CHAOS_SYNC:
		chaos_switch_syncing(fault->node, &fault->dice);
		break;
	case CHAOS_ERASE:
		sim_client_check(fault->client);
		break;
	case CHAOS_TWIN:
		lead(fault->client, fault->node, fault->node);
		break;
	case CHAOS_CLIENT_PAUSE:
	case CHAOS_SUSPEND:
	case CHAOS_NO_MEMORY:
	case CHAOS_NO_ENTROPY:
		mend_client(fault->client);
		break;
	case CHAOS_SLOW:
		sim->slow_percent = 0;
		break;
	default:
		break;
	}
	free_fault(fault);
}

static unsigned any_kind(struct sim_dice *dice)
{
	unsigned kinds = chaos->trouble & ((1U << CHAOS_TROUBLE_KINDS) - 1);
	unsigned count = (unsigned)__builtin_popcount(kinds);
	unsigned chosen = count == 0 ? 0 : (unsigned)dice_between(dice, 0, count - 1), kind;

	for (kind = 0; kind < CHAOS_TROUBLE_KINDS; kind++) {
		if ((kinds >> kind & 1) != 0 && chosen-- == 0) {
			break;
		}
	}
	return kind;
}

static struct fault *draw_fault(struct sim_dice *dice)
{
	unsigned kind = any_kind(dice), node = (unsigned)dice_between(dice, 0, sim->node_count - 1);
	struct sim_client *client = chaos->clients[dice_between(dice, 0, chaos->client_count - 1)];

	return kind == CHAOS_TROUBLE_KINDS
		       ? NULL
		       : new_fault((enum chaos_trouble)kind, client, node, dice);
}

/* A group's master may hang or fail like any server. chaos_failovers.c does the rest. */
static bool aim(struct fault *fault)
{
	const unsigned of_data = 1U << CHAOS_CRASH | 1U << CHAOS_SAVE | 1U << CHAOS_NODE_CLOCK |
				 1U << CHAOS_BARRED | 1U << CHAOS_SYNC | 1U << CHAOS_WIPE |
				 1U << CHAOS_REPLACE | 1U << CHAOS_TAKE_OVER;
	const struct sim_place_use *place = &sim->places[fault->node];

	if (place->group != NULL && (fault->kind == CHAOS_NODE_PAUSE ||
				     fault->kind == CHAOS_ERRORS || fault->kind == CHAOS_ERASE)) {
		fault->node = sim_group_master(place->group, place->slot)->index;
	}
	return place->group == NULL || (of_data >> fault->kind & 1) == 0;
}

static void on_strike(void *data)
{
	struct fault *fault = data;
	struct sim_dice *dice = &fault->dice;
	uint64_t most_us = dice_chance(dice, 50)  ? chaos->pace_us / 10
			   : dice_chance(dice, 4) ? 2500000
						  : chaos->pace_us * 3 / 2;
	uint64_t least_us = 0;

	if (chaos->over || fault->client->killed || fault->client->closing || !aim(fault)) {
		free_fault(fault);
		return;
	}
	sim_note("trouble: %s (node %u, client %u)", chaos_troubles[fault->kind], fault->node,
		 fault->client->index);
	chaos->struck[fault->kind]++;
	harm_client(fault);
	harm_node(fault);
	if (dice_chance(dice, fault->kind == CHAOS_TWIN ? 70 : 10)) {
		chaos_act_soon(fault->client, dice);
	}
	if (fault->kind == CHAOS_SUSPEND || fault->kind == CHAOS_CLIENT_PAUSE) {
		least_us = dice_chance(dice, 40) ? chaos->pace_us : 0; /* For a lease to end. */
	}
	sim_at(sim->now_us + least_us + dice_between(dice, 0, most_us), on_mend, fault);
}

void chaos_trouble_soon(struct sim_client *client, struct sim_dice *dice)
{
	struct fault *fault = draw_fault(dice);
	uint64_t most_us = 4 * sim->latency_us + sim->jitter_us;
	unsigned breaks = (chaos->trouble >> CHAOS_BREAK & 1) * 60;

	if (fault != NULL) {
		/* Prefer a broken connection: then the client does not know what was executed. */
		fault->kind = dice_chance(dice, breaks) ? CHAOS_BREAK : fault->kind;
		fault->client = client;
		sim_at(sim->now_us + dice_between(dice, 0, most_us), on_strike, fault);
	}
}

static void on_fate(void *data)
{
	struct chaos_fate *fate = data;
	struct fault *fault;
	struct sim_dice dice;

	if (chaos->over) {
		return;
	}
	if (chaos_decide(fate->actor, fate->strikes, &dice)) {
		fault = draw_fault(&dice);
		if (fault != NULL) {
			on_strike(fault);
		}
	}
	fate->strikes++;
	chaos_next(fate->actor, fate->strikes, chaos_moment_us(&dice), on_fate, fate);
}

void chaos_trouble_start(void)
{
	for (unsigned i = 0; i < CHAOS_FATES; i++) {
		chaos->fates[i] = (struct chaos_fate){.actor = CHAOS_FATE + i};
		chaos_next(CHAOS_FATE + i, 0, chaos_moment_us(&chaos->dice), on_fate,
			   &chaos->fates[i]);
	}
}

void chaos_heal(void)
{
	struct sim_client *client;
	struct sim_conn *conn;

	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_place_use *place = &sim->places[i];

		mend_node(i);
		for (unsigned host = 0; place->group != NULL && host < SIM_HOSTS; host++) {
			mend_node(sim_group_server(place->group, place->slot, host)->index);
		}
	}
	chaos_failovers_end();
	for (conn = sim->conns; conn != NULL; conn = conn->next) {
		if (conn->dead && !conn->detached) { /* As TCP's keepalive would find out. */
			sim_conn_break(conn);
		}
	}
	sim->slow_percent = 0;
	sim->jitter_us = sim->lazy_us = 0;
	for (client = sim->clients; client != NULL; client = client->next) {
		mend_client(client);
		sim_client_check(client);
		for (unsigned i = 0; i < sim->node_count; i++) {
			client->cut_until_us[i][SIM_TO_SERVER] = 0;
			client->cut_until_us[i][SIM_TO_CLIENT] = 0;
			lead(client, i, i);
			client->to_us[i] = client->from_us[i] = 100; /* Below any timeout. */
		}
	}
}
