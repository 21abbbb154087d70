/* routes.h - the addresses at which the master of a group may be reached. */
#ifndef RLK_REDIS_ROUTES_H
#define RLK_REDIS_ROUTES_H

#include "../../core/group/group.h"

/* The state of one connection attempt, which starts out zeroed. */
struct rlk_routes {
	unsigned turn; /* The index of the route, which keeps counting in the second pass. */
	unsigned slow; /* A bit for each route whose short timeout has expired. */
	struct rlk_node_error error; /* The error to report if all routes fail. */
	int error_rank;
};

enum rlk_route { RLK_ROUTE_NONE, RLK_ROUTE_KNOWN, RLK_ROUTE_PENDING };

/* Writes the address of the current route, if it is known. */
enum rlk_route rlk_routes_get(const struct rlk_routes *routes, const struct rlk_node *node,
			      struct rlk_address *address);
/* Returns true if the current route gets only a short timeout. Always false for a plain server. */
bool rlk_routes_hurry(const struct rlk_routes *routes, const struct rlk_node *node);
/* Moves on to the next route. Returns false if there is none. */
bool rlk_routes_next(struct rlk_routes *routes, const struct rlk_node *node, bool was_slow);

#endif
