/* next_step.h - what to do about the error of a node. */
#ifndef RLK_NEXT_STEP_H
#define RLK_NEXT_STEP_H

#include <redlock/redlock.h>

/* Returns a static text, or NULL if there is no advice for @code, or @code is unknown. */
const char *rlk_next_step(enum redlock_node_error code);

#define RLK_MISSING_STEP_MAX 700

/* Writes what to do about @missing witnesses, of which their group reports @down as down. */
void rlk_next_step_for_missing(char step[RLK_MISSING_STEP_MAX], bool is_sentinel, size_t missing,
			       size_t down, const char *down_ids);

#endif
