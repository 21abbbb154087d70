/* file.h - reads a file, and converts its text to plain UTF-8. */
#ifndef RLK_TEXT_FILE_H
#define RLK_TEXT_FILE_H

#include <stddef.h>
#include <sys/types.h>

/* Read until the end of the file, but at most @size bytes. Returns the number of bytes, or -1 with
 * errno set. */
ssize_t rlk_file_read(int fd, char *bytes, size_t size);

/* Convert UTF-8, UTF-16 or UTF-32 to UTF-8 with '\n' line endings and no byte-order mark. Other
 * encodings are left unchanged. Returns a string that the caller must free, or NULL if the text
 * contains a NUL character or memory runs out. */
char *rlk_file_normalize(const char *bytes, size_t length);

#endif
