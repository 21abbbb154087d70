/* window.h - what narrows the window in which a round can win a lease.
 *
 * validity.h gives a lease the TTL less the clock drift. Four things can make a round or its lease
 * end sooner: the minimum validity, max_hold, the end of a lease that is being handed over, and the
 * deadline of the wait. */
#ifndef RLK_WINDOW_H
#define RLK_WINDOW_H

#include "validity.h"
#include "votes.h"

static inline uint64_t rlk_min_validity_us(const struct rlk_lock *lock)
{
	uint64_t percent = lock->core->config.min_validity_percent;

	return rlk_us(lock->config.ttl_ms) / 100 * percent;
}

/* Returns the validity that a new lease must have left. The minimum does not apply if the program
 * has asked for a short lease with max_hold. */
static inline uint64_t rlk_needed_validity_us(const struct rlk_lock *lock)
{
	bool is_short =
		rlk_term_ms(lock->config.ttl_ms, lock->config.max_hold_ms) < lock->config.ttl_ms;

	return is_short ? RLK_EARLY_US : rlk_max_us(rlk_min_validity_us(lock), RLK_EARLY_US);
}

/* Returns @at_us, or the time at which the lease of this round reaches max_hold if that is sooner.
 */
static inline uint64_t rlk_cap_at_max_hold(const struct rlk_lock *lock, uint64_t at_us)
{
	uint64_t max_ms = lock->config.max_hold_ms;

	return max_ms == 0 ? at_us
			   : rlk_min_us(at_us, rlk_later(lock->round.start_us, rlk_us(max_ms)));
}

/* A handover counts only if its round is decided before the old lease expires, because other
 * clients may have held the lock since then. */
static inline bool rlk_is_too_late_to_inherit(const struct rlk_lock *lock, uint64_t now_us)
{
	return lock->acquiring.inherited_until_us != 0 &&
	       now_us >= lock->acquiring.inherited_until_us;
}

/* If the client was too busy to read the grants, the keys are extended before the lease is
 * reported. The minimum validity need not be checked first, because the lock is not held yet: the
 * extension is a new round, which must pass that check itself. It inherits this round's lease, so
 * it must be won before @valid_us. */
static inline bool rlk_needs_top_up(const struct rlk_lock *lock, uint64_t now_us, uint64_t valid_us)
{
	return rlk_votes_came_late(lock, now_us) && rlk_later(now_us, RLK_EARLY_US) < valid_us &&
	       !rlk_is_too_late_to_inherit(lock, now_us);
}

/* Returns true if the deadline of the wait also applies to this attempt. The first attempt,
 * including its repeats, always runs to completion. */
static inline bool rlk_ends_with_wait(const struct rlk_lock *lock)
{
	return lock->acquiring.deadline_us != 0 && lock->acquiring.retries;
}

/* Returns true if the wait has timed out, or the lease that was handed over has expired. In both
 * cases, healthy nodes may not have had time to answer. */
static inline bool rlk_window_is_cut_short(const struct rlk_lock *lock, uint64_t now_us)
{
	return (rlk_ends_with_wait(lock) && now_us >= lock->acquiring.deadline_us) ||
	       rlk_is_too_late_to_inherit(lock, now_us);
}

/* Returns the time after which the attempt can no longer win, assuming that its requests were sent
 * without delay at @sent_us. */
static inline uint64_t rlk_window_end_us(const struct rlk_lock *lock, uint64_t sent_us)
{
	uint64_t valid_us =
		rlk_valid_until_us(sent_us, lock->config.ttl_ms, lock->core->config.drift_ppm);

	if (lock->acquiring.inherited_until_us != 0 &&
	    lock->acquiring.inherited_until_us < valid_us) {
		return lock->acquiring.inherited_until_us;
	}
	return rlk_ends_with_wait(lock) && lock->acquiring.deadline_us < valid_us
		       ? lock->acquiring.deadline_us
		       : valid_us - rlk_min_validity_us(lock);
}

#endif
