/* tool.h - what all parts of the redlock command share: exit codes, the clock, verbs and help. */
#ifndef CLI_TOOL_H
#define CLI_TOOL_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

/* ---- Exit codes ------------------------------------------------------------------------------ */

/* Scripts rely on them; `redlock help exit-statuses` lists them. */
enum code {
	CODE_OK = 0,
	CODE_USAGE = 64,      /* The command line, or a file or variable it reads, is wrong. */
	CODE_OTHER_DATA = 65, /* A key that the lock needs holds other data. */
	CODE_NO_QUORUM = 69,  /* Too few nodes could vote; servers could not be started. */
	CODE_SYSTEM = 71,     /* The operating system refused: no process, no memory. */
	CODE_OUTPUT = 74,     /* The result could not be written. */
	CODE_HELD = 75,	      /* Held by another owner, or the wait is over. */
	CODE_MISMATCH = 78,   /* A client with other settings may hold the lock. */
	CODE_LOST = 79,	      /* The lock was lost, or the token does not hold it. */
	CODE_MAX_HOLD = 124,  /* The command ran for too long, as with timeout(1). */
	CODE_CANNOT_RUN = 126,
	CODE_NOT_FOUND = 127,
	CODE_SIGNAL = 128 /* Added to the number of a signal. */
};

/* ---- The clock that leases are measured on --------------------------------------------------- */

/* Counts while the machine sleeps, as a lease does on the servers. */
#ifdef CLOCK_BOOTTIME
#define CLI_CLOCK CLOCK_BOOTTIME
#else
#define CLI_CLOCK CLOCK_MONOTONIC
#endif

static inline uint64_t clock_ms(void)
{
	struct timespec now;
	clock_gettime(CLI_CLOCK, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static inline void clock_sleep_ms(unsigned ms)
{
	struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
	nanosleep(&pause, NULL);
}

/* ---- Verbs ----------------------------------------------------------------------------------- */

struct args;

/* Each returns the exit code. */
int verb_run(struct args *args);
int verb_lock(struct args *args);
int verb_extend(struct args *args);
int verb_unlock(struct args *args);
int verb_status(struct args *args);
int verb_list(struct args *args);
int verb_revoke(struct args *args);
int verb_cluster(struct args *args);
int verb_admit(struct args *args);

/* ---- Help ------------------------------------------------------------------------------------ */

/* A text of --help. The texts are written in help/, and are also the source of redlock(1):
 * tools/generate/from_help.py says how to lay them out. */
struct help_page {
	const char *name; /* A verb, a topic, or "redlock" for the whole tool. */
	const char *text;
};

/* Made by embed_help.py. The last name is NULL. */
extern const struct help_page help_pages[];

#endif
