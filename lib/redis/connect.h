/* connect.h - resolves the host of a node, and tries its addresses in turn. */
#ifndef RLK_REDIS_CONNECT_H
#define RLK_REDIS_CONNECT_H

#include "../core/node.h"
#include "group/routes.h"
#include "platform.h"
#include "url.h"

struct rlk_link;
struct rlk_links;

/* An attempt to connect: the addresses of the host, and which one is being tried. */
struct rlk_connecting {
	struct rlk_lookup *lookup; /* Under way, or over and not used yet. */
	char looked_up[RLK_HOST_MAX];
	bool resolving; /* This attempt to connect waits for it. */
	bool recalled;	/* The addresses are from an earlier look-up. */
	char addresses[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	unsigned address_count, address; /* The next to try; ac has the one before. */
	bool hurried;			 /* That address has a short timeout. */
	bool left_one, second_time;	 /* One ran out of it; now is the second pass. */
	struct rlk_timer patience;	 /* For one address, login included. */
	uint64_t connected_us; /* When the socket was connected, and any TLS handshake began. */
	bool failed;	       /* The timer is to try the next address. */
	/* Only for a group. */
	struct rlk_routes routes;
	bool route_hurried; /* The look-up and all addresses have a short timeout. */
	bool route_pending; /* The timer is to look whether the route is known by now. */
};

/* Call once, before any other function on @link. */
void rlk_link_init(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node);
/* Point the link to a new server, or to its first one. It must not be connected. */
void rlk_link_move(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node,
		   const struct rlk_url *url);
/* Give the link another URL of the same node, and keep the server that it leads to. */
void rlk_link_update(struct rlk_link *link, const struct rlk_url *url);
/* The core's ports that make and end connections. */
void rlk_link_connect(struct rlk_link *link);
void rlk_link_disconnect(struct rlk_link *link);
/* End all groups and look-ups, and close the resolver's handle on the loop. */
void rlk_links_close(struct rlk_links *all);

#endif
