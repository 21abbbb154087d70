/* override.h - the options of a program beside those of the settings file. */
#ifndef RLK_OVERRIDE_H
#define RLK_OVERRIDE_H

#include "settings.h"

/* Fill the program's @options from the file, wherever they have their default. Where they do not,
 * the program's value counts, and the file's is ignored. */
void rlk_settings_override(struct rlk_settings *settings, struct redlock_options *options);

/* Rewrite the library's @refusal of an option, such as "key_format: too long", with the line and
 * the name that the option has in the file. False, and nothing is written: the option is not from
 * the file. */
bool rlk_settings_explain(const struct rlk_settings *settings, const char *refusal, char *text,
			  size_t size);

#endif
