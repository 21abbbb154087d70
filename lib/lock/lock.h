/* lock.h - creates a lock in two steps, of which any thread may take the first. */
#ifndef RLK_LOCK_LOCK_H
#define RLK_LOCK_LOCK_H

#include <redlock/redlock.h>

/* redlock_lock_new_all() but for its last step, rlk_lock_register(). This changes nothing of the
 * client. So any thread may do it, if the client cannot be closed meanwhile and has no allocator of
 * the program. */
int rlk_lock_create(struct redlock_lock **out, struct redlock_client *client,
		    const struct redlock_resource *resources, size_t count,
		    const struct redlock_lock_options *options);
/* Free what rlk_lock_create() has made, in place of rlk_lock_register(). Any thread may do it, as
 * there. */
void rlk_lock_discard(struct redlock_lock *lock);
/* What rlk_lock_create() has made becomes a lock of its client. */
void rlk_lock_register(struct redlock_lock *lock);

#endif
