/* connect.h - resolves the host of a node, and tries its addresses in turn. */
#ifndef RLK_REDIS_CONNECT_H
#define RLK_REDIS_CONNECT_H

#include "../core/node/node.h"
#include "../parse/url.h"
#include "group/routes.h"
#include "platform.h"

struct rlk_link;
struct rlk_links;

/* An attempt to connect: the addresses of the host, and which one is being tried. */
struct rlk_connecting {
	struct rlk_lookup *lookup; /* A DNS lookup that is running or whose result is unused. */
	char looked_up[RLK_HOST_MAX];
	bool resolving; /* This attempt is waiting for the lookup. */
	bool recalled;	/* The addresses are from an earlier lookup. */
	char addresses[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	/* address is the index of the next address to try. The link is using the previous one. */
	unsigned address_count, address;
	bool hurried; /* The current address has only a short timeout. */
	/* Whether a short timeout has expired, and whether the second pass has begun. */
	bool cut_short, second_pass;
	struct rlk_timer patience; /* The timeout for one address, including the login. */
	uint64_t connected_us;	   /* When the socket was connected, and any TLS handshake began. */
	bool failed;	   /* The current address has failed, so the timer tries the next. */
	bool has_answered; /* A server has replied at this URL, on any connection. */
	/* The remaining members are used only for the master of a group. */
	struct rlk_routes routes;
	bool route_hurried; /* The lookup and all addresses have only a short timeout. */
	bool route_pending; /* The route is not known yet, and the timer polls for it. */
};

/* Call once, before any other function on @link. */
void rlk_link_init(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node);
/* Points the link to a new server, or to its first one. The link must not be connected. */
void rlk_link_move(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node,
		   const struct rlk_url *url);
/* Gives the link another URL of the same node, but keeps its current host and port. */
void rlk_link_update(struct rlk_link *link, const struct rlk_url *url);
/* These implement connect() and disconnect() in core/ports.h. */
void rlk_link_connect(struct rlk_link *link);
void rlk_link_disconnect(struct rlk_link *link);
/* Closes the groups, drops all lookups, and closes the resolver's handle on the loop. */
void rlk_links_close(struct rlk_links *all);

#endif
