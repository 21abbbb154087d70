/* unreachable.h - which errors mean that no server has answered at a node's address. */
#ifndef RLK_UNREACHABLE_H
#define RLK_UNREACHABLE_H

#include <redlock/redlock.h>

/* A node without a connection has the vote "unreachable" and the state "down" even if its server
 * has answered, for example by rejecting the password. Messages use those words only if this
 * function returns true, because they make people look for a problem in the network. */
static inline bool rlk_is_unreachable(enum redlock_node_error code)
{
	switch (code) {
	case REDLOCK_NODE_ERROR_NONE:
	case REDLOCK_NODE_ERROR_REFUSED:
	case REDLOCK_NODE_ERROR_NO_SOCKET:
	case REDLOCK_NODE_ERROR_SOCKET_DENIED:
	case REDLOCK_NODE_ERROR_NO_ROUTE:
	case REDLOCK_NODE_ERROR_TOO_MANY_FILES:
	case REDLOCK_NODE_ERROR_RESOLVE:
	case REDLOCK_NODE_ERROR_CONNECTING:
	case REDLOCK_NODE_ERROR_NO_ANSWER:
	case REDLOCK_NODE_ERROR_ANNOUNCED:
		return true;
	default:
		return false;
	}
}

static inline enum redlock_vote rlk_vote_for_people(enum redlock_vote vote,
						    enum redlock_node_error code)
{
	return vote == REDLOCK_VOTE_UNREACHABLE && !rlk_is_unreachable(code) ? REDLOCK_VOTE_ERROR
									     : vote;
}

#endif
