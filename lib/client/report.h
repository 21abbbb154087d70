/* report.h - builds the reports that callbacks receive. */
#ifndef RLK_CLIENT_REPORT_H
#define RLK_CLIENT_REPORT_H

#include <redlock/redlock.h>

#include "../core/lists.h"
#include "../core/node/node.h"
#include "../core/risk.h"
#include "../core/survey/survey.h"

struct rlk_link;

#define RLK_WITHHELD_MAX 128

/* The storage that a report points to. It is lent to one callback at a time. */
struct rlk_report_buffer {
	struct redlock_node_report nodes[REDLOCK_NODES_MAX];
	enum redlock_node_error codes[REDLOCK_NODES_MAX];
	char withheld[REDLOCK_NODES_MAX][RLK_WITHHELD_MAX]; /* Why a node does not vote. */
	struct redlock_list lists[RLK_LISTS_MAX];
	uint32_t list_nodes[RLK_LISTS_MAX]; /* The node masks for which lists was computed. */
	uint32_t ttl_ms;		    /* The lock's TTL, or 0 if the report has no lock. */
	uint32_t no_expiry;		    /* From the rlk_name of the last lock reported. */
	uint64_t name_hash;		    /* The same. */
	enum rlk_risk risk; /* Set during a callback about a lease that is at risk or lost. */
	bool is_release;    /* Set during the callback of a release that has failed. */
};

enum redlock_node_state rlk_node_state_of(const struct rlk_node *node);
/* Returns true if the node's vote counts, as far as is known from the last command that sets a
 * key. */
bool rlk_node_can_vote(const struct rlk_node *node);
/* Returns the time until the restart guard lets the node vote, even if only early, or 0 if it
 * already can. */
uint64_t rlk_node_votes_in_us(const struct rlk_node *node, uint64_t now_us);
/* For a node in its restart guard. If there is a sign that it may have lost locks, returns that
 * and sets *@code. Returns NULL if the node looks new. */
const char *rlk_report_loss(const struct rlk_link *link, enum redlock_node_error *code);
/* Fill in @report with the last round of votes of @lock. */
void rlk_report(struct redlock_lock *lock, struct redlock_report *report);
/* Fill in @report with the answer that each node is currently expected to give to a lock. */
void rlk_report_nodes(struct redlock_client *client, struct redlock_report *report);
/* Like rlk_report_nodes(), for the nodes in @set. They may not be in a list yet, so the report has
 * no lists. */
void rlk_report_set(struct redlock_client *client, uint32_t set, struct redlock_report *report);
/* Fill in @report with each node's answer to @survey. */
void rlk_report_survey(struct redlock_client *client, const struct rlk_survey *survey,
		       struct redlock_report *report);
/* The node at position @at of the current report has not answered yet. Describe in @node what is
 * known about it, and return its error code. The report does not change. */
enum redlock_node_error rlk_report_pending(struct redlock_client *client, unsigned at,
					   struct redlock_node_report *node);
/* These functions implement the option on_waiting, and do nothing for a lock without it.
 * rlk_wait_open() returns 0 or REDLOCK_ENOMEM. */
int rlk_wait_open(struct redlock_lock *lock, const struct redlock_lock_options *options);
void rlk_wait_begin(struct redlock_lock *lock);
void rlk_wait_end(struct redlock_lock *lock);
/* Returns why @lock is waiting, and fills in @report. Returns REDLOCK_EINVAL if it is not waiting,
 * or if no node has had time to answer. */
int rlk_wait_why(struct redlock_lock *lock, struct redlock_report *report);

#endif
