/* error_from_text.c - redlock_next_step(): finds the code of a node's error from its text.
 *
 * Programs may pass a copy of the text, or a report that they have built themselves. This is the
 * only place that reads the library's own messages, and errors that the library reports never come
 * here. */
#include "error_from_text.h"

#include <string.h>

#include "../redis/node_error.h"
#include "../redis/phrases.h"
#include "../text/next_step.h"
#include "../text/unreachable.h"

struct pattern {
	const char *part; /* NULL terminates a table. */
	enum redlock_node_error code;
};

/* The first match wins, so specific phrases come before general ones. */
static const struct pattern library_errors[] = {
	/* This message may quote a lock name or key format that contains another phrase. */
	{RLK_PHRASE_IN_USE, REDLOCK_NODE_ERROR_OTHER},
	{RLK_PHRASE_ANNOUNCED, REDLOCK_NODE_ERROR_ANNOUNCED},
	{RLK_PHRASE_OTHER_GROUP, REDLOCK_NODE_ERROR_OTHER_GROUP},
	{RLK_PHRASE_UNCONFIRMED, REDLOCK_NODE_ERROR_UNCONFIRMED},
	{RLK_PHRASE_GROUP_SIZE, REDLOCK_NODE_ERROR_GROUP_SIZE},
	{RLK_PHRASE_NOT_WITNESS, REDLOCK_NODE_ERROR_NOT_WITNESS},
	{RLK_PHRASE_SENTINEL_AUTH, REDLOCK_NODE_ERROR_SENTINEL_AUTH},
	{RLK_PHRASE_SLOT, REDLOCK_NODE_ERROR_SLOT},
	{RLK_PHRASE_MASTER_VOTES, REDLOCK_NODE_ERROR_GUARD_TERM},
	{RLK_PHRASE_WRONG_SHARD, REDLOCK_NODE_ERROR_WRONG_SHARD},
	{RLK_PHRASE_NO_HASH_TAG, REDLOCK_NODE_ERROR_NO_HASH_TAG},
	{RLK_PHRASE_SENTINEL, REDLOCK_NODE_ERROR_SENTINEL},
	{RLK_PHRASE_NO_CREDENTIALS, REDLOCK_NODE_ERROR_NO_CREDENTIALS},
	{RLK_PHRASE_LACKS "~", REDLOCK_NODE_ERROR_NOPERM_KEY},
	{RLK_PHRASE_LACKS, REDLOCK_NODE_ERROR_NOPERM},
	{RLK_PHRASE_NOPERM_INFO, REDLOCK_NODE_ERROR_NOPERM_INFO},
	{RLK_PHRASE_UNSEEN_FAILOVER, REDLOCK_NODE_ERROR_UNSEEN_FAILOVER},
	{RLK_PHRASE_NO_RUN_ID, REDLOCK_NODE_ERROR_NO_RUN_ID},
	{RLK_PHRASE_SCRIPT_INFO, REDLOCK_NODE_ERROR_SCRIPT_INFO},
	{RLK_PHRASE_REMOTE, REDLOCK_NODE_ERROR_GUARD_REMOTE},
	{RLK_PHRASE_PARTIAL, REDLOCK_NODE_ERROR_GUARD_PARTIAL},
	{RLK_PHRASE_RESTARTED RLK_PHRASE_NODE_VOTES, REDLOCK_NODE_ERROR_GUARD_RESTARTED},
	{RLK_PHRASE_NODE_VOTES, REDLOCK_NODE_ERROR_GUARD_NEW},
	{RLK_PHRASE_SERVER_VOTES, REDLOCK_NODE_ERROR_GUARD_NO_RUN_ID},
	{RLK_PHRASE_REPLICA, REDLOCK_NODE_ERROR_REPLICA},
	{RLK_PHRASE_NOT_MASTER, REDLOCK_NODE_ERROR_NOT_MASTER},
	{RLK_PHRASE_GARNET, REDLOCK_NODE_ERROR_GARNET},
	{RLK_PHRASE_DUPLICATE, REDLOCK_NODE_ERROR_DUPLICATE},
	{RLK_PHRASE_UNEXPECTED, REDLOCK_NODE_ERROR_PROTOCOL},
	{RLK_PHRASE_RESOLVE, REDLOCK_NODE_ERROR_RESOLVE},
	{RLK_PHRASE_NO_TLS, REDLOCK_NODE_ERROR_NO_TLS},
	{RLK_PHRASE_TLS_VERSION, REDLOCK_NODE_ERROR_TLS_VERSION},
	{RLK_PHRASE_CERT_WANTED, REDLOCK_NODE_ERROR_CLIENT_CERT},
	{RLK_PHRASE_CERT_REJECTED, REDLOCK_NODE_ERROR_CLIENT_CERT},
	{RLK_PHRASE_CERT_NEEDS, REDLOCK_NODE_ERROR_CERT_NAME},
	{RLK_PHRASE_CERT_NAME, REDLOCK_NODE_ERROR_CERT_NAME},
	{RLK_PHRASE_UNKNOWN_CA, REDLOCK_NODE_ERROR_CERT_AUTHORITY},
	{RLK_PHRASE_SELF_SIGNED, REDLOCK_NODE_ERROR_CERT_AUTHORITY},
	{RLK_PHRASE_SHORT_TTL, REDLOCK_NODE_ERROR_SHORT_TTL},
	{RLK_PHRASE_NO_ANSWER, REDLOCK_NODE_ERROR_NO_ANSWER},
	{RLK_PHRASE_CONNECTING, REDLOCK_NODE_ERROR_CONNECTING},
	{NULL, REDLOCK_NODE_ERROR_OTHER},
};

/* Errors of the operating system. They are tried after server replies, which may quote an error of
 * the server's own system. Go and Node.js begin these messages with a lowercase letter. */
static const struct pattern system_errors[] = {
	{"Connection refused", REDLOCK_NODE_ERROR_REFUSED},
	{"connection refused", REDLOCK_NODE_ERROR_REFUSED},
	{"o such file", REDLOCK_NODE_ERROR_NO_SOCKET},
	{"ermission denied", REDLOCK_NODE_ERROR_SOCKET_DENIED},
	{"unreachable", REDLOCK_NODE_ERROR_NO_ROUTE},
	{"o route to host", REDLOCK_NODE_ERROR_NO_ROUTE},
	{"oo many open files", REDLOCK_NODE_ERROR_TOO_MANY_FILES},
	{RLK_PHRASE_EXPIRED, REDLOCK_NODE_ERROR_CERT_EXPIRED},
	{RLK_PHRASE_NOT_YET, REDLOCK_NODE_ERROR_CERT_NOT_YET},
	{NULL, REDLOCK_NODE_ERROR_OTHER},
};

static enum redlock_node_error find(const struct pattern *pattern, const char *text)
{
	while (pattern->part != NULL && strstr(text, pattern->part) == NULL) {
		pattern++;
	}
	return pattern->code;
}

enum redlock_node_error rlk_error_code_from_text(const char *text)
{
	enum redlock_node_error code;
	const char *at;

	if (text == NULL || text[0] == '\0') {
		return REDLOCK_NODE_ERROR_NONE;
	}
	code = find(library_errors, text);
	/* A server's reply may follow any colon. */
	for (at = text; at != NULL && code == REDLOCK_NODE_ERROR_OTHER; at = strchr(at + 1, ':')) {
		code = rlk_reply_code(at);
	}
	return code != REDLOCK_NODE_ERROR_OTHER ? code : find(system_errors, text);
}

const char *redlock_next_step(const char *error)
{
	return rlk_next_step(rlk_error_code_from_text(error));
}
