/* file.c - reads text files, which must be in UTF-8. */
#include "file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../util/utf8.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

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

/* Replace CR LF, a lone CR, and Unicode's line and paragraph separators with '\n'. Otherwise, a
 * comment would hide the nodes on the following lines. */
static void normalize_newlines(char *text)
{
	char *to = text;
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

const char *rlk_file_text(char **text, const char *bytes, size_t length)
{
	size_t mark = length >= 3 && memcmp(bytes, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0;

	if (memchr(bytes, '\0', length) != NULL) {
		return RLK_NOT_UTF8;
	}
	*text = strndup(bytes + mark, length - mark);
	if (*text == NULL) {
		return strerror(ENOMEM);
	}
	normalize_newlines(*text);
	return NULL;
}

bool rlk_line_is_utf8(const char *line, const char *comments)
{
	size_t length;

	for (const char *at = line; *at != '\0'; at += length) {
		bool starts_word = at == line || at[-1] == ' ' || at[-1] == '\t';
		if (starts_word && strchr(comments, *at) != NULL) {
			break;
		}
		length = rlk_utf8_length(at);
		if (length == 0) {
			return false;
		}
	}
	return true;
}
