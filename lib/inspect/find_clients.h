/* find_clients.h - the clients that were found on the nodes, as redlock_find_clients() tells them. */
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

/* What the script "holders" says on a node. False: out of memory. */
bool rlk_parties_note(struct rlk_parties *parties, unsigned node, const char *text);
/* Has one of them an owner token of this library? */
bool rlk_parties_ours(const struct rlk_parties *parties);
/* What CLIENT LIST says on a node. */
void rlk_parties_name(struct rlk_parties *parties, const char *text);
/* Those on a quorum of the nodes. @clients->clients is to be freed. False: out of memory. */
bool rlk_parties_list(struct rlk_parties *parties, struct redlock_clients *clients);
void rlk_parties_free(struct rlk_parties *parties);

#endif
