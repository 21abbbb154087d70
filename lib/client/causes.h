/* causes.h - the nodes that did not grant a request, grouped by cause. */
#ifndef RLK_CLIENT_CAUSES_H
#define RLK_CLIENT_CAUSES_H

#include <redlock/redlock.h>

/* The nodes that gave the same answer. */
struct rlk_cause {
	enum redlock_vote vote;
	enum redlock_node_error code;
	const char *error;
	int64_t remaining_ms; /* As reported by the first of these nodes. */
	uint32_t nodes;	      /* A bit mask of indexes into rlk_causes.addresses. */
};

/* Initialize this struct to zero. It points to the strings of the nodes that are added, without
 * copying them. */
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
