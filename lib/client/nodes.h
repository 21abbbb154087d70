/* nodes.h - the nodes of a client: from the URLs of a program to lists, and back to reports. */
#ifndef RLK_NODES_H
#define RLK_NODES_H

#include "client.h"

/* Room for this many nodes beyond those that a client is made with. */
#define RLK_ROOM_MORE 8

/* What a program has given: each server once, and in which lists it is. */
struct rlk_given {
	unsigned count;
	uint32_t lists[RLK_LISTS_MAX]; /* Sets of these. */
	struct rlk_url urls[REDLOCK_NODES_MAX];
	uint8_t numbers[REDLOCK_NODES_MAX]; /* Of each URL, as messages have it: "node 3". */
};

/* Returns 0 and sets *@given; or a status. Free it in both cases. */
int rlk_given_read(struct redlock_client *client, struct rlk_given **given, const char *const *urls,
		   size_t url_count, struct redlock_error *error);
void rlk_given_free(struct redlock_client *client, struct rlk_given *given);

/* The nodes of a new client. Before this, client->link has room for client->cluster.room. */
void rlk_nodes_open(struct redlock_client *client, const struct rlk_given *given);
/* Which nodes reports name, in the order of the lists. */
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

/* credentials_files.c: assign files to the nodes of a change, which go to @places. @names: those of
 * the settings that the nodes are from, or NULL. After an error, nothing has changed. */
int rlk_credentials_change(struct redlock_client *client, const struct rlk_given *given,
			   const unsigned *places, const char *names, struct redlock_error *error);

/* tls_options.c: read the TLS files if a node needs them, after the credentials are assigned. If
 * the options are unused, this returns 0 and puts a warning into @error. */
int rlk_client_open_tls(struct redlock_client *client, const struct rlk_given *given,
			struct redlock_error *error);
/* Check that the TLS options fit the nodes of a change. @files: as @names above. */
int rlk_tls_check_change(const struct redlock_client *client, const struct rlk_given *given,
			 const char *files, struct redlock_error *error);

/* set_nodes.c: redlock_client_set_nodes() with the nodes and the credentials files of @settings. */
int rlk_set_nodes_of(struct redlock_client *client, const struct redlock_settings *settings,
		     redlock_quorum_cb cb, void *data, struct redlock_error *error);

#endif
