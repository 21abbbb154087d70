/* names.c - the names of settings, and which one was meant; pure. */
#include "names.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define WORD_MAX 32
#define SLIPS_MAX 2

static const char *const names[RLK_SETTINGS] = {
	[RLK_SETTING_NODES] = "nodes",
	[RLK_SETTING_NODE] = "node",
	[RLK_SETTING_KEY_FORMAT] = "key-format",
	[RLK_SETTING_TLS_CA] = "tls-ca",
	[RLK_SETTING_TLS_CERT] = "tls-cert",
	[RLK_SETTING_TLS_KEY] = "tls-key",
	[RLK_SETTING_CREDENTIALS_FILE] = "credentials-file",
	[RLK_SETTING_MAX_TTL] = "max-ttl",
	[RLK_SETTING_TTL] = "ttl",
	[RLK_SETTING_NODE_TIMEOUT] = "node-timeout",
	[RLK_SETTING_NODE_MAY_CHANGE] = "node-may-change",
	[RLK_SETTING_UNSEEN_FAILOVERS] = "unseen-failovers",
	[RLK_SETTING_MISMATCH] = "mismatch",
};

const char *rlk_setting_name(enum rlk_setting which)
{
	return names[which];
}

enum rlk_setting rlk_setting_find(const char *name)
{
	enum rlk_setting which = 0;

	while (which < RLK_SETTINGS && strcmp(names[which], name) != 0) {
		which++;
	}
	return which;
}

static size_t least(size_t a, size_t b, size_t c)
{
	size_t ab = a < b ? a : b;

	return ab < c ? ab : c;
}

/* How many letters have to be put in, left out or changed. */
static size_t count_slips(const char *word, const char *known)
{
	size_t row[WORD_MAX + 1], above, corner, i, j;
	size_t length = strlen(known);

	for (j = 0; j <= length; j++) {
		row[j] = j;
	}
	for (i = 0; word[i] != '\0'; i++) {
		corner = row[0];
		row[0] = i + 1;
		for (j = 0; j < length; j++) {
			above = row[j + 1];
			row[j + 1] = least(above + 1, row[j] + 1, corner + (word[i] != known[j]));
			corner = above;
		}
	}
	return row[length];
}

/* Is @word a slip of the pen for @known, or a longer form of it? */
static bool is_near(const char *word, const char *known)
{
	size_t length = strlen(known);

	if (strlen(word) > WORD_MAX || length > WORD_MAX) {
		return false;
	}
	/* As "tls-ca-file" for "tls-ca". */
	if (strncmp(word, known, length) == 0 && word[length] == '-') {
		return true;
	}
	return count_slips(word, known) <= (length > SLIPS_MAX + 2 ? SLIPS_MAX : 1);
}

const char *rlk_setting_near(const char *name)
{
	size_t i;

	for (i = 0; i < RLK_SETTINGS; i++) {
		if (is_near(name, names[i])) {
			return names[i];
		}
	}
	return NULL;
}
