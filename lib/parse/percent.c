/* percent.c - percent-encoding, which turns any text into one word of printable ASCII. */
#include "percent.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static bool is_plain(char c, const char *plain)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (c != '\0' && strchr(plain, c) != NULL);
}

char *rlk_percent_write(char *at, const char *text, size_t max_len, const char *plain)
{
	size_t i;

	for (i = 0; text[i] != '\0' && i < max_len; i++) {
		if (is_plain(text[i], plain)) {
			*at++ = text[i];
		} else {
			at += sprintf(at, "%%%02X", (unsigned)(unsigned char)text[i]);
		}
	}
	*at = '\0';
	return at;
}

static int digit(char c)
{
	static const char digits[] = "0123456789ABCDEF";
	const char *at = c != '\0' ? strchr(digits, c) : NULL;

	return at != NULL ? (int)(at - digits) : -1;
}

void rlk_percent_read(const char *from, const char *end, char *text, size_t size)
{
	size_t n = 0;

	while (from < end && n + 1 < size) {
		if (*from == '%' && end - from > 2 && digit(from[1]) >= 0 && digit(from[2]) >= 0) {
			text[n++] = (char)(digit(from[1]) * 16 + digit(from[2]));
			from += 3;
		} else {
			text[n++] = *from++;
		}
	}
	text[n] = '\0';
}
