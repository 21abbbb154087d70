/* route.c - which server a new connection reaches, and which of a group's epochs it is for. */
#include <string.h>

#include "sim.h"

struct sim_group_link *sim_conn_link(const struct sim_conn *conn)
{
	const struct sim_url *url = sim->places[conn->client->route[conn->node]].url;

	return url != NULL ? conn->client->groups[url - sim->urls] : NULL;
}

/* The latest epoch that the client may mean. */
static uint64_t find_epoch(const struct sim_group *group, unsigned slot,
			   const struct rlk_master *master)
{
	uint64_t found = 0;

	for (uint64_t i = 1; i <= group->epoch; i++) {
		const struct sim_epoch *epoch = &group->epochs[i];
		const char *run_id = sim_group_server(group, slot, epoch->host)->run_id;

		if (epoch->slot == slot && epoch->number == master->epoch &&
		    epoch->address == master->server.address.port % 1000 &&
		    (found == 0 || master->process == 0 ||
		     master->process == rlk_id_digest(run_id, strlen(run_id)))) {
			found = i;
		}
	}
	return found;
}

static void note_try(struct sim_group_link *link, const struct sim_epoch *epoch)
{
	if (link->generation < epoch->generation) {
		link->rebuilt_us = link->tried_us != 0 ? sim->now_us : 0;
		link->generation = epoch->generation;
	}
	if (link->host != epoch->host) {
		link->tried_former_us = link->knows_process ? link->tried_us : 0;
		link->knows_process = false;
	}
	link->host = epoch->host;
	link->tried_us = sim->now_us;
	link->knows_process |= link->core.masters[0].process != 0;
}

static unsigned route_to_master(struct sim_conn *conn, const struct sim_place_use *place)
{
	struct sim_group_link *link = sim_conn_link(conn);
	const struct rlk_master *master = &link->core.masters[place->slot];
	const struct sim_group *group = place->group;
	unsigned host = 0;

	sim_fail_if(master->server.address.port >= SIM_FOREIGN_PORT,
		    "client %u follows another group", conn->client->index);
	while (group->addresses[host] != master->server.address.port % 1000) {
		host++;
	}
	conn->epoch = find_epoch(group, place->slot, master);
	conn->claim.epoch = master->epoch;
	conn->run = sim_group_server(group, place->slot, host)->runs;
	note_try(link, &group->epochs[conn->epoch]);
	return host;
}

void sim_conn_route(struct sim_conn *conn)
{
	const struct sim_place_use *place = &sim->places[conn->client->route[conn->node]];
	unsigned host = place->url != NULL ? route_to_master(conn, place) : place->host;

	conn->server = place->group == NULL
			       ? conn->client->leads_to[conn->client->route[conn->node]]
			       : sim_group_server(place->group, place->slot, host)->index;
}
