/* node_list.h - URLs of nodes, as people and programs write lists of them. */
#ifndef RLK_NODE_LIST_H
#define RLK_NODE_LIST_H

#include <redlock/redlock.h>

#include <stdbool.h>
#include <stddef.h>

/* This entry stands among the URLs, between the old nodes and the new ones. It is no node. */
#define RLK_NODE_LIST_BAR "|"

struct rlk_node_list {
	char *urls[REDLOCK_NODES_MAX + 1];
	unsigned lines[REDLOCK_NODES_MAX + 1]; /* Where they stand in a file, or 0. */
	size_t count;
	const char *source; /* A file or variable that has the list, or NULL. */
	bool alone;	    /* Lines about other things are errors, and are not skipped. */
	char wrong[256];    /* Room for the error texts that have a number or a name in them. */
};

/* Add the URLs of a list as people write and save them: separated by commas, blanks or line ends,
 * in quotes or not, with comments behind '#', as the line REDLOCK_NODES=... or as JSON. One '|' may
 * be between them. Returns NULL, or what is wrong, in words that never quote what may be a
 * password. */
const char *rlk_node_list_add(struct rlk_node_list *list, const char *text);
/* The same from the bytes of a file. */
const char *rlk_node_list_add_file(struct rlk_node_list *list, const char *bytes, size_t length);
/* The same from a file that is read and has the whole list; one without a node is wrong. */
const char *rlk_node_list_read(struct rlk_node_list *list, const char *path);
/* The same from a single line that has URLs alone. */
const char *rlk_node_list_add_urls(struct rlk_node_list *list, const char *line);
/* Once all is added: NULL, or what is wrong with a '|' that nothing follows. */
const char *rlk_node_list_end(struct rlk_node_list *list);

bool rlk_node_list_is_bar(const char *url);

/* Add to a @refusal that begins with "URL of node 3" where that URL stands, and the URL without
 * what may be a password. The '|' has no number. Any other text is copied. */
void rlk_node_list_explain(const struct rlk_node_list *list, const char *refusal, char *text,
			   size_t size);

/* Free the URLs, and overwrite them first. */
void rlk_node_list_clear(struct rlk_node_list *list);

#endif
