/* child.c - the guardian's child, which becomes COMMAND: fork, set up, execute.
 *
 * The child waits for one byte before it executes anything. By then the tool has been told its
 * process id, so the tool can kill COMMAND from its first instruction on. If the guardian dies
 * before that, the pipe ends and the child with it. */
#include "guardian.h"

#include "../tool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

/* Exit code of a child that did not become COMMAND. The user never sees this code. */
#define CHILD_FAILED 127

/* ---- In place of COMMAND, if there is none --------------------------------------------------- */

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

/* A pipe ends when the script at its other end does, so that the lock is released then. /dev/null
 * ends at once, but service managers and background jobs give it to programs that are to stay. */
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

/* Wait for INT, TERM, HUP, QUIT or the end of standard input, then exit with 0. The caller has
 * blocked all signals. */
static _Noreturn void wait_without_command(const struct command *command)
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

/* ---- The environment of COMMAND -------------------------------------------------------------- */

static void set_number(const char *name, uint64_t number)
{
	char text[24];
	snprintf(text, sizeof text, "%" PRIu64, number);
	setenv(name, text, 1);
}

/* A value that an outer `redlock run` has set must not reach COMMAND. */
static void set_or_unset(const char *name, bool is_set, uint64_t number)
{
	if (is_set) {
		set_number(name, number);
	} else {
		unsetenv(name);
	}
}

/* These tokens let a `redlock` inside COMMAND see that it would wait for its own caller. */
static void add_token(const char *token)
{
	char list[4096];
	const char *outer = getenv("REDLOCK_TOKENS");
	int length = snprintf(list, sizeof list, "%s%s%s", token, outer != NULL ? " " : "",
			      outer != NULL ? outer : "");
	setenv("REDLOCK_TOKENS", length < (int)sizeof list ? list : token, 1);
}

/* A service manager names the process that may use its sockets and its watchdog. The manager knows
 * only the tool's process id, so COMMAND would ignore both. */
static bool pass_on(const char *name, pid_t tool)
{
	const char *process = getenv(name);
	if (process == NULL || strtoull(process, NULL, 10) != (uint64_t)tool) {
		return false;
	}
	set_number(name, (uint64_t)getpid());
	return true;
}

static void set_environment(const struct command *command, const struct order *order)
{
	setenv("REDLOCK_NAME", command->lock_name, 1);
	setenv("REDLOCK_TOKEN", order->token, 1);
	add_token(order->token);
	set_number("REDLOCK_TTL_MS", command->ttl_ms);
	set_or_unset("REDLOCK_FENCE", order->fence != 0, order->fence);
	set_or_unset("REDLOCK_SLOT", order->slot >= 0, (uint64_t)order->slot);
	pass_on("WATCHDOG_PID", command->tool);
	if (pass_on("LISTEN_PID", command->tool)) {
		unsetenv("LISTEN_PIDFDID"); /* Optional, and also names the tool. */
	}
}

/* ---- Starting COMMAND ------------------------------------------------------------------------ */

/* Do not run on without the guardian, where the system can prevent that. If COMMAND died with it,
 * the tool could not tell COMMAND's children from daemons. So COMMAND is only suspended, and then
 * killed by the tool or by the lifeline. */
static void halt_with_parent(const struct command *command, pid_t guardian)
{
	bool attached = lifeline_attach(&command->lifeline);
#ifdef __linux__
	prctl(PR_SET_PDEATHSIG, attached ? SIGSTOP : SIGKILL);
#else
	(void)attached;
#endif
	if (getppid() != guardian) {
		_exit(CHILD_FAILED);
	}
}

static _Noreturn void become(const struct command *command, const struct order *order, int go_fd,
			     int refusal_fd, pid_t guardian)
{
	char word;
	setpgid(0, 0);
	halt_with_parent(command, guardian);
	set_environment(command, order);
	if (read(go_fd, &word, 1) != 1) {
		_exit(CHILD_FAILED);
	}
	if (command->argv[0] == NULL) {
		close(go_fd);
		close(refusal_fd);
		wait_without_command(command);
	}
	sigprocmask(SIG_SETMASK, &command->signals, NULL);
	execvp(command->argv[0], command->argv);
	int error = errno;
	ssize_t written = write(refusal_fd, &error, sizeof error);
	(void)written;
	_exit(CHILD_FAILED);
}

static void close_pair(const int fds[2])
{
	close(fds[0]);
	close(fds[1]);
}

int child_fork(struct child *child, const struct command *command, const struct order *order)
{
	int go[2];
	int refusal[2];
	pid_t guardian = getpid();
	if (pipe2(go, O_CLOEXEC) != 0) {
		return errno;
	}
	if (pipe2(refusal, O_CLOEXEC) != 0) {
		int error = errno;
		close_pair(go);
		return error;
	}
	child->pid = fork();
	if (child->pid == 0) {
		close(go[1]);
		close(refusal[0]);
		close(child->tool_fd);
		become(command, order, go[0], refusal[1], guardian);
	}
	int error = child->pid < 0 ? errno : 0;
	close(go[0]);
	close(refusal[1]);
	child->go_fd = go[1];
	child->refusal_fd = refusal[0];
	if (error != 0) {
		close(go[1]);
		close(refusal[0]);
		return error;
	}
	/* The child does the same, so the group exists whichever process runs first. */
	setpgid(child->pid, child->pid);
	return 0;
}

void child_go(struct child *child)
{
	/* Fails if the child has died already, which its wait status will tell;
	 * SIGPIPE is blocked here like all signals. */
	ssize_t written = write(child->go_fd, "g", 1);
	(void)written;
	close(child->go_fd);
	child->go_fd = -1;
}
