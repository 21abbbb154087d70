/* inspect.h - queries about nodes, holders and waiting clients. Included by redlock.h. */
#ifndef REDLOCK_INSPECT_H
#define REDLOCK_INSPECT_H

#include <redlock/options.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_inspect(3): query the state of the nodes and the owner of a lock ---------------- */

/* The owner that is reported when readers hold the lock. */
#define REDLOCK_OWNER_READERS "redlock:shared"

/* The owner that is reported for a key that expires but is not a string, such as the lock of
 * Redisson. */
#define REDLOCK_OWNER_OTHER_TYPE "redlock:other-type"

/* The owner that is reported if the key is the queue of another lock. The queue of the lock "a" has
 * the key of the lock "a:line". */
#define REDLOCK_OWNER_QUEUE "redlock:queue"

/* The last 8 of the 32 letters that are reported as the owner token of a revoked lease. See
 * redlock_revoke(). */
#define REDLOCK_REVOKED_ENDING "mustquit"

/* The state of the connection to a node. */
enum redlock_node_state {
	/* The node is not connected. It stays in this state while the client retries. */
	REDLOCK_NODE_DOWN = 0,
	/* The client is making its first connection, or replacing one that was working. */
	REDLOCK_NODE_CONNECTING,
	/* The node is connected, and votes if guard_ms is 0. */
	REDLOCK_NODE_UP,
	/* The node has failed to answer within the node timeout. */
	REDLOCK_NODE_SUSPECT,
	/* The node is connected but cannot vote. Its error gives the reason. */
	REDLOCK_NODE_BARRED
};

/* Flags for the information that a node hides from its user. */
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
	/* The reason why the node cannot vote or did not report the owner, or an empty string. The
	 * restart guard is an error only if the node shows a sign of lost data; see guard_ms. */
	const char *error;
	/* The round-trip time of this inspection in microseconds, or 0 if the node did not
	 * answer. */
	uint32_t rtt_us;
	/* The time until the node can vote, whether early or after its restart guard, or 0 if it
	 * does not have to wait. */
	uint64_t guard_ms;
	/* True if the node is known to write every change to disk and cannot fail over to a
	 * replica, or if the client uses REDLOCK_GUARD_DURABLE. */
	bool durable;
	/* True if the next five members, from @held to in_line, are known. */
	bool answered;
	/* True if the resource's key exists on this node. */
	bool held;
	/* The owner token in the key, which you must keep secret, or REDLOCK_OWNER_READERS. */
	const void *owner;
	/* The length of the owner token, which is truncated to 256 bytes. */
	size_t owner_len;
	/* The time until the key expires, or -1 if it never does. */
	int64_t remaining_ms;
	/* The number of clients in the queue for the resource, up to 1000. It is -1 if the number
	 * is unknown, or if this client lacks permission to queue. */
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
	/* True if @error has occurred at an address that a Sentinel or a Cluster has announced. */
	bool announced;
};

/* The latest answer of a witness, which is a Sentinel or a server of a Cluster. */
struct redlock_witness_status {
	/* The host:port of the witness. */
	const char *address;
	/* The host:port of the master that it names, or an empty string. */
	const char *master;
	/* The configuration epoch of that master. Witnesses agree only if their epochs do. */
	uint64_t epoch;
	/* The reason why the witness does not answer or is not counted, or an empty string. */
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
	/* The largest number of witnesses that currently name the same master. */
	size_t agree;
	/* The number of elements in @witnesses. It differs from @total if the address of a witness
	 * is unknown, or if the URL lists one that has left the group. */
	size_t witness_count;
	/* An array with one element for each witness. */
	const struct redlock_witness_status *witnesses;
	/* The number of witnesses that do not answer, apart from servers of another group. */
	size_t missing;
	/* The number of missing witnesses that the group itself reports as down. The others may be
	 * healthy, and must not be removed. */
	size_t down;
	/* The IDs of up to eight witnesses that are down, separated by spaces. */
	const char *down_ids;
};

/* The result of redlock_inspect(). It is valid only during the callback. */
struct redlock_inspection {
	/* The number of nodes. */
	size_t node_count;
	/* The number of nodes that must agree. */
	size_t quorum;
	/* An array with one element for each node. */
	const struct redlock_node_status *nodes;
	/* An array that indicates, for each node, whether it currently grants locks. If not, its
	 * error or guard_ms gives the reason. */
	const bool *can_vote;
	/* The number of nodes that can vote. Locks need a quorum of them in each list. */
	size_t voters;
	/* The number of lists of nodes, which is 1 or 2. */
	size_t list_count;
	/* The lists of nodes. If there are two, the old list comes first. */
	const struct redlock_list *lists;
	/* The conflicting settings of other clients; see redlock_report(3). */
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

/* Receives the result of redlock_inspect(). @status is 0 or REDLOCK_ECLOSED. With a Sentinel or
 * Cluster URL, it can also be REDLOCK_ENOMEM. */
typedef void (*redlock_inspect_cb)(struct redlock_client *client, int status,
				   const struct redlock_inspection *inspection, void *data);

/**
 * Queries whether each node would grant a lock and, unless @resource is NULL, which owner holds it.
 * Like the other queries, the inspection does not modify the nodes.
 *
 * The operation takes at most one node timeout, plus one connect timeout for nodes that are still
 * connecting. It can take twice as long if @resource appears to be free.
 *
 * Returns 0 if the operation was started, or REDLOCK_EINVAL if @resource is empty or longer than 64
 * KiB.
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
	/* The NUL-terminated owner token, which you must keep secret, or else
	 * REDLOCK_OWNER_READERS, REDLOCK_OWNER_OTHER_TYPE or REDLOCK_OWNER_QUEUE. A longer token of
	 * another library is truncated. */
	char owner[REDLOCK_TOKEN_MAX + 1];
	/* The length of the token before truncation, up to 256 bytes. */
	size_t owner_len;
};

/* Receives the result of redlock_peek(). @holder is valid only until the callback returns. */
typedef void (*redlock_peek_cb)(struct redlock_client *client, int status,
				const struct redlock_holder *holder, void *data);

/**
 * Checks whether any client holds the lock on @resource, and for how much longer.
 *
 * @cb is called as soon as the answers are conclusive, so a node that hangs delays the result only
 * if its answer is decisive. A lock is reported as free only after a second round of answers. The
 * holder can change at any moment, so only an acquire proves that a lock is available.
 *
 * A semaphore counts as held while any of its permits is. The owner is then "redlock:permits", and
 * the time is that of the permit which expires first. To check only permit i of NAME, ask for
 * "NAME#i".
 *
 * The return values are those of redlock_inspect(), but @resource is required.
 *
 * @cb receives 0, or REDLOCK_ENOQUORUM if too few nodes answered or can vote.
 */
REDLOCK_API int redlock_peek(struct redlock_client *client, const void *resource,
			     size_t resource_len, redlock_peek_cb cb, void *data);

/* Receives the result of redlock_peek_ex(). @holder and @report are valid only until the callback
 * returns. */
typedef void (*redlock_peek_ex_cb)(struct redlock_client *client, int status,
				   const struct redlock_holder *holder,
				   const struct redlock_report *report, void *data);

/**
 * Works like redlock_peek(), but also reports the answer of each node.
 *
 * A node that has the key has the vote REDLOCK_VOTE_HELD, and one on which the lock is free has
 * REDLOCK_VOTE_GRANTED.
 */
REDLOCK_API int redlock_peek_ex(struct redlock_client *client, const void *resource,
				size_t resource_len, redlock_peek_ex_cb cb, void *data);

/**
 * Return the number of nodes and the size of a majority, which is node_count / 2 + 1.
 *
 * With two lists of nodes, they return the number of distinct nodes and the smallest number that
 * can form a majority of both lists. While the client relies on early votes, more nodes must agree,
 * as the @quorum of reports and inspections shows.
 */
REDLOCK_API size_t redlock_client_node_count(const struct redlock_client *client);
REDLOCK_API size_t redlock_client_quorum(const struct redlock_client *client);

/**
 * Returns a description of the other clients' settings that conflict with this client's.
 *
 * The string is the @mismatch of redlock_report(3), or empty if @client is NULL. It is valid until
 * the loop runs again. The function does not contact the nodes.
 */
REDLOCK_API const char *redlock_client_mismatch(const struct redlock_client *client);

/* ---- redlock_find_clients(3): list the clients that hold or wait for a distributed lock ------ */

/* The relationship of a client to a resource. The values never change. */
enum redlock_role {
	/* The client holds the lock exclusively. */
	REDLOCK_ROLE_HOLDER = 0,
	/* The client holds the lock as a reader. */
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
	 * -1 if it is unknown. */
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
	/* The client's @purpose option. */
	const char *purpose;
	/* The client's process ID. */
	uint32_t pid;
	/* The reason why the client could not be identified, or an empty string. */
	const char *unknown;
};

/* The result of redlock_find_clients(). It is valid only during the callback. */
struct redlock_clients {
	/* The number of nodes. */
	size_t node_count;
	/* The size of a majority. */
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
	 * counted. For a semaphore, only the longest queue is counted and listed. */
	size_t waiting;
};

/* Receives the result of redlock_find_clients(). @status is 0, REDLOCK_ECLOSED or
 * REDLOCK_ENOMEM. */
typedef void (*redlock_clients_cb)(struct redlock_client *client, int status,
				   const struct redlock_clients *clients, void *data);

/**
 * Lists the clients that hold @resource, as a lock or a semaphore, and those that are waiting for
 * it.
 *
 * The query takes up to two rounds, each of at most one node timeout, plus one connect timeout for
 * nodes that are still connecting.
 *
 * A client can be identified if it generated its owner token and is still connected, and if the
 * node's user has the permission +client|list. Each node has to scan all of its connections to
 * answer, so use this function for diagnosis rather than for polling.
 *
 * The return values are those of redlock_inspect(), but @resource is required.
 */
REDLOCK_API int redlock_find_clients(struct redlock_client *client, const void *resource,
				     size_t resource_len, redlock_clients_cb cb, void *data);

/* ---- redlock_find_locks(3): list the distributed locks that are held, or revoke one ---------- */

/* The state of the lease on a lock. The values never change. */
enum redlock_lease_state {
	/* A client holds the lease, or did until it died. */
	REDLOCK_LEASE_HELD = 0,
	/* The lease was revoked, and the lock is free when its remaining time has passed. */
	REDLOCK_LEASE_REVOKED = 1,
	/* The key is the record of a finished job. See redlock_remember(). */
	REDLOCK_LEASE_RECORD = 2
};

/* A lock and one of its holders. */
struct redlock_lock_info {
	/* The NUL-terminated name of the lock, without the key format. Permit 3 of the semaphore
	 * "a" is the lock "a#3". */
	const char *resource;
	/* The length of that name, which can contain any byte. */
	size_t resource_len;
	/* The state of the lease. */
	enum redlock_lease_state state;
	/* The number of clients in the queue. Clients that wait by polling are not counted. */
	size_t waiting;
	/* The holder and its remaining time. Its @lease differs from the one that
	 * redlock_find_clients() reports. */
	const struct redlock_client_info *holder;
};

/* The result of redlock_find_locks() or redlock_revoke(). It is valid only during the callback. */
struct redlock_locks {
	/* The number of nodes. */
	size_t node_count;
	/* The number of nodes that answered every question. */
	size_t answers;
	/* The address and the error of a node that did not, or an empty string. */
	const char *error;
	/* The code of that error. */
	enum redlock_node_error error_code;
	/* The number of elements in @locks. */
	size_t count;
	/* The locks, ordered by name. A shared lock has one element for each reader, up to 100. */
	const struct redlock_lock_info *const *locks;
};

/* Receives the result of redlock_find_locks() or redlock_revoke(). */
typedef void (*redlock_locks_cb)(struct redlock_client *client, int status,
				 const struct redlock_locks *locks, void *data);

/* Reports roughly how many keys have been searched on each node so far. */
typedef void (*redlock_scan_cb)(struct redlock_client *client, uint64_t keys, void *data);

/**
 * Lists the locks in the client's key format that are held on a quorum of the nodes.
 *
 * The query searches the keys with SCAN, a thousand at a time, and calls @on_scan after each batch
 * unless that is NULL. The node's user needs the permissions +scan and +strlen. A lock that is held
 * during the whole search is always listed, provided that the nodes of its quorum answer.
 *
 * The lock of another library, or one with a caller-supplied token, looks like application data and
 * is not listed.
 *
 * Returns 0 if the operation was started. @cb receives 0, REDLOCK_ENOMEM, or REDLOCK_ENOQUORUM if
 * too few nodes answered or can vote, so that locks may be missing from the list.
 */
REDLOCK_API int redlock_find_locks(struct redlock_client *client, redlock_scan_cb on_scan,
				   redlock_locks_cb cb, void *data);

/**
 * Ends the leases that other clients have on @resource, without giving the lock a second holder.
 *
 * This revokes the lease of the writer, of all readers, or of all permits of a semaphore with that
 * name. A lease on several resources is revoked on all of them, which takes the same search as
 * redlock_find_locks().
 *
 * The holder's next renewal fails, and it is notified as for any other loss. No client can acquire
 * the lock until the lease would have expired, even if the holder releases it. A holder that
 * ignores the loss, and works beyond that time, can be stopped only by fencing tokens. The record
 * of a finished job is deleted immediately.
 *
 * The result lists what was revoked, and is empty if @resource was not held. The remaining time of
 * each holder is the time until the lock is free.
 *
 * The return values are those of redlock_peek().
 *
 * @cb receives 0 or one of these errors:
 *
 *   REDLOCK_ENOQUORUM   Too few nodes answered or can vote, so a lease may go on. That is safe, and
 *                       the call can be repeated.
 *   REDLOCK_EOTHERDATA  Nothing was changed, because the key has no expiry or a value that this
 *                       library has not generated, or because its token is in too many keys.
 *   REDLOCK_ENOMEM      Memory could not be allocated.
 */
REDLOCK_API int redlock_revoke(struct redlock_client *client, const void *resource,
			       size_t resource_len, redlock_scan_cb on_scan, redlock_locks_cb cb,
			       void *data);

#ifdef __cplusplus
}
#endif
#endif
