/* identify.h - find the host, user, process and purpose of the clients behind owner tokens. */
#ifndef RLK_INSPECT_IDENTIFY_H
#define RLK_INSPECT_IDENTIFY_H

#include "../client/client.h"
#include "../client/identity.h"

/* A client that holds a lock or waits for it. */
struct rlk_party {
	struct redlock_client_info info;
	struct rlk_identity identity;
	char head[RLK_TOKEN_HEAD_LEN + 1]; /* Shorter unless this library generated the token. */
};

/* The caller sets all members but the last, and keeps the structure while it uses the parties. */
struct rlk_identification {
	struct redlock_client *client;
	struct rlk_party **parties; /* They are put into another order. */
	size_t count;
	void (*done)(struct rlk_identification *all, int status);
	char refusal[RLK_NODE_ERROR_MAX]; /* Why a node did not list its connections. */
};

/* Fill in what the info of each party says about its client and its token. If there is no need to
 * ask the nodes, done() is called before this function returns. */
void rlk_identify(struct rlk_identification *all);

#endif
