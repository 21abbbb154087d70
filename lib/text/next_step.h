/* next_step.h - what to do about the error of a node; pure. */
#ifndef RLK_TEXT_NEXT_STEP_H
#define RLK_TEXT_NEXT_STEP_H

#include <redlock/redlock.h>

/* Returns a static text, or NULL if there is no advice for @code, or @code is unknown. */
const char *rlk_next_step(enum redlock_node_error code);

#endif
