/* overlap.h - finds nodes that are part of a group which is in the same list. */
#ifndef RLK_OVERLAP_H
#define RLK_OVERLAP_H

#include "../node/node.h"

/* Records which server has answered the login of @node. */
void rlk_overlap_note(struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* Removes @node, which has left the lists, from the twins of all other nodes. */
void rlk_overlap_forget(const struct rlk_node *node);
/* Returns true, and sets @why, if @node must not vote because another node is its group. */
bool rlk_overlap_bars(struct rlk_node *node, struct rlk_node_error *why);

#endif
