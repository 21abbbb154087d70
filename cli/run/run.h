/* run.h - the verb run: its state, shared by its two files. */
#ifndef CLI_RUN_H
#define CLI_RUN_H

#include "../args/args.h"
#include "exporter.h"
#include "follow.h"
#include "grip.h"
#include "once.h"
#include "../common/outcome.h"
#include "../common/explain.h"
#include "plan.h"
#include "../common/session.h"
#include "../common/signals.h"
#include "../guardian/ward.h"

struct run {
	struct args *args;
	const char *name;
	struct plan plan;
	struct command command;
	const char *shell_argv[4]; /* Ends with NULL. */
	struct ward ward;
	struct session session;
	struct signals signals;
	struct exporter exporter;
	struct follow follow;
	uv_timer_t timer;
	struct grip grip;
	struct outcome outcome; /* Of the acquire; of the loss if there was one. */
	enum owner owner;	/* Of the lock, if it was not acquired. */
	struct once once;
	struct outcome trouble; /* Why --once has given up; done if it has. */
	int signum;		/* Came while there was no command to pass it on to. */
	bool over;		/* The command has ended, or will not be started. */
	bool started;		/* The guardian was told to start it. */
	bool finished;		/* The command has ended; status is its wait status. */
	int status;
	int refusal; /* errno of its execution, or 0. */
	bool stopped_for_lease;
	bool stopped_by_signal; /* INT, TERM, HUP or QUIT was passed on while it ran. */
	bool interrupted;	/* One of those signals came, at any time. */
	bool guardian_died;
	bool lost;	  /* The lease ended without a release. */
	bool left;	  /* The lease stays on the servers after the exit. */
	bool woken;	  /* Time to ask min_hold_next() again. */
	uint64_t told_ms; /* Kill time that the guardian knows. */
	uint64_t acquired_at_ms;
	uint64_t began_at_ms; /* The command. */
	uint64_t held_ms;
	uint64_t fence;
	int slot; /* Of --permits, or -1. */
};

/* Without one, the lock is held until a signal or the end of standard input. */
static inline bool run_has_command(const struct run *run)
{
	return run->command.argv[0] != NULL;
}

/* Completes "the lease ...". */
static inline const char *run_how_lost(const struct run *run)
{
	return run->outcome.status == REDLOCK_ELOST ? "lost its keys on the servers" : "ran out";
}

/* Hold the lock while the command runs: from the win to its end, and to the end of --min-hold. The
 * lease is still held, over or left when this returns. */
void run_hold(struct run *run);

/* grip_cb; data is the run. */
void run_on_at_risk(int status, const struct redlock_report *report, void *data);
void run_on_lost(int status, const struct redlock_report *report, void *data);

/* With --once. grip_cb of a lock that waits: give up in time. */
void once_heard(int status, const struct redlock_report *report, void *data);
/* The wait is over: if it was given up, the outcome says why. */
void once_end_wait(struct run *run);
/* Decide whether another machine holds the lock. Any other failure is reported, and exits with
 * 69. */
void once_judge(struct run *run);
/* The lease ran out after the command had ended: acquire it for the rest of the time, so that no
 * machine that is late runs the command again. Returns false if there is no use in trying again. */
bool once_acquire_again(struct run *run, uint64_t wait_ms);
/* Stop renewing the lease, and have it last for @ttl_ms if the servers agree. */
void once_leave(struct run *run, uint32_t ttl_ms);

/* ward_cb. */
void run_on_news(struct ward *ward, const struct news *news, void *data);

/* signals_cb for all that run watches. */
void run_on_signal(int signum, void *data);

#endif
