/* group_errors.h - describes what is wrong with the witnesses or the master of a group. */
#ifndef RLK_REDIS_GROUP_ERRORS_H
#define RLK_REDIS_GROUP_ERRORS_H

#include "../../core/group/group.h"
#include "../url.h"

/* Add the master's address to @why if @url is a group whose master is unreachable. The node is
 * named after a witness, so the error would otherwise appear to be about that witness. */
void rlk_group_name_master(const struct rlk_url *url, struct rlk_node_error *why);

/* The core's ports. */
void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);
void rlk_group_warn(const struct rlk_group *group, unsigned missing);

#endif
