/* words.h - options that are one of a few words, and texts of several lines; pure. */
#ifndef RLK_WORDS_H
#define RLK_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* The index of @word among @words, of which the last one is NULL. -1: it is none of them. @compare:
 * strcmp() or strcasecmp(). */
static inline int rlk_word_find(const char *const *words, const char *word,
				int (*compare)(const char *, const char *))
{
	int i = 0;

	while (words[i] != NULL && compare(words[i], word) != 0) {
		i++;
	}
	return words[i] != NULL ? i : -1;
}

/* Is this a whole line of @text? */
static inline bool rlk_has_line(const char *text, const char *line, size_t len)
{
	while (*text != '\0') {
		size_t n = strcspn(text, "\n");

		if (n == len && memcmp(text, line, len) == 0) {
			return true;
		}
		text += n + (text[n] != '\0');
	}
	return false;
}

#endif
