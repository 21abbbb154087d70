/* test_history_vs_sim.c - a real server records the same history as a node of the simulator.
 *
 * parts/history.lua reads the statistics of the process, so the invented processes of
 * test_restart_guard_vs_sim.c never reach it. Here the server is really restarted, promoted and
 * flushed. Uptime, CPU time and wakeups are not compared, because the simulator invents them. */
#include "../sim/sim.h"
#include "redis/restart_guard.h"
#include "redis/script.h"
#include "rig.h"
#include "sandbox.h"

#include <hiredis/hiredis.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEPS 1500
#define CLIENTS 3
#define INCARNATION "redlock:incarnation"
#define FUTURE_US UINT64_C(8000000000000000)
#define TEXT_MAX 400

static const char *const keys[] = {INCARNATION, INCARNATION ":lives", INCARNATION ":ran"};

struct snapshot {
	char values[COUNT(keys)][TEXT_MAX];
	struct sim_data data;
};

static struct server *server;
static struct sim_server *node;
static struct sim_dice dice;
static unsigned step, histories, unused_port;
static bool hides_run_id;
static struct client {
	char life[64];	      /* What the server has told it... */
	struct sim_seen seen; /* ...and the simulated node. */
} clients[CLIENTS];

/* ---- What happens to both -------------------------------------------------------------------- */

static void save(struct snapshot *snapshot)
{
	for (size_t i = 0; i < COUNT(keys); i++) {
		redisReply *reply = server_command(server, "GET %s", keys[i]);

		(void)snprintf(snapshot->values[i], TEXT_MAX, "%s", reply->str ? reply->str : "");
		freeReplyObject(reply);
	}
	snapshot->data = node->data;
}

static void restore(const struct snapshot *snapshot)
{
	for (size_t i = 0; i < COUNT(keys); i++) {
		const char *value = snapshot->values[i];

		server_do(server, value[0] != '\0' ? "SET %s %s" : "DEL %s", keys[i], value);
	}
	node->data = snapshot->data;
}

static void restart(void)
{
	static struct snapshot disk;
	redisReply *info;

	save(&disk);
	server_restart_empty(server);
	sim_stop(0, SIM_KEEPS_ALL, false);
	sim_start(0);
	restore(&disk);
	node->durable = dice_chance(&dice, 50);
	info = server_command(server, "INFO server");
	ck_assert_int_eq(sscanf(strstr(info->str, "run_id:"), "run_id:%40s", node->run_id), 1);
	freeReplyObject(info);
	if (hides_run_id) {
		node->run_id[0] = '\0';
		node->started_us = 0; /* It is the client that limits born by the uptime. */
	}
}

static void demote_and_promote(void)
{
	server_do(server, "REPLICAOF 127.0.0.1 %u", unused_port);
	server_do(server, "REPLICAOF NO ONE");
	sim_demote(0);
	sim_promote(0, SIM_KEEPS_ALL);
}

static void evict_all(void)
{
	server_do(server, "SET " NAME " x");
	server_do(server, "CONFIG SET maxmemory-policy allkeys-random");
	server_do(server, "CONFIG SET maxmemory 1");
	while (server_number(server, "DBSIZE") > 0) {
		/* Each command lets the server evict more. */
	}
	server_do(server, "CONFIG SET maxmemory 0");
}

static void wipe(enum sim_wipe how)
{
	if (how == SIM_EVICTION) {
		evict_all();
	} else {
		server_do(server, how == SIM_DELETION ? "DEL " INCARNATION : "FLUSHALL");
	}
	if (how == SIM_FLUSH_AND_RESET) {
		server_do(server, "CONFIG RESETSTAT");
	}
	sim_wipe(0, how);
	if (!servers_have(SERVER_SUBCOMMAND_STATS)) {
		node->statistics.resets = 0;
	}
}

/* As if the clock had been ahead when the incarnation was written. */
static void postdate(void)
{
	redisReply *reply = server_command(server, "GET " INCARNATION);

	if (reply->str != NULL) {
		node->data.born_us = FUTURE_US;
		server_do(server, "SET " INCARNATION " %b:%" PRIu64 ":%d", reply->str,
			  strcspn(reply->str, ":"), FUTURE_US, node->data.synced);
	}
	freeReplyObject(reply);
}

/* ---- Logins ---------------------------------------------------------------------------------- */

static void describe(const struct rlk_enrolment *found, char text[TEXT_MAX])
{
	const struct rlk_history *history = &found->history;

	(void)snprintf(text, TEXT_MAX,
		       "born %" PRIu64 ", logins %" PRIu64 ", resets %" PRIu64 ", flushes %" PRIu64
		       ", replica %d, evicted %d, rewound %" PRIu64 ", other %" PRIu64,
		       found->born_us, history->time_calls, history->resets, history->flushes,
		       history->replication != 0, history->evictions != 0, history->rewound,
		       history->other_us);
}

static unsigned long long evicted_keys(void)
{
	redisReply *info = server_command(server, "INFO stats");
	unsigned long long count = strtoull(
		strstr(info->str, "\nevicted_keys:") + strlen("\nevicted_keys:"), NULL, 10);

	freeReplyObject(info);
	return count;
}

static struct rlk_enrolment run_script(struct client *client, uint64_t ago_us)
{
	struct sim_facts facts = sim_server_facts(node);
	char promotion[16] = "", last[96] = "";
	struct rlk_enrolment found = {0};
	redisReply *reply;

	if (node->promotion != 0) {
		(void)snprintf(promotion, sizeof promotion, "+%08u", node->promotion);
	}
	if (client->life[0] != '\0') {
		(void)snprintf(last, sizeof last, "%s %" PRIu64, client->life, ago_us);
	}
	reply = server_command(server, "EVAL %s 1 " INCARNATION " %s %d %d %s %s 0 %llu - %s",
			       rlk_scripts[RLK_SCRIPT_ENROL].text, facts.run_id, facts.synced,
			       facts.loaded_all, promotion, last, evicted_keys(), "");
	found.born_us = strtoull(reply->element[0]->str, NULL, 10);
	found.node_now_us = strtoull(reply->element[1]->str, NULL, 10);
	(void)snprintf(client->life, sizeof client->life, "%s", reply->element[2]->str);
	if (reply->element[5]->len > 0) {
		found.history = rlk_restart_guard_read_history(reply->element[5]);
		histories++;
	}
	freeReplyObject(reply);
	return found;
}

static void log_in(struct client *client)
{
	uint64_t ago_us = dice_chance(&dice, 50) ? 1 : 60000000;
	struct rlk_enrolment found = run_script(client, ago_us), expected = {0};
	char real[TEXT_MAX], simulated[TEXT_MAX];

	node->clock.base_us += found.node_now_us - sim_clock_read(&node->clock);
	sim_server_enrol(node, &client->seen, ago_us, &expected);
	describe(&found, real);
	describe(&expected, simulated);
	ck_assert_msg(strcmp(real, simulated) == 0,
		      "step %u: the server has '%s', the simulated node '%s'", step, real,
		      simulated);
}

static void take_step(struct snapshot *backup)
{
	struct client *client = &clients[dice_between(&dice, 0, CLIENTS - 1)];
	uint64_t percent = dice_between(&dice, 0, 99);

	if (percent < 3) {
		restart();
	} else if (percent < 6) {
		demote_and_promote();
	} else if (percent < 18) {
		wipe((enum sim_wipe)dice_between(&dice, 0, SIM_WIPES - 1));
	} else if (percent < 24) {
		save(backup);
	} else if (percent < 32) {
		restore(backup);
	} else if (percent < 36) {
		postdate();
	} else if (percent < 48) {
		memset(client, 0, sizeof *client);
	} else {
		log_in(client);
	}
}

/* The second run is for a user who may not see the run_id, and who gets no history. */
RIG_TESTS(a_real_server_records_its_history_like_a_simulated_node, NULL, 0, 2)
{
	struct snapshot *backup = sim_alloc(sizeof *backup);

	rig_open(1, NULL);
	sim_new(1, 0);
	server = rig.servers.at;
	node = sim->servers;
	dice = dice_for(0, 0);
	unused_port = sandbox_port();
	hides_run_id = _i == 1;
	histories = 0;
	memset(clients, 0, sizeof clients);
	sim_never_used(0);
	restart();
	for (step = 0; step < (hides_run_id ? STEPS / 5 : STEPS); step++) {
		take_step(backup);
	}
	ck_assert(hides_run_id ? histories == 0 : histories > STEPS / 10);
	server_do(server, "FLUSHALL");
	free(backup);
	sim_end();
}
END_TEST
