/* node_list_scan.c - finds the URLs in a line of text, between whatever people and programs put
 * around them. node_list.h declares its functions. */
#include "node_list.h"

#include <string.h>

#include "group_url.h"

/* The characters that can separate URLs, besides whitespace and quotes. */
#define SEPARATORS ",;\\()[]{}"

/* ---- Characters ------------------------------------------------------------------------------ */

size_t rlk_blank_at(const char *at)
{
	static const char *const blanks[] = {
		" ",	       "\t",	       "\n",	       "\r",
		"\v",	       "\f",	       "\x1a",	       "\xc2\xa0",
		"\xc2\xad",    "\xe2\x80\xaf", "\xe2\x81\xa0", "\xe3\x80\x80",
		"\xef\xbb\xbf"};
	for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
		size_t length = strlen(blanks[i]);
		if (strncmp(at, blanks[i], length) == 0) {
			return length;
		}
	}
	/* U+2000 to U+200F. */
	unsigned char last = strncmp(at, "\xe2\x80", 2) == 0 ? (unsigned char)at[2] : 0;
	return last >= 0x80 && last <= 0x8f ? 3 : 0;
}

size_t rlk_quote_at(const char *at)
{
	if (*at != '\0' && strchr("\"'`<>", *at) != NULL) {
		return 1;
	}
	if (strncmp(at, "\xc2\xab", 2) == 0 || strncmp(at, "\xc2\xbb", 2) == 0) {
		return 2;
	}
	/* U+2018 to U+201F. */
	unsigned char last = strncmp(at, "\xe2\x80", 2) == 0 ? (unsigned char)at[2] : 0;
	return last >= 0x98 && last <= 0x9f ? 3 : 0;
}

/* ---- One URL --------------------------------------------------------------------------------- */

bool rlk_starts_url(const char *text)
{
	size_t scheme = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
	if (rlk_group_scheme(text) > 0) {
		return true;
	}
	return scheme > 0 &&
	       (strncmp(text + scheme, "://", 3) == 0 || strncmp(text + scheme, ":\\/\\/", 5) == 0);
}

static const char *skip_separators(struct rlk_node_scan *scan, const char *at)
{
	for (;;) {
		size_t length = rlk_blank_at(at);
		if (length == 0 && *at != '\0' && strchr(SEPARATORS, *at) != NULL) {
			length = 1;
		}
		if (length == 0 && (length = rlk_quote_at(at)) == 1) {
			scan->quote = scan->quote == *at ? '\0' : *at;
		}
		if (length == 0) {
			return at;
		}
		at += length;
	}
}

/* Returns true if a URL comes next, possibly after a "|". */
static bool is_before_url(const char *at)
{
	struct rlk_node_scan ignored = {0};
	at = skip_separators(&ignored, at);
	while (*at == '|') {
		at = skip_separators(&ignored, at + 1);
	}
	return rlk_starts_url(at);
}

/* A comma or "|" terminates a URL only before whitespace, the next URL or the end of the text.
 * Elsewhere it belongs to the URL, perhaps to its password, whose pieces would otherwise appear in
 * error messages as if they were hosts. */
static bool ends_url(const char *text)
{
	if (strchr(",;|\\", *text) == NULL) {
		return false;
	}
	const char *rest = text + strspn(text, SEPARATORS "|");
	return *rest == '\0' || rlk_blank_at(rest) > 0 || is_before_url(rest);
}

/* Returns true if @text ends in an unmatched closing bracket, as the URL in "[redis://a]" does, but
 * "//[::1]" does not. */
static bool ends_in_stray_bracket(const char *text, size_t length)
{
	static const char pairs[][2] = {{'(', ')'}, {'[', ']'}, {'{', '}'}};
	for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
		size_t open = 0;
		size_t closed = 0;
		for (size_t k = 0; k < length; k++) {
			open += text[k] == pairs[i][0];
			closed += text[k] == pairs[i][1];
		}
		if (text[length - 1] == pairs[i][1] && closed > open) {
			return true;
		}
	}
	return false;
}

static size_t trim_end(const char *text, size_t length)
{
	for (;;) {
		size_t size = 0;
		for (size_t i = 1; i <= 3 && i <= length && size == 0; i++) {
			size = rlk_quote_at(text + length - i) == i ? i : 0;
		}
		if (size == 0 && length > 0 && ends_in_stray_bracket(text, length)) {
			size = 1;
		}
		if (size == 0) {
			return length;
		}
		length -= size;
	}
}

static size_t url_length(const struct rlk_node_scan *scan, const char *text)
{
	size_t length = 0;
	while (text[length] != '\0' && rlk_blank_at(text + length) == 0 &&
	       !ends_url(text + length) && (scan->quote == '\0' || text[length] != scan->quote)) {
		length++;
	}
	return trim_end(text, length);
}

/* Returns true for a list marker, as in "- redis://a" or "1. redis://b", and for a rule such as
 * "-----". */
static bool is_list_marker(const char *text, size_t length)
{
	size_t digits = strspn(text, "0123456789");
	return strspn(text, "-*=+_~.") >= length || (digits + 1 == length && text[digits] == '.') ||
	       (length == 3 && strncmp(text, "\xe2\x80\xa2", 3) == 0);
}

size_t rlk_node_scan_next(struct rlk_node_scan *scan)
{
	for (;;) {
		scan->at = skip_separators(scan, scan->at);
		if (*scan->at == '|') {
			return 1;
		}
		size_t length = *scan->at == '#' ? 0 : url_length(scan, scan->at);
		if (length == 0 || !is_list_marker(scan->at, length)) {
			return length;
		}
		scan->at += length;
	}
}

size_t rlk_yaml_indicator(const char *value)
{
	const char *at = value;
	while (rlk_blank_at(at) > 0) {
		at += rlk_blank_at(at);
	}
	if (*at != '|') {
		return 0;
	}
	at++;
	at += strspn(at, "+-123456789");
	const char *after = at;
	while (rlk_blank_at(after) > 0) {
		after += rlk_blank_at(after);
	}
	return *after == '\0' || *after == '#' ? (size_t)(at - value) : 0;
}
