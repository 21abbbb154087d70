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

/** Make @count locks on resources that @family and a number name, and acquire them all. False if
 * one of them is not granted. */
bool background_locks_hold(struct background_locks *background, struct session *session,
			   char family, uint32_t count);

/** Make as many for the resources that the other client holds, and wait for them: returns when they
 * are in the queue at the nodes. */
bool background_locks_wait(struct background_locks *background, struct session *session,
			   const struct plan *plan);

/** Free the locks; the client releases what they hold. */
void background_locks_close(struct background_locks *background);

struct other_client;

/** Another client, in a process of its own, that holds plan->others locks and renews them. Returns
 * NULL if it cannot. */
struct other_client *other_client_start(const struct plan *plan);
void other_client_stop(struct other_client *other);

#endif
