/* server_error.h */
#ifndef LIB_REDIS_SERVER_ERROR_H
#define LIB_REDIS_SERVER_ERROR_H

#include "script.h"
#include <stdbool.h>
#include <stddef.h>

/* quote.h - a server's words, made fit to be shown. */

/* What must not be shown; of length 0: nothing. */
struct rlk_secret {
	const char *bytes;
	size_t len;
};

#define RLK_SECRETS_MAX 3

/* Write what is fit of @text to @out, NUL-terminated, cut to @size. */
void rlk_quote(char *out, size_t size, const char *text, size_t len,
	       const struct rlk_secret secrets[RLK_SECRETS_MAX]);

/* server_error.h - which right a user lacks, in the words of ACL SETUSER. */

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

#endif
