/* liveness.h - is it the server that is silent, or only the connection? */
#ifndef RLK_TRIAL_H
#define RLK_TRIAL_H

#include <hiredis/async.h>

#include "../core/timers.h"
#include "tls.h"

struct rlk_link;

enum rlk_trial_state {
	RLK_TRIAL_NONE,
	RLK_TRIAL_WAITS,    /* For an answer on the old connection, a little longer. */
	RLK_TRIAL_ASKS,	    /* A new connection asks, too. */
	RLK_TRIAL_ANSWERED, /* Only the new connection has answered. */
	RLK_TRIAL_IN_VAIN   /* Neither has: no new trial until the old one answers or ends. */
};

/* A part of its link. */
struct rlk_trial {
	enum rlk_trial_state state;
	redisAsyncContext *ac;
	struct rlk_tls_peer tls; /* Of ac. */
	struct rlk_timer next;
	void (*vanished)(struct rlk_link *link);
};

/* @vanished is called if the server answers, but not on the link's connection. It must end that
 * connection and the trial. */
void rlk_trial_init(struct rlk_trial *trial, void (*vanished)(struct rlk_link *link));
/* The connection may have vanished. If it does not answer soon, ask on a new one. */
void rlk_trial_begin(struct rlk_link *link);
/* The link's connection has answered, or has ended. */
void rlk_trial_end(struct rlk_link *link);

#endif
