/* risk.c - why a lease is at risk, or has been lost. client/explain.c has the messages. */
#include "risk.h"

#include "lock.h"
#include "validity.h"

/* Timers are always a little late. A delay counts as a pause if it exceeds a tenth of the TTL. */
static bool is_late(const struct rlk_lock *lock, uint64_t due_us, uint64_t at_us)
{
	return rlk_until(at_us, due_us) > rlk_us(lock->config.ttl_ms) / 10;
}

enum rlk_risk rlk_risk_of(const struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t valid_us = atomic_load(&lock->valid_until_us), renew_us = lock->holding.renew_us;

	if (lock->reason == REDLOCK_ELOST) {
		return RLK_RISK_DELETED;
	}
	if (rlk_lock_is_at_max_hold(lock)) {
		return RLK_RISK_MAX_HOLD;
	}
	if (lock->reason != 0) {
		return RLK_RISK_FAILED;
	}
	if (lock->state == RLK_EXTENDING) {
		bool began_late = is_late(lock, renew_us, lock->round.start_us);

		return began_late || is_late(lock, valid_us, now_us) ? RLK_RISK_PAUSED
								     : RLK_RISK_UNANSWERED;
	}
	if (!lock->config.auto_renew) {
		return RLK_RISK_NO_RENEWAL;
	}
	return is_late(lock, renew_us, now_us) ? RLK_RISK_PAUSED : RLK_RISK_NOT_DUE;
}
