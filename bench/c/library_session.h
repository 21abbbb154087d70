/* library_session.h - a client of the library with a loop of its own, opened to be measured. */
#ifndef BENCH_LIBRARY_SESSION_H
#define BENCH_LIBRARY_SESSION_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "workload.h"

struct session {
	uv_loop_t loop;
	uv_timer_t pause;
	struct redlock_client *client;
	size_t unsettled;
	size_t absent; /* Nodes that are not waited for. */
};

/** The restart guard is on if BENCH_GUARD says so, as it does for the benchmark's own servers.
 * Otherwise it is off, so that new servers can be measured at once, and the client leaves no record
 * on them. The benchmark's locks protect nothing. */
bool session_is_guarded(void);

/** Set @options to what every measurement uses. */
void session_options(struct redlock_options *options, const struct plan *plan);

/** Open a client, and wait until all nodes vote. Returns 0, or -1 with the reason in @why. */
int session_open(struct session *session, const struct plan *plan,
		 const struct redlock_options *options, char *why, size_t why_len);

/** Create a lock of the plan's kind. @index is its position among the locks of all processes. */
int session_lock_new(struct session *session, const struct plan *plan, const char *name,
		     uint32_t index, struct redlock_lock **lock);

/** Run the loop until all nodes vote, for at most 20 s. What was asked of a node before has then
 * been answered. */
bool session_settle(struct session *session);

/** Run the loop for a while. */
void session_pass(struct session *session, uint64_t ms);

/** Close the client and run the loop until it is gone. */
void session_close(struct session *session);

#endif
