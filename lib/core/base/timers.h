/* timers.h - moments to come, soonest first; an intrusive pairing heap.
 *
 * A server's timeout runs only while the client listens. The core cannot see a busy loop or a
 * stopped process, except that its timers are late. So such a timeout is divided into *steps*, and
 * the time by which a step ends late is *excused*: it does not count toward the timeout.
 *
 *   prompt loop   |--1--|--2--|--3--|--4--| timeout
 *   late turn     |--1--|--2--|.. excused ..|--3--|--4--| timeout
 *
 * A late turn still uses up its own step, so a loop that is always late ends the timeout after one
 * turn per step. Leases, waits and the trust in a master never use this: they end on time. */
#ifndef RLK_TIMERS_H
#define RLK_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

/* A login with TLS takes six round trips, and a busy loop may need two turns for each. */
#define RLK_LOGIN_STEPS 16
/* A request takes one round trip. More steps would only delay the retry of a renewal. */
#define RLK_ANSWER_STEPS 4
/* An alarm that is this far ahead rings in the driver's next turn, and the driver must not sleep
 * for it. One that is due already may ring in this turn, and could keep the turn from ending. */
#define RLK_NEXT_TURN_US 1

struct rlk_timer {
	struct rlk_timer *child, *sibling, *back; /* back: left sibling or parent. */
	uint64_t at_us;
	bool armed;
	uint8_t steps; /* Of a timeout: how many follow the one that ends at at_us. */
	uint32_t step_us;
	void (*fire)(struct rlk_timer *timer, uint64_t now_us);
};

struct rlk_timers {
	struct rlk_timer *root;
	uint64_t excused_us; /* When excused time last ended; 0: there has been none. */
};

/* Returns the length of each of the @steps of a timeout. */
static inline uint32_t rlk_step_us(uint32_t timeout_ms, unsigned steps)
{
	uint64_t step_us = ((uint64_t)timeout_ms * 1000 + steps - 1) / steps;

	return step_us < UINT32_MAX ? (uint32_t)step_us : UINT32_MAX;
}

/* Arm, or move if armed; RLK_NEVER: stop. */
void rlk_timer_set(struct rlk_timers *timers, struct rlk_timer *timer, uint64_t at_us);
/* Arm for a server's timeout, which has up to RLK_LOGIN_STEPS steps. */
void rlk_timer_set_timeout(struct rlk_timers *timers, struct rlk_timer *timer, uint64_t now_us,
			   uint64_t timeout_us, uint32_t step_us);
/* A step that began at @begin_us ends now. Returns the time to add to its timeout. */
uint64_t rlk_timers_excuse(struct rlk_timers *timers, uint64_t begin_us, uint32_t step_us,
			   uint64_t now_us);
void rlk_timer_stop(struct rlk_timers *timers, struct rlk_timer *timer);
/* Soonest moment, or RLK_NEVER. */
uint64_t rlk_timers_next_us(const struct rlk_timers *timers);
/* Fire all that are due; a timer may re-arm itself for later, or stop others. */
void rlk_timers_run(struct rlk_timers *timers, uint64_t now_us);

#endif
