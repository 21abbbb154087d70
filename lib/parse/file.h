/* file.h - reads text files, which must be in UTF-8. */
#ifndef RLK_FILE_H
#define RLK_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define RLK_NOT_UTF8 "not UTF-8 text: save the file as UTF-8"

/* Read until the end of the file, but at most @size bytes. Returns the number of bytes, or -1 with
 * errno set. */
ssize_t rlk_file_read(int fd, char *bytes, size_t size);

/* Copy @bytes to a string with '\n' line endings and no byte-order mark. Returns NULL and sets
 * *@text, which the caller must free, or returns an error message. */
const char *rlk_file_text(char **text, const char *bytes, size_t length);

/* Returns true if @line is valid UTF-8 up to its comment, which begins with one of the characters
 * in @comments at the start of a word. */
bool rlk_line_is_utf8(const char *line, const char *comments);

#endif
