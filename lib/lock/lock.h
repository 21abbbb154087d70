/* lock.h - the functions of handle.c for a plain lock. The caller has checked for NULL. */
#ifndef RLK_LOCK_LOCK_H
#define RLK_LOCK_LOCK_H

#include <redlock/redlock.h>

int rlk_plain_create(struct redlock_lock **lock, struct redlock_client *client,
		     const struct redlock_resource *resources, size_t count,
		     const struct redlock_lock_options *options);
void rlk_plain_discard(struct redlock_lock *lock);
void rlk_plain_register(struct redlock_lock *lock);
void rlk_plain_free(struct redlock_lock *lock);

int rlk_plain_acquire(struct redlock_lock *lock, uint64_t wait_ms, redlock_lock_cb cb, void *data);
/* Like rlk_plain_acquire(), but the lock only waits, without asking the nodes. See
 * rlk_lock_park(). */
int rlk_plain_park(struct redlock_lock *lock, uint64_t deadline_us, redlock_lock_cb cb, void *data);
int rlk_plain_extend(struct redlock_lock *lock, redlock_lock_cb cb, void *data);
int rlk_plain_release(struct redlock_lock *lock, redlock_lock_cb cb, void *data);
int rlk_plain_remember(struct redlock_lock *lock, uint32_t duration_ms, redlock_lock_cb cb,
		       void *data);
int rlk_plain_cancel(struct redlock_lock *lock);
int rlk_plain_keep(struct redlock_lock *lock, redlock_lock_cb cb, void *data);
int rlk_plain_leave(struct redlock_lock *lock);
/* While the client is closing: release the keys that the lock has kept for its scope. */
void rlk_plain_end_scope(struct redlock_lock *lock);
/* Issue a warning about the lease. This also takes the handle of a permit. */
void rlk_plain_warn(struct redlock_lock *lock, enum redlock_warning_kind kind);
/* Returns the error with which rlk_lock_time_out() fails the acquire, or 0 to cancel it instead. */
int rlk_plain_timeout_status(struct redlock_lock *lock);

#endif
