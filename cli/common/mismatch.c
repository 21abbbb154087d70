/* mismatch.c - other clients of the nodes whose settings do not fit. */
#include "mismatch.h"

#include "../../lib/text/words.h"
#include "../output/output.h"

#include <stdio.h>
#include <string.h>

#define TOLD_MAX 8192

/* All lines so far, each with a newline behind it. A process has one client. */
static char told[TOLD_MAX];

void mismatch_warn(const struct redlock_client *client, const char *name)
{
	const char *line = redlock_client_mismatch(client);
	while (*line != '\0') {
		size_t length = strcspn(line, "\n");
		size_t used = strlen(told);
		if (!rlk_has_line(told, line, length) && used + length + 2 < sizeof told) {
			snprintf(told + used, sizeof told - used, "%.*s\n", (int)length, line);
			out_note(name, "warning: %.*s", (int)length, line);
		}
		line += length + (line[length] != '\0');
	}
}
