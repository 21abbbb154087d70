/* step.h - the error of a node, with what to do about it. */
#ifndef CLI_STEP_H
#define CLI_STEP_H

#include <stddef.h>

/* "ERROR (NEXT STEP)". If there is a next step, only the first sentence of the error is kept. */
void step_append(const char *error, char *text, size_t size);

#endif
