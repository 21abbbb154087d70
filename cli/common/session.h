/* session.h - the event loop, client and signal handlers of a verb that asks the nodes. */
#ifndef CLI_COMMON_SESSION_H
#define CLI_COMMON_SESSION_H

#include <redlock/redlock.h>
#include <uv.h>

#include "../args/args.h"

/* ---- The loop and the client: session.c ------------------------------------------------------ */

/* The library issues up to 64 warnings each about mismatches and witnesses, and two others are
 * postponed. */
#define POSTPONED_MAX 130

struct session {
	uv_loop_t loop;
	uv_timer_t timer; /* Of session_run_for(). */
	struct redlock_client *client;
	const struct args *args;
	bool closed;
	bool is_first; /* No other client was opened before by this process. */
	/* Warnings that the lock may get a second holder: see session_show_warnings(). */
	bool shows_warnings;
	char *postponed[POSTPONED_MAX];
	size_t postponed_count;
};

/* Open; says what is wrong. Returns 0 or an exit code, and then nothing is open. From here on the
 * process ignores SIGPIPE and SIGTTOU: a closed pipe or a terminal lent to COMMAND must not end the
 * process before the lock is released. */
int session_open(struct session *session, const struct args *args);

/* Say why the library refuses what was asked for. Returns an exit code. */
int session_refused(const struct args *args, int status, const struct redlock_error *error);

/* Print the warnings about mismatches and unsafe nodes, both those so far and any later ones. They
 * are postponed until the lock is acquired or a mismatch delays it, so that cron sends no mail from
 * the machines that skip a job. */
void session_show_warnings(struct session *session);

/* Run the loop until *@done. */
void session_run(struct session *session, const bool *done);

/* Run the loop for @ms, or until *@done if that is not NULL. Returns false if the time is up. */
bool session_run_for(struct session *session, const bool *done, uint64_t ms);

/* Close the client, which releases all that it holds or may hold, and the loop. The verb's own
 * handles have to be closing already. */
void session_close(struct session *session);
/* Close only the client, and wait at most @ms for that. Call session_keep() afterward. */
void session_close_within(struct session *session, uint64_t ms);

/* End the process without releasing anything: the lease outlives it. */
_Noreturn void session_keep(int code);

/* Create the lock of NAME and the --also names. Reports what is wrong, and returns 0 or an exit
 * code. */
int session_lock(struct session *session, struct redlock_lock_options *options,
		 struct redlock_lock **lock);

/* ---- Signals as events of the loop: signals.c ------------------------------------------------ */

#define SIGNALS_MAX 10

typedef void (*signals_cb)(int signum, void *data);

struct signals {
	uv_signal_t handles[SIGNALS_MAX];
	size_t count;
	signals_cb cb;
	void *data;
};

/* Watch the signals of a list that ends with 0. One that is ignored when the
 * process starts stays ignored (nohup; a job in the background of a script), for
 * it and for COMMAND alike. Returns 0 or a libuv error. */
int signals_watch(struct signals *signals, uv_loop_t *loop, const int *list, signals_cb cb,
		  void *data);
void signals_close(struct signals *signals);

/* Die of SIGINT instead of exiting with @code, if that is 130 because of Ctrl-C. Bash stops a
 * script only if its child died of the signal. @int_at_terminal: COMMAND died of INT while it had
 * the terminal. Call this last, after signals_close(). It also returns if the signal has no effect,
 * as in process 1 or if it was ignored at the start. */
void signals_die_of_ctrl_c(int code, bool int_at_terminal);

#endif
