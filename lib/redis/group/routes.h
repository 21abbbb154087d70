/* routes.h - the addresses at which the master of a group may be reached. */
#ifndef RLK_REDIS_ROUTES_H
#define RLK_REDIS_ROUTES_H

#include "../../core/group/group.h"

/* One attempt to connect. All zero at its start. */
struct rlk_routes {
	unsigned turn;		     /* Counts the routes, through two passes. */
	unsigned slow;		     /* A bit for each route that has run out of a short timeout. */
	struct rlk_node_error error; /* The one to report if all fail. */
	int error_rank;
};

enum rlk_route { RLK_ROUTE_NONE, RLK_ROUTE_KNOWN, RLK_ROUTE_PENDING };

/* Writes the address of the current route, if it is known. */
enum rlk_route rlk_routes_get(const struct rlk_routes *routes, const struct rlk_node *node,
			      struct rlk_address *address);
/* Should the current route get only a short timeout? Never for a node that is no group. */
bool rlk_routes_hurry(const struct rlk_routes *routes, const struct rlk_node *node);
/* Moves on to the next route. Returns false if there is none. */
bool rlk_routes_next(struct rlk_routes *routes, const struct rlk_node *node, bool was_slow);

#endif
