/* redlock.h - a distributed lock over N independent Redis or Valkey masters.
 *
 * libredlock implements the Redlock algorithm. It asks several independent servers, which the API
 * calls nodes, for a lock at the same time. Each answer that counts toward the decision is a vote,
 * and the lock is acquired when a quorum (more than half of the nodes) has granted it.
 *
 * To grant a lock, a node stores an owner token, which is a random value that identifies the
 * holder. It must answer within the node timeout, which is 500 ms with the default options.
 *
 * A client holds the connections to all nodes and belongs to one libuv loop. Each lock belongs to
 * one client. Programs without an event loop should use redlock_blocking(3) instead. For an
 * introduction to the concepts and to the limits of a distributed lock, see redlock(7).
 *
 * The following rules apply to all functions:
 *
 *   Leases     A lock is held as a lease, which expires after its time to live (TTL) unless it is
 *              renewed. A process that is paused for longer than that loses the lock without
 *              noticing. Therefore, call redlock_lock_held() immediately before each step that
 *              needs the lock, or pass the fencing token to the protected resource and have the
 *              resource reject smaller tokens.
 *   Threads    Call all functions on the thread that runs the loop. The exceptions are
 *              redlock_lock_held() and redlock_lock_validity_ms(), which any thread may call as
 *              long as the lock exists, and the functions that take neither a client nor a lock,
 *              such as redlock_strerror(). Other functions return REDLOCK_ETHREAD if they are
 *              called from another thread while the loop is waiting for events.
 *   Callbacks  If a function that takes a callback returns 0, the callback is called exactly once,
 *              on the loop's thread, after the function has returned. If the function returns an
 *              error, the callback is never called. Unless its description states otherwise, a
 *              callback may call any function of the library, including redlock_lock_free() and
 *              redlock_client_close().
 *   Misuse     A programming error that cannot be reported through a return value aborts the
 *              program with a failed assertion, whose message names the function and the mistake.
 *              This applies to freeing a lock or closing a client twice, and to freeing on the
 *              wrong thread. Do not rely on these checks, because freed memory may already have
 *              been reused.
 *   Handles    Only the library may close the libuv handles that it creates. If a program passes
 *              them to uv_close(), for example from uv_walk() at shutdown, the client cannot
 *              release its leases and the callback of redlock_client_close() is never called. Call
 *              redlock_client_close() first, and call uv_walk() from its callback.
 *   Forking    A client belongs to the process that created it, so a daemon must create its client
 *              after it forks. In a forked child, none of the parent's locks is held, and functions
 *              that start an operation return REDLOCK_EFORKED. The child may free the locks and
 *              close the client, which neither releases nor sends anything. The memory is reclaimed
 *              the next time the child runs the loop, after uv_loop_fork(), and leaks if the child
 *              never does. That run of the loop also calls pending callbacks, and on_lost for each
 *              lock that was held, with REDLOCK_EFORKED. The program can fork at any moment,
 *              because fork() waits for the library's calls to OpenSSL, and for up to 250 ms for
 *              its host name lookups.
 *   Streams    If standard input, output or error is closed, the library opens a placeholder for
 *              it, so that no socket gets its number. Using the stream still fails, and exec()
 *              closes the placeholder. Use dup2() or freopen() to replace it.
 *   Signals    The library installs no signal handlers and never raises SIGPIPE.
 *   Clocks     Time is measured with CLOCK_BOOTTIME where it is available. That clock keeps running
 *              while the machine is suspended, and cannot be set. A lease is counted from just
 *              before the first byte of the request is sent, and its validity is the TTL minus an
 *              allowance for clock drift.
 *
 * A program learns in the following ways that it has lost a lease, or is about to:
 *
 *   on_at_risk  This callback is called when the lease is about to expire, or just before
 *               on_lost if a renewal finds that the keys were deleted. It is skipped if the lease
 *               has already expired, for example while the process was paused. The @reason member
 *               of the report is the error code of the last renewal.
 *   on_lost     This callback is called exactly once when a lease expires or is known to be lost.
 *               It is never called for a lease that the program has released.
 *   REDLOCK_EEXPIRED returned by redlock_extend() or redlock_release()
 *               No lease is held. Either the program has released it, or on_lost has been called or
 *               is about to be.
 *   REDLOCK_EEXPIRED in the callback of redlock_extend()
 *               The lease expired before a quorum renewed it. on_lost is called next.
 *   REDLOCK_ELOST in the callback of redlock_extend()
 *               The lease's key was deleted on so many nodes that another client may hold the lock,
 *               so this client no longer holds it. on_at_risk is called next, unless it has been
 *               called already, followed by on_lost.
 *   REDLOCK_ELOST in the callback of redlock_release()
 *               The lease was lost in the same way, but the loss was discovered only during the
 *               release. on_lost is not called.
 *
 * The following program takes the URLs of the nodes as its arguments, and waits up to five seconds
 * for the lock "jobs:42":
 *
 *	#include <redlock/redlock.h>
 *	#include <stdio.h>
 *	#include <uv.h>
 *
 *	static int exit_code = 1;
 *
 *	static void on_acquired(struct redlock_lock *lock, int status,
 *	                        const struct redlock_report *report, void *client)
 *	{
 *		(void)report;
 *		if (status == REDLOCK_OK && redlock_lock_held(lock)) {
 *			puts("acquired");
 *			exit_code = 0;
 *		} else {
 *			printf("no lock: %s\n", redlock_strerror(status));
 *		}
 *		redlock_lock_free(lock);
 *		redlock_client_close(client, NULL, NULL);
 *	}
 *
 *	int main(int argc, char **argv)
 *	{
 *		struct redlock_client *client;
 *		struct redlock_lock *lock;
 *
 *		if (redlock_client_new(&client, uv_default_loop(),
 *		                       (const char *const *)argv + 1,
 *		                       (size_t)argc - 1, NULL, NULL) ||
 *		    redlock_lock_new(&lock, client, "jobs:42", REDLOCK_TEXT, NULL) ||
 *		    redlock_acquire(lock, 5000, on_acquired, client))
 *			return 1;
 *		uv_run(uv_default_loop(), UV_RUN_DEFAULT);
 *		return exit_code;
 *	}
 *
 * To build it, run: cc program.c $(pkg-config --cflags --libs redlock libuv)
 *
 * The algorithm is described in "Distributed Locks with Redis" at redis.io/docs. */
#ifndef REDLOCK_REDLOCK_H
#define REDLOCK_REDLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define REDLOCK_API __attribute__((visibility("default")))
#else
#define REDLOCK_API
#endif

/* ---- libredlock(3): distributed locks on independent Redis or Valkey servers ----------------- */

/* The version of this header, as a string. */
#define REDLOCK_VERSION "0.4.0"

/* The major version number. */
#define REDLOCK_VERSION_MAJOR 0

/* The minor version number. */
#define REDLOCK_VERSION_MINOR 4

/* The patch version number. */
#define REDLOCK_VERSION_PATCH 0

/* The version as a single number, for use in #if directives. For example, 0x010203 is 1.2.3. */
#define REDLOCK_VERSION_HEX                                                                        \
	((REDLOCK_VERSION_MAJOR << 16) | (REDLOCK_VERSION_MINOR << 8) | REDLOCK_VERSION_PATCH)

/* The maximum number of nodes per client. */
#define REDLOCK_NODES_MAX 32

/* The maximum number of resources per lock. */
#define REDLOCK_RESOURCES_MAX 16

/* The maximum length of a caller-supplied owner token, in bytes. */
#define REDLOCK_TOKEN_MAX 64

/* The value that is reported instead of an owner token when readers hold the lock. See
 * redlock_lock_new(). */
#define REDLOCK_OWNER_READERS "redlock:shared"

/* Pass this as the length of a resource name to indicate that the name is a NUL-terminated
 * string. */
#define REDLOCK_TEXT SIZE_MAX

/* Pass this to redlock_acquire() to wait until the lock is acquired or the wait is canceled. */
#define REDLOCK_WAIT_FOREVER UINT64_MAX

/* Functions and callbacks report success as REDLOCK_OK, which is 0, and failure as one of the
 * following negative codes. Where a function fills in a struct redlock_error, its text gives the
 * details.
 *
 *   REDLOCK_EHELD         Another owner's keys were in the way, and the program chose not to wait.
 *                         This alone does not prove that anyone holds the lock, because the keys
 *                         may belong to a competing attempt that fails too. Try again later, or
 *                         use the option unless_held to leave work to another owner.
 *   REDLOCK_ETIMEDOUT     Another owner still held the lock when the wait timed out. If the lock
 *                         never becomes free, run "redlock status NAME" to see who holds it.
 *   REDLOCK_ENOQUORUM     Too few nodes can vote for this client. Other clients may still be able
 *                         to acquire the lock. Raise an alert, and run "redlock status" to find the
 *                         cause.
 *   REDLOCK_EEXPIRED      The nodes granted the lock too slowly, or the lease expired before it was
 *                         renewed. Stop the protected work immediately, then look for pauses in the
 *                         client and for slow nodes.
 *   REDLOCK_ELOST         A majority of the nodes reports that the lease no longer belongs to this
 *                         client. Stop the protected work. Either the keys were deleted or evicted,
 *                         a majority of the nodes lost its data, or the owner token is wrong.
 *   REDLOCK_EMISMATCH     Other clients use different nodes, a different key format or a different
 *                         maximum TTL, and this client is configured with REDLOCK_MISMATCH_REFUSE.
 *                         The error text names one such client and the difference. Give all clients
 *                         the same settings. Old settings continue to conflict until their maximum
 *                         TTL has elapsed.
 *   REDLOCK_ECANCELED     The program canceled the operation or freed the lock. No action is
 *                         needed.
 *   REDLOCK_ECLOSED       The client is closing. No action is needed.
 *   REDLOCK_EBUSY         The lock is already held, or another operation on it is in progress.
 *                         Wait for that operation's callback.
 *   REDLOCK_EINVAL        An argument, URL or option is invalid. The error text identifies it.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss:// but OpenSSL is not available, or
 *                         node_may_change is combined with a caller-supplied token, a reader or
 *                         several resources. The error text explains what to install or change.
 *   REDLOCK_ENOMEM        Memory could not be allocated. Handle this like any other allocation
 *                         failure.
 *   REDLOCK_EENTROPY      The system could not supply random bytes for an owner token. Fix the
 *                         machine's source of randomness.
 *   REDLOCK_EFORKED       The client was created in the parent process. Create the client after the
 *                         program has forked or become a daemon.
 *   REDLOCK_ETHREAD       A function was called from a thread other than the loop's. Call it on the
 *                         loop's thread, or use redlock_blocking(3).
 *   REDLOCK_EABANDONED    A thread exited while it held a per_thread mutex. Unlock the mutex before
 *                         the thread exits.
 *
 * The report that a callback receives contains each node's answer, including the reason why a node
 * did not grant the lock; see redlock_report(3). If a node did not answer, look for slow commands
 * or swapping on that server, or for a network failure. A key that is missing from a single node is
 * harmless, because the next renewal restores it. */

/* These are the error codes, with their numeric values and the messages that redlock_strerror()
 * returns for them. The values never change. The description of each function lists the errors that
 * it can return. */
#define REDLOCK_ERRORS(X)                                                                          \
	X(EINVAL, -1, "invalid argument")                                                          \
	X(ENOMEM, -2, "out of memory")                                                             \
	X(EBUSY, -3, "an operation on this lock is under way")                                     \
	X(EHELD, -4, "held by another owner")                                                      \
	X(ENOQUORUM, -5, "too few nodes can vote")                                                 \
	X(ETIMEDOUT, -6, "still held by another owner when the wait timed out")                    \
	X(EEXPIRED, -7, "the lease ran out")                                                       \
	X(ELOST, -8, "a majority of the nodes no longer has this lease")                           \
	X(ECANCELED, -9, "cancelled")                                                              \
	X(ECLOSED, -10, "the client is closed")                                                    \
	X(EUNSUPPORTED, -11, "not supported by this build or by the servers")                      \
	X(EENTROPY, -12, "no random bytes for an owner token")                                     \
	X(EFORKED, -13, "created by the parent process: create a client after fork() or daemon()") \
	X(ETHREAD, -14, "called from a thread other than the event loop's")                        \
	X(EABANDONED, -15, "its thread exited without calling redlock_mutex_unlock()")             \
	X(EMISMATCH, -16, "other clients use a different node list, key format or maximum TTL")

#define REDLOCK_ERROR_ENUM(name, value, text) REDLOCK_##name = (value),
enum redlock_status { REDLOCK_OK = 0, REDLOCK_ERRORS(REDLOCK_ERROR_ENUM) };
#undef REDLOCK_ERROR_ENUM

/* An error code together with a human-readable explanation. */
struct redlock_error {
	/* One of the error codes, or 0. */
	int status;
	/* The explanation, including the reason for each node. It never contains a password or an
	 * owner token. */
	char text[1024];
};

struct uv_loop_s;
struct redlock_client;
struct redlock_lock;

/**
 * Returns a short description of @status. For example, the description of REDLOCK_EHELD is
 * "held by another owner", and that of 0 is "ok". The string is static and never NULL.
 */
REDLOCK_API const char *redlock_strerror(int status);

/**
 * Returns the symbolic name of @status, such as "REDLOCK_EHELD". The string is static and never
 * NULL.
 */
REDLOCK_API const char *redlock_status_name(int status);

/**
 * Returns the version of the library that is in use at run time. The string has the same format as
 * REDLOCK_VERSION, and is static and never NULL.
 */
REDLOCK_API const char *redlock_version(void);

/* ---- redlock_report(3): the outcome of an operation and the answer of each node -------------- */

/* The answer of one node to a request. */
enum redlock_vote {
	/* The node had not yet answered when the outcome was decided. */
	REDLOCK_VOTE_NONE = 0,
	/* The node set, extended or deleted the key as requested. */
	REDLOCK_VOTE_GRANTED,
	/* Another owner holds the key on this node. */
	REDLOCK_VOTE_HELD,
	/* The node does not have this lease's key. This applies to extending and releasing. */
	REDLOCK_VOTE_MISSING,
	/* The request failed. The @error member of the node's report gives the reason. */
	REDLOCK_VOTE_ERROR,
	/* The node did not answer in time. It may nevertheless have set the key. */
	REDLOCK_VOTE_TIMED_OUT,
	/* The request was not sent, because there is no connection to the node. This includes
	 * servers that rejected the connection, for example because of a wrong password. */
	REDLOCK_VOTE_UNREACHABLE,
	/* The node does not vote yet, because it is new or was recently restarted and may have lost
	 * a lease. See enum redlock_guard. */
	REDLOCK_VOTE_WITHHELD
};

/* Classifies the error of a node. Programs should test this code rather than the error text, which
 * is meant for people and may be reworded. The values never change, but later versions may add
 * more, so treat an unknown value as REDLOCK_NODE_ERROR_OTHER.
 *
 * A node that is excluded only because its user is not permitted to run INFO has the code
 * REDLOCK_NODE_ERROR_NOPERM_INFO, regardless of which option excludes it. */
enum redlock_node_error {
	/* There is no error, and the error text is empty. */
	REDLOCK_NODE_ERROR_NONE = 0,
	/* The error has no more specific code. */
	REDLOCK_NODE_ERROR_OTHER,
	/* The connection was refused. */
	REDLOCK_NODE_ERROR_REFUSED,
	/* The Unix socket does not exist. */
	REDLOCK_NODE_ERROR_NO_SOCKET,
	/* The process is not permitted to use the socket. */
	REDLOCK_NODE_ERROR_SOCKET_DENIED,
	/* The host or its network is unreachable. */
	REDLOCK_NODE_ERROR_NO_ROUTE,
	/* No more file descriptors are available. */
	REDLOCK_NODE_ERROR_TOO_MANY_FILES,
	/* The host name could not be resolved. */
	REDLOCK_NODE_ERROR_RESOLVE,
	/* The client is still connecting to the node. This code appears in reports. */
	REDLOCK_NODE_ERROR_CONNECTING,
	/* The server did not answer in time. */
	REDLOCK_NODE_ERROR_NO_ANSWER,
	/* The reply is not one that a Redis server would send. */
	REDLOCK_NODE_ERROR_PROTOCOL,
	/* The port does not accept TLS connections. */
	REDLOCK_NODE_ERROR_NO_TLS,
	/* The server does not support TLS 1.2 or later. */
	REDLOCK_NODE_ERROR_TLS_VERSION,
	/* The client certificate is missing or was rejected. */
	REDLOCK_NODE_ERROR_CLIENT_CERT,
	/* The server's certificate was issued for a different host. */
	REDLOCK_NODE_ERROR_CERT_NAME,
	/* The issuer of the server's certificate is not trusted. */
	REDLOCK_NODE_ERROR_CERT_AUTHORITY,
	/* The server's certificate has expired. */
	REDLOCK_NODE_ERROR_CERT_EXPIRED,
	/* The server's certificate is not yet valid. */
	REDLOCK_NODE_ERROR_CERT_NOT_YET,
	/* The credentials file or callback did not supply credentials. */
	REDLOCK_NODE_ERROR_NO_CREDENTIALS,
	/* The server is in protected mode. */
	REDLOCK_NODE_ERROR_PROTECTED_MODE,
	/* The server has reached its connection limit. */
	REDLOCK_NODE_ERROR_MAX_CLIENTS,
	/* The user name or password is wrong. */
	REDLOCK_NODE_ERROR_WRONGPASS,
	/* The password is wrong, on a server that has no ACL users. */
	REDLOCK_NODE_ERROR_BAD_PASSWORD,
	/* The server requires a password. */
	REDLOCK_NODE_ERROR_NOAUTH,
	/* The client sent a password, but the server has none configured. */
	REDLOCK_NODE_ERROR_EXTRA_PASSWORD,
	/* The user lacks permission for a command or channel. */
	REDLOCK_NODE_ERROR_NOPERM,
	/* The user lacks permission to access the key. */
	REDLOCK_NODE_ERROR_NOPERM_KEY,
	/* The user lacks permission to run INFO. */
	REDLOCK_NODE_ERROR_NOPERM_INFO,
	/* A required command is not available on the server. */
	REDLOCK_NODE_ERROR_NO_COMMAND,
	/* The database number is out of range. */
	REDLOCK_NODE_ERROR_NO_DATABASE,
	/* The server was a replica when the client connected. */
	REDLOCK_NODE_ERROR_REPLICA,
	/* The server has become a replica since the client connected. */
	REDLOCK_NODE_ERROR_READONLY,
	/* The server is neither a master nor a replica. */
	REDLOCK_NODE_ERROR_NOT_MASTER,
	/* The server is a Sentinel. */
	REDLOCK_NODE_ERROR_SENTINEL,
	/* The server is Garnet, which is not supported. */
	REDLOCK_NODE_ERROR_GARNET,
	/* The same server is listed twice. */
	REDLOCK_NODE_ERROR_DUPLICATE,
	/* The option refuse_unseen_failovers excludes the node. */
	REDLOCK_NODE_ERROR_UNSEEN_FAILOVER,
	/* The server reports no run_id, which node_may_change requires. */
	REDLOCK_NODE_ERROR_NO_RUN_ID,
	/* The server does not allow INFO in scripts, which node_may_change requires. */
	REDLOCK_NODE_ERROR_SCRIPT_INFO,
	/* The server is loading its data. */
	REDLOCK_NODE_ERROR_LOADING,
	/* The server is busy running a long script. */
	REDLOCK_NODE_ERROR_BUSY,
	/* The server cannot write to its disk. */
	REDLOCK_NODE_ERROR_MISCONF,
	/* The server has reached its memory limit. */
	REDLOCK_NODE_ERROR_OOM,
	/* The server has too few replicas to accept writes. */
	REDLOCK_NODE_ERROR_NOREPLICAS,
	/* The key holds a value of a different type, and never expires. */
	REDLOCK_NODE_ERROR_WRONGTYPE,
	/* A Redis Cluster returned an error that has no more specific code. */
	REDLOCK_NODE_ERROR_CLUSTER,
	/* The URL selects a database other than 0, which a Redis Cluster does not support. */
	REDLOCK_NODE_ERROR_CLUSTER_DB,
	/* The keys belong to different hash slots. */
	REDLOCK_NODE_ERROR_CROSSSLOT,
	/* The key belongs to another shard. */
	REDLOCK_NODE_ERROR_MOVED,
	/* The hash tag of the key format belongs to another shard, which the error text names. */
	REDLOCK_NODE_ERROR_WRONG_SHARD,
	/* The key format needs a hash tag. */
	REDLOCK_NODE_ERROR_NO_HASH_TAG,
	/* The restart guard applies because the node is new, or its address has passed to a server
	 * with other data. */
	REDLOCK_NODE_ERROR_GUARD_NEW,
	/* The restart guard applies because the node is new or was restarted. */
	REDLOCK_NODE_ERROR_GUARD_RESTARTED,
	/* The restart guard applies, and the server process cannot be identified because it reports
	 * no run_id. */
	REDLOCK_NODE_ERROR_GUARD_NO_RUN_ID,
	/* The restart guard applies, and a single remote server cannot vote early. */
	REDLOCK_NODE_ERROR_GUARD_REMOTE,
	/* The restart guard applies, and the node cannot vote early because not all nodes are
	 * available. */
	REDLOCK_NODE_ERROR_GUARD_PARTIAL,
	/* The TTL is so short that the server has too little time to answer. */
	REDLOCK_NODE_ERROR_SHORT_TTL,
	/* No majority of the Sentinels, or of the Cluster's servers, confirms a master. */
	REDLOCK_NODE_ERROR_UNCONFIRMED,
	/* The group has more than 64 Sentinels or Cluster servers. */
	REDLOCK_NODE_ERROR_GROUP_SIZE,
	/* A host in the group's URL is not a Sentinel of that master, or not part of a Cluster. */
	REDLOCK_NODE_ERROR_NOT_WITNESS,
	/* The Sentinels require a password, or have rejected it. */
	REDLOCK_NODE_ERROR_SENTINEL_AUTH,
	/* The Cluster is down, or is moving the slot of the locks. */
	REDLOCK_NODE_ERROR_SLOT,
	/* The restart guard applies because the group is new, or has a new or restarted master. */
	REDLOCK_NODE_ERROR_GUARD_TERM
};

/* The part of a report that describes one node. */
struct redlock_node_report {
	/* The node's host:port or socket path, without credentials. */
	const char *address;
	/* The node's answer. */
	enum redlock_vote vote;
	/* The round-trip time of the request in microseconds, or 0 if the node did not answer. */
	uint32_t rtt_us;
	/* For REDLOCK_VOTE_HELD, the time left on the other owner's lease. For
	 * REDLOCK_VOTE_WITHHELD, the time until the node can vote. The value is -1 if it is
	 * unknown. */
	int64_t remaining_ms;
	/* The reason for REDLOCK_VOTE_ERROR, REDLOCK_VOTE_UNREACHABLE or REDLOCK_VOTE_WITHHELD. For
	 * other votes, this is an empty string. */
	const char *error;
};

/* A list of nodes, more than half of which must agree. A client normally has one list. While its
 * servers are being replaced, it has an old and a new list and needs a majority of each; see
 * redlock_client_set_nodes().
 *
 * While a list relies on early votes (see enum redlock_guard), all of its nodes must agree. The
 * @quorum member reflects this here, in reports and in inspections. */
struct redlock_list {
	/* The number of nodes in the list. */
	size_t node_count;
	/* The number of nodes that must agree. */
	size_t quorum;
	/* The number of nodes that agreed or, if no request was sent, the number that can vote. */
	size_t agree;
	/* A bit mask in which bit i is set if nodes[i] of the report or inspection belongs to this
	 * list. */
	uint32_t nodes;
};

/* The way in which a lock waited. The values never change. */
enum redlock_way {
	/* The lock did not wait. */
	REDLOCK_WAY_NONE = 0,
	/* The lock waited behind another lock of the same client. */
	REDLOCK_WAY_CLIENT = 1,
	/* The lock waited in the queue on the nodes, which notify the next client in turn. */
	REDLOCK_WAY_LINE = 2,
	/* The lock waited by polling. This happens when too few nodes allow it to queue, and for
	 * locks on several resources and locks with a caller-supplied token. */
	REDLOCK_WAY_PAUSES = 3
};

/* The outcome of one operation. A report is valid only until the callback that receives it
 * returns. */
struct redlock_report {
	/* The number of nodes. */
	size_t node_count;
	/* The number of nodes that must agree. With two lists of nodes, each list must reach its
	 * own quorum, and this is the smallest number of nodes that can satisfy both. */
	size_t quorum;
	/* An array with one element for each node. */
	const struct redlock_node_report *nodes;
	/* The duration of the deciding round of votes, in microseconds. */
	uint32_t elapsed_us;
	/* The number of rounds of votes that the operation took. It is 0 if another lock of this
	 * client handed its lease over without contacting the nodes. */
	uint32_t attempts;
	/* The time from the call to the decision. */
	uint64_t waited_ms;
	/* The remaining validity of the lease, or 0 if the lock is not held. */
	uint64_t validity_ms;
	/* The fencing token, or 0 if there is none. */
	uint64_t fence;
	/* The way in which the most recent redlock_acquire() was waiting when it completed. */
	enum redlock_way way;
	/* For on_waiting, the number of clients ahead of this one in the queue on the nodes, or -1
	 * if it is unknown. */
	int64_t ahead;
	/* A bit mask in which bit i is set if a restart or failover of nodes[i] may go unnoticed,
	 * which could let a second client acquire a lock that is already held. See the option
	 * refuse_unseen_failovers of redlock_client_new(). */
	uint32_t unseen_failovers;
	/* The name of the lock, as returned by redlock_lock_resource(). For a permit, this is the
	 * name of the semaphore. It is NULL if the report concerns only the nodes. */
	const char *resource;
	/* The length of the name, in bytes. */
	size_t resource_len;
	/* The number of lists of nodes, which is 1 or 2. */
	size_t list_count;
	/* The lists of nodes. If there are two, the old list comes first. */
	const struct redlock_list *lists;
	/* A description of the other clients' settings that conflict with this client's, with one
	 * line for each difference and advice on resolving it. The string is empty if no conflict
	 * is known. See the option @mismatch of redlock_client_new(). */
	const char *mismatch;
	/* An error code that supplements the status. For on_at_risk, it is the reason why the last
	 * renewal failed: REDLOCK_ENOQUORUM, REDLOCK_ELOST or REDLOCK_EEXPIRED. For an acquire with
	 * unless_held that fails with REDLOCK_ENOQUORUM, it is REDLOCK_EHELD if another owner may
	 * have held the lock in the meantime. In all other cases it is 0. */
	int reason;
	/* An array with the error code of each node. */
	const enum redlock_node_error *error_codes;
	/* A bit mask in which bit i is set if, when the client connected, nodes[i] had a
	 * maxmemory-policy that can evict locks. An eviction could let a second client acquire a
	 * lock that is already held. */
	uint32_t evicting_nodes;
	/* For a permit, the number of the slot that the report describes, counting from 0. After a
	 * successful acquire, this is the slot that is held. In all other reports it is -1. */
	int64_t slot;
};

/**
 * Formats the outcome of an operation as one line of text.
 *
 * Pass the @report and @status that a callback received; @report may be NULL. The text contains the
 * name of the lock, what happened, the nodes grouped by cause, and the next step that helps the
 * most nodes. In on_at_risk and on_lost, it also says why the lease was not renewed. If there is
 * too little room, some nodes are counted instead of named; the next step is never cut off.
 *
 * The text is stored in @why, and the function returns a pointer to it so that the result can be
 * passed directly to printf(). Call the function before the callback returns.
 */
REDLOCK_API const char *redlock_report_text(const struct redlock_report *report, int status,
					    struct redlock_error *why);

/** Returns the name of @vote, such as "granted". The string is static and never NULL. */
REDLOCK_API const char *redlock_vote_name(enum redlock_vote vote);

/**
 * Returns advice on how to resolve the error of a node.
 *
 * @error is the node's error text, for example from a report. The advice is a static string, such
 * as "start the server there, or correct host and port in its URL". The function returns NULL if it
 * has no advice for the error, or if @error is NULL.
 */
REDLOCK_API const char *redlock_next_step(const char *error);

/**
 * Returns the name of a way of waiting, such as "line" for the queue. The string is static and
 * never NULL.
 */
REDLOCK_API const char *redlock_way_name(enum redlock_way way);

/* The callback that is called when an operation on @lock completes, and for notifications about its
 * lease. @data is the pointer that the program supplied together with the callback. */
typedef void (*redlock_lock_cb)(struct redlock_lock *lock, int status,
				const struct redlock_report *report, void *data);

/* ---- redlock_client_new(3): create, configure and close a client ----------------------------- */

/* A custom memory allocator for a client and its locks. The functions must behave like the C
 * library functions of the same names. */
struct redlock_allocator {
	/* Returns zero-filled memory, or NULL on failure. */
	void *(*calloc)(size_t count, size_t size, void *data);
	/* Frees a block that calloc returned. */
	void (*free)(void *block, void *data);
	/* A pointer that is passed to both functions. */
	void *data;
};

/* The modes of the restart guard. A node that has been restarted or flushed may have lost leases
 * that are still valid, and a node that has never been used looks the same. The restart guard
 * determines when such a node may vote.
 *
 * For tests on disposable servers, leave the guard on and shorten the delay by setting max_ttl_ms
 * to a small value, such as 10000, in all clients. */
enum redlock_guard {
	/* The node is guarded for max_ttl_ms after the first client connects to it, by which time
	 * any lease that it lost has expired. There are two exceptions. First, a node that restarts
	 * with all of its data, because it writes every change to disk (appendfsync always), votes
	 * immediately. Second, a server that has already been running for max_ttl_ms and shows no
	 * sign of data loss votes early, while it is still guarded. All nodes of the list must then
	 * agree, even to renew a lease. A list with a single node has early votes only if the node
	 * is on a loopback address or a Unix socket. */
	REDLOCK_GUARD_ON = 0,
	/* All nodes vote immediately. This is unsafe unless the nodes never lose data. */
	REDLOCK_GUARD_OFF = 1,
	/* The program guarantees that the nodes never lose data, so all of them vote
	 * immediately. */
	REDLOCK_GUARD_DURABLE = 2,
	/* The program guarantees that no lock has ever been acquired on this list of nodes. The
	 * client records this on the nodes, which then vote immediately for all clients that
	 * connect afterward, and within a few seconds for those that are connected. This mode is
	 * intended for an administrative program that opens such a client once, as "redlock admit"
	 * does. Nothing is recorded unless all nodes of the list have answered and appear to be
	 * new. A node does not appear to be new if its guard has expired, if it holds locks, or if
	 * it has lost data since a client first connected. In that case, its error gives the
	 * reason. */
	REDLOCK_GUARD_NEW = 3
};

/* Determines how a client treats other clients whose settings conflict with its own. Settings
 * conflict if the lists of nodes share no majority, or if the key format or max_ttl_ms differs.
 *
 * Clients with conflicting settings can hold the same lock at the same time. To detect this, each
 * client records its settings on the nodes and reads those of the other clients, both when it
 * connects and at least every 20 seconds. A conflict can be detected only between clients that
 * connect to at least one common node.
 *
 * In every mode, a client with a Cluster URL fails with REDLOCK_EMISMATCH while it sees that it has
 * three voters and another client has one, or the reverse. For that check, it records and reads
 * settings on the Cluster even with REDLOCK_MISMATCH_IGNORE. */
enum redlock_mismatch {
	/* Reports the conflict in the @mismatch member of reports and inspections (see
	 * redlock_report(3) and redlock_inspect(3)), and issues a warning. */
	REDLOCK_MISMATCH_TELL = 0,
	/* Reports the conflict, and acquires no locks while it lasts, so redlock_acquire() fails
	 * with REDLOCK_EMISMATCH. Leases that are already held are still renewed. */
	REDLOCK_MISMATCH_REFUSE = 1,
	/* Neither records nor reads settings. Use this for clients that differ intentionally. */
	REDLOCK_MISMATCH_IGNORE = 2,
	/* Reports the conflict, but does not record this client's settings. Use this in programs
	 * that acquire no locks. This mode also reports clients whose lists of nodes are compatible
	 * but not identical, which means that they are at a different step of a change of
	 * servers. */
	REDLOCK_MISMATCH_LOOK = 3
};

/* The callback that receives one line of text for each decision that the client makes. The line has
 * no trailing newline, and never contains a password or an owner token.
 *
 * Each warning also appears in the trace, as a line that begins with "warning: ". To receive only
 * the warnings, use redlock_warning_cb. */
typedef void (*redlock_trace_cb)(struct redlock_client *client, const char *line, void *data);

/* The kinds of warnings. A client issues each warning only once, and at most 64 warnings of one
 * kind unless another limit is stated. Later versions of the library may add kinds, so log those
 * that you do not recognize. */
enum redlock_warning_kind {
	/* Another client has conflicting settings; see enum redlock_mismatch. The subject describes
	 * that client. */
	REDLOCK_WARNING_MISMATCH = 0,
	/* A node may evict locks when its memory is full. The subject is its address. */
	REDLOCK_WARNING_EVICTION = 1,
	/* A failover of a node may go unnoticed. The subject is its address. */
	REDLOCK_WARNING_UNSEEN_FAILOVERS = 2,
	/* A key that expires but is not a string is treated as another library's lock. The subject
	 * is the key. The limit is 16 keys. */
	REDLOCK_WARNING_KEY_TYPE = 3,
	/* TLS files are set, but connections are not encrypted because no node has a rediss:// URL.
	 * The subject is the name of the option. */
	REDLOCK_WARNING_TLS_UNUSED = 4,
	/* The TLS files have changed but cannot be reloaded. This warning can recur after a
	 * successful reload. The limit is 32 warnings. */
	REDLOCK_WARNING_TLS_RELOAD = 5,
	/* Environment variables that are named like settings are ignored. */
	REDLOCK_WARNING_ENVIRONMENT = 6,
	/* A change of nodes cannot finish, because too few of the old nodes can vote. */
	REDLOCK_WARNING_CHANGE_STUCK = 7,
	/* A lease expires soon, because max_hold_ms allows no further renewal. The subject is the
	 * name of the resource. The limit is 16 names, so use on_at_risk to stop the work. */
	REDLOCK_WARNING_MAX_HOLD = 8,
	/* Some Sentinels or Cluster servers do not answer. They count toward the total until they
	 * are removed. The subject is the address of the node. */
	REDLOCK_WARNING_WITNESSES = 9
};

/* A warning for the program's log. Its strings are printable ASCII, in which "?" replaces any other
 * byte, and never contain a password or an owner token. Later versions of the library may add
 * members at the end. */
struct redlock_warning {
	/* The kind of the warning. Test this member, because the text may change. */
	enum redlock_warning_kind kind;
	/* What the warning is about, or an empty string if its kind has no subject. A long subject
	 * is truncated. */
	const char *subject;
	/* The complete message, as one line without a prefix or a trailing newline. */
	const char *text;
};

/* The callback that receives a client's warnings. @warning and its strings are valid only during
 * the call.
 *
 * The callback runs on the loop's thread, and never inside another function of the library, so
 * warnings about the options arrive when the loop first runs. It must not block, but may call any
 * function of the library. It is never called after the callback of redlock_client_close(), or in a
 * forked child.
 *
 * For a blocking client, it runs on the client's thread with the same restrictions as on_quorum,
 * possibly before redlock_blocking_open() has returned. */
typedef void (*redlock_warning_cb)(struct redlock_client *client,
				   const struct redlock_warning *warning, void *data);

struct redlock_credentials;

/* The callback that supplies the user name and password for one connection to a node. @address
 * identifies the node in the same form as in reports, and is valid only during the call.
 *
 * The library calls this function at the start of every handshake, including after a reconnect, so
 * a password can be changed without creating a new client. While a lock is waiting in the queue,
 * the client has a second connection to each node, which performs its own handshake.
 *
 * The callback should call redlock_credentials_set() and return 0. If it returns 0 without that
 * call, the client connects without a password. If the credentials are temporarily unavailable, the
 * callback should return a nonzero value, such as the result of redlock_credentials_fail(). The
 * handshake then fails, the node's error gives the reason, and the client retries after the usual
 * delay.
 *
 * The callback runs on the loop's thread and delays all other work of the client, so it must not
 * block; fetch the secrets in advance. The only functions that it may call on @client or its locks
 * are redlock_lock_held() and redlock_lock_validity_ms(). It is never called after the callback of
 * redlock_client_close(). */
typedef int (*redlock_credentials_cb)(struct redlock_client *client, const char *address,
				      struct redlock_credentials *credentials, void *data);

/* The callback that reports whether locks can be acquired, for use in health checks. @status is 0
 * if enough nodes can vote, and REDLOCK_ENOQUORUM otherwise, in which case redlock_report_text()
 * explains why. The callback may call any function of the library.
 *
 * The client notices that a node hangs or refuses locks only when a lock or redlock_inspect() sends
 * it a request. */
typedef void (*redlock_quorum_cb)(struct redlock_client *client, int status,
				  const struct redlock_report *report, void *data);

/* The options of a client. Initialize the structure with redlock_options_init(), then change the
 * members that you need. All times are in milliseconds. redlock_client_new() copies the strings and
 * the allocator. */
struct redlock_options {
	/* The size of the structure, which redlock_options_init() sets. Do not change it. */
	size_t size;
	/* The duration of a lease. Default: 10000. */
	uint32_t ttl_ms;
	/* The longest TTL that any client of these nodes uses. This is also how long the restart
	 * guard keeps a node from voting after it starts; see enum redlock_guard. All clients must
	 * use the same value, and ttl_ms must not exceed it. Default: 60000. */
	uint32_t max_ttl_ms;
	/* The maximum clock drift, which is the difference between the rates of any two clocks, in
	 * parts per million. Default: 10000 (1%). */
	uint32_t drift_ppm;
	/* The time within which a node must answer for its vote to count. It starts when the loop
	 * writes the command, whereas the validity of a lease is counted from the call. While a new
	 * client is making its first connections, connect_timeout_ms applies instead until a
	 * majority of the nodes is connected. Default: 0, which selects one twentieth of ttl_ms,
	 * but at least 50 and at most 500. */
	uint32_t node_timeout_ms;
	/* The time limit for connecting to one address of a node, including the handshake. If an
	 * address does not answer and the host name has further addresses, the client tries the
	 * next one after a quarter of this time. Default: 2000. */
	uint32_t connect_timeout_ms;
	/* The percentage of the TTL that must remain for an acquire to succeed. Default: 20. */
	uint32_t min_validity_percent;
	/* The minimum delay between two attempts to acquire a lock. The delays are random, and grow
	 * up to retry_max_ms. Default: 5. */
	uint32_t retry_min_ms;
	/* The maximum delay between two attempts to acquire a lock. Default: 250. */
	uint32_t retry_max_ms;
	/* The minimum delay before the client reconnects to a node. The delays are random, and grow
	 * up to reconnect_max_ms. Default: 50. */
	uint32_t reconnect_min_ms;
	/* The maximum delay before the client reconnects to a node. A delay is cut short when the
	 * client loses its quorum or a renewal fails. Default: 5000. */
	uint32_t reconnect_max_ms;
	/* The maximum number of unanswered requests per node. Beyond it, the node is only asked to
	 * renew and release the keys that it may have. Default: 65536. */
	uint32_t max_in_flight;
	/* The mode of the restart guard, which determines when new and restarted nodes may vote.
	 * Default: REDLOCK_GUARD_ON. */
	enum redlock_guard guard;
	/* The format that turns a resource name into a key. It must contain one %s, which stands
	 * for the name. Write %% for a literal percent sign. Default: "%s". */
	const char *key_format;
	/* The prefix of the connection names that CLIENT LIST shows. The library appends the
	 * client's host, process, user and purpose, which redlock_find_clients() reads.
	 * Default: "libredlock". */
	const char *client_name;
	/* The allocator for the client and its locks. Default: NULL, which selects the C library's
	 * allocator. */
	const struct redlock_allocator *allocator;
	/* A callback that receives a line of text for each decision. Default: NULL. */
	redlock_trace_cb trace;
	/* A pointer that is passed to the trace callback. */
	void *trace_data;
	/* The path of a PEM file with the certificate authorities to trust for rediss:// nodes. The
	 * client reads all TLS files when it is created, and reads them again before a new
	 * connection if they have changed. It ignores a changed file that cannot be used. Each file
	 * may be up to 16 MiB in size. Default: NULL, which selects the system's authorities. */
	const char *tls_ca_file;
	/* The path of a PEM file with the client's certificate, followed by its chain. It requires
	 * tls_key_file. Default: NULL. */
	const char *tls_cert_file;
	/* The path of a PEM file with the private key for that certificate. The key must not be
	 * protected by a passphrase. Default: NULL. */
	const char *tls_key_file;
	/* Set this if another server can take over a node's address without breaking the
	 * connection, for example behind a proxy. Each vote then runs a script that uses INFO to
	 * verify that the server is still the same, which is slower. A node that does not allow
	 * INFO in scripts cannot vote, and its error reports this. The option cannot be used with
	 * caller-supplied tokens, readers or locks on several resources. It also disables early
	 * votes. It does not make it safe to switch an address to another server that has been used
	 * before: start that server empty, after the old one has stopped. Default: false. */
	bool node_may_change;
	/* Makes locks wait by polling instead of in the queue on the nodes. Use this if the nodes'
	 * users lack the permissions that queueing requires. Default: false. */
	bool wait_in_pauses;
	/* The maximum number of times in a row that a lease is handed over between locks of this
	 * client before other clients get their turn. A value of 0 disables handovers.
	 * Default: 16. */
	uint32_t hand_max;
	/* A callback that supplies the user name and password for each handshake. Default: NULL,
	 * which selects the credentials in credentials_file or in the URLs. */
	redlock_credentials_cb credentials;
	/* A pointer that is passed to the credentials callback. */
	void *credentials_data;
	/* Prevents a node from voting if its INFO reply does not identify the server process, as is
	 * the case behind some proxies. A failover of such a node could go unnoticed, and so could
	 * a restart unless INFO includes the uptime. The node's error states what is missing.
	 * Without this option, the node votes, and reports flag it in unseen_failovers. Note that a
	 * proxy that forwards INFO is indistinguishable from the server itself, and requires
	 * node_may_change instead. Default: false. */
	bool refuse_unseen_failovers;
	/* A few words that describe what the client does, for people who want to know who holds a
	 * lock; see redlock_find_clients(). The first 64 bytes are visible to all users of the
	 * nodes, so the text must not contain secrets. Default: NULL, which selects the name of the
	 * program. */
	const char *purpose;
	/* The path of a file that contains the user name and password on two lines, or only the
	 * password. The file is read at each handshake, so a password can be changed without
	 * creating a new client. If this option is set, the URLs must not contain credentials. To
	 * use a separate file for each URL, list the paths in the order of the URLs, separated by
	 * "\n". The credentials callback takes precedence over this option. Default: NULL, which
	 * selects the credentials in the URLs. */
	const char *credentials_file;
	/* A callback that is called once it is known whether enough nodes can vote, and again
	 * whenever that changes. Default: NULL. */
	redlock_quorum_cb on_quorum;
	/* A pointer that is passed to on_quorum. */
	void *on_quorum_data;
	/* Determines how the client treats other clients with conflicting settings.
	 * Default: REDLOCK_MISMATCH_TELL. */
	enum redlock_mismatch mismatch;
	/* Reserved for the library; do not change it. It occupies what would otherwise be padding,
	 * so that any new option increases the size of the structure. */
	uint32_t reserved;
	/* A callback that receives warnings for the program's log. Default: NULL. */
	redlock_warning_cb on_warning;
	/* A pointer that is passed to on_warning. */
	void *on_warning_data;
};

/**
 * Supplies the user name and password from within a redlock_credentials_cb.
 *
 * Call this function only while the callback is running. If it is called more than once, the last
 * call takes effect. @user may be NULL or an empty string to select the default user.
 *
 * The library copies both strings, so the program may wipe its own copies immediately. The library
 * never logs its copies, and overwrites them when the handshake is complete.
 *
 * Returns 0 on success, or one of the following errors:
 *
 *   REDLOCK_EINVAL  @credentials is NULL, @password is NULL or empty, or one of the strings is
 *                   64 KiB or longer.
 *   REDLOCK_ENOMEM  Memory could not be allocated. The callback should return this error too.
 */
REDLOCK_API int redlock_credentials_set(struct redlock_credentials *credentials, const char *user,
					const char *password);

/**
 * Records, from within a redlock_credentials_cb, why no credentials are available.
 *
 * The string @why is copied and becomes part of the node's error, so it must not contain secrets.
 * The function returns REDLOCK_ECANCELED, which the callback can return in turn.
 */
REDLOCK_API int redlock_credentials_fail(struct redlock_credentials *credentials, const char *why);

/**
 * Initializes the options of a client to their defaults.
 *
 * The macro passes the size of the structure, so that a program can run with other versions of the
 * library. A newer library uses the defaults for members that are missing from the program's
 * header. An older library rejects the options with REDLOCK_EINVAL if a member that it does not
 * know is nonzero.
 */
#define redlock_options_init(options) redlock_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_options_init_sized(struct redlock_options *options, size_t size);

/* A list of node URLs that can be passed to redlock_client_new() or redlock_blocking_open(). If
 * there is an old and a new list, the element "|" separates them. */
struct redlock_nodes {
	/* The number of elements in @urls, including any "|". */
	size_t count;
	/* The URL of each node. The URLs may contain passwords. */
	const char *const *urls;
};

/**
 * Reads a list of node URLs from a file or from the environment.
 *
 * The function reads the file @path or, if @path is NULL, the environment variable REDLOCK_NODES. A
 * program that should use the same nodes as all other programs on the machine is better served by
 * redlock_settings_read(), which also provides the key format and the maximum TTL.
 *
 * The URLs are separated by commas, spaces, quotes or newlines, or are given as a JSON array. A "#"
 * starts a comment that extends to the end of the line. The list may begin with REDLOCK_NODES=, as
 * in the output of "redlock cluster start". Any other text is an error, because a client must never
 * omit a node that other clients use. In this respect the function is stricter than the redlock
 * command, which skips other variables in an environment file and other members of a JSON object.
 *
 * The commas between the hosts of a Sentinel or Cluster URL belong to that URL, and must not be
 * followed by a space or a newline.
 *
 * An old and a new list are separated by "|". The separator becomes an element of the array and is
 * included in @nodes->count, but it does not count toward REDLOCK_NODES_MAX, so the array can be
 * one element longer than that limit.
 *
 * On success, the function returns 0 and stores the list in *@nodes. The caller must free the list
 * with free(). On failure, it stores an explanation in @error, unless that is NULL, and returns one
 * of the following errors:
 *
 *   REDLOCK_EINVAL  The variable is not set, the file cannot be read, the text is not a list of
 *                   URLs, or the list has more than REDLOCK_NODES_MAX nodes.
 *   REDLOCK_ENOMEM  Memory could not be allocated.
 */
REDLOCK_API int redlock_nodes_read(struct redlock_nodes **nodes, const char *path,
				   struct redlock_error *error);

/**
 * Parses a list of node URLs from a string.
 *
 * @text has the same format as REDLOCK_NODES, for example "redis://a,redis://b". See
 * redlock_nodes_read() for the details.
 *
 * On success, the function returns 0 and stores the list in *@nodes. The caller must free the list
 * with free(). On failure, it stores an explanation in @error, unless that is NULL, and returns one
 * of the following errors:
 *
 *   REDLOCK_EINVAL  @text is NULL or is not a list of URLs, or the list has more than
 *                   REDLOCK_NODES_MAX nodes.
 *   REDLOCK_ENOMEM  Memory could not be allocated.
 */
REDLOCK_API int redlock_nodes_parse(struct redlock_nodes **nodes, const char *text,
				    struct redlock_error *error);

/* The settings of this machine, as returned by redlock_settings_read(). Later versions of the
 * library may add members at the end. */
struct redlock_settings {
	/* The number of elements in @urls, including any "|" between two lists of nodes. */
	size_t url_count;
	/* The URL of each node. The URLs may contain passwords. */
	const char *const *urls;
	/* The default options, overridden by those in the settings file. You may change the
	 * members. Pass this pointer itself to redlock_client_new(), because a copy of the
	 * structure may be too short. */
	struct redlock_options *options;
	/* The path of the settings file, or NULL if there is none. */
	const char *file;
	/* The source of the URLs, which is either that path or "REDLOCK_NODES". */
	const char *nodes_from;
	/* The line number of each element of @urls, including any "|", or 0 if the element did not
	 * come from a file. */
	const unsigned *lines;
	/* True if the file contains unseen-failovers = accept, in which case there is no need to
	 * warn about nodes whose failovers may go unnoticed. */
	bool accepts_unseen_failovers;
	/* True if the file contains a password and is readable by all users of the machine. */
	bool exposed;
	/* A one-line warning for the program's log, or NULL. It lists the environment variables,
	 * such as REDLOCK_KEY_FORMAT, that are named like a setting and have a different value. The
	 * library ignores such variables. */
	const char *warning;
};

/**
 * Reads the settings of this machine.
 *
 * redlock_client_new() reads the same settings when it is given no nodes, so you need this function
 * only to examine or modify them first.
 *
 * The settings are read from /etc/redlock.conf, or from the file named by the environment variable
 * REDLOCK_CONFIG; see redlock.conf(5). If the environment variable REDLOCK_NODES contains a list of
 * URLs, that list replaces the nodes in the file, while the file's other settings still apply.
 * Programs that run with another user's privileges, such as set-user-ID programs, ignore both
 * variables.
 *
 * On success, the function returns 0 and stores the settings in *@settings. The caller must free
 * them with redlock_settings_free(). On failure, it stores an explanation with the file name and
 * line number in @error, unless that is NULL, and returns one of the following errors:
 *
 *   REDLOCK_EINVAL  The file cannot be read or contains an invalid line, or neither the file nor
 *                   the variable specifies a node. Invalid lines are never skipped.
 *   REDLOCK_ENOMEM  Memory could not be allocated.
 */
#define redlock_settings_read(settings, error)                                                     \
	redlock_settings_read_sized((settings), sizeof(struct redlock_options), (error))
REDLOCK_API int redlock_settings_read_sized(struct redlock_settings **settings, size_t options_size,
					    struct redlock_error *error);

/**
 * Frees the settings, after overwriting any passwords in them. If @settings is NULL, the function
 * does nothing.
 */
REDLOCK_API void redlock_settings_free(struct redlock_settings *settings);

/**
 * Creates a client and starts connecting to its nodes.
 *
 * @urls is an array of @url_count node URLs. @options may be NULL to use the defaults. Unless
 * @error is NULL, it receives an explanation of any failure. All arguments are copied. The client
 * keeps @loop alive until it is closed with redlock_client_close().
 *
 * If @url_count is 0, the client uses the nodes and options that redlock_settings_read() finds, so
 * that all programs on the machine share one configuration. Any member of @options that differs
 * from its default overrides the corresponding setting. If @url_count is not 0, neither the
 * settings file nor REDLOCK_NODES is read.
 *
 * A URL has one of the following forms:
 *
 *   redis://[user[:password]@]host[:port][/db]
 *                        A TCP connection. Enclose IPv6 addresses in brackets, and percent-encode
 *                        reserved characters. The scheme valkey:// is a synonym.
 *   rediss://...         The same, but with TLS 1.2 or later, or the version that the machine's
 *                        policy requires. The server's certificate must be valid and must match the
 *                        host. The scheme valkeys:// is a synonym.
 *   unix:///path[?db=n]  A Unix domain socket.
 *   redis+sentinel://[user:password@]host[:port],host,host/name[/db]
 *                        The master that these Sentinels know by this name. List at least three,
 *                        each by its own address; the default port is 26379. The user and password
 *                        are the master's. If the Sentinels have their own, append
 *                        ?sentinel_password=password, and &sentinel_username=user for an ACL user.
 *   redis+cluster://[user:password@]host[:port][,host...][?voters=3]
 *                        The Redis Cluster of these servers. All locks are in one slot. With
 *                        voters=3, a lock needs two of three slots; the URL must then stand alone
 *                        in its list, and the key format must not have a hash tag.
 *
 * The last two forms name a group of at most 64 Sentinels or Cluster servers, whose failovers the
 * client follows. For TLS, write rediss+sentinel:// or rediss+cluster://. A group's URL is one
 * element of @urls, and counts as one node, or as three with voters=3. A list must not contain a
 * group twice, or beside one of its members. See docs/deployments.md.
 *
 * To specify an old and a new list of nodes, separate them with the element "|". A lock then needs
 * a majority of each list. See redlock_client_set_nodes(), and the procedure for changing servers
 * in docs/operations.md.
 *
 * The library resolves host names on its own threads, using at most one thread per node. A DNS
 * lookup that hangs therefore delays only the node concerned.
 *
 * If ttl_ms has its default value and max_ttl_ms is lower, the TTL is reduced to max_ttl_ms.
 *
 * The function succeeds with a warning in two cases. The first is that TLS files are set although
 * no node has a rediss:// URL; only the URL enables TLS. The second is that an environment variable
 * named like a setting, such as REDLOCK_KEY_FORMAT, differs from the client's option; such
 * variables are ignored. These warnings are sent to on_warning, and are also stored in @error as
 * one line with the status 0. After a success without warnings, the text in @error is "ok".
 *
 * On success, the function returns 0 and stores the client in *@client. Otherwise it returns one of
 * the following errors:
 *
 *   REDLOCK_EINVAL        A URL or option is invalid, a TLS file cannot be used, a node is listed
 *                         twice, or there are more than REDLOCK_NODES_MAX nodes. This error is also
 *                         returned if @url_count is 0 and redlock_settings_read() fails.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss://, but OpenSSL is not available.
 *   REDLOCK_ENOMEM        Memory could not be allocated.
 *   REDLOCK_EENTROPY      The system could not supply random bytes.
 */
REDLOCK_API int redlock_client_new(struct redlock_client **client, struct uv_loop_s *loop,
				   const char *const *urls, size_t url_count,
				   const struct redlock_options *options,
				   struct redlock_error *error);

/**
 * Changes the nodes of a running client.
 *
 * Locks that are held remain held, and locks that are waiting continue to wait. @urls has the same
 * format as for redlock_client_new(). If @url_count is 0, the client rereads the nodes from the
 * settings of this machine. The client's options do not change, with one exception: if the nodes
 * come from settings that specify a credentials file for each node, the client adopts those files
 * too, unless the program supplied its own.
 *
 * The client connects to the new nodes, but keeps using its current lists until two conditions are
 * met. First, a majority of each new list must be able to vote, which the restart guard delays by
 * 61 seconds, by default, on a new server. Second, every lease of this client that could be
 * overlooked by a client with only the new lists must have been renewed or be no longer held. The
 * client then switches lists and calls @cb, which may be NULL, with the status 0.
 *
 * To replace all servers, first give every client both lists ("old | new"), and later only the new
 * one. Never give a client only the new list while another client still has only the old one. The
 * function rejects a list that shares no majority with the current one. Therefore, if a majority of
 * the old nodes is gone for good, the program must create a new client or be restarted.
 *
 * Returns 0 if the change was started. Otherwise nothing changes, @cb is never called, an
 * explanation is stored in @error unless that is NULL, and the function returns one of the
 * following errors:
 *
 *   REDLOCK_EINVAL        The URLs are invalid for one of the reasons given for
 *                         redlock_client_new(), the new lists share no majority with the current
 *                         ones, more than 8 nodes are added at a time, or a new node needs TLS but
 *                         the client was created without TLS nodes. This error is also returned if
 *                         the client has a credentials file for each node, unless both those files
 *                         and the new nodes come from the settings.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss://, but the library was built without OpenSSL.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Memory could not be allocated.
 *
 * @cb receives the status 0 on success, or one of the following errors:
 *
 *   REDLOCK_ECANCELED  A later call to this function superseded this one.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_client_set_nodes(struct redlock_client *client, const char *const *urls,
					 size_t url_count, redlock_quorum_cb cb, void *data,
					 struct redlock_error *error);

/* The callback that is called when a client has been closed. @status is 0 and @unused is NULL.
 * @client still exists during the call, but the program must not use it afterward.
 * redlock_client_drain() takes a callback of the same type, but leaves the client open. */
typedef void (*redlock_close_cb)(struct redlock_client *client, int status, const void *unused,
				 void *data);

/**
 * Closes a client and releases all of its leases.
 *
 * Stop the work that the locks protect before you call this function. redlock_lock_held() returns
 * false from the moment of the call, and on_lost is called with REDLOCK_ECLOSED for each lease that
 * the program had not released. Pending operations also complete with REDLOCK_ECLOSED.
 *
 * The client releases its locks on the nodes in the background, which takes at most one node
 * timeout. Keep the loop running until @cb has been called. Otherwise nothing is released, and each
 * lock remains taken until its TTL expires. @cb may be NULL, in which case you can wait for
 * uv_run() to return, as it does once the client is closed and nothing else keeps the loop alive.
 *
 * You must still free each lock with redlock_lock_free(), either before or after closing the
 * client.
 *
 * Returns 0 on success, or one of the following errors:
 *
 *   REDLOCK_EINVAL   @client is NULL.
 *   REDLOCK_ECLOSED  The client is already closing.
 *   REDLOCK_ETHREAD  The function was called from a thread other than the loop's.
 *   REDLOCK_EFORKED  The function was called in a forked child. @cb is not called, and the child
 *                    must not use the client again.
 */
REDLOCK_API int redlock_client_close(struct redlock_client *client, redlock_close_cb cb,
				     void *data);

/**
 * Stops a client from acquiring locks, and notifies the program when none is held.
 *
 * Use this function for a graceful shutdown, in which the program finishes the work that its locks
 * protect before it closes the client. After the call, redlock_acquire() returns REDLOCK_ECLOSED,
 * pending waits fail with the same error, and the client does not take over leases from other
 * processes. Locks that are already held can be renewed, extended and released as usual.
 *
 * @cb is called once no lock is held, and may call redlock_client_close(). A program that cannot
 * wait that long may close the client earlier.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL   @client or @cb is NULL.
 *   REDLOCK_ENOMEM   Memory could not be allocated.
 *   REDLOCK_ECLOSED  The client is closing. @cb can also receive this status.
 */
REDLOCK_API int redlock_client_drain(struct redlock_client *client, redlock_close_cb cb,
				     void *data);

/**
 * Allows uv_run() to return while the client is idle.
 *
 * This is the equivalent of uv_unref() for a client. A client is idle when it holds no lock and has
 * no operation in progress. A node that hangs delays the return of uv_run() by at most one node
 * timeout.
 *
 * Before it closes the loop, the program must still close the client and run the loop until the
 * client is closed. If @client is NULL, the function does nothing.
 */
REDLOCK_API void redlock_client_unref(struct redlock_client *client);

/* ---- redlock_inspect(3): query the state of the nodes and the owner of a lock ---------------- */

/* The state of the connection to a node. */
enum redlock_node_state {
	/* The node is not connected. The client will retry after a delay. */
	REDLOCK_NODE_DOWN = 0,
	/* The client is resolving the host name, connecting, or performing the handshake. */
	REDLOCK_NODE_CONNECTING,
	/* The node is connected, and votes if guard_ms is 0. */
	REDLOCK_NODE_UP,
	/* The node has failed to answer within the node timeout. */
	REDLOCK_NODE_SUSPECT,
	/* The node is connected but cannot vote. Its error gives the reason. */
	REDLOCK_NODE_BARRED
};

/* Flags for the information that a node hides from its user, and that the library therefore cannot
 * check. */
enum redlock_unseen {
	/* INFO server is unavailable, so the library cannot detect that the node was restarted from
	 * an old copy of its data, or that two URLs lead to the same server. */
	REDLOCK_UNSEEN_PROCESS = 1,
	/* CONFIG GET is unavailable, so the library cannot check whether the node writes every
	 * change to disk. */
	REDLOCK_UNSEEN_DISK = 2,
	/* INFO memory is unavailable, so the library cannot check whether the node may evict locks
	 * when its memory is full. */
	REDLOCK_UNSEEN_EVICTION = 4,
	/* The library cannot read the node's clock. */
	REDLOCK_UNSEEN_CLOCK = 8
};

/* The part of an inspection that describes one node. Strings whose value is unknown are empty. */
struct redlock_node_status {
	/* The node's host:port or socket path, without credentials. */
	const char *address;
	/* The state of the connection. */
	enum redlock_node_state state;
	/* The server software, which is "redis" or "valkey". */
	const char *product;
	/* The server's version, such as "7.0.15". */
	const char *version;
	/* The role that the server reports, such as "master" or "replica". */
	const char *role;
	/* The reason why the node cannot vote or did not report the owner, or an empty string. */
	const char *error;
	/* The round-trip time of this inspection in microseconds, or 0 if the node did not
	 * answer. */
	uint32_t rtt_us;
	/* The time until the node can vote, whether early or after its restart guard, or 0 if it
	 * does not have to wait. */
	uint64_t guard_ms;
	/* True if the node is known to write every change to disk. */
	bool durable;
	/* True if the next five members, from @held to in_line, are known. */
	bool answered;
	/* True if the resource's key exists on this node. */
	bool held;
	/* The owner token that is stored in the key, or REDLOCK_OWNER_READERS. Keep the token
	 * secret, because any client that knows it can release the lock. */
	const void *owner;
	/* The length of the owner token, in bytes. */
	size_t owner_len;
	/* The time until the key expires, or -1 if it never does. */
	int64_t remaining_ms;
	/* The number of clients in the queue for the resource, up to 1000. It is -1 if the number
	 * is unknown, or if no client has permission to queue. */
	int32_t in_line;
	/* The server's mode, which is "standalone", "cluster" or "sentinel". This member and the
	 * following ones date from the client's most recent handshake with the node. */
	const char *mode;
	/* The server's maxmemory-policy, such as "noeviction". */
	const char *eviction;
	/* The amount by which the node's wall clock is ahead of the local clock. It is unknown if
	 * @unseen includes REDLOCK_UNSEEN_CLOCK. */
	int64_t clock_ahead_ms;
	/* The position in the list, counting from 1, of another node that is the same server, or 0
	 * if there is none. */
	unsigned same_as;
	/* A bitwise OR of enum redlock_unseen flags. It is 0 while the node is not connected. */
	unsigned unseen;
	/* The permissions that the node has denied to its user since the handshake, in the syntax
	 * of ACL SETUSER, such as "+info +config|get". */
	const char *lacks;
};

/* The latest answer of a witness, which is a Sentinel or a server of a Cluster. */
struct redlock_witness_status {
	/* The host:port of the witness. */
	const char *address;
	/* The host:port of the master that it names, or an empty string. */
	const char *master;
	/* The configuration epoch of that master. Witnesses agree only if their epochs do. */
	uint64_t epoch;
	/* The reason why the witness does not answer, or an empty string. */
	const char *error;
	/* The code of that error. An inspection does not wait for more than a majority, so this is
	 * REDLOCK_NODE_ERROR_CONNECTING until a witness has answered or failed for the first time.
	 */
	enum redlock_node_error error_code;
};

/* The state of a node that is a Sentinel group, or a voter in a Cluster. */
struct redlock_group_status {
	/* The kind of group, which is "sentinel" or "cluster". */
	const char *kind;
	/* The host:port of the master, or an empty string if no majority names one. */
	const char *master;
	/* True if the master is connected, and had a replica at the time of the handshake. */
	bool has_replica;
	/* The index of the group's first node. The three voters of a Cluster have the same value,
	 * and list the same witnesses in the same order. */
	size_t first_voter;
	/* The size of the group, including witnesses that do not answer. */
	size_t total;
	/* The number of witnesses that must name the same master. */
	size_t quorum;
	/* The largest number of witnesses that currently do. */
	size_t agree;
	/* The number of elements in @witnesses. It differs from @total if the address of a witness
	 * is unknown, or if the URL lists one that has left the group. */
	size_t witness_count;
	/* An array with one element for each witness. */
	const struct redlock_witness_status *witnesses;
};

/* The result of redlock_inspect(). It is valid only until the callback returns. */
struct redlock_inspection {
	/* The number of nodes. */
	size_t node_count;
	/* The number of nodes that must agree. */
	size_t quorum;
	/* An array with one element for each node. */
	const struct redlock_node_status *nodes;
	/* An array that indicates, for each node, whether it currently grants locks. Even a
	 * connected node may refuse them, for example because it is new, its memory is full, or its
	 * user lacks a permission. The node's error gives the reason. */
	const bool *can_vote;
	/* The number of nodes that can vote. This client cannot acquire a lock if the number is
	 * less than the quorum or, with two lists of nodes, if either list lacks its own quorum. */
	size_t voters;
	/* The number of lists of nodes, which is 1 or 2. */
	size_t list_count;
	/* The lists of nodes. If there are two, the old list comes first. */
	const struct redlock_list *lists;
	/* The conflicting settings of other clients, as described in redlock_report(3). */
	const char *mismatch;
	/* The holder of the lock on the resource, as redlock_peek() would report it from the same
	 * answers. It is NULL if no resource was given, or if the answers are inconclusive. */
	const struct redlock_holder *holder;
	/* A bit mask in which bit i is set if nodes[i] has the holder's key. If there is no holder,
	 * the mask refers to the owner that has keys on the most nodes. */
	uint32_t holder_nodes;
	/* An array with the error code of each node. */
	const enum redlock_node_error *error_codes;
	/* An array with a pointer for each node, which is NULL if the node is a single server. */
	const struct redlock_group_status *const *groups;
};

/* The callback that receives the result of redlock_inspect(). @status is 0 or REDLOCK_ECLOSED. With
 * a Sentinel or Cluster URL, it can also be REDLOCK_ENOMEM. */
typedef void (*redlock_inspect_cb)(struct redlock_client *client, int status,
				   const struct redlock_inspection *inspection, void *data);

/**
 * Queries the state of every node, and optionally the owner of a resource.
 *
 * The result shows whether each node would grant a lock and, if not, why. The @unseen member of
 * each node lists what could not be checked. Unless @resource is NULL, the result also shows which
 * owner holds @resource. The inspection does not modify the nodes.
 *
 * The operation takes at most one node timeout, plus one connect timeout for nodes that are still
 * connecting. It can take twice as long if @resource appears to be free.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL   @client or @cb is NULL, or @resource is longer than 64 KiB.
 *   REDLOCK_ECLOSED  The client is closing. @cb can also receive this status.
 *   REDLOCK_ENOMEM   Memory could not be allocated.
 */
REDLOCK_API int redlock_inspect(struct redlock_client *client, const void *resource,
				size_t resource_len, redlock_inspect_cb cb, void *data);

/* The holder of a lock, which is either one owner or a group of readers. */
struct redlock_holder {
	/* True if a quorum of the nodes has the same owner token. Otherwise no client holds the
	 * lock. */
	bool held;
	/* The time until the lease expires unless it is renewed. It is -1 if the key never expires
	 * or the lock is not held. */
	int64_t remaining_ms;
	/* The NUL-terminated owner token, or REDLOCK_OWNER_READERS. A longer token, which another
	 * library may have set, is truncated. Keep the token secret, because any client that knows
	 * it can release the lock. A key that expires but is not a string, such as the lock of
	 * Redisson, has no token and is reported as "redlock:other-type". */
	char owner[REDLOCK_TOKEN_MAX + 1];
	/* The length of the owner token before any truncation, in bytes. */
	size_t owner_len;
};

/* The callback that receives the result of redlock_peek(). @holder is valid only until the callback
 * returns. */
typedef void (*redlock_peek_cb)(struct redlock_client *client, int status,
				const struct redlock_holder *holder, void *data);

/**
 * Checks whether any client holds the lock on @resource, and for how much longer.
 *
 * The query does not modify the nodes. @cb is called as soon as the answers are conclusive, so a
 * node that hangs delays the result only if its answer is decisive. A lock is reported as free only
 * after a second round of answers, because a lease can move between nodes when it is renewed.
 *
 * The holder can change at any moment, so the only way to be sure that a lock is available is to
 * acquire it.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL   @client, @resource or @cb is NULL, or @resource is empty or longer than
 *                    64 KiB.
 *   REDLOCK_ECLOSED  The client is closing.
 *   REDLOCK_ENOMEM   Memory could not be allocated.
 *
 * @cb receives the status 0 on success, or one of the following errors:
 *
 *   REDLOCK_ENOQUORUM  The result is inconclusive, because too few nodes answered or the nodes
 *                      cannot vote yet.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_peek(struct redlock_client *client, const void *resource,
			     size_t resource_len, redlock_peek_cb cb, void *data);

/* The callback that receives the result of redlock_peek_ex(). @holder and @report are valid only
 * until the callback returns. */
typedef void (*redlock_peek_ex_cb)(struct redlock_client *client, int status,
				   const struct redlock_holder *holder,
				   const struct redlock_report *report, void *data);

/**
 * Works like redlock_peek(), but also reports the answer of each node.
 *
 * If the query fails, pass the report to redlock_report_text() to find out why. A node that has the
 * key has the vote REDLOCK_VOTE_HELD, and one on which the lock is free has REDLOCK_VOTE_GRANTED.
 */
REDLOCK_API int redlock_peek_ex(struct redlock_client *client, const void *resource,
				size_t resource_len, redlock_peek_ex_cb cb, void *data);

/**
 * Return the number of nodes and the size of the quorum, respectively.
 *
 * The quorum is node_count / 2 + 1. With two lists of nodes, the functions return the number of
 * distinct nodes and the smallest number of nodes that can form a majority of both lists.
 *
 * redlock_client_quorum() always returns the size of a majority. The number of nodes that must
 * currently agree is larger while the client relies on early votes, and is available in reports and
 * inspections.
 */
REDLOCK_API size_t redlock_client_node_count(const struct redlock_client *client);
REDLOCK_API size_t redlock_client_quorum(const struct redlock_client *client);

/**
 * Returns a description of the other clients' settings that conflict with this client's.
 *
 * The string is the same as the @mismatch member described in redlock_report(3), and is valid until
 * the loop runs again. It is empty if no conflict is known or @client is NULL. The function does
 * not contact the nodes, so a long-running program can call it periodically.
 */
REDLOCK_API const char *redlock_client_mismatch(const struct redlock_client *client);

/* ---- redlock_find_clients(3): list the clients that hold or wait for a distributed lock ------ */

/* The relationship of a client to a resource. The values never change. */
enum redlock_role {
	/* The client holds the lock exclusively. */
	REDLOCK_ROLE_HOLDER = 0,
	/* The client holds the lock as a reader, possibly together with other readers. */
	REDLOCK_ROLE_READER = 1,
	/* The client holds a permit of the semaphore with that name. */
	REDLOCK_ROLE_PERMIT = 2,
	/* The client is waiting in the queue on the nodes. */
	REDLOCK_ROLE_WAITING = 3
};

/* A client that holds a lock or is waiting for it. */
struct redlock_client_info {
	/* The client's relationship to the resource. */
	enum redlock_role role;
	/* For REDLOCK_ROLE_PERMIT, the number of the permit, counting from 0. */
	unsigned slot;
	/* The number of nodes that report this client, which is at least a quorum. */
	size_t nodes;
	/* The time left on the client's lease. It is -1 if the client is waiting or the key never
	 * expires. */
	int64_t remaining_ms;
	/* The time at which the client requested the lock, in milliseconds since the Unix epoch, or
	 * -1 if it is unknown. If the client had to wait, it acquired the lock later than this. */
	int64_t asked_ms;
	/* The first characters of the client's owner token, which are not secret. */
	const char *token;
	/* An identifier of the lease. It is the same for all resources that were acquired together
	 * as one lock. */
	uint32_t lease;
	/* The host on which the client runs. If the client could not be identified, then @host,
	 * @user and @purpose are empty strings, and @pid is 0. */
	const char *host;
	/* The user account under which the client runs on that host. */
	const char *user;
	/* The client's purpose. See the option of that name in redlock_client_new(). */
	const char *purpose;
	/* The client's process ID. */
	uint32_t pid;
	/* The reason why the client could not be identified, or an empty string if it was. */
	const char *unknown;
};

/* The result of redlock_find_clients(). It is valid only until the callback returns. */
struct redlock_clients {
	/* The number of nodes. */
	size_t node_count;
	/* The size of a majority, as returned by redlock_client_quorum(). */
	size_t quorum;
	/* The number of nodes that answered. If it is less than the quorum, nothing is known about
	 * the clients. */
	size_t answers;
	/* The number of elements in @clients. */
	size_t count;
	/* The holders, followed by the waiting clients in queue order. At most 100 readers and 100
	 * waiting clients are listed. */
	const struct redlock_client_info *const *clients;
	/* The number of readers, up to 1000. */
	size_t readers;
	/* The number of permits that are held. */
	size_t permits;
	/* The number of clients in the queue, up to 1000. Clients that wait by polling are not
	 * counted. */
	size_t waiting;
};

/* The callback that receives the result of redlock_find_clients(). @status is 0, REDLOCK_ECLOSED or
 * REDLOCK_ENOMEM. */
typedef void (*redlock_clients_cb)(struct redlock_client *client, int status,
				   const struct redlock_clients *clients, void *data);

/**
 * Lists the clients that hold @resource, as a lock or a semaphore, and those that are waiting for
 * it.
 *
 * The query does not modify the nodes. It takes at most two node timeouts, plus one connect timeout
 * for nodes that are still connecting.
 *
 * An owner token identifies the client that generated it, and the names of that client's
 * connections contain its host, user, process and purpose. A client can therefore be identified as
 * long as it is connected, provided that the node's user has the permission +client|list. Each node
 * has to scan all of its connections to answer, so use this function for diagnosis rather than for
 * polling.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL   @client, @resource or @cb is NULL, or @resource is empty or longer than
 *                    64 KiB.
 *   REDLOCK_ECLOSED  The client is closing. @cb can also receive this status.
 *   REDLOCK_ENOMEM   Memory could not be allocated. @cb can also receive this status.
 */
REDLOCK_API int redlock_find_clients(struct redlock_client *client, const void *resource,
				     size_t resource_len, redlock_clients_cb cb, void *data);

/* ---- redlock_client_stats(3): get statistics about a client and its nodes -------------------- */

/* The statistics of a client. Members whose names end in "_now" are current values, and the others
 * are totals since the client was created. */
struct redlock_stats {
	/* The number of attempts to acquire a lock, each of which is one round of votes. */
	uint64_t attempts;
	/* The number of leases acquired, including those handed over by another lock. */
	uint64_t grants;
	/* The number of attempts that failed because another owner held the lock on too many
	 * nodes. */
	uint64_t refused_held;
	/* The number of attempts that failed because too few nodes could vote. */
	uint64_t refused_no_quorum;
	/* The number of attempts that a quorum granted too late for the lease to be usable. */
	uint64_t refused_late;
	/* The number of acquires that waited behind another lock of this client. */
	uint64_t waits_client;
	/* The number of acquires that waited in the queue on the nodes. */
	uint64_t waits_line;
	/* The number of acquires that waited by polling. */
	uint64_t waits_pauses;
	/* The number of leases acquired after a notification from a node. */
	uint64_t called;
	/* The number of leases handed over between locks of this client. */
	uint64_t handed_on;
	/* The number of renewals that a quorum granted. */
	uint64_t renewals;
	/* The number of renewals that failed. */
	uint64_t renewals_failed;
	/* The number of leases released on the nodes. */
	uint64_t releases;
	/* The number of leases that expired or were lost before they were released. */
	uint64_t losses;
	/* The number of locks that exist. */
	uint64_t locks_now;
	/* The number of locks that are held. */
	uint64_t held_now;
	/* The number of locks that are waiting. */
	uint64_t waiting_now;
	/* The number of pending releases, summed over all nodes. */
	uint64_t debts_now;
};

/* The number of buckets in the @rtt histogram of struct redlock_node_stats. */
#define REDLOCK_RTT_BUCKETS 20

/* The statistics of one node. The counters are not reset when the client reconnects. */
struct redlock_node_stats {
	/* The node's host:port or socket path. The string is valid as long as the node belongs to
	 * the client. */
	const char *address;
	/* The state of the connection. See redlock_inspect(). */
	enum redlock_node_state state;
	/* The number of commands sent to the node. */
	uint64_t requests;
	/* The number of replies, including errors. */
	uint64_t replies;
	/* The number of error replies. */
	uint64_t errors;
	/* The number of commands that were not answered within the node timeout. */
	uint64_t timeouts;
	/* The number of replies that arrived after the node timeout. */
	uint64_t late_replies;
	/* The number of connections that completed the handshake. */
	uint64_t connects;
	/* The number of those connections that have since been closed or lost. */
	uint64_t disconnects;
	/* The number of commands that are awaiting a reply. */
	uint64_t in_flight_now;
	/* The number of pending releases, which are those that the node has not yet confirmed. */
	uint64_t debts_now;
	/* The time until the node's restart guard expires. If can_vote_now is 1 before then, the
	 * node is voting early, and its list cannot tolerate the failure of any node. */
	uint64_t guard_now_ms;
	/* The sum of all round-trip times, in microseconds. */
	uint64_t rtt_sum_us;
	/* A histogram of the round-trip times. Bucket i counts the replies that took less than 64
	 * << i microseconds and do not fall into an earlier bucket. The last bucket counts all
	 * remaining replies. */
	uint64_t rtt[REDLOCK_RTT_BUCKETS];
	/* 1 if the node could vote the last time that a lock or redlock_inspect() sent it a
	 * request, and 0 otherwise. */
	uint64_t can_vote_now;
};

/**
 * Get the statistics of a client or of one of its nodes, respectively.
 *
 * The result is stored in @stats. @node is the index of the node, counting from 0. If the library
 * is older than the program's header, members that it does not know are set to 0. The cost of a
 * call grows with the number of locks.
 *
 * Both return 0 on success, or the following error:
 *
 *   REDLOCK_EINVAL  An argument is NULL, or there is no such node.
 */
#define redlock_client_stats(client, stats)                                                        \
	redlock_client_stats_sized((client), (stats), sizeof *(stats))
REDLOCK_API int redlock_client_stats_sized(const struct redlock_client *client,
					   struct redlock_stats *stats, size_t size);
#define redlock_client_node_stats(client, node, stats)                                             \
	redlock_client_node_stats_sized((client), (node), (stats), sizeof *(stats))
REDLOCK_API int redlock_client_node_stats_sized(const struct redlock_client *client, size_t node,
						struct redlock_node_stats *stats, size_t size);

/**
 * Formats all statistics in the Prometheus text exposition format, version 0.0.4.
 *
 * Unless @label is NULL, each sample has a label named "client" with that value.
 *
 * Like snprintf(), the function writes as much as fits into the @size bytes at @text, adds a
 * terminating NUL, and returns the length of the complete text. To find out how long the text is,
 * call it with a @size of 0.
 *
 * Two metrics describe the health of a node:
 *
 *   redlock_node_can_vote  Whether the node could vote the last time that a lock or
 *                          redlock_inspect() sent it a request, as in can_vote_now. Use this metric
 *                          for alerts. A program that rarely acquires locks should call
 *                          redlock_inspect() before it exports its statistics.
 *   redlock_node_up        Whether the node is connected, is answering, and is not waiting after a
 *                          restart. A node that is up may still refuse locks.
 */
REDLOCK_API size_t redlock_client_stats_text(const struct redlock_client *client, const char *label,
					     char *text, size_t size);

/* ---- redlock_lock_new(3): create and free a distributed lock --------------------------------- */

/* The options of a lock. Initialize the structure with redlock_lock_options_init(), then change the
 * members that you need. All times are in milliseconds. */
struct redlock_lock_options {
	/* The size of the structure, which redlock_lock_options_init() sets. Do not change it. */
	size_t size;
	/* The duration of a lease. Without auto_renew, a lease starts with at least 98% of this
	 * time (or of max_hold_ms, if that is shorter), less the drift allowance and the time that
	 * the nodes took to answer. Default: 0, which selects the client's TTL. */
	uint32_t ttl_ms;
	/* The remaining validity below which on_at_risk is called. Default: 0, which selects one
	 * third of the TTL, or of max_hold_ms if that is shorter. */
	uint32_t at_risk_ms;
	/* The maximum time for which the lock is held. The lease expires after this time, no matter
	 * how often it is renewed. It must be more than 2 ms, and longer than the nodes take to
	 * answer. Default: 0, which means no limit. */
	uint64_t max_hold_ms;
	/* Renews the lease automatically, every third of its TTL, until it is released.
	 * Default: false. */
	bool auto_renew;
	/* Obtains a fencing token with each lease; see redlock_lock_fence(). Default: false. */
	bool fence;
	/* A caller-supplied owner token to use instead of random ones; see redlock_lock_new(). The
	 * token is copied. Default: NULL. */
	const void *token;
	/* The length of the token, from 1 to REDLOCK_TOKEN_MAX bytes. */
	size_t token_len;
	/* A callback that is called when the lease is about to expire without having been renewed,
	 * or just before on_lost if a renewal finds that the keys were deleted. It is skipped if
	 * the lease has already expired, for example while the process was paused, so stop the work
	 * in on_lost too. The status is always 0. In the report, validity_ms is the time that
	 * remains, and @reason is the error code of the last renewal. redlock_report_text()
	 * explains why the lease is at risk. Default: NULL. */
	redlock_lock_cb on_at_risk;
	/* A callback that is called when the program loses a lease that it has not released. The
	 * status is REDLOCK_EEXPIRED if the lease expired, REDLOCK_ELOST if a renewal found that
	 * another client may have held the lock, and REDLOCK_ECLOSED after redlock_client_close().
	 * Default: NULL. */
	redlock_lock_cb on_lost;
	/* A pointer that is passed to on_at_risk, on_lost and on_waiting. */
	void *data;
	/* Makes the lock a reader. Several readers can hold the lock at the same time, but never
	 * together with a writer, which is any lock without this option. It cannot be combined with
	 * @fence, or with the client's node_may_change. Default: false. */
	bool shared;
	/* A callback that reports, once a second, why redlock_acquire() is still waiting. See that
	 * function for the details. Default: NULL. */
	redlock_lock_cb on_waiting;
	/* If redlock_lock_new() fails, it stores the error code and an explanation here before it
	 * returns, such as "ttl_ms: 90000 is above the client's max_ttl_ms, 60000 ms".
	 * Default: NULL. */
	struct redlock_error *error;
	/* Allows any number of threads to share a mutex, which then behaves as if each thread had
	 * its own. This option is valid only for redlock_mutex_new(), and cannot be combined with
	 * @token. Default: false. */
	bool per_thread;
	/* Makes redlock_acquire() stop waiting and fail with REDLOCK_EHELD once another owner has
	 * held the lock on a quorum of the nodes for one node timeout. Use this for work that only
	 * one of several machines should do. Allow a wait of several seconds, and treat every other
	 * failure as an error. The wait continues while competing clients split the votes, and
	 * while too few nodes can vote. It fails with REDLOCK_ENOQUORUM if another owner may have
	 * held the lock in the meantime, because the work may already have been done. Readers do
	 * not count as another owner, and for a lock on several resources only the first resource
	 * is considered. Identifying the owner requires permission to run scripts on the nodes. If
	 * the lock is refused and the owner cannot be read, it also fails with REDLOCK_ENOQUORUM,
	 * and the report has the errors of the nodes. A client that is cut off from the nodes can
	 * miss another owner's lease, so the winner should hold the lock for longer than the others
	 * wait. Default: false. */
	bool unless_held;
	/* Encodes the TTL in the owner token, where it replaces half of the random characters. Use
	 * this for a lease that another process will take over. That process sets both this option
	 * and @token, and so renews the lease with the same TTL. It falls back to ttl_ms if the
	 * token contains no TTL, or one that exceeds max_ttl_ms. Default: false. */
	bool ttl_in_token;
	/* The maximum time for which redlock_acquire() keeps waiting while too few nodes can vote.
	 * After that, it fails with REDLOCK_ENOQUORUM, even if it would have waited longer for
	 * another owner. Use 1 to fail immediately. Default: 0, which means that only the overall
	 * wait time applies. */
	uint64_t quorum_wait_ms;
	/* Makes the lock one permit of a semaphore that allows this many holders at a time, at most
	 * 64; see redlock_lock_new(). It cannot be combined with @token, @shared, unless_held or
	 * several resources. Default: 0, which creates an ordinary lock. */
	uint32_t permits;
	/* Reserved for the library; do not change it. It occupies what would otherwise be padding,
	 * so that any new option increases the size of the structure. */
	uint32_t reserved;
};

/** Initializes the options of a lock to their defaults. */
#define redlock_lock_options_init(options)                                                         \
	redlock_lock_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_lock_options_init_sized(struct redlock_lock_options *options, size_t size);

/**
 * Creates a lock for @resource.
 *
 * The resource name may contain arbitrary bytes, must be between 1 byte and 64 KiB long, and is
 * copied. For a NUL-terminated name, pass REDLOCK_TEXT as @resource_len. @options may be NULL to
 * use the defaults. The function does not contact the nodes; call redlock_acquire() to acquire the
 * lock.
 *
 * If the protected work may outlast one lease, enable automatic renewal, as in the following
 * example. Stop the work and release the lock in on_at_risk. If on_lost is called while the work is
 * still running, abandon it.
 *
 *	redlock_lock_options_init(&options);
 *	options.auto_renew = true;
 *	options.on_at_risk = stop_the_work;
 *	options.on_lost = abandon_the_work;
 *	status = redlock_lock_new(&lock, client, "jobs:42", REDLOCK_TEXT, &options);
 *
 * The @token option lets a process take over a lease that another process acquired. With a
 * caller-supplied token, redlock_extend() and redlock_release() work even though the lease was not
 * acquired through this lock object. The first process passes on the result of redlock_lock_token()
 * and then calls redlock_leave(). Parties that must exclude each other must never use the same
 * token. Readers cannot have a caller-supplied token.
 *
 * If you acquire with caller-supplied tokens, use a new one for each acquisition, because a delayed
 * release deletes any later lease that has the same token. Within one client, a reused token
 * tolerates a command that is executed up to one TTL after its connection was closed or lost.
 * Another process must wait that long after the token's former user has closed its client or
 * exited, unless it only takes over the lease. See "Reusing a token" in docs/leases.md. A node is
 * not asked to grant a token until it has answered the last release of it, so an attempt that
 * follows another one immediately may fail with REDLOCK_ENOQUORUM.
 *
 * The @shared option makes the lock a reader, which requires permission to run scripts on every
 * node. Readers and writers wait in the same queue, so neither can starve the other. When the first
 * reader's turn comes, all waiting readers acquire the lock together. A reader cannot be
 * upgraded to a writer, and a program that requests the write lock while it holds the read lock
 * ends up waiting for itself.
 *
 * The @permits option makes the lock a permit of the semaphore @resource, whose name must be at
 * least 3 bytes shorter than 64 KiB. redlock_acquire() then acquires any free slot, in the way that
 * redlock_semaphore(3) describes, and stores its number in the report. The other functions apply to
 * the lease of that slot, with two exceptions: redlock_lock_resource() returns the name of the
 * semaphore, and redlock_leave() is not supported. Fencing tokens of different slots cannot be
 * compared. A semaphore does not exclude an ordinary lock of the same name, even if it has only one
 * permit.
 *
 * On success, the function returns 0 and stores the lock in *@lock. On failure, it stores an
 * explanation in @options->error, if that is set, and returns one of the following errors:
 *
 *   REDLOCK_EINVAL        @resource is NULL, empty or too long, or its key ends in ":fence",
 *                         ":line:on" or ":readers", which are reserved for the helper keys of other
 *                         locks. This error is also returned if the token is too long or equals
 *                         REDLOCK_OWNER_READERS, if the TTL exceeds the client's max_ttl_ms or is
 *                         too short to leave any validity, if both @shared and @fence are set, if
 *                         @permits is too large or conflicts with another option, or if per_thread
 *                         is set.
 *   REDLOCK_EUNSUPPORTED  The client has node_may_change set, and the lock is a reader or has a
 *                         caller-supplied token.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Memory could not be allocated.
 */
REDLOCK_API int redlock_lock_new(struct redlock_lock **lock, struct redlock_client *client,
				 const void *resource, size_t resource_len,
				 const struct redlock_lock_options *options);

/* One of the resources that are passed to redlock_lock_new_all(). */
struct redlock_resource {
	/* The name of the resource, which may contain arbitrary bytes. */
	const void *bytes;
	/* The length of the name, from 1 byte to 64 KiB, or REDLOCK_TEXT. */
	size_t len;
};

/**
 * Creates a single lock for several resources, which are acquired either all together or not at
 * all.
 *
 * @resources is an array of @count resources in any order, where @count is between 1 and
 * REDLOCK_RESOURCES_MAX. All arguments are copied. The lock excludes every other lock on any of
 * these resources.
 *
 * The lock has one lease and one owner token, and all functions treat it like a lock on a single
 * resource. Each node checks, sets, extends and deletes all of its keys atomically. If the keys of
 * one resource are lost, the entire lease is lost.
 *
 * A lock on more than one resource has no fencing token, cannot be a reader, and requires
 * permission to run scripts on every node. It waits by polling, and queues only behind locks of the
 * same client for the same resources. It may therefore wait for a long time if other clients are
 * constantly queueing for one of the resources. To avoid that, acquire single renewing locks in
 * sorted order, and check that all of them are held before the work starts.
 *
 * On success, the function returns 0 and stores the lock in *@lock. Otherwise it returns one of the
 * following errors:
 *
 *   REDLOCK_EINVAL        A resource or option is invalid for one of the reasons given for
 *                         redlock_lock_new(), @count is out of range, a resource is listed twice,
 *                         or @fence, @shared or @permits is set for more than one resource.
 *   REDLOCK_EUNSUPPORTED  The client has node_may_change set, and the lock has more than one
 *                         resource, has a caller-supplied token, or is a reader.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Memory could not be allocated.
 */
REDLOCK_API int redlock_lock_new_all(struct redlock_lock **lock, struct redlock_client *client,
				     const struct redlock_resource *resources, size_t count,
				     const struct redlock_lock_options *options);

/**
 * Frees a lock, and releases it if it is held.
 *
 * The release takes place in the background, and on_lost is not called. If an operation is pending,
 * its callback is still called, with REDLOCK_ECANCELED, and must not use the lock. If @lock is
 * NULL, the function does nothing.
 */
REDLOCK_API void redlock_lock_free(struct redlock_lock *lock);

/**
 * Returns the name of the lock's resource.
 *
 * For a lock on several resources, the names are sorted bytewise and separated by a comma and a
 * space. The string is NUL-terminated, and is valid as long as the lock exists. Unless @len is
 * NULL, the length of the string is stored in *@len.
 */
REDLOCK_API const char *redlock_lock_resource(const struct redlock_lock *lock, size_t *len);

/**
 * Returns the data pointer that is passed to on_at_risk, on_lost and on_waiting. It is initially
 * the @data member of the lock's options.
 */
REDLOCK_API void *redlock_lock_data(const struct redlock_lock *lock);

/** Sets the data pointer that is passed to on_at_risk, on_lost and on_waiting. */
REDLOCK_API void redlock_lock_set_data(struct redlock_lock *lock, void *data);

/* ---- redlock_acquire(3): acquire a distributed lock ------------------------------------------ */

/**
 * Acquires the lock, waiting up to @wait_ms milliseconds for it to become available.
 *
 * If @wait_ms is 0, the client makes one attempt. With REDLOCK_WAIT_FOREVER, it waits until the
 * lock is acquired or redlock_cancel() is called. An attempt that shows neither a holder nor an
 * outage is repeated up to six times, for example if competing clients have split the votes. The
 * first attempt and its repeats always run to completion, even if they take longer than @wait_ms.
 *
 * If too few nodes answer on existing connections, the attempt is repeated once on new ones, unless
 * the lock has a caller-supplied token. An outage is therefore reported after about two node
 * timeouts, or three if the nodes accept the new connections just in time.
 *
 * In each attempt, the client sends a request with a new owner token to all nodes in parallel, and
 * decides as soon as their answers are conclusive. If another owner holds the lock, the client
 * waits in a queue on the nodes, which notify the next client when the lock is released. If too few
 * nodes allow the client to queue, it polls with increasing random delays instead. In either case,
 * it also retries when the other owner's lease is due to expire.
 *
 * Locks of the same client that wait for the same resource form a local queue. Only the first of
 * them waits on the nodes, and the others follow in the order of their calls. A wait can therefore
 * time out before the lock has contacted any node. If no reply has shown by then what is in the
 * way, the lock makes one attempt to find out, so the result can come after @wait_ms. The same
 * applies when a very large number of locks start waiting at the same time, because they take turns
 * sending their requests. Readers form a separate local queue, which each enters after a refusal,
 * and which they leave together.
 *
 * While the lock is waiting, its on_waiting callback receives the reason, together with the answer
 * of each node. The callback is first called after one second, and then about once a second until
 * @cb is called. It may call any function of the library, including redlock_cancel(). Its status is
 * one of the following:
 *
 *   REDLOCK_EHELD      Another owner holds the lock, for at most remaining_ms unless it renews its
 *                      lease. The @ahead member of the report is the number of clients ahead of
 *                      this one in the queue.
 *   REDLOCK_ENOQUORUM  Too few nodes can vote. The report gives the reason for each node.
 *   REDLOCK_EEXPIRED   A quorum granted the lock, but too late for the lease to be usable.
 *   REDLOCK_EMISMATCH  Other clients have conflicting settings. See the client's @mismatch option.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL   @lock or @cb is NULL.
 *   REDLOCK_EBUSY    The lock is already held, an operation is in progress, or the callback of an
 *                    earlier operation has not been called yet.
 *   REDLOCK_ECLOSED  The client is closing or draining.
 *
 * @cb receives a status and a report; see redlock_report(3). If the status is 0, the lock is held,
 * and the report's validity_ms is the time for which the lease is valid. Otherwise the lock is not
 * held, and the client releases it on every node that may have granted it. The possible errors are:
 *
 *   REDLOCK_EHELD      Another owner holds the lock, and either @wait_ms was 0 or unless_held is
 *                      set.
 *   REDLOCK_ETIMEDOUT  The wait timed out, and the last attempt found the lock held.
 *   REDLOCK_ENOQUORUM  Too few nodes can vote, for the reasons given in the report. Other clients
 *                      may nevertheless hold the lock or be able to acquire it.
 *   REDLOCK_EEXPIRED   A quorum granted the lock, but too late for the lease to be usable.
 *   REDLOCK_EMISMATCH  Other clients have conflicting settings, and this client is configured with
 *                      REDLOCK_MISMATCH_REFUSE.
 *   REDLOCK_ECANCELED  redlock_cancel() or redlock_lock_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() or redlock_client_drain() was called.
 *   REDLOCK_ENOMEM     Memory could not be allocated.
 *   REDLOCK_EENTROPY   The system could not supply random bytes for an owner token.
 */
REDLOCK_API int redlock_acquire(struct redlock_lock *lock, uint64_t wait_ms, redlock_lock_cb cb,
				void *data);

/* ---- redlock_extend(3): renew the lease of a distributed lock -------------------------------- */

/**
 * Renews the lease for its full TTL.
 *
 * You do not need to call this function if the lock was created with the auto_renew option of
 * redlock_lock_new().
 *
 * The renewal succeeds if a quorum grants it before the current lease expires, and it restores the
 * key on any node that has lost it. If the renewal fails, the current lease remains valid until it
 * expires, unless the status is REDLOCK_ELOST. A lease that has expired is never renewed.
 *
 * A lock with a caller-supplied token does not have to be held. If a quorum of the nodes has the
 * key with that token, @lock takes over the lease. If such a takeover fails, the lock is not held,
 * no key is deleted, and on_lost is not called.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL    @lock or @cb is NULL.
 *   REDLOCK_EEXPIRED  The lock has no caller-supplied token and holds no lease, because the lease
 *                     was released or on_lost has reported its loss. This error is also returned if
 *                     the lease has just expired, in which case on_lost is called next.
 *   REDLOCK_EBUSY     An operation is in progress, or on_lost or the callback of an earlier
 *                     operation is still due to be called.
 *   REDLOCK_ECLOSED   The client is closing.
 *   REDLOCK_ENOMEM    Memory could not be allocated.
 *
 * @cb receives the status 0 on success, or one of the following errors:
 *
 *   REDLOCK_ENOQUORUM  Too few nodes granted the renewal. Try again while the lease is still valid.
 *   REDLOCK_ELOST      The lease's key was deleted on so many nodes that another client may hold
 *                      the lock. The lock is no longer held, and on_lost is called next. The
 *                      remaining keys are deleted when the lock is released, freed or acquired
 *                      again.
 *   REDLOCK_EEXPIRED   The lease expired before a quorum granted the renewal. on_lost is called
 *                      next.
 *   REDLOCK_ECANCELED  redlock_cancel(), redlock_release(), redlock_leave() or redlock_lock_free()
 *                      was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_extend(struct redlock_lock *lock, redlock_lock_cb cb, void *data);

/* ---- redlock_release(3): release or pass on a distributed lock, or cancel an operation ------- */

/**
 * Releases the lock.
 *
 * From the moment of the call, redlock_lock_held() returns false and on_lost is no longer called.
 * @cb may be NULL.
 *
 * Each node deletes the key if it still contains this lock's owner token. The operation completes
 * when a quorum has answered and it is clear whether the lease was still valid, which takes at most
 * one node timeout. The client keeps retrying on nodes that do not answer, until they answer or the
 * key expires.
 *
 * If another lock of the same client is waiting for the resource, the lease is handed over to that
 * lock instead, and the status is 0. The next lock receives its own fencing token if it requests
 * one. So that other clients get their turn, the lease is nevertheless released on the nodes after
 * one TTL, or after hand_max handovers (see redlock_client_new()). Readers do not hand over their
 * leases, and neither does a lock whose token the program has read with redlock_lock_token().
 * Unless nearly all of the next lock's TTL is left, the lease is extended before that lock gets it.
 *
 * If the lock has a caller-supplied token, the release is sent to the nodes even if @lock holds no
 * lease, and the function does not return REDLOCK_EEXPIRED.
 *
 * Returns 0 if the operation was started. Otherwise @cb is never called, and the function returns
 * one of the following errors:
 *
 *   REDLOCK_EINVAL    @lock is NULL.
 *   REDLOCK_EEXPIRED  No lease is held. Either it was already released, or on_lost has reported
 *                     its loss or is about to. After REDLOCK_ELOST, the call still deletes the
 *                     keys that remain.
 *   REDLOCK_EBUSY     The lock is already being released, or the callback of redlock_acquire() has
 *                     not been called yet. To abandon an acquire, call redlock_cancel().
 *   REDLOCK_ECLOSED   The client is closing, and will release the lock itself.
 *   REDLOCK_ENOMEM    Memory could not be allocated.
 *
 * @cb receives the status 0 on success, or one of the following errors:
 *
 *   REDLOCK_ELOST      A quorum of the nodes no longer had the lease, so another client may have
 *                      held the lock before this release.
 *   REDLOCK_ENOQUORUM  Too few nodes answered. The client continues to release the lock in the
 *                      background.
 *   REDLOCK_ECANCELED  redlock_lock_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_release(struct redlock_lock *lock, redlock_lock_cb cb, void *data);

/**
 * Gives up the lease without releasing it, so that another process can take it over.
 *
 * The lease remains on the nodes until it expires, but this process no longer holds it. After the
 * call, redlock_lock_held() returns false, on_lost is not called, and neither redlock_lock_free()
 * nor redlock_client_close() releases the lease.
 *
 * Before you call this function, get the owner token with redlock_lock_token() and pass it to the
 * other process. That process creates a lock with this token (see redlock_lock_new()). It then
 * calls either redlock_extend() to take over the lease before it expires, or redlock_release() to
 * release it.
 *
 * Returns 0 on success, or one of the following errors:
 *
 *   REDLOCK_EINVAL        @lock is NULL.
 *   REDLOCK_EEXPIRED      No lease is held. Either it was released, or on_lost has reported its
 *                         loss or is about to.
 *   REDLOCK_EBUSY         The lock is being acquired or released.
 *   REDLOCK_EUNSUPPORTED  The lock is a reader or a permit. Its lease cannot be taken over, because
 *                         neither can have a caller-supplied token.
 *   REDLOCK_ECLOSED       The client is closing, and will release the lock.
 */
REDLOCK_API int redlock_leave(struct redlock_lock *lock);

/**
 * Cancels a pending redlock_acquire() or redlock_extend().
 *
 * An operation is pending until its callback has been called. The callback of a canceled operation
 * receives REDLOCK_ECANCELED.
 *
 * After a canceled acquire, the client releases the lock on every node that may have granted it.
 * After a canceled extend, the lease is still held. However, if the extend was taking over the
 * lease of another process, that lease is not held and is left on the nodes.
 *
 * Returns 0 on success, or the following error:
 *
 *   REDLOCK_EINVAL  @lock is NULL, or neither operation is pending.
 */
REDLOCK_API int redlock_cancel(struct redlock_lock *lock);

/* ---- redlock_lock_held(3): check a lease and get its tokens ---------------------------------- */

/**
 * Returns true if the lock is held, which means that its lease is currently valid.
 *
 * The function only reads the clock and does not contact the nodes. It may be called from any
 * thread, and returns false if @lock is NULL.
 */
REDLOCK_API bool redlock_lock_held(const struct redlock_lock *lock);

/**
 * Returns the remaining validity of the lease in milliseconds, or 0 if the lock is not held. The
 * function may be called from any thread.
 */
REDLOCK_API uint64_t redlock_lock_validity_ms(const struct redlock_lock *lock);

/**
 * Returns the owner token of the lease, or NULL if the lock is not held.
 *
 * The owner token is the value that is stored in the lock's key to identify the holder. Keep it
 * secret, because any client that knows it can release the lock.
 *
 * A generated token that this function has returned gives no control over any later lease. To
 * ensure that, redlock_release() then releases the lease on the nodes instead of handing it over to
 * the client's next waiter, which costs that waiter a round trip.
 *
 * The string is NUL-terminated, and is valid until the next operation on the lock. Unless @len is
 * NULL, its length is stored in *@len.
 */
REDLOCK_API const char *redlock_lock_token(const struct redlock_lock *lock, size_t *len);

/**
 * Returns the fencing token of the lease, or 0 if the lock is not held or was created without the
 * @fence option.
 *
 * The token is greater than every fencing token previously issued for this resource, so the
 * resource can use it to reject a client whose lease has expired. Although the number resembles a
 * time in microseconds, it must not be interpreted as one.
 */
REDLOCK_API uint64_t redlock_lock_fence(const struct redlock_lock *lock);

#ifdef __cplusplus
}
#endif
#endif
