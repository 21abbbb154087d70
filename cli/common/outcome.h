/* outcome.h - how an operation on a lock ended, kept after its callback. */
#ifndef CLI_COMMON_OUTCOME_H
#define CLI_COMMON_OUTCOME_H

#include "majority.h"
#include "session.h"

#include <redlock/redlock.h>

#include <stdbool.h>

struct outcome_node {
	char address[256];
	char error[256];
	enum redlock_node_error error_code;
	enum redlock_vote vote;
	uint32_t rtt_us;
	int64_t remaining_ms;
	bool unseen_failovers; /* Its restarts and failovers may go unnoticed. */
};

struct outcome {
	bool done;
	int status;
	int reason; /* As in struct redlock_report. */
	size_t node_count;
	size_t quorum;
	struct majority majority;
	uint32_t attempts;
	uint64_t waited_ms;
	enum redlock_way way;
	uint64_t validity_ms;
	uint64_t fence;
	struct outcome_node nodes[REDLOCK_NODES_MAX];
	struct redlock_error words; /* From redlock_report_text(), without the name of the lock. */
};

/* Keep a copy of what a callback brought. The first is a redlock_lock_cb whose
 * data is the outcome. */
void outcome_on_done(struct redlock_lock *lock, int status, const struct redlock_report *report,
		     void *data);
void outcome_set(struct outcome *outcome, int status, const struct redlock_report *report);
/* Run the loop until the operation has ended. @started is what its function has returned. */
void outcome_await(struct outcome *outcome, struct session *session, int started);
/* Copy only the nodes' answers, the validity, and the message for @status. */
void outcome_keep_nodes(struct outcome *outcome, int status, const struct redlock_report *report);

/* Returns true if the lock was refused because of its own key, be that another owner's or one that
 * never expires. */
bool outcome_is_taken(const struct outcome *outcome);

/* The status and a count of the votes: "held by another owner (3 of 5 nodes)". This is the
 * "message" in JSON, which scripts may compare, so it must not be reworded. */
void outcome_describe(const struct outcome *outcome, char *text, size_t size);

/* With -v: one line for each node. */
void outcome_explain(const struct outcome *outcome, const char *name);

/* Exit code of an acquire with this outcome. */
int outcome_acquire_code(const struct outcome *outcome, int held_code);

/* Members "status", "exit", "message", "quorum", "lists", "attempts", "waited_ms", "nodes". */
void outcome_json(struct json *json, const struct outcome *outcome, int code, const char *message);

#endif
