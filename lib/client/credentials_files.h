/* credentials_files.h - assigns the files of options.credentials_file to the nodes. */
#ifndef RLK_CLIENT_CREDENTIALS_FILES_H
#define RLK_CLIENT_CREDENTIALS_FILES_H

#include <redlock/redlock.h>

struct rlk_parsed_nodes;

struct rlk_credentials_files {
	char *names;	   /* Consecutive NUL-terminated paths, or NULL. */
	bool one_per_node; /* Otherwise all nodes share one file. */
};

/* Assign the files to the nodes of a new client, and check that they can be used. */
int rlk_credentials_files_open(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			       struct redlock_error *error);
/* Assign files to the nodes of a change, whose indexes in the client are @places. @names lists the
 * credentials files of the settings that the nodes come from, or is NULL. On failure, nothing
 * changes. */
int rlk_credentials_files_change(struct redlock_client *client,
				 const struct rlk_parsed_nodes *given, const unsigned *places,
				 const char *names, struct redlock_error *error);

#endif
