/* hash.h - a fast hash of a byte string (FNV-1a), which is not cryptographic. */
#ifndef RLK_HASH_H
#define RLK_HASH_H

#include <stddef.h>
#include <stdint.h>

static inline uint64_t rlk_hash(uint64_t seed, const char *bytes, size_t len)
{
	uint64_t hash = seed;
	size_t i;

	for (i = 0; i < len; i++) {
		hash = (hash ^ (unsigned char)bytes[i]) * UINT64_C(0x100000001b3);
	}
	return hash ^ (hash >> 32);
}

/* A hash that is never 0, for telling texts apart within one process. */
static inline uint64_t rlk_digest(const char *text, size_t len)
{
	return rlk_hash(UINT64_C(0xcbf29ce484222325), text, len) | 1;
}

#endif
