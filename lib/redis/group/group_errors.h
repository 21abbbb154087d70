/* group_errors.h - describes what is wrong with the witnesses or the master of a group. */
#ifndef RLK_REDIS_GROUP_ERRORS_H
#define RLK_REDIS_GROUP_ERRORS_H

#include "../../core/group/group.h"
#include "../../parse/url.h"

/* Returns "Sentinels" or "Cluster servers". */
const char *rlk_group_witnesses_name(const struct rlk_group *group);

/* If @url is a group and @why is about its master's address, add that address and change the code.
 * The node is named after a witness, so the error would otherwise appear to be about the URL. */
void rlk_group_name_master(const struct rlk_url *url, struct rlk_node_error *why);

/* Implements explain() of struct rlk_group_ports. */
void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);

#endif
