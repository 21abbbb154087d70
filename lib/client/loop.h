/* loop.h - when a client needs its event loop, and which calls it refuses. */
#ifndef RLK_CLIENT_LOOP_H
#define RLK_CLIENT_LOOP_H

#include <redlock/redlock.h>

#include "client.h"

/* Is this a call from another thread, while the loop sleeps? Callbacks run on the loop's own
 * thread, and a forked child gets REDLOCK_EFORKED instead. */
static inline bool rlk_is_elsewhere(const struct redlock_client *asked)
{
	uv_thread_t here;

	if (!atomic_load_explicit(&asked->sleeping, memory_order_acquire)) {
		return false;
	}
	here = uv_thread_self();
	return !uv_thread_equal(&here, &asked->thread) && !rlk_is_forked(&asked->process);
}

/* Why nothing can be begun any more, on whichever thread; 0: it can. */
static inline int rlk_client_end(const struct redlock_client *asked)
{
	return rlk_is_forked(&asked->process) ? REDLOCK_EFORKED
	       : asked->closing.requested     ? REDLOCK_ECLOSED
					      : 0;
}

/* Why nothing can be begun any more; 0: it can. */
int rlk_client_refusal(const struct redlock_client *client);
/* Why the nodes cannot be asked about this resource; 0: they can. */
int rlk_resource_refusal(const struct redlock_client *client, const void *resource,
			 size_t resource_len);
/* Of a client that lets the loop end: keep it alive if the client is @busy, or not idle. */
void rlk_client_keep_loop(struct redlock_client *client, bool busy);
/* For the next deadline, or @at_once. */
void rlk_client_set_timer(struct redlock_client *client, bool at_once);
/* The program has asked for something: the loop must run before it sleeps. */
void rlk_client_wake(struct redlock_client *client);

#endif
