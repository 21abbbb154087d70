/* wait_log.h - the leases that wait without a callback of the program: see wait_log.c. */
#ifndef RLK_WASM_WAIT_LOG_H
#define RLK_WASM_WAIT_LOG_H

#include <redlock/redlock.h>

struct rlk_waiter {
	struct rlk_waiter *next, **at; /* at is NULL unless it waits. */
	struct redlock_lock *lock;
	uint32_t number; /* By which the program knows the lease. */
	uint32_t since;	 /* The tick before it began to wait. */
};

/* The acquire has begun. The caller has set lock and number. */
void rlk_waiter_add(struct rlk_waiter *waiter);
/* Does nothing unless @waiter was added. */
void rlk_waiter_remove(struct rlk_waiter *waiter);

#endif
