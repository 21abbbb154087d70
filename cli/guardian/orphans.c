/* orphans.c - a process of the command's group that this user may not end.
 *
 * kill() of a group reports success if it reached one of its processes, so the others are looked
 * for one by one. Nothing here may wait for a network: the guardian has a lease to watch. */
#include "survivor.h"

#include "../output/output.h"
#include "process.h"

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

struct survivor {
	pid_t pid;	  /* 0: the process exists, but is hidden. */
	char user[33];	  /* "root", or "uid 1000". */
	char program[64]; /* Its name without arguments, which may hold secrets. */
};

static bool forbidden(pid_t pid)
{
	return kill(pid, 0) != 0 && errno == EPERM;
}

/* From this machine's own file: the name service may ask a server that does not answer. */
static void name_user(struct survivor *survivor, uid_t uid)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *entry = NULL;
	while (file != NULL && (entry = fgetpwent(file)) != NULL && entry->pw_uid != uid) {
	}
	if (entry != NULL) {
		out_escape(survivor->user, sizeof survivor->user, entry->pw_name,
			   strlen(entry->pw_name));
	} else {
		snprintf(survivor->user, sizeof survivor->user, "uid %u", (unsigned)uid);
	}
	if (file != NULL) {
		fclose(file);
	}
}

static bool describe(struct survivor *survivor, pid_t pid)
{
	char path[64];
	struct stat info;
	*survivor = (struct survivor){.pid = pid};
	snprintf(path, sizeof path, "/proc/%d", (int)pid);
	if (!process_name(pid, survivor->program, sizeof survivor->program) ||
	    stat(path, &info) != 0) {
		return false;
	}
	name_user(survivor, info.st_uid);
	return true;
}

static bool find(struct survivor *survivor, pid_t group)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	bool found = false;
	while (!found && dir != NULL && (entry = readdir(dir)) != NULL) {
		pid_t pid = isdigit((unsigned char)entry->d_name[0]) ? atoi(entry->d_name) : 0;
		found = pid > 0 && getpgid(pid) == group && forbidden(pid) &&
			describe(survivor, pid);
	}
	if (dir != NULL) {
		closedir(dir);
	}
	if (!found && access("/proc/1", F_OK) != 0) {
		/* Other users' processes are hidden, or there is no /proc. */
		*survivor = (struct survivor){.user = "another user", .program = "?"};
		found = forbidden(-group);
	}
	return found;
}

bool survivor_lives(pid_t group)
{
	struct survivor survivor;
	return find(&survivor, group);
}

bool survivor_tell(const char *lock_name, pid_t group)
{
	struct survivor survivor;
	if (!find(&survivor, group)) {
		return false;
	}
	out_error(lock_name,
		  "process %d (%s, run by %s) goes on without the lock: this user may not end it. "
		  "End "
		  "it as %s, and the next time start redlock itself with sudo: 'sudo redlock run'",
		  (int)survivor.pid, survivor.program, survivor.user, survivor.user);
	return true;
}
