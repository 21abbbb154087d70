/* settings.h - what a settings file says. */
#ifndef RLK_SETTINGS_H
#define RLK_SETTINGS_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>

#include "../text/node_list.h"
#include "names.h"

struct rlk_settings {
	struct rlk_node_list nodes;
	struct redlock_options *options;
	bool accepts_unseen_failovers;
	bool windows;		      /* Set before parsing: paths are those of Windows. */
	unsigned lines[RLK_SETTINGS]; /* Where each was given first; 0: it does not count. */
	char *text;		      /* Has the texts of the options. */
	size_t text_size;
	char *credentials_files;
	size_t credentials_count;
};

/* Set in @settings->options, which has the defaults, what the bytes of a file say. Returns false
 * and says in @wrong what is wrong, and in which line. rlk_settings_clear() is due in any case. */
bool rlk_settings_parse(struct rlk_settings *settings, const char *bytes, size_t length,
			char *wrong, size_t size);

/* Free what is in it, and overwrite it first. */
void rlk_settings_clear(struct rlk_settings *settings);

#endif
