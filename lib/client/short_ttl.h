/* short_ttl.h - names the TTL in a report if it is the reason why answers came too late. */
#ifndef RLK_CLIENT_SHORT_TTL_H
#define RLK_CLIENT_SHORT_TTL_H

#include <redlock/redlock.h>

/* The node at position @at of the client's report has timed out for @lock. Replace its error if a
 * longer TTL would have helped. */
void rlk_short_ttl_explain(const struct redlock_lock *lock, unsigned at);
/* Returns the round-trip time of an answer that took too long for the TTL of the lock that @report
 * is about, or 0 if there is none. */
uint32_t rlk_short_ttl_slow_answer_us(const struct redlock_client *client,
				      const struct redlock_report *report);

#endif
