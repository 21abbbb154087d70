/* report.h - builds the reports that callbacks receive. */
#ifndef RLK_CLIENT_REPORT_H
#define RLK_CLIENT_REPORT_H

#include <redlock/redlock.h>

#include "../core/lists.h"
#include "../core/node.h"
#include "../core/risk.h"
#include "../core/survey.h"

#define RLK_WITHHELD_MAX 96

/* What a report points to. It is lent to one callback at a time. */
struct rlk_report_buffer {
	struct redlock_node_report nodes[REDLOCK_NODES_MAX];
	enum redlock_node_error codes[REDLOCK_NODES_MAX];
	char withheld[REDLOCK_NODES_MAX][RLK_WITHHELD_MAX]; /* Why a node does not vote yet. */
	struct redlock_list lists[RLK_LISTS_MAX];
	uint32_t list_nodes[RLK_LISTS_MAX]; /* The sets of nodes that lists was computed for. */
	uint32_t ttl_ms;		    /* Of the lock, if the report is about one; else 0. */
	uint32_t no_expiry;		    /* Of the last report on a lock: see struct rlk_name. */
	enum rlk_risk risk; /* Set during a callback about a lease that is at risk or over. */
};

enum redlock_node_state rlk_node_state_of(const struct rlk_node *node);
/* Does its vote count, as far as is known since the last command that sets a key? */
bool rlk_node_can_vote(const struct rlk_node *node);
/* Time until the restart guard lets the node vote, early votes included; 0: it does. */
uint64_t rlk_node_votes_in_us(const struct rlk_node *node, uint64_t now_us);
/* The report on the last vote of @lock. */
void rlk_report(struct redlock_lock *lock, struct redlock_report *report);
/* What each node would say to a lock now, as far as is known. */
void rlk_report_nodes(struct redlock_client *client, struct redlock_report *report);
/* What each node of @set would say now. They may be in no list yet, so the report has no lists. */
void rlk_report_set(struct redlock_client *client, uint32_t set, struct redlock_report *report);
/* What each node has answered to @survey. */
void rlk_report_survey(struct redlock_client *client, const struct rlk_survey *survey,
		       struct redlock_report *report);
/* The node at position @at of the current report has not answered yet. Describe in @node what is
 * known about it, and return the code of that. The report does not change. */
enum redlock_node_error rlk_report_pending(struct redlock_client *client, unsigned at,
					   struct redlock_node_report *node);
/* options.on_waiting: 0, or REDLOCK_ENOMEM. The rest does nothing for a lock without one. */
int rlk_wait_open(struct redlock_lock *lock, const struct redlock_lock_options *options);
void rlk_wait_begin(struct redlock_lock *lock);
void rlk_wait_end(struct redlock_lock *lock);
/* Why it waits, and a report on that; REDLOCK_EINVAL: it does not, or no node has had the time to
 * answer. */
int rlk_wait_why(struct redlock_lock *lock, struct redlock_report *report);

#endif
