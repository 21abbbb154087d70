/* job.h - the job: COMMAND and the processes that have to stop with it.
 *
 * members.c decides which processes those are, and job.c signals them. */
#ifndef CLI_GUARDIAN_JOB_H
#define CLI_GUARDIAN_JOB_H

#include "process.h"

#include <stdatomic.h>

/* The process name of a guardian. */
#define GUARDIAN_NAME "redlock-guard"

/* Any further processes are recorded when earlier ones have exited. */
#define RECORD_MAX 32768

enum role {
	ROLE_UNRELATED,
	ROLE_DETACHED, /* A descendant that is left running, such as a daemon. */
	ROLE_MEMBER
};

struct descendant {
	struct process process;
	enum role role;
	bool nested;	  /* A nested `redlock run` forwards signals to it. */
	bool whole_group; /* Its process group consists of members only. */
	bool claimed;	  /* Its session was part of the job when the job was signaled. */
	bool had_term;	  /* It was sent TERM, or its parent was before forking it. */
	bool reported;	  /* It was named as a process that cannot be stopped. */
};

/* The result of one scan, oldest first, so that a parent is signaled before it can react to the
 * death of its child. */
struct record {
	size_t count;
	struct descendant list[RECORD_MAX];
};

/* In memory that the tool shares with the guardian. A scan fills the spare record and then switches
 * to it, so the tool finds a complete one whenever the guardian dies. */
struct records {
	atomic_int current;
	struct record both[2];
};

struct job {
	struct records *records;
	pid_t group;	    /* COMMAND's ID, and that of its group; 0 until it is started. */
	bool group_gone;    /* That ID may be in use again. */
	bool beyond_group;  /* COMMAND is being stopped, so members outside its group count. */
	bool has_strangers; /* This process has children that do not descend from COMMAND. */
	bool killed;
	uint64_t killed_at_ms;
	bool hidden_reported; /* A process that /proc does not show was reported as a survivor. */
};

static inline struct record *job_record(const struct job *job)
{
	return &job->records->both[job->records->current];
}

static inline bool job_group_has(const struct job *job, const struct process *process)
{
	return !job->group_gone && process->group == job->group;
}

/* ---- members.c ------------------------------------------------------------------------------- */

/* Update the record. Returns false, and keeps the record, if /proc cannot be used. */
bool members_scan(struct job *job);

/* Is this the guardian of a nested `redlock run`? */
bool members_is_guardian(const struct process *process);

/* ---- job.c ----------------------------------------------------------------------------------- */

/* Call this before forking the guardian. The memory is kept until exit. Returns 0 or an errno. */
int job_init(struct job *job);

void job_signal_group(const struct job *job, int signum);

/* Record the members and claim their sessions, because a signal may cut the links between them. */
void job_claim(struct job *job);

/* Call job_claim(), and then signal the members. */
void job_signal(struct job *job, int signum);

/* Is every recorded member known to have had TERM? */
bool job_had_term(const struct job *job);

/* Send TERM to the members that have not had it. Many programs abandon their cleanup if it comes
 * twice. */
void job_term_rest(struct job *job);

/* Continue the recorded members, because a suspended process cannot handle a signal. */
void job_continue(const struct job *job);

/* Repeat this until the job is gone, because a member may have forked in the meantime. */
void job_kill(struct job *job);

/* Have all members exited? Reap children first. */
bool job_is_gone(struct job *job);

/* Has the time to wait after KILL run out? */
bool job_is_overdue(const struct job *job);

#endif
