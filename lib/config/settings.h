/* settings.h - the settings of this machine: parsing the file, and combining it with the options of
 * a program. */
#ifndef RLK_CONFIG_SETTINGS_H
#define RLK_CONFIG_SETTINGS_H

#include <redlock/redlock.h>

#include "../text/node_list.h"
#include "../text/option_table.h"

/* ---- The file: settings_parse.c -------------------------------------------------------------- */

/* A setting is an enum rlk_option_id, or one of the two ways to list nodes. */
enum { RLK_SETTING_NODES = RLK_OPTION_COUNT, RLK_SETTING_NODE, RLK_SETTINGS };

/* In options.reserved: the options come from a file with unseen-failovers = accept. So this reaches
 * the client even if a program reads the settings itself. Older programs have padding there, which
 * is why the value is not 1. */
#define RLK_ACCEPTS_UNSEEN 0x9d3c71a5u

/* What a settings file says. */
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

/* ---- For clients that are given no nodes: settings.c ----------------------------------------- */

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
