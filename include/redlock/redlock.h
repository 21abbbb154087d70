/* redlock.h - a distributed lock over N independent Redis or Valkey masters.
 *
 * The API calls a server a node. A server votes when its answer counts. A lock is held when more
 * than half of the nodes, a quorum, have granted it.
 *
 * A client has the connections to all nodes, and belongs to one libuv loop. A lock belongs to one
 * client. Programs without a loop use redlock_blocking(3). redlock(7) explains the ideas, and what
 * a distributed lock cannot do.
 *
 * Rules for all functions:
 *
 *   Lease     A lock is a lease: it ends by itself when its TTL is over, unless it is renewed. A
 *             process that was paused for longer has lost the lock without knowing it. So call
 *             redlock_lock_held() right before each step that needs the lock; or give the fencing
 *             token to the resource, and let the resource refuse smaller ones.
 *   Thread    Call all functions on the thread of the loop. Any thread may call redlock_lock_held()
 *             and redlock_lock_validity_ms() while the lock exists, and the functions that take
 *             neither a client nor a lock, such as redlock_strerror(). While the loop waits for
 *             events, a function that is called on another thread returns REDLOCK_ETHREAD.
 *   Misuse    A mistake for which no error can be returned ends the program by assert(), with a
 *             message that names the function and the mistake: a lock or client that is freed or
 *             closed twice, or freed on another thread. Memory that was freed may have been used
 *             again by then, so this cannot be relied on.
 *   Callback  A function that takes a callback either fails, returns non-zero and never calls it;
 *             or it returns 0 and calls it exactly once, on the thread of the loop, after the
 *             function has returned. A callback may call every function of the library, also
 *             redlock_lock_free() and redlock_client_close().
 *   Handles   Only the library may close its handles on the loop. A program that ends by uv_walk()
 *             must not pass them to uv_close(): the client could release no lease, and the callback
 *             of redlock_client_close() would never come. Call redlock_client_close() first, and
 *             uv_walk() in its callback.
 *   Fork      A client belongs to the process that made it. A daemon makes its client after it has
 *             forked. In a forked child no lock of the parent is held, and functions that begin
 *             something return REDLOCK_EFORKED. The child may free the locks and close the client:
 *             nothing is released or sent. The memory is freed when the child next runs the loop,
 *             after uv_loop_fork(), and is lost if it never does. Pending callbacks come in that
 *             loop, too, with REDLOCK_EFORKED; so does on_lost for a lock that was held.
 *   Signals   The library installs no signal handler, and cannot raise SIGPIPE.
 *   Clock     Time is measured on CLOCK_BOOTTIME where there is one: it goes on while the machine
 *             is suspended, and cannot be set. A lease counts from before the first byte was sent,
 *             and is shorter than its TTL by an allowance for clocks that run at different rates.
 *
 * How a program learns that a lease has ended, or is about to:
 *
 *   on_at_risk  The end of the lease is near, or the lease is lost and on_lost comes next. The
 *               reason of the report says why it was not renewed.
 *   on_lost     The lease has expired, or is known to be lost, and the program had not released it.
 *               This callback comes exactly once for such a lease, and never for one that was
 *               released.
 *   REDLOCK_EEXPIRED from redlock_extend() or redlock_release()
 *               No lease is held: it was released, or on_lost has reported its end or is about to.
 *   REDLOCK_EEXPIRED in the callback of redlock_extend()
 *               The lease ended before a quorum had renewed it. on_lost comes next.
 *   REDLOCK_ELOST in the callback of redlock_extend()
 *               Keys of the lease were deleted on so many nodes that another client may have the
 *               lock. The lock is no longer held. on_at_risk comes next, if it has not come yet,
 *and then on_lost. REDLOCK_ELOST in the callback of redlock_release() The same, found out by the
 *release. on_lost does not come.
 *
 * This program waits up to five seconds for the lock "jobs:42". The nodes are its arguments:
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
 * Build it with: cc program.c $(pkg-config --cflags --libs redlock libuv)
 *
 * The algorithm is that of "Distributed Locks with Redis", redis.io/docs. */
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

/* ---- libredlock(3): a distributed lock over independent Redis or Valkey servers -------------- */

/* Version of this header. */
#define REDLOCK_VERSION "0.2.0"

/* First number of the version. */
#define REDLOCK_VERSION_MAJOR 0

/* Second number of the version. */
#define REDLOCK_VERSION_MINOR 2

/* Third number of the version. */
#define REDLOCK_VERSION_PATCH 0

/* The version as one number, for comparisons in #if: 0x010203 stands for 1.2.3. */
#define REDLOCK_VERSION_HEX                                                                        \
	((REDLOCK_VERSION_MAJOR << 16) | (REDLOCK_VERSION_MINOR << 8) | REDLOCK_VERSION_PATCH)

/* Most nodes of one client. */
#define REDLOCK_NODES_MAX 32

/* Most resources of one lock. */
#define REDLOCK_RESOURCES_MAX 16

/* Longest owner token, in bytes, that a program may supply. */
#define REDLOCK_TOKEN_MAX 64

/* Reported in place of an owner token when readers hold the lock. See redlock_lock_new(). */
#define REDLOCK_OWNER_READERS "redlock:shared"

/* Length of a name that ends with its NUL, wherever the length of a resource is asked for. */
#define REDLOCK_TEXT SIZE_MAX

/* For redlock_acquire(): wait until the lock is acquired, or the wait is cancelled. */
#define REDLOCK_WAIT_FOREVER UINT64_MAX

/* What each error means, and what to do about it:
 *
 *   REDLOCK_EHELD         Another owner has the lock, and the program did not want to wait. Leave
 *                         the work to that owner, or try later.
 *   REDLOCK_ETIMEDOUT     Another owner still had the lock at the end of the wait. If the lock is
 *                         never free, "redlock status NAME" shows its holder.
 *   REDLOCK_ENOQUORUM     Too few nodes can vote for this client. Another client may still get the
 *                         lock. Raise an alarm, and run "redlock status".
 *   REDLOCK_EEXPIRED      The nodes granted the lock too slowly, or the lease ended before it was
 *                         renewed. Stop the work at once. Look for clients that pause, and for slow
 *                         nodes.
 *   REDLOCK_ELOST         A majority says that the lease is no longer this client's. Stop the work.
 *                         Keys were deleted or evicted, a majority lost its data, or the owner
 *                         token is wrong.
 *   REDLOCK_EMISMATCH     Other clients use other nodes, another key format or another longest TTL,
 *                         and this client has REDLOCK_MISMATCH_REFUSE. The text names a client and
 *                         the difference. Give all clients the same settings. The old settings
 *                         count until their longest TTL is over.
 *   REDLOCK_ECANCELED     The program cancelled the operation, or freed the lock. Nothing to do.
 *   REDLOCK_ECLOSED       The client is closing. Nothing to do.
 *   REDLOCK_EBUSY         Another operation on this lock is under way. Correct the program.
 *   REDLOCK_EINVAL        An argument, URL or option is wrong. The text says which one to correct.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss://, and OpenSSL is not available; or
 *                         node_may_change is set for an own token, readers or several resources.
 *                         The text says what to install or change.
 *   REDLOCK_ENOMEM        Out of memory. Handle it as elsewhere in the program.
 *   REDLOCK_EENTROPY      The system has no random bytes for an owner token. Repair the machine.
 *   REDLOCK_EFORKED       The client was made in the parent process. Make the client after the
 *                         program has forked or become a daemon.
 *   REDLOCK_ETHREAD       A function was called on another thread than that of the event loop. Call
 *                         it on the thread of the loop, or use redlock_blocking(3).
 *   REDLOCK_EABANDONED    The thread that had locked a per_thread mutex has ended without unlocking
 *                         it. Unlock the mutex before the thread ends.
 *
 * A redlock_report(3) has the answer of each node, and the reason why a node did not grant the
 * lock. If a node did not answer, look for a slow command there, swapping, or a fault of the
 * network. A key that is missing on a single node does no harm: the next renewal sets it again. */

/* Success is REDLOCK_OK, 0. The values of errors never change. The description of each function
 * says which errors it returns, and why. */
#define REDLOCK_ERRORS(X)                                                                          \
	X(EINVAL, -1, "invalid argument")                                                          \
	X(ENOMEM, -2, "out of memory")                                                             \
	X(EBUSY, -3, "an operation on this lock is under way")                                     \
	X(EHELD, -4, "held by another owner")                                                      \
	X(ENOQUORUM, -5, "too few nodes can vote")                                                 \
	X(ETIMEDOUT, -6, "still held by another owner when the wait was over")                     \
	X(EEXPIRED, -7, "the lease ran out")                                                       \
	X(ELOST, -8, "a majority of the nodes no longer has this lease")                           \
	X(ECANCELED, -9, "cancelled")                                                              \
	X(ECLOSED, -10, "the client is closed")                                                    \
	X(EUNSUPPORTED, -11, "not supported by this build or by the servers")                      \
	X(EENTROPY, -12, "no random bytes for an owner token")                                     \
	X(EFORKED, -13, "made by the parent process: make a client after fork() or daemon()")      \
	X(ETHREAD, -14, "called on another thread than that of the event loop")                    \
	X(EABANDONED, -15, "its thread has ended without redlock_mutex_unlock()")                  \
	X(EMISMATCH, -16,                                                                          \
	  "other clients use other nodes, another key format or another longest TTL")

#define REDLOCK_ERROR_ENUM(name, value, text) REDLOCK_##name = (value),
enum redlock_status { REDLOCK_OK = 0, REDLOCK_ERRORS(REDLOCK_ERROR_ENUM) };
#undef REDLOCK_ERROR_ENUM

/* An error in words. */
struct redlock_error {
	int status;	 /* One of the errors above, or 0. */
	char text[1024]; /* The reason, for each node. Never has a password or an owner token. */
};

struct uv_loop_s;
struct redlock_client;
struct redlock_lock;

/** Text of a status, such as "held by another owner"; "ok" for 0. Static, never NULL. */
REDLOCK_API const char *redlock_strerror(int status);

/** Name of a status, such as "REDLOCK_EHELD". Static, never NULL. */
REDLOCK_API const char *redlock_status_name(int status);

/** Version of the library that is running, as in REDLOCK_VERSION. Static, never NULL. */
REDLOCK_API const char *redlock_version(void);

/* ---- redlock_report(3): what the nodes answered ---------------------------------------------- */

/* What one node answered in a vote. */
enum redlock_vote {
	REDLOCK_VOTE_NONE = 0,	  /* Nothing yet when the vote was decided. */
	REDLOCK_VOTE_GRANTED,	  /* The key was set, extended or deleted, as asked. */
	REDLOCK_VOTE_HELD,	  /* Another owner has the key there. */
	REDLOCK_VOTE_MISSING,	  /* This lease's key is not there (extend, release). */
	REDLOCK_VOTE_ERROR,	  /* An error: see error. */
	REDLOCK_VOTE_TIMED_OUT,	  /* Nothing in time. The key may be set all the same. */
	REDLOCK_VOTE_UNREACHABLE, /* Not asked: there is no connection. */
	REDLOCK_VOTE_WITHHELD	  /* The node does not vote yet: it is new or was restarted lately,
				   * and may have forgotten a lease. */
};

/* The kind of a node's error, for programs; its text is for people, and may be reworded. The values
 * never change. Later versions may append more: treat an unknown one as REDLOCK_NODE_ERROR_OTHER.
 * A node that is excluded only because its user may not run INFO has
 * REDLOCK_NODE_ERROR_NOPERM_INFO, whichever option excludes it. */
enum redlock_node_error {
	REDLOCK_NODE_ERROR_NONE = 0,	    /* No error: the text is empty. */
	REDLOCK_NODE_ERROR_OTHER,	    /* An error without a code of its own. */
	REDLOCK_NODE_ERROR_REFUSED,	    /* The connection was refused. */
	REDLOCK_NODE_ERROR_NO_SOCKET,	    /* The Unix socket does not exist. */
	REDLOCK_NODE_ERROR_SOCKET_DENIED,   /* No permission to use the socket. */
	REDLOCK_NODE_ERROR_NO_ROUTE,	    /* The host or its network is unreachable. */
	REDLOCK_NODE_ERROR_TOO_MANY_FILES,  /* No file descriptor is left. */
	REDLOCK_NODE_ERROR_RESOLVE,	    /* The host name cannot be resolved. */
	REDLOCK_NODE_ERROR_CONNECTING,	    /* In a report: not connected yet. */
	REDLOCK_NODE_ERROR_NO_ANSWER,	    /* The server did not answer in time. */
	REDLOCK_NODE_ERROR_PROTOCOL,	    /* No Redis server would reply like that. */
	REDLOCK_NODE_ERROR_NO_TLS,	    /* The port does not speak TLS. */
	REDLOCK_NODE_ERROR_TLS_VERSION,	    /* The server has no TLS 1.2 or newer. */
	REDLOCK_NODE_ERROR_CLIENT_CERT,	    /* The client certificate is missing or refused. */
	REDLOCK_NODE_ERROR_CERT_NAME,	    /* The certificate is for another host. */
	REDLOCK_NODE_ERROR_CERT_AUTHORITY,  /* The certificate's issuer is not trusted. */
	REDLOCK_NODE_ERROR_CERT_EXPIRED,    /* The certificate has expired. */
	REDLOCK_NODE_ERROR_CERT_NOT_YET,    /* The certificate is not valid yet. */
	REDLOCK_NODE_ERROR_NO_CREDENTIALS,  /* The credentials file or callback failed. */
	REDLOCK_NODE_ERROR_PROTECTED_MODE,  /* The server is in protected mode. */
	REDLOCK_NODE_ERROR_MAX_CLIENTS,	    /* The server has too many connections. */
	REDLOCK_NODE_ERROR_WRONGPASS,	    /* Wrong user or password. */
	REDLOCK_NODE_ERROR_BAD_PASSWORD,    /* Wrong password, on a server without users. */
	REDLOCK_NODE_ERROR_NOAUTH,	    /* The server needs a password. */
	REDLOCK_NODE_ERROR_EXTRA_PASSWORD,  /* The server has no password, but got one. */
	REDLOCK_NODE_ERROR_NOPERM,	    /* The user may not use a command or channel. */
	REDLOCK_NODE_ERROR_NOPERM_KEY,	    /* The user may not access the key. */
	REDLOCK_NODE_ERROR_NOPERM_INFO,	    /* The user may not run INFO. */
	REDLOCK_NODE_ERROR_NO_COMMAND,	    /* The server does not have a command. */
	REDLOCK_NODE_ERROR_NO_DATABASE,	    /* The database number is out of range. */
	REDLOCK_NODE_ERROR_REPLICA,	    /* The server was a replica at login. */
	REDLOCK_NODE_ERROR_READONLY,	    /* The server now answers as a replica. */
	REDLOCK_NODE_ERROR_NOT_MASTER,	    /* The server is neither master nor replica. */
	REDLOCK_NODE_ERROR_SENTINEL,	    /* The server is a Sentinel. */
	REDLOCK_NODE_ERROR_GARNET,	    /* The server is Garnet. */
	REDLOCK_NODE_ERROR_DUPLICATE,	    /* The server is listed twice. */
	REDLOCK_NODE_ERROR_UNSEEN_FAILOVER, /* Excluded by refuse_unseen_failovers. */
	REDLOCK_NODE_ERROR_NO_RUN_ID,	    /* node_may_change needs a run_id. */
	REDLOCK_NODE_ERROR_SCRIPT_INFO,	    /* node_may_change needs INFO in scripts. */
	REDLOCK_NODE_ERROR_LOADING,	    /* The server is loading its data. */
	REDLOCK_NODE_ERROR_BUSY,	    /* The server is running a long script. */
	REDLOCK_NODE_ERROR_MISCONF,	    /* The server cannot write to its disk. */
	REDLOCK_NODE_ERROR_OOM,		    /* The server's memory is full. */
	REDLOCK_NODE_ERROR_NOREPLICAS,	    /* The server has too few replicas to write. */
	REDLOCK_NODE_ERROR_WRONGTYPE,	    /* The key holds data of another type. */
	REDLOCK_NODE_ERROR_CLUSTER,	    /* Another error of a Redis Cluster. */
	REDLOCK_NODE_ERROR_CLUSTER_DB,	    /* A Redis Cluster has only database 0. */
	REDLOCK_NODE_ERROR_CROSSSLOT,	    /* The keys are in different slots. */
	REDLOCK_NODE_ERROR_MOVED,	    /* Another shard has the key. */
	REDLOCK_NODE_ERROR_WRONG_SHARD,	    /* The hash tag belongs to a known other shard. */
	REDLOCK_NODE_ERROR_NO_HASH_TAG,	    /* The key format needs a hash tag. */
	REDLOCK_NODE_ERROR_GUARD_NEW,	    /* Restart guard: the node is new. */
	REDLOCK_NODE_ERROR_GUARD_RESTARTED, /* Restart guard: it is new or was restarted. */
	REDLOCK_NODE_ERROR_GUARD_NO_RUN_ID, /* Restart guard: its process is unknown. */
	REDLOCK_NODE_ERROR_GUARD_REMOTE,    /* Restart guard: a single remote server. */
	REDLOCK_NODE_ERROR_GUARD_PARTIAL,   /* Restart guard: not all nodes are available. */
	REDLOCK_NODE_ERROR_SHORT_TTL /* The TTL leaves the server too little time to answer. */
};

/* One node in a report. */
struct redlock_node_report {
	const char *address;	/* host:port, or a path. Without credentials. */
	enum redlock_vote vote; /* What the node answered. */
	uint32_t rtt_us;	/* Time until its answer. 0: there was none. */
	int64_t remaining_ms;	/* REDLOCK_VOTE_HELD: what is left of the other lease.
				 * REDLOCK_VOTE_WITHHELD: time until the node votes. -1: not
				 * known. */
	const char *error;	/* Reason for REDLOCK_VOTE_ERROR, REDLOCK_VOTE_UNREACHABLE and
				 * REDLOCK_VOTE_WITHHELD. Else "". */
};

/* One list of nodes: more than half of them have to agree. A client usually has one list. While the
 * servers are being changed, it has an old and a new one, and needs a majority of each: see
 * redlock_client_set_nodes(). While the votes of a list are early (see enum redlock_guard), all of
 * its nodes have to agree, and quorum says so here, in reports and in inspections. */
struct redlock_list {
	size_t node_count; /* Number of its nodes. */
	size_t quorum;	   /* How many of them have to agree. */
	size_t agree;	   /* How many agreed. If no node was asked: how many can vote. */
	uint32_t nodes; /* Bit i is set if nodes[i] of the report or inspection is in this list. */
};

/* How a lock waited. The values never change. */
enum redlock_way {
	REDLOCK_WAY_NONE = 0,	/* It did not wait. */
	REDLOCK_WAY_CLIENT = 1, /* Behind another lock of this client. */
	REDLOCK_WAY_LINE = 2,	/* In the queue at the nodes, which notify the next client. */
	REDLOCK_WAY_PAUSES = 3	/* By polling. That is so if too few nodes let the lock queue, for
				 * readers, for several resources, and with an own token. */
};

/* Outcome of one operation. The report is valid only while the callback runs. */
struct redlock_report {
	size_t node_count;			 /* Number of nodes. */
	size_t quorum;				 /* How many of them have to agree. */
	const struct redlock_node_report *nodes; /* One for each node. */
	uint32_t elapsed_us;			 /* Duration of the deciding vote. */
	uint32_t attempts;    /* Votes of this operation. 0: another lock of this client handed
			       * its lease over, and no node was asked. */
	uint64_t waited_ms;   /* Time from the call to the decision. */
	uint64_t validity_ms; /* What is left of the lease. 0: the lock is not held. */
	uint64_t fence;	      /* Fencing token. 0: none. */
	enum redlock_way way; /* How the last redlock_acquire() was waiting at its end. */
	int64_t ahead;	      /* For on_waiting: number of clients before this one in the queue at
			       * the nodes. -1: not known. */
	/* Bit i is set if a restart or a failover of nodes[i] may go unnoticed: then a second
	 * client can get a lock that is held. See refuse_unseen_failovers in
	 * redlock_client_new(). */
	uint32_t unseen_failovers;
	/* Name of the lock, as redlock_lock_resource() returns it; of a permit, that of the
	 * semaphore. NULL: the report is about the nodes alone. */
	const char *resource;
	size_t resource_len; /* Its length, in bytes. */
	/* With two lists of nodes, each of them has to agree, and quorum is the smallest number of
	 * nodes that can be enough. */
	size_t list_count;		  /* 1 or 2. */
	const struct redlock_list *lists; /* The old one, then the new one. */
	/* Settings of other clients that conflict with those of this client, and what to do: a line
	 * for each difference. "": no conflict is known. See mismatch in redlock_client_new().
	 */
	const char *mismatch;
	/* What the status does not say. For on_at_risk, why the last renewal failed:
	 * REDLOCK_ENOQUORUM, REDLOCK_ELOST or REDLOCK_EEXPIRED. For an acquire with unless_held
	 * that ends with REDLOCK_ENOQUORUM, REDLOCK_EHELD if another owner may have held the lock
	 * meanwhile. Otherwise 0. */
	int reason;
	const enum redlock_node_error *error_codes; /* For each node, the code of its error. */
	/* Bit i is set if nodes[i] had a maxmemory-policy at log-in that may evict locks: then a
	 * second client can get a lock that is held. */
	uint32_t evicting_nodes;
};

/** Write the outcome that a callback got into @why, in one line: the lock, @status in words, the
 * reason of each node, and what to do. @report may be NULL. Returns the text in @why, for
 * printf(). */
REDLOCK_API const char *redlock_report_text(const struct redlock_report *report, int status,
					    struct redlock_error *why);

/** Name of a vote, such as "granted". Static, never NULL. */
REDLOCK_API const char *redlock_vote_name(enum redlock_vote vote);

/** What to do about @error of a node, in words such as "start the server there, or correct host and
 * port in its URL". Returns NULL if that is not known, or @error is NULL. Static. */
REDLOCK_API const char *redlock_next_step(const char *error);

/** Name of a way to wait, such as "line" for the queue. Static, never NULL. */
REDLOCK_API const char *redlock_way_name(enum redlock_way way);

/* Called when an operation on @lock has ended, or to report on its lease. @data is what the program
 * gave with the callback. */
typedef void (*redlock_lock_cb)(struct redlock_lock *lock, int status,
				const struct redlock_report *report, void *data);

/* ---- redlock_client_new(3): connect to the nodes of a distributed lock ----------------------- */

/* Memory for a client and its locks. The functions behave like their namesakes in C. */
struct redlock_allocator {
	/* Returns memory that is all zero, or NULL. */
	void *(*calloc)(size_t count, size_t size, void *data);
	void (*free)(void *block, void *data); /* Frees what calloc returned. */
	void *data;			       /* Passed to both functions. */
};

/* The restart guard. A node that was restarted or emptied, or has never been used, may have
 * forgotten a lease. This option says when such a node votes. For tests on throw-away servers, keep
 * the guard on, and shorten the wait with a max_ttl_ms such as 10000 in all clients. */
enum redlock_guard {
	/* The guard lasts for max_ttl_ms after the first client has logged in, until every
	 * forgotten lease has expired. A server that has run for max_ttl_ms and shows no sign of
	 * lost data votes early, during its guard, but then all nodes of the list have to agree,
	 * also to renew a lease. A list with only one node has early votes only if that is a
	 * loopback address or a Unix socket. A node that restarts with all its data, because it
	 * writes every change to disk (appendfsync always), votes at once. */
	REDLOCK_GUARD_ON = 0,
	/* The node votes at once. Unsafe, unless the nodes lose no data. */
	REDLOCK_GUARD_OFF = 1,
	/* The program vouches that the nodes lose no data, so all of them vote at once. */
	REDLOCK_GUARD_DURABLE = 2,
	/* The program vouches that no lock was ever acquired with this list of nodes. The client
	 * writes this to the nodes, and they vote at once, for all clients. This is for an
	 * administrator's program that opens such a client once, as "redlock admit" does. Nothing
	 * is written unless all nodes of the list have answered and look new. A node does not look
	 * new if its guard is over, it has locks, or it has lost data since a client first
	 * logged in: then its error says so. */
	REDLOCK_GUARD_NEW = 3
};

/* What a client does about other clients whose settings conflict with its own: a list of nodes that
 * shares no majority with this one, another key format, or another max_ttl_ms. Such clients can
 * hold a lock at the same time. So each client records its settings on the nodes, and reads those
 * of other clients, when it logs in and every 20 s or more often. Only clients that log in to a
 * common node are noticed. */
enum redlock_mismatch {
	/* Report the conflict: see mismatch in redlock_report(3) and redlock_inspect(3). The trace
	 * gets a warning. */
	REDLOCK_MISMATCH_TELL = 0,
	/* Report the conflict, and acquire no lock while it lasts: redlock_acquire() ends with
	 * REDLOCK_EMISMATCH. Leases that are held are renewed. */
	REDLOCK_MISMATCH_REFUSE = 1,
	/* Neither record nor read settings. For clients that are meant to differ. */
	REDLOCK_MISMATCH_IGNORE = 2,
	/* Report the conflict, but record nothing. For programs that acquire no lock. Also report
	 * clients whose lists of nodes fit but differ: they are at another step of a change. */
	REDLOCK_MISMATCH_LOOK = 3
};

/* Gets one line for each decision of the client, without a newline at its end. A line never has a
 * password or an owner token. A line that begins with "warning: " is meant for the program's log.
 * There is one for each conflict with the settings of other clients, each node that may evict
 * locks, and each node whose failovers may go unnoticed; none is repeated. */
typedef void (*redlock_trace_cb)(struct redlock_client *client, const char *line, void *data);

struct redlock_credentials;

/* Supplies user and password for one log-in to the node at @address, which is as in reports and
 * valid only during the call. The library calls this at the start of every log-in, also when it
 * reconnects: so a changed password needs no new client. While a lock waits in the queue, there is
 * a second connection to each node, with a log-in of its own.
 *
 * Call redlock_credentials_set() and return 0. Without that call the client logs in without a
 * password. If there are no credentials at the moment, return anything else, such as what
 * redlock_credentials_fail() returns: this log-in fails, the error of the node says why, and the
 * client tries again after the usual pause.
 *
 * The callback runs on the thread of the loop, and holds up all work of the client: have the
 * secrets at hand, and do not block. Of the functions for @client and its locks, it may call
 * redlock_lock_held() and redlock_lock_validity_ms() only. It is not called after the callback of
 * redlock_client_close(). */
typedef int (*redlock_credentials_cb)(struct redlock_client *client, const char *address,
				      struct redlock_credentials *credentials, void *data);

/* For health checks: tells whether locks can be acquired. @status is 0 if enough nodes can vote,
 * and REDLOCK_ENOQUORUM if too few can: then redlock_report_text() says why. A node that hangs or
 * refuses locks is noticed only when a lock, or redlock_inspect(), asks it. The callback may call
 * every function. */
typedef void (*redlock_quorum_cb)(struct redlock_client *client, int status,
				  const struct redlock_report *report, void *data);

/* Options of a client. Call redlock_options_init(), then change what you need. Times are in
 * milliseconds. redlock_client_new() copies texts and the allocator. */
struct redlock_options {
	/* Leave this to redlock_options_init(). */
	size_t size;
	/* Length of a lease. Default 10000. */
	uint32_t ttl_ms;
	/* Longest lease that any client of these nodes uses, and so the time for which a node
	 * does not vote after it has started: see enum redlock_guard. All clients need the same
	 * value, and ttl_ms must not be above it. Default 60000. */
	uint32_t max_ttl_ms;
	/* Greatest difference between the rates of two clocks, in ppm. Default 10000, 1 %. */
	uint32_t drift_ppm;
	/* A node that has not answered after this time cannot vote. The time starts when the loop
	 * writes the command; validity counts from the call. While a client connects for the
	 * first time, its nodes have connect_timeout_ms instead, until a majority is connected.
	 * Default 0: a twentieth of ttl_ms, but at least 50 and at most 500. */
	uint32_t node_timeout_ms;
	/* Limit for connecting to one address of a node, log-in included. If an address does not
	 * answer and the host name has more, the client tries the next one after a quarter of this
	 * time. Default 2000. */
	uint32_t connect_timeout_ms;
	/* A lock is acquired only if this part of its TTL is left. Default 20. */
	uint32_t min_validity_percent;
	/* Shortest pause between two attempts to acquire a lock. Pauses are random, and grow up to
	 * retry_max_ms. Default 5. */
	uint32_t retry_min_ms;
	/* Longest pause between two attempts. Default 250. */
	uint32_t retry_max_ms;
	/* Shortest pause before the client connects to a node again. Pauses are random, and grow up
	 * to reconnect_max_ms. Default 50. */
	uint32_t reconnect_min_ms;
	/* Longest pause before the client connects again. Default 5000. */
	uint32_t reconnect_max_ms;
	/* Most unanswered requests to one node. Default 65536. */
	uint32_t max_in_flight;
	/* When new and restarted nodes vote. Default REDLOCK_GUARD_ON. */
	enum redlock_guard guard;
	/* The key of a resource, with one %s for its name and %% for a percent sign. Default
	 * "%s". */
	const char *key_format;
	/* Begins the name of the connections in CLIENT LIST. Host, process, user and purpose of the
	 * client follow, for redlock_find_clients(). Default "libredlock". */
	const char *client_name;
	/* Memory for the client and its locks. Default NULL: that of the C library. */
	const struct redlock_allocator *allocator;
	/* Called for each decision. Default NULL. */
	redlock_trace_cb trace;
	/* Passed to trace. */
	void *trace_data;
	/* For rediss:// nodes: PEM file of the certificate authorities to trust. Default NULL:
	 * those of the system. The client reads all TLS files when it is made, and again before a
	 * new connection if they have changed. A changed file that cannot be used has no effect.
	 * Each file may have up to 16 MiB. */
	const char *tls_ca_file;
	/* PEM file of the client's certificate, and then its chain. Needs tls_key_file. Default
	 * NULL. */
	const char *tls_cert_file;
	/* PEM file of the key for that certificate, without a passphrase. Default NULL. */
	const char *tls_key_file;
	/* Set this if another server can take over the address of a node without breaking the
	 * connection, as behind a proxy. Each vote then checks that the server is still the same,
	 * by a script with INFO in it, and is slower. Not for locks with an own token, nor for
	 * readers and several resources. A node that refuses INFO in scripts cannot vote, and its
	 * error says so. This also turns early votes off, so set it if a majority of the nodes can
	 * be replaced within max_ttl_ms by servers that are already running. Default false. */
	bool node_may_change;
	/* Wait by polling instead of in the queue at the nodes: for nodes whose users lack the
	 * right to queue. Default false. */
	bool wait_in_pauses;
	/* How many times a lease is handed over from lock to lock of this client before other
	 * clients get their turn. 0: never. Default 16. */
	uint32_t hand_max;
	/* Asked for user and password at each log-in. Default NULL: those of credentials_file, or
	 * in the URLs. */
	redlock_credentials_cb credentials;
	/* Passed to credentials. */
	void *credentials_data;
	/* A node cannot vote if its INFO does not tell which server process answers, as behind some
	 * proxies: its failovers could go unnoticed, and its restarts too unless INFO has the
	 * uptime. The error of the node says what is missing. Default false: the node votes, and
	 * reports name it in unseen_failovers. A proxy that passes INFO on looks like the server
	 * itself, and needs node_may_change. */
	bool refuse_unseen_failovers;
	/* What the client does, in a few words, for people who ask which client holds a lock: see
	 * redlock_find_clients(). 64 bytes of it are shown, to all users of the nodes, so it must
	 * not have a secret. Default NULL: the name of the program. */
	const char *purpose;
	/* File with user and password, read again at each log-in, so that a changed password needs
	 * no new client: two lines, or the password alone. The URLs must have none then. Several
	 * files, with "\n" between their names, are for one node each, in the order of the nodes.
	 * Default NULL: those in the URLs. The callback credentials has precedence over the
	 * file. */
	const char *credentials_file;
	/* Called when too few nodes can vote, and when enough can again or for the first time.
	 * Default NULL. */
	redlock_quorum_cb on_quorum;
	/* Passed to on_quorum. */
	void *on_quorum_data;
	/* What to do about other clients whose settings conflict. Default REDLOCK_MISMATCH_TELL.
	 */
	enum redlock_mismatch mismatch;
	/* For the library: leave it as it is. It fills what would be padding, so that any new
	 * option makes the struct longer. */
	uint32_t reserved;
};

/**
 * Answer a redlock_credentials_cb, while it runs. @user may be NULL or "" for the default user. The
 * last call counts. The library copies both texts, so that the program may wipe its own at once. It
 * never logs its copies, and overwrites them when the log-in is over.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL  @credentials is NULL, the password is NULL or empty, or a text has 64 KiB or
 *                   more.
 *   REDLOCK_ENOMEM  Out of memory. The callback should return this, too.
 */
REDLOCK_API int redlock_credentials_set(struct redlock_credentials *credentials, const char *user,
					const char *password);

/** Say in a redlock_credentials_cb why there are no credentials. @why becomes part of the node's
 * error, so it must not have a secret. It is copied. Returns REDLOCK_ECANCELED, for the callback to
 * return. */
REDLOCK_API int redlock_credentials_fail(struct redlock_credentials *credentials, const char *why);

/** Set all options to their defaults. A newer library uses the defaults for members that the
 * program's header does not have. An older library returns REDLOCK_EINVAL for a member that it does
 * not know, unless the member is 0. */
#define redlock_options_init(options) redlock_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_options_init_sized(struct redlock_options *options, size_t size);

/* URLs of the nodes, for redlock_client_new() or redlock_blocking_open(). Between an old and a new
 * list there is the element "|". */
struct redlock_nodes {
	size_t count;		 /* Number of URLs, and of the "|". */
	const char *const *urls; /* One for each node. They may have passwords. */
};

/**
 * Read the URLs of the nodes from the file @path or, if @path is NULL, from the environment
 * variable REDLOCK_NODES. For a program that asks the same nodes as all others on the machine,
 * redlock_settings_read() is better: it knows the key format and the longest TTL, too.
 *
 * URLs are separated by commas, blanks, quotes or line ends, or stand in a JSON list. What follows
 * "#" on a line is a comment. The list may begin with REDLOCK_NODES=, as "redlock cluster start"
 * prints it. Anything else in the text is an error, since a client must not leave out a node that
 * other clients ask. This is stricter than the tool, which skips other variables of an environment
 * file and other members of a JSON object.
 *
 * Two lists, an old and a new one, have a "|" between them. It becomes an element of the array, and
 * counts in @nodes->count, but not for REDLOCK_NODES_MAX. So the array has up to one element more.
 *
 * Returns 0 and sets *@nodes, which the program frees by free(); or one of these, and @error,
 * unless it is NULL, says why:
 *
 *   REDLOCK_EINVAL  The variable is not set, the file cannot be read, the text is no list of URLs,
 *                   or it has more than REDLOCK_NODES_MAX.
 *   REDLOCK_ENOMEM  Out of memory.
 */
REDLOCK_API int redlock_nodes_read(struct redlock_nodes **nodes, const char *path,
				   struct redlock_error *error);

/**
 * Read the URLs of the nodes from @text, such as "redis://a,redis://b". The format is that of
 * REDLOCK_NODES. See redlock_nodes_read().
 *
 * Returns 0 and sets *@nodes, which the program frees by free(); or one of these, and @error,
 * unless it is NULL, says why:
 *
 *   REDLOCK_EINVAL  @text is NULL or no list of URLs, or it has more than REDLOCK_NODES_MAX.
 *   REDLOCK_ENOMEM  Out of memory.
 */
REDLOCK_API int redlock_nodes_parse(struct redlock_nodes **nodes, const char *text,
				    struct redlock_error *error);

/* The settings of this machine. The library may add members at the end. */
struct redlock_settings {
	size_t url_count;	 /* Number of URLs, and of the "|" between two lists of nodes. */
	const char *const *urls; /* One for each node. They may have passwords. */
	/* The defaults, and what the file says. Change members as you need, and pass this very
	 * struct to redlock_client_new(): a copy may be too short. */
	struct redlock_options *options;
	const char *file;	/* The settings file. NULL: there is none. */
	const char *nodes_from; /* That file, or "REDLOCK_NODES". */
	const unsigned *lines;	/* Line of each URL, and of the "|". 0: it is not from a file. */
	/* The file has unseen-failovers = accept, so there is no need to warn of such nodes. */
	bool accepts_unseen_failovers;
	bool exposed; /* The file has a password, and every user of this machine may read it. */
	/* One line for the log, or NULL. It names environment variables such as REDLOCK_KEY_FORMAT,
	 * which look like settings and differ from them, but are ignored. */
	const char *warning;
};

/**
 * Read the settings of this machine, as redlock_client_new() does for a program that gives it no
 * nodes. This is for programs that want to look at the settings, or to change them.
 *
 * The settings stand in /etc/redlock.conf, or in the file that the environment variable
 * REDLOCK_CONFIG names: see redlock.conf(5). The environment variable REDLOCK_NODES has a list of
 * URLs, which replaces the nodes in the file; all other settings of the file stay in force.
 * Programs that run with the rights of another user, as by set-user-ID, ignore both variables.
 *
 * Returns 0 and sets *@settings, which the program frees by redlock_settings_free(); or one of
 * these, and @error, unless it is NULL, says why, with the file and the line:
 *
 *   REDLOCK_EINVAL  The file cannot be read, or a line of it cannot be understood; nothing is
 *                   skipped. Or neither the file nor the variable names a node.
 *   REDLOCK_ENOMEM  Out of memory.
 */
#define redlock_settings_read(settings, error)                                                     \
	redlock_settings_read_sized((settings), sizeof(struct redlock_options), (error))
REDLOCK_API int redlock_settings_read_sized(struct redlock_settings **settings, size_t options_size,
					    struct redlock_error *error);

/** Free settings, and overwrite the passwords in them. NULL is fine. */
REDLOCK_API void redlock_settings_free(struct redlock_settings *settings);

/**
 * Make a client for the @url_count nodes in @urls, and start to connect to them. The client keeps
 * @loop alive until redlock_client_close(). @options may be NULL for the defaults. @error may be
 * NULL; otherwise it gets the reason of a failure in words. All arguments are copied.
 *
 * If @url_count is 0, the client has the nodes and the options that redlock_settings_read() finds
 * on this machine, so that all programs of the machine agree. An option that differs from its
 * default in @options overrides that of the settings. With nodes in @urls, neither the settings
 * file nor REDLOCK_NODES is read.
 *
 * URLs of nodes:
 *
 *   redis://[user[:password]@]host[:port][/db]
 *                          IPv6 addresses need brackets; reserved characters are percent-encoded.
 *                          valkey:// is the same.
 *   rediss://...           With TLS 1.2 or newer, or what the machine's policy asks for. The
 *                          server's certificate must be valid, and for that host. valkeys:// is
 *                          the same.
 *   unix:///path[?db=n]    A local socket.
 *
 * Two lists of nodes, an old and a new one, have the element "|" between them. A lock then needs a
 * majority of each. See redlock_client_set_nodes(), and "Change the list of nodes" in the manual
 * for operators.
 *
 * The library looks up host names on threads of its own, at most one for each node. A name that DNS
 * does not answer holds up its own node only.
 *
 * Only the URL turns TLS on. If TLS files are set and no node has a rediss:// URL, the client is
 * created all the same, with a warning. There is also a warning if an environment variable is named
 * like a setting, such as REDLOCK_KEY_FORMAT, and differs from the client's option: such variables
 * are ignored. Warnings go to the trace, and as one line to @error, with the status 0. After any
 * other success its text is "ok".
 *
 * If ttl_ms has its default and max_ttl_ms is lower, the TTL is lowered to max_ttl_ms.
 *
 * Returns 0 and sets *@client, or:
 *
 *   REDLOCK_EINVAL        A URL or an option is wrong, a TLS file cannot be used, a node is listed
 *                         twice, or there are more than REDLOCK_NODES_MAX. Or @url_count is 0, and
 *                         redlock_settings_read() fails.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss://, and OpenSSL is not available.
 *   REDLOCK_ENOMEM        Out of memory.
 *   REDLOCK_EENTROPY      The system has no random bytes.
 */
REDLOCK_API int redlock_client_new(struct redlock_client **client, struct uv_loop_s *loop,
				   const char *const *urls, size_t url_count,
				   const struct redlock_options *options,
				   struct redlock_error *error);

/**
 * Change the nodes of @client while it runs. Locks that are held stay held, and locks that wait go
 * on waiting. @urls is as for redlock_client_new(); if @url_count is 0, the client reads the nodes
 * of this machine's settings again. Options stay as they are, except that nodes from the settings
 * get their credentials files from there too, if each has its own and the program gave none.
 *
 * The client connects to the new nodes, and keeps using its present lists until two things are
 * true. First, a majority of each new list can vote; a new server does not vote in its first 61 s.
 * Second, every lease of this client that could not be seen with the new lists alone has been
 * renewed or has ended. Then @cb, which may be NULL, gets the status 0.
 *
 * To change all servers, give every client first "old | new", and later "new" alone; never "new" to
 * a client while another one still has "old". A list that shares no majority with the present one
 * is refused.
 *
 * Returns 0 if started. Otherwise nothing has changed, @cb is never called, and @error, unless it
 * is NULL, says why:
 *
 *   REDLOCK_EINVAL        As for redlock_client_new(). Or the new lists share no majority with the
 *                         present ones, there are more than 8 new nodes at once, a new node needs
 *                         TLS and the client was made for nodes without it, or each node has a
 *                         credentials file of its own that is not from the settings, or @urls is
 *                         given to a client with such files.
 *   REDLOCK_EUNSUPPORTED  A URL begins with rediss://, and the library was built without OpenSSL.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Out of memory.
 *
 * @cb gets the status 0, or:
 *
 *   REDLOCK_ECANCELED  Another call of this function has replaced this one.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_client_set_nodes(struct redlock_client *client, const char *const *urls,
					 size_t url_count, redlock_quorum_cb cb, void *data,
					 struct redlock_error *error);

/* Called when a client is closed. @status is 0, and @unused NULL. @client is still there, but the
 * program must not use it after this callback. */
typedef void (*redlock_close_cb)(struct redlock_client *client, int status, const void *unused,
				 void *data);

/**
 * Close a client, and end all its leases. So stop what the locks protect before you call this:
 * redlock_lock_held() is false from now on, and on_lost comes with REDLOCK_ECLOSED for each lease
 * that was not released. Pending operations end with REDLOCK_ECLOSED, too.
 *
 * The client releases its locks on the nodes in the background, for one node timeout at most. Keep
 * the loop running until @cb has been called: nothing is released otherwise, and each lock stays
 * held until its TTL is over. @cb may be NULL; then uv_run() returns when the client is closed and
 * nothing else keeps the loop alive.
 *
 * Free the locks with redlock_lock_free(), before or after.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL   @client is NULL.
 *   REDLOCK_ECLOSED  The client is closing already.
 *   REDLOCK_ETHREAD  Called on another thread than that of the loop.
 *   REDLOCK_EFORKED  Called in a forked child. The child must not use the client after this, and
 *                    @cb is not called.
 */
REDLOCK_API int redlock_client_close(struct redlock_client *client, redlock_close_cb cb,
				     void *data);

/**
 * Let the program finish the work for which it holds locks, before it closes the client. From now
 * on the client acquires nothing: redlock_acquire() returns REDLOCK_ECLOSED, and waits end with the
 * same error. Nor does the client continue the lease of another process. Locks that are held are
 * renewed, extended and released as before.
 *
 * @cb is called when no lock is held any more, and may call redlock_client_close(). A program that
 * cannot wait any longer may close the client before that.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @client or @cb is NULL.
 *   REDLOCK_ENOMEM   Out of memory.
 *   REDLOCK_ECLOSED  The client is closing. Also a status of @cb.
 */
REDLOCK_API int redlock_client_drain(struct redlock_client *client, redlock_close_cb cb,
				     void *data);

/** Let uv_run() return while the client is idle, as uv_unref() does for a handle: an idle client
 * holds no lock, and has no operation under way. A node that hangs delays this by one node timeout
 * at most. The program still has to close the client, and run the loop for that, before it closes
 * the loop. NULL is fine. */
REDLOCK_API void redlock_client_unref(struct redlock_client *client);

/* ---- redlock_inspect(3): ask the nodes how they are, and which owner holds a lock ------------ */

/* State of the connection to a node. */
enum redlock_node_state {
	REDLOCK_NODE_DOWN = 0,	 /* Not connected. The client tries again after a pause. */
	REDLOCK_NODE_CONNECTING, /* Looking up the name, connecting, or logging in. */
	REDLOCK_NODE_UP,	 /* Connected. The node votes, unless guard_ms is not 0. */
	REDLOCK_NODE_SUSPECT,	 /* It has not answered within the node timeout. */
	REDLOCK_NODE_BARRED	 /* Connected, but it cannot vote: see error. */
};

/* What a node does not let its user see, so that the library cannot check it. */
enum redlock_unseen {
	/* INFO server: whether the node was restarted from an old copy of its data, and whether two
	 * URLs lead to the same server. */
	REDLOCK_UNSEEN_PROCESS = 1,
	/* CONFIG GET: whether the node writes every change to disk. */
	REDLOCK_UNSEEN_DISK = 2,
	/* INFO memory: whether the node may delete locks when its memory is full. */
	REDLOCK_UNSEEN_EVICTION = 4,
	/* The clock of the node. */
	REDLOCK_UNSEEN_CLOCK = 8
};

/* One node in an inspection. Unknown texts are "". */
struct redlock_node_status {
	const char *address;	       /* host:port, or a path. Without credentials. */
	enum redlock_node_state state; /* State of the connection. */
	const char *product;	       /* "redis" or "valkey". */
	const char *version;	       /* Such as "7.0.15". */
	const char *role;	       /* "master", "replica", or what else it states. */
	const char *error;    /* Why the node cannot vote, or did not name the owner. Else "". */
	uint32_t rtt_us;      /* Time until its answer to this inspection. 0: there was none. */
	uint64_t guard_ms;    /* Time until the node votes, early or not. 0: it need not wait. */
	bool durable;	      /* The node was seen to write every change to disk. */
	bool answered;	      /* Whether the next five members are known. */
	bool held;	      /* The key of the resource is there. */
	const void *owner;    /* Owner token in the key, a secret: a client that knows the token can
			       * release the lock. Or REDLOCK_OWNER_READERS. */
	size_t owner_len;     /* Length of the owner token, in bytes. */
	int64_t remaining_ms; /* Time until the key expires. -1: it never does. */
	int32_t in_line;      /* Clients in the queue for the resource, at most 1000. -1: not known,
			       * or no client has the right to queue. */
	/* "standalone", "cluster" or "sentinel". This member and the next ones are as they were
	 * when this client logged in last. */
	const char *mode;
	const char *eviction;	/* Its maxmemory-policy, such as "noeviction". */
	int64_t clock_ahead_ms; /* How far its wall clock is ahead of the clock here. See unseen. */
	unsigned same_as;	/* Number of the node in the list, counted from 1, that is the same
				 * server. 0: none. */
	unsigned unseen;	/* Sum of enum redlock_unseen. 0 while the node is not connected. */
	const char *lacks; /* Rights that the node said its user lacks, since the log-in, in the
			    * words of ACL SETUSER, such as "+info +config|get". */
};

/* What the nodes answered. Valid only while the callback runs. */
struct redlock_inspection {
	size_t node_count;			 /* Number of nodes. */
	size_t quorum;				 /* How many of them have to agree. */
	const struct redlock_node_status *nodes; /* One for each node. */
	/* For each node, whether it grants locks now. A node that is connected may still refuse: it
	 * is new, its memory is full, or a right is missing. Its error says why. */
	const bool *can_vote;
	size_t voters; /* How many can vote. Less than a quorum: this client gets no lock. */
	/* With two lists of nodes, it gets no lock if either list lacks its quorum. */
	size_t list_count;		  /* 1 or 2. */
	const struct redlock_list *lists; /* The old one, then the new one. */
	const char *mismatch;		  /* As in redlock_report(3). */
	/* Who has the lock on the resource, as redlock_peek() would report it from these answers.
	 * NULL if no resource was given, or the answers do not settle it. */
	const struct redlock_holder *holder;
	/* Bit i is set if nodes[i] has the holder's key or, without a holder, that of the owner
	 * with the most keys. */
	uint32_t holder_nodes;
	const enum redlock_node_error *error_codes; /* For each node, the code of its error. */
};

/* Called when the nodes have answered. @status is 0, or REDLOCK_ECLOSED. */
typedef void (*redlock_inspect_cb)(struct redlock_client *client, int status,
				   const struct redlock_inspection *inspection, void *data);

/**
 * Ask every node how it is, whether it would grant a lock and, unless @resource is NULL, which
 * owner holds @resource. This changes nothing on the nodes. It waits one node timeout at most,
 * and one connect timeout for nodes that are connecting; twice that if @resource seems free.
 *
 * The answer says what is wrong with a node, and in unseen what could not be checked.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @client or @cb is NULL, or @resource is longer than 64 KiB.
 *   REDLOCK_ECLOSED  The client is closing. Also a status of @cb.
 *   REDLOCK_ENOMEM   Out of memory.
 */
REDLOCK_API int redlock_inspect(struct redlock_client *client, const void *resource,
				size_t resource_len, redlock_inspect_cb cb, void *data);

/* The client that has a lock, or the readers. */
struct redlock_holder {
	bool held; /* A quorum has the same owner token. Else no client has the lock. */
	/* Time until the lease ends, unless it is renewed. -1: the key never expires, or the lock
	 * is not held. */
	int64_t remaining_ms;
	/* The owner token, a secret: a client that knows the token can release the lock. Or
	 * REDLOCK_OWNER_READERS. It ends with a NUL; of a longer one, set by another library, this
	 * is the beginning. */
	char owner[REDLOCK_TOKEN_MAX + 1];
	size_t owner_len; /* Length of the whole owner token, in bytes. */
};

/* Called when it is known whether a lock is held. @holder is valid only while the callback runs. */
typedef void (*redlock_peek_cb)(struct redlock_client *client, int status,
				const struct redlock_holder *holder, void *data);

/**
 * Ask whether any client has the lock on @resource, and for how long. This changes nothing on the
 * nodes. @cb is called as soon as the answers settle the question, so a node that hangs delays it
 * only if that node's answer decides. A lock is reported as free only after a second round of
 * answers, because a lease can move between nodes when it is renewed. The holder can change at any
 * moment: to be sure of the lock, acquire it.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @client, @resource or @cb is NULL, or @resource is empty or longer than 64
 *                    KiB.
 *   REDLOCK_ECLOSED  The client is closing.
 *   REDLOCK_ENOMEM   Out of memory.
 *
 * @cb gets the status 0, or:
 *
 *   REDLOCK_ENOQUORUM  Too few nodes answered to tell, or they do not vote yet.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 */
REDLOCK_API int redlock_peek(struct redlock_client *client, const void *resource,
			     size_t resource_len, redlock_peek_cb cb, void *data);

/** Number of nodes, and how many of them make a quorum: node_count / 2 + 1. With two lists of
 * nodes, these are the number of different nodes, and of the fewest that can be a majority of each.
 * This is always a majority. Reports and inspections have the number that is needed at the moment,
 * which is larger while votes are early.
 */
REDLOCK_API size_t redlock_client_node_count(const struct redlock_client *client);
REDLOCK_API size_t redlock_client_quorum(const struct redlock_client *client);

/** Settings of other clients that conflict with those of this client, as mismatch in
 * redlock_report(3): "" if no conflict is known. A program that runs for long can ask from time to
 * time: this asks no node. Valid until the loop runs again. "" for NULL. */
REDLOCK_API const char *redlock_client_mismatch(const struct redlock_client *client);

/* ---- redlock_find_clients(3): which clients hold a distributed lock, or wait for it ---------- */

/* What a client has to do with a resource. The values never change. */
enum redlock_role {
	REDLOCK_ROLE_HOLDER = 0, /* It holds the lock alone. */
	REDLOCK_ROLE_READER = 1, /* It holds the lock together with other readers. */
	REDLOCK_ROLE_PERMIT = 2, /* It holds a permit of the semaphore of that name. */
	REDLOCK_ROLE_WAITING = 3 /* It waits in the queue at the nodes. */
};

/* A client that holds a lock, or waits for it. */
struct redlock_client_info {
	enum redlock_role role; /* What it has to do with the resource. */
	unsigned slot;		/* REDLOCK_ROLE_PERMIT: number of the permit, from 0 on. */
	size_t nodes;		/* Number of nodes that report this, at least a quorum. */
	int64_t remaining_ms; /* What is left of its lease. -1: it waits, or the key has no end. */
	/* When it asked for the lock, in milliseconds of Unix time; -1: not known. If another
	 * client had the lock then, it waited first, and has held the lock for a shorter time. */
	int64_t asked_ms;
	const char *token; /* First characters of its owner token, which are no secret. */
	uint32_t lease;	   /* The same for all resources that were locked together, as one lock. */
	/* Where it runs. If that is not known, unknown says why, and these are "" and 0. */
	const char *host;
	const char *user;    /* User of that host. */
	const char *purpose; /* See the option purpose in redlock_client_new(). */
	uint32_t pid;	     /* Process. */
	const char *unknown; /* Else "". */
};

/* The clients of one resource. Valid only while the callback runs. */
struct redlock_clients {
	size_t node_count; /* Number of nodes. */
	size_t quorum;	   /* A majority of them, as redlock_client_quorum(). */
	size_t answers;	   /* How many answered. Less than a quorum: nothing is known. */
	size_t count;	   /* Length of clients. */
	/* Holders come first, then the clients in the queue, in its order. At most 100 readers and
	 * 100 waiting clients are listed. */
	const struct redlock_client_info *const *clients;
	size_t readers; /* Number of readers, at most 1000. */
	size_t permits; /* Number of permits that are held. */
	size_t waiting; /* Number of clients in the queue, at most 1000. Others may poll. */
};

/* Called when the nodes have answered. @status is 0, REDLOCK_ECLOSED or REDLOCK_ENOMEM. */
typedef void (*redlock_clients_cb)(struct redlock_client *client, int status,
				   const struct redlock_clients *clients, void *data);

/**
 * Ask the nodes which clients hold @resource, as a lock or as a semaphore, and which wait for it.
 * This changes nothing on the nodes. It waits two node timeouts at most, and one connect timeout
 * for nodes that are connecting.
 *
 * An owner token identifies the client that made it, and the names of the client's connections have
 * its host, user, process and purpose. So a client is known as long as it is connected, and if the
 * user of a node has the right +client|list. A node goes through all its connections for this, so
 * use it for diagnosis, and do not poll with it.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @client, @resource or @cb is NULL, or @resource is empty or longer than 64
 *                    KiB.
 *   REDLOCK_ECLOSED  The client is closing. Also a status of @cb.
 *   REDLOCK_ENOMEM   Out of memory. Also a status of @cb.
 */
REDLOCK_API int redlock_find_clients(struct redlock_client *client, const void *resource,
				     size_t resource_len, redlock_clients_cb cb, void *data);

/* ---- redlock_client_stats(3): what a client and its nodes have done, in numbers -------------- */

/* What a client has done since it was made. Members that end in _now are as of this moment. */
struct redlock_stats {
	uint64_t attempts;	    /* Votes on acquiring a lock. */
	uint64_t grants;	    /* Leases acquired, also those that another lock handed over. */
	uint64_t refused_held;	    /* Votes lost: another owner had the lock on too many nodes. */
	uint64_t refused_no_quorum; /* Votes lost: too few nodes could vote. */
	uint64_t refused_late;	  /* Votes lost: granted by a quorum, but too late to be of use. */
	uint64_t waits_client;	  /* Acquires that waited behind another lock of this client. */
	uint64_t waits_line;	  /* Acquires that waited in the queue at the nodes. */
	uint64_t waits_pauses;	  /* Acquires that waited by polling. */
	uint64_t called;	  /* Leases acquired after a notification from a node. */
	uint64_t handed_on;	  /* Leases handed over from lock to lock of this client. */
	uint64_t renewals;	  /* Extends that a quorum granted. */
	uint64_t renewals_failed; /* Other extends. */
	uint64_t releases;	  /* Leases released on the nodes. */
	uint64_t losses;	  /* Leases that ended without a release. */
	uint64_t locks_now;	  /* Locks that exist. */
	uint64_t held_now;	  /* Locks that are held. */
	uint64_t waiting_now;	  /* Locks that wait. */
	uint64_t debts_now;	  /* Pending releases, summed over all nodes. */
};

/* Length of rtt in redlock_node_stats. */
#define REDLOCK_RTT_BUCKETS 20

/* What one node has done. A new connection does not start the numbers again. */
struct redlock_node_stats {
	const char *address; /* host:port, or a path. Valid as long as the client has the node. */
	enum redlock_node_state state; /* State of the connection: see redlock_inspect(). */
	uint64_t requests;	       /* Commands sent to it. */
	uint64_t replies;	       /* Answers, errors included. */
	uint64_t errors;	       /* Answers that were errors. */
	uint64_t timeouts;	       /* Commands without an answer within the node timeout. */
	uint64_t late_replies;	       /* Answers that came after the node timeout. */
	uint64_t connects;	       /* Connections that logged in. */
	uint64_t disconnects;	       /* Connections of these that ended. */
	uint64_t in_flight_now;	       /* Commands without an answer yet. */
	uint64_t debts_now;	       /* Pending releases: it has not confirmed them. */
	/* Time until its restart guard is over. If can_vote_now is 1 before that, the node votes
	 * early, and no node of its list may fail. */
	uint64_t guard_now_ms;
	uint64_t rtt_sum_us; /* Sum of the times until its answers. */
	/* Histogram of these times. Number i counts the answers that took less than 64 << i
	 * microseconds, but not less than the limit before. The last number counts all others. */
	uint64_t rtt[REDLOCK_RTT_BUCKETS];
	/* 1: the node could vote when it was last asked, for a lock or by redlock_inspect(). */
	uint64_t can_vote_now;
};

/**
 * Get the numbers of a client, or of its node number @node, counted from 0. The time that this
 * takes grows with the number of locks. Members that the library is too old to know are 0.
 *
 * Returns 0, or:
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
 * Write all numbers as text for Prometheus (exposition format 0.0.4). Each line gets the label
 * client="@label", unless @label is NULL.
 *
 * Like snprintf(), it returns the length of the whole text, and writes as much as fits into @text,
 * with a NUL at the end. Call it with @size 0 to ask for the length.
 *
 * Two metrics say how a node is:
 *
 *   redlock_node_can_vote  The same as can_vote_now: whether the node could vote when it was last
 *                          asked, for a lock or by redlock_inspect(). Use this one for alarms. A
 *                          program that rarely acquires locks should call redlock_inspect() before
 *                          it exports its numbers.
 *   redlock_node_up        Only that the node is connected, answers, and is not waiting after a
 *                          restart. It may still refuse locks.
 */
REDLOCK_API size_t redlock_client_stats_text(const struct redlock_client *client, const char *label,
					     char *text, size_t size);

/* ---- redlock_lock_new(3): a distributed lock ------------------------------------------------- */

/* Options of a lock. Call redlock_lock_options_init(), then change what you need. */
struct redlock_lock_options {
	/* Leave this to redlock_lock_options_init(). */
	size_t size;
	/* Length of a lease, in milliseconds. Default 0: that of the client. */
	uint32_t ttl_ms;
	/* on_at_risk comes when less than this is left of the lease. Default 0: a third of it. */
	uint32_t at_risk_ms;
	/* The lease ends after this time, however often it is renewed. Default 0: no limit. */
	uint64_t max_hold_ms;
	/* Renew the lease after each third of its TTL, until it is released. Default false. */
	bool auto_renew;
	/* Get a fencing token with each lease: see redlock_lock_fence(). Default false. */
	bool fence;
	/* An owner token of your own, in place of random ones: see redlock_lock_new(). It is
	 * copied. Default NULL. */
	const void *token;
	/* Length of token: 1 to REDLOCK_TOKEN_MAX bytes. */
	size_t token_len;
	/* The end of the lease is near and it was not renewed, or the lease is lost and on_lost
	 * comes next. The status is 0. The report has the validity_ms that is left, and the reason.
	 */
	redlock_lock_cb on_at_risk;
	/* The lease has ended, and the program had not released it. The status is REDLOCK_EEXPIRED
	 * if its time was over, REDLOCK_ELOST if a renewal found that another client may have had
	 * the lock, and REDLOCK_ECLOSED after redlock_client_close(). */
	redlock_lock_cb on_lost;
	/* Passed to on_at_risk, on_lost and on_waiting. */
	void *data;
	/* A reader holds the lock together with other readers, but never together with a writer,
	 * that is a lock without this option. Not with fence, nor with node_may_change of the
	 * client. Default false. */
	bool shared;
	/* Says once a second what redlock_acquire() waits for: see there. Default NULL. */
	redlock_lock_cb on_waiting;
	/* If redlock_lock_new() fails, its status and the reason in words, such as "ttl_ms: 90000
	 * is above the client's max_ttl_ms, 60000 ms", are written here before it returns. Default
	 * NULL. */
	struct redlock_error *error;
	/* For redlock_mutex_new() only: any number of threads may use the mutex, each as if it had
	 * one of its own. Not with a token. Default false. */
	bool per_thread;
	/* For work that only one of several machines is to do: the wait of redlock_acquire() ends
	 * with REDLOCK_EHELD once another owner has had the lock on a quorum of nodes for a node
	 * timeout. Allow a wait of several seconds, and treat every other failure as an error. The
	 * wait goes on while clients split the votes, and while too few nodes can vote. It ends
	 * with REDLOCK_ENOQUORUM if another owner may have held the lock meanwhile, since the work
	 * may be done already. Readers are no such owner. Of several resources, the first one
	 * decides. The nodes tell the owner only to a user that may run scripts. Default false. */
	bool unless_held;
	/* Encode the TTL in the owner token, in place of half of its random letters: for a lease
	 * that another process continues. That process sets this option and token, and so gets the
	 * same TTL. It uses ttl_ms if the token has no TTL, or one above max_ttl_ms. Default
	 * false. */
	bool ttl_in_token;
	/* How long redlock_acquire() goes on while too few nodes can vote, in milliseconds: then it
	 * ends with REDLOCK_ENOQUORUM, though there is time left to wait for another owner. 1: it
	 * ends at once. Default 0: no limit but that of the wait. */
	uint64_t quorum_wait_ms;
};

/** Set all options to their defaults. */
#define redlock_lock_options_init(options)                                                         \
	redlock_lock_options_init_sized((options), sizeof *(options))
REDLOCK_API void redlock_lock_options_init_sized(struct redlock_lock_options *options, size_t size);

/**
 * Make a lock for @resource, which may have any bytes, 1 byte to 64 KiB, and is copied. Its length
 * may be REDLOCK_TEXT. This asks no node: call redlock_acquire() next. @options may be NULL for the
 * defaults.
 *
 * For work that may take longer than one lease, renew the lease, and stop the work at once when it
 * ends. If the work needs time to stop, begin to stop it in on_at_risk.
 *
 *	redlock_lock_options_init(&options);
 *	options.auto_renew = true;
 *	options.on_lost = stop_the_work;
 *	status = redlock_lock_new(&lock, client, "jobs:42", REDLOCK_TEXT, &options);
 *
 * An own token lets one process continue a lease that another one acquired: redlock_extend() and
 * redlock_release() then work on a lock that was not acquired through this object. The first
 * process passes on redlock_lock_token(), and calls redlock_leave(). Two parties that are to
 * exclude each other must not have the same token. Readers cannot have one.
 *
 * Readers need the right to run scripts on every node. While a writer waits in the queue, no new
 * reader gets the lock, so that readers cannot keep a writer out for ever; writers can keep a
 * reader out. A reader cannot become a writer. Do not ask for the write lock while you hold the
 * read lock: the program then waits for itself.
 *
 * Returns 0 and sets *@lock, or one of these, and options->error says why:
 *
 *   REDLOCK_EINVAL        @resource is NULL, empty or too long, or its key ends in ":fence",
 *                         ":line:on" or ":readers", which are helper keys of other locks. The token
 *                         is too long, or is REDLOCK_OWNER_READERS. The TTL is above max_ttl_ms of
 *                         the client, or too short to leave any validity. Both shared and fence are
 *                         set, or per_thread is.
 *   REDLOCK_EUNSUPPORTED  The lock has an own token or is a reader, and node_may_change is set.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Out of memory.
 */
REDLOCK_API int redlock_lock_new(struct redlock_lock **lock, struct redlock_client *client,
				 const void *resource, size_t resource_len,
				 const struct redlock_lock_options *options);

/* One of several resources. */
struct redlock_resource {
	const void *bytes; /* Its name: any bytes. */
	size_t len;	   /* 1 byte to 64 KiB, or REDLOCK_TEXT. */
};

/**
 * Make one lock for several @resources, 1 to REDLOCK_RESOURCES_MAX of them: it is acquired for all
 * of them or for none. It excludes every other lock for one of them. The order does not matter. All
 * arguments are copied.
 *
 * There is one lease with one owner token, and all functions work as for one resource. If the keys
 * of one resource are lost, the whole lease is lost. Each node checks, sets, extends and deletes
 * all keys in one step.
 *
 * A lock for more than one resource has no fencing token and cannot be a reader. It needs the right
 * to run scripts on every node. It waits by polling, and queues only behind locks of this client
 * for the same resources: if other clients always queue for one of them, it may wait for long.
 *
 * Returns 0 and sets *@lock, or:
 *
 *   REDLOCK_EINVAL        As for redlock_lock_new(), for any of the resources. Or there are none or
 *                         too many, one is listed twice, or fence or shared is set for more than
 *                         one.
 *   REDLOCK_EUNSUPPORTED  node_may_change is set, and there is more than one resource, an own
 *                         token, or a reader.
 *   REDLOCK_ECLOSED       The client is closing.
 *   REDLOCK_ENOMEM        Out of memory.
 */
REDLOCK_API int redlock_lock_new_all(struct redlock_lock **lock, struct redlock_client *client,
				     const struct redlock_resource *resources, size_t count,
				     const struct redlock_lock_options *options);

/** Free a lock. NULL is fine. If it is held, it is released in the background, and on_lost does not
 * come. If an operation is pending, its callback still comes, with REDLOCK_ECANCELED, and must not
 * use the lock. */
REDLOCK_API void redlock_lock_free(struct redlock_lock *lock);

/** Name of the lock: the resource, with a NUL behind it. Several stand in the order of their bytes,
 * with ", " between them. Unless @len is NULL, *@len gets the length. Valid as long as the lock. */
REDLOCK_API const char *redlock_lock_resource(const struct redlock_lock *lock, size_t *len);

/** The data of the options, which on_at_risk, on_lost and on_waiting get. */
REDLOCK_API void *redlock_lock_data(const struct redlock_lock *lock);

/** Give these callbacks other data from now on. */
REDLOCK_API void redlock_lock_set_data(struct redlock_lock *lock, void *data);

/* ---- redlock_acquire(3): acquire a distributed lock ------------------------------------------ */

/**
 * Acquire the lock, and wait for it for at most @wait_ms. 0 tries once, and once more if some nodes
 * granted the lock, but too few. REDLOCK_WAIT_FOREVER waits until the lock is acquired or
 * redlock_cancel() is called.
 *
 * The client asks all nodes at once, and decides as soon as their answers settle the vote. If
 * another owner has the lock, the client waits in a queue at the nodes, and they notify the next
 * client when the lock is released. If too few nodes let the client queue, it polls, with random
 * pauses that grow. In any case it tries again when the other lease must be over. The first attempt
 * is always finished, even if it takes longer than @wait_ms.
 *
 * Locks of this client that wait for the same resource form a queue of their own: the first one
 * waits at the nodes, and the others follow in the order in which they began. So the wait of a lock
 * may be over before it has asked any node. The same can happen when very many locks begin to wait
 * at once, since they ask in turns. Readers do not queue: each of them polls.
 *
 * While the lock waits, on_waiting of its options reports why, with the answer of each node: after
 * a second, and then about once a second until @cb is called. It may call every function,
 * redlock_cancel() included. Its status is:
 *
 *   REDLOCK_EHELD      Another owner has the lock: for remaining_ms at most, unless that lease is
 *                      renewed. The member ahead of the report is the number of clients before this
 *                      one in the queue.
 *   REDLOCK_ENOQUORUM  Too few nodes can vote. The report says why, for each of them.
 *   REDLOCK_EEXPIRED   A quorum granted the lock, but too late to be of use.
 *   REDLOCK_EMISMATCH  Other clients have conflicting settings: see the options of the client.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL   @lock or @cb is NULL.
 *   REDLOCK_EBUSY    The lock is held, an operation is under way, or the callback of an earlier one
 *                    has not been called yet.
 *   REDLOCK_ECLOSED  The client is closing.
 *
 * @cb gets a redlock_report(3). Its status is 0 if the lock is held, for validity_ms of the report,
 * or:
 *
 *   REDLOCK_EHELD      Another owner has the lock, and @wait_ms was 0 or unless_held is set.
 *   REDLOCK_ETIMEDOUT  The wait is over, and the last attempt found the lock held.
 *   REDLOCK_ENOQUORUM  Too few nodes can vote. The report says why. Other clients may still get the
 *                      lock, or hold it.
 *   REDLOCK_EEXPIRED   A quorum granted the lock, but too late to be of use.
 *   REDLOCK_EMISMATCH  Other clients have conflicting settings, and this client has
 *                      REDLOCK_MISMATCH_REFUSE.
 *   REDLOCK_ECANCELED  redlock_cancel() or redlock_lock_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 *   REDLOCK_ENOMEM     Out of memory.
 *   REDLOCK_EENTROPY   The system has no random bytes for an owner token.
 *
 * Each attempt has a new owner token. After a failure nothing is held: the client releases the lock
 * on every node that may have granted it.
 */
REDLOCK_API int redlock_acquire(struct redlock_lock *lock, uint64_t wait_ms, redlock_lock_cb cb,
				void *data);

/* ---- redlock_extend(3): renew the lease of a distributed lock -------------------------------- */

/**
 * Renew the lease for its full TTL. With auto_renew of redlock_lock_new() there is no need to.
 *
 * The lease is renewed if a quorum grants it before the old lease ends. Otherwise nothing changes:
 * the old lease stays valid until its end. A lease that has ended is never renewed. A node that has
 * lost the key gets it again.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL    @lock or @cb is NULL.
 *   REDLOCK_EEXPIRED  No lease is held, and the lock has no own token: a lease was released, or
 *                     on_lost has reported its end. Or its time is over, and on_lost comes next.
 *   REDLOCK_EBUSY     An operation is under way, or the callback of an earlier one or on_lost has
 *                     not been called yet.
 *   REDLOCK_ECLOSED   The client is closing.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb gets the status 0, or:
 *
 *   REDLOCK_ENOQUORUM  Too few nodes granted it. Try again while the lease is valid.
 *   REDLOCK_ELOST      Keys of the lease were deleted on so many nodes that another client may have
 *                      the lock. It is no longer held, and on_lost comes next. The remaining keys
 *                      are deleted when the lock is released, freed or acquired again.
 *   REDLOCK_EEXPIRED   The lease ended before a quorum had granted the renewal. on_lost comes next.
 *   REDLOCK_ECANCELED  redlock_cancel(), redlock_release() or redlock_lock_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 *
 * With an own token, @lock need not be held: if a quorum has the key with this token, @lock holds
 * the lease from then on. If @cb gets any status but 0, nothing is held, no key is deleted, and
 * on_lost does not come.
 */
REDLOCK_API int redlock_extend(struct redlock_lock *lock, redlock_lock_cb cb, void *data);

/* ---- redlock_release(3): release a distributed lock, leave it, or cancel an operation -------- */

/**
 * Release the lock. redlock_lock_held() is false from now on, and on_lost does not come any more.
 * @cb may be NULL.
 *
 * Each node deletes the key if it still has this lock's owner token. The release is done when a
 * quorum has answered and it is clear whether the lease was still valid, after one node timeout at
 * most. The client repeats it on nodes that do not answer, until they do or the key has expired.
 *
 * If another lock of this client waits for the resource, the lease is handed over to it, and the
 * status is 0. The next lock gets a fencing token of its own if it asks for one. After hand_max
 * times (see redlock_client_new()), or one TTL, the lease is released on the nodes all the same, so
 * that other clients get their turn. Readers do not hand over.
 *
 * Returns 0 if started. Otherwise @cb is never called:
 *
 *   REDLOCK_EINVAL    @lock is NULL.
 *   REDLOCK_EEXPIRED  No lease is held: it was released before, or has ended, which on_lost has
 *                     reported or reports next. The lock needs no release.
 *   REDLOCK_EBUSY     The lock is being released, or acquired: until the callback of
 *                     redlock_acquire() has come. To stop acquiring it, call redlock_cancel().
 *   REDLOCK_ECLOSED   The client is closing, and releases the lock itself.
 *   REDLOCK_ENOMEM    Out of memory.
 *
 * @cb gets the status 0, or:
 *
 *   REDLOCK_ELOST      A quorum did not have the lease any more, so that another client may have
 *                      had the lock before this release.
 *   REDLOCK_ENOQUORUM  Too few nodes answered. The client goes on releasing the lock in the
 *                      background.
 *   REDLOCK_ECANCELED  redlock_lock_free() was called.
 *   REDLOCK_ECLOSED    redlock_client_close() was called.
 *
 * With an own token, the release is sent to the nodes even if @lock holds no lease, and
 * REDLOCK_EEXPIRED is not returned.
 */
REDLOCK_API int redlock_release(struct redlock_lock *lock, redlock_lock_cb cb, void *data);

/**
 * Leave the lease to another process, on purpose. The nodes keep it until its end, and this process
 * does not hold it any more: redlock_lock_held() is false from now on, on_lost does not come, and
 * neither redlock_lock_free() nor redlock_client_close() releases the lease.
 *
 * Pass on redlock_lock_token() first. With it as its own token, the other process calls
 * redlock_extend() to continue the lease, before it ends, or redlock_release() to release it: see
 * redlock_lock_new().
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL        @lock is NULL.
 *   REDLOCK_EEXPIRED      No lease is held: it was released, or on_lost has reported its end or
 *                         comes next.
 *   REDLOCK_EBUSY         The lock is being acquired or released.
 *   REDLOCK_EUNSUPPORTED  The lock is a reader, which cannot have an own token.
 *   REDLOCK_ECLOSED       The client is closing, and releases the lock.
 */
REDLOCK_API int redlock_leave(struct redlock_lock *lock);

/**
 * Cancel a redlock_acquire() or redlock_extend() whose callback has not come yet. The callback gets
 * REDLOCK_ECANCELED. A cancelled acquire is released on every node that may have granted it. After
 * a cancelled extend the lease is still held, unless it was another process's: that one is left on
 * the nodes.
 *
 * Returns 0, or:
 *
 *   REDLOCK_EINVAL  Neither of them is pending.
 */
REDLOCK_API int redlock_cancel(struct redlock_lock *lock);

/* ---- redlock_lock_held(3): whether a distributed lock is held, and its tokens ---------------- */

/** Whether the lease is valid at this moment. Any thread may ask. This reads the clock and asks no
 * node. False for NULL. */
REDLOCK_API bool redlock_lock_held(const struct redlock_lock *lock);

/** How long the lease is still valid, in milliseconds. 0 if the lock is not held. Any thread may
 * ask. */
REDLOCK_API uint64_t redlock_lock_validity_ms(const struct redlock_lock *lock);

/** Owner token of the lease, or NULL if the lock is not held. It ends with a NUL, and is valid
 * until the next operation on the lock. Unless @len is NULL, *@len gets its length. Keep it secret:
 * a client that knows the token can release the lock. */
REDLOCK_API const char *redlock_lock_token(const struct redlock_lock *lock, size_t *len);

/** Fencing token of the lease. It is greater than that of every earlier lease on this resource that
 * had one, so that the resource can refuse a client whose lease is over. 0 if the lock is not held,
 * or without the option fence. The number looks like a time in microseconds, but is none. */
REDLOCK_API uint64_t redlock_lock_fence(const struct redlock_lock *lock);

#ifdef __cplusplus
}
#endif
#endif
