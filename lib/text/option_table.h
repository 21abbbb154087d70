/* option_table.h - the rows of options.def, and what can be done with any option; pure. */
#ifndef RLK_TEXT_OPTION_TABLE_H
#define RLK_TEXT_OPTION_TABLE_H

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
	RLK_KIND_POSITIVE_MS, /* A time for which Node.js refuses 0, too. */
	RLK_KIND_FLAG,	      /* bool. */
	RLK_KIND_ENUM,	      /* As text, one of its words. */
	RLK_KIND_TEXT,
	RLK_KIND_PATH,
	RLK_KIND_PATHS /* One on each line. */
};

struct rlk_option {
	const char *member;  /* Its name in C. */
	const char *setting; /* Its name in the settings file and the command, or NULL. */
	enum rlk_option_kind kind;
	size_t offset, size;

	const char *bounds; /* What is wrong with a value outside them. NULL: there are none. */
	uint32_t min, max;
	size_t max_offset; /* If not 0, the member that is the maximum. */

	const char *words[4];	  /* For the values from 0 on. The last one is NULL. */
	const char *not_a_word;	  /* What is wrong with any other word. */
	const char *quoted_words; /* As a programmer writes them: 'a', 'b' or 'c'. */
};

extern const struct rlk_option rlk_option_table[RLK_OPTION_COUNT];
extern const struct redlock_options rlk_option_defaults;

/* The option whose setting has this name, or RLK_OPTION_COUNT. */
enum rlk_option_id rlk_option_by_setting(const char *name, size_t length);

/* Returns NULL and sets @number, or returns what is wrong with @text. */
const char *rlk_whole_number(const char *text, uint64_t max, uint64_t *number);

/* Set an option from @text, which has to outlive @options. Returns NULL, or what is wrong; the
 * bounds are not checked. @compare is strcmp() or strcasecmp(), for words. */
const char *rlk_option_parse(enum rlk_option_id id, struct redlock_options *options,
			     const char *text, uint32_t max_ms,
			     int (*compare)(const char *, const char *));

/* Is the option within its bounds? If not, they are written to @reason. */
bool rlk_option_check(enum rlk_option_id id, const struct redlock_options *options, char *reason,
		      size_t size);

/* Lower the TTL to the longest one. This is for a TTL that was not given together with that. */
void rlk_option_limit_ttl(struct redlock_options *options);

/* The value of an option, or NULL if it is no text. */
const char *rlk_option_text(enum rlk_option_id id, const struct redlock_options *options);

bool rlk_option_equals(enum rlk_option_id id, const struct redlock_options *a,
		       const struct redlock_options *b);
bool rlk_option_is_default(enum rlk_option_id id, const struct redlock_options *options);
void rlk_option_copy(enum rlk_option_id id, struct redlock_options *to,
		     const struct redlock_options *from);

/* ---- What an error is about ------------------------------------------------------------------ */

/* A struct redlock_error has no room for a code, and cannot grow because programs allocate it. So
 * an error about an argument has the form "SUBJECT: reason", where SUBJECT is the member of an
 * option or one of these. Messages are built from these constants, and only the subject is ever
 * compared, so any of it may be reworded. */
#define RLK_SUBJECT_RESOURCE "resource"
#define RLK_SUBJECT_NO_NODES "no nodes"
#define RLK_SUBJECT_URL "URL of node " /* With its number: see rlk_node_list_explain(). */
#define RLK_SUBJECT_TLS "option tls"   /* That of the Node.js and Go packages. */

/* The reason in @message if it is about @subject, else NULL. */
const char *rlk_reason_about(const char *message, const char *subject);

/* The option that @message is about, or RLK_OPTION_COUNT. Sets *@reason. */
enum rlk_option_id rlk_option_of_message(const char *message, const char **reason);

#endif
