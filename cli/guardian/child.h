/* child.h - COMMAND itself: fork, set up, execute. */
#ifndef CLI_CHILD_H
#define CLI_CHILD_H

#include "guardian.h"

struct child {
	pid_t pid;	/* Also its process group. */
	int go_fd;	/* Close after writing a byte: COMMAND may start. */
	int refusal_fd; /* Yields an errno, or ends when COMMAND runs. */
	int tool_fd;	/* The guardian's socket, which the child closes. */
};

/* Fork a child that waits for child_go(). Returns 0 or an errno. */
int child_fork(struct child *child, const struct command *command, const struct order *order);
void child_go(struct child *child);

#endif
