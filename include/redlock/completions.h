/* completions.h - start operations on mutexes without blocking, and collect the results later.
 *
 * This API is for event loops other than libuv's, such as epoll, asyncio and gevent. The program
 * starts any number of operations, watches the file descriptor of a completion queue, and collects
 * the results when it becomes readable:
 *
 *	redlock_completions_new(&completions);
 *	redlock_mutex_start(mutex, REDLOCK_LOCK, 5000, completions, request);
 *	...                           (wait until redlock_completions_fd(completions) is readable)
 *	while (redlock_completions_take(completions, &result))
 *		resume(result.data, &result.error);
 *
 *   Clients  Any number of clients of redlock_blocking(3) can share a completion queue, and each
 *            operation on a mutex can use a different queue.
 *   Threads  Any thread may call any function at any time, even from a callback. None of these
 *            functions waits for the client's thread or calls back into the program.
 *   Fork     In a forked child, there are no results to collect and functions return
 *            REDLOCK_EFORKED, so the child must create its own completion queue.
 */
#ifndef REDLOCK_COMPLETIONS_H
#define REDLOCK_COMPLETIONS_H

#include <redlock/blocking.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_completions(3): wait for any number of locks without a thread for each ---------- */

struct redlock_completions;

/* The operations that redlock_mutex_start() can start. The values never change. */
enum redlock_operation {
	REDLOCK_LOCK = 0,   /* Acquires the lock, like redlock_mutex_lock(). */
	REDLOCK_EXTEND = 1, /* Renews the lease, like redlock_mutex_extend(). */
	REDLOCK_UNLOCK = 2, /* Releases the lock, like redlock_mutex_unlock(). */
	/* Completes with status 0 when on_at_risk would be called, or immediately if the lease is
	 * already at risk and no operation has reported that yet. Otherwise it completes like
	 * REDLOCK_UNTIL_LOST. The message says why the lease is at risk. */
	REDLOCK_UNTIL_AT_RISK = 3,
	/* Completes when the lease is no longer held. The status is the one that on_lost would
	 * receive (REDLOCK_EEXPIRED, REDLOCK_ELOST or REDLOCK_ECLOSED), or REDLOCK_ECANCELED if the
	 * program released the lock or called redlock_mutex_leave(). If there is no lease to watch,
	 * it completes immediately with REDLOCK_EEXPIRED or REDLOCK_ELOST. */
	REDLOCK_UNTIL_LOST = 4,
	REDLOCK_KEEP = 5 /* Gives up the lock but not its keys, like redlock_mutex_keep(). */
};

/* The result of a completed operation. */
struct redlock_completion {
	void *data;		      /* The pointer that the operation was started with. */
	struct redlock_error error;   /* The status and its message. */
	struct redlock_holder holder; /* The result of a successful redlock_peek_start(). */
	/* Warnings for the program's log, separated by "\n", or NULL if there are none. They are
	 * those of enum redlock_warning_kind, except for the two that redlock_blocking_open()
	 * stores in its error and the one about max_hold_ms. A client delivers each warning once,
	 * with its next result at the latest, so a warning may be unrelated to this operation. The
	 * string is valid until the next redlock_completions_take() or redlock_completions_free()
	 * on the same queue. However, as long as the thread that took it is running, other threads
	 * can take results without invalidating it. */
	const char *warnings;
};

/**
 * Creates a completion queue. It uses one file descriptor, or two on systems without eventfd().
 *
 * Returns 0 and sets *@completions on success, REDLOCK_EINVAL if @completions is NULL, or
 * REDLOCK_ENOMEM if the process is out of memory or file descriptors.
 */
REDLOCK_API int redlock_completions_new(struct redlock_completions **completions);

/**
 * Returns a file descriptor that is readable as long as the queue contains a result. The program
 * must not read from it or close it. The function returns -1 if @completions is NULL.
 */
REDLOCK_API int redlock_completions_fd(const struct redlock_completions *completions);

/**
 * Moves the oldest result from the queue to @completion, and returns true. If the queue is empty,
 * it returns false and leaves @completion unchanged.
 */
#define redlock_completions_take(completions, completion)                                          \
	redlock_completions_take_sized((completions), (completion), sizeof *(completion))
REDLOCK_API bool redlock_completions_take_sized(struct redlock_completions *completions,
						struct redlock_completion *completion, size_t size);

/**
 * Frees a completion queue. Operations that are in progress continue, but their results are
 * discarded. If @completions is NULL, the function does nothing.
 */
REDLOCK_API void redlock_completions_free(struct redlock_completions *completions);

/**
 * Starts an operation on @mutex, and returns without waiting for it. The result is delivered to
 * @completions together with @data. @wait_ms applies only to REDLOCK_LOCK.
 *
 * If @completions is NULL, the result is discarded. After such a REDLOCK_UNLOCK, the next operation
 * on the mutex starts when the release has finished, after at most one node timeout, and its
 * @wait_ms counts from that moment.
 *
 * redlock_mutex_cancel() cancels REDLOCK_LOCK and REDLOCK_EXTEND, and redlock_mutex_free() cancels
 * every operation. A canceled operation completes with REDLOCK_ECANCELED.
 *
 * With the token option, REDLOCK_EXTEND can take over the lease of another process. This program
 * owns the lease only after it has collected the successful result. If it cancels the operation,
 * frees or detaches the mutex, or closes the client before then, the keys remain on the nodes, and
 * the result changes to REDLOCK_ECANCELED or REDLOCK_ECLOSED.
 *
 * Returns 0 if the operation was started. Its result will have one of the statuses of the
 * corresponding function in redlock_blocking(3). Otherwise no result is delivered, and the function
 * returns REDLOCK_ECLOSED, REDLOCK_EFORKED or REDLOCK_ENOMEM. It returns REDLOCK_EINVAL if @mutex
 * is NULL or has the per_thread option, or if @operation is invalid.
 */
REDLOCK_API int redlock_mutex_start(struct redlock_mutex *mutex, enum redlock_operation operation,
				    uint64_t wait_ms, struct redlock_completions *completions,
				    void *data);

/**
 * Start redlock_blocking_drain(), redlock_blocking_set_nodes() or redlock_blocking_peek() without
 * waiting for it. @urls and @resource are copied. The return values are those of
 * redlock_mutex_start().
 */
REDLOCK_API int redlock_drain_start(struct redlock_blocking *client, uint64_t wait_ms,
				    struct redlock_completions *completions, void *data);
REDLOCK_API int redlock_set_nodes_start(struct redlock_blocking *client, const char *const *urls,
					size_t url_count, uint64_t wait_ms,
					struct redlock_completions *completions, void *data);
REDLOCK_API int redlock_peek_start(struct redlock_blocking *client, const void *resource,
				   size_t resource_len, struct redlock_completions *completions,
				   void *data);

#ifdef __cplusplus
}
#endif
#endif
