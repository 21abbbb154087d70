/* overlap.h - finds nodes that are part of a group which is in the same list. */
#ifndef RLK_OVERLAP_H
#define RLK_OVERLAP_H

#include "node.h"

/* Records which server has answered the login of @node. */
void rlk_overlap_note(struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* May another node lead to the same keys unnoticed? A restart or a failover hides that, because
 * the keys are then in a process that the other node has not seen. */
bool rlk_overlap_may_have_twin(const struct rlk_node *node);
/* @node, which was voter @voter of its group, leaves with the release of an own token under way. */
void rlk_overlap_note_departure(const struct rlk_node *node, unsigned voter, uint64_t now_us);
/* May such a release still reach the server of @node, without a debt that names its token? */
bool rlk_overlap_meets_departed(const struct rlk_node *node);
/* @node has left. */
void rlk_overlap_forget(const struct rlk_node *node);
/* Returns true, and sets @why, if @node must not vote because another node is its group. */
bool rlk_overlap_bars(struct rlk_node *node, struct rlk_node_error *why);

#endif
