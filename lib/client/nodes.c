/* nodes.c - parses a program's URLs into lists of nodes, and maps the nodes to reports.
 *
 * A program passes an array of URLs, in which the element "|" separates the old list from the new
 * one. A server that is in both lists is one node, and a URL with voters=3 is three. Nodes can be
 * added and removed while a client runs (see core/node/node_change.c). A node keeps its index for
 * as long as it exists, whereas reports show only the nodes that are in a list, in the order of the
 * lists. */
#include "nodes.h"

#include <string.h>
#include <strings.h>

#include "../messages/status.h"
#include "../parse/group_url.h"
#include "../parse/node_list.h"
#include "../parse/option_table.h"
#include "../redis/connect.h"
#include "../util/secret.h"
#include "client.h"
#include "memory.h"

/* ---- Parsing the URLs ------------------------------------------------------------------------ */

/* Returns the index of @url, or given->count if it is not found. */
static unsigned find(const struct rlk_parsed_nodes *given, const struct rlk_url *url)
{
	unsigned i = 0;

	while (i < given->count && !rlk_url_same(&given->urls[i], url)) {
		i++;
	}
	return i;
}

/* The server of @url is already listed at @index. That is an error, unless it has the same URL and
 * is in the other list. */
static int check_duplicate(const struct rlk_parsed_nodes *given, unsigned list, unsigned index,
			   const struct rlk_url *url, unsigned number, struct redlock_error *error)
{
	const struct rlk_url *same = &given->urls[index];

	if ((given->lists[list] >> index & 1) != 0) {
		return rlk_error_of_url(error, REDLOCK_EINVAL, number,
					"same %s as {node} %u (%s); it would vote twice",
					url->group == RLK_URL_SERVER ? "server" : "group",
					given->numbers[index], same->address);
	}
	if (same->db != url->db || same->kind != url->kind ||
	    strcasecmp(same->hosts, url->hosts) != 0) {
		return rlk_error_of_url(error, REDLOCK_EINVAL, number,
					"%s is in both lists, but with different URLs",
					same->address);
	}
	return 0;
}

static bool is_member(const struct rlk_url *server, const struct rlk_url *group)
{
	return server->group == RLK_URL_SERVER &&
	       rlk_url_lists_host(group, server->host, server->port);
}

/* Checks @url against the earlier URLs of its list. This finds the overlaps that are visible in the
 * URLs; core/group/overlap.c finds the rest once the servers have answered. */
static int check_neighbors(const struct rlk_parsed_nodes *given, unsigned list,
			   const struct rlk_url *url, unsigned number, struct redlock_error *error)
{
	unsigned i;

	for (i = 0; i < given->count; i++) {
		const struct rlk_url *other = &given->urls[i];

		if ((given->lists[list] >> i & 1) == 0) {
			continue;
		}
		if (url->voters > 1 || other->voter > 0) {
			return rlk_error_of_url(error, REDLOCK_EINVAL, number,
						"a URL with voters=3 must stand alone in its list, "
						"because its shards are not independent servers");
		}
		if (rlk_url_may_share_group(url, other)) {
			return rlk_error_of_url(
				error, REDLOCK_EINVAL, number,
				"same master name as {node} %u: list all Sentinels of a "
				"group in one URL; separate groups need different names, "
				"or three addresses each",
				given->numbers[i]);
		}
		if (is_member(url, other) || is_member(other, url)) {
			return rlk_error_of_url(
				error, REDLOCK_EINVAL, number,
				"a group and its own member are both listed (see {node} "
				"%u), so it would vote twice: keep only the group",
				given->numbers[i]);
		}
	}
	return 0;
}

static int add_node(struct rlk_parsed_nodes *given, unsigned list, const struct rlk_url *url,
		    unsigned number, struct redlock_error *error)
{
	unsigned index = find(given, url);
	int status = 0;

	if (index == REDLOCK_NODES_MAX) {
		return rlk_error(error, REDLOCK_EINVAL, "expected 1 to %d {node} URLs%s",
				 REDLOCK_NODES_MAX,
				 url->voters > 1 ? "; voters=3 counts as three" : "");
	}
	if (index < given->count) {
		status = check_duplicate(given, list, index, url, number, error);
	} else {
		given->urls[given->count++] = *url;
	}
	given->lists[list] |= UINT32_C(1) << index;
	given->numbers[index] = (uint8_t)number;
	return status;
}

static int parse(struct rlk_url *url, const char *text, const char *key_format, unsigned number,
		 struct redlock_error *error)
{
	const char *bad = text == NULL ? "missing" : rlk_url_parse(url, text);

	bad = bad != NULL ? bad : rlk_hash_tag_check(url, key_format);
	if (bad != NULL) {
		return rlk_error_of_url(error, REDLOCK_EINVAL, number, "%s", bad);
	}
	if (url->kind == RLK_URL_TLS && !RLK_TLS_BUILT) {
		return rlk_error_of_url(error, REDLOCK_EUNSUPPORTED, number, RLK_TLS_MISSING);
	}
	return 0;
}

/* @number is the position of the URL, starting at 1 and not counting the "|". */
static int add_url(struct rlk_parsed_nodes *given, unsigned list, const char *text, unsigned number,
		   struct redlock_error *error)
{
	struct rlk_url url = {0};
	int status = parse(&url, text, given->key_format, number, error);

	if (status == 0) {
		status = check_neighbors(given, list, &url, number, error);
	}
	if (status == 0) {
		status = add_node(given, list, &url, number, error);
	}
	while (status == 0 && url.voter + 1 < url.voters) {
		rlk_url_set_voter(&url, url.voter + 1);
		status = add_node(given, list, &url, number, error);
	}
	rlk_url_wipe(&url);
	return status;
}

/* Returns true if @next looks like the rest of the group URL @url. Programs split lists at commas,
 * and the first piece of such a URL may be valid by itself. */
static bool is_split_url(const char *url, const char *next)
{
	return url != NULL && next != NULL && rlk_group_scheme(url) > 0 &&
	       strstr(next, "://") == NULL && !rlk_node_list_is_bar(next);
}

static int read_lists(struct rlk_parsed_nodes *given, const char *const *urls, size_t url_count,
		      struct redlock_error *error)
{
	unsigned list = 0, number = 0;
	int status = 0;
	size_t i;

	for (i = 0; i < url_count && status == 0; i++) {
		if (i + 1 < url_count && is_split_url(urls[i], urls[i + 1])) {
			return rlk_error_of_url(error, REDLOCK_EINVAL, number + 1,
						RLK_GROUP_URL_TORN);
		}
		if (urls[i] == NULL || !rlk_node_list_is_bar(urls[i])) {
			status = add_url(given, list, urls[i], ++number, error);
		} else if (++list == RLK_LISTS_MAX) {
			return rlk_error(error, REDLOCK_EINVAL,
					 "expected two lists of {nodes} at most: old | new");
		}
	}
	if (status == 0 && (given->lists[0] == 0 || given->lists[list] == 0)) {
		return rlk_error(error, REDLOCK_EINVAL, "expected {nodes} on both sides of '|'");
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

/* ---- The nodes of a client ------------------------------------------------------------------- */

void rlk_nodes_open(struct redlock_client *client, const struct rlk_parsed_nodes *given)
{
	struct rlk_lists lists = {0};
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		rlk_lists_set(&lists, i, given->lists[i]);
	}
	rlk_core_set_lists(&client->core, client->room, &lists);
	for (i = 0; i < client->core.node_count; i++) {
		rlk_link_init(&client->link[i], &client->links, &client->nodes[i]);
	}
	rlk_nodes_show(client);
}

void rlk_nodes_show(struct redlock_client *client)
{
	const struct rlk_lists *given = &client->core.given;
	unsigned list, i;

	client->shown_count = 0;
	client->report.list_nodes[0] = 0;
	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = 0; i < client->core.node_count; i++) {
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

/* This runs for every acquire and release, so it caches the lists, which rarely change. */
const struct redlock_list *rlk_nodes_lists(struct redlock_client *client, uint32_t agree,
					   uint32_t early, size_t *quorum)
{
	const struct rlk_lists *lists = &client->core.lists;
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
