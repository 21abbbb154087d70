/* nodes.h - lists of nodes as the command line has them. */
#ifndef CLI_NODES_H
#define CLI_NODES_H

#include "../../lib/text/node_list.h"

/* Blot out what may be a password in a list of URLs. Done to the program's own
 * arguments once they are copied, so that `ps` does not go on showing it. */
void nodes_blot(char *list);

/* Do two URLs lead to one server, as far as the text tells? */
bool nodes_same(const char *url, const char *other);
/* The URL of the node that has this index in reports: there, a server of both lists is one node. */
char *nodes_url(const struct rlk_node_list *nodes, size_t index);

#endif
