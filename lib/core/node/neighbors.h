/* neighbors.h - the votes that a lease needs beside clients with other settings. */
#ifndef RLK_NEIGHBORS_H
#define RLK_NEIGHBORS_H

#include "../lists.h"
#include "../ports.h"

#define RLK_NEIGHBORS_MAX 16
/* Besides 0 and the errors, a result of rlk_neighbors_judge(). */
#define RLK_UNDECIDED 1

struct rlk_core;

/* The clients that have our key format and share one other list of nodes and longest TTL, as the
 * last exchange with each node has shown them. The sets are of our nodes, and the times are on our
 * clock. */
struct rlk_neighbor {
	uint64_t profile;	       /* The driver's name for these clients. */
	uint32_t nodes[RLK_LISTS_MAX]; /* The nodes that are known to be in each of their lists. */
	uint8_t sizes[RLK_LISTS_MAX];  /* The lengths of those lists. An unused list has 0. */
	uint32_t loose, bound;	       /* Where one of them had a notice of that kind. */
	bool is_deaf;		       /* They neither read notices nor post them. */
	uint32_t ttl_ms;	       /* The longest TTL that their leases may have. */
	uint64_t since_us;	       /* They had no lease before this time. */
	uint64_t until_us;	       /* Their notices have expired by then, unless refreshed. */
};

struct rlk_neighbors {
	unsigned count;
	uint32_t max_ttl_ms; /* The highest of any other client that the nodes have recorded. */
	uint64_t culprit;    /* The profile that has last hindered a round. */
	uint64_t blocked_us; /* Since when a loose notice has blocked all acquires; or 0. */
	struct rlk_neighbor at[RLK_NEIGHBORS_MAX];
};

/* The driver calls this when it has filled core->neighbors.at anew. */
void rlk_neighbors_set(struct rlk_core *core, unsigned count);
/* Call for an acquire or a renewal that has a majority. Returns 0 if that is enough, and
 * RLK_UNDECIDED if the round must wait. Otherwise the round is *hindered*, and the result is
 * REDLOCK_EHELD if a node that it needs has another key, or else REDLOCK_EMISMATCH. */
int rlk_neighbors_judge(struct rlk_lock *lock);
/* Returns true if no votes could win an acquire, because of a loose notice. */
bool rlk_neighbors_block(const struct rlk_core *core, uint64_t now_us);
/* Returns true if that is so, but the neighbor may not have read our notice yet. If it is running,
 * it then binds or withdraws its own. */
bool rlk_neighbors_may_yield(const struct rlk_core *core, uint64_t now_us);

#endif
