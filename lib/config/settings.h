/* settings.h */
#ifndef LIB_CONFIG_SETTINGS_H
#define LIB_CONFIG_SETTINGS_H

#include "../text/node_list.h"
#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>

/* names.h - the names of settings. */

enum rlk_setting {
	RLK_SETTING_NODES,
	RLK_SETTING_NODE,
	RLK_SETTING_KEY_FORMAT,
	RLK_SETTING_TLS_CA,
	RLK_SETTING_TLS_CERT,
	RLK_SETTING_TLS_KEY,
	RLK_SETTING_CREDENTIALS_FILE,
	RLK_SETTING_MAX_TTL,
	RLK_SETTING_TTL,
	RLK_SETTING_NODE_TIMEOUT,
	RLK_SETTING_NODE_MAY_CHANGE,
	RLK_SETTING_UNSEEN_FAILOVERS,
	RLK_SETTING_MISMATCH,
	RLK_SETTINGS
};

const char *rlk_setting_name(enum rlk_setting which);

/* line.h - a line of a settings file, taken apart; pure. */

enum rlk_line_kind {
	RLK_LINE_EMPTY,	  /* Or a comment. */
	RLK_LINE_SETTING, /* "name = value". */
	RLK_LINE_URLS,	  /* It goes on with a list that began above. */
	RLK_LINE_OTHER
};

/* Both point into the line, which is changed in place. */
struct rlk_line {
	char *name;  /* In small letters, with hyphens. */
	char *value; /* All behind the "=". */
};

/* settings.h - what a settings file says. */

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

/* settings_read.h - the settings of this machine, for clients that are given no nodes. */

/* The settings, and @given where it differs from the defaults. Nothing is set on failure. */
int rlk_settings_for(struct redlock_settings **settings, const struct redlock_options *given,
		     struct redlock_error *error);

/* Only the WebAssembly module runs on Windows. */
#ifdef __wasm__
bool rlk_is_windows(void);
#else
static inline bool rlk_is_windows(void)
{
	return false;
}
#endif

/* Add to @error where the refused value stands: its line in the file, or the variable. */
void rlk_settings_place(const struct redlock_settings *settings, struct redlock_error *error);

#endif
