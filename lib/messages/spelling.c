/* spelling.c - writes names and durations as the language of the program does:
 *
 *     C            Python     JavaScript   Go
 *     max_ttl_ms   max_ttl    maxTtl       MaxTTL
 *     90000 ms     90 s       90000 ms     1m30s */
#include "spelling.h"

#include <inttypes.h>
#include <string.h>

#include "append.h"

#define APPEND(words, ...) rlk_append((words).text, sizeof(words).text, __VA_ARGS__)

#ifdef __wasm__
enum redlock_spelling rlk_usual_spelling;
#endif

/* The names that do not follow the rule. */
static const struct {
	const char *c, *javascript, *go;
} exceptions[] = {
	{"node", "server", "node"},	     {"nodes", "servers", "nodes"},
	{"urls", "servers", "urls"},	     {"resource", "name", "resource"},
	{"resources", "names", "resources"}, {"option_tls", "option tls", "Options.TLS"},
};

/* Go writes an initialism in capitals. */
static bool is_initialism(const char *word, size_t len)
{
	return (len == 2 && memcmp(word, "ca", 2) == 0) ||
	       (len == 3 && (memcmp(word, "ttl", 3) == 0 || memcmp(word, "tls", 3) == 0 ||
			     memcmp(word, "ppm", 3) == 0));
}

struct rlk_words rlk_spell_name(enum redlock_spelling spelling, const char *name)
{
	bool is_go = spelling == REDLOCK_SPELLING_GO;
	bool is_camel = is_go || spelling == REDLOCK_SPELLING_JAVASCRIPT;
	struct rlk_words words = {""};

	for (size_t i = 0; is_camel && i < sizeof exceptions / sizeof *exceptions; i++) {
		if (strcmp(name, exceptions[i].c) == 0) {
			APPEND(words, "%s", is_go ? exceptions[i].go : exceptions[i].javascript);
			return words;
		}
	}
	for (const char *at = name, *word = name; *at != '\0'; at++) {
		bool is_capital = (at == word && (is_go || at != name)) ||
				  (is_go && is_initialism(word, strcspn(word, "_")));

		if (spelling != REDLOCK_SPELLING_C && strcmp(at, "_ms") == 0) {
			break;
		}
		if (is_camel && *at == '_') {
			word = at + 1;
		} else {
			APPEND(words, "%c", is_camel && is_capital ? *at - 'a' + 'A' : *at);
		}
	}
	return words;
}

struct rlk_words rlk_spell(enum redlock_spelling spelling, const char *text)
{
	struct rlk_words words = {""};
	const char *open, *close;

	while ((open = strchr(text, '{')) != NULL && (close = strchr(open, '}')) != NULL) {
		struct rlk_words name = {""};

		APPEND(name, "%.*s", (int)(close - open - 1), open + 1);
		APPEND(words, "%.*s%s", (int)(open - text), text,
		       rlk_spell_name(spelling, name.text).text);
		text = close + 1;
	}
	APPEND(words, "%s", text);
	return words;
}

struct rlk_words rlk_spell_ms(enum redlock_spelling spelling, uint32_t ms, const char *unit)
{
	bool is_go = spelling == REDLOCK_SPELLING_GO;
	struct rlk_words words = {""};

	if (is_go ? ms < 1000 : spelling != REDLOCK_SPELLING_PYTHON) {
		APPEND(words, "%" PRIu32 "%s", ms, is_go ? "ms" : unit);
		return words;
	}
	if (is_go && ms >= 3600000) {
		APPEND(words, "%" PRIu32 "h", ms / 3600000);
	}
	if (is_go && ms >= 60000) {
		APPEND(words, "%" PRIu32 "m", ms / 60000 % 60);
		ms %= 60000;
	}
	/* %g would depend on the locale. */
	APPEND(words, "%" PRIu32 "%s", ms / 1000, ms % 1000 != 0 ? "." : "");
	for (ms %= 1000; ms != 0; ms = ms % 100 * 10) {
		APPEND(words, "%" PRIu32, ms / 100);
	}
	APPEND(words, is_go ? "s" : " s");
	return words;
}
