/* min_hold.h - what becomes of the lock after COMMAND has ended (--min-hold, --once); pure.
 *
 * This applies to a command that ran to its own end, whatever its exit status. If it could not be
 * started, or was stopped by a signal to redlock or for its lease, the lock is released at once.
 *
 * The simulator links this file, so it depends on nothing else. */
#ifndef CLI_RUN_MIN_HOLD_H
#define CLI_RUN_MIN_HOLD_H

#include <stdbool.h>
#include <stdint.h>

enum min_hold_next {
	MIN_HOLD_KEEP,	   /* Renew the lease until until_ms, a loss or a signal; then ask again. */
	MIN_HOLD_ACQUIRE,  /* Acquire the lock again, by until_ms; after a success, ask again. */
	MIN_HOLD_REMEMBER, /* Turn the lease into a record, and stay until its end or a signal. */
	MIN_HOLD_RELEASE   /* Release the lock if it is held, and exit. */
};

struct min_hold {
	uint64_t until_ms; /* The end of the period, on the clock of began_ms. */
	bool once;
	bool succeeded; /* The caller sets this if the command has exited with 0. */
};

/* For a command that was started at @began_ms. A duration is 0 if its option was not given. */
struct min_hold min_hold_begin(uint64_t began_ms, uint64_t min_hold_ms, uint64_t once_ms);

/* @held: the lease is valid. @interrupted: a signal has asked redlock to exit, too late to stop the
 * command. */
enum min_hold_next min_hold_next(const struct min_hold *hold, uint64_t now_ms, bool held,
				 bool interrupted);

/* How long the record lasts, for the @now_ms at which min_hold_next() returned MIN_HOLD_REMEMBER.
 * That is the rest of the period, but at most @max_ttl_ms after a command that has failed. */
uint32_t min_hold_record_ms(const struct min_hold *hold, uint64_t now_ms, uint32_t max_ttl_ms);

#endif
