/* file.h - reads a file, and converts its text to plain UTF-8. */
#ifndef RLK_TEXT_FILE_H
#define RLK_TEXT_FILE_H

#include <stddef.h>
#include <sys/types.h>

/* Read up to the end, or up to @size. Returns how many bytes, or -1 with errno. */
ssize_t rlk_file_read(int fd, char *bytes, size_t size);

/* A copy in UTF-8 without a byte-order mark, whose lines end in '\n' alone; to be freed. From
 * UTF-8, UTF-16 and UTF-32; other bytes stay as they are. NULL: it is no text, or there is no
 * memory. */
char *rlk_file_normalize(const char *bytes, size_t length);

#endif
