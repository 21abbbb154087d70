/* once.h - run --once: one of several machines runs COMMAND, and the others leave it alone; pure.
 *
 * The library tells when another machine has the lock (unless_held). Until then a machine goes on
 * trying, for as long as what is in the way may take to pass by itself:
 *
 *   the votes are split, or keys of a dead client are left      the longest TTL
 *   servers are new or restarted, and may have forgotten locks  the longest TTL
 *   restarted servers load their data                           as long
 *   anything else: servers down, wrong passwords...             a few seconds
 *
 * Each of the first three is timed from when it was first seen, so that servers which restart again
 * and again cannot make a machine wait for ever. */
#ifndef CLI_ONCE_H
#define CLI_ONCE_H

#include "../args/args.h"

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
/* Set the options that --once implies. */
void once_choose(struct args *args);

void once_begin(struct once *once, uint32_t max_ttl_ms);
/* May the wait go on? For each report of on_waiting. */
bool once_goes_on(struct once *once, int status, const struct redlock_report *report);

#endif
