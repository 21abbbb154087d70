/* group_errors.h - describes what is wrong with the witnesses or the master of a group. */
#ifndef RLK_REDIS_GROUP_ERRORS_H
#define RLK_REDIS_GROUP_ERRORS_H

#include "../../core/group/group.h"
#include "../url.h"
#include "testimony.h"

/* The witnesses that do not answer this client. */
struct rlk_missing {
	unsigned count;
	unsigned down;			  /* How many of them the group itself reports as down. */
	char down_ids[RLK_DOWN_IDS_SIZE]; /* Of the first ones, separated by spaces. */
};

struct rlk_missing rlk_group_find_missing(const struct rlk_witnesses *all);

/* If @url is a group and @why is about its master's address, add that address and change the code.
 * The node is named after a witness, so the error would otherwise appear to be about the URL. */
void rlk_group_name_master(const struct rlk_url *url, struct rlk_node_error *why);

/* The core's ports. */
void rlk_group_explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);
void rlk_group_warn(const struct rlk_group *group, unsigned missing);

#endif
