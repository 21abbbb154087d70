/* lock.h - creates a lock in two steps, of which any thread may take the first. */
#ifndef RLK_LOCK_LOCK_H
#define RLK_LOCK_LOCK_H

#include <redlock/redlock.h>

/* The first step of redlock_lock_new_all(): check the arguments and allocate the lock. It changes
 * nothing in the client, so any thread may call it, provided that the client cannot be closed
 * meanwhile and does not use an allocator of the program. */
int rlk_lock_create(struct redlock_lock **out, struct redlock_client *client,
		    const struct redlock_resource *resources, size_t count,
		    const struct redlock_lock_options *options);
/* Free a lock that was created but never registered. Any thread may call this, on the same
 * conditions as rlk_lock_create(). */
void rlk_lock_discard(struct redlock_lock *lock);
/* The second step, on the thread of the loop: add the lock to its client. */
void rlk_lock_register(struct redlock_lock *lock);

#endif
