/* missing.h - counts the witnesses that do not answer, and warns of them. */
#ifndef RLK_REDIS_MISSING_H
#define RLK_REDIS_MISSING_H

#include "../../core/group/group.h"
#include "testimony.h"

/* The witnesses that do not answer this client. */
struct rlk_missing {
	unsigned count;
	unsigned down;			  /* How many of them the group itself reports as down. */
	char down_ids[RLK_DOWN_IDS_SIZE]; /* The first few of their IDs, separated by spaces. */
};

struct rlk_missing rlk_group_find_missing(const struct rlk_witnesses *all);

/* Implements warn() of struct rlk_group_ports. */
void rlk_group_warn(const struct rlk_group *group, unsigned missing);

#endif
