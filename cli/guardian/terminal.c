/* terminal.c - lends the terminal to COMMAND when it asks for it.
 *
 * COMMAND runs in a process group of its own, in the background of the
 * terminal: it may write, and Ctrl-C and Ctrl-Z reach the tool, which passes
 * them on, and all others of the same job, as people expect of a pipe or a
 * script. Only when it reads the terminal or changes its settings does the
 * kernel stop it with SIGTTIN or SIGTTOU; then the terminal is lent to it, if
 * it is the tool's to lend. */
#include "guardian.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

int terminal_open(void)
{
	return open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
}

/* From the background this is allowed as SIGTTOU is blocked or ignored here. */
static bool pass(const struct terminal *terminal, pid_t from, pid_t to)
{
	return terminal->fd >= 0 && from > 0 && to > 0 && tcgetpgrp(terminal->fd) == from &&
	       tcsetpgrp(terminal->fd, to) == 0;
}

bool terminal_lend(const struct terminal *terminal, pid_t group, int signum)
{
	bool asks = signum == SIGTTIN || signum == SIGTTOU;
	if (asks && pass(terminal, terminal->tool_group, group)) {
		kill(-group, SIGCONT);
		return true;
	}
	bool of_job = asks || signum == SIGTSTP;
	return !of_job || terminal->fd < 0;
}

bool terminal_return(const struct terminal *terminal, pid_t group)
{
	return pass(terminal, group, terminal->tool_group);
}
