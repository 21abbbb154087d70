/* validity.h - the arithmetic of a lease; pure.
 *
 * valid_until = start + ttl - (ttl * drift + 2 ms), as in "Distributed Locks
 * with Redis": the 2 ms stand for the millisecond grain of Redis expiry and of
 * short TTLs. Every rounding makes the lease shorter, never longer. */
#ifndef RLK_VALIDITY_H
#define RLK_VALIDITY_H

#include <stdint.h>

/* Timers of event loops are coarse: what must not be late is done this much early. A lease with no
 * more than this left counts as over. */
#define RLK_EARLY_US 2000

static inline uint64_t rlk_us(uint64_t ms)
{
	return ms > UINT64_MAX / 1000 ? UINT64_MAX : ms * 1000;
}

static inline uint64_t rlk_later(uint64_t at_us, uint64_t by_us)
{
	return by_us > UINT64_MAX - at_us ? UINT64_MAX : at_us + by_us;
}

static inline uint64_t rlk_until(uint64_t at_us, uint64_t now_us)
{
	return at_us > now_us ? at_us - now_us : 0;
}

/* Returns when a lease counts as over. */
static inline uint64_t rlk_over_us(uint64_t valid_until_us)
{
	return rlk_until(valid_until_us, RLK_EARLY_US);
}

/* Returns how much of a lease's remaining time the program may plan with. The lease ends early, and
 * its keys are then released. */
static inline uint64_t rlk_usable_ms(uint64_t left_us)
{
	return rlk_until(left_us, RLK_EARLY_US) / 1000;
}

static inline uint64_t rlk_min_us(uint64_t a_us, uint64_t b_us)
{
	return a_us < b_us ? a_us : b_us;
}

static inline uint64_t rlk_max_us(uint64_t a_us, uint64_t b_us)
{
	return a_us > b_us ? a_us : b_us;
}

static inline void rlk_raise_to(uint64_t *value_us, uint64_t least_us)
{
	*value_us = rlk_max_us(*value_us, least_us);
}

/* The longest that a duration on our clock can be on a node's. */
static inline uint64_t rlk_on_fast_clock_us(uint64_t us, uint32_t drift_ppm)
{
	/* Whole seconds are scaled separately, so that the product cannot overflow. */
	return us + us / 1000000 * drift_ppm + (us % 1000000 * drift_ppm + 999999) / 1000000;
}

static inline uint64_t rlk_drift_us(uint32_t ttl_ms, uint32_t drift_ppm)
{
	uint64_t scaled = (uint64_t)ttl_ms * drift_ppm; /* ms * ppm = ns. */
	return (scaled + 999) / 1000 + 2000;
}

/* Validity: counted from before the first byte left, so that every key outlives it; and shorter by
 * what the node's clock may run ahead of ours meanwhile. */
static inline uint64_t rlk_valid_until_us(uint64_t start_us, uint32_t ttl_ms, uint32_t drift_ppm)
{
	uint64_t ttl_us = rlk_us(ttl_ms);
	uint64_t drift_us = rlk_drift_us(ttl_ms, drift_ppm);
	return ttl_us > drift_us ? rlk_later(start_us, ttl_us - drift_us) : start_us;
}

/* The length of a lease that is never renewed. @max_hold_ms is 0 if there is no limit. */
static inline uint32_t rlk_term_ms(uint32_t ttl_ms, uint64_t max_hold_ms)
{
	return max_hold_ms != 0 && max_hold_ms < ttl_ms ? (uint32_t)max_hold_ms : ttl_ms;
}

static inline uint32_t rlk_default_at_risk_ms(uint32_t ttl_ms, uint64_t max_hold_ms)
{
	return rlk_term_ms(ttl_ms, max_hold_ms) / 3;
}

/* How long a key set now can live on a node, by our clock. */
static inline uint64_t rlk_key_life_us(uint32_t ttl_ms, uint32_t drift_ppm)
{
	return rlk_later(rlk_us(ttl_ms), rlk_drift_us(ttl_ms, drift_ppm));
}

#endif
