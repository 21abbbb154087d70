/* server_other_data.c - an application's data under the names of a lock's helper keys, and the
 * judge that no command changes it.
 *
 * Such a key takes the place of the queue, the marker, the readers or the fencing token, so any
 * value that the model stores there has overwritten it. test/live/test_commands_vs_sim.c compares
 * real data before and after the real scripts. */
#include <string.h>

#include "sim.h"

/* The helper keys that have something of the library. */
static unsigned find_used(const struct sim_key *key)
{
	return (key->places > 0 ? SIM_LINE : 0U) |
	       (key->wait_dies_ms != 0 || key->due_ms != 0 ? SIM_MARKER : 0U) |
	       (key->reader_count > 0 ? SIM_READER_SET : 0U) | (key->fence != 0 ? SIM_FENCE : 0U);
}

static unsigned find_data(const struct sim_key *key)
{
	return sim->now_us < key->other_until_us ? key->other_data : 0;
}

unsigned sim_plant_data(unsigned node, const char *resource, unsigned helpers, uint64_t until_us)
{
	struct sim_key *key = sim_key_find_or_make(&sim->servers[node], resource, strlen(resource));
	unsigned planted = helpers & ~find_used(key) & ~find_data(key);

	key->other_data = find_data(key) | planted;
	key->other_until_us = until_us;
	sim->servers[node].had_data |= planted;
	sim_note("  node %u has other data beside %s: %#x", node, resource, key->other_data);
	return planted;
}

bool sim_key_has_data(const struct sim_key *key, enum sim_helper helper)
{
	return (find_data(key) & helper) != 0;
}

void sim_judge_data(const struct sim_server *server, const struct sim_key *key,
		    const struct sim_command *command)
{
	sim_fail_if((find_data(key) & find_used(key)) != 0,
		    "node %u changes other data when it is asked to %s", server->index,
		    sim_op_name(command->op));
}

void sim_judge_data_told(const struct sim_lock *lock)
{
	const struct rlk_lock_config *config = &lock->core->config;
	unsigned needs = config->shared ? SIM_READER_SET : config->fence ? SIM_FENCE : 0, had = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		had |= sim->servers[i].had_data;
	}
	sim_fail_if((needs & had) == 0 && !(config->unless_held && lock->never_free),
		    "client %u is told of other data that %s does not need", lock->client->index,
		    lock->resource);
	sim->tally.other_data++;
}

/* ---- Keys without a TTL ---------------------------------------------------------------------- */

#define ENDLESS_MS (INT64_C(1) << 40)

void sim_plant_endless(unsigned node, const char *resource)
{
	sim->has_endless = true;
	sim_plant(node, resource, "left behind", 1);
	sim_key_find_or_make(&sim->servers[node], resource, strlen(resource))->dies_ms +=
		2 * ENDLESS_MS;
}

void sim_report_endless(struct rlk_answer *answer)
{
	if (answer->remaining_ms > ENDLESS_MS) {
		answer->remaining_ms = -1;
		answer->no_expiry = true;
	}
}
