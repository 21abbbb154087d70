/* job.c - signals the members of the job, and finds out when they have exited.
 *
 * COMMAND's process group is signaled as a whole, which is atomic and needs no /proc. The other
 * members are signaled one by one. */
#include "job.h"

#include "../tool.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

/* The longest wait for processes to exit after KILL. */
#define KILL_WAIT_MS 2000

int job_init(struct job *job)
{
	void *shared = mmap(NULL, sizeof *job->records, PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED) {
		return errno;
	}
	*job = (struct job){.records = shared};
	return 0;
}

void job_signal_group(const struct job *job, int signum)
{
	if (job->group > 0 && !job->group_gone) {
		kill(-job->group, signum);
	}
}

static void force(const struct process *process, bool whole_group, int signum)
{
	if (members_is_guardian(process)) {
		/* A nested guardian may have recorded members that look like daemons to us. When
		 * its redlock process dies, it kills them and exits. */
		process_signal(process, SIGCONT);
	} else if (whole_group && signum == SIGKILL) {
		/* This also catches a process that forks and exits faster than we can scan. */
		kill(-process->group, signum);
	} else {
		process_signal(process, signum);
	}
}

static void signal_outside_group(const struct job *job, const struct descendant *member, int signum)
{
	struct process now = member->process;
	if (!process_refresh(&now) || job_group_has(job, &now)) {
		return;
	}
	if (signum == SIGKILL || signum == SIGSTOP) {
		force(&now, member->whole_group && now.group == member->process.group, signum);
	} else if (!member->nested || signum == SIGCONT) {
		process_signal(&now, signum);
	}
}

static void signal_recorded(const struct job *job, int signum)
{
	struct record *record = job_record(job);
	job_signal_group(job, signum);
	for (size_t i = 0; i < record->count; i++) {
		struct descendant *one = &record->list[i];
		if (one->role == ROLE_MEMBER) {
			signal_outside_group(job, one, signum);
			one->had_term |= signum == SIGTERM;
		}
	}
}

void job_claim(struct job *job)
{
	members_scan(job);
	struct record *record = job_record(job);
	for (size_t i = 0; i < record->count; i++) {
		record->list[i].claimed = record->list[i].role == ROLE_MEMBER;
	}
}

void job_signal(struct job *job, int signum)
{
	job_claim(job);
	signal_recorded(job, signum);
}

static bool any_member(const struct record *record, bool had_term)
{
	for (size_t i = 0; i < record->count; i++) {
		if (record->list[i].role == ROLE_MEMBER && record->list[i].had_term == had_term) {
			return true;
		}
	}
	return false;
}

bool job_had_term(const struct job *job)
{
	return any_member(job_record(job), true) && !any_member(job_record(job), false);
}

void job_term_rest(struct job *job)
{
	job_claim(job);
	if (!any_member(job_record(job), true)) {
		signal_recorded(job, SIGTERM);
		return;
	}
	struct record *record = job_record(job);
	for (size_t i = 0; i < record->count; i++) {
		struct descendant *one = &record->list[i];
		if (one->role == ROLE_MEMBER && !one->had_term && !one->nested) {
			process_signal(&one->process, SIGTERM);
			one->had_term = true;
		}
	}
}

void job_halt(struct job *job)
{
	const struct record *record = job_record(job);
	job->halted = true;
	job_signal_group(job, SIGSTOP);
	for (size_t i = 0; i < record->count; i++) {
		const struct descendant *one = &record->list[i];
		/* Any other process may turn out to be a daemon, which nothing would continue. */
		if (one->role == ROLE_MEMBER && one->claimed &&
		    getsid(one->process.pid) == one->process.session) {
			signal_outside_group(job, one, SIGSTOP);
		}
	}
}

void job_continue(struct job *job)
{
	job->halted = false;
	signal_recorded(job, SIGCONT);
}

void job_kill(struct job *job)
{
	if (job->killed) {
		job_signal(job, SIGKILL);
		return;
	}
	job->killed = true;
	/* A scan takes a while on a large machine. STOP halts the work on time and, unlike KILL,
	 * leaves children linked to their parents. */
	signal_recorded(job, SIGSTOP);
	members_scan(job);
	signal_recorded(job, SIGKILL);
	job->killed_at_ms = clock_ms();
}

/* Our own zombies count, because they may have forked a child that the scan has missed. */
static bool has_members(const struct record *record)
{
	for (size_t i = 0; i < record->count; i++) {
		const struct descendant *one = &record->list[i];
		if (one->role == ROLE_MEMBER &&
		    (!one->process.exited || one->process.parent == getpid())) {
			return true;
		}
	}
	return false;
}

bool job_is_gone(struct job *job)
{
	job->group_gone = job->group_gone || (kill(-job->group, 0) != 0 && errno == ESRCH);
	/* A subreaper without children has no descendants, so most jobs never need a scan. */
	if (process_has_children() || job_record(job)->count > 0) {
		members_scan(job);
	}
	return job->group_gone && !has_members(job_record(job));
}

bool job_is_overdue(const struct job *job)
{
	return job->killed && clock_ms() >= job->killed_at_ms + KILL_WAIT_MS;
}
