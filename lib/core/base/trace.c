/* trace.c - log the core's decisions, for debugging. */
#include <stdarg.h>
#include <stdio.h>

#include "../cluster.h"

void rlk_trace(const struct rlk_cluster *cluster, const char *format, ...)
{
	char line[256];
	va_list args;

	if (cluster->ports->trace == NULL) {
		return;
	}
	va_start(args, format);
	vsnprintf(line, sizeof line, format, args);
	va_end(args);
	cluster->ports->trace(cluster->world, line);
}
