/* group_warnings.h - reports a URL that does not match its group. */
#ifndef RLK_REDIS_GROUP_WARNINGS_H
#define RLK_REDIS_GROUP_WARNINGS_H

#include "../../core/group/group.h"

/* The core's ports. */
void rlk_group_warn_of_url(const struct rlk_group *group, const struct rlk_witness *stranger);
void rlk_group_explain_stranger(const struct rlk_group *group, unsigned voter,
				struct rlk_node_error *why);

#endif
