/* semaphore.h - a counting semaphore, which allows up to N holders at a time.
 *
 * In new code, use redlock_lock_new() with the permits option instead of these functions. Such a
 * lock is the same as a semaphore handle, and works with the ordinary lock functions. The following
 * description applies to both.
 *
 * A semaphore with N permits consists of N slots, each of which is an ordinary lock. Slot i of the
 * semaphore NAME is the lock on the resource "NAME#i", starting with "NAME#0". Holding a permit
 * means holding one of these locks, so there can never be more holders than slots. libredlock(3)
 * explains what a lease is and when callbacks are called, and redlock_lock_held(3) how a program
 * learns that it has lost a lease. All of that also applies to permits.
 *
 *   Permits  All clients of a semaphore must specify the same number of permits. If they do not,
 *            the largest number becomes the limit, and clients with a smaller number use only the
 *            first slots.
 *   Handles  A handle holds at most one permit. To hold several permits, create several handles.
 *   Threads  Call all functions on the thread that runs the loop. The exceptions are
 *            redlock_semaphore_held(), redlock_semaphore_validity_ms() and
 *            redlock_semaphore_slot(), which any thread may call.
 *   Cost     Acquiring a free permit costs as much as acquiring a lock. When all permits are held,
 *            the client has to try every slot, so a failed attempt costs as much as it would for N
 *            locks. Waiting costs as much as for one lock for each queue that the handle joins.
 *   Crowds   The handles of one client queue within the client, and share their tries. For each
 *            slot, only one of them tries and one waits at a time, so thousands can wait at no
 *            further cost to the nodes. Handles that differ in the number of permits or in the
 *            fence option queue separately, as may those with different lease times.
 *   Order    Permits are granted roughly in the order in which clients began to wait. A later
 *            waiter may overtake an earlier one, but no waiter in the queues starves.
 */
#ifndef REDLOCK_SEMAPHORE_H
#define REDLOCK_SEMAPHORE_H

#include <redlock/redlock.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_semaphore(3): a distributed semaphore, at most N holders at once ---------------- */

struct redlock_semaphore;

/* Called when an operation on @semaphore completes, or to report an event that concerns its permit.
 * The report describes the slot that decided the outcome, except that its attempts member counts
 * the handle's attempts on all slots. That is 0 if other handles of the client have asked for it.
 */
typedef void (*redlock_semaphore_cb)(struct redlock_semaphore *semaphore, int status,
				     const struct redlock_report *report, void *data);

/* Options for a semaphore. Initialize the struct with redlock_semaphore_options_init(), then set
 * the members that you need. They have the same meaning as in redlock_lock_options(3). */
struct redlock_semaphore_options {
	/* Set by redlock_semaphore_options_init(). Do not change it. */
	size_t size;
	/* TTL of a lease, in milliseconds. The default, 0, uses the client's TTL. */
	uint32_t ttl_ms;
	/* on_at_risk is called when less than this many milliseconds of the lease remain. The
	 * default, 0, means a third of the TTL, or of max_hold_ms if that is shorter. */
	uint32_t at_risk_ms;
	/* Maximum time for which a permit can be held, in milliseconds, however often it is
	 * renewed. The default, 0, means no limit. */
	uint64_t max_hold_ms;
	/* If true, the lease is renewed after each third of its TTL until the permit is released.
	 * The default is false. */
	bool auto_renew;
	/* If true, each permit comes with a fencing token; see redlock_semaphore_fence(). The
	 * default is false. */
	bool fence;
	/* Called when the lease is about to expire and has not been renewed, or when it can no
	 * longer be renewed. */
	redlock_semaphore_cb on_at_risk;
	/* Called when the lease ends before the program has released the permit. As for a lock, the
	 * status is REDLOCK_EEXPIRED, REDLOCK_ELOST or REDLOCK_ECLOSED. */
	redlock_semaphore_cb on_lost;
	/* Passed to on_at_risk, on_lost and on_waiting. */
	void *data;
	/* Called once a second while redlock_semaphore_acquire() waits, to report why; see
	 * redlock_acquire(). The status REDLOCK_EHELD means that all permits are held, and the
	 * report then describes one of the slots. The default is NULL. */
	redlock_semaphore_cb on_waiting;
	/* If this is not NULL and redlock_semaphore_new() fails, it stores the status and a message
	 * here before it returns. The default is NULL. */
	struct redlock_error *error;
	/* How long redlock_semaphore_acquire() keeps trying while too few nodes can vote, in
	 * milliseconds, as for a lock. The default, 0, means until the wait times out. */
	uint64_t quorum_wait_ms;
};

/** Initializes @options with the default values. */
#define redlock_semaphore_options_init(options)                                                    \
	redlock_semaphore_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_semaphore_options_init_sized(struct redlock_semaphore_options *options,
						      size_t size);

/**
 * Creates a handle for the semaphore @resource, without contacting the nodes.
 *
 * @resource may contain arbitrary bytes, and is copied. @resource_len is its length, or
 * REDLOCK_TEXT for a NUL-terminated string. The length must be at least 1 byte, and at most 64 KiB
 * minus 3 bytes for the slot number. @permits must be between 1 and REDLOCK_PERMITS_MAX. If
 * @options is NULL, the defaults are used.
 *
 * A new handle uses less memory than three locks, and redlock_client_stats() counts it as one. It
 * gains a lock for each slot that it asks for, and keeps those until it is freed.
 *
 * Returns 0 and sets *@semaphore on success. Otherwise it returns one of these errors, and stores a
 * message in @options->error if that is set:
 *
 *   REDLOCK_EINVAL   @resource is NULL, empty or too long, or its keys end in a suffix that is
 *                    reserved for the helper keys of other locks; @permits is out of range;
 *                    @options was not initialized with redlock_semaphore_options_init(); or
 *                    redlock_lock_new() would reject ttl_ms or max_hold_ms.
 *   REDLOCK_ECLOSED  The client is closing.
 *   REDLOCK_ENOMEM   Out of memory.
 */
REDLOCK_API int redlock_semaphore_new(struct redlock_semaphore **semaphore,
				      struct redlock_client *client, const void *resource,
				      size_t resource_len, uint32_t permits,
				      const struct redlock_semaphore_options *options);

/**
 * Frees a handle and, if it holds a permit, releases the permit in the background. on_lost is not
 * called. If an operation is pending, its callback is still called, with REDLOCK_ECANCELED, and
 * must not use the handle. If @semaphore is NULL, the function does nothing.
 */
REDLOCK_API void redlock_semaphore_free(struct redlock_semaphore *semaphore);

/**
 * Acquires a permit, waiting up to @wait_ms for one. Pass 0 not to wait, or REDLOCK_WAIT_FOREVER to
 * wait indefinitely.
 *
 * The client first tries the slots without waiting. It starts with a random slot, then tries two at
 * a time, then four, and so on until one is granted, so even the largest semaphore takes at most
 * seven steps. This first pass always runs to completion, even if it takes longer than @wait_ms.
 *
 * If all permits are held, the client waits in the queues of two slots, in the same way as
 * redlock_acquire(), and joins more queues over time. If no other waiter is ahead of it, it is in
 * all queues after at most 24 round trips and 30 ms. When @wait_ms has passed, the slots whose
 * queues it has not joined are tried once more.
 *
 * Other handles of the same client divide this work. The acquire may wait for their tries, and does
 * not repeat one that was sent after it began. If they already wait for every slot, it queues
 * behind them without contacting the nodes.
 *
 * The first slot to be granted becomes the permit. If a second slot is granted at the same moment,
 * the client releases it again. For one round trip, other clients may therefore find all permits
 * held although one is free.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of these errors:
 *
 *   REDLOCK_EINVAL   @semaphore or @cb is NULL.
 *   REDLOCK_EBUSY    The handle already holds a permit, an operation is in progress, or the
 *                    callback of an earlier operation has not been called yet.
 *   REDLOCK_ECLOSED  The client is closing or draining.
 *
 * @cb receives status 0 if a permit was acquired, in which case validity_ms in the report says how
 * long it is valid. Otherwise it receives one of these errors:
 *
 *   REDLOCK_EHELD      All permits are held, and @wait_ms was 0.
 *   REDLOCK_ETIMEDOUT  The wait timed out while all permits were held.
 *   REDLOCK_ENOQUORUM  Too few nodes could vote on at least one slot. The report gives the reason.
 *   REDLOCK_EEXPIRED   A quorum granted a permit, but too little validity was left.
 *   REDLOCK_EMISMATCH  Other clients have conflicting settings, and this client uses
 *                      REDLOCK_MISMATCH_REFUSE.
 *   REDLOCK_ECANCELED  redlock_semaphore_cancel() or redlock_semaphore_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() or redlock_client_drain() was called.
 *   REDLOCK_ENOMEM     Out of memory.
 *   REDLOCK_EENTROPY   The system could not provide random bytes for an owner token.
 */
REDLOCK_API int redlock_semaphore_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms,
					  redlock_semaphore_cb cb, void *data);

/**
 * Renews the lease of the permit for its full TTL, as redlock_extend() does for a lock. If too few
 * nodes reply, the existing lease remains valid until it expires.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of these errors:
 *
 *   REDLOCK_EINVAL    @semaphore or @cb is NULL.
 *   REDLOCK_EEXPIRED  The handle holds no permit.
 *   REDLOCK_EBUSY     An operation is in progress.
 *   REDLOCK_ECLOSED   The client is closing.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb receives status 0 on success, or REDLOCK_ENOQUORUM, REDLOCK_ELOST, REDLOCK_EEXPIRED,
 * REDLOCK_ECANCELED or REDLOCK_ECLOSED. These errors are described under redlock_extend().
 */
REDLOCK_API int redlock_semaphore_extend(struct redlock_semaphore *semaphore,
					 redlock_semaphore_cb cb, void *data);

/**
 * Releases the permit, as redlock_release() does for a lock. redlock_semaphore_held() returns false
 * from the moment of the call, and the nodes notify the next client in the queue for this slot. @cb
 * may be NULL.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of these errors:
 *
 *   REDLOCK_EINVAL    @semaphore is NULL.
 *   REDLOCK_EEXPIRED  The handle holds no permit. If it held one, the lease has already ended.
 *                     After REDLOCK_ELOST, the call still deletes the keys that remain.
 *   REDLOCK_EBUSY     A permit is being acquired or released. To abandon an acquire, call
 *                     redlock_semaphore_cancel().
 *   REDLOCK_ECLOSED   The client is closing, and will release the permit itself.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb receives status 0 on success, or REDLOCK_ELOST, REDLOCK_ENOQUORUM, REDLOCK_ECANCELED or
 * REDLOCK_ECLOSED. These errors are described under redlock_release().
 */
REDLOCK_API int redlock_semaphore_release(struct redlock_semaphore *semaphore,
					  redlock_semaphore_cb cb, void *data);

/**
 * Cancels a pending redlock_semaphore_acquire() or redlock_semaphore_extend(). The callback of the
 * canceled operation receives REDLOCK_ECANCELED. When an acquire is canceled, the client releases
 * the permit on every node that may have granted it. This applies even if the acquire has already
 * succeeded, as long as its callback has not been called.
 *
 * Returns 0 on success, or this error:
 *
 *   REDLOCK_EINVAL  Neither operation is pending.
 */
REDLOCK_API int redlock_semaphore_cancel(struct redlock_semaphore *semaphore);

/**
 * Returns true if the handle holds a permit whose lease is still valid. The function only reads the
 * clock, and does not contact the nodes. It returns false if @semaphore is NULL. Any thread may
 * call it.
 */
REDLOCK_API bool redlock_semaphore_held(const struct redlock_semaphore *semaphore);

/**
 * Returns the remaining validity of the lease in milliseconds, or 0 if the handle holds no permit.
 * Any thread may call this function.
 */
REDLOCK_API uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore);

/**
 * Returns the number of the slot that the handle holds, or -1 if it holds no permit. Slots are
 * numbered from 0 to permits - 1, and no two concurrent holders have the same number. Any thread
 * may call this function.
 */
REDLOCK_API int redlock_semaphore_slot(const struct redlock_semaphore *semaphore);

/**
 * Returns the owner token of the permit, or NULL if the handle holds no permit. This is the token
 * of the slot's lock; see redlock_lock_token().
 */
REDLOCK_API const char *redlock_semaphore_token(const struct redlock_semaphore *semaphore,
						size_t *len);

/**
 * Returns the fencing token of the permit, or 0 if the handle holds no permit or the fence option
 * is not set. The token is greater than that of every earlier holder of the same slot, but tokens
 * of different slots cannot be compared. To reject clients whose lease has expired, the protected
 * resource therefore needs both the slot number and the token, and must remember the greatest token
 * for each slot.
 */
REDLOCK_API uint64_t redlock_semaphore_fence(const struct redlock_semaphore *semaphore);

/**
 * Returns the name of a semaphore, or gets or sets the data pointer that its callbacks receive.
 * These functions work like redlock_lock_resource(), redlock_lock_data() and
 * redlock_lock_set_data().
 */
REDLOCK_API const char *redlock_semaphore_resource(const struct redlock_semaphore *semaphore,
						   size_t *len);
REDLOCK_API void *redlock_semaphore_data(const struct redlock_semaphore *semaphore);
REDLOCK_API void redlock_semaphore_set_data(struct redlock_semaphore *semaphore, void *data);

#ifdef __cplusplus
}
#endif
#endif
