/* nodes.c */
#include "nodes.h"
#include "../redis/connect.h"
#include "../redis/credentials.h"
#include "../text/node_list.h"
#include "../text/secret.h"
#include "../text/status.h"
#include "../text/words.h"
#include "client.h"
#include "memory.h"
#include <stdlib.h>
#include <string.h>

/* nodes.c - the nodes of a client: from the URLs of a program to lists, and back to reports.
 *
 * A program gives an array of URLs; the element "|" ends the old list, and begins the new one. A
 * server that is in both is one node. While a client runs, nodes come and go (change.c). So a node
 * keeps its index for as long as it is there, and reports name those that are in a list, in the
 * order of the lists. */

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
				 "URL of node %u: same server as node %u (%s); it would vote twice",
				 number, given->numbers[index], same->address);
	}
	if (same->db != url->db || same->kind != url->kind) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "URL of node %u: %s is in both lists, but not by the same URL",
				 number, same->address);
	}
	return 0;
}

/* @number: of the URL; the "|" does not count. */
static int add(struct rlk_parsed_nodes *given, unsigned list, const char *text, unsigned number,
	       struct redlock_error *error)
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
	if (bad != NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "URL of node %u: %s", number, bad);
	}
	if (url->kind == RLK_URL_TLS && !RLK_TLS_BUILT) {
		return rlk_error(error, REDLOCK_EUNSUPPORTED, "URL of node %u: " RLK_TLS_MISSING,
				 number);
	}
	index = find(given, url);
	if (index < given->count) {
		status = refuse_again(given, list, index, url, number, error);
	} else {
		given->count++;
	}
	given->lists[list] |= UINT32_C(1) << index;
	given->numbers[index] = (uint8_t)number;
	return status;
}

static int read_lists(struct rlk_parsed_nodes *given, const char *const *urls, size_t url_count,
		      struct redlock_error *error)
{
	unsigned list = 0, number = 0;
	int status = 0;
	size_t i;

	for (i = 0; i < url_count && status == 0; i++) {
		if (urls[i] == NULL || !rlk_node_list_is_bar(urls[i])) {
			status = add(given, list, urls[i], ++number, error);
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
	return *given == NULL ? rlk_error_of_status(error, REDLOCK_ENOMEM)
			      : read_lists(*given, urls, url_count, error);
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

/* credentials_files.c - options.credentials_file: assign the files to the nodes, and check them.
 *
 * They are checked when the client is made, and when it takes over the files of other nodes, so
 * that a wrong name is reported as a mistake. If a file is missing later, only that log-in fails.
 *
 * client->credentials_files holds all names in one block, and each link points into it. */

static size_t count_names(const char *names)
{
	size_t count = 1;

	while ((names = strchr(names, '\n')) != NULL) {
		names++;
		count++;
	}
	return count;
}

static int check_urls(const struct rlk_parsed_nodes *given, struct redlock_error *error)
{
	unsigned i;

	for (i = 0; i < given->count; i++) {
		if (given->urls[i].user[0] != '\0' || given->urls[i].password[0] != '\0') {
			return rlk_error(error, REDLOCK_EINVAL,
					 "credentials_file: the URL of node %u names a user or a "
					 "password, too: keep one of them",
					 given->numbers[i]);
		}
	}
	return 0;
}

static int check_file(const char *name, struct redlock_error *error)
{
	struct rlk_credentials_file file;
	const char *wrong = rlk_credentials_file_read(&file, name);

	rlk_credentials_file_drop(&file);
	return wrong == NULL
		       ? 0
		       : rlk_error(error, REDLOCK_EINVAL, "credentials_file: %s: %s", name, wrong);
}

/* Split @names in place into a name for each of the nodes in @given, and check the files. There is
 * one name for all nodes, or one for each. */
static int split(char *names, const struct rlk_parsed_nodes *given, const char **files,
		 struct redlock_error *error)
{
	size_t i, count = count_names(names);
	int status;

	if (count > 1 && count != given->count) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "credentials_file: %zu files for %u nodes: give one for all, or "
				 "one for each, in the order of the nodes",
				 count, given->count);
	}
	status = check_urls(given, error);
	for (i = 0; status == 0 && i < given->count; i++) {
		files[i] = names;
		if (i < count) {
			names[strcspn(names, "\n")] = '\0';
			status = check_file(names, error);
		}
		if (i + 1 < count) {
			names += strlen(names) + 1;
		}
	}
	return status;
}

/* The room for the names that the links have now. */
static size_t present_size(const struct redlock_client *client)
{
	size_t i, size = 0;

	for (i = 0; i < client->cluster.node_count; i++) {
		if (client->link[i].credentials_file != NULL) {
			size += strlen(client->link[i].credentials_file) + 1;
		}
	}
	return size;
}

/* Give the nodes in @given the files in @names. Other nodes keep theirs, since they may still be in
 * use. @places: NULL for a new client. After an error, nothing has changed. */
static int assign(struct redlock_client *client, const struct rlk_parsed_nodes *given,
		  const unsigned *places, const char *names, struct redlock_error *error)
{
	char *block = rlk_calloc(client, strlen(names) + 1 + present_size(client)), *end;
	const char *files[REDLOCK_NODES_MAX] = {0}, *file;
	unsigned i;
	int status;

	if (block == NULL) {
		return rlk_error(error, REDLOCK_ENOMEM, "out of memory");
	}
	end = stpcpy(block, names) + 1;
	status = split(block, given, files, error);
	if (status != 0) {
		rlk_free(client, block);
		return status;
	}
	for (i = 0; i < client->cluster.node_count; i++) {
		file = client->link[i].credentials_file;
		if (file != NULL) {
			client->link[i].credentials_file = end;
			end = stpcpy(end, file) + 1;
		}
	}
	for (i = 0; i < given->count; i++) {
		client->link[places != NULL ? places[i] : i].credentials_file = files[i];
	}
	rlk_free(client, client->credentials_files);
	client->credentials_files = block;
	client->each_has_credentials = count_names(names) > 1;
	return 0;
}

int rlk_client_open_credentials(struct redlock_client *client, const struct rlk_parsed_nodes *given,
				struct redlock_error *error)
{
	const char *names = client->options.credentials_file;

	client->options.credentials_file = NULL; /* The caller's. */
	if (names == NULL || client->options.credentials != NULL) {
		return 0;
	}
	return assign(client, given, NULL, names, error);
}

/* ---- Other nodes ----------------------------------------------------------------------------- */

/* An option of the program overrides the settings. The client cannot be asked where its files came
 * from, since programs such as the redlock command read the settings themselves. However, every
 * change keeps a node, so the settings still name one of the files that were taken from them. */
static bool follows_settings(const struct redlock_client *client, const char *names)
{
	const char *file;
	unsigned i;

	for (i = 0; i < client->cluster.node_count; i++) {
		file = client->link[i].credentials_file;
		if (file != NULL && rlk_has_line(names, file, strlen(file))) {
			return true;
		}
	}
	return client->credentials_files == NULL && client->options.credentials == NULL;
}

int rlk_credentials_change(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			   const unsigned *places, const char *names, struct redlock_error *error)
{
	unsigned i;
	int status;

	if (names != NULL && (client->each_has_credentials || count_names(names) > 1) &&
	    follows_settings(client, names)) {
		return assign(client, given, places, names, error);
	}
	if (client->each_has_credentials) {
		return rlk_error(
			error, REDLOCK_EINVAL,
			"credentials_file: each node has one of its own, so add the new nodes "
			"and their files to the settings file, or make a new client");
	}
	status = client->credentials_files != NULL ? check_urls(given, error) : 0;
	for (i = 0; status == 0 && i < given->count; i++) {
		client->link[places[i]].credentials_file = client->credentials_files;
	}
	return status;
}
