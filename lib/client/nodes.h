/* nodes.h - parses a program's URLs into lists of nodes, and maps the nodes to reports. */
#ifndef RLK_CLIENT_NODES_H
#define RLK_CLIENT_NODES_H

#include "client.h"

/* A client has capacity for this many nodes beyond those that it is created with. */
#define RLK_SPARE_NODES 8

/* The URLs that a program has passed, with one entry for each distinct node. */
struct rlk_parsed_nodes {
	const char *key_format;
	unsigned count;
	uint32_t lists[RLK_LISTS_MAX]; /* For each list, a bit mask of indexes into urls. */
	struct rlk_url urls[REDLOCK_NODES_MAX];
	uint8_t numbers[REDLOCK_NODES_MAX]; /* Each URL's number in messages, as in "node 3". */
};

/* Parse @urls into *@given. Returns 0 or an error; free *@given in both cases. */
int rlk_parsed_nodes_read(struct redlock_client *client, struct rlk_parsed_nodes **given,
			  const char *const *urls, size_t url_count, struct redlock_error *error);
void rlk_parsed_nodes_free(struct redlock_client *client, struct rlk_parsed_nodes *given);

/* Set up the nodes of a new client. client->link must have room for client->room links. */
void rlk_nodes_open(struct redlock_client *client, const struct rlk_parsed_nodes *given);
/* Update client->shown, which holds the nodes that appear in reports, in the order of the lists. */
void rlk_nodes_show(struct redlock_client *client);
/* Convert a bit mask of node indexes to a bit mask of positions in a report. */
uint32_t rlk_nodes_shown(const struct redlock_client *client, uint32_t set);
static inline size_t rlk_nodes_list_count(const struct redlock_client *client)
{
	return client->core.lists.nodes[1] != 0 ? 2 : 1;
}

/* Returns the lists for a report, which are valid until the next call. @agree is the mask of the
 * nodes that agreed, and @early is the mask of those that vote early, which raises the quorum of
 * their lists. *@quorum is set to the smallest number of nodes that satisfies all lists. */
const struct redlock_list *rlk_nodes_lists(struct redlock_client *client, uint32_t agree,
					   uint32_t early, size_t *quorum);

#endif
