/* majority.h - checks whether a set of nodes is a majority of each list.
 *
 * There is usually one list, but an old and a new one while the servers are being changed. A set of
 * nodes is a bit mask, in which bit i stands for node i of a report or an inspection. */
#ifndef CLI_COMMON_MAJORITY_H
#define CLI_COMMON_MAJORITY_H

#include "../output/output.h"

#include <redlock/redlock.h>

/* ---- Sets of nodes --------------------------------------------------------------------------- */

/* Returns the number of nodes in a set. */
size_t count_nodes(uint32_t nodes);
/* Returns how many of @nodes belong to @list. */
size_t count_nodes_in(const struct redlock_list *list, uint32_t nodes);
/* Returns the nodes that answered with @vote. */
uint32_t nodes_with_vote(const struct redlock_report *report, enum redlock_vote vote);
/* Returns the nodes that have granted or refused the lock, or were not waited for. */
uint32_t nodes_that_vote(const struct redlock_report *report);

/* ---- Majorities ------------------------------------------------------------------------------ */

#define MAJORITY_LISTS_MAX 2

/* The lists of nodes, each with the quorum that it needs. */
struct majority {
	size_t list_count; /* 0 if the lists are not known yet. */
	struct redlock_list lists[MAJORITY_LISTS_MAX];
};

/* Copy the lists of a report or an inspection, to keep them after its callback. */
struct majority majority_of(const struct redlock_list *lists, size_t count);

/* Returns the quorums that apply after the restart guard. Early votes need all nodes, whereas later
 * votes need a majority. */
struct majority majority_after_guard(const struct majority *majority);
/* Returns true if a list currently needs more than a majority. */
bool majority_needs_all(const struct majority *majority);

/* Returns true if @nodes include a quorum of each list. */
bool majority_reached(const struct majority *majority, uint32_t nodes);
/* Returns true if @nodes can prevent a majority, however the other nodes vote. */
bool majority_blocked(const struct majority *majority, uint32_t nodes);

/* ---- As text and as JSON --------------------------------------------------------------------- */

struct majority_text {
	char text[80];
};

/* Format the number of @nodes as "3 of 5", or as "2 of 3 old and 3 of 5 new". */
struct majority_text majority_format_count(const struct majority *majority, uint32_t nodes);
/* Format the smallest quorum like majority_format_count(). */
struct majority_text majority_format_needed(const struct majority *majority);
/* Format the quorum as "3", or as "2 and 3" for two lists. */
struct majority_text majority_format_quorum(const struct majority *majority);
/* Returns the list that @node belongs to: "old", "new" or "both". */
const char *majority_list_name(const struct majority *majority, size_t node);

/* Returns the address of @node. @data is the pointer that was passed to majority_json(). */
typedef const char *(*majority_address_cb)(const void *data, size_t node);
/* Write the member "lists", with each list's nodes, how many must agree, and how many do. */
void majority_json(struct json *json, const struct majority *majority, majority_address_cb address,
		   const void *data);

#endif
