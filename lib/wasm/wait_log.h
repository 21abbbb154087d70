/* wait_log.h - the leases that wait without a callback of the program: see wait_log.c. */
#ifndef RLK_WASM_WAIT_LOG_H
#define RLK_WASM_WAIT_LOG_H

#include <redlock/redlock.h>
#include <redlock/semaphore.h>

struct rlk_waiter {
	struct rlk_waiter *next, **at; /* at is NULL unless it waits. */
	/* One of these. */
	struct redlock_lock *lock;
	struct redlock_semaphore *permit;
	uint32_t number; /* By which the program knows the lease. */
	uint32_t since;	 /* The tick before it began to wait. */
};

/* The acquire has begun. The caller has set lock or permit, and number. */
void rlk_waiter_add(struct rlk_waiter *waiter);
/* Does nothing unless @waiter was added. */
void rlk_waiter_remove(struct rlk_waiter *waiter);

#endif
