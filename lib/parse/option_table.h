/* option_table.h - the rows of options.def, and generic operations on an option. */
#ifndef RLK_OPTION_TABLE_H
#define RLK_OPTION_TABLE_H

#include <redlock/redlock.h>

enum rlk_option_id {
#define OPTION(member, ...) RLK_OPTION_##member,
#include "options.def"
#undef OPTION
	RLK_OPTION_COUNT
};

enum rlk_option_kind {
	RLK_KIND_NUMBER,      /* uint32_t. */
	RLK_KIND_MS,	      /* uint32_t. As text, a duration above 0. */
	RLK_KIND_POSITIVE_MS, /* Like RLK_KIND_MS, but Node.js rejects 0 too. */
	RLK_KIND_FLAG,	      /* bool, or int if it can be "not set". */
	RLK_KIND_ENUM,	      /* As text, one of the option's words. */
	RLK_KIND_TEXT,
	RLK_KIND_PATH,
	RLK_KIND_PATHS /* Several paths, one on each line. */
};

struct rlk_option {
	const char *member;  /* The name in C. */
	const char *setting; /* The name in the settings file and the command, or NULL. */
	enum rlk_option_kind kind;
	size_t offset, size;

	uint32_t min, max;		     /* Both are 0 if there are no bounds. */
	const struct rlk_option *max_option; /* The option that holds the maximum, or NULL. */
	const char *constants;		     /* The prefix of an enum's constants, or NULL. */

	const char *words[4];	  /* The names of the values from 0 on, NULL-terminated. */
	const char *not_a_word;	  /* The error message for any other word. */
	const char *quoted_words; /* The words as string literals: 'a', 'b' or 'c'. */
};

extern const struct rlk_option rlk_option_table[RLK_OPTION_COUNT];
extern const struct redlock_options rlk_option_defaults;

/* Returns the option whose setting has this name, or RLK_OPTION_COUNT. */
enum rlk_option_id rlk_option_by_setting(const char *name, size_t length);
/* The same for the name in C, which may be NULL. */
enum rlk_option_id rlk_option_by_member(const char *name);

/* Parse @text into *@number. Returns NULL, or an error message. */
const char *rlk_whole_number(const char *text, uint64_t max, uint64_t *number);

/* Set an option from @text, which must outlive @options. Returns NULL, or an error message. The
 * bounds are not checked. Words are matched with @compare, which is strcmp() or strcasecmp(). */
const char *rlk_option_parse(enum rlk_option_id id, struct redlock_options *options,
			     const char *text, uint32_t max_ms,
			     int (*compare)(const char *, const char *));

/* Cap ttl_ms at max_ttl_ms. Use this for a TTL that was not set together with max_ttl_ms. */
void rlk_option_limit_ttl(struct redlock_options *options);

/* Returns the value of a string option, or NULL for any other kind. */
const char *rlk_option_text(enum rlk_option_id id, const struct redlock_options *options);

bool rlk_option_equals(enum rlk_option_id id, const struct redlock_options *a,
		       const struct redlock_options *b);
void rlk_option_copy(enum rlk_option_id id, struct redlock_options *to,
		     const struct redlock_options *from);

/* ---- "Not set", a value of each option that the settings file can set -------------------------
 */

/* Set all such options to "not set". */
void rlk_options_unset(struct redlock_options *options);
/* Returns false if the option is "not set". */
bool rlk_option_is_set(enum rlk_option_id id, const struct redlock_options *options);
/* Copy the options that are "not set" from @from. A TTL that is copied is capped at max_ttl_ms. */
void rlk_options_fill(struct redlock_options *options, const struct redlock_options *from);

#endif
