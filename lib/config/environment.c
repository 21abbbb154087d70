/* environment.c - reads environment variables, and warns of those that look like settings.
 *
 * The settings file accepts REDLOCK_MAX_TTL=30s, so people expect the same line to work in the
 * environment. It must never do so: clients of 1.0.1 on the same machine would ignore it, and have
 * different settings. Values are not shown, since a variable may hold a secret. */
#include "environment.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "../messages/append.h"
#include "../messages/status.h"
#include "../parse/option_table.h"

#define NAME_SIZE 64
/* `redlock run` sets this for its command. */
#define RUN_TTL_VARIABLE "REDLOCK_TTL_MS"

/* A setuid or setgid program must not trust the environment of the user who started it. */
const char *rlk_environment_get(const char *name)
{
	return getuid() == geteuid() && getgid() == getegid() ? getenv(name) : NULL;
}

bool rlk_key_format_is_disputed(const char *format)
{
	const char *named = rlk_environment_get(RLK_KEY_FORMAT_VARIABLE);

	return named != NULL && named[0] != '\0' && strcmp(named, format) != 0;
}

int rlk_key_format_refuse_variable(struct redlock_error *error)
{
	return rlk_error(error, REDLOCK_EINVAL,
			 "%s: the key format is not read from the environment, so this client "
			 "would lock other keys: set it as an option or in the settings file, or "
			 "unset the variable",
			 RLK_KEY_FORMAT_VARIABLE);
}

/* Write the name of the variable for @word, such as REDLOCK_MAX_TTL for max-ttl. Returns its value,
 * or NULL if it is empty or not set. */
static const char *look_up(char name[NAME_SIZE], const char *word)
{
	const char *value;
	char *at;

	snprintf(name, NAME_SIZE, "REDLOCK_%s", word);
	for (at = name; *at != '\0'; at++) {
		/* toupper() would depend on the locale. */
		*at = *at == '-' ? '_' : *at >= 'a' && *at <= 'z' ? (char)(*at - 'a' + 'A') : *at;
	}
	value = rlk_environment_get(name);
	return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Returns true if @value matches the option's value in @in_force. @in_ms means that the name of the
 * variable ends in _MS, so a plain number is in milliseconds rather than seconds. */
static bool is_in_force(enum rlk_option_id id, const char *value, bool in_ms,
			const struct redlock_options *in_force)
{
	struct redlock_options parsed = *in_force;
	char with_unit[32];

	if (in_ms && isdigit((unsigned char)value[strlen(value) - 1])) {
		snprintf(with_unit, sizeof with_unit, "%.20sms", value);
		value = with_unit;
	}
	if (rlk_option_parse(id, &parsed, value, UINT32_MAX, strcasecmp) != NULL) {
		return false;
	}
	/* REDLOCK_MISMATCH_LOOK has no setting, and matches both "tell" and "refuse". */
	if (id == RLK_OPTION_mismatch && in_force->mismatch == REDLOCK_MISMATCH_LOOK) {
		return parsed.mismatch != REDLOCK_MISMATCH_IGNORE;
	}
	return rlk_option_equals(id, &parsed, in_force);
}

static void append(char *text, const char *separator, const char *more)
{
	rlk_append(text, RLK_ENVIRONMENT_WARNING_MAX, "%s%s", text[0] != '\0' ? separator : "",
		   more);
}

/* Add the variables for one option to the list in @text. They may be named after its setting or
 * after its member. */
static void list_option(char *text, enum rlk_option_id id, const struct redlock_options *in_force)
{
	const struct rlk_option *option = &rlk_option_table[id];
	bool is_duration = option->kind == RLK_KIND_MS || option->kind == RLK_KIND_POSITIVE_MS;
	char setting[NAME_SIZE], member[NAME_SIZE];
	const char *value = look_up(setting, option->setting);

	if (value != NULL && !is_in_force(id, value, false, in_force)) {
		append(text, ", ", setting);
	}
	value = look_up(member, option->member);
	if (value != NULL && strcmp(member, setting) != 0 &&
	    strcmp(member, RUN_TTL_VARIABLE) != 0 &&
	    !is_in_force(id, value, is_duration, in_force)) {
		append(text, ", ", member);
	}
}

const char *rlk_environment_warning(char text[RLK_ENVIRONMENT_WARNING_MAX],
				    const struct redlock_options *in_force)
{
	enum rlk_option_id id;

	text[0] = '\0';
	for (id = 0; id < RLK_OPTION_COUNT; id++) {
		if (rlk_option_table[id].setting != NULL) {
			list_option(text, id, in_force);
		}
	}
	if (text[0] == '\0') {
		return NULL;
	}
	append(text, ": ",
	       "ignored, since only " RLK_NODES_VARIABLE " and " RLK_FILE_VARIABLE
	       " are read from the environment: use the settings file or an option instead");
	return text;
}
