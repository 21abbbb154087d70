/* no_command.c - what runs in place of COMMAND if there is none.
 *
 * A pipe ends when the script at its other end does, so that the lock is released then. /dev/null
 * ends at once, but service managers and background jobs give it to programs that are to stay. */
#include "no_command.h"

#include "../clock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

/* Pause between looks at a terminal that another program is using. */
#define LOOK_MS 200

static void on_end(int signum)
{
	(void)signum;
	_exit(0);
}

/* A signal that was ignored at the start stays ignored. */
static void end_on(int signum)
{
	if (signal(signum, on_end) == SIG_IGN) {
		signal(signum, SIG_IGN);
	}
}

static bool has_end(void)
{
	struct stat info;
	return isatty(STDIN_FILENO) || (fstat(STDIN_FILENO, &info) == 0 &&
					(S_ISFIFO(info.st_mode) || S_ISSOCK(info.st_mode)));
}

/* In the background of a terminal, what is typed is for another program, and reading it would stop
 * the job. In the foreground the guardian lends this process the terminal. */
static bool may_read(const struct command *command)
{
	if (!isatty(STDIN_FILENO)) {
		return true;
	}
	pid_t front = tcgetpgrp(STDIN_FILENO);
	return front == command->tool_group || front == getpgrp();
}

/* False when there is nothing more to wait for. */
static bool skip_input(void)
{
	char skipped[512];
	ssize_t got = read(STDIN_FILENO, skipped, sizeof skipped);
	if (got == 0) {
		_exit(0);
	}
	return got > 0 || errno == EINTR || errno == EAGAIN;
}

_Noreturn void no_command_wait(const struct command *command)
{
	struct pollfd input = {.fd = has_end() ? STDIN_FILENO : -1, .events = POLLIN};
	end_on(SIGINT);
	end_on(SIGTERM);
	end_on(SIGHUP);
	end_on(SIGQUIT);
	signal(SIGUSR1, SIG_IGN);
	signal(SIGUSR2, SIG_IGN);
	sigprocmask(SIG_SETMASK, &command->signals, NULL);
	for (;;) {
		if (poll(&input, 1, -1) <= 0) {
			continue;
		}
		if (!may_read(command)) {
			clock_sleep_ms(LOOK_MS);
		} else if (!skip_input()) {
			input.fd = -1;
		}
	}
}
