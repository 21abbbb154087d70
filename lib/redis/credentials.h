/* credentials.h - user and password for one login to a node. */
#ifndef RLK_REDIS_CREDENTIALS_H
#define RLK_REDIS_CREDENTIALS_H

#include <redlock/redlock.h>
#include <stddef.h>

#include "../parse/url.h"
#include "node_error.h"

/* All zero: there are none. The texts point into the URL, or into block. */
struct redlock_credentials {
	const struct redlock_allocator *allocator;
	const char *user, *password; /* "": the default user; no password. */
	char *block;
	size_t size;
	char *why; /* While the callback runs: room for the reason of a failure. */
	size_t why_size;
};

/* The program's callback for credentials, if it has set one. */
struct rlk_credentials_source {
	redlock_credentials_cb ask; /* NULL: what the files or the URLs say. */
	void *data;
	struct redlock_client *client;
	const struct redlock_allocator *allocator;
};

/* Fill @credentials, which must be all zero or dropped. @file: of this node, or NULL. False: there
 * are none, and @why has the reason. */
bool rlk_credentials_get(struct redlock_credentials *credentials,
			 const struct rlk_credentials_source *source, const struct rlk_url *url,
			 const char *file, struct rlk_node_error *why);
/* If the server has refused @credentials, add to @why a likely cause that no editor shows. */
void rlk_credentials_explain(const struct redlock_credentials *credentials,
			     struct rlk_node_error *why);
/* Overwrite and free the block; @credentials is all zero afterwards. */
void rlk_credentials_drop(struct redlock_credentials *credentials);

/* ---- Credentials files ----------------------------------------------------------------------- */

/* The contents of a credentials file; all zero: nothing was read. */
struct rlk_credentials_file {
	const char *user; /* "": the default one. */
	const char *password;
	char *text;
	size_t size;
};

/* Returns NULL, or what is wrong; then there is nothing in @file. */
const char *rlk_credentials_file_read(struct rlk_credentials_file *file, const char *path);
/* Overwrite and free the contents. */
void rlk_credentials_file_drop(struct rlk_credentials_file *file);

#endif
