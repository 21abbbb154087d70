/* orphans.c - finds and names the processes of COMMAND's group that outlive COMMAND, or its lease.
 *
 * An application that a deploy script starts in the background ends with the script: nothing may go
 * on without the lock. Without a message, the user would look for the cause elsewhere. And a
 * process that this user may not end does go on without the lock, which has to be reported.
 *
 * Nothing here may wait for a network: the guardian has a lease to watch. */
#include "guardian.h"

#include "../output/output.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The name of a process without arguments, which may hold secrets. False if it has ended. */
static bool process_name(pid_t pid, char *name, size_t size)
{
	char path[64];
	char text[256];
	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	FILE *file = fopen(path, "re");
	if (file == NULL) {
		return false;
	}
	text[fread(text, 1, sizeof text - 1, file)] = '\0';
	fclose(file);
	/* "4711 (name) S ...": the name may have any bytes in it. */
	const char *from = strchr(text, '(');
	const char *to = strrchr(text, ')');
	if (from == NULL || to == NULL || to[1] == '\0' || to[2] == 'Z' || to[2] == 'X') {
		return false;
	}
	out_escape(name, size, from + 1, (size_t)(to - from - 1));
	return true;
}

/* ---- Processes that COMMAND has left running ------------------------------------------------- */

/* At most this many processes are named; the rest are counted. */
#define NAMED_MAX 5

void orphans_report(const char *lock_name, pid_t group)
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
			 "the command has exited; terminating the processes that it left running: "
			 "%s. To keep a process running without the lock, start it with 'setsid' "
			 "or as a service",
			 list);
	}
}

/* ---- Processes that this user may not end ---------------------------------------------------- */

struct orphan {
	pid_t pid;	  /* 0: the process exists, but is hidden. */
	char user[33];	  /* "root", or "uid 1000". */
	char program[64]; /* Its name without arguments, which may hold secrets. */
};

static bool forbidden(pid_t pid)
{
	return kill(pid, 0) != 0 && errno == EPERM;
}

/* From this machine's own file: the name service may ask a server that does not answer. */
static void name_user(struct orphan *orphan, uid_t uid)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *entry = NULL;
	while (file != NULL && (entry = fgetpwent(file)) != NULL && entry->pw_uid != uid) {
	}
	if (entry != NULL) {
		out_escape_string(orphan->user, sizeof orphan->user, entry->pw_name);
	} else {
		snprintf(orphan->user, sizeof orphan->user, "uid %u", (unsigned)uid);
	}
	if (file != NULL) {
		fclose(file);
	}
}

static bool describe(struct orphan *orphan, pid_t pid)
{
	char path[64];
	struct stat info;
	*orphan = (struct orphan){.pid = pid};
	snprintf(path, sizeof path, "/proc/%d", (int)pid);
	if (!process_name(pid, orphan->program, sizeof orphan->program) || stat(path, &info) != 0) {
		return false;
	}
	name_user(orphan, info.st_uid);
	return true;
}

/* kill() of a group reports success if it reached one of its processes, so the others are looked
 * for one by one. */
static bool find(struct orphan *orphan, pid_t group)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	bool found = false;
	while (!found && dir != NULL && (entry = readdir(dir)) != NULL) {
		pid_t pid = isdigit((unsigned char)entry->d_name[0]) ? atoi(entry->d_name) : 0;
		found = pid > 0 && getpgid(pid) == group && forbidden(pid) && describe(orphan, pid);
	}
	if (dir != NULL) {
		closedir(dir);
	}
	if (!found && access("/proc/1", F_OK) != 0) {
		/* Other users' processes are hidden, or there is no /proc. */
		*orphan = (struct orphan){.user = "another user", .program = "?"};
		found = forbidden(-group);
	}
	return found;
}

bool orphans_find_unkillable(pid_t group)
{
	struct orphan orphan;
	return find(&orphan, group);
}

bool orphans_report_unkillable(const char *lock_name, pid_t group)
{
	struct orphan orphan;
	if (!find(&orphan, group)) {
		return false;
	}
	out_error(lock_name,
		  "process %d (%s, run by %s) is still running without the lock, because this user "
		  "is not permitted to stop it. Stop it as %s, and next time start redlock itself "
		  "with sudo: 'sudo redlock run'",
		  (int)orphan.pid, orphan.program, orphan.user, orphan.user);
	return true;
}
