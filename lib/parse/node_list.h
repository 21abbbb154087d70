/* node_list.h - parses lists of node URLs, in the forms that redlock_nodes_read() documents. */
#ifndef RLK_NODE_LIST_H
#define RLK_NODE_LIST_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>

/* The entry that separates the old nodes from the new ones. It does not count as a node. */
#define RLK_NODE_LIST_BAR "|"

/* The parser's position relative to a JSON array. */
enum rlk_array { RLK_ARRAY_NONE, RLK_ARRAY_OPEN, RLK_ARRAY_CLOSED };

struct rlk_node_list {
	char *urls[REDLOCK_NODES_MAX + 1];
	unsigned lines[REDLOCK_NODES_MAX + 1]; /* The line of each URL in its file, or 0. */
	size_t count;
	const char *source; /* The file or variable that the list comes from, or NULL. */
	enum rlk_array array;
	bool unfinished;   /* The last URL is a group's, and a comma after it may continue it. */
	char problem[256]; /* A buffer for formatted error messages. */
};

/* Add the URLs in @text, which are separated by commas, spaces or newlines, and may be quoted. The
 * text may contain '#' comments and one '|', and may be a line REDLOCK_NODES=... or a JSON array.
 * Returns NULL, or an error message that never quotes anything that may be a password. */
const char *rlk_node_list_add(struct rlk_node_list *list, const char *text);
/* Like rlk_node_list_add(), from a file that has the whole list. A file without a node is an
 * error. */
const char *rlk_node_list_read(struct rlk_node_list *list, const char *path);
/* Like rlk_node_list_add(), from a single line that has only URLs. */
const char *rlk_node_list_add_urls(struct rlk_node_list *list, const char *line);
/* Call this after adding all URLs. Returns an error message if the list ends in a '|', in the
 * comma of a group's URL or within an array, and otherwise NULL. */
const char *rlk_node_list_end(struct rlk_node_list *list);

bool rlk_node_list_is_bar(const char *url);
/* Returns the index of the '|', or list->count if there is none. */
size_t rlk_node_list_find_bar(const struct rlk_node_list *list);
/* Returns true if the last entry is the URL of a Sentinel group or a Cluster. */
bool rlk_node_list_ends_in_group(const struct rlk_node_list *list);

/* Parse each URL, and write the error of the first invalid one. Returns 0 or REDLOCK_EINVAL. */
int rlk_node_list_check(const struct rlk_node_list *list, struct redlock_error *error);
/* If @error is about a node, add the source and line of its URL, and the URL itself with any
 * password hidden. The '|' has no number. */
void rlk_node_list_explain(const struct rlk_node_list *list, struct redlock_error *error);

/* Overwrite and free the URLs. */
void rlk_node_list_clear(struct rlk_node_list *list);

/* ---- Showing a URL without its password ------------------------------------------------------ */

/* Enough for a long host name. */
#define RLK_SHOWN_MAX 160

/* Write a form of @url that is safe to show, even on a terminal. Anything that could be a password
 * is replaced with "***". Returns false if nothing else is left. */
bool rlk_hide_password(char *shown, size_t size, const char *url);
/* Overwrite anything that could be a password in @list, a text with any number of URLs. */
void rlk_blot_passwords(char *list);

/* ---- Finding the URLs in a line (node_list_scan.c) ------------------------------------------- */

struct rlk_node_scan {
	const char *at; /* Where to start scanning. Afterward, where the URL begins. */
	char quote;	/* The quote character that is open, or '\0'. */
};

/* Move @scan->at to the next word that could be meant as a URL, even an invalid one, and return its
 * length. A "|" and the brackets of an array are separate words. Returns 0 at the end of the line
 * or at a comment. The caller must advance @scan->at past the word to continue. */
size_t rlk_node_scan_next(struct rlk_node_scan *scan);

/* Returns true if @text begins with a scheme and "://". */
bool rlk_starts_url(const char *text);

/* Returns the length in bytes of the whitespace character at @at, or 0. This includes the Unicode
 * spaces and invisible characters that come with text copied from a document. */
size_t rlk_blank_at(const char *at);
/* These return the text after any whitespace, and after a shell's "export ". Like strchr(), they
 * return a pointer into their argument. */
char *rlk_skip_blanks(const char *at);
char *rlk_skip_export(const char *at);

#endif
