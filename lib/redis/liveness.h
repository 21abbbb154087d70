/* liveness.h - is it the server that is silent, or only the connection? */
#ifndef RLK_REDIS_LIVENESS_H
#define RLK_REDIS_LIVENESS_H

#include <hiredis/async.h>

#include "../core/timers.h"
#include "tls.h"

struct rlk_link;

enum rlk_liveness_state {
	RLK_LIVENESS_NONE,
	RLK_LIVENESS_WAITS,    /* For an answer on the old connection, a little longer. */
	RLK_LIVENESS_ASKS,     /* A new connection asks, too. */
	RLK_LIVENESS_ANSWERED, /* Only the new connection has answered. */
	RLK_LIVENESS_IN_VAIN   /* Neither has: no new check until the old one answers or ends. */
};

/* A part of its link. */
struct rlk_liveness {
	enum rlk_liveness_state state;
	redisAsyncContext *ac;
	struct rlk_tls_peer tls; /* Of ac. */
	struct rlk_timer next;
	void (*vanished)(struct rlk_link *link);
};

/* @vanished is called if the server answers, but not on the link's connection. It must end that
 * connection and the check. */
void rlk_liveness_init(struct rlk_liveness *trial, void (*vanished)(struct rlk_link *link));
/* The connection may have vanished. If it does not answer soon, ask on a new one. */
void rlk_liveness_begin(struct rlk_link *link);
/* The link's connection has answered, or has ended. */
void rlk_liveness_end(struct rlk_link *link);

#endif
