/* notices.c - the exchange of notices, as lib/redis/records.c, mismatch.c and lua/clients.lua have
 * it.
 *
 * A real client also learns which servers it shares with a neighbor from records without a notice.
 * Here it knows either all of them by name, or only those on which it sees a notice. */
#include <string.h>

#include "core/guard/guard.h"
#include "core/validity.h"
#include "message.h"

static struct sim_notice profile_of(const struct sim_client *client)
{
	struct rlk_lists lists = sim_servers_of(client, &client->core.given);

	return (struct sim_notice){.lists = {(uint8_t)lists.nodes[0], (uint8_t)lists.nodes[1]},
				   .max_ttl_ms = client->core.config.max_ttl_ms,
				   .client = (uint16_t)client->index};
}

static uint64_t digest_of(const struct sim_notice *notice)
{
	return (uint64_t)notice->max_ttl_ms << 16 | (uint64_t)notice->lists[0] << 8 |
	       notice->lists[1];
}

bool sim_notices_exchange(void *world, unsigned node, const struct rlk_own_notice *notice)
{
	struct sim_client *client = world;
	struct sim_conn *conn = client->links[node].conn;
	struct sim_message *message;

	if (client->killed) {
		return false;
	}
	message = sim_conn_push(conn, &conn->to_server, SIM_EXCHANGE, client->to_us[node]);
	message->notice = *notice;
	message->profile = profile_of(client);
	return true;
}

/* ---- The server ------------------------------------------------------------------------------ */

/* The script's slack would only make notices last longer, so half of the clients go without. */
static void post(struct sim_notices *notices, struct sim_notice own,
		 const struct rlk_own_notice *notice, uint64_t now_us)
{
	struct sim_notice *at, *place = NULL;

	own.is_bound = notice->kind == RLK_BOUND;
	own.ttl_ms = notice->ttl_ms;
	own.until_us = now_us + notice->for_us +
		       own.client % 2 * rlk_min_us(notice->for_us / 4, RLK_NOTICE_SLACK_US);
	for (at = notices->at; at < notices->at + SIM_NOTICES; at++) {
		bool is_replaced = at->client == own.client && (notice->kind == RLK_NO_NOTICE ||
								digest_of(at) == digest_of(&own));

		if (at->until_us <= now_us || is_replaced) {
			at->until_us = 0;
			place = at;
		}
	}
	sim_fail_if(place == NULL, "too many notices");
	if (notice->kind != RLK_NO_NOTICE) {
		*place = own;
	}
}

void sim_notices_arrive_at_server(struct sim_conn *conn, struct sim_server *server,
				  const struct sim_message *asked)
{
	uint64_t now_us = sim_clock_read(&server->clock);
	struct sim_message *message;

	sim_note("node %u gets notice %d of client %u", server->index, (int)asked->notice.kind,
		 conn->client->index);
	sim->tally.bound += asked->notice.kind == RLK_BOUND && !conn->client->closing;
	if (!server->replica) {
		post(&server->data.notices, asked->profile, &asked->notice, now_us);
	}
	if (!conn->detached && !conn->ending) {
		message = sim_conn_tell(conn, SIM_EXCHANGED);
		message->view = (struct sim_notices_read){server->data.notices, now_us, 0};
	}
}

enum rlk_notice_kind sim_notice_of(const struct sim_client *client, unsigned server)
{
	const struct sim_notices *notices = &sim->servers[server].data.notices;
	uint64_t now_us = sim_clock_read(&sim->servers[server].clock);

	for (const struct sim_notice *at = notices->at; at < notices->at + SIM_NOTICES; at++) {
		if (at->client == client->index && at->until_us > now_us) {
			return at->is_bound ? RLK_BOUND : RLK_LOOSE;
		}
	}
	return RLK_NO_NOTICE;
}

/* ---- The client ------------------------------------------------------------------------------ */

static void add_notice(struct sim_client *client, unsigned node, const struct sim_notice *notice,
		       unsigned *count)
{
	const struct sim_notices_read *view = &client->links[node].view;
	struct rlk_neighbor *neighbor = client->core.neighbors.at;
	struct rlk_lists shared = {0};
	unsigned list, i;

	while (neighbor < client->core.neighbors.at + *count &&
	       neighbor->profile != digest_of(notice)) {
		neighbor++;
	}
	if (neighbor == client->core.neighbors.at + *count) {
		sim_fail_if(++*count > RLK_NEIGHBORS_MAX, "too many neighbors");
		*neighbor = (struct rlk_neighbor){.profile = digest_of(notice)};
	}
	for (list = 0; list < RLK_LISTS_MAX; list++) {
		neighbor->sizes[list] = (uint8_t)rlk_count(notice->lists[list]);
		for (i = 0; i < client->core.node_count; i++) {
			bool is_known = i == node || !sim->names_differ;

			shared.nodes[list] |=
				(uint32_t)(notice->lists[list] >> client->route[i] & is_known) << i;
		}
	}
	shared = rlk_guard_lists(&client->core, &shared);
	neighbor->nodes[0] |= shared.nodes[0];
	neighbor->nodes[1] |= shared.nodes[1];
	*(notice->is_bound ? &neighbor->bound : &neighbor->loose) |= UINT32_C(1) << node;
	neighbor->ttl_ms = notice->ttl_ms > neighbor->ttl_ms ? notice->ttl_ms : neighbor->ttl_ms;
	rlk_raise_to(&neighbor->until_us, view->received_us + notice->until_us - view->server_us);
}

void sim_notices_compare(struct sim_client *client)
{
	const struct sim_notice own = profile_of(client), *at;
	unsigned node, count = 0;

	for (node = 0; node < client->core.node_count; node++) {
		const struct sim_notices_read *view = &client->links[node].view;

		for (at = view->notices.at; at < view->notices.at + SIM_NOTICES; at++) {
			if (at->until_us > view->server_us && at->client != own.client &&
			    digest_of(at) != digest_of(&own)) {
				add_notice(client, node, at, &count);
			}
		}
	}
	rlk_neighbors_set(&client->core, count);
}

void sim_notices_arrive_at_client(struct sim_conn *conn, const struct sim_message *message)
{
	struct sim_client *client = conn->client;
	struct sim_notices_read *view = &client->links[conn->node].view;

	*view = message->view;
	view->received_us = sim_client_now(client);
	sim_notices_compare(client);
	rlk_node_exchanged(&client->nodes[conn->node], view->server_us, true);
}
