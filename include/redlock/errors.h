/* errors.h - error codes and their messages. Included by redlock.h. */
#ifndef REDLOCK_ERRORS_H
#define REDLOCK_ERRORS_H

#include <redlock/common.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_errors(3): error codes and their messages --------------------------------------- */

/* Functions and callbacks report success as REDLOCK_OK, which is 0, and failure as a negative code.
 * Each function says when it returns which, but the following codes need more explanation. For the
 * remedies, see docs/troubleshooting.md.
 *
 *   REDLOCK_EHELD       Another owner's keys were in the way, and the program chose not to wait.
 *                       This alone does not prove that anyone holds the lock, because the keys may
 *                       belong to a competing attempt that fails too. To leave work to another
 *                       owner, use the option unless_held.
 *   REDLOCK_EEXPIRED    The nodes granted the lock too slowly, or the lease expired before it was
 *                       renewed. Stop the protected work immediately.
 *   REDLOCK_ELOST       A majority of the nodes reports that the lease no longer belongs to this
 *                       client. Stop the protected work. Either the keys were deleted or evicted, a
 *                       majority of the nodes lost its data, or the owner token is wrong.
 *   REDLOCK_EMISMATCH   A client with different nodes or a different maximum TTL may hold the lock.
 *                       See enum redlock_mismatch. Give all clients the same settings. Old settings
 *                       can continue to conflict until their maximum TTL has elapsed.
 *   REDLOCK_EOTHERDATA  A read lock needs the key NAME:readers, and a fenced lock NAME:fence, but
 *                       that key holds other data on too many nodes. The library leaves the data as
 *                       it is, and does not wait. Use another name or key format. An acquire with
 *                       unless_held also fails in this way if the lock's own key never expires. */

/* All error codes, with their values and the messages of redlock_strerror(). The values never
 * change. */
#define REDLOCK_ERRORS(X)                                                                          \
	X(EINVAL, -1, "invalid argument")                                                          \
	X(ENOMEM, -2, "out of memory")                                                             \
	X(EBUSY, -3, "the lock is already held, or an operation on it is under way")               \
	X(EHELD, -4, "held by another owner")                                                      \
	X(ENOQUORUM, -5, "too few nodes can vote")                                                 \
	X(ETIMEDOUT, -6, "still held by another owner when the wait timed out")                    \
	X(EEXPIRED, -7, "the lease ran out, or the lock is not held")                              \
	X(ELOST, -8, "a majority of the nodes no longer has this lease")                           \
	X(ECANCELED, -9, "cancelled")                                                              \
	X(ECLOSED, -10, "the client is closed")                                                    \
	X(EUNSUPPORTED, -11, "not supported by this build or by the servers")                      \
	X(EENTROPY, -12, "no random bytes for an owner token")                                     \
	X(EFORKED, -13, "created by the parent process: create a client after fork() or daemon()") \
	X(ETHREAD, -14, "called from a thread other than the event loop's")                        \
	X(EABANDONED, -15, "its thread exited without calling redlock_mutex_unlock()")             \
	X(EMISMATCH, -16, "other clients use a different node list, key format or maximum TTL")    \
	X(EOTHERDATA, -17, "a key that the lock needs holds other data")

#define REDLOCK_ERROR_ENUM(name, value, text) REDLOCK_##name = (value),
enum redlock_status { REDLOCK_OK = 0, REDLOCK_ERRORS(REDLOCK_ERROR_ENUM) };
#undef REDLOCK_ERROR_ENUM

/* An error code and its explanation. A function that takes this structure, as an argument or in its
 * options, overwrites all members whenever it fails. Other functions, such as redlock_acquire(),
 * never touch it, so pass their result to redlock_strerror(). */
struct redlock_error {
	/* One of the error codes, or 0. */
	int status;
	/* The explanation, including the reason for each node. It never contains a password or an
	 * owner token. */
	char text[1024];
	/* The option or argument that is invalid, by its name in C, such as "ttl_ms", "resource" or
	 * "urls". The string is static. It is NULL if the error is not about a single one. */
	const char *option;
	/* The position of the invalid URL in the list of nodes, counting from 1, or 0. */
	unsigned node;
	/* The offset in text at which the reason starts, after the words that name the option, the
	 * node or the file, or 0. Use it to name them in your own way. If another client's settings
	 * have caused the failure, their description starts here. */
	unsigned reason_at;
};

/**
 * Returns a short description of @status, such as "held by another owner", or "ok" for 0. The
 * string is static and never NULL.
 */
REDLOCK_API const char *redlock_strerror(int status);

/**
 * Returns the symbolic name of @status, such as "REDLOCK_EHELD". The string is static and never
 * NULL.
 */
REDLOCK_API const char *redlock_status_name(int status);

#ifdef __cplusplus
}
#endif
#endif
