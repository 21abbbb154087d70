/* nodes_read.c - the URLs of the nodes, from REDLOCK_NODES, a file or a text.
 *
 * Nothing is left out but comments: a client that asks fewer nodes than the others has another
 * quorum, and then two clients may hold one lock. */
#include <stdlib.h>
#include <string.h>

#include "../client/client.h"
#include "../text/node_list.h"

#define VARIABLE "REDLOCK_NODES"

/* What the program gets, in one piece. */
static struct redlock_nodes *copy(const struct rlk_node_list *list)
{
	size_t size = sizeof(struct redlock_nodes) + list->count * sizeof(char *), i;
	struct redlock_nodes *nodes;
	const char **urls;
	char *to;

	for (i = 0; i < list->count; i++) {
		size += strlen(list->urls[i]) + 1;
	}
	nodes = malloc(size);
	if (nodes == NULL) {
		return NULL;
	}
	urls = (const char **)(nodes + 1);
	to = (char *)(urls + list->count);
	for (i = 0; i < list->count; i++) {
		urls[i] = to;
		to = stpcpy(to, list->urls[i]) + 1;
	}
	nodes->count = list->count;
	nodes->urls = urls;
	return nodes;
}

/* @wrong: what is wrong with the list, or NULL. @source: where the list is from. Frees the list. */
static int finish(struct redlock_nodes **nodes, struct rlk_node_list *list, const char *source,
		  const char *wrong, struct redlock_error *error)
{
	int status;

	if (wrong == NULL) {
		wrong = list->count == 0 ? "names no node" : rlk_node_list_end(list);
	}
	if (wrong != NULL) {
		status = rlk_error(error, REDLOCK_EINVAL, "%s: %s", source, wrong);
	} else {
		*nodes = copy(list);
		status = rlk_error_of_status(error, *nodes != NULL ? 0 : REDLOCK_ENOMEM);
	}
	rlk_node_list_clear(list);
	return status;
}

int redlock_nodes_read(struct redlock_nodes **nodes, const char *path, struct redlock_error *error)
{
	const char *text = path == NULL ? getenv(VARIABLE) : "", *wrong;
	struct rlk_node_list list = {.alone = true};

	if (nodes == NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "nodes: NULL");
	}
	if (text == NULL) {
		return rlk_error(error, REDLOCK_EINVAL,
				 VARIABLE ": not set, expected URL,URL,... of the nodes");
	}
	wrong = path == NULL ? rlk_node_list_add(&list, text) : rlk_node_list_read(&list, path);
	return finish(nodes, &list, path != NULL ? path : VARIABLE, wrong, error);
}

int redlock_nodes_parse(struct redlock_nodes **nodes, const char *text, struct redlock_error *error)
{
	struct rlk_node_list list = {.alone = true};

	if (nodes == NULL || text == NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "%s: NULL",
				 nodes == NULL ? "nodes" : "text");
	}
	return finish(nodes, &list, "nodes", rlk_node_list_add(&list, text), error);
}
