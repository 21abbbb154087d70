/* status.h - what the verb status concludes from an inspection: holder, groups and warnings. */
#ifndef CLI_STATUS_STATUS_H
#define CLI_STATUS_STATUS_H

#include "../common/inspection.h"

/* ---- The holder of a resource ---------------------------------------------------------------- */

enum holder_state {
	HOLDER_FREE,   /* No client holds it, and a majority has no key. */
	HOLDER_HELD,   /* One owner has the key on a majority. */
	HOLDER_SPLIT,  /* There are keys, but it is not known to be held or free. */
	HOLDER_UNKNOWN /* Too few nodes answered, or can vote, to tell. */
};

struct holder {
	enum holder_state state;
	const char *owner;    /* Abbreviated, of the owner with most nodes; NULL without one. */
	size_t nodes;	      /* How many nodes that owner has. */
	int64_t remaining_ms; /* Until its majority ends; -1: unknown or never. */
	char text[256];
};

void holder_find(struct holder *holder, const struct inspection *inspection);
/* Add the number of readers, or of held permits (a semaphore's own name is not a lock). @permits:
 * how many there are in all; 0: not known. */
void holder_count(struct holder *holder, const struct clients *clients, unsigned permits);
/* Fewer permits were counted than there are, but the library calls none of them free. */
void holder_doubt_permits(struct holder *holder, const struct inspection *inspection);
const char *holder_state_name(enum holder_state state);
/* Exit code for status --free. A lock that is being acquired is not free. */
int holder_code(const struct holder *holder);

/* ---- Sentinel groups and Clusters ------------------------------------------------------------ */

bool group_is_cluster(const struct redlock_group_status *group);
/* "Sentinels" or "Cluster servers". */
const char *group_witnesses_name(const struct redlock_group_status *group);
/* The set of nodes whose group has the node @first as its first voter. */
uint32_t group_voters(const struct inspection *inspection, size_t first);
/* For each group, a line for each master and a table of the witnesses. */
void groups_print(const struct inspection *inspection);
/* The member "group" of a node, unless it is a single server. */
void group_json(struct json *json, const struct redlock_group_status *group);

/* ---- Warnings -------------------------------------------------------------------------------- */

/* How much faster each node's clock runs than this machine's. */
struct clock_rates {
	/* In percent; below 0: the node's clock is slower. 0: no more than leases allow for, or it
	 * cannot be told. */
	double faster[REDLOCK_NODES_MAX];
};

/* Read the clocks that are being corrected, or should be. The others are not asked again, so that
 * this takes no time if all is well. */
void warnings_measure_clocks(struct clock_rates *clocks, const struct args *args,
			     const struct inspection *inspection);

/* Print the warnings in the order of the nodes: as elements of an array in @json, or as lines if
 * that is NULL. */
void warnings_print(struct json *json, const struct inspection *inspection,
		    const struct clock_rates *clocks);

#endif
