/* find_clients.h - the clients that were found on the nodes, as redlock_find_clients() tells them.
 */
#ifndef RLK_PARTIES_H
#define RLK_PARTIES_H

#include "../client/client.h"

#define RLK_DIGEST_LEN 8 /* Too short to reveal the token. */

/* A client that holds the resource or waits for it, as the nodes have shown it so far. */
struct rlk_party {
	struct redlock_client_info info;
	struct rlk_identity identity;
	char digest[RLK_DIGEST_LEN + 1], head[RLK_TOKEN_HEAD_LEN + 1];
	uint32_t on;	   /* Set of the nodes that tell of it. */
	uint64_t since_us; /* It waits since then, by the clocks of the nodes. */
	int64_t left_ms[REDLOCK_NODES_MAX];
	struct rlk_party *next;
};

struct rlk_parties {
	struct redlock_client *client;
	struct rlk_party *first; /* In no order. */
	size_t readers[REDLOCK_NODES_MAX], waiting[REDLOCK_NODES_MAX], answers;
	char refusal[RLK_NODE_ERROR_MAX]; /* Why a node did not tell its connections. */
};

#endif
