/* deadlines.c - when a command gets TERM, and when it has to be dead; pure. */
#include "run.h"

#define SLACK_MIN_MS 20
#define SLACK_MAX_MS 500
/* The library reports a validity 2 ms short, and both it and our clock are rounded down. */
#define ROUNDING_MS 4

static uint32_t slack_ms(uint32_t ttl_ms)
{
	uint32_t slack = ttl_ms / 20;
	if (slack < SLACK_MIN_MS) {
		return SLACK_MIN_MS;
	}
	return slack < SLACK_MAX_MS ? slack : SLACK_MAX_MS;
}

uint32_t deadlines_grace_max_ms(uint32_t ttl_ms)
{
	return ttl_ms / 2 - slack_ms(ttl_ms);
}

void deadlines_init(struct deadlines *deadlines, uint32_t ttl_ms, bool grace_set, uint32_t grace_ms)
{
	deadlines->slack_ms = slack_ms(ttl_ms);
	deadlines->grace_ms = grace_set ? grace_ms : ttl_ms / 3 - deadlines->slack_ms;
	deadlines->at_risk_ms = deadlines->grace_ms + deadlines->slack_ms;
	deadlines->step_ms = ttl_ms / 50;
}

uint64_t deadlines_max_hold_ms(const struct deadlines *deadlines, uint64_t run_ms)
{
	return run_ms == 0 ? 0 : run_ms + deadlines->at_risk_ms + ROUNDING_MS;
}

static uint64_t less(uint64_t value, uint64_t by)
{
	return value > by ? value - by : 0;
}

uint64_t deadlines_kill_at_ms(const struct deadlines *deadlines, uint64_t now_ms,
			      uint64_t validity_ms)
{
	return now_ms + less(validity_ms, deadlines->slack_ms);
}

uint64_t deadlines_term_at_ms(const struct deadlines *deadlines, uint64_t now_ms,
			      uint64_t validity_ms)
{
	return now_ms + less(validity_ms, deadlines->at_risk_ms);
}

/* Check more often as the end nears: the guardian has to hear of a late renewal before it sends
 * TERM. */
uint64_t deadlines_pause_ms(const struct deadlines *deadlines, uint64_t validity_ms)
{
	uint64_t pause = less(validity_ms, deadlines->at_risk_ms) / 8;
	if (pause > 250) {
		return 250;
	}
	return pause > 2 ? pause : 2;
}
