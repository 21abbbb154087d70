/* percent.h - percent-encoding, which turns any text into one word of printable ASCII. */
#ifndef RLK_PERCENT_H
#define RLK_PERCENT_H

#include <stddef.h>

/* Encode up to @max_len bytes of @text, leaving letters, digits and the characters in @plain
 * unchanged. @at needs three bytes for each input byte, plus a NUL. Returns a pointer to that
 * NUL. */
char *rlk_percent_write(char *at, const char *text, size_t max_len, const char *plain);
/* Decode the bytes between @from and @end into @text, truncated to @size bytes including the
 * NUL. */
void rlk_percent_read(const char *from, const char *end, char *text, size_t size);

#endif
