/* run.h - the parts of the verb run, and at the end the state of one run, which has one of each.
 *
 * min_hold.h is apart, because the simulator uses it. */
#ifndef CLI_RUN_RUN_H
#define CLI_RUN_RUN_H

#include "../args/args.h"
#include "../common/explain.h"
#include "../common/outcome.h"
#include "../common/session.h"
#include "../guardian/guardian.h"

#include <redlock/redlock.h>

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

/* ---- Deadlines of the command ---------------------------------------------------------------- */

/* Below this there is no time to stop a command before the lease is over. */
#define DEADLINES_TTL_MIN_MS 100

/* When a command gets TERM, and when it has to be dead.
 *
 *   |---------------- validity ----------------|
 *   |   renewals from ttl / 3 on    |  grace | slack |
 *                                  TERM     KILL    over
 *
 * The slack is for what lies between our clock and the death of the last
 * process: timers that fire late, a scheduler with more to do, dying itself. */
struct deadlines {
	uint32_t slack_ms;
	uint32_t grace_ms;
	uint32_t at_risk_ms; /* grace + slack: TERM when no more than this is left. */
	uint32_t step_ms;    /* Tell the guardian of a renewal that gained this much. */
};

/* Longest grace that leaves half of the TTL for renewals. */
uint32_t deadlines_grace_max_ms(uint32_t ttl_ms);

/* @grace_ms must not exceed deadlines_grace_max_ms(); the default is a third of the TTL less the
 * slack. */
void deadlines_init(struct deadlines *deadlines, uint32_t ttl_ms, bool grace_set,
		    uint32_t grace_ms);

/* Returns the library's max_hold_ms with which TERM is due after @run_ms. The lease has to outlast
 * that by the grace and the slack. 0 is no limit for both. */
uint64_t deadlines_max_hold_ms(const struct deadlines *deadlines, uint64_t run_ms);

/* When to send TERM and KILL, for a lease with this much validity left now. */
uint64_t deadlines_kill_at_ms(const struct deadlines *deadlines, uint64_t now_ms,
			      uint64_t validity_ms);
uint64_t deadlines_term_at_ms(const struct deadlines *deadlines, uint64_t now_ms,
			      uint64_t validity_ms);

/* Pause until the lease should be looked at again. */
uint64_t deadlines_pause_ms(const struct deadlines *deadlines, uint64_t validity_ms);

/* ---- --once ---------------------------------------------------------------------------------- */

struct run;

/* What keeps a machine from acquiring the lock; once.c has the time limit of each. */
enum once_state { ONCE_HELD, ONCE_RESTARTED, ONCE_LOADING, ONCE_TROUBLE, ONCE_STATES };

/* A wait for the lock. */
struct once {
	uint64_t patience_ms[ONCE_STATES];
	uint64_t since_ms[ONCE_STATES]; /* From the beginning of the wait. */
	bool seen[ONCE_STATES];
	uint64_t last_ms; /* Time of the last report. */
};

/* What does not go together with --once; NULL: nothing, or it is not given. */
const char *once_refusal(const struct args *args);
/* How long an outage is waited for. */
uint64_t once_trouble_ms(const struct args *args);

void once_begin(struct once *once, uint32_t max_ttl_ms, uint64_t trouble_ms);
/* May the wait go on? For each report of on_waiting. */
bool once_goes_on(struct once *once, int status, const struct redlock_report *report);

/* Cancel the wait if it has lasted too long, or can never end. */
void once_on_waiting(struct run *run, int status, const struct redlock_report *report);
/* The wait is over: if it was given up, the outcome says why. */
void once_end_wait(struct run *run);
/* Set the exit status for a lock that was not acquired, and whether that is reported. */
void once_judge(struct run *run);
/* Call when the lease is lost after the command has ended. Asks the nodes, and reports a yes. */
bool once_is_revoked(struct run *run);
/* The lease ran out after the command had ended: acquire it for the rest of the time, so that no
 * machine that is late runs the command again. Returns false if there is no use in trying again. */
bool once_acquire_again(struct run *run, uint64_t wait_ms);
/* Turn the lease into a record, and wait for its end or a signal. Returns false if the lease has
 * just expired. */
bool once_remember(struct run *run, uint32_t duration_ms);
void once_on_record_over(struct run *run, int status);

/* ---- Reloading the list of nodes ------------------------------------------------------------- */

struct reload {
	struct redlock_client *client;
	struct args *args;
	const char *path; /* The file. NULL: the nodes are not from one. */
	uv_timer_t timer;
	uv_stat_t seen; /* The file at the last check. All 0: no file. */
	bool changed;	/* Read the file once it stops changing. */
	bool pending;	/* The client has accepted a list, and does not use it yet... */
	unsigned pending_intervals;
	bool reported; /* ...and that was reported. */
	/* A list that the client refused; offered again. */
	struct rlk_node_list refused;
};

/* Poll the file as long as the loop runs, and give the client each new list of nodes. Reports when
 * a new list is in use or stays pending, or why the client refuses it. @args has the client's
 * present nodes. */
void reload_start(struct reload *reload, uv_loop_t *loop, struct redlock_client *client,
		  struct args *args);
void reload_stop(struct reload *reload);

/* ---- The metrics file of --stats ------------------------------------------------------------- */

/* What became of the command, as far as the lock is to blame. */
enum run_end { RUN_WELL, RUN_LOST, RUN_NO_QUORUM, RUN_MAX_HOLD };

struct metrics {
	struct redlock_client *client;
	const char *name; /* Of the lock, in messages and labels. */
	const char *path; /* NULL: nothing to keep. */
	bool told;	  /* A write error has been reported. */
	bool asks;	  /* An inspection of the nodes is under way. */
	bool over;
	uv_timer_t timer;
};

/* Write the file when each node has connected or failed to, and then every ten seconds, as long as
 * the loop runs. */
void metrics_start(struct metrics *metrics, uv_loop_t *loop, struct redlock_client *client,
		   const char *name, const char *path);
/* Write the file for the last time, without the client's gauges. */
void metrics_stop(struct metrics *metrics, enum run_end end);

/* ---- The state of a run ---------------------------------------------------------------------- */

struct run {
	struct args *args;
	const char *name;
	struct deadlines deadlines;
	struct command command;
	const char *shell_argv[4]; /* Ends with NULL. */
	struct control control;
	struct session session;
	struct signals signals;
	struct metrics metrics;
	struct reload reload;
	uv_timer_t timer;
	struct redlock_lock *lock;
	struct outcome outcome; /* Of the acquire; of the loss if there was one. */
	struct explain explain;
	struct progress progress;
	struct once once;
	struct outcome trouble; /* Why --once has given up; done if it has. */
	int signum;		/* Came while there was no command to pass it on to. */
	int forwarded;		/* The last signal that asked the command to exit. */
	bool over;		/* The command has ended, or will not be started. */
	bool started;		/* The guardian was told to start it. */
	bool finished;		/* The command has ended; status is its wait status. */
	int status;
	int refusal;	 /* errno of its execution, or 0. */
	bool has_reason; /* The outcome has the words of on_at_risk or on_lost. */
	bool stopped_for_lease;
	bool at_max_hold;	/* The lease ran out for that reason, not for lack of renewals. */
	bool stopped_by_signal; /* INT, TERM, HUP or QUIT was passed on while it ran. */
	bool interrupted;	/* One of those signals came, at any time. */
	bool int_at_terminal;	/* The command died of INT while it had the terminal. */
	bool guardian_died;
	bool lost;	  /* The lease ended without a release. */
	bool taken;	  /* Its keys were deleted, perhaps while the command ran. */
	bool checks;	  /* The servers are being asked about that, and no signal cancels it. */
	bool checked;	  /* They were asked after the command had ended. */
	bool remembers;	  /* The lease has become a record, which stays after the exit. */
	bool woken;	  /* Time to ask min_hold_next() again. */
	uint64_t told_ms; /* Kill time that the guardian knows. */
	uint64_t asked_at_ms; /* When the nodes were asked for the lease. */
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

#endif
