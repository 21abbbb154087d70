/* server_lifecycle.c - what happens to a node: it stops, with or without its data, starts, stands
 * still, and has its clock set. */
#include <string.h>

#include "sim.h"

/* What may be another's copy is not complete, and a restart hides evictions. */
bool sim_server_durable(const struct sim_server *server)
{
	return server->durable && server->promotion == 0 && !server->evicts &&
	       !sim->config.may_change;
}

void sim_save(unsigned node)
{
	sim->servers[node].saved = sim->servers[node].data;
}

static void wake_all(unsigned node)
{
	struct sim_conn *conn;

	for (conn = sim->conns; conn != NULL; conn = conn->next) {
		if (conn->server == node) {
			sim_conn_wake(conn);
		}
	}
}

static void forget(struct sim_server *server, enum sim_memory memory)
{
	bool synced = server->data.synced;

	if (memory == SIM_FORGETS_ALL) {
		memset(&server->data, 0, sizeof server->data);
	} else if (memory == SIM_FORGETS_SOME) {
		server->data = server->saved;
	}
	/* What was not synced is on no disk; that it was not is known there. After a loss, a client
	 * has logged in before the next restart: that is assumed. */
	server->lost_unseen |= memory != SIM_KEEPS_ALL && (server->durable || synced);
	server->loaded_all = !server->lost_unseen;
	server->data.synced &= synced;
	if (memory != SIM_KEEPS_ALL) {
		server->intact_us = sim_clock_read(&server->clock);
		server->lost_us = sim->now_us;
		server->lost_run = server->runs;
	}
}

void sim_take_over(unsigned node, enum sim_memory memory)
{
	sim_note("node %u is another one, memory %d", node, (int)memory);
	forget(&sim->servers[node], memory);
	sim->servers[node].taken_over_us = sim->now_us;
	sim_server_name_process(&sim->servers[node]);
}

void sim_hand_back(unsigned node, enum sim_memory memory)
{
	sim_note("node %u is the one before again, memory %d", node, (int)memory);
	forget(&sim->servers[node], memory);
	sim->servers[node].was_erased = true;
	sim->servers[node].taken_over_us = sim->now_us;
	sim_server_name_past_process(&sim->servers[node]);
}

/* A script that finds nothing to change does not write. */
bool sim_server_writes(struct sim_server *server, const struct sim_command *command)
{
	switch (command->op) {
	case RLK_OP_REMAINING:
	case RLK_OP_INSPECT:
		return false;
	case RLK_OP_EXTEND:
	case RLK_OP_RELEASE:
		return command->ticket.seq != 0 || sim_server_has(server, command);
	default:
		return true;
	}
}

void sim_demote(unsigned node)
{
	sim_note("node %u is a replica", node);
	sim->servers[node].replica = true;
	sim->servers[node].statistics.replication++;
}

void sim_promote(unsigned node, enum sim_memory memory)
{
	struct sim_server *server = &sim->servers[node];

	sim_note("node %u is a master again, memory %d", node, (int)memory);
	forget(server, memory);
	server->was_erased = true;
	server->replica = false;
	server->runs++;
	server->promotion = server->runs; /* The process is the same, and so is its run id. */
}

void sim_end_connections(unsigned node, bool quietly)
{
	struct sim_conn *conn;

	for (conn = sim->conns; conn != NULL; conn = conn->next) {
		if (conn->server == node) {
			sim_conn_server_gone(conn, quietly);
		}
	}
}

void sim_promote_anew(unsigned node, enum sim_memory memory)
{
	bool was_erased = sim->servers[node].was_erased;

	sim_end_connections(node, false);
	sim_promote(node, memory);
	sim->servers[node].was_erased = was_erased;
}

void sim_lose_data(unsigned node)
{
	sim_end_connections(node, false);
	forget(&sim->servers[node], SIM_FORGETS_ALL);
	sim->servers[node].runs++;
}

void sim_stop(unsigned node, enum sim_memory memory, bool quietly)
{
	struct sim_server *server = &sim->servers[node];

	sim_note("node %u stops, memory %d", node, (int)memory);
	server->up = server->paused = server->replica = false;
	forget(server, memory);
	sim_end_connections(node, quietly);
}

void sim_start(unsigned node)
{
	struct sim_server *server = &sim->servers[node];

	sim_note("node %u starts", node);
	server->up = true;
	sim_server_name_process(server);
	wake_all(node);
}

void sim_pause(unsigned node)
{
	sim_note("node %u pauses", node);
	sim->servers[node].paused = true;
}

void sim_set_clock(unsigned node, int64_t by_us)
{
	sim_note("node %u: its clock is set by %.3f ms", node, (double)by_us / 1000);
	sim->servers[node].clock.base_us += (uint64_t)by_us;
	sim->servers[node].stepped_us = sim->now_us;
	sim_judge_all();
}

void sim_resume(unsigned node)
{
	sim_note("node %u goes on", node);
	sim->servers[node].paused = false;
	wake_all(node);
}
