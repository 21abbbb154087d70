/* node_list_scan.c - splits a line of a node list into words. node_list.h declares its functions.
 */
#include "node_list.h"

#include <string.h>

#include "group_url.h"

/* The characters that can be between two URLs, besides whitespace. */
#define PUNCTUATION ",|[]\"'"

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

char *rlk_skip_blanks(const char *at)
{
	size_t length;

	while ((length = rlk_blank_at(at)) > 0) {
		at += length;
	}
	return (char *)at;
}

char *rlk_skip_export(const char *at)
{
	bool found = strncmp(at, "export", 6) == 0 && rlk_blank_at(at + 6) > 0;

	return found ? rlk_skip_blanks(at + 6) : (char *)at;
}

bool rlk_starts_url(const char *text)
{
	size_t scheme = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
	if (rlk_group_scheme(text) > 0) {
		return true;
	}
	return scheme > 0 &&
	       (strncmp(text + scheme, "://", 3) == 0 || strncmp(text + scheme, ":\\/\\/", 5) == 0);
}

static void skip_separators(struct rlk_node_scan *scan)
{
	for (;; scan->at++) {
		scan->at = rlk_skip_blanks(scan->at);
		if (*scan->at == '"' || *scan->at == '\'') {
			scan->quote = scan->quote == *scan->at ? '\0' : *scan->at;
		} else if (*scan->at != ',') {
			return;
		}
	}
}

/* Punctuation terminates a URL only before whitespace, the next URL or the end of the text.
 * Elsewhere it belongs to the URL, perhaps to its password, whose pieces would otherwise appear in
 * error messages as if they were hosts. */
static size_t url_length(const char *url, char quote)
{
	const char *at = url;
	bool in_ipv6 = false;

	while (*at != '\0' && *at != quote && rlk_blank_at(at) == 0) {
		const char *next = at + (in_ipv6 && *at == ']' ? 0 : strspn(at, PUNCTUATION));
		if (next > at &&
		    (*next == '\0' || rlk_blank_at(next) > 0 || rlk_starts_url(next))) {
			break;
		}
		at = next > at ? next : at + 1;
		in_ipv6 = at[-1] == '[' || (in_ipv6 && at[-1] != ']');
	}
	return (size_t)(at - url);
}

size_t rlk_node_scan_next(struct rlk_node_scan *scan)
{
	skip_separators(scan);
	switch (*scan->at) {
	case '#':
		return 0;
	case '|':
	case '[':
	case ']':
		return 1;
	default:
		return url_length(scan->at, scan->quote);
	}
}
