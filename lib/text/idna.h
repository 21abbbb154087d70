/* idna.h - host names with letters beyond ASCII, as DNS wants them. */
#ifndef RLK_IDNA_H
#define RLK_IDNA_H

#include <stdbool.h>
#include <stddef.h>

/* Write @host, which is UTF-8, to @out in ASCII. False: it is not UTF-8, or does not fit. */
bool rlk_idna(const char *host, char *out, size_t size);

#endif
