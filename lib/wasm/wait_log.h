/* wait_log.h - reports why leases without an onWaiting callback are waiting. */
#ifndef RLK_WASM_WAIT_LOG_H
#define RLK_WASM_WAIT_LOG_H

#include <redlock/redlock.h>

struct rlk_waiter {
	struct rlk_waiter *next, **at; /* at is NULL unless the waiter is in the list. */
	struct redlock_lock *lock;
	uint32_t number; /* Identifies the lease in notifications. */
	uint32_t since;	 /* The tick count when the wait began. */
};

/* Call this when an acquire starts, after setting lock and number. */
void rlk_waiter_add(struct rlk_waiter *waiter);
/* Does nothing unless @waiter was added. */
void rlk_waiter_remove(struct rlk_waiter *waiter);

#endif
