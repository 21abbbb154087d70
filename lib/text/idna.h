/* idna.h - converts internationalized host names to ASCII for DNS. */
#ifndef RLK_IDNA_H
#define RLK_IDNA_H

#include <stdbool.h>
#include <stddef.h>

/* Write the ASCII form of @host to @out. Returns false if @host is not valid UTF-8, or if the
 * result does not fit. */
bool rlk_idna(const char *host, char *out, size_t size);

#endif
