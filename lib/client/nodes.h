/* nodes.h - the nodes of a client: from the URLs of a program to lists, and back to reports. */
#ifndef RLK_CLIENT_NODES_H
#define RLK_CLIENT_NODES_H

#include "client.h"

/* Room for this many nodes beyond those that a client is made with. */
#define RLK_ROOM_MORE 8

/* What a program has given: each server once, and in which lists it is. */
struct rlk_parsed_nodes {
	const char *key_format;
	unsigned count;
	uint32_t lists[RLK_LISTS_MAX]; /* Sets of these. */
	struct rlk_url urls[REDLOCK_NODES_MAX];
	uint8_t numbers[REDLOCK_NODES_MAX]; /* Of each URL, as messages have it: "node 3". */
};

/* Parse @urls into *@given. Returns 0 or an error; free *@given in both cases. */
int rlk_parsed_nodes_read(struct redlock_client *client, struct rlk_parsed_nodes **given,
			  const char *const *urls, size_t url_count, struct redlock_error *error);
void rlk_parsed_nodes_free(struct redlock_client *client, struct rlk_parsed_nodes *given);

/* Set up the nodes of a new client. client->link must have room for client->room links. */
void rlk_nodes_open(struct redlock_client *client, const struct rlk_parsed_nodes *given);
/* Update client->shown: the nodes that reports name, in the order of the lists. */
void rlk_nodes_show(struct redlock_client *client);
/* A set of nodes, as reports have it: bit i stands for the i-th that they name. */
uint32_t rlk_nodes_shown(const struct redlock_client *client, uint32_t set);
static inline size_t rlk_nodes_list_count(const struct redlock_client *client)
{
	return client->cluster.lists.nodes[1] != 0 ? 2 : 1;
}

/* The lists, with how many nodes of each have to agree if the votes of those in @early are early,
 * and how many of those in @agree count. Lent, until the next call. @quorum gets the fewest nodes
 * that are enough for all lists. */
const struct redlock_list *rlk_nodes_lists(struct redlock_client *client, uint32_t agree,
					   uint32_t early, size_t *quorum);

#endif
