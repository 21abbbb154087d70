/* server_error.h - makes a server's error fit for users, and gives it its code. */
#ifndef RLK_REDIS_SERVER_ERROR_H
#define RLK_REDIS_SERVER_ERROR_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "../core/node/node.h"
#include "node_error.h"
#include "script.h"
#include "wire.h"

struct rlk_link;

/* ---- Quoting --------------------------------------------------------------------------------- */

/* What must not be shown; of length 0: nothing. */
struct rlk_secret {
	const char *bytes;
	size_t len;
};

#define RLK_SECRETS_MAX 3

static inline struct rlk_secret rlk_secret_of(const char *password)
{
	return (struct rlk_secret){password, password == NULL ? 0 : strlen(password)};
}

/* The secrets that the reply to any command of @link may repeat. */
#define RLK_PASSWORDS_OF(link)                                                                     \
	rlk_secret_of((link)->url.password), rlk_secret_of((link)->credentials.password),          \
		rlk_secret_of((link)->subscriber.credentials.password)

/* Write what is fit of @text to @out, NUL-terminated, cut to @size. */
void rlk_quote(char *out, size_t size, const char *text, size_t len,
	       const struct rlk_secret secrets[RLK_SECRETS_MAX]);
/* Write the server's text to @out, without secrets. */
void rlk_server_text(const struct rlk_link *link, char *out, size_t size, const char *text,
		     size_t len);

/* ---- Missing rights, in the words of ACL SETUSER --------------------------------------------- */

#define RLK_RIGHTS_MAX 128

/* Write to @out what the server's error @text says is missing, as "+set", "+pttl or +pexpire", "~"
 * (to the key) or "&redlock:wake:*"; or "", if it is about something else. @script: what was run,
 * or RLK_SCRIPTS. */
void rlk_rights_missing(char out[RLK_RIGHTS_MAX], const char *text, enum rlk_script_id script);
/* Add @right to a list of them, once. Those to keys are not noted: they differ from key to key. */
void rlk_rights_note(char list[RLK_RIGHTS_MAX], const char *right);

/* Does the error forbid this user a command, or what the command does, or is there no such command?
 * Then another try will be refused as well. */
bool rlk_rights_forbid(const char *error);
/* Does it forbid all scripts? */
bool rlk_rights_forbid_scripts(const char *error);

/* ---- Redis Cluster --------------------------------------------------------------------------- */

/* The hash tag that errors suggest for a Redis Cluster. It is the same for all clients, since those
 * with different key formats do not exclude each other. */
#define RLK_HASH_TAG "{redlock}"

/* If @error is MOVED, write the address that it names to @out, as it would be in a URL. Otherwise,
 * or if that is no address, @out is empty. It is for messages only: nothing connects to it. */
void rlk_server_error_shard(const struct rlk_link *link, char out[RLK_NODE_ERROR_MAX],
			    const redisReply *error);

/* ---- Errors ---------------------------------------------------------------------------------- */

/* Describe and classify the error @reply. A missing right is put in front of the server's text, and
 * noted in link->lacks. @script: what was run, or RLK_SCRIPTS. */
void rlk_server_error_of_script(struct rlk_link *link, struct rlk_node_error *out,
				const redisReply *reply, enum rlk_script_id script);
/* As rlk_server_error_of_script(), with "@what: " in front. */
void rlk_server_error_about(struct rlk_link *link, struct rlk_node_error *out, const char *what,
			    const redisReply *reply, enum rlk_script_id script);
/* As rlk_server_error_of_script(), for the reply to @command, whose owner token is a secret. */
void rlk_server_error(struct rlk_link *link, struct rlk_node_error *out, const redisReply *reply,
		      const struct rlk_command *command);
/* Describe and classify an @error that answers no command of a link. */
void rlk_server_error_quote(struct rlk_node_error *out, const char *error,
			    const struct rlk_secret secrets[RLK_SECRETS_MAX]);
/* Only note the missing right. */
void rlk_server_error_note_right(struct rlk_link *link, const redisReply *error,
				 enum rlk_script_id script);
/* Is the error about a passing state of the server, and not about what it allows? */
bool rlk_server_error_is_temporary(const char *error);

#endif
