/* settings.h - the settings of this machine, for what the command line leaves open. */
#ifndef CLI_SETTINGS_H
#define CLI_SETTINGS_H

#include "args.h"

/* Read the settings, unless the command line names nodes. args_find_nodes() reports errors. */
void settings_fill(struct args *args);
void settings_clear(struct args *args);
/* Read only the nodes of the settings again. On failure returns false, and @error says why. */
bool settings_read_nodes(struct rlk_node_list *nodes, struct redlock_error *error);

/* Does this pointer come from the settings file, and not from the command line? */
bool settings_have(const struct args *args, const char *text);
/* Where the nodes were named, in words. */
const char *settings_nodes_from(const struct args *args);

#endif
