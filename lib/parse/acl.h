/* acl.h - reads the list of ACL permissions that a node's user lacks. */
#ifndef RLK_ACL_H
#define RLK_ACL_H

#include <stdbool.h>
#include <string.h>

/* Returns true if @list, such as "+info +config|get", contains @command, such as "+config", or one
 * of its subcommands. Older servers name only the command, and newer ones the subcommand too. */
static inline bool rlk_acl_has_command(const char *list, const char *command)
{
	size_t len = strlen(command);

	while (*list != '\0') {
		if (strcspn(list, " |") == len && memcmp(list, command, len) == 0) {
			return true;
		}
		list += strcspn(list, " ");
		list += *list == ' ';
	}
	return false;
}

#endif
