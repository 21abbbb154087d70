/* majority.h - which nodes are enough: a majority of each list; pure.
 *
 * Mostly there is one list. While the servers are being changed there are two, the old one and the
 * new one. Sets of nodes are bits: bit i stands for node i of a report or an inspection. */
#ifndef CLI_LISTS_H
#define CLI_LISTS_H

#include "../output/output.h"

#include <redlock/redlock.h>

#define LISTS_MAX 2

struct lists {
	size_t count; /* 0: not known yet. */
	struct redlock_list at[LISTS_MAX];
};

struct lists_text {
	char text[80];
};

/* Those of a report or an inspection, kept after its callback. */
struct lists lists_keep(const struct redlock_list *lists, size_t count);

/* The same lists once the restart guard is over: early votes need all nodes, later ones a majority.
 */
struct lists lists_after_guard(const struct lists *lists);
/* Does a list need more than a majority at the moment? */
bool lists_need_all(const struct lists *lists);

/* How many nodes are in a set. */
size_t lists_size(uint32_t nodes);
/* How many of them are in this list. */
size_t lists_count(const struct redlock_list *list, uint32_t nodes);
/* Are @nodes a quorum of each list? */
bool lists_agree(const struct lists *lists, uint32_t nodes);
/* Do @nodes block a majority, whatever the other nodes say? */
bool lists_decide(const struct lists *lists, uint32_t nodes);

/* "3 of 5", or "2 of 3 old and 3 of 5 new". */
struct lists_text lists_say(const struct lists *lists, uint32_t nodes);
/* The same text for the smallest quorum. */
struct lists_text lists_say_majority(const struct lists *lists);
/* "3", or "2 and 3". */
struct lists_text lists_say_quorum(const struct lists *lists);
/* "old", "new" or "both". */
const char *lists_name_of(const struct lists *lists, size_t node);

/* Address of a node; @data is given with the function. */
typedef const char *(*lists_address)(const void *data, size_t node);
/* Member "lists": for each, its nodes, how many have to agree, and how many do. */
void lists_json(struct json *json, const struct lists *lists, lists_address address,
		const void *data);

#endif
