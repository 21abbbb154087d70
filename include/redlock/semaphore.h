/* semaphore.h - a counting semaphore: at most N holders at once.
 *
 * A semaphore of N permits has N slots. Each slot is an ordinary lock: slot i of NAME is the lock
 * on the resource "NAME#i", and the first one is "NAME#0". A client that holds one of these locks
 * has a permit, so there are never more holders than slots. libredlock(3) says what a lease is,
 * when callbacks come, and how a program learns of the end of a lease. All of that applies to
 * permits, too.
 *
 *   Permits  All clients of one NAME have to give the same number of permits. Otherwise the
 *            greatest number is the limit, and clients with a smaller number use the first slots
 *            only.
 *   Handle   A handle holds one permit at most. A program that needs several makes several handles.
 *   Thread   Call all functions on the thread of the loop. Any thread may call
 *            redlock_semaphore_held(), redlock_semaphore_validity_ms() and
 *            redlock_semaphore_slot().
 *   Cost     A free permit costs as much as a lock. If all permits are held, each slot has to be
 *            asked: a refusal costs as much as that of N locks, and so does waiting in the queue.
 *            Handles of one client that wait behind another one cost nothing. */
#ifndef REDLOCK_SEMAPHORE_H
#define REDLOCK_SEMAPHORE_H

#include <redlock/redlock.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_semaphore(3): a distributed semaphore, at most N holders at once ---------------- */

/* Most permits of one semaphore. */
#define REDLOCK_PERMITS_MAX 64

struct redlock_semaphore;

/* Called when an operation on @semaphore has ended, or to report on the lease of its permit. The
 * report is that of the slot that decided, but attempts counts those of all slots. */
typedef void (*redlock_semaphore_cb)(struct redlock_semaphore *semaphore, int status,
				     const struct redlock_report *report, void *data);

/* Options of a semaphore. Call redlock_semaphore_options_init(), then change what you need. They
 * mean the same as the options of redlock_lock_new(). */
struct redlock_semaphore_options {
	/* Leave this to redlock_semaphore_options_init(). */
	size_t size;
	/* Length of a lease, in milliseconds. Default 0: that of the client. */
	uint32_t ttl_ms;
	/* on_at_risk comes when less than this is left of the lease. Default 0: a third of it. */
	uint32_t at_risk_ms;
	/* The lease ends after this time, however often it is renewed. Default 0: no limit. */
	uint64_t max_hold_ms;
	/* Renew the lease after each third of its TTL, until it is released. Default false. */
	bool auto_renew;
	/* Get a fencing token with each permit: see redlock_semaphore_fence(). Default false. */
	bool fence;
	/* The end of the lease is near and it was not renewed, or it cannot be renewed any more. */
	redlock_semaphore_cb on_at_risk;
	/* The lease has ended, and the program had not released the permit. The status is
	 * REDLOCK_EEXPIRED, REDLOCK_ELOST or REDLOCK_ECLOSED, as for a lock. */
	redlock_semaphore_cb on_lost;
	/* Passed to on_at_risk, on_lost and on_waiting. */
	void *data;
	/* Says once a second what redlock_semaphore_acquire() waits for, as redlock_acquire() does.
	 * REDLOCK_EHELD: all permits are held, and the report is that of one slot. Default NULL. */
	redlock_semaphore_cb on_waiting;
	/* If redlock_semaphore_new() fails, its status and the reason in words are written here
	 * before it returns. Default NULL. */
	struct redlock_error *error;
	/* How long redlock_semaphore_acquire() goes on while too few nodes can vote: as for a lock.
	 * Default 0: no limit but that of the wait. */
	uint64_t quorum_wait_ms;
};

/** Set all options to their defaults. */
#define redlock_semaphore_options_init(options)                                                    \
	redlock_semaphore_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_semaphore_options_init_sized(struct redlock_semaphore_options *options,
						      size_t size);

/**
 * Make a handle of the semaphore @resource with 1 to REDLOCK_PERMITS_MAX @permits. @resource may
 * have any bytes, 1 byte to 64 KiB less 3 bytes for the number of a slot, and is copied.
 * @resource_len is its length, or REDLOCK_TEXT. This asks no node. @options may be NULL for the
 * defaults. A handle needs the memory of @permits locks, and redlock_client_stats() counts them as
 * such.
 *
 * Returns 0 and sets *@semaphore, or one of these, and options->error says why:
 *
 *   REDLOCK_EINVAL   @resource is NULL, empty or too long, or its keys end as helper keys of other
 *                    locks do. @permits is out of range. The options were not set by
 *                    redlock_semaphore_options_init(), or redlock_lock_new() refuses the TTL.
 *   REDLOCK_ECLOSED  The client is closing.
 *   REDLOCK_ENOMEM   Out of memory.
 */
REDLOCK_API int redlock_semaphore_new(struct redlock_semaphore **semaphore,
				      struct redlock_client *client, const void *resource,
				      size_t resource_len, uint32_t permits,
				      const struct redlock_semaphore_options *options);

/** Free a handle. NULL is fine. If it has a permit, the permit is released in the background, and
 * on_lost does not come. If an operation is pending, its callback still comes, with
 * REDLOCK_ECANCELED, and must not use the handle. */
REDLOCK_API void redlock_semaphore_free(struct redlock_semaphore *semaphore);

/**
 * Acquire a permit, and wait for it for at most @wait_ms. 0 does not wait. REDLOCK_WAIT_FOREVER
 * waits without a limit.
 *
 * The client first tries each slot without waiting. It begins with a random one, then tries two at
 * a time, then four, and so on until a slot is granted: so seven round trips are enough for the
 * largest semaphore. This is always finished, even if it takes longer than @wait_ms.
 *
 * If all permits are held, it waits in the queues of all slots at once, as redlock_acquire() does.
 * The first slot that is granted is the permit. If another one is granted at the same moment, the
 * client releases it: so for one round trip, other clients may be told that all permits are held
 * though one is free.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @semaphore or @cb is NULL.
 *   REDLOCK_EBUSY    The handle has a permit, an operation is under way, or the callback of an
 *                    earlier one has not been called yet.
 *   REDLOCK_ECLOSED  The client is closing.
 *
 * @cb gets the status 0 if the permit is held, for validity_ms of the report, or:
 *
 *   REDLOCK_EHELD      @wait_ms was 0, and all permits are held.
 *   REDLOCK_ETIMEDOUT  The wait is over, and all permits were held.
 *   REDLOCK_ENOQUORUM  Too few nodes could vote on at least one slot. The report says why.
 *   REDLOCK_EEXPIRED   A quorum granted a permit, but too late to be of use.
 *   REDLOCK_ECANCELED  redlock_semaphore_cancel() or redlock_semaphore_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 *   REDLOCK_ENOMEM     Out of memory.
 *   REDLOCK_EENTROPY   The system has no random bytes for an owner token.
 */
REDLOCK_API int redlock_semaphore_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms,
					  redlock_semaphore_cb cb, void *data);

/**
 * Renew the lease of the permit for its full TTL, as redlock_extend() does for a lock. A failure
 * changes nothing: the old lease stays valid until its end.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL    @semaphore or @cb is NULL.
 *   REDLOCK_EEXPIRED  The handle has no permit.
 *   REDLOCK_EBUSY     An operation is under way.
 *   REDLOCK_ECLOSED   The client is closing.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb gets the status 0, or REDLOCK_ENOQUORUM, REDLOCK_ELOST, REDLOCK_EEXPIRED, REDLOCK_ECANCELED
 * or REDLOCK_ECLOSED, as redlock_extend() explains.
 */
REDLOCK_API int redlock_semaphore_extend(struct redlock_semaphore *semaphore,
					 redlock_semaphore_cb cb, void *data);

/**
 * Release the permit, as redlock_release() does for a lock. redlock_semaphore_held() is false from
 * now on, and the nodes notify the next client in the queue of this slot. @cb may be NULL.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL    @semaphore is NULL.
 *   REDLOCK_EEXPIRED  The handle has no permit. If there was one, its lease ended before this call,
 *                     and it needs no release.
 *   REDLOCK_EBUSY     A permit is being acquired or released. To stop acquiring it, call
 *                     redlock_semaphore_cancel().
 *   REDLOCK_ECLOSED   The client is closing, and releases the permit itself.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb gets the status 0, or REDLOCK_ELOST, REDLOCK_ENOQUORUM, REDLOCK_ECANCELED or REDLOCK_ECLOSED,
 * as redlock_release() explains.
 */
REDLOCK_API int redlock_semaphore_release(struct redlock_semaphore *semaphore,
					  redlock_semaphore_cb cb, void *data);

/**
 * Cancel a pending redlock_semaphore_acquire() or redlock_semaphore_extend(). Its callback gets
 * REDLOCK_ECANCELED. A cancelled acquire is released on every node that may have granted it, even
 * if a permit was granted and the callback has not been called yet.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL  Neither of them is pending.
 */
REDLOCK_API int redlock_semaphore_cancel(struct redlock_semaphore *semaphore);

/** Whether the lease of a permit is valid at this moment. Any thread may ask. This reads the clock
 * and asks no node. False for NULL. */
REDLOCK_API bool redlock_semaphore_held(const struct redlock_semaphore *semaphore);

/** How long the lease is still valid, in milliseconds. 0 if the handle has no permit. Any thread
 * may ask. */
REDLOCK_API uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore);

/** Number of the slot whose permit the handle has: 0 to permits - 1. No other holder has the same
 * one. -1 if the handle has no permit. Any thread may ask. */
REDLOCK_API int redlock_semaphore_slot(const struct redlock_semaphore *semaphore);

/** Owner token of the permit's lease, or NULL if the handle has no permit. It is that of the lock
 * on the slot: see redlock_lock_token(). */
REDLOCK_API const char *redlock_semaphore_token(const struct redlock_semaphore *semaphore,
						size_t *len);

/** Fencing token of the permit's lease. It is greater than that of every earlier holder of the same
 * slot, and says nothing about other slots. So a resource that is to refuse a client whose lease is
 * over needs slot and token, and remembers the greatest token of each slot. 0 if the handle has no
 * permit, or without the option fence. */
REDLOCK_API uint64_t redlock_semaphore_fence(const struct redlock_semaphore *semaphore);

/** Name of the semaphore, and the data of its options: as for a lock, see redlock_lock_new(). */
REDLOCK_API const char *redlock_semaphore_resource(const struct redlock_semaphore *semaphore,
						   size_t *len);
REDLOCK_API void *redlock_semaphore_data(const struct redlock_semaphore *semaphore);
REDLOCK_API void redlock_semaphore_set_data(struct redlock_semaphore *semaphore, void *data);

#ifdef __cplusplus
}
#endif
#endif
