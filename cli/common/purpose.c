/* purpose.c - what the tool is doing, as `redlock status` shows it for the holder of a lock.
 *
 * All users of the servers can read it, even without access to this machine. Arguments of a command
 * may be passwords, so none is told but the script that an interpreter runs: the first argument, if
 * it is the name of a file that exists. */
#include "purpose.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *last_part(const char *path)
{
	const char *slash = strrchr(path, '/');
	return slash != NULL && slash[1] != '\0' ? slash + 1 : path;
}

void purpose_of(const struct args *args, char *text, size_t size)
{
	char *const *command = args->operands + 1;
	if (strcmp(args->verb->name, "run") != 0 ||
	    (args->shell_command == NULL && args->operand_count < 2)) {
		snprintf(text, size, "redlock %s", args->verb->name);
	} else if (args->shell_command != NULL) {
		snprintf(text, size, "sh -c");
	} else if (args->operand_count > 2 && access(command[1], F_OK) == 0) {
		snprintf(text, size, "%s %s", last_part(command[0]), last_part(command[1]));
	} else {
		snprintf(text, size, "%s", last_part(command[0]));
	}
}
