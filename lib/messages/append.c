/* append.c - builds a message piece by piece in a buffer of fixed size. */
#include "append.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool rlk_append(char *text, size_t size, const char *format, ...)
{
	size_t start = strlen(text), end = size - 1;
	va_list args;
	int len;

	va_start(args, format);
	/* NOLINTNEXTLINE(*valist.Uninitialized): clang-tidy 14 misses the va_start(). */
	len = vsnprintf(text + start, size - start, format, args);
	va_end(args);
	if (len >= 0 && (size_t)len < size - start) {
		return true;
	}
	/* The last character may be incomplete, unless it is ASCII. */
	while (end > start && ((unsigned char)text[end - 1] & 0xc0) == 0x80) {
		end--;
	}
	if (end > start && (unsigned char)text[end - 1] >= 0xc0) {
		end--;
	}
	text[end] = '\0';
	return false;
}
