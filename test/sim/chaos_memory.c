/* chaos_memory.c - what nodes remember after a crash, a promotion, or in another server's place,
 * and what they show of it; and an administrator, who vouches for nodes that look new. */
#include <stdlib.h>
#include <string.h>

#include "chaos.h"
#include "core/guard/guard.h"
#include "core/validity.h"

static enum sim_memory any_memory(struct sim_dice *dice)
{
	return dice_chance(dice, 50)   ? SIM_FORGETS_ALL
	       : dice_chance(dice, 50) ? SIM_FORGETS_SOME
				       : SIM_KEEPS_ALL;
}

/* A node that syncs every write may still come back from a snapshot. Of one that has stopped
 * syncing, clients have to know before it forgets: that much an administrator promises. */
void chaos_crash(unsigned node, struct sim_dice *dice)
{
	const struct sim_server *server = &sim->servers[node];
	enum sim_memory memory = any_memory(dice);
	bool keeps_all = chaos->durable || (server->durable && !dice_chance(dice, 30)) ||
			 (!server->durable && server->data.synced);

	keeps_all &= sim_assumes(SIM_VISIBLE_LOSS);
	sim_stop(node, keeps_all ? SIM_KEEPS_ALL : memory, dice_chance(dice, 30));
}

/* Of a replica. Its connections may stay. */
void chaos_promote(unsigned node, struct sim_dice *dice)
{
	/* SIM_CLIENTS_AGREE: another library knows no restart guard. */
	bool keeps_all = chaos->durable || chaos->foreign;
	enum sim_memory memory = keeps_all ? SIM_KEEPS_ALL : any_memory(dice);

	if (!sim->servers[node].replica || !dice_chance(dice, 50)) {
		return;
	}
	if (dice_chance(dice, 50)) {
		sim_promote(node, memory);
	} else {
		sim_promote_anew(node, memory);
	}
}

void chaos_take_over(unsigned node, struct sim_dice *dice)
{
	sim_take_over(node, any_memory(dice));
}

/* To the server that was there before, which has copied the data of this one. */
void chaos_hand_back(unsigned node, struct sim_dice *dice)
{
	if (sim->servers[node].past_process != 0 && dice_chance(dice, 50)) {
		sim_hand_back(node, any_memory(dice));
	}
}

/* ---- Nodes that look old --------------------------------------------------------------------- */

#define HOUR_US UINT64_C(3600000000)

static uint64_t any_age_us(struct sim_dice *dice)
{
	return dice_between(dice, 0, dice_chance(dice, 30) ? 4000000 : HOUR_US);
}

/* A minority may be replaced without a trace, and so may a single server that is remote. Lists that
 * change may be of any size. */
void chaos_draw_histories(void)
{
	struct sim_dice dice = dice_for(sim->seed, 4710);
	unsigned unused =
		!chaos->durable && dice_chance(&dice, 40) ? (dice_chance(&dice, 60) ? 100 : 60) : 0;
	unsigned i, most = chaos->moves || sim->node_count < 4 ? 1 : sim->node_count / 2;

	for (i = 0; i < most; i++) {
		chaos->replaceable |= UINT32_C(1) << dice_between(&dice, 0, sim->node_count - 1);
	}
	if (chaos->moves) {
		chaos->replaceable &= ~chaos_lists_irreplaceable();
	}
	for (i = 0; i < sim->node_count; i++) {
		struct sim_server *server = &sim->servers[i];

		server->counts_no_wakeups = dice_chance(&dice, 50);
		server->hides_commands = dice_chance(&dice, 3);
		server->is_local = dice_chance(&dice, 50);
		if (server->is_local && (chaos->moves || sim->node_count == 1)) {
			chaos->replaceable &= ~(UINT32_C(1) << i);
		}
		if (dice_chance(&dice, unused)) {
			sim_never_used(i);
		}
	}
	if (!sim_assumes(SIM_STABLE_ADDRESSES)) {
		chaos->replaceable = UINT32_MAX;
	}
}

/* A client that knew the old server would give the new one away. So a client that has nothing at
 * stake there forgets it, as if it had only just been started. */
static void forget_server(struct sim_client *client, unsigned server)
{
	const struct sim_lock *lock;
	unsigned i;

	for (lock = client->locks; lock != NULL; lock = lock->next_live) {
		if (lock->core->attempt != NULL) {
			return;
		}
	}
	for (i = 0; i < client->core.node_count; i++) {
		if (client->route[i] == server) {
			client->links[i].seen.number = 0;
			client->links[i].met = (struct sim_acquaintance){0};
			client->nodes[i].occupant = (struct rlk_occupant){.born_us = 0};
		}
	}
}

static bool all_have_met(unsigned node)
{
	for (unsigned i = 0; i < chaos->client_count; i++) {
		const struct sim_acquaintance *met = &chaos->clients[i]->links[node].met;

		if (met->server != node || met->login_us <= sim->servers[node].lost_us) {
			return false;
		}
	}
	return true;
}

/* A client takes a switch for a restart if the new server's data is no older than its own absence,
 * plus the allowance for drift. Returns true if that can happen to a disconnected client before the
 * former server's grants have expired. */
static bool may_look_restarted(unsigned node)
{
	const struct sim_server *server = &sim->servers[node];
	uint64_t age_us = rlk_until(sim_clock_read(&server->clock), server->data.born_us);
	uint64_t end_us = sim->now_us + rlk_us(sim->config.max_ttl_ms);

	age_us -= age_us >= RLK_ADMITTED_AGE_US ? RLK_ADMITTED_AGE_US : 0;
	for (unsigned i = 0; i < chaos->client_count; i++) {
		const struct sim_client *client = chaos->clients[i];
		uint64_t left_us = client->links[node].met.left_us;
		uint64_t away_us = sim_clock_at(&client->clock, end_us) -
				   sim_clock_at(&client->clock, left_us);

		if (left_us != 0 && age_us <= away_us + away_us * sim->config.drift_ppm / 1000000) {
			return true;
		}
	}
	return false;
}

/* A used server takes over. It first restarts as a server that is not durable, unless every client
 * can see the switch. */
static void install_used(unsigned node, struct sim_dice *dice)
{
	bool is_visible = chaos->switches && all_have_met(node);

	sim_switch(node, dice_chance(dice, 50));
	if ((!is_visible || may_look_restarted(node)) && sim_assumes(SIM_STABLE_ADDRESSES)) {
		sim_save(node);
		sim_stop(node, SIM_FORGETS_SOME, false);
		sim_start(node);
	} else if (dice_chance(dice, 30)) { /* A durable restart does not make it new. */
		sim->servers[node].lost_unseen = false;
		sim_stop(node, SIM_KEEPS_ALL, false);
		sim_start(node);
	}
}

void chaos_replace(unsigned node, struct sim_dice *dice)
{
	unsigned i;

	/* After a detour, a client cannot tell which server a new one has replaced. */
	if (!sim->servers[node].up ||
	    ((chaos->crossed >> node & 1) != 0 && sim_assumes(SIM_STABLE_ADDRESSES))) {
		return;
	}
	if (chaos->switches || dice_chance(dice, 10)) {
		install_used(node, dice);
	} else if ((chaos->may_change || (chaos->replaceable >> node & 1) != 0) &&
		   dice_chance(dice, 80)) {
		sim_replace(node, SIM_FORGETS_ALL, any_age_us(dice));
		for (i = 0; i < chaos->client_count; i++) {
			forget_server(chaos->clients[i], node);
		}
		if (!chaos->may_change && dice_chance(dice, 70)) {
			chaos_rival_start(node, dice);
		}
	} else if (dice_chance(dice, 50)) {
		sim_replace_by_replica(node, SIM_FORGETS_ALL, any_age_us(dice));
	} else {
		sim_restart_with_clock_behind(node, SIM_FORGETS_ALL, HOUR_US);
	}
}

void chaos_wipe(unsigned node, struct sim_dice *dice)
{
	const struct sim_server *server = &sim->servers[node];
	enum sim_wipe how = (enum sim_wipe)dice_between(dice, 0, SIM_WIPES - 1);

	/* SIM_VISIBLE_LOSS: only the list of lives shows a deletion, and the oldest clients keep
	 * none. */
	if (server->up && !server->replica && (how != SIM_DELETION || server->data.listed > 0)) {
		sim_wipe(node, how);
	}
}

/* No connection breaks. SIM_VISIBLE_LOSS: statistics are not reset while they hide an eviction, and
 * no swap brings back data that was under this database's number. */
void chaos_erase(unsigned node, struct sim_dice *dice)
{
	const struct sim_server *server = &sim->servers[node];
	bool is_free = !sim_assumes(SIM_VISIBLE_LOSS);
	/* SIM_CLIENTS_AGREE: another library knows no restart guard. */
	bool keeps_all = chaos->durable || chaos->foreign;
	unsigned way = (unsigned)dice_between(dice, 0, 9);

	if (!server->up || server->replica) {
		return;
	}
	if (way == 0 || keeps_all) {
		sim_back_up(node);
	} else if (way == 1 &&
		   (is_free || (server->statistics.evictions == 0 && server->data.born_us != 0))) {
		sim_reset_statistics(node);
	} else if (way == 2) {
		sim_swap(node, is_free);
	} else if (way > 4 && server->evicts) {
		sim_evict(node, (unsigned)dice_between(dice, 0, 7));
	} else {
		sim_flush(node);
	}
}

/* CONFIG SET appendfsync. Clients may log in again. */
void chaos_switch_syncing(unsigned node, struct sim_dice *dice)
{
	struct sim_server *server = &sim->servers[node];
	unsigned i;

	server->durable = !server->durable;
	sim_note("node %u syncs %s", node, server->durable ? "every write" : "at times");
	for (i = 0; i < chaos->client_count && dice_chance(dice, 50); i++) {
		sim_break(chaos->clients[i], node);
	}
}

/* ---- An administrator ------------------------------------------------------------------------ */

/* What lib/redis/admit.c asks of each node: first to look, and to write when all look new. */
struct visit {
	struct sim_server *server;
	bool is_true; /* What is vouched for. */
	unsigned runs, wipes;
	char run_id[RLK_RUN_ID_MAX];
	struct sim_facts facts;
	struct sim_seen seen;
};

static enum sim_admission ask(struct visit *visit, uint64_t age_us)
{
	const struct sim_word_given word = {
		.life_us = rlk_key_life_us(sim->config.max_ttl_ms, sim->config.drift_ppm),
		.age_us = age_us,
	};

	return sim_server_admit(visit->server, &visit->facts, &visit->seen, &word);
}

static bool answers(const struct sim_server *server)
{
	return server->up && !server->paused && !server->replica;
}

/* It comes late. If the server was restarted or promoted meanwhile, the connection is closed, and
 * it does not come at all, unless there is a proxy in between. SIM_VISIBLE_LOSS: no server is wiped
 * meanwhile, and no durable one is replaced by an empty one. */
static void on_word(void *data)
{
	struct visit *visit = data;
	struct sim_server *server = visit->server;
	bool same = server->runs == visit->runs;
	bool has_proxy = (chaos->trouble >> CHAOS_TAKE_OVER & 1) != 0 &&
			 (!visit->facts.synced || !sim_assumes(SIM_VISIBLE_LOSS));

	if (answers(server) && (has_proxy || same) && server->wipes == visit->wipes &&
	    ask(visit, RLK_ADMITTED_AGE_US) == SIM_ADMITTED) {
		sim_note("node %u is vouched for", server->index);
		server->vouched_us = same && visit->is_true ? sim->now_us : server->vouched_us;
	}
	free(visit);
}

static struct visit *log_in(struct sim_server *server, bool is_true)
{
	struct visit *visit = sim_alloc(sizeof *visit);

	*visit = (struct visit){.server = server,
				.is_true = is_true,
				.runs = server->runs,
				.wipes = server->wipes,
				.facts = sim_server_facts(server)};
	memcpy(visit->run_id, server->run_id, sizeof visit->run_id);
	visit->facts.run_id = visit->run_id;
	return visit;
}

/* @is_true: no lock was ever taken with these nodes. */
static void look_at_all(struct sim_dice *dice, bool is_true)
{
	struct visit *visits[SIM_NODES_MAX] = {0};
	unsigned i, new = 0;

	for (i = 0; i < sim->node_count; i++) {
		visits[i] = log_in(&sim->servers[i], is_true);
		new += answers(visits[i]->server) && ask(visits[i], 0) == SIM_NEW;
	}
	sim_note("%u nodes look new", new);
	for (i = 0; i < sim->node_count; i++) {
		/* If all look new and are not, nothing can tell. */
		if (sim_may_vouch(new) &&
		    (is_true || new < sim->node_count || !sim_assumes(SIM_VISIBLE_LOSS))) {
			sim_at(sim->now_us + dice_between(dice, 0, chaos->pace_us), on_word,
			       visits[i]);
		} else {
			free(visits[i]);
		}
	}
}

void chaos_admit(struct sim_dice *dice)
{
	look_at_all(dice, false);
}

/* chaos_minority.c plants the tokens of a clock that has since been set back by days. If the node
 * forgot them, its clock would be no bound on what it has granted. */
static bool must_keep_fences(const struct sim_server *server)
{
	for (unsigned i = 0; chaos->fenced && i < SIM_KEYS_MAX; i++) {
		if (server->data.keys[i].fence > sim_clock_read(&server->clock) + HOUR_US) {
			return sim_assumes(SIM_STEADY_CLOCKS);
		}
	}
	return false;
}

/* With early votes, a node may have granted a lock by now, and forgotten it. */
static void on_first_visit(void *data)
{
	bool is_true = true;
	unsigned i;

	(void)data;
	if ((chaos->replaceable & ~chaos->crossed & 1) != 0 && sim->servers[0].up &&
	    dice_chance(&chaos->dice, 50) && !must_keep_fences(&sim->servers[0])) {
		sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
	}
	for (i = 0; i < sim->node_count; i++) {
		is_true &=
			sim->servers[i].lost_us == 0 || sim->servers[i].asked[RLK_OP_ACQUIRE] == 0;
	}
	look_at_all(&chaos->dice, is_true);
}

/* The nodes are new, and clients want locks before an administrator has vouched for the nodes. */
void chaos_new_nodes(void)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim_never_used(i);
	}
	sim_at(sim->now_us + dice_between(&chaos->dice, 0, chaos->pace_us), on_first_visit, NULL);
}
