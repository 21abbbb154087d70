/* completions.h - begin operations on a mutex now, and collect their results later.
 *
 * This is for programs whose scheduler watches files, and for languages that have one: epoll,
 * asyncio, gevent, an event loop without libuv. Any number of operations can be under way without a
 * thread for each. The program begins them, watches one file, and collects the operations that have
 * finished:
 *
 *	redlock_completions_new(&completions);
 *	redlock_mutex_start(mutex, REDLOCK_LOCK, 5000, completions, request);
 *	...                           (until redlock_completions_fd(completions) is readable)
 *	while (redlock_completions_take(completions, &over))
 *		go_on(over.data, &over.error);
 *
 *   Client   Clients and mutexes are those of blocking.h. Any number of clients may report to the
 *            same completions, and each operation of a mutex may report to different ones.
 *   Thread   Any thread may call every function at any time, callbacks included. None of these
 *            functions waits, and the library calls nothing of the program here.
 *   Fork     In a forked child there are no results to collect, and functions return
 *            REDLOCK_EFORKED. Make new completions there. */
#ifndef REDLOCK_COMPLETIONS_H
#define REDLOCK_COMPLETIONS_H

#include <redlock/blocking.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_completions(3): wait for any number of locks without a thread for each ---------- */

struct redlock_completions;

/* What redlock_mutex_start() begins. The values never change. */
enum redlock_operation {
	REDLOCK_LOCK = 0,   /* As redlock_mutex_lock(). */
	REDLOCK_EXTEND = 1, /* As redlock_mutex_extend(). */
	REDLOCK_UNLOCK = 2, /* As redlock_mutex_unlock(). */
	/* Is over when on_at_risk would come, with the status 0; or as REDLOCK_UNTIL_LOST. If the
	 * risk came earlier and no operation has reported it, this is over at once. */
	REDLOCK_UNTIL_AT_RISK = 3,
	/* Is over when the lease is: with REDLOCK_EEXPIRED, REDLOCK_ELOST or REDLOCK_ECLOSED, as
	 * on_lost would say; or with REDLOCK_ECANCELED, if the lock was released or left. */
	REDLOCK_UNTIL_LOST = 4
};

/* An operation that is over. */
struct redlock_completion {
	void *data;		      /* What the program gave when the operation began. */
	struct redlock_error error;   /* Its status, and the reason in words. */
	struct redlock_holder holder; /* Of redlock_peek_start(), if the status is 0. */
	/* For the program's log: NULL, or lines with "\n" between them. They warn of conflicting
	 * settings of other clients, and of nodes that may evict locks or fail over unnoticed. A
	 * client gives each warning once, no later than with its next result, so it need not be
	 * about this operation. Valid until the next redlock_completions_take() or
	 * redlock_completions_free() of the same completions. */
	const char *warnings;
};

/**
 * Make a place where operations report that they are over. It needs one open file; two on systems
 * without eventfd().
 *
 * Returns 0 and sets *@completions, or:
 *
 *   REDLOCK_EINVAL  @completions is NULL.
 *   REDLOCK_ENOMEM  Out of memory or files.
 */
REDLOCK_API int redlock_completions_new(struct redlock_completions **completions);

/** The file to watch: it is readable as long as there is a result to collect. The program must not
 * read or close it. -1 for NULL. */
REDLOCK_API int redlock_completions_fd(const struct redlock_completions *completions);

/** Collect the result of the operation that finished first. Returns false if there is none, and
 * leaves @completion as it was. */
#define redlock_completions_take(completions, completion)                                          \
	redlock_completions_take_sized((completions), (completion), sizeof *(completion))
REDLOCK_API bool redlock_completions_take_sized(struct redlock_completions *completions,
						struct redlock_completion *completion, size_t size);

/** Free @completions. NULL is fine. Operations that are under way go on, and their end is not
 * reported. */
REDLOCK_API void redlock_completions_free(struct redlock_completions *completions);

/**
 * Begin an operation on @mutex. @wait_ms is for REDLOCK_LOCK. With NULL for @completions
 * the end is not reported, as may suit REDLOCK_UNLOCK: the next operation on the mutex, and its
 * @wait_ms, begin when the release is over, after one node timeout at most.
 *
 * redlock_mutex_cancel() ends REDLOCK_LOCK and REDLOCK_EXTEND, and redlock_mutex_free() ends
 * everything: each operation is then over with REDLOCK_ECANCELED.
 *
 * With the option token, REDLOCK_EXTEND can continue the lease of another process. That lease is
 * this program's only when it has collected the success. Until then, cancelling, freeing or
 * detaching the mutex, or closing its client, leaves the keys on the nodes, and changes the result
 * to REDLOCK_ECANCELED or REDLOCK_ECLOSED.
 *
 * Returns 0 if the operation will report that it is over, with a status of the corresponding
 * function of redlock_blocking(3). Otherwise it never reports:
 *
 *   REDLOCK_EINVAL   @mutex is NULL or has the option per_thread, or there is no such operation.
 *   REDLOCK_ECLOSED  The client is closed.
 *   REDLOCK_EFORKED  Called in a forked child.
 *   REDLOCK_ENOMEM   Out of memory.
 */
REDLOCK_API int redlock_mutex_start(struct redlock_mutex *mutex, enum redlock_operation operation,
				    uint64_t wait_ms, struct redlock_completions *completions,
				    void *data);

/** Begin redlock_blocking_drain(). Returns 0, or an error as redlock_mutex_start(). */
REDLOCK_API int redlock_drain_start(struct redlock_blocking *client, uint64_t wait_ms,
				    struct redlock_completions *completions, void *data);

/** Begin redlock_blocking_set_nodes(). @urls are copied. Returns 0, or an error as
 * redlock_mutex_start(). */
REDLOCK_API int redlock_set_nodes_start(struct redlock_blocking *client, const char *const *urls,
					size_t url_count, uint64_t wait_ms,
					struct redlock_completions *completions, void *data);

/** Begin redlock_peek(). @resource is copied. Returns 0, or an error as redlock_mutex_start(). */
REDLOCK_API int redlock_peek_start(struct redlock_blocking *client, const void *resource,
				   size_t resource_len, struct redlock_completions *completions,
				   void *data);

#ifdef __cplusplus
}
#endif
#endif
