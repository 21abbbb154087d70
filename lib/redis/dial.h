/* dial.h - opens one connection, builds its first command, and explains why it ended. */
#ifndef RLK_REDIS_DIAL_H
#define RLK_REDIS_DIAL_H

#include "credentials.h"
#include "io.h"
#include "node_error.h"
#include "server_error.h"
#include "tls.h"

struct rlk_link;

#define RLK_GREETING_MAX 7

/* The server at the other end of a connection. */
struct rlk_target {
	struct rlk_links *all;
	const struct rlk_url *url; /* Of the node: says how to connect. */
	const char *host;	   /* As listed or announced. */
	const char *ip;
	unsigned port;
	bool greeted;				    /* It has said something. */
	struct rlk_secret secrets[RLK_SECRETS_MAX]; /* What its replies may repeat. */
};

/* The current address of @link. */
struct rlk_target rlk_target_of(const struct rlk_link *link);

/* Begin to connect. The caller sets the callbacks and the data of
 * the context, which @tls must outlive. NULL: it has failed, and @why has the reason. */
redisAsyncContext *rlk_dial(struct rlk_target to, const struct rlk_io_use *use,
			    struct rlk_tls_peer *tls, struct rlk_node_error *why);
/* Call in the connect callback, before errno changes. False: the connection has failed, and @why
 * has the reason. */
bool rlk_dial_done(struct rlk_target to, const redisAsyncContext *ac, int status,
		   struct rlk_tls_peer *tls, struct rlk_node_error *why);
/* Call in the disconnect callback: writes the reason to @why. */
void rlk_dial_lost(struct rlk_target to, const redisAsyncContext *ac,
		   const struct rlk_tls_peer *tls, bool logged_in, struct rlk_node_error *why);
/* The reason for a connection that has timed out; @ac may be NULL. */
void rlk_dial_silence(const redisAsyncContext *ac, const struct rlk_tls_peer *tls,
		      struct rlk_node_error *why);

/* Of the errors at several addresses, one with a higher rank says more about what to correct.
 * @greeted: a server has replied there. */
int rlk_dial_error_rank(const struct rlk_node_error *why, bool greeted);

/* Fill @argv with HELLO, the first command of a login. Returns the count. */
int rlk_dial_hello_args(const struct redlock_credentials *credentials, const char *client_name,
			const char *argv[RLK_GREETING_MAX]);
/* Fill @argv with AUTH, for a server without HELLO. Returns the count; 0: there is no password. */
int rlk_dial_auth_args(const struct redlock_credentials *credentials,
		       const char *argv[RLK_GREETING_MAX]);
/* Does the reply to HELLO say that the server has no such command? */
bool rlk_dial_lacks_hello(const redisReply *reply);

#endif
