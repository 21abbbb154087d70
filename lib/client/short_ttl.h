/* short_ttl.h - names the TTL in a report if it is the reason why answers came too late. */
#ifndef RLK_CLIENT_SHORT_TTL_H
#define RLK_CLIENT_SHORT_TTL_H

#include <redlock/redlock.h>

/* The node at position @at of the client's report has timed out for @lock. Replace its error if a
 * longer TTL would have helped. */
void rlk_short_ttl_explain(const struct redlock_lock *lock, unsigned at);
/* @report is the @client's, and no node's error explains it. Append the TTL to @error if answers
 * have taken too long for it. */
void rlk_short_ttl_append(const struct redlock_client *client, const struct redlock_report *report,
			  struct redlock_error *error);

#endif
