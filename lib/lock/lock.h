/* lock.h - creates a lock in two steps, of which any thread may take the first. */
#ifndef RLK_LOCK_LOCK_H
#define RLK_LOCK_LOCK_H

#include <redlock/redlock.h>

#include "../core/lock.h"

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

/* The owner token, for a binding that keeps a copy; NULL if @core is NULL or has no lease. The next
 * waiter may still inherit this token. So if the binding shows its copy to the program, it must
 * disclose the token before it releases the lock, and it must not show the copy afterwards. */
static inline const char *rlk_undisclosed_token(const struct rlk_lock *core, size_t *len)
{
	if (core == NULL || atomic_load(&core->valid_until_us) == 0) {
		return NULL;
	}
	if (len != NULL) {
		*len = core->attempt->token_len;
	}
	return core->attempt->token;
}

#endif
