/* unreachable.h - which errors mean that no server has answered at a node's address. */
#ifndef RLK_UNREACHABLE_H
#define RLK_UNREACHABLE_H

#include <redlock/redlock.h>

/* Selects the advice for an error at an announced address. enum redlock_node_error leaves this
 * number free, and programs never get it. */
#define RLK_ANNOUNCED ((enum redlock_node_error)63)

static inline bool rlk_is_unreached(enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_REFUSED || code == REDLOCK_NODE_ERROR_NO_ROUTE ||
	       code == REDLOCK_NODE_ERROR_NO_ANSWER || code == REDLOCK_NODE_ERROR_RESOLVE;
}

/* Returns true if another host or port might avoid the error. The advice for these codes assumes
 * that the address is in the URL, so it is wrong for an address that the group has announced. */
static inline bool rlk_is_about_address(enum redlock_node_error code)
{
	return rlk_is_unreached(code) || code == REDLOCK_NODE_ERROR_NO_TLS ||
	       code == REDLOCK_NODE_ERROR_CERT_NAME || code == REDLOCK_NODE_ERROR_NOT_WITNESS ||
	       code == REDLOCK_NODE_ERROR_READONLY;
}

/* Returns the code that selects the wording and the advice for an error. */
static inline enum redlock_node_error rlk_advice_code(enum redlock_node_error code, bool announced)
{
	return announced ? RLK_ANNOUNCED : code;
}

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
		return true;
	default:
		return code == RLK_ANNOUNCED;
	}
}

static inline enum redlock_vote rlk_vote_for_people(enum redlock_vote vote,
						    enum redlock_node_error code)
{
	return vote == REDLOCK_VOTE_UNREACHABLE && !rlk_is_unreachable(code) ? REDLOCK_VOTE_ERROR
									     : vote;
}

#endif
