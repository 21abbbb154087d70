/* server_history.c - a node's statistics, the ways in which it loses data while it looks old, and
 * what lib/redis/lua/parts/history.lua records of that. */
#include <string.h>

#include "core/validity.h"
#include "sim.h"

#define SECOND_US UINT64_C(1000000)
#define HZ 10
/* Of an idle server. */
#define START_CPU_US 5000
#define CPU_PER_MILLE 2

void sim_statistics_begin(struct sim_server *server, uint64_t ago_us)
{
	server->started_us = server->intact_us = sim_clock_read(&server->clock) - ago_us;
	server->statistics = (struct sim_statistics){.since_us = sim->now_us - ago_us};
}

/* ---- The record ------------------------------------------------------------------------------ */

static struct rlk_history gather(const struct sim_server *server, uint64_t now_us)
{
	const struct sim_statistics *counted = &server->statistics;
	/* Its timer runs at the rate of its clock, but is not set with it. */
	uint64_t ran_us =
		sim_clock_read(&server->clock) - sim_clock_at(&server->clock, counted->since_us);
	uint64_t cpu_us = START_CPU_US + ran_us * CPU_PER_MILLE / 1000;

	return (struct rlk_history){
		.uptime_s = rlk_until(now_us / SECOND_US, server->started_us / SECOND_US),
		.wakeups = server->counts_no_wakeups ? 0 : ran_us * HZ / SECOND_US + 1,
		.hz = HZ,
		.top_hz = HZ,
		.cpu_us = cpu_us,
		.main_cpu_us = cpu_us,
		.time_calls = server->hides_commands ? 0 : counted->log_ins,
		.resets = server->hides_commands ? 0 : counted->resets,
		.replication = counted->replication + (server->promotion != 0),
		.flushes = server->hides_commands ? 0 : counted->flushes,
		.evictions = counted->evictions,
	};
}

struct rlk_history sim_server_history(struct sim_server *server, const struct sim_log_in *log_in)
{
	struct sim_record *record = &server->data.record;
	uint64_t now_us = sim_clock_read(&server->clock);

	server->statistics.log_ins++;
	if (server->no_scripts || server->run_id[0] == '\0') {
		return (struct rlk_history){0};
	}
	if (!log_in->goes_on) {
		*record = (struct sim_record){.born_us = server->data.born_us,
					      .history = gather(server, now_us)};
		memcpy(record->run_id, server->run_id, sizeof record->run_id);
		record->history.rewound = log_in->is_rewound;
		record->history.other_us = log_in->was_us;
	}
	if (record->born_us != server->data.born_us ||
	    strcmp(record->run_id, server->run_id) != 0) {
		return (struct rlk_history){0};
	}
	if (log_in->knew_another && now_us - log_in->heard_ago_us > record->history.other_us) {
		record->history.other_us = now_us - log_in->heard_ago_us;
	}
	return record->history;
}

/* ---- What happens to it ---------------------------------------------------------------------- */

void sim_never_used(unsigned node)
{
	struct sim_server *server = &sim->servers[node];

	memset(&server->data, 0, sizeof server->data);
	server->statistics.log_ins = 0;
}

void sim_replace(unsigned node, enum sim_memory memory, uint64_t age_us)
{
	struct sim_server *server = &sim->servers[node];

	sim_stop(node, memory, false);
	sim_start(node);
	sim_note("node %u is a server that has run for %.3f s", node, (double)age_us / 1e6);
	sim_statistics_begin(server, age_us);
	server->replaced_us = sim->now_us;
}

void sim_replace_by_replica(unsigned node, enum sim_memory memory, uint64_t age_us)
{
	struct sim_server *server = &sim->servers[node];

	sim_stop(node, memory, false);
	sim_start(node);
	sim_note("node %u is a former replica", node);
	sim_statistics_begin(server, age_us);
	server->statistics.replication++;
	server->intact_us = sim_clock_read(&server->clock);
}

void sim_switch(unsigned node, bool back)
{
	static struct sim_server standbys[SIM_NODES_MAX];
	struct sim_server *server = &sim->servers[node], standby = standbys[node];
	struct sim_seen seen = {.number = 0};
	struct sim_facts facts;

	standbys[node] = *server;
	sim_replace(node, SIM_FORGETS_ALL, 3600 * SECOND_US);
	server->past_process = 0; /* It is the standby now. */
	if (server->switches++ > 0 && back) {
		sim_note("node %u is the server from before the last switch", node);
		server->data = standby.data;
		server->process = standby.process;
		server->promotion = standby.promotion;
		memcpy(server->run_id, standby.run_id, sizeof server->run_id);
		return;
	}
	facts = sim_server_facts(server);
	sim_data_enrol(&server->data, &facts, &seen, server->started_us + 1 + node);
}

void sim_restart_with_clock_behind(unsigned node, enum sim_memory memory, uint64_t by_us)
{
	sim_stop(node, memory, false);
	sim_start(node);
	sim_note("node %u has started with its clock behind by %.3f s", node, (double)by_us / 1e6);
	sim->servers[node].started_us -= by_us;
}

void sim_wipe(unsigned node, enum sim_wipe how)
{
	struct sim_server *server = &sim->servers[node];
	struct sim_statistics *counted = &server->statistics;
	struct sim_data kept = server->data;
	uint64_t intact_us = server->intact_us, lost_us = server->lost_us;

	sim_note("node %u is wiped, way %d", node, (int)how);
	/* A server to which no client has ever logged in has no locks to lose. */
	if (counted->log_ins > 0 || kept.born_us != 0 || kept.listed > 0) {
		sim_lose_data(node);
		/* Without a login, its locks are from before the process started. */
		if (counted->log_ins == 0 && counted->resets == 0) {
			server->intact_us = intact_us;
			server->lost_us = lost_us > counted->since_us ? lost_us : counted->since_us;
		}
	}
	server->wipes++;
	counted->flushes += how == SIM_FLUSH;
	counted->evictions += how == SIM_EVICTION;
	if (how == SIM_FLUSH_AND_RESET) {
		*counted = (struct sim_statistics){.since_us = counted->since_us, .resets = 1};
	} else if (how == SIM_DELETION) {
		memset(kept.keys, 0, sizeof kept.keys);
		kept.incarnation[0] = '\0';
		kept.born_us = 0;
		server->data = kept;
	}
}
