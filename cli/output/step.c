/* step.c - the error of a node, with what to do about it. */
#include "step.h"

#include <redlock/redlock.h>
#include <stdio.h>
#include <string.h>

void step_append(const char *error, char *text, size_t size)
{
	const char *step = redlock_next_step(error);
	const char *more = strstr(error, ". ");
	size_t length = more != NULL ? (size_t)(more - error) : strlen(error);
	length -= length > 0 && error[length - 1] == '.';
	if (step == NULL) {
		snprintf(text, size, "%s", error);
	} else {
		snprintf(text, size, "%.*s (%s)", (int)length, error, step);
	}
}
