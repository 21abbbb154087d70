/* background_locks.h - many locks of one client that are held, or wait, while something else is
 * measured. */
#ifndef BENCH_BACKGROUND_LOCKS_H
#define BENCH_BACKGROUND_LOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "library_session.h"
#include "workload.h"

struct background_locks {
	struct session *session;
	struct redlock_lock **locks;
	uint32_t count;
	uint32_t started;
	uint32_t ended;
	uint32_t errors;
};

/** Create and acquire @count locks, whose names contain the letter @family and a number. Returns
 * false if any of them is not granted. */
bool background_locks_hold(struct background_locks *background, struct session *session,
			   char family, uint32_t count);

/** Start waiting for each of the locks that the other client holds. Returns once all waiters are
 * queued on the nodes, or false on an error. */
bool background_locks_wait(struct background_locks *background, struct session *session,
			   const struct plan *plan);

/** Free the locks, which releases those that are held. */
void background_locks_close(struct background_locks *background);

struct other_client;

/** Fork another client, which holds and renews plan->others locks. Returns NULL on failure. */
struct other_client *other_client_start(const struct plan *plan);
void other_client_stop(struct other_client *other);

#endif
