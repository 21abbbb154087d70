/* option_table.c - compiles options.def, and parses and copies any option by its row. */
#include "option_table.h"

#include <string.h>

#include "duration.h"
#include "words.h"

#define AT(member) offsetof(struct redlock_options, member)
#define SIZE(member) sizeof((struct redlock_options *)NULL)->member

#define RANGE(low, high) .min = (low), .max = (high),
#define AT_LEAST(low) RANGE(low, UINT32_MAX)
#define AT_MOST(high) RANGE(0, high)
#define UP_TO(low, member)                                                                         \
	RANGE(low, UINT32_MAX).max_option = &rlk_option_table[RLK_OPTION_##member],
#define CONSTANTS(prefix, last) RANGE(0, prefix##last).constants = #prefix,
#define WORDS_2(a, b)                                                                              \
	.words = {a, b}, .not_a_word = "expected " a " or " b, .quoted_words = "'" a "' or '" b "'",
#define WORDS_3(a, b, c)                                                                           \
	.words = {a, b, c}, .not_a_word = "expected " a ", " b " or " c,                           \
	.quoted_words = "'" a "', '" b "' or '" c "'",

/* Only tools/generate/generate_options.py uses these attributes. */
#define DOC(text)
#define PYTHON(text)
#define NODEJS(text)
#define GO(text)
#define HELP(text)
#define HELP_OF(verb, text)
#define SUMMARY(text)
#define VALUE(name, label)
#define MANUAL(text)
#define EXAMPLE(...)
#define WITH_PREVIOUS()

const struct rlk_option rlk_option_table[RLK_OPTION_COUNT] = {
#define OPTION(name, type, default_value, js_name, setting_name, group, attributes)                \
	{.member = #name,                                                                          \
	 .setting = setting_name,                                                                  \
	 .kind = RLK_KIND_##type,                                                                  \
	 .offset = AT(name),                                                                       \
	 .size = SIZE(name),                                                                       \
	 attributes},
#include "options.def"
#undef OPTION
};

const struct redlock_options rlk_option_defaults = {
#define OPTION(name, type, default_value, ...) .name = default_value,
#include "options.def"
#undef OPTION
};

_Static_assert(SIZE(guard) == sizeof(uint32_t) && SIZE(node_may_change) == sizeof(uint32_t),
	       "enums and ints are read and written as uint32_t");

enum rlk_option_id rlk_option_by_setting(const char *name, size_t length)
{
	enum rlk_option_id id;

	for (id = 0; id < RLK_OPTION_COUNT; id++) {
		const char *own = rlk_option_table[id].setting;

		if (own != NULL && strlen(own) == length && memcmp(own, name, length) == 0) {
			break;
		}
	}
	return id;
}

enum rlk_option_id rlk_option_by_member(const char *name)
{
	enum rlk_option_id id = name != NULL ? 0 : RLK_OPTION_COUNT;

	while (id < RLK_OPTION_COUNT && strcmp(rlk_option_table[id].member, name) != 0) {
		id++;
	}
	return id;
}

/* ---- Values ---------------------------------------------------------------------------------- */

static bool is_text(const struct rlk_option *option)
{
	return option->kind == RLK_KIND_TEXT || option->kind == RLK_KIND_PATH ||
	       option->kind == RLK_KIND_PATHS;
}

const char *rlk_whole_number(const char *text, uint64_t max, uint64_t *number)
{
	const char *at = text;
	bool fits = rlk_digits(&at, number);

	if (at == text || *at != '\0') {
		return "expected a whole number";
	}
	return fits && *number <= max ? NULL : "the number is too large";
}

static const char *parse_flag(const char *text, int (*compare)(const char *, const char *),
			      uint64_t *value)
{
	static const char *const words[] = {"no", "yes", "false", "true", "off",
					    "on", "0",	 "1",	  NULL};
	int i = rlk_word_find(words, text, compare);

	*value = i % 2 == 1;
	return i < 0 ? "expected yes or no" : NULL;
}

static const char *parse_value(const struct rlk_option *option, const char *text, uint32_t max_ms,
			       int (*compare)(const char *, const char *), uint64_t *value)
{
	const char *problem;
	int i;

	if (option->words[0] != NULL) {
		i = rlk_word_find(option->words, text, compare);
		*value = (uint64_t)i;
		return i < 0 ? option->not_a_word : NULL;
	}
	if (option->kind == RLK_KIND_FLAG) {
		return parse_flag(text, compare, value);
	}
	if (option->kind == RLK_KIND_NUMBER) {
		return rlk_whole_number(text, UINT32_MAX, value);
	}
	problem = rlk_duration(text, max_ms, value);
	return problem == NULL && *value == 0 ? "must be more than 0" : problem;
}

const char *rlk_option_parse(enum rlk_option_id id, struct redlock_options *options,
			     const char *text, uint32_t max_ms,
			     int (*compare)(const char *, const char *))
{
	const struct rlk_option *option = &rlk_option_table[id];
	char *to = (char *)options + option->offset;
	const char *problem;
	uint64_t value = 0;

	if (is_text(option)) {
		memcpy(to, &text, sizeof text);
		return NULL;
	}
	problem = parse_value(option, text, max_ms, compare, &value);
	if (problem == NULL && option->size == sizeof(bool)) {
		*(bool *)to = value != 0;
	} else if (problem == NULL) {
		memcpy(to, &(uint32_t){(uint32_t)value}, sizeof(uint32_t));
	}
	return problem;
}

void rlk_option_limit_ttl(struct redlock_options *options)
{
	if (options->ttl_ms > options->max_ttl_ms) {
		options->ttl_ms = options->max_ttl_ms;
	}
}

const char *rlk_option_text(enum rlk_option_id id, const struct redlock_options *options)
{
	const char *text = NULL;

	if (is_text(&rlk_option_table[id])) {
		memcpy(&text, (const char *)options + rlk_option_table[id].offset, sizeof text);
	}
	return text;
}

bool rlk_option_equals(enum rlk_option_id id, const struct redlock_options *a,
		       const struct redlock_options *b)
{
	const struct rlk_option *option = &rlk_option_table[id];
	const char *text = rlk_option_text(id, a), *other = rlk_option_text(id, b);

	if (text != NULL && other != NULL) {
		return strcmp(text, other) == 0;
	}
	return memcmp((const char *)a + option->offset, (const char *)b + option->offset,
		      option->size) == 0;
}

void rlk_option_copy(enum rlk_option_id id, struct redlock_options *to,
		     const struct redlock_options *from)
{
	const struct rlk_option *option = &rlk_option_table[id];

	memcpy((char *)to + option->offset, (const char *)from + option->offset, option->size);
}

/* ---- "Not set" ------------------------------------------------------------------------------- */

/* The other options that the file can set are "not set" when they are 0 or NULL. */
static const struct redlock_options not_set = {
	.ttl_ms = REDLOCK_TTL_NOT_SET,
	.max_ttl_ms = REDLOCK_TTL_NOT_SET,
	.node_may_change = REDLOCK_FLAG_NOT_SET,
	.refuse_unseen_failovers = REDLOCK_FLAG_NOT_SET,
	.accept_unseen_failovers = REDLOCK_FLAG_NOT_SET,
	.mismatch = REDLOCK_MISMATCH_NOT_SET,
};

static bool file_can_set(enum rlk_option_id id)
{
	return rlk_option_table[id].setting != NULL || id == RLK_OPTION_accept_unseen_failovers;
}

void rlk_options_unset(struct redlock_options *options)
{
	for (enum rlk_option_id id = 0; id < RLK_OPTION_COUNT; id++) {
		if (file_can_set(id)) {
			rlk_option_copy(id, options, &not_set);
		}
	}
}

bool rlk_option_is_set(enum rlk_option_id id, const struct redlock_options *options)
{
	return !file_can_set(id) || !rlk_option_equals(id, options, &not_set);
}

void rlk_options_fill(struct redlock_options *options, const struct redlock_options *from)
{
	bool has_ttl = rlk_option_is_set(RLK_OPTION_ttl_ms, options);

	for (enum rlk_option_id id = 0; id < RLK_OPTION_COUNT; id++) {
		if (!rlk_option_is_set(id, options)) {
			rlk_option_copy(id, options, from);
		}
	}
	if (!has_ttl) {
		rlk_option_limit_ttl(options);
	}
}
