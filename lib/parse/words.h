/* words.h - finds a word in an array, or an item in a text. */
#ifndef RLK_WORDS_H
#define RLK_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* Returns the index of @word in the NULL-terminated array @words, or -1 if it is not found.
 * @compare is strcmp() or strcasecmp(). */
static inline int rlk_word_find(const char *const *words, const char *word,
				int (*compare)(const char *, const char *))
{
	int i = 0;

	while (words[i] != NULL && compare(words[i], word) != 0) {
		i++;
	}
	return words[i] != NULL ? i : -1;
}

static inline bool rlk_starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns true if @item is in @text, a list with one of the @separators after each item. */
static inline bool rlk_has_item(const char *text, const char *separators, const char *item)
{
	while (*text != '\0') {
		size_t n = strcspn(text, separators);

		if (n == strlen(item) && memcmp(text, item, n) == 0) {
			return true;
		}
		text += n + (text[n] != '\0');
	}
	return false;
}

#endif
