/* file.c - reads a file, and converts its text to plain UTF-8.
 *
 * Windows programs write a byte-order mark, PowerShell's '>' writes UTF-16, and there are several
 * kinds of line endings. Without conversion, the client would look up a host name that contains
 * invisible characters. */
#include "file.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

ssize_t rlk_file_read(int fd, char *bytes, size_t size)
{
	size_t used = 0;
	ssize_t got;

	do {
		got = read(fd, bytes + used, size - used);
		used += got > 0 ? (size_t)got : 0;
	} while (got > 0 || (got < 0 && errno == EINTR));
	return got < 0 ? -1 : (ssize_t)used;
}

/* ---- Encodings and line endings -------------------------------------------------------------- */

struct encoding {
	size_t unit; /* Bytes per code unit: 1 for UTF-8 and other supersets of ASCII. */
	bool little; /* True if little-endian. */
	size_t mark; /* The length of the byte-order mark. */
};

/* The longest marks come first, because the mark of UTF-32LE begins with that of UTF-16LE. */
static const struct {
	const char *mark;
	struct encoding encoding;
} marks[] = {
	{"\xff\xfe\0\0", {4, true, 4}}, {"\0\0\xfe\xff", {4, false, 4}},
	{"\xef\xbb\xbf", {1, true, 3}}, {"\xff\xfe", {2, true, 2}},
	{"\xfe\xff", {2, false, 2}},
};

/* Without a byte-order mark, assume that the first character is ASCII, and infer the encoding from
 * its zero bytes. */
static struct encoding guess(const char *bytes, size_t length)
{
	bool zero[4] = {false};
	for (size_t i = 0; i < 4 && i < length; i++) {
		zero[i] = bytes[i] == '\0';
	}
	if (length >= 4 && zero[2] && zero[0] != zero[3] && zero[1]) {
		return (struct encoding){4, zero[3], 0};
	}
	if (length >= 2 && zero[0] != zero[1]) {
		return (struct encoding){2, zero[1], 0};
	}
	return (struct encoding){1, true, 0};
}

static struct encoding find_encoding(const char *bytes, size_t length)
{
	for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
		size_t size = marks[i].encoding.mark;
		if (length >= size && memcmp(bytes, marks[i].mark, size) == 0) {
			return marks[i].encoding;
		}
	}
	return guess(bytes, length);
}

static uint32_t read_unit(const char *bytes, const struct encoding *encoding)
{
	uint32_t value = 0;
	for (size_t i = 0; i < encoding->unit; i++) {
		size_t at = encoding->little ? encoding->unit - 1 - i : i;
		value = value << 8 | (unsigned char)bytes[at];
	}
	return value;
}

static char *put_utf8(char *to, uint32_t point)
{
	if (point < 0x80) {
		*to++ = (char)point;
		return to;
	}
	unsigned extra = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
	static const unsigned char leads[] = {0, 0xc0, 0xe0, 0xf0};
	*to++ = (char)(leads[extra] | (point >> (6 * extra) & 0x3f));
	while (extra-- > 0) {
		*to++ = (char)(0x80 | (point >> (6 * extra) & 0x3f));
	}
	return to;
}

/* Convert to UTF-8, which takes at most three bytes for a two-byte unit, and four for a four-byte
 * unit. Returns the end of the output. */
static char *decode(char *to, const char *bytes, size_t length, const struct encoding *encoding)
{
	uint32_t high = 0;
	for (size_t i = encoding->mark; i + encoding->unit <= length; i += encoding->unit) {
		uint32_t value = read_unit(bytes + i, encoding);
		if (encoding->unit == 1) {
			*to++ = (char)value;
		} else if (value >= 0xd800 && value < 0xdc00) {
			high = value;
		} else if (value >= 0xdc00 && value < 0xe000 && high != 0) {
			to = put_utf8(to, 0x10000 + ((high - 0xd800) << 10) + (value - 0xdc00));
			high = 0;
		} else {
			to = put_utf8(to, value < 0x110000 ? value : 0xfffd);
		}
	}
	return to;
}

/* Replace CR LF, a lone CR, and Unicode's line and paragraph separators with '\n'. */
static void normalize_newlines(char *text)
{
	char *to = text;
	/* NOLINTNEXTLINE(*UndefinedBinaryOperatorResult): the caller terminates the text. */
	for (const char *at = text; *at != '\0'; at++) {
		if (*at == '\r') {
			at += at[1] == '\n';
			*to++ = '\n';
		} else if (strncmp(at, "\xe2\x80\xa8", 3) == 0 ||
			   strncmp(at, "\xe2\x80\xa9", 3) == 0) {
			at += 2;
			*to++ = '\n';
		} else {
			*to++ = *at;
		}
	}
	*to = '\0';
}

char *rlk_file_normalize(const char *bytes, size_t length)
{
	struct encoding encoding = find_encoding(bytes, length);
	char *text = malloc(length / 2 * 3 + 4);
	if (text == NULL) {
		return NULL;
	}
	char *end = decode(text, bytes, length, &encoding);
	*end = '\0';
	if (strlen(text) != (size_t)(end - text)) {
		free(text);
		return NULL;
	}
	normalize_newlines(text);
	return text;
}
