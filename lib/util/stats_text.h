/* stats_text.h - a client's metrics in a buffer of the right size. */
#ifndef RLK_STATS_TEXT_H
#define RLK_STATS_TEXT_H

#include <stdlib.h>

#include <redlock/stats.h>

/* Returns the complete text, which the caller must free, or NULL if there is no memory. Some of the
 * numbers change with the clock, so the text can outgrow the length that was just measured. */
static inline char *rlk_stats_text_new(const struct redlock_client *client, const char *label)
{
	char *text = NULL;
	size_t size = 0, len;

	while ((len = redlock_client_stats_text(client, label, text, size)) >= size) {
		free(text);
		size = len + 1;
		text = malloc(size);
		if (text == NULL) {
			break;
		}
	}
	return text;
}

#endif
