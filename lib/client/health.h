/* health.h - tracks whether enough nodes can vote. */
#ifndef RLK_CLIENT_HEALTH_H
#define RLK_CLIENT_HEALTH_H

#include <redlock/redlock.h>

#include "../core/timers.h"

enum rlk_quorum_state { RLK_UNKNOWN, RLK_ENOUGH, RLK_TOO_FEW };

struct rlk_health {
	bool watched; /* on_quorum is set, or a lock has quorum_wait_ms. */
	enum rlk_quorum_state state;
	uint64_t since_us; /* It is so since then. */
	uint64_t check_us; /* A lock that waits may have to end then. */
	struct rlk_timer timer;
};

void rlk_health_init(struct redlock_client *client);
/* Call while quorum.watched: report changes, and end waits. Returns whether the program was called
 * back. */
bool rlk_health_check(struct redlock_client *client);
/* The lock has begun to wait. */
void rlk_health_wait_begin(struct redlock_lock *lock);

#endif
