/* grace.h - how long a closing client waits for its pending releases. */
#ifndef RLK_GRACE_H
#define RLK_GRACE_H

#include "../base/timers.h"

struct rlk_core;

struct rlk_grace {
	struct rlk_timer timer; /* Ends each step, and is armed for as long as the grace lasts. */
	uint64_t begun_us;
	uint64_t left_us; /* Of the timeout, after the current step. */
	uint32_t step_us;
	bool is_prolonged; /* The node timeout is over, and new connections are awaited. */
};

/* Call when the releases have been asked for. A grace that has begun before starts afresh. */
void rlk_grace_begin(struct rlk_core *core);
/* Returns true if the client must keep its connections open. */
bool rlk_grace_waits(const struct rlk_core *core);

#endif
