/* leftover.c - what COMMAND has started, and left running when it ended.
 *
 * An application that a deploy script starts in the background ends with the script: nothing may go
 * on without the lock. Without a message, the user would look for the cause elsewhere. */
#include "leftover.h"

#include "../output/output.h"
#include "process.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* At most this many processes are named; the rest are counted. */
#define NAMED_MAX 5

void leftover_tell(const char *lock_name, pid_t group)
{
	char path[64];
	char list[400] = "";
	char name[64];
	size_t used = 0;
	unsigned count = 0;
	int pid;
	/* One short file: to look through all processes would keep the lock for longer. */
	snprintf(path, sizeof path, "/proc/self/task/%d/children", (int)getpid());
	FILE *file = fopen(path, "re");
	while (file != NULL && fscanf(file, "%d", &pid) == 1) {
		if (getpgid(pid) != group || !process_name(pid, name, sizeof name)) {
			continue;
		}
		if (count++ < NAMED_MAX) {
			used += (size_t)snprintf(list + used, sizeof list - used, "%s%s (%d)",
						 used > 0 ? ", " : "", name, pid);
		}
	}
	if (file != NULL) {
		fclose(file);
	}
	if (count > NAMED_MAX) {
		snprintf(list + used, sizeof list - used, " and %u more", count - NAMED_MAX);
	}
	if (count > 0) {
		out_note(lock_name,
			 "the command has ended, so what it left running is ended, too: %s. To let "
			 "it go on without the lock, start it with 'setsid', or as a service",
			 list);
	}
}
