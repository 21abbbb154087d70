/* min_hold.h - decides what happens to the lock after COMMAND exits (--min-hold, --once).
 *
 * This applies to a command that exited by itself, with any status. If it could not be started, or
 * was stopped because of a signal to redlock or a failing lease, the lock is released immediately.
 *
 * The simulator links this file, so it depends on nothing else. */
#ifndef CLI_RUN_MIN_HOLD_H
#define CLI_RUN_MIN_HOLD_H

#include <stdbool.h>
#include <stdint.h>

enum min_hold_next {
	MIN_HOLD_KEEP,	   /* Renew the lease until until_ms, a loss or a signal; then ask again. */
	MIN_HOLD_ACQUIRE,  /* Acquire the lock again, by until_ms; after a success, ask again. */
	MIN_HOLD_REMEMBER, /* Turn the lease into a record; wait for its expiry or a signal. */
	MIN_HOLD_RELEASE   /* Release the lock if it is held, and exit. */
};

struct min_hold {
	uint64_t until_ms; /* The end of the period, on the clock of began_ms. */
	bool once;
	bool succeeded; /* The caller sets this if the command has exited with 0. */
	bool revoked;	/* The caller sets this if an operator has revoked the lease. */
};

/* Returns the state for a command that was started at @began_ms. A duration is 0 if its option was
 * not given. */
struct min_hold min_hold_begin(uint64_t began_ms, uint64_t min_hold_ms, uint64_t once_ms);

/* Returns the next action. @held is true if the lease is valid. @interrupted is true if a signal
 * has asked redlock to exit, but too late to stop the command. */
enum min_hold_next min_hold_next(const struct min_hold *hold, uint64_t now_ms, bool held,
				 bool interrupted);

/* Returns how long the record lasts, for the @now_ms at which min_hold_next() returned
 * MIN_HOLD_REMEMBER. That is the rest of the period, but at most @max_ttl_ms after a command that
 * has failed. */
uint32_t min_hold_record_ms(const struct min_hold *hold, uint64_t now_ms, uint32_t max_ttl_ms);

#endif
