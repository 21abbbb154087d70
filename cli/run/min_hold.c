/* min_hold.c - decides what happens to the lock after COMMAND exits (--min-hold, --once). */
#include "min_hold.h"

struct min_hold min_hold_begin(uint64_t began_ms, uint64_t min_hold_ms, uint64_t once_ms)
{
	return (struct min_hold){.until_ms = began_ms + (once_ms > 0 ? once_ms : min_hold_ms),
				 .once = once_ms > 0};
}

enum min_hold_next min_hold_next(const struct min_hold *hold, uint64_t now_ms, bool held,
				 bool interrupted)
{
	if (now_ms >= hold->until_ms) {
		return MIN_HOLD_RELEASE;
	}
	/* With --once, the key is all that keeps a late machine from running the command again. */
	if (hold->once && held && (hold->succeeded || interrupted)) {
		return MIN_HOLD_REMEMBER;
	}
	if (interrupted) {
		return MIN_HOLD_RELEASE;
	}
	if (held) {
		return MIN_HOLD_KEEP;
	}
	return hold->once && !hold->revoked ? MIN_HOLD_ACQUIRE : MIN_HOLD_RELEASE;
}

uint32_t min_hold_record_ms(const struct min_hold *hold, uint64_t now_ms, uint32_t max_ttl_ms)
{
	uint64_t rest_ms = hold->until_ms - now_ms;
	return hold->succeeded || rest_ms < max_ttl_ms ? (uint32_t)rest_ms : max_ttl_ms;
}
