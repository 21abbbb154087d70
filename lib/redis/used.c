/* used.c - what a client uses, as one line that it leaves on the servers; pure. */
#include "used.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../text/percent.h"

#define TEXT_MAX 1024 /* Of a key format. Addresses are shorter. */
#define DIGEST_LEN 9

bool rlk_word_is(struct rlk_word a, struct rlk_word b)
{
	return a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static uint32_t digest(const char *text)
{
	uint32_t hash = 2166136261; /* FNV-1a. */

	for (; *text != '\0'; text++) {
		hash = (hash ^ (unsigned char)*text) * 16777619;
	}
	return hash;
}

static char *add_word(char *end, const char *text, size_t most, const char *plain)
{
	char word[3 * TEXT_MAX + 1];
	size_t len = (size_t)(rlk_percent_write(word, text, TEXT_MAX, plain) - word);

	if (len <= most) {
		memcpy(end, word, len + 1);
		return end + len;
	}
	return end + sprintf(end, "%.*s~%08" PRIx32, (int)(most - DIGEST_LEN), word, digest(text));
}

char *rlk_used_begin(char *line, uint32_t max_ttl_ms, const char *key_format)
{
	return add_word(line + sprintf(line, "%" PRIu32 " ", max_ttl_ms), key_format,
			RLK_USED_FORMAT_MAX, "-_.:/{}");
}

static bool starts_with(const char *text, const char *beginning)
{
	return strncmp(text, beginning, strlen(beginning)) == 0;
}

static bool is_loopback(const char *address)
{
	return starts_with(address, "127.") || starts_with(address, "localhost:") ||
	       starts_with(address, "[::1]:");
}

char *rlk_used_add(char *end, char before, const char *address, const char *host)
{
	char name[TEXT_MAX];
	const char *shown = name;

	*end++ = before;
	if (is_loopback(address)) {
		snprintf(name, sizeof name, "localhost%s@%s", strrchr(address, ':'), host);
	} else if (address[0] == '/') {
		snprintf(name, sizeof name, "%s@%s", address, host);
	} else {
		shown = address;
	}
	return add_word(end, shown, RLK_USED_NAME_MAX, "-_.:/[]@%");
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* The word at *@at, which moves past the word and its delimiter. */
static struct rlk_word next_word(const char **at, const char *end, const char *ends_it)
{
	struct rlk_word word = {.at = *at};

	while (*at < end && strchr(ends_it, **at) == NULL) {
		++*at;
	}
	word.len = (size_t)(*at - word.at);
	*at += *at < end;
	return word;
}

static bool read_number(struct rlk_word word, uint32_t *number)
{
	uint64_t n = 0;
	size_t i;

	for (i = 0; i < word.len && word.at[i] >= '0' && word.at[i] <= '9' && n < UINT32_MAX; i++) {
		n = 10 * n + (uint64_t)(word.at[i] - '0');
	}
	*number = (uint32_t)n;
	return n > 0 && n <= UINT32_MAX && i == word.len;
}

static bool add_node(struct rlk_used *used, struct rlk_word name, uint8_t list)
{
	unsigned i = 0;

	while (i < used->node_count && !rlk_word_is(used->nodes[i].name, name)) {
		i++;
	}
	if (name.len == 0 || i == RLK_NODES_MAX) {
		return false;
	}
	if (i == used->node_count) {
		used->nodes[used->node_count++] = (struct rlk_used_node){.name = name};
	}
	used->nodes[i].listed |= list;
	return true;
}

bool rlk_used_read(struct rlk_used *used, const char *line, size_t len)
{
	const char *at = line, *end = line + len;
	uint8_t list = 1;

	memset(used, 0, sizeof *used);
	if (!read_number(next_word(&at, end, " "), &used->max_ttl_ms)) {
		return false;
	}
	used->key_format = next_word(&at, end, " ");
	while (at < end) {
		struct rlk_word name = next_word(&at, end, ",|");

		if (!add_node(used, name, list) || list > 2) {
			return false;
		}
		list = (uint8_t)(list << (at < end && name.at[name.len] == '|'));
	}
	return used->key_format.len > 0 && used->node_count > 0;
}
