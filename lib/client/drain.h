/* drain.h - stop acquiring locks, and report when none is held. */
#ifndef RLK_CLIENT_DRAIN_H
#define RLK_CLIENT_DRAIN_H

#include <redlock/redlock.h>

/* A caller that waits until the client holds no lock. */
struct rlk_drain {
	struct rlk_drain *next;
	void (*done)(struct redlock_client *drained, struct rlk_drain *drain, int status);
};

/* Stop acquiring locks, and call @drain->done() when none is held. */
void rlk_drain_begin(struct redlock_client *client, struct rlk_drain *drain);
/* Remove @drain without calling its callback. The client still acquires no locks. */
void rlk_drain_end(struct redlock_client *client, struct rlk_drain *drain);
/* Complete all drains if no lock is held, or if the client is closed or forked. Returns whether it
 * did. */
bool rlk_drain_check(struct redlock_client *client);
/* Like redlock_strerror(), but distinguishes a drained @client from a closed one. @client may be
 * NULL. */
const char *rlk_drain_strerror(const struct redlock_client *client, int status);

#endif
