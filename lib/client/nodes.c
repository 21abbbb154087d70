/* nodes.c - the nodes of a client: from the URLs of a program to lists, and back to reports.
 *
 * A program gives an array of URLs; the element "|" ends the old list, and begins the new one. A
 * server that is in both is one node. While a client runs, nodes come and go (core/change.c). So a
 * node keeps its index for as long as it is there, and reports name those that are in a list, in
 * the order of the lists. */
#include "nodes.h"

#include <string.h>

#include "../redis/connect.h"
#include "../text/node_list.h"
#include "../text/option_table.h"
#include "../text/secret.h"
#include "../text/status.h"
#include "client.h"
#include "memory.h"

/* ---- What a program gives -------------------------------------------------------------------- */

/* The index of @url, or given->count if it is not there. */
static unsigned find(const struct rlk_parsed_nodes *given, const struct rlk_url *url)
{
	unsigned i = 0;

	while (i < given->count && !rlk_url_same(&given->urls[i], url)) {
		i++;
	}
	return i;
}

/* The server is at @index already. That is an error, unless this is the same URL in the other
 * list. */
static int refuse_again(const struct rlk_parsed_nodes *given, unsigned list, unsigned index,
			const struct rlk_url *url, unsigned number, struct redlock_error *error)
{
	const struct rlk_url *same = &given->urls[index];

	if ((given->lists[list] >> index & 1) != 0) {
		return rlk_error(error, REDLOCK_EINVAL,
				 RLK_SUBJECT_URL
				 "%u: same server as node %u (%s); it would vote twice",
				 number, given->numbers[index], same->address);
	}
	if (same->db != url->db || same->kind != url->kind ||
	    strcmp(same->hosts, url->hosts) != 0) {
		return rlk_error(error, REDLOCK_EINVAL,
				 RLK_SUBJECT_URL "%u: %s is in both lists, but with different URLs",
				 number, same->address);
	}
	return 0;
}

/* @number: of the URL; the "|" does not count. */
static int add(struct rlk_parsed_nodes *given, unsigned list, const char *text, unsigned number,
	       unsigned voter, struct redlock_error *error)
{
	struct rlk_url *url;
	const char *bad;
	unsigned index;
	int status = 0;

	if (given->count == REDLOCK_NODES_MAX) {
		return rlk_error(error, REDLOCK_EINVAL, "expected 1 to %d node URLs",
				 REDLOCK_NODES_MAX);
	}
	url = &given->urls[given->count];
	bad = text == NULL ? "missing" : rlk_url_parse(url, text);
	bad = bad != NULL ? bad : rlk_hash_tag_check(url, given->key_format);
	if (bad != NULL) {
		return rlk_error(error, REDLOCK_EINVAL, RLK_SUBJECT_URL "%u: %s", number, bad);
	}
	if (url->kind == RLK_URL_TLS && !RLK_TLS_BUILT) {
		return rlk_error(error, REDLOCK_EUNSUPPORTED,
				 RLK_SUBJECT_URL "%u: " RLK_TLS_MISSING, number);
	}
	if (voter > 0) {
		rlk_url_set_voter(url, voter);
	}
	index = find(given, url);
	if (index < given->count) {
		status = refuse_again(given, list, index, url, number, error);
	} else {
		given->count++;
	}
	given->lists[list] |= UINT32_C(1) << index;
	given->numbers[index] = (uint8_t)number;
	return status == 0 && voter + 1 < url->voters
		       ? add(given, list, text, number, voter + 1, error)
		       : status;
}

static int read_lists(struct rlk_parsed_nodes *given, const char *const *urls, size_t url_count,
		      struct redlock_error *error)
{
	unsigned list = 0, number = 0;
	int status = 0;
	size_t i;

	for (i = 0; i < url_count && status == 0; i++) {
		if (urls[i] == NULL || !rlk_node_list_is_bar(urls[i])) {
			status = add(given, list, urls[i], ++number, 0, error);
		} else if (++list == RLK_LISTS_MAX) {
			return rlk_error(error, REDLOCK_EINVAL,
					 "expected two lists of nodes at most: old | new");
		}
	}
	if (status == 0 && (given->lists[0] == 0 || given->lists[list] == 0)) {
		return rlk_error(error, REDLOCK_EINVAL, "expected nodes on both sides of '|'");
	}
	return status;
}

int rlk_parsed_nodes_read(struct redlock_client *client, struct rlk_parsed_nodes **given,
			  const char *const *urls, size_t url_count, struct redlock_error *error)
{
	*given = rlk_calloc(client, sizeof **given);
	if (*given == NULL) {
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	(*given)->key_format = client->options.key_format;
	return read_lists(*given, urls, url_count, error);
}

void rlk_parsed_nodes_free(struct redlock_client *client, struct rlk_parsed_nodes *given)
{
	if (given != NULL) {
		rlk_wipe(given->urls, sizeof given->urls);
		rlk_free(client, given);
	}
}

/* ---- What a client has ----------------------------------------------------------------------- */

void rlk_nodes_open(struct redlock_client *client, const struct rlk_parsed_nodes *given)
{
	struct rlk_lists lists = {0};
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		rlk_lists_set(&lists, i, given->lists[i]);
	}
	rlk_cluster_set_lists(&client->cluster, client->room, &lists);
	for (i = 0; i < client->cluster.node_count; i++) {
		rlk_link_init(&client->link[i], &client->links, &client->nodes[i]);
	}
	rlk_nodes_show(client);
}

void rlk_nodes_show(struct redlock_client *client)
{
	const struct rlk_lists *given = &client->cluster.given;
	unsigned list, i;

	client->shown_count = 0;
	client->report.list_nodes[0] = 0;
	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = 0; i < client->cluster.node_count; i++) {
			uint32_t bit = UINT32_C(1) << i;

			if ((given->nodes[list] & bit) != 0 &&
			    (list == 0 || (given->nodes[0] & bit) == 0)) {
				client->shown[client->shown_count++] = (uint8_t)i;
			}
		}
	}
}

uint32_t rlk_nodes_shown(const struct redlock_client *client, uint32_t set)
{
	uint32_t shown = 0;
	unsigned i;

	for (i = 0; i < client->shown_count; i++) {
		shown |= (set >> client->shown[i] & 1) << i;
	}
	return shown;
}

static void report_lists(struct redlock_client *client, const struct rlk_lists *lists)
{
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		client->report.lists[i] = (struct redlock_list){
			.node_count = rlk_count(lists->nodes[i]),
			.nodes = rlk_nodes_shown(client, lists->nodes[i]),
		};
	}
	memcpy(client->report.list_nodes, lists->nodes, sizeof client->report.list_nodes);
}

/* This is part of each cycle, and the lists rarely change. */
const struct redlock_list *rlk_nodes_lists(struct redlock_client *client, uint32_t agree,
					   uint32_t early, size_t *quorum)
{
	const struct rlk_lists *lists = &client->cluster.lists;
	struct rlk_lists needed;

	if (lists->nodes[0] != client->report.list_nodes[0] ||
	    lists->nodes[1] != client->report.list_nodes[1]) {
		report_lists(client, lists);
	}
	if (early != 0) {
		needed = rlk_lists_needed(lists, early);
		lists = &needed;
	}
	client->report.lists[0].quorum = lists->quorum[0];
	client->report.lists[0].agree = rlk_count(lists->nodes[0] & agree);
	if (lists->nodes[1] != 0) {
		client->report.lists[1].quorum = lists->quorum[1];
		client->report.lists[1].agree = rlk_count(lists->nodes[1] & agree);
	}
	*quorum = rlk_lists_fewest(lists);
	return client->report.lists;
}
