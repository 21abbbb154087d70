/* help.c - finds the text of --help. */
#include "help.h"

#include <string.h>

const char *help_text(const char *verb)
{
	const char *name = verb == NULL || strcmp(verb, "help") == 0 ? "redlock" : verb;
	for (const struct help_page *page = help_pages; page->name != NULL; page++) {
		if (strcmp(page->name, name) == 0) {
			return page->text;
		}
	}
	return NULL;
}
