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
	MIN_HOLD_KEEP,	  /* Renew the lease until until_ms, a loss or a signal; then ask again. */
	MIN_HOLD_ACQUIRE, /* Acquire the lock again, by until_ms; after a success, ask again. */
	MIN_HOLD_RELEASE, /* Release the lock if it is held, and exit. */
	MIN_HOLD_LEAVE	  /* Exit, and leave the lease on the servers to expire. */
};

struct min_hold {
	uint64_t until_ms; /* The end of the period, on the clock of began_ms. */
	bool once;
};

/* For a command that was started at @began_ms. A duration is 0 if its option was not given. */
struct min_hold min_hold_begin(uint64_t began_ms, uint64_t min_hold_ms, uint64_t once_ms);

/* @held: the lease is valid. @interrupted: a signal has asked redlock to exit, too late to stop the
 * command. */
enum min_hold_next min_hold_next(const struct min_hold *hold, uint64_t now_ms, bool held,
				 bool interrupted);

/* The TTL to give a lease before it is left: the rest of the period, as far as @max_ttl_ms allows.
 * For the @now_ms at which min_hold_next() returned MIN_HOLD_LEAVE. */
uint32_t min_hold_leave_ttl_ms(const struct min_hold *hold, uint64_t now_ms, uint32_t max_ttl_ms);

#endif
