/* server_erasure.c - a node that loses data while it runs and keeps its connections, what a check
 * reads of that, and what lib/redis/lua/parts/evictions.lua records. */
#include <string.h>

#include "core/validity.h"
#include "sim.h"

struct rlk_reading sim_server_reading(const struct sim_server *server)
{
	return (struct rlk_reading){
		.born_us = server->data.born_us,
		.master = (uint64_t)(server->index + 1) << 48 | (uint64_t)server->process << 32 |
			  server->promotion << 16 | server->backups,
		.evictions = server->statistics.evictions,
		.commands = server->statistics.commands,
		.is_replica = server->replica,
	};
}

/* A real client refreshes its record on a timer, and ahead of a command if that is overdue. */
void sim_server_note_client(struct sim_server *server)
{
	server->statistics.commands++;
	server->used_us = sim->now_us;
	server->data.busy_until_us =
		sim_clock_read(&server->clock) + rlk_us(sim->config.max_ttl_ms) * 8 / 5 + 2000000;
}

/* ---- The record ------------------------------------------------------------------------------ */

bool sim_data_has_evicted(const struct sim_data *data, const struct sim_facts *facts)
{
	const struct sim_evictions *record = &data->evictions;
	bool is_counted =
		record->server == facts->life.server && record->process == facts->life.process;

	return facts->evictions != (is_counted ? record->count : 0);
}

struct rlk_evictions sim_data_note_evictions(struct sim_data *data, const struct sim_facts *facts,
					     bool goes_on, uint64_t now_us)
{
	struct sim_evictions *record = &data->evictions;
	bool is_ahead = record->times.noticed_us > now_us;
	bool is_idle = data->busy_until_us != 0 && data->busy_until_us < now_us;

	if (!sim_data_has_evicted(data, facts) &&
	    (goes_on ? !is_ahead : record->times.noticed_us == 0)) {
		return record->times;
	}
	if (!goes_on) {
		record->times = (struct rlk_evictions){0};
	} else if (is_ahead || facts->evictions != 0 || facts->was_full) {
		record->times.noticed_us = now_us;
		record->times.harmful_us = is_ahead || !is_idle ? now_us : record->times.harmful_us;
	}
	if (goes_on) {
		data->record = (struct sim_record){.born_us = 0}; /* The two share a key. */
	}
	record->server = facts->life.server;
	record->process = facts->life.process;
	record->count = facts->evictions;
	return record->times;
}

/* ---- What happens to it ---------------------------------------------------------------------- */

/* Only what was granted before is lost, so a server that has been idle for long loses no lease. */
static void note_loss(struct sim_server *server, uint64_t granted_until_us)
{
	const struct sim_statistics *counted = &server->statistics;

	server->wipes++;
	server->was_erased = true;
	/* Without a login, its locks are from before the process started. */
	if (counted->log_ins == 0 && counted->resets == 0) {
		granted_until_us = counted->since_us;
	} else {
		server->erased_us = granted_until_us;
		server->intact_us = sim_clock_read(&server->clock);
	}
	server->lost_us = server->lost_us > granted_until_us ? server->lost_us : granted_until_us;
	server->lost_run = server->runs++;
}

void sim_flush(unsigned node)
{
	struct sim_server *server = &sim->servers[node];

	sim_note("node %u is flushed", node);
	memset(&server->data, 0, sizeof server->data);
	server->statistics.flushes++;
	note_loss(server, sim->now_us);
}

void sim_swap(unsigned node, bool was_here)
{
	struct sim_server *server = &sim->servers[node];
	struct sim_facts facts = sim_server_facts(server);
	struct sim_seen seen = {.number = 0};
	uint64_t born_us = server->started_us + 1001 + server->wipes;

	/* A server runs one script at a time, so no two databases are born at the same moment. */
	born_us += born_us == server->data.born_us;
	sim_flush(node);
	sim_note("node %u has the data of another database", node);
	facts.database = !was_here;
	sim_data_enrol(&server->data, &facts, &seen, born_us);
}

void sim_evict(unsigned node, unsigned what)
{
	struct sim_server *server = &sim->servers[node];

	sim_note("node %u evicts, kinds %u", node, what);
	for (unsigned i = 0; i < SIM_KEYS_MAX; i++) {
		struct sim_key *key = &server->data.keys[i];

		if ((what & SIM_EVICTS_LOCKS) != 0) {
			key->dies_ms = key->reader_count = 0;
		}
		if ((what & SIM_EVICTS_FENCES) != 0) {
			key->fence = 0;
		}
	}
	if ((what & SIM_EVICTS_RECORDS) != 0) {
		server->data.record = (struct sim_record){.born_us = 0};
		server->data.evictions = (struct sim_evictions){.count = 0};
		server->data.busy_until_us = 0;
	}
	server->statistics.evictions++;
	server->was_full = true;
	note_loss(server, server->used_us);
}

void sim_reset_statistics(unsigned node)
{
	struct sim_statistics *counted = &sim->servers[node].statistics;

	sim_note("node %u resets its statistics", node);
	*counted = (struct sim_statistics){.since_us = counted->since_us, .resets = 1};
}

/* A master that was promoted keeps its replication backlog, and so its ID. */
void sim_back_up(unsigned node)
{
	sim_note("node %u is backed up", node);
	sim->servers[node].backups += sim->servers[node].promotion == 0;
}
