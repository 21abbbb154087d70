/* digest.h - a non-cryptographic hash of a string. */
#ifndef RLK_DIGEST_H
#define RLK_DIGEST_H

#include <stddef.h>
#include <stdint.h>

/* Returns the FNV-1a hash with its lowest bit set, so that it is never 0. */
static inline uint64_t rlk_digest(const char *text, size_t len)
{
	uint64_t hash = UINT64_C(14695981039346656037);
	size_t i;

	for (i = 0; i < len; i++) {
		hash = (hash ^ (unsigned char)text[i]) * UINT64_C(1099511628211);
	}
	return hash | 1;
}

#endif
