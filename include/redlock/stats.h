/* stats.h - statistics about a client and its nodes. Included by redlock.h. */
#ifndef REDLOCK_STATS_H
#define REDLOCK_STATS_H

#include <redlock/inspect.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_client_stats(3): get statistics about a client and its nodes -------------------- */

/* The statistics of a client. Members with "_now" in their names are current values, and the others
 * are totals since the client was created. At any time, grants = releases + losses + held_now. */
struct redlock_stats {
	/* The number of attempts to acquire a lock, each of which is one round of votes. */
	uint64_t attempts;
	/* The number of leases acquired, including those that were adopted, or handed over by
	 * another lock. */
	uint64_t grants;
	/* The number of attempts that failed because another owner held the lock on too many
	 * nodes. */
	uint64_t refused_held;
	/* The number of attempts that failed because too few nodes could vote. */
	uint64_t refused_no_quorum;
	/* The number of attempts that a quorum granted too late for the lease to be usable. */
	uint64_t refused_late;
	/* The number of acquires that waited behind another lock of this client. An acquire counts
	 * when it ends, and if it waited in several ways, only toward the last one. */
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
	/* The number of leases that the program gave up: by releasing, leaving or remembering them,
	 * by freeing their locks, or by closing the client. It includes handed_on. A release by
	 * token does not count unless the lock had adopted the lease. */
	uint64_t releases;
	/* The number of leases that expired, or were found to be lost, before the program gave them
	 * up. */
	uint64_t losses;
	/* The number of locks that exist. */
	uint64_t locks_now;
	/* The number of locks that are held. */
	uint64_t held_now;
	/* The number of locks that are being acquired. */
	uint64_t waiting_now;
	/* The number of unconfirmed releases, summed over all nodes. */
	uint64_t debts_now;
	/* The number of acquires that failed with REDLOCK_ETIMEDOUT. */
	uint64_t wait_timeouts;
	/* The total duration of the acquires in waits_client, waits_line and waits_pauses, in
	 * microseconds, whether they succeeded or not. */
	uint64_t wait_sum_us;
	/* The time for which the oldest lease has been held, in microseconds, or 0 if no lock is
	 * held. A renewal does not reset it. */
	uint64_t oldest_lease_now_us;
};

/* The number of buckets in the @rtt histogram. */
#define REDLOCK_RTT_BUCKETS 20

/* The statistics of one node. The counters are not reset when the client reconnects. */
struct redlock_node_stats {
	/* The node's host:port or socket path. The string is valid as long as the node belongs to
	 * the client. */
	const char *address;
	/* The state of the connection. */
	enum redlock_node_state state;
	/* The number of commands sent to the node for locks and queries. */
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
	/* The number of releases that the node has not yet confirmed. */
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
	/* 1 if the node can vote as far as the client knows, and 0 otherwise. Only a request of a
	 * lock or of redlock_inspect() shows that a node hangs or refuses locks, so a program that
	 * rarely locks should call that function first. */
	uint64_t can_vote_now;
};

/**
 * Store the statistics of a client or of one of its nodes in @stats.
 *
 * @node is the index of the node, counting from 0. If the library is older than the program's
 * header, members that it does not know are set to 0. The cost of a call grows with the number of
 * locks.
 *
 * Both return 0 on success, or REDLOCK_EINVAL if an argument is NULL or there is no such node.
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
 * terminating NUL, and returns the length of the complete text. @size may be 0. Some numbers
 * change with the clock, so the next call may need more room. Repeat it until the text fits.
 *
 * For alerts, use the metric redlock_node_can_vote, which is can_vote_now. A node that is
 * connected, answering and past its restart guard has redlock_node_up, but may still refuse locks.
 */
REDLOCK_API size_t redlock_client_stats_text(const struct redlock_client *client, const char *label,
					     char *text, size_t size);

#ifdef __cplusplus
}
#endif
#endif
