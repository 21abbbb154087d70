/* routes.c - the addresses at which the master of a group may be reached.
 *
 * Sentinels identify a master by its address, so there is only that one. A Cluster identifies it by
 * its ID, which each login checks, so any address will do. CLUSTER NODES does not show whether
 * clients should use the name or the IP address, and behind NAT neither works. The address at which
 * the master answers as a witness comes last, because it may be that of a load balancer.
 *
 * As with the addresses of a name, a route that is slow gets the whole timeout in a second pass. */
#include "routes.h"

#include <string.h>

enum { ANNOUNCED, OTHER_HOST, AS_WITNESS, ROUTES, TURNS = 2 * ROUTES };

static bool is_announced(const struct rlk_member *master, const struct rlk_address *address)
{
	return address->port == master->address.port &&
	       (strcmp(address->host, master->address.host) == 0 ||
		strcmp(address->host, master->other_host) == 0);
}

static enum rlk_route find_as_witness(const struct rlk_witnesses *all,
				      const struct rlk_member *master, struct rlk_address *address)
{
	enum rlk_route route = RLK_ROUTE_NONE;
	unsigned i;

	for (i = 0; i < all->count && master->id[0] != '\0'; i++) {
		const struct rlk_witness *witness = all->at[i];

		if (is_announced(master, &witness->member.address)) {
			continue;
		}
		if (rlk_witness_answers(witness) && strcmp(witness->said.id, master->id) == 0) {
			*address = witness->member.address;
			return RLK_ROUTE_KNOWN;
		}
		/* Other witnesses can confirm a master before its own first answer arrives. */
		if (witness->busy && witness->failures == 0 && witness->member.id[0] == '\0') {
			route = RLK_ROUTE_PENDING;
		}
	}
	return route;
}

static enum rlk_route find(const struct rlk_node *node, unsigned route, struct rlk_address *address)
{
	const struct rlk_group *group = node->term.group;
	const struct rlk_member *master = &group->masters[node->term.voter].server;

	if (route == AS_WITNESS) {
		return find_as_witness(&group->witnesses, master, address);
	}
	*address = master->address;
	if (route == OTHER_HOST) {
		memcpy(address->host, master->other_host, sizeof address->host);
	}
	return address->host[0] != '\0' ? RLK_ROUTE_KNOWN : RLK_ROUTE_NONE;
}

static unsigned next_turn(const struct rlk_routes *routes, const struct rlk_node *node)
{
	struct rlk_address unused;
	unsigned turn;

	for (turn = routes->turn + 1; turn < TURNS; turn++) {
		if ((turn < ROUTES || (routes->slow >> (turn - ROUTES) & 1) != 0) &&
		    find(node, turn % ROUTES, &unused) != RLK_ROUTE_NONE) {
			break;
		}
	}
	return turn;
}

enum rlk_route rlk_routes_get(const struct rlk_routes *routes, const struct rlk_node *node,
			      struct rlk_address *address)
{
	return find(node, routes->turn % ROUTES, address);
}

bool rlk_routes_hurry(const struct rlk_routes *routes, const struct rlk_node *node)
{
	return node->term.group != NULL && routes->turn < ROUTES && next_turn(routes, node) < TURNS;
}

bool rlk_routes_next(struct rlk_routes *routes, const struct rlk_node *node, bool was_slow)
{
	routes->slow |= (unsigned)was_slow << routes->turn;
	routes->turn = next_turn(routes, node);
	return routes->turn < TURNS;
}
