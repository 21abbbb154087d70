/* trace.c - log the core's decisions, for debugging. */
#include <stdarg.h>
#include <stdio.h>

#include "../core.h"

void rlk_trace(const struct rlk_core *core, const char *format, ...)
{
	char line[256];
	va_list args;

	if (core->ports->trace == NULL) {
		return;
	}
	va_start(args, format);
	vsnprintf(line, sizeof line, format, args);
	va_end(args);
	core->ports->trace(core->world, line);
}
