/* file.h - text as editors, shells and spreadsheets save it, made plain; pure. */
#ifndef RLK_PLAIN_H
#define RLK_PLAIN_H

#include <stddef.h>

/* A copy in UTF-8 without a byte-order mark, whose lines end in '\n' alone; to be freed. From
 * UTF-8, UTF-16 and UTF-32; other bytes stay as they are. NULL: it is no text, or there is no
 * memory. */
char *rlk_plain_text(const char *bytes, size_t length);

#endif
