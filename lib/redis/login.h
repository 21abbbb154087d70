/* login.h - takes a new connection to the point where its node may vote. */
#ifndef RLK_REDIS_LOGIN_H
#define RLK_REDIS_LOGIN_H

#include "../core/history.h"
#include "../core/node.h"
#include "node_error.h"
#include "restart_guard.h"

struct rlk_link;

/* The state of a log-in. */
struct rlk_login {
	unsigned replies_due;
	bool greeted; /* The server has said something. */
	bool plain;   /* It has no HELLO. */
	bool named;   /* We are another user than the default one. */
	/* admit.c: the node looks new, and waits for the others; it does not look new. */
	bool looks_new, not_new;
	struct rlk_node_error excluded; /* Why the votes of this node cannot be counted. */
	/* While enrolling: born, the server's time and its history. Without scripts, whether the
	 * incarnation key was found, how often it was read, and its value. */
	uint64_t born_us, node_now_us;
	struct rlk_history history;
	bool found;
	unsigned looks;
	char was[RLK_INCARNATION_MAX];
	bool admitted;	  /* By this login. */
	uint64_t term_us; /* As in struct rlk_enrolment. */
	bool term_admitted;
	void (*after_term)(struct rlk_link *link); /* The step after group/term_record.c. */
	redisCallbackFn
		*on_list; /* Gets the replies that the login expects at rlk_link_heard_list(). */
	struct rlk_node_error no_select;    /* The error of a server without SELECT. */
	char tag_shard[RLK_NODE_ERROR_MAX]; /* The shard that has RLK_HASH_TAG; empty if unknown. */
};

static inline bool rlk_login_is_excluded(const struct rlk_login *login)
{
	return login->excluded.code != REDLOCK_NODE_ERROR_NONE;
}

/* From a fresh connection to rlk_node_up() or rlk_link_fail(). */
void rlk_login_start(struct rlk_link *link);

#endif
