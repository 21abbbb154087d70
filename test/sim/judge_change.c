/* judge_change.c - a pending change of servers completes, or is reported.
 *
 *   1. Every change ends once, with a status that is true: its lists are in effect, a later change
 *      has replaced it, or the client is closed.
 *   2. The client gives up no node of its present lists, or of those that it waits for. So only
 *      servers and leases can hold up a change, and these are what the library reports.
 *   3. Once all servers are well, no change stays pending.
 *   4. Every other node leaves within the longest TTL, also if it was never listed. One that
 *      votes for another address of its server may stay until a millisecond after it is idle
 *      (Law of one vote).
 *   5. No quorum of the new lists can miss a lease that the client holds. */
#include "core/validity.h"
#include "judge.h"

unsigned sim_judge_change_begun(struct sim_client *client, const struct rlk_lists *nodes)
{
	client->changes.wanted = sim_servers_of(client, nodes);
	client->changes.last_us = sim_client_now(client);
	return ++client->changes.begun;
}

static bool has_wanted_lists(const struct sim_client *client)
{
	struct rlk_lists has = sim_servers_of(client, &client->core.given);

	return has.nodes[0] == client->changes.wanted.nodes[0] &&
	       has.nodes[1] == client->changes.wanted.nodes[1];
}

static void check_leases(const struct sim_client *client)
{
	for (const struct sim_lock *lock = client->locks; lock != NULL; lock = lock->next_live) {
		sim_fail_if(sim_held(lock) && !lock->handed_over &&
				    sim_is_quorum(&client->changes.wanted,
						  ~sim_places_with(lock, UINT32_MAX)),
			    "client %u takes a step at which its own lease on %s can be missed",
			    client->index, lock->resource);
	}
}

void sim_judge_change_over(struct sim_client *client, unsigned number, int status)
{
	bool is_last = number == client->changes.begun;
	int due = client->closing ? REDLOCK_ECLOSED : is_last ? 0 : REDLOCK_ECANCELED;

	sim_fail_if(status != due, "a change of client %u ends with '%s' instead of '%s'",
		    client->index, redlock_strerror(status), redlock_strerror(due));
	sim_fail_if(status == 0 && !has_wanted_lists(client),
		    "client %u has other lists than it was given", client->index);
	if (status == 0) {
		sim_votes_lists(client, &client->changes.wanted);
		check_leases(client);
	}
	client->changes.ended++;
	client->changes.last_us = sim_client_now(client);
}

/* Returns the servers that may stay because they are busy. */
static uint32_t excuse_busy(struct sim_client *client)
{
	struct sim_changes *changes = &client->changes;
	uint64_t now_us = sim_client_now(client);
	uint32_t aliased = 0, excused = 0;
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		const struct rlk_node *node = &client->nodes[i];

		if (node->is_duplicate) {
			aliased |= UINT32_C(1) << node->same_as;
		}
	}
	for (i = 0; i < client->core.node_count; i++) {
		const struct rlk_node *node = &client->nodes[i];
		bool was_busy = node->in_flight > 0 || node->counts.asked != changes->finished[i];

		if (was_busy && ((aliased | changes->aliased) >> i & 1) != 0) {
			changes->excused_until_us[i] = now_us + 1000;
		}
		changes->finished[i] = node->counts.asked - node->in_flight;
		excused |= (uint32_t)(now_us <= changes->excused_until_us[i]) << client->route[i];
	}
	changes->aliased = aliased;
	return excused;
}

void sim_judge_change_turn(struct sim_client *client)
{
	const struct rlk_config *config = &client->core.config;
	const struct sim_changes *changes = &client->changes;
	struct rlk_lists listed = sim_servers_of(client, &client->core.given);
	uint32_t needed = rlk_lists_nodes(&listed) | rlk_lists_nodes(&changes->wanted), has = 0;
	uint64_t life_us = rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);
	unsigned i;

	sim_fail_if(changes->begun != changes->ended + client->moves,
		    "client %u has begun %u changes, and is told the end of %u", client->index,
		    changes->begun, changes->ended);
	if (client->closing) {
		return;
	}
	for (i = 0; i < client->core.node_count; i++) {
		has |= (uint32_t)!client->nodes[i].left << client->route[i];
	}
	sim_fail_if((needed & ~has) != 0, "client %u has left the servers %x, which it needs",
		    client->index, needed & ~has);
	has &= ~excuse_busy(client);
	sim_fail_if((has & ~needed) != 0 &&
			    sim_client_now(client) > rlk_later(changes->last_us, life_us),
		    "client %u keeps the servers %x, which are in no list", client->index,
		    has & ~needed);
}

void sim_judge_change_calm(const struct sim_client *client)
{
	sim_fail_if(client->moves, "the change of client %u stays pending though all is well",
		    client->index);
}
