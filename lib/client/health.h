/* health.h - tracks whether enough nodes can vote. */
#ifndef RLK_CLIENT_HEALTH_H
#define RLK_CLIENT_HEALTH_H

#include <redlock/redlock.h>

#include "../core/base/timers.h"

enum rlk_quorum_state { RLK_UNKNOWN, RLK_ENOUGH, RLK_TOO_FEW };

struct rlk_health {
	bool watched; /* on_quorum is set, or a lock has quorum_wait_ms. */
	enum rlk_quorum_state state;
	uint64_t since_us;  /* When the state last changed. */
	uint64_t enough_us; /* When enough nodes could last vote. */
	uint64_t check_us;  /* When the next waiting lock may have to give up. */
	struct rlk_timer timer;
};

void rlk_health_init(struct redlock_client *client);
/* Report a change of the state, and fail the waits that have exceeded quorum_wait_ms. Call this in
 * each turn of the loop while health.watched is set. Returns true if a callback of the program was
 * called. */
bool rlk_health_check(struct redlock_client *client);
/* Call when @lock begins to wait, so that its quorum_wait_ms is enforced. */
void rlk_health_wait_begin(struct redlock_lock *lock);

#endif
