/* node_list.h - reads lists of node URLs, as people and programs write them. */
#ifndef RLK_TEXT_NODE_LIST_H
#define RLK_TEXT_NODE_LIST_H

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
	bool unfinished;    /* The last URL is a group's, and the comma after it may be its own. */
	char wrong[256];    /* Room for the error texts that have a number or a name in them. */
};

/* Add the URLs of a list as people write and save them: separated by commas, blanks or line ends,
 * in quotes or not, with comments behind '#', as the line REDLOCK_NODES=... or as JSON. One '|' may
 * be between them. Returns NULL, or what is wrong, in words that never quote what may be a
 * password. */
const char *rlk_node_list_add(struct rlk_node_list *list, const char *text);
/* Like rlk_node_list_add(), from a file that has the whole list. A file without a node is an
 * error. */
const char *rlk_node_list_read(struct rlk_node_list *list, const char *path);
/* Like rlk_node_list_add(), from a single line that has only URLs. */
const char *rlk_node_list_add_urls(struct rlk_node_list *list, const char *line);
/* Once all is added: NULL, or what is wrong with a '|' or a group's comma that nothing follows. */
const char *rlk_node_list_end(struct rlk_node_list *list);

bool rlk_node_list_is_bar(const char *url);
/* Is the last entry the URL of a Sentinel group or a Cluster? */
bool rlk_node_list_ends_in_group(const struct rlk_node_list *list);

/* Add to a @refusal that begins with "URL of node 3" where that URL stands, and the URL without
 * what may be a password. The '|' has no number. Any other text is copied. */
void rlk_node_list_explain(const struct rlk_node_list *list, const char *refusal, char *text,
			   size_t size);

/* Free the URLs, and overwrite them first. */
void rlk_node_list_clear(struct rlk_node_list *list);

/* ---- Showing a URL without its password ------------------------------------------------------ */

/* Enough for a long host name. */
#define RLK_SHOWN_MAX 160

/* @url as it may be shown, on a terminal, too: what may be a password is "***", and so is all that
 * cannot be told from one. False if nothing else is left. */
bool rlk_hide_password(char *shown, size_t size, const char *url);

/* ---- Finding the URLs in a line: node_list_scan.c -------------------------------------------- */

struct rlk_node_scan {
	const char *at; /* Where to look; then where the URL begins. */
	char quote;	/* The one that is open, or '\0'. */
};

/* The length of the next URL, or of what stands in its place: nothing that may be one is skipped.
 * The "|" between two lists is a word of its own. 0: there is none in front of the end, or of a
 * comment. Go on behind it. */
size_t rlk_node_scan_next(struct rlk_node_scan *scan);

/* Does a URL start here: a scheme and "://"? */
bool rlk_starts_url(const char *text);

/* Bytes up to the end of the "|" that YAML has behind "name:" if the value begins on the next line;
 * or 0. */
size_t rlk_block_sign(const char *value);

/* Bytes of the blank here, or 0: what copying from a document puts between words looks like one, or
 * cannot be seen at all. */
size_t rlk_blank_at(const char *at);
/* Bytes of the quote here, or 0. */
size_t rlk_quote_at(const char *at);

#endif
