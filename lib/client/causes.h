/* causes.h - the nodes that did not grant a request, grouped by cause. */
#ifndef RLK_CLIENT_CAUSES_H
#define RLK_CLIENT_CAUSES_H

#include <redlock/redlock.h>

/* The nodes that gave the same answer. */
struct rlk_cause {
	enum redlock_vote vote;
	enum redlock_node_error code;
	const char *error;
	int64_t remaining_ms; /* Of the first of them. */
	uint32_t nodes;	      /* A bit for each of their positions in addresses. */
};

/* Starts with all members zero. It refers to the strings of the nodes that are added. */
struct rlk_causes {
	unsigned count, node_count;
	struct rlk_cause at[REDLOCK_NODES_MAX];
	const char *addresses[REDLOCK_NODES_MAX];
};

void rlk_causes_add(struct rlk_causes *causes, const struct redlock_node_report *node,
		    enum redlock_node_error code);
/* Returns the next step that helps the most nodes, or NULL. Its cause is moved to the end, so that
 * the step directly follows the nodes that it is about. */
const char *rlk_causes_choose_step(struct rlk_causes *causes);
/* Writes "; a:1, b:1: CAUSE" for each cause. If that does not fit, it omits addresses, and then
 * whole causes other than the last one. @size must not be 0. */
void rlk_causes_write(const struct rlk_causes *causes, char *text, size_t size);

#endif
