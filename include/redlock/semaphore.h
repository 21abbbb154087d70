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
 * the members that you need. Their meanings and defaults are those in redlock_lock_options(3). */
struct redlock_semaphore_options {
	/* Set by redlock_semaphore_options_init(). Do not change it. */
	size_t size;
	/* The TTL of a lease. */
	uint32_t ttl_ms;
	/* How long before expiry on_at_risk is called. */
	uint32_t at_risk_ms;
	/* The maximum time for which a permit can be held. */
	uint64_t max_hold_ms;
	/* Renews the lease automatically. */
	bool auto_renew;
	/* Obtains a fencing token; see redlock_semaphore_fence(). */
	bool fence;
	/* Called when the lease is about to expire. */
	redlock_semaphore_cb on_at_risk;
	/* Called when the lease has expired or been lost. */
	redlock_semaphore_cb on_lost;
	/* Passed to on_at_risk, on_lost and on_waiting. */
	void *data;
	/* Reports why an acquire waits. REDLOCK_EHELD means that all permits are held, and the
	 * report then describes one of the slots. */
	redlock_semaphore_cb on_waiting;
	/* Receives the error of redlock_semaphore_new(). */
	struct redlock_error *error;
	/* How long an acquire waits while too few nodes can vote. */
	uint64_t quorum_wait_ms;
};

/** Initializes @options with the default values. */
#define redlock_semaphore_options_init(options)                                                    \
	redlock_semaphore_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_semaphore_options_init_sized(struct redlock_semaphore_options *options,
						      size_t size);

/**
 * Creates a handle for the semaphore @resource, as redlock_lock_new() creates a lock. It also
 * returns REDLOCK_EINVAL if the name is longer than 64 KiB minus 3 bytes for the slot number, or if
 * @permits is not between 1 and REDLOCK_PERMITS_MAX.
 *
 * A new handle uses less memory than three locks, and redlock_client_stats() counts it as one. It
 * gains a lock for each slot that it asks for, and keeps those until it is freed.
 */
REDLOCK_API int redlock_semaphore_new(struct redlock_semaphore **semaphore,
				      struct redlock_client *client, const void *resource,
				      size_t resource_len, uint32_t permits,
				      const struct redlock_semaphore_options *options);

/** Frees a handle and releases its permit, as redlock_lock_free() does for a lock. */
REDLOCK_API void redlock_semaphore_free(struct redlock_semaphore *semaphore);

/**
 * Acquires a permit, with the arguments and errors of redlock_acquire(). REDLOCK_EHELD and
 * REDLOCK_ETIMEDOUT mean that all permits are held, and REDLOCK_ENOQUORUM that too few nodes could
 * vote on at least one slot.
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
 */
REDLOCK_API int redlock_semaphore_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms,
					  redlock_semaphore_cb cb, void *data);

/** Renews the permit, as redlock_extend() does for a lock. */
REDLOCK_API int redlock_semaphore_extend(struct redlock_semaphore *semaphore,
					 redlock_semaphore_cb cb, void *data);

/** Releases the permit, as redlock_release() does for a lock. */
REDLOCK_API int redlock_semaphore_release(struct redlock_semaphore *semaphore,
					  redlock_semaphore_cb cb, void *data);

/** Cancels an acquire or a renewal, as redlock_cancel() does for a lock. */
REDLOCK_API int redlock_semaphore_cancel(struct redlock_semaphore *semaphore);

/** Returns true if a permit is held, as redlock_lock_held() does for a lock. */
REDLOCK_API bool redlock_semaphore_held(const struct redlock_semaphore *semaphore);

/** Returns the permit's validity, as redlock_lock_validity_ms() does for a lock. */
REDLOCK_API uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore);

/**
 * Returns the number of the slot that the handle holds, or -1 if it holds no permit. Slots are
 * numbered from 0 to permits - 1, and no two concurrent holders have the same number. Any thread
 * may call this function.
 */
REDLOCK_API int redlock_semaphore_slot(const struct redlock_semaphore *semaphore);

/** Returns the owner token of the permit's slot, as redlock_lock_token() does for a lock. */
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
