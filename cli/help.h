/* help.h - the texts of --help. They are written in help/, and are also the source of redlock(1):
 * docs/man/from_help.py says how to lay them out. */
#ifndef CLI_HELP_H
#define CLI_HELP_H

#include <stddef.h>

struct help_page {
	const char *name; /* A verb, or "redlock" for the whole tool. */
	const char *text;
};

/* Made by embed_help.py. The last name is NULL. */
extern const struct help_page help_pages[];

/* Help of a verb, or of the tool for NULL; NULL if there is no such verb. */
const char *help_text(const char *verb);

#endif
