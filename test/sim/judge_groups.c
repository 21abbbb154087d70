/* judge_groups.c - a client trusts a master only for as long as the witnesses vouch for it.
 *
 *   1. Trust needs a majority of distinct witnesses that have named the master with one epoch. It
 *      ends 3 s, less drift, after the first of them was asked.
 *   2. It ends at once if the master itself has reported a later epoch.
 *   3. It lasts while all witnesses have named the master within that time.
 *   4. Of two URLs in one list, the second has no vote once a witness has answered for both,
 *      and the first has led to a master.
 *   5. A master's answers count for at most 3 s after it became a replica, even if it is promoted.
 *   6. A login does not overwrite the term of a later epoch.
 *   7. No trust is renewed while half of the URL's addresses lead to another group.
 *   8. A client leaves its group only for another one, and only if no member that it can
 *      recognize answers.
 *
 * The other judges may read a node's trust from the core, because it is checked here. */
#include "judge.h"

#define TRUST_MS 3000
#define SENTINELS_MIN 3

/* ---- Reigns: successive epochs with the same master ------------------------------------------ */

static bool is_known(const struct sim_group *group, unsigned slot, uint64_t epoch)
{
	unsigned informed = 0;

	for (unsigned i = 0; i < group->machines; i++) {
		informed += !group->witnesses[i].is_retired &&
			    group->witnesses[i].views[slot].epoch >= epoch;
	}
	return informed >= sim_group_quorum(group);
}

void sim_groups_changed(struct sim_group *group)
{
	for (unsigned i = 1; i <= group->epoch; i++) {
		struct sim_epoch *epoch = &group->epochs[i];

		if (epoch->first == i && epoch->known_us == 0 && is_known(group, epoch->slot, i)) {
			epoch->known_us = sim->now_us;
		}
	}
}

uint64_t sim_groups_reign_us(const struct sim_group *group, uint64_t epoch)
{
	return group->epochs[group->epochs[epoch].first].known_us;
}

void sim_groups_term_written(const struct sim_conn *conn, const struct sim_term *was)
{
	const struct sim_server *server = &sim->servers[conn->server];

	sim_fail_if(was->epoch > conn->epoch && was->epoch != server->data.term.epoch &&
			    strcmp(was->run_id, server->run_id) == 0 &&
			    was->born_us == server->data.born_us,
		    "client %u overwrites a later term on node %u", conn->client->index,
		    server->index);
}

/* ---- Trust ----------------------------------------------------------------------------------- */

/* By the client's clock: until when the latest answers confirm the master of @epoch. */
static uint64_t confirmed_until_us(const struct sim_client *client,
				   const struct sim_group_link *link, unsigned slot, uint64_t epoch)
{
	uint64_t asked_us[SIM_MACHINES_MAX];
	unsigned agree = 0, total = SIM_MACHINES_MAX;

	for (unsigned i = 0; i < link->url->group->machines; i++) {
		const struct sim_testimony *said = &link->said[i];

		if (said->views[slot].epoch == epoch) {
			asked_us[agree++] = said->asked_us;
			total = said->total < total ? said->total : total;
		}
	}
	if (link->url->group->kind == SIM_SENTINEL && total < SENTINELS_MIN) {
		total = SENTINELS_MIN;
	}
	if (2 * agree <= total) {
		return 0;
	}
	return rlk_kth(asked_us, agree, agree - total / 2) + sim_validity_us(client, TRUST_MS);
}

void sim_groups_testified(struct sim_client *client, struct sim_group_link *link, unsigned machine,
			  const struct sim_testimony *said)
{
	const struct sim_group *group = link->url->group;

	if (group->epochs[said->views[0].epoch].generation <
	    group->epochs[link->said[machine].views[0].epoch].generation) {
		return; /* The machine has since answered as another witness. */
	}
	link->said[machine] = *said;
	for (unsigned slot = 0; slot < group->slots; slot++) {
		uint64_t epoch = said->views[slot].epoch;
		uint64_t until_us = confirmed_until_us(client, link, slot, epoch);
		uint64_t *trusted_us = &client->trusted_us[group->index][epoch];

		*trusted_us = until_us > *trusted_us ? until_us : *trusted_us;
	}
}

/* In epoch 0, to which SENTINEL MONITOR returns, an address alone names no master. */
static bool lacks_run_id(const struct sim_group_link *link, unsigned machine, uint64_t epoch)
{
	const struct sim_group *group = link->url->group;

	return group->kind == SIM_SENTINEL && group->epochs[epoch].number == 0 &&
	       link->said[machine].process == 0;
}

static bool all_vouch(const struct sim_conn *conn, const struct sim_group_link *link, unsigned slot)
{
	uint64_t since_us = sim_client_now(conn->client) - sim_validity_us(conn->client, TRUST_MS);

	for (unsigned i = 0; i < link->url->group->machines; i++) {
		if (link->said[i].views[slot].epoch != conn->epoch ||
		    link->said[i].process != link->said[0].process ||
		    link->said[i].asked_us <= since_us || lacks_run_id(link, i, conn->epoch)) {
			return false;
		}
	}
	return !link->has_met_strangers; /* SIM_STABLE_ADDRESSES */
}

static void check_trust(const struct sim_conn *conn, const struct sim_group_link *link)
{
	const struct sim_client *client = conn->client;
	const struct sim_server *server = &sim->servers[conn->server];
	const struct sim_testimony *own = &link->said[server->host];
	uint64_t believed_us = client->nodes[conn->node].term.trusted_until_us;
	uint64_t now_us = sim_client_now(client);

	if (conn->dead || (client->nodes[conn->node].state != RLK_UP && believed_us > now_us)) {
		return; /* No answer can come. */
	}
	if (believed_us <= now_us) {
		sim_fail_if(all_vouch(conn, link, server->slot),
			    "client %u distrusts node %u, which its witnesses have confirmed",
			    client->index, server->index);
		return;
	}
	sim_fail_if(server->promotion != conn->promotion &&
			    sim->now_us >= server->lost_us + TRUST_MS * UINT64_C(1000) &&
			    now_us < rlk_term_counts_until_us(&client->nodes[conn->node].term),
		    "client %u trusts node %u, which has been a replica", client->index,
		    server->index);
	sim_fail_if(link->outnumbered_us != 0 &&
			    believed_us > link->outnumbered_us + sim_validity_us(client, TRUST_MS),
		    "client %u trusts node %u, although its URL leads to strangers", client->index,
		    server->index);
	sim_fail_if(believed_us > client->trusted_us[server->group->index][conn->epoch],
		    "client %u trusts node %u for longer than a majority vouches for it",
		    client->index, server->index);
	/* SIM_STABLE_ADDRESSES: a stranger's answer may have replaced the master's. */
	sim_fail_if(server->group->kind == SIM_CLUSTER && !link->has_met_strangers &&
			    own->views[server->slot].epoch > conn->epoch &&
			    now_us < own->asked_us + sim_validity_us(client, TRUST_MS),
		    "client %u trusts node %u, which has reported a later epoch", client->index,
		    server->index);
}

static void check_listed_twice(const struct sim_client *client, unsigned node)
{
	const struct sim_group_link *first = client->groups[0], *second = client->groups[1];

	if (first == NULL || second == NULL || first->url->group != second->url->group ||
	    client->changes.begun > 0 || client->lists[0].lists.nodes[1] != 0 ||
	    sim->places[client->route[node]].url != second->url ||
	    client->nodes[node].state != RLK_UP || first->tried_us == 0 ||
	    first->generation != first->url->group->generation ||
	    second->generation != first->generation) {
		return;
	}
	for (unsigned i = 0; i < first->url->group->machines; i++) {
		sim_fail_if(first->said[i].total != 0 && second->said[i].total != 0 &&
				    !client->nodes[node].barred,
			    "client %u gives a group a second vote", client->index);
	}
}

/* Law of silence: a client knows its group only by the master and the witnesses of its last
 * confirmation. Returns true if the group has had a new epoch, and half of those have retired. */
static bool is_unrecognizable(const struct sim_group_link *link)
{
	const struct sim_group *group = link->url->group;
	const struct rlk_roster *known = &link->confirmed;
	unsigned left = 0;

	for (unsigned i = 0; i < group->machines; i++) {
		const char *id = group->witnesses[i].member.id;

		for (unsigned j = 0; j < known->count && !group->witnesses[i].is_retired; j++) {
			left += known->ids[j] == rlk_id_digest(id, strlen(id));
		}
	}
	return known->count > 0 && 2 * left <= known->count && group->epoch > 1;
}

static void check_leaving(const struct sim_client *client, struct sim_group_link *link)
{
	const struct rlk_witnesses *all = &link->core.witnesses;
	bool may_leave = link->has_met_strangers;

	if (all->settled && all->changed_us == 0) {
		link->confirmed = all->own;
	}
	if (link->has_left || all->changed_us == 0) {
		return;
	}
	for (unsigned i = 0; i < all->count; i++) {
		may_leave &= !rlk_witness_answers(all->at[i]) ||
			     all->at[i]->said.masters[0].server.address.port >= SIM_FOREIGN_PORT;
	}
	sim_fail_if(!may_leave && link->url->group->generation == 0 && !is_unrecognizable(link),
		    "client %u leaves a group that is still there", client->index);
	link->has_left = true;
}

void sim_groups_turn(const struct sim_client *client)
{
	for (unsigned i = 0; i < sim->url_count; i++) {
		if (client->groups[i] != NULL) {
			check_leaving(client, client->groups[i]);
		}
	}
	for (unsigned i = 0; sim->group_count > 0 && i < client->core.node_count; i++) {
		const struct sim_conn *conn = client->links[i].conn;

		if (conn != NULL && conn->epoch != 0) {
			check_trust(conn, sim_conn_link(conn));
			check_listed_twice(client, i);
		}
	}
}
