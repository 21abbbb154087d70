/* settings_read.h - the settings of this machine, for clients that are given no nodes. */
#ifndef RLK_SETTINGS_READ_H
#define RLK_SETTINGS_READ_H

#include <redlock/redlock.h>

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
