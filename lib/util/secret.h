/* secret.h - overwrite what must not be found in memory afterwards. */
#ifndef RLK_SECRET_H
#define RLK_SECRET_H

#include <stddef.h>
#include <string.h>

/* The compiler may leave out a memset() of bytes that are not read again: the empty instruction
 * reads them. Not every system has explicit_bzero(). */
static inline void rlk_wipe(void *bytes, size_t len)
{
	if (len > 0) {
		memset(bytes, 0, len);
		__asm__ volatile("" : : "r"(bytes) : "memory");
	}
}

#endif
