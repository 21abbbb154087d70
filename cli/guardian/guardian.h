/* guardian.h - the process between the tool and COMMAND, which stops COMMAND before the lease
 * expires. guardian.c says how.
 *
 *     tool ----socket---- guardian ----fork---- COMMAND
 *     control.c           guardian.c            child.c */
#ifndef CLI_GUARDIAN_GUARDIAN_H
#define CLI_GUARDIAN_GUARDIAN_H

#include "job.h"

#include <redlock/redlock.h>

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

/* Pause between scans of /proc while waiting for processes that are not our children. */
#define SCAN_MS 50

/* ---- If both the tool and the guardian die --------------------------------------------------- */

struct lifeline {
	int ends[2];
};

/* Call this before forking the guardian. The pipe stays open until exit. Returns 0 or an errno. */
int lifeline_open(struct lifeline *lifeline);

/* Attach the process group that the caller leads, and close the caller's copy of the pipe. Returns
 * false if the system does not support that. */
bool lifeline_attach(const struct lifeline *lifeline);

/* ---- What the tool and the guardian exchange ------------------------------------------------- */

/* What to run, and how. Known before the guardian is forked. */
struct command {
	char *const *argv; /* Empty: hold the lock without a command. */
	const char *lock_name;
	uint32_t ttl_ms;
	uint32_t grace_ms; /* From TERM to KILL. */
	bool single_child; /* Forward signals to COMMAND alone. */
	int terminal;	   /* The controlling terminal, or -1. */
	pid_t tool;
	pid_t tool_group; /* Process group of the tool. */
	sigset_t signals; /* Signal mask that COMMAND gets. */
	struct lifeline lifeline;
};

enum order_kind {
	ORDER_START,  /* Start COMMAND: token, fence, times. */
	ORDER_LEASE,  /* The lease was renewed, or is lost: times. */
	ORDER_SIGNAL, /* Forward a signal. */
	ORDER_RESUME, /* The tool was continued: so is the group. */
	ORDER_KILL    /* The lease is over. */
};

/* From the tool to the guardian; one packet each. */
struct order {
	enum order_kind kind;
	int signum;	     /* SIGNAL. */
	uint64_t term_at_ms; /* START, LEASE: TERM then, by clock_ms(). */
	uint64_t kill_at_ms; /* START, LEASE: KILL then. */
	bool at_max_hold;    /* START, LEASE: these times are those of --max-hold. */
	uint64_t fence;	     /* START: 0 without fencing. */
	int slot;	     /* START: -1 without permits. */
	char token[REDLOCK_TOKEN_MAX + 1];
};

enum news_kind {
	NEWS_STARTED, /* value: process id of COMMAND, and its group's. */
	NEWS_REFUSED, /* value: errno; it could not be run, and nothing is running. */
	NEWS_ENDING,  /* TERM was sent, as the lease comes to its end. */
	NEWS_STOPPED, /* COMMAND was stopped by the terminal. */
	NEWS_GONE     /* value: wait status of COMMAND; the job is gone, unless goes_on. */
};

/* From the guardian to the tool; one packet each. */
struct news {
	enum news_kind kind;
	int value;
	bool for_lease;	  /* GONE: COMMAND was stopped as the lease ran out. */
	bool at_max_hold; /* ENDING, GONE: the lease was running out because of --max-hold. */
	bool by_signal;	  /* GONE: COMMAND was still running when it was asked to exit. */
	bool goes_on;	  /* GONE: a process of the job could not be stopped. */
	bool no_status;	  /* GONE: the job was given up, so value is not its status. */
	/* GONE: COMMAND's group was in the foreground at the end. */
	bool had_terminal;
};

/* ---- The tool's end -------------------------------------------------------------------------- */

struct control;
typedef void (*control_cb)(struct control *control, const struct news *news, void *data);

struct control {
	pid_t guardian; /* 0 when there is none. */
	int socket;
	uv_poll_t poll;
	bool polling;
	struct job job;
	bool over;    /* GONE or REFUSED came, or the guardian died. */
	bool goes_on; /* A process of the job could not be stopped. */
	const char *lock_name;
	control_cb cb;
	void *data;
};

/* Fork the guardian. To be done before there is a loop, a thread or a socket to
 * a node. Returns 0 or an errno. */
int control_fork_guardian(struct control *control, struct command *command);

/* Receive the guardian's reports on the loop. When the guardian dies before its time, the job
 * is killed and @cb gets NULL. Returns 0 or a libuv error. */
int control_watch(struct control *control, uv_loop_t *loop, control_cb cb, void *data);

void control_order(struct control *control, const struct order *order);
void control_signal(struct control *control, int signum);

/* The lease is over: KILL the job. */
void control_kill(struct control *control);
/* Have the guardian check its clock, in case a signal has stopped the guardian. */
void control_wake(const struct control *control);

/* Reap the children that have exited. The tool adopts the job's daemons when the guardian exits,
 * and as process 1 it adopts every orphan of its container. */
void control_reap(struct control *control);

/* Stop listening; the handle closes with the loop's next turns. */
void control_unwatch(struct control *control);

/* Let the guardian go, and wait for it. */
void control_dismiss(struct control *control);

/* ---- The guardian and its child -------------------------------------------------------------- */

/* The life of the guardian, in a forked child with all signals blocked. */
_Noreturn void guardian_run(const struct command *command, const struct job *job, int socket);

struct child {
	pid_t pid;	/* Also its process group. */
	int go_fd;	/* Close after writing a byte: COMMAND may start. */
	int refusal_fd; /* Yields an errno, or ends when COMMAND runs. */
	int tool_fd;	/* The guardian's socket, which the child closes. */
};

/* Fork a child that waits for child_go(). Returns 0 or an errno. */
int child_fork(struct child *child, const struct command *command, const struct order *order);
void child_go(struct child *child);

/* ---- Lending the terminal to COMMAND --------------------------------------------------------- */

struct terminal {
	int fd; /* The controlling terminal, or -1. */
	pid_t tool_group;
};

/* The controlling terminal, or -1. Not inherited by programs. */
int terminal_open(void);

/* COMMAND's group was stopped by @signum. True if the stop is dealt with; false
 * if the tool has to stop as well, as the whole job would. When that is continued
 * in the foreground, COMMAND asks again. */
bool terminal_lend(const struct terminal *terminal, pid_t group, int signum);

/* COMMAND's group is over: the terminal is the tool's again. True if the group had it. */
bool terminal_return(const struct terminal *terminal, pid_t group);

/* ---- Processes that outlive COMMAND ---------------------------------------------------------- */

/* Name the processes that COMMAND has left running, which are about to get TERM. */
void orphans_report(const char *lock_name, struct job *job);

/* Name the processes that the first job_kill() has just reached. @reason follows "because". */
void orphans_report_killed(const char *lock_name, const struct job *job, const char *reason);

/* Returns true if the last scan found a process that this user may not stop, and announces that the
 * lock is kept for it. */
bool orphans_report_awaited(const char *lock_name, const struct job *job);

/* After KILL, name the processes of the job that cannot be stopped, each only once, and return true
 * if there are any. For example, only root can stop a command that was started by sudo. */
bool orphans_report_survivors(const char *lock_name, struct job *job);

#endif
