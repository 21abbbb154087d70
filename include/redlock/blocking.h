/* blocking.h - the same lock for programs without an event loop: call, and wait.
 *
 * A client here has a thread of its own, which talks to the nodes and renews leases. A mutex is a
 * lock of this client. libredlock(3) says what a lease is, and how a program learns of its end.
 * Options are those of redlock_client_new() and redlock_lock_new(). An argument @error may be NULL;
 * otherwise it gets the reason of a failure in words, for each node.
 *
 *   Thread    Any thread may call every function at any time, with two exceptions. Nothing may use
 *             a client after redlock_blocking_close() has returned 0, except through its mutexes:
 *             these are not held any more, and return REDLOCK_ECLOSED until they are freed. And
 *             nothing may use a mutex after redlock_mutex_free().
 *   Mutex     Only one thread at a time can hold a mutex or wait with it. Threads that want the
 *             same resource make a mutex each, and get their turn in the order in which they ask.
 *             With the option per_thread they can share one: it acts in each thread as if the
 *             thread had made it for itself. So the thread that locked it has to unlock it, before
 *             it ends. Otherwise the lease is not renewed any more, and on_lost comes with
 *             REDLOCK_EABANDONED when it is over.
 *   Callback  on_quorum, on_at_risk, on_lost and on_waiting run on the thread of the client. They
 *             must not block. They may call redlock_mutex_held(), redlock_mutex_validity_ms(),
 *             redlock_mutex_fence(), redlock_mutex_cancel(), redlock_mutex_free() and
 *             redlock_mutex_detach(). A function that would have to wait returns REDLOCK_EBUSY
 *             there. With per_thread, a callback asks redlock_lock_held() of the lock that it is
 *             given, since the client's thread holds nothing. redlock_lock_mutex() tells the mutex
 *             of that lock.
 *   Fork      In a forked child no mutex is held, and functions return REDLOCK_EFORKED. Open a new
 *             client there. The parent's client goes on.
 *   Signals   The thread of the client receives no signals. Neither a signal nor pthread_cancel()
 *             ends a wait: redlock_mutex_cancel() does.
 *   TLS       OpenSSL frees its tables in exit(), which would crash the thread of an open client.
 *             The library turns that off, but cannot if the program has used OpenSSL first. Such a
 *             program should close its clients before it exits.
 *
 * This program waits up to five seconds for the lock "jobs:43". The nodes are its arguments:
 *
 *	#include <redlock/blocking.h>
 *	#include <stdio.h>
 *
 *	int main(int argc, char **argv)
 *	{
 *		struct redlock_blocking *client;
 *		struct redlock_mutex *mutex;
 *		struct redlock_error error;
 *		int status;
 *
 *		if (redlock_blocking_open(&client, (const char *const *)argv + 1,
 *		                          (size_t)argc - 1, NULL, &error) ||
 *		    redlock_mutex_new(&mutex, client, "jobs:43", REDLOCK_TEXT, NULL))
 *			return 1;
 *		status = redlock_mutex_lock(mutex, 5000, &error);
 *		if (status == 0) {
 *			puts("acquired");
 *			redlock_mutex_unlock(mutex, NULL);
 *		} else {
 *			puts(error.text);
 *		}
 *		redlock_mutex_free(mutex);
 *		redlock_blocking_close(client);
 *		return status == 0 ? 0 : 1;
 *	}
 */
#ifndef REDLOCK_BLOCKING_H
#define REDLOCK_BLOCKING_H

#include <redlock/redlock.h>
#include <redlock/semaphore.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_blocking(3): a distributed lock for threads without an event loop --------------- */

struct redlock_blocking;
struct redlock_mutex;

/**
 * Open a client and start its thread. This does not wait for connections; the first
 * redlock_mutex_lock() does. The arguments are those of redlock_client_new(), and are copied.
 *
 * Returns 0 and sets *@client, or:
 *
 *   REDLOCK_EINVAL, REDLOCK_EUNSUPPORTED, REDLOCK_EENTROPY
 *                   As for redlock_client_new().
 *   REDLOCK_ENOMEM  Out of memory, threads or files. @error says which.
 */
REDLOCK_API int redlock_blocking_open(struct redlock_blocking **client, const char *const *urls,
				      size_t url_count, const struct redlock_options *options,
				      struct redlock_error *error);

/**
 * Close a client, end its thread and all its leases. Calls of other threads return REDLOCK_ECLOSED.
 * Locks that are held are released on the nodes, for one node timeout at most; on_lost comes with
 * REDLOCK_ECLOSED. Free the mutexes before or after. NULL is fine.
 *
 * Returns 0, or:
 *
 *   REDLOCK_ECLOSED  Another thread is closing the client.
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child. The memory of the client is lost there.
 */
REDLOCK_API int redlock_blocking_close(struct redlock_blocking *client);

/**
 * Let the program finish the work for which it holds mutexes, before it closes the client: see
 * redlock_client_drain(). This waits until no mutex is held any more, for @wait_ms at most.
 *
 * Returns 0, or:
 *
 *   REDLOCK_ETIMEDOUT  The wait is over, and a mutex is still held. Nothing new is acquired. Call
 *                      this again to go on waiting.
 *   REDLOCK_EINVAL     @client is NULL.
 *   REDLOCK_ECLOSED    The client is closed.
 *   REDLOCK_EBUSY      Called in a callback.
 *   REDLOCK_EFORKED    Called in a forked child.
 */
REDLOCK_API int redlock_blocking_drain(struct redlock_blocking *client, uint64_t wait_ms);

/**
 * Change the nodes of @client while it runs. Mutexes that are held stay held: see
 * redlock_client_set_nodes(), which also says what @urls can be and in which steps to change all
 * servers. This waits until the client uses the new lists, for @wait_ms at most.
 *
 * Returns 0, or:
 *
 *   REDLOCK_ETIMEDOUT  The wait is over. @error has the reason of each new node that cannot vote
 *                      yet. The client goes on with its present nodes, and changes in the
 *                      background as soon as it can. To cancel the change, call this with the
 *                      present nodes.
 *   REDLOCK_ECANCELED  Another call of this function has replaced this one.
 *   REDLOCK_EINVAL, REDLOCK_EUNSUPPORTED
 *                      Refused, as by redlock_client_set_nodes(). Nothing has changed.
 *   REDLOCK_ECLOSED    The client is closed.
 *   REDLOCK_EBUSY      Called in a callback.
 *   REDLOCK_EFORKED    Called in a forked child.
 *   REDLOCK_ENOMEM     Out of memory.
 */
REDLOCK_API int redlock_blocking_set_nodes(struct redlock_blocking *client, const char *const *urls,
					   size_t url_count, uint64_t wait_ms,
					   struct redlock_error *error);

/**
 * Close a client that has no mutex, and do not wait for its end: for garbage collectors. A lock has
 * to stay held even if the program no longer refers to the lock or its client, so a detached mutex
 * that is held keeps the client open, too.
 *
 * Returns 0, and the program must not use the client afterwards. Or:
 *
 *   REDLOCK_EBUSY    The client has a mutex, or another thread calls it. Nothing has changed.
 *   REDLOCK_ECLOSED  Another thread is closing the client.
 *   REDLOCK_EFORKED  Called in a forked child. The memory of the client is lost there.
 */
REDLOCK_API int redlock_blocking_close_unused(struct redlock_blocking *client);

/**
 * Get the numbers of redlock_client_stats(), redlock_client_node_stats() and
 * redlock_client_stats_text(). The last function sets *@len to the length of the whole text.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL   An argument is NULL, or there is no such node.
 *   REDLOCK_ECLOSED  The client is closed.
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child.
 */
#define redlock_blocking_stats(client, stats)                                                      \
	redlock_blocking_stats_sized((client), (stats), sizeof *(stats))
REDLOCK_API int redlock_blocking_stats_sized(struct redlock_blocking *client,
					     struct redlock_stats *stats, size_t size);
#define redlock_blocking_node_stats(client, node, stats)                                           \
	redlock_blocking_node_stats_sized((client), (node), (stats), sizeof *(stats))
REDLOCK_API int redlock_blocking_node_stats_sized(struct redlock_blocking *client, size_t node,
						  struct redlock_node_stats *stats, size_t size);
REDLOCK_API int redlock_blocking_stats_text(struct redlock_blocking *client, const char *label,
					    char *text, size_t size, size_t *len);

/**
 * Ask every node how it is and, unless @resource is NULL, which owner holds @resource: see
 * redlock_inspect().
 *
 * Returns 0 and sets *@inspection, which the program frees by free(), or:
 *
 *   REDLOCK_EINVAL   @client or @inspection is NULL, or @resource is longer than 64 KiB.
 *   REDLOCK_ECLOSED  The client is closed.
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child.
 *   REDLOCK_ENOMEM   Out of memory.
 */
REDLOCK_API int redlock_blocking_inspect(struct redlock_blocking *client, const void *resource,
					 size_t resource_len,
					 struct redlock_inspection **inspection);

/**
 * Ask whether any client has the lock on @resource, and for how long: see redlock_peek().
 *
 * Returns 0 and sets *@holder, or:
 *
 *   REDLOCK_EINVAL     @client, @resource or @holder is NULL, or @resource is empty or longer than
 *                      64 KiB.
 *   REDLOCK_ENOQUORUM  Too few nodes answered to tell, or they do not vote yet.
 *   REDLOCK_ECLOSED    The client is closed.
 *   REDLOCK_EBUSY      Called in a callback.
 *   REDLOCK_EFORKED    Called in a forked child.
 *   REDLOCK_ENOMEM     Out of memory.
 */
REDLOCK_API int redlock_blocking_peek(struct redlock_blocking *client, const void *resource,
				      size_t resource_len, struct redlock_holder *holder);

/**
 * Make a mutex for @resource. This does not wait, unless the client has the option allocator.
 * Arguments and errors are those of redlock_lock_new(), and:
 *
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child.
 */
REDLOCK_API int redlock_mutex_new(struct redlock_mutex **mutex, struct redlock_blocking *client,
				  const void *resource, size_t resource_len,
				  const struct redlock_lock_options *options);

/**
 * Make one mutex for several @resources: it is locked for all of them or for none. Arguments and
 * errors are those of redlock_lock_new_all(), and:
 *
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child.
 */
REDLOCK_API int redlock_mutex_new_all(struct redlock_mutex **mutex, struct redlock_blocking *client,
				      const struct redlock_resource *resources, size_t count,
				      const struct redlock_lock_options *options);

/**
 * Make a mutex that is one of @permits permits of the semaphore @resource: at most that many are
 * locked at once, by all clients together. All other functions work as for a lock, except that the
 * permit cannot be left to another process. Callbacks get the semaphore of the mutex. Arguments and
 * errors are those of redlock_semaphore_new(), and:
 *
 *   REDLOCK_EBUSY    Called in a callback.
 *   REDLOCK_EFORKED  Called in a forked child.
 */
REDLOCK_API int redlock_mutex_new_permit(struct redlock_mutex **mutex,
					 struct redlock_blocking *client, const void *resource,
					 size_t resource_len, uint32_t permits,
					 const struct redlock_semaphore_options *options);

/** Free a mutex that no other thread uses. If it is held, it is released in the background. NULL is
 * fine. This does not wait, unless the mutex has callbacks: then none comes afterwards. */
REDLOCK_API void redlock_mutex_free(struct redlock_mutex *mutex);

/**
 * Give up a mutex that no other thread uses, without releasing its lock. This is for garbage
 * collectors: a lock has to stay held even if the program no longer refers to it. The program must
 * not use the mutex afterwards. NULL is fine.
 *
 * If the mutex is held, the client keeps it: it renews the lease if auto_renew is set, and calls
 * on_at_risk and on_lost as before. When the lease has ended, or the client is closed, the client
 * frees the mutex. If it is not held, this is redlock_mutex_free().
 *
 * Returns whether the client keeps the mutex. Then on_lost is its last callback, and comes once; it
 * may have come already. Otherwise no callback follows. Without callbacks, this does not wait, and
 * returns whether the mutex is held at this moment.
 */
REDLOCK_API bool redlock_mutex_detach(struct redlock_mutex *mutex);

/**
 * Acquire the lock, and wait for it for at most @wait_ms. 0 tries once. REDLOCK_WAIT_FOREVER waits
 * without a limit. See redlock_acquire().
 *
 * The lease ends by itself after its TTL, unless auto_renew is set. So call redlock_mutex_held()
 * right before each step that needs the lock.
 *
 * Returns 0 if the lock is held, for redlock_mutex_validity_ms(), or:
 *
 *   REDLOCK_EHELD      @wait_ms was 0, and another owner has the lock.
 *   REDLOCK_ETIMEDOUT  The wait is over, and the last attempt found the lock held.
 *   REDLOCK_ENOQUORUM  Too few nodes can vote. @error says why.
 *   REDLOCK_EEXPIRED   A quorum granted the lock, but too late to be of use.
 *   REDLOCK_EBUSY      The mutex is held or being locked, or this is a callback.
 *   REDLOCK_ECANCELED  redlock_mutex_cancel() was called.
 *   REDLOCK_ECLOSED    redlock_blocking_close() was called.
 *   REDLOCK_EFORKED    Called in a forked child.
 *   REDLOCK_EINVAL     @mutex is NULL.
 *   REDLOCK_ENOMEM     Out of memory.
 *   REDLOCK_EENTROPY   The system has no random bytes for an owner token.
 */
REDLOCK_API int redlock_mutex_lock(struct redlock_mutex *mutex, uint64_t wait_ms,
				   struct redlock_error *error);

/**
 * Renew the lease for its full TTL. If too few nodes answer, the old lease stays valid until its
 * end.
 *
 * Returns 0, or:
 *
 *   REDLOCK_ENOQUORUM  Too few nodes granted it. Try again while the lease is valid.
 *   REDLOCK_EEXPIRED   The lease is over.
 *   REDLOCK_ELOST      Another client may have the lock, as this renewal or an earlier one has
 *                      found: see redlock_extend(). The mutex is not held any more.
 *
 * And as redlock_mutex_lock(): REDLOCK_EINVAL, REDLOCK_EBUSY, REDLOCK_ECANCELED, REDLOCK_ECLOSED,
 * REDLOCK_EFORKED, REDLOCK_ENOMEM.
 */
REDLOCK_API int redlock_mutex_extend(struct redlock_mutex *mutex, struct redlock_error *error);

/**
 * Release the lock, and wait until a quorum of nodes has answered. The lock is not held any more,
 * whatever this returns, except for REDLOCK_EINVAL and REDLOCK_EBUSY.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EEXPIRED   The lease ended before this call.
 *   REDLOCK_ELOST      Another client may have had the lock before this call, as the release or an
 *                      earlier renewal has found: see redlock_release().
 *   REDLOCK_ENOQUORUM  Too few nodes answered. The client goes on releasing the lock in the
 *                      background.
 *
 * And as redlock_mutex_lock(): REDLOCK_EINVAL, REDLOCK_EBUSY, REDLOCK_ECLOSED, REDLOCK_EFORKED,
 * REDLOCK_ENOMEM.
 */
REDLOCK_API int redlock_mutex_unlock(struct redlock_mutex *mutex, struct redlock_error *error);

/**
 * Leave the lease to another process, on purpose: the mutex is not held any more, and nothing
 * releases the lease on the nodes. Pass on redlock_mutex_token() first. The other process makes a
 * mutex with it as the option token, and calls redlock_mutex_extend() to continue the lease before
 * it ends. See redlock_leave().
 *
 * Returns 0, or:
 *
 *   REDLOCK_EEXPIRED      No lease is held.
 *   REDLOCK_ELOST         A renewal has found that another client may have the lock.
 *   REDLOCK_EUNSUPPORTED  The mutex is a reader or a permit.
 *
 * And as redlock_mutex_lock(): REDLOCK_EINVAL, REDLOCK_EBUSY, REDLOCK_ECLOSED, REDLOCK_EFORKED.
 */
REDLOCK_API int redlock_mutex_leave(struct redlock_mutex *mutex);

/**
 * End another thread's redlock_mutex_lock() or redlock_mutex_extend(), which then returns
 * REDLOCK_ECANCELED. This has no effect on a call that has not begun yet. If you cannot know
 * whether it has, call this again, with pauses, until the other thread is back. For operations that
 * no thread waits for, see redlock_mutex_start().
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL   There is nothing to cancel.
 *   REDLOCK_ECLOSED  The client is closed.
 *   REDLOCK_EFORKED  Called in a forked child.
 */
REDLOCK_API int redlock_mutex_cancel(struct redlock_mutex *mutex);

/**
 * Ask why a mutex is still waiting, while another thread or redlock_mutex_start() locks it. @error
 * gets the reason in words, with the answer of each node. This asks no node.
 *
 * Returns what on_waiting of redlock_lock_new() would get, REDLOCK_EHELD, REDLOCK_ENOQUORUM or
 * REDLOCK_EEXPIRED; or:
 *
 *   REDLOCK_EINVAL  @mutex is NULL, has the option per_thread or does not wait, or the nodes have
 *                   had no time to answer yet.
 *
 * And as redlock_mutex_lock(): REDLOCK_EBUSY, REDLOCK_ECLOSED, REDLOCK_EFORKED.
 */
REDLOCK_API int redlock_mutex_why(struct redlock_mutex *mutex, struct redlock_error *error);

/** Whether the lease is valid at this moment. This reads the clock and asks no node. False for
 * NULL. */
REDLOCK_API bool redlock_mutex_held(const struct redlock_mutex *mutex);

/** How long the lease is still valid, in milliseconds. 0 if the mutex is not held. */
REDLOCK_API uint64_t redlock_mutex_validity_ms(const struct redlock_mutex *mutex);

/** Fencing token of the lease. 0 if the mutex is not held, or without the option fence. See
 * redlock_lock_fence(). */
REDLOCK_API uint64_t redlock_mutex_fence(const struct redlock_mutex *mutex);

/** Name of the mutex, and the data of its options: as for a lock, see redlock_lock_new(). Set other
 * data while the mutex is neither held nor waited for, since a callback may read it. */
REDLOCK_API const char *redlock_mutex_resource(const struct redlock_mutex *mutex, size_t *len);
REDLOCK_API void *redlock_mutex_data(const struct redlock_mutex *mutex);
REDLOCK_API void redlock_mutex_set_data(struct redlock_mutex *mutex, void *data);

/** In a callback of a mutex: the mutex that @lock, or the semaphore of a permit, belongs to. With
 * per_thread this is the mutex that the program made. NULL: there is no mutex, or it was freed or
 * detached. */
REDLOCK_API struct redlock_mutex *redlock_lock_mutex(const struct redlock_lock *lock);
REDLOCK_API struct redlock_mutex *
redlock_semaphore_mutex(const struct redlock_semaphore *semaphore);

/** Owner token of the lease, or NULL if the mutex is not held. It is valid until the next operation
 * on the mutex, and only the thread that locked the mutex may ask. See redlock_lock_token(). */
REDLOCK_API const char *redlock_mutex_token(const struct redlock_mutex *mutex, size_t *len);

/** Number of the permit that is held: see redlock_semaphore_slot(). -1 if the mutex is not held, or
 * is no permit. */
REDLOCK_API int redlock_mutex_slot(const struct redlock_mutex *mutex);

#ifdef __cplusplus
}
#endif
#endif
