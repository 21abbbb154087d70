/* group_errors.h - describes what is wrong with the witnesses of a group. */
#ifndef RLK_REDIS_GROUP_ERRORS_H
#define RLK_REDIS_GROUP_ERRORS_H

#include "../core/group.h"

/* The core's ports. */
void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);
void rlk_group_warn(const struct rlk_group *group, unsigned missing);

#endif
