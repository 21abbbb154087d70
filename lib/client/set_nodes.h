/* set_nodes.h - changes the nodes of a running client. */
#ifndef RLK_CLIENT_SET_NODES_H
#define RLK_CLIENT_SET_NODES_H

#include <redlock/redlock.h>

struct redlock_settings;

/* Complete a pending change if enough of its nodes are ready. Returns whether the program was
 * called back. */
bool rlk_set_nodes_check(struct redlock_client *client);
/* Stop waiting for the change that was started with @data, and write to @error why it is not
 * complete. The change itself continues. Returns false, and does nothing, if its callback is
 * due. */
bool rlk_set_nodes_leave(struct redlock_client *client, const void *data,
			 struct redlock_error *error);
/* Like redlock_client_set_nodes(), with the nodes and the credentials files of @settings. */
int rlk_set_nodes_of(struct redlock_client *client, const struct redlock_settings *settings,
		     redlock_quorum_cb cb, void *data, struct redlock_error *error);
/* If a pending change needs old nodes that cannot vote, add the remedy to @error, which may be
 * NULL. */
void rlk_set_nodes_advise(const struct redlock_client *client, struct redlock_error *error);

#endif
