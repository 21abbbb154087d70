/* clear_text.h - refuses nodes that would get a password in clear text by mistake. */
#ifndef RLK_CLIENT_CLEAR_TEXT_H
#define RLK_CLIENT_CLEAR_TEXT_H

#include <redlock/redlock.h>

struct rlk_parsed_nodes;

/* Check the nodes of a new client, or those of a change. @files has the credentials file of each
 * node in @given, or NULL where there is none. */
int rlk_clear_text_check(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
			 const char *const *files, bool is_change, struct redlock_error *error);

#endif
