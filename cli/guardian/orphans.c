/* orphans.c - names the processes that outlive COMMAND, or its lease.
 *
 * An application that a deploy script starts in the background is terminated when the script exits,
 * because nothing may keep running without the lock. Without a message, the user would look for the
 * cause elsewhere. A process that this user lacks permission to terminate must be reported too,
 * because it either keeps the lock taken or runs without it.
 *
 * Nothing here may block on the network, because the guardian has a lease to watch. */
#include "guardian.h"

#include "../output/output.h"

#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* At most this many processes are named; the rest are counted. */
#define NAMED_MAX 10

/* ---- Processes that are being stopped -------------------------------------------------------- */

struct names {
	char text[(NAMED_MAX + 1) * 80];
};

/* Returns false if no running member passes @filter. */
static bool name_members(struct names *names, const struct job *job,
			 bool (*filter)(const struct descendant *member))
{
	const struct record *record = job_record(job);
	size_t used = 0;
	unsigned count = 0;
	for (size_t i = 0; i < record->count; i++) {
		const struct descendant *one = &record->list[i];
		if (one->role == ROLE_MEMBER && !one->process.exited && filter(one) &&
		    count++ < NAMED_MAX) {
			char name[64];
			out_escape_string(name, sizeof name, one->process.name);
			used += (size_t)snprintf(names->text + used, sizeof names->text - used,
						 "%s%s (%d)", used > 0 ? ", " : "", name,
						 (int)one->process.pid);
		}
	}
	if (count > NAMED_MAX) {
		snprintf(names->text + used, sizeof names->text - used, " and %u more",
			 count - NAMED_MAX);
	}
	return count > 0;
}

/* A full pipe or a paused terminal must not keep the job from being stopped. */
static bool can_print(void)
{
	struct pollfd stream = {.fd = STDERR_FILENO, .events = POLLOUT};
	return poll(&stream, 1, 0) == 1 && stream.revents == POLLOUT;
}

static bool gets_term(const struct descendant *member)
{
	return !member->had_term;
}

void orphans_report(const char *lock_name, struct job *job)
{
	struct names names;
	if (members_scan(job) && name_members(&names, job, gets_term) && can_print()) {
		out_note(lock_name,
			 "the command has exited; terminating the processes that it left running: "
			 "%s. To keep a process running without the lock, start it with 'setsid' "
			 "or as a service",
			 names.text);
	}
}

static bool gets_kill(const struct descendant *member)
{
	return !members_is_guardian(&member->process) && !process_is_forbidden(member->process.pid);
}

void orphans_report_killed(const char *lock_name, const struct job *job, const char *reason)
{
	struct names names;
	bool hidden = job_record(job)->count == 0 && !job->group_gone;
	if (hidden) {
		snprintf(names.text, sizeof names.text, "process group %d", (int)job->group);
	}
	if ((hidden || name_members(&names, job, gets_kill)) && can_print()) {
		out_error(lock_name, "sent KILL to %s, because %s", names.text, reason);
	}
}

/* ---- Processes that cannot be stopped -------------------------------------------------------- */

static bool is_forbidden(const struct descendant *member)
{
	return process_is_forbidden(member->process.pid);
}

/* This needs no /proc, which may hide other users' processes. */
static bool is_group_forbidden(const struct job *job)
{
	return !job->group_gone && process_is_forbidden(-job->group);
}

bool orphans_report_awaited(const char *lock_name, const struct job *job)
{
	struct names names;
	if (!name_members(&names, job, is_forbidden)) {
		if (!is_group_forbidden(job)) {
			return false;
		}
		snprintf(names.text, sizeof names.text, "process group %d", (int)job->group);
	}
	if (can_print()) {
		out_error(
			lock_name,
			"this user may not stop %s, so the lock is kept until the job has exited. "
			"To let it expire instead, send INT or TERM. Next time, use 'sudo redlock "
			"run'",
			names.text);
	}
	return true;
}

/* Read /etc/passwd directly, because the name service may query a server that does not answer. */
static void name_user(char *user, size_t size, uid_t uid)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *entry = NULL;
	while (file != NULL && (entry = fgetpwent(file)) != NULL && entry->pw_uid != uid) {
	}
	if (entry != NULL) {
		out_escape_string(user, size, entry->pw_name);
	} else {
		snprintf(user, size, "uid %u", (unsigned)uid);
	}
	if (file != NULL) {
		fclose(file);
	}
}

static void report_forbidden(const char *lock_name, pid_t pid, const char *program)
{
	char path[64];
	char user[33] = "another user";
	struct stat info;
	snprintf(path, sizeof path, "/proc/%d", (int)pid);
	if (stat(path, &info) == 0) {
		name_user(user, sizeof user, info.st_uid);
	}
	out_error(lock_name,
		  "process %d (%s, run by %s) is still running without the lock, because this user "
		  "is not permitted to stop it. Stop it as %s, and next time start redlock itself "
		  "with sudo: 'sudo redlock run'",
		  (int)pid, program, user, user);
}

static void report_survivor(const char *lock_name, const struct process *process)
{
	char program[64];
	out_escape_string(program, sizeof program, process->name);
	if (process_is_forbidden(process->pid)) {
		report_forbidden(lock_name, process->pid, program);
	} else {
		out_error(lock_name,
			  "process %d (%s) has not exited after KILL. Check whether it is blocked "
			  "on a disk or a network file system",
			  (int)process->pid, program);
	}
}

/* A process that KILL has reached may still complete a write that it is blocked in. */
static bool survives(const struct job *job, const struct descendant *one)
{
	return one->role == ROLE_MEMBER && !one->process.exited &&
	       (process_is_forbidden(one->process.pid) || job_is_overdue(job));
}

static bool report_visible(const char *lock_name, struct job *job)
{
	struct record *record = job_record(job);
	unsigned count = 0;
	bool found = false;
	for (size_t i = 0; i < record->count; i++) {
		struct descendant *one = &record->list[i];
		if (!survives(job, one)) {
			continue;
		}
		if (!one->reported && count++ < NAMED_MAX) {
			report_survivor(lock_name, &one->process);
		}
		one->reported = true;
		found = true;
	}
	if (count > NAMED_MAX) {
		out_error(lock_name, "%u more of the command's processes cannot be stopped",
			  count - NAMED_MAX);
	}
	return found;
}

static bool report_hidden(const char *lock_name, struct job *job)
{
	bool found = is_group_forbidden(job);
	if (found && !job->hidden_reported) {
		job->hidden_reported = true;
		report_forbidden(lock_name, 0, "?");
	}
	return found;
}

bool orphans_report_survivors(const char *lock_name, struct job *job)
{
	/* There may be no /proc, or it may hide other users' processes. */
	bool all_visible = members_scan(job) && access("/proc/1/stat", R_OK) == 0;
	return report_visible(lock_name, job) || (!all_visible && report_hidden(lock_name, job));
}
