/* majority.h - which nodes are enough: a majority of each list; pure.
 *
 * Mostly there is one list. While the servers are being changed there are two, the old one and the
 * new one. Sets of nodes are bits: bit i stands for node i of a report or an inspection. */
#ifndef CLI_COMMON_MAJORITY_H
#define CLI_COMMON_MAJORITY_H

#include "../output/output.h"

#include <redlock/redlock.h>

/* ---- Sets of nodes --------------------------------------------------------------------------- */

/* How many nodes are in a set. */
size_t count_nodes(uint32_t nodes);
/* How many of them are in this list. */
size_t count_nodes_in(const struct redlock_list *list, uint32_t nodes);
/* The nodes that answered with @vote. */
uint32_t nodes_with_vote(const struct redlock_report *report, enum redlock_vote vote);
/* The nodes that have granted or refused the lock, or were not waited for. */
uint32_t nodes_that_vote(const struct redlock_report *report);

/* ---- Majorities ------------------------------------------------------------------------------ */

#define MAJORITY_LISTS_MAX 2

/* The lists of nodes, each with the quorum that it needs. */
struct majority {
	size_t list_count; /* 0: not known yet. */
	struct redlock_list lists[MAJORITY_LISTS_MAX];
};

/* Copy the lists of a report or an inspection, to keep them after its callback. */
struct majority majority_of(const struct redlock_list *lists, size_t count);

/* The quorums after the restart guard: early votes need all nodes, later ones a majority. */
struct majority majority_after_guard(const struct majority *majority);
/* Does a list need more than a majority at the moment? */
bool majority_needs_all(const struct majority *majority);

/* Are @nodes a quorum of each list? */
bool majority_reached(const struct majority *majority, uint32_t nodes);
/* Do @nodes block a majority, whatever the other nodes say? */
bool majority_blocked(const struct majority *majority, uint32_t nodes);

/* ---- In words and as JSON -------------------------------------------------------------------- */

struct majority_text {
	char text[80];
};

/* "3 of 5", or "2 of 3 old and 3 of 5 new". */
struct majority_text majority_format_count(const struct majority *majority, uint32_t nodes);
/* The smallest quorum, in the form of majority_format_count(). */
struct majority_text majority_format_needed(const struct majority *majority);
/* "3", or "2 and 3". */
struct majority_text majority_format_quorum(const struct majority *majority);
/* "old", "new" or "both". */
const char *majority_list_name(const struct majority *majority, size_t node);

/* Address of a node; @data is given with the function. */
typedef const char *(*majority_address_cb)(const void *data, size_t node);
/* Member "lists": for each, its nodes, how many have to agree, and how many do. */
void majority_json(struct json *json, const struct majority *majority, majority_address_cb address,
		   const void *data);

#endif
