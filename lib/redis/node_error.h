/* node_error.h - the error of a node: a text for people, and a code for programs. */
#ifndef RLK_REDIS_NODE_ERROR_H
#define RLK_REDIS_NODE_ERROR_H

#include <redlock/redlock.h>

#include "../core/node.h"

/* All zero: no error. */
struct rlk_node_error {
	enum redlock_node_error code;
	char text[RLK_NODE_ERROR_MAX];
};

/* The text is cut to fit. No argument may point into @error. */
void rlk_node_error_set(struct rlk_node_error *error, enum redlock_node_error code,
			const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- Texts of servers and systems ------------------------------------------------------------ */

struct rlk_error_pattern {
	const char *part; /* Anywhere in the text. */
	enum redlock_node_error code;
};

/* Returns the first of the @patterns that matches @text, or NULL. */
const struct rlk_error_pattern *rlk_error_pattern_find(const struct rlk_error_pattern *patterns,
						       size_t count, const char *text);
/* The code of a text from a server, the system, hiredis, OpenSSL or a WebAssembly host. Call it
 * where that text arrives, and without any words of ours. */
enum redlock_node_error rlk_node_error_classify(const char *text);

/* ---- Texts that the core keeps --------------------------------------------------------------- */

/* The codes of a node's error, past_error and refusal, and room for the next error. */
struct rlk_error_codes {
	struct rlk_node_error known[4];
};

/* Call just before @error's text is passed to the core as an error of @node. */
void rlk_error_codes_add(struct rlk_error_codes *codes, const struct rlk_node *node,
			 const struct rlk_node_error *error);
/* The code of @text, which is node->error, node->past_error or node->refusal. */
enum redlock_node_error rlk_error_codes_get(const struct rlk_error_codes *codes,
					    const struct rlk_node *node, const char *text);

#endif
