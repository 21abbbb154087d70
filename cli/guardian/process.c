/* process.c - reads /proc, and signals processes that are not our children. */
#include "process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif

/* PF_FORKNOEXEC, which ps(1) shows as "forked but didn't exec". */
#define FLAG_ONLY_FORKED 0x40

bool process_parse(struct process *process, const char *text)
{
	/* "4711 (name) S ...": the name may contain any bytes, including ')' and newlines. */
	const char *from = strchr(text, '(');
	const char *to = strrchr(text, ')');
	char state;
	unsigned flags;
	int threads;
	*process = (struct process){.pid = atoi(text)};
	if (process->pid <= 0 || from == NULL || to == NULL || to < from ||
	    sscanf(to,
		   ") %c %d %d %d %*s %*s %u %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %d %*s "
		   "%" SCNu64,
		   &state, &process->parent, &process->group, &process->session, &flags, &threads,
		   &process->started) != 7) {
		return false;
	}
	/* The state is that of the main thread, which the others can outlive. */
	process->exited = (state == 'Z' || state == 'X') && threads <= 1;
	process->only_forked = (flags & FLAG_ONLY_FORKED) != 0;
	snprintf(process->name, sizeof process->name, "%.*s", (int)(to - from - 1), from + 1);
	return true;
}

static int open_entry(pid_t pid, const char *name)
{
	char path[64];
	snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
	return open(path, O_RDONLY | O_CLOEXEC);
}

int process_read(struct process *process, pid_t pid)
{
	char text[1024] = "";
	*process = (struct process){0};
	int fd = open_entry(pid, "stat");
	if (fd < 0) {
		return errno;
	}
	int error = read(fd, text, sizeof text - 1) < 0 ? errno : 0;
	close(fd);
	return error != 0 || process_parse(process, text) ? error : EINVAL;
}

bool process_refresh(struct process *process)
{
	struct process now;
	if (process_read(&now, process->pid) != 0 || now.started != process->started) {
		return false;
	}
	*process = now;
	return true;
}

/* Fails before Linux 5.1, and in sandboxes that do not know the system call. */
static bool signal_by_descriptor(int fd, int signum)
{
#ifdef SYS_pidfd_send_signal
	return syscall(SYS_pidfd_send_signal, fd, signum, NULL, 0) == 0 || errno == ESRCH;
#else
	(void)fd;
	(void)signum;
	return false;
#endif
}

void process_signal(const struct process *process, int signum)
{
	struct process now = *process;
	/* The descriptor keeps referring to the process that is checked next. */
	int fd = open_entry(process->pid, "");
	if (fd < 0) {
		return;
	}
	if (process_refresh(&now) && !signal_by_descriptor(fd, signum)) {
		kill(process->pid, signum);
	}
	close(fd);
}

bool process_is_forbidden(pid_t pid)
{
	return kill(pid, 0) != 0 && errno == EPERM;
}

bool process_has_children(void)
{
	siginfo_t info;
	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/* In the /proc of another PID namespace, the same IDs stand for other processes. */
static bool proc_is_ours(void)
{
	char self[24] = "";
	return readlink("/proc/self", self, sizeof self - 1) > 0 && atoi(self) == getpid();
}

static bool is_shortage(int error)
{
	return error == ENOMEM || error == EMFILE || error == ENFILE;
}

bool process_each(bool (*visit)(const struct process *process, void *data), void *data)
{
	DIR *dir = proc_is_ours() ? opendir("/proc") : NULL;
	const struct dirent *entry;
	bool complete = true;
	if (dir == NULL) {
		return false;
	}
	while (complete && (entry = readdir(dir)) != NULL) {
		struct process process;
		pid_t pid = atoi(entry->d_name);
		if (pid > 0) {
			int error = process_read(&process, pid);
			complete = error == 0 ? visit(&process, data) : !is_shortage(error);
		}
	}
	closedir(dir);
	return complete;
}
