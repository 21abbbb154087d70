/* risk.h - why a lease is at risk, or has been lost. */
#ifndef RLK_RISK_H
#define RLK_RISK_H

#include <stdint.h>

struct rlk_lock;

enum rlk_risk {
	RLK_RISK_NONE,
	RLK_RISK_DELETED,     /* Too many nodes no longer have the key. */
	RLK_RISK_MAX_HOLD,    /* The lease has reached max_hold_ms. */
	RLK_RISK_FAILED,      /* The last renewal failed. */
	RLK_RISK_UNANSWERED,  /* A renewal is still waiting for the nodes. */
	RLK_RISK_PAUSED,      /* The client did not run when it had to renew. */
	RLK_RISK_NO_RENEWAL,  /* auto_renew is off, and the program did not extend the lease. */
	RLK_RISK_NOT_DUE,     /* at_risk_ms is so long that the warning precedes the renewal. */
	RLK_RISK_GRANTED_LATE /* Too little validity was left when the callback was due. */
};

/* Call this at the moment when the lease is found to be at risk or lost, while the lock still holds
 * it. The result only selects a message, and never affects a decision. */
enum rlk_risk rlk_risk_of(const struct rlk_lock *lock, uint64_t now_us);

#endif
