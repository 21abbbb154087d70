/* line.c - a line of a settings file, taken apart; pure.
 *
 * People copy lines from shells, units and other programs' files: so ":" does for "=", "export",
 * "--" and "REDLOCK_" may stand in front of the name, and quotes around the value. */
#include "line.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "../text/pick.h"

#define PREFIX "redlock-"

static char *skip_blanks(char *at)
{
	size_t length;

	while ((length = rlk_blank_at(at)) > 0) {
		at += length;
	}
	return at;
}

static bool is_comment(const char *at)
{
	return *at == '#' || *at == ';';
}

/* ---- Name and value -------------------------------------------------------------------------- */

static char *skip_export(char *at)
{
	char *behind = strncmp(at, "export", 6) == 0 ? skip_blanks(at + 6) : at;

	return behind > at + 6 ? behind : at;
}

static void make_plain(char *name)
{
	for (; *name != '\0'; name++) {
		*name = *name == '_' ? '-' : (char)tolower((unsigned char)*name);
	}
}

static bool split_setting(struct rlk_line *line, char *at)
{
	char *end, *sign, *value;

	at = skip_export(at);
	at += strncmp(at, "--", 2) == 0 ? 2 : 0;
	end = at;
	while (isalnum((unsigned char)*end) || *end == '-' || *end == '_') {
		end++;
	}
	sign = skip_blanks(end);
	if (end == at || (*sign != '=' && *sign != ':')) {
		return false;
	}
	value = skip_blanks(sign + 1);
	value += *sign == ':' ? rlk_block_sign(value) : 0;
	*end = '\0';
	make_plain(at);
	line->name = at + (strncmp(at, PREFIX, strlen(PREFIX)) == 0 ? strlen(PREFIX) : 0);
	line->value = value;
	return true;
}

enum rlk_line_kind rlk_line_split(struct rlk_line *line, char *text)
{
	char *at = skip_blanks(text);
	struct rlk_pick pick = {.at = at};

	if (*at == '\0' || is_comment(at)) {
		return RLK_LINE_EMPTY;
	}
	/* The brackets around a list may have lines of their own. */
	if (rlk_pick_next(&pick) == 0) {
		return RLK_LINE_EMPTY;
	}
	if (rlk_starts_url(pick.at) || *pick.at == '|') {
		*line = (struct rlk_line){.name = at, .value = at};
		return RLK_LINE_URLS;
	}
	return split_setting(line, at) ? RLK_LINE_SETTING : RLK_LINE_OTHER;
}

/* ---- Around a value -------------------------------------------------------------------------- */

/* If the quote that began at @open ends at @at: the length of the closing quote; else 0. */
static size_t closes(const char *open, const char *at)
{
	size_t length = rlk_quote_at(at);

	/* There are many pairs of the typographic ones. */
	return length > 1 || *at == *open ? length : 0;
}

static const char *unquote(struct rlk_line *line, size_t length)
{
	const char *open = line->value;
	char *end = line->value + length, *behind;

	while (*end != '\0' && closes(open, end) == 0) {
		end++;
	}
	if (*end == '\0') {
		return "its quote is not closed";
	}
	behind = skip_blanks(end + closes(open, end));
	if (*behind != '\0' && !is_comment(behind)) {
		return "there is more behind its closing quote";
	}
	*end = '\0';
	line->value += length;
	return NULL;
}

/* A comment is set off by a blank: a key may have a "#" in it. */
static void cut_comment(char *at)
{
	char *end = at;
	size_t length;
	bool set_off = true;

	while (*at != '\0' && !(set_off && is_comment(at))) {
		length = rlk_blank_at(at);
		set_off = length > 0;
		at += set_off ? length : 1;
		end = set_off ? end : at;
	}
	*end = '\0';
}

const char *rlk_line_unwrap(struct rlk_line *line)
{
	size_t length = rlk_quote_at(line->value);
	const char *wrong = NULL;

	if (length > 0 && *line->value != '<' && *line->value != '>') {
		wrong = unquote(line, length);
	} else {
		cut_comment(line->value);
	}
	return wrong == NULL && line->value[0] == '\0' ? "has no value" : wrong;
}
