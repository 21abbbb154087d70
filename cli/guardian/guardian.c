/* guardian.c */
#include "guardian.h"
#include "../tool.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* no_command.c - what runs in place of COMMAND if there is none.
 *
 * A pipe ends when the script at its other end does, so that the lock is released then. /dev/null
 * ends at once, but service managers and background jobs give it to programs that are to stay. */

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

/* Wait for INT, TERM, HUP, QUIT or the end of standard input, then exit with 0. The caller has
 * blocked all signals. */
static _Noreturn void no_command_wait(const struct command *command)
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

/* child.c - COMMAND itself: fork, set up, execute.
 *
 * The child waits for one byte before it executes anything. By then the tool has been told its
 * process id, so the tool can kill COMMAND from its first instruction on. If the guardian dies
 * before that, the pipe ends and the child with it. */

#ifdef __linux__
#include <sys/prctl.h>
#endif

/* Exit code of a child that did not become COMMAND. The user never sees this code. */
#define CHILD_FAILED 127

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

/* Die with the guardian, where the system can do that. */
static void die_with_parent(pid_t guardian)
{
#ifdef __linux__
	prctl(PR_SET_PDEATHSIG, SIGKILL);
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
	die_with_parent(guardian);
	set_environment(command, order);
	if (read(go_fd, &word, 1) != 1) {
		_exit(CHILD_FAILED);
	}
	if (command->argv[0] == NULL) {
		close(go_fd);
		close(refusal_fd);
		no_command_wait(command);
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

/* Fork a child that waits for child_go(). Returns 0 or an errno. */
static int child_fork(struct child *child, const struct command *command, const struct order *order)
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

static void child_go(struct child *child)
{
	/* Fails if the child has died already, which its wait status will tell;
	 * SIGPIPE is blocked here like all signals. */
	ssize_t written = write(child->go_fd, "g", 1);
	(void)written;
	close(child->go_fd);
	child->go_fd = -1;
}

/* guardian.c - the process between the tool and COMMAND.
 *
 *     tool ----socket---- guardian ----fork---- COMMAND and its process group
 *
 * A command must never run without the lock. The tool alone cannot see to that:
 * it may be killed, stopped or starved. The guardian handles three cases:
 *   1. The socket ends, so the tool is dead: KILL the group.
 *   2. The guardian knows when the lease ends and keeps the time itself: TERM at
 *      term_at, KILL at kill_at, unless the tool has reported a renewal before. So the
 *      command ends in time even if the tool is stopped or swapped out.
 *   3. When COMMAND ends and leaves others of its group behind, they get a moment to
 *      leave the group, then TERM and, after the grace, KILL. Only then the tool learns
 *      of the end, and releases the lock.
 * The guardian blocks all signals, is in a group of its own, and outlives the
 * tool only to clean up. If the guardian is killed, COMMAND dies with it
 * (PR_SET_PDEATHSIG, Linux) and the tool kills the group.
 *
 * Process ids are safe to signal: COMMAND is our child, so its id stays taken
 * until we reap it, and the group's until its last member is gone. What leaves
 * the group (setsid, a daemon) is not followed. */

#ifdef __linux__
#include <sys/prctl.h>
#endif

/* Look at the clock this often at least: poll() does not count the time that
 * the machine slept. */
#define LOOK_MS_guardian 200
/* Pause between looks while waiting for processes that are not our children. */
#define LINGER_MS 5
/* A process with KILL pending runs no further instruction of its own. So wait no longer than this
 * for its parent to reap it. */
#define REMAINS_MS 2000
/* A daemon forks first and calls setsid() afterwards, by when COMMAND may have exited. Nothing
 * tells such a process from one that will stay in the group, so all get this long to leave it. */
#define DETACH_MS 1000

struct guardian {
	const struct command *command;
	int socket;
	sigset_t waiting; /* Signal mask while waiting: SIGCHLD gets through. */
	struct child child;
	pid_t group; /* 0 until COMMAND is started. */
	uint64_t term_at_ms;
	uint64_t kill_at_ms;
	bool ending; /* TERM was sent: later renewals change nothing. */
	bool killed;
	uint64_t killed_at_ms;
	bool survived; /* A process survived KILL, and that was reported. */
	bool for_lease;
	bool leader_gone;
	int leader_status;
	uint64_t leader_gone_at_ms;
	int refusal; /* errno of the execution, or 0. */
	bool stop_asked;
	bool end_asked; /* The whole group got a signal, so the rest is ending. */
	bool by_signal; /* COMMAND was still running then. */
	struct terminal terminal;
};

static void on_child(int signum)
{
	(void)signum;
}

static void tell(const struct guardian *guardian, enum news_kind kind, int value)
{
	struct news news = {.kind = kind,
			    .value = value,
			    .for_lease = guardian->for_lease,
			    .by_signal = guardian->by_signal};
	/* The surviving process may have ended since. */
	news.goes_on = guardian->survived && orphans_find_unkillable(guardian->group);
	/* A tool that is gone shows as the end of the socket. */
	send(guardian->socket, &news, sizeof news, MSG_NOSIGNAL);
}

static void signal_group(const struct guardian *guardian, int signum)
{
	if (guardian->group > 0) {
		kill(-guardian->group, signum);
	}
}

static bool group_gone(const struct guardian *guardian)
{
	return kill(-guardian->group, 0) != 0 && errno == ESRCH;
}

static void kill_group(struct guardian *guardian)
{
	if (guardian->group == 0) {
		return;
	}
	signal_group(guardian, SIGKILL);
	guardian->ending = true;
	if (!guardian->killed) {
		guardian->killed = true;
		guardian->killed_at_ms = clock_ms();
		guardian->survived =
			orphans_report_unkillable(guardian->command->lock_name, guardian->group);
	}
}

/* TERM, and KILL after the grace or when the lease ends, whatever is first. */
static void end_group(struct guardian *guardian, uint64_t now_ms)
{
	uint64_t grace_ends_ms = now_ms + guardian->command->grace_ms;
	if (guardian->kill_at_ms > grace_ends_ms) {
		guardian->kill_at_ms = grace_ends_ms;
	}
	guardian->ending = true;
	signal_group(guardian, SIGTERM);
	/* A stopped process cannot end itself. */
	signal_group(guardian, SIGCONT);
}

static void start(struct guardian *guardian, const struct order *order)
{
	if (guardian->group != 0) {
		return;
	}
	guardian->term_at_ms = order->term_at_ms;
	guardian->kill_at_ms = order->kill_at_ms;
	int error = child_fork(&guardian->child, guardian->command, order);
	if (error != 0) {
		tell(guardian, NEWS_REFUSED, error);
		return;
	}
	guardian->group = guardian->child.pid;
	tell(guardian, NEWS_STARTED, guardian->child.pid);
	child_go(&guardian->child);
}

/* Leaves COMMAND unreaped. */
static bool has_exited(const struct guardian *guardian)
{
	siginfo_t info = {0};
	return guardian->leader_gone ||
	       (waitid(P_PID, (id_t)guardian->group, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
		info.si_pid != 0);
}

static void pass_on_guardian(struct guardian *guardian, int signum)
{
	if (signum == SIGTSTP) {
		guardian->stop_asked = true;
	} else if (signum != SIGUSR1 && signum != SIGUSR2) {
		guardian->end_asked = true;
		guardian->by_signal = guardian->by_signal || !has_exited(guardian);
	}
	signal_group(guardian, signum);
}

static void obey(struct guardian *guardian, const struct order *order)
{
	switch (order->kind) {
	case ORDER_START:
		start(guardian, order);
		break;
	case ORDER_LEASE:
		if (!guardian->ending) {
			guardian->term_at_ms = order->term_at_ms;
			guardian->kill_at_ms = order->kill_at_ms;
		}
		break;
	case ORDER_SIGNAL:
		pass_on_guardian(guardian, order->signum);
		break;
	case ORDER_RESUME:
		guardian->stop_asked = false;
		signal_group(guardian, SIGCONT);
		break;
	case ORDER_KILL:
		guardian->for_lease = guardian->for_lease || !guardian->leader_gone;
		kill_group(guardian);
		break;
	}
}

/* False when the tool is gone. */
static bool hear_tool(struct guardian *guardian)
{
	struct order order;
	for (;;) {
		ssize_t got = recv(guardian->socket, &order, sizeof order, MSG_DONTWAIT);
		if (got == (ssize_t)sizeof order) {
			obey(guardian, &order);
		} else if (got >= 0 || errno != EINTR) {
			return got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
		}
	}
}

/* The pipe brings an errno, or ends when COMMAND has begun to execute. */
static void hear_refusal(struct guardian *guardian)
{
	int error = 0;
	if (read(guardian->child.refusal_fd, &error, sizeof error) == (ssize_t)sizeof error) {
		guardian->refusal = error;
	}
	close(guardian->child.refusal_fd);
	guardian->child.refusal_fd = -1;
}

static void watch_stop(struct guardian *guardian)
{
	siginfo_t info = {0};
	if (waitid(P_PID, (id_t)guardian->group, &info, WSTOPPED | WNOHANG) != 0 ||
	    info.si_pid == 0 || guardian->stop_asked) {
		return;
	}
	if (!terminal_lend(&guardian->terminal, guardian->group, info.si_status)) {
		tell(guardian, NEWS_STOPPED, info.si_status);
	}
}

static void reap(struct guardian *guardian)
{
	int status;
	pid_t pid;
	if (!guardian->leader_gone) {
		watch_stop(guardian);
	}
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == guardian->group) {
			guardian->leader_gone = true;
			guardian->leader_status = status;
			guardian->leader_gone_at_ms = clock_ms();
		}
	}
}

/* COMMAND has ended, and its group has not. The lease is still renewed meanwhile. */
static void watch_leftovers(struct guardian *guardian, uint64_t now_ms)
{
	if (guardian->end_asked || !WIFEXITED(guardian->leader_status)) {
		end_group(guardian, now_ms);
	} else if (now_ms >= guardian->leader_gone_at_ms + DETACH_MS ||
		   now_ms >= guardian->term_at_ms) {
		orphans_report(guardian->command->lock_name, guardian->group);
		end_group(guardian, now_ms);
	}
}

static void watch_clock(struct guardian *guardian)
{
	uint64_t now_ms = clock_ms();
	if (now_ms >= guardian->kill_at_ms) {
		guardian->for_lease = guardian->for_lease || !guardian->leader_gone;
		kill_group(guardian);
	} else if (guardian->ending) {
		return;
	} else if (guardian->leader_gone) {
		watch_leftovers(guardian, now_ms);
	} else if (now_ms >= guardian->term_at_ms) {
		guardian->for_lease = true;
		end_group(guardian, now_ms);
		tell(guardian, NEWS_ENDING, 0);
	}
}

static bool all_gone(const struct guardian *guardian)
{
	if (!guardian->leader_gone) {
		return false;
	}
	return group_gone(guardian) ||
	       (guardian->killed && clock_ms() >= guardian->killed_at_ms + REMAINS_MS);
}

static int pause_ms(const struct guardian *guardian)
{
	uint64_t now_ms = clock_ms();
	uint64_t next_ms = guardian->ending ? guardian->kill_at_ms : guardian->term_at_ms;
	if (guardian->group == 0) {
		return -1;
	}
	if (guardian->killed || guardian->leader_gone) {
		return LINGER_MS;
	}
	if (next_ms <= now_ms) {
		return 0;
	}
	return next_ms - now_ms < LOOK_MS_guardian ? (int)(next_ms - now_ms) : LOOK_MS_guardian;
}

/* Wait for the tool, for COMMAND or for the time. False when the tool is gone. */
static bool wait_for_any(struct guardian *guardian)
{
	struct pollfd polled[] = {
		{.fd = guardian->socket, .events = POLLIN},
		{.fd = guardian->child.refusal_fd, .events = POLLIN},
	};
	int ms = pause_ms(guardian);
	struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
	if (ppoll(polled, 2, ms < 0 ? NULL : &pause, &guardian->waiting) <= 0) {
		return true;
	}
	if (polled[1].revents != 0) {
		hear_refusal(guardian);
	}
	return polled[0].revents == 0 || hear_tool(guardian);
}

static void watch_command(struct guardian *guardian)
{
	while (wait_for_any(guardian)) {
		if (guardian->group == 0) {
			continue;
		}
		reap(guardian);
		if (all_gone(guardian)) {
			return;
		}
		watch_clock(guardian);
	}
	/* The tool is dead. */
	kill_group(guardian);
	while (guardian->group > 0 && !all_gone(guardian)) {
		kill_group(guardian);
		reap(guardian);
		clock_sleep_ms(LINGER_MS);
	}
}

static void prepare(struct guardian *guardian)
{
	struct sigaction action = {.sa_handler = on_child};
	setpgid(0, 0);
	sigaction(SIGCHLD, &action, NULL);
	sigfillset(&guardian->waiting);
	sigdelset(&guardian->waiting, SIGCHLD);
#ifdef __linux__
	/* Adopt the command's orphans, so that they are reaped in time. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_NAME, "redlock-guard");
#endif
}

void guardian_run(const struct command *command, int socket)
{
	struct guardian guardian = {
		.command = command,
		.socket = socket,
		.child = {.go_fd = -1, .refusal_fd = -1, .tool_fd = socket},
		.terminal = {.fd = command->terminal, .tool_group = command->tool_group},
	};
	prepare(&guardian);
	watch_command(&guardian);
	terminal_return(&guardian.terminal, guardian.group);
	if (guardian.child.refusal_fd >= 0) {
		/* The child's exit may have been seen before its errno was read. */
		hear_refusal(&guardian);
	}
	if (guardian.refusal != 0) {
		tell(&guardian, NEWS_REFUSED, guardian.refusal);
	} else if (guardian.group > 0) {
		tell(&guardian, NEWS_GONE, guardian.leader_status);
	}
	_exit(0);
}
