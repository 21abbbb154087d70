/* set_nodes.h - changes the nodes of a running client. */
#ifndef RLK_CLIENT_SET_NODES_H
#define RLK_CLIENT_SET_NODES_H

#include <redlock/redlock.h>

struct redlock_settings;

/* Are enough of the new nodes ready? Returns whether the program was called back. */
bool rlk_set_nodes_check(struct redlock_client *client);
/* Stop listening to the change with this data, which goes on, and say in @error why it is not over
 * yet. Returns false, and does nothing, if its callback is about to come. */
bool rlk_set_nodes_leave(struct redlock_client *client, const void *data,
			 struct redlock_error *error);
/* Redlock_client_set_nodes() with the nodes and the credentials files of @settings. */
int rlk_set_nodes_of(struct redlock_client *client, const struct redlock_settings *settings,
		     redlock_quorum_cb cb, void *data, struct redlock_error *error);

#endif
