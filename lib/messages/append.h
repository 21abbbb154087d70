/* append.h - builds a message piece by piece in a buffer of fixed size. */
#ifndef RLK_APPEND_H
#define RLK_APPEND_H

#include <stdbool.h>
#include <stddef.h>

/* Appends to the string in @text, a buffer of @size bytes. Returns false if the result had to be
 * truncated, which never happens within a UTF-8 character. */
bool rlk_append(char *text, size_t size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
