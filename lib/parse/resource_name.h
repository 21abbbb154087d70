/* resource_name.h - which names a lock may have. */
#ifndef RLK_RESOURCE_NAME_H
#define RLK_RESOURCE_NAME_H

#include <stddef.h>
#include <string.h>

#define RLK_RESOURCE_MAX 65536 /* The maximum length of a name, in bytes. */

/* The helper keys of a lock are its key with these suffixes. */
#define RLK_FENCE_SUFFIX ":fence"
#define RLK_LINE_ON_SUFFIX ":line:on"
#define RLK_READERS_SUFFIX ":readers"
/* A client's own keys are this name in its key format, alone or with a suffix. */
#define RLK_INCARNATION "redlock:incarnation"
#define RLK_RESERVED_SUFFIXES                                                                      \
	RLK_FENCE_SUFFIX ", " RLK_LINE_ON_SUFFIX " or " RLK_READERS_SUFFIX                         \
			 ", or in " RLK_INCARNATION " or the name of one of its helper keys"

/* Returns the suffix that makes @key look like one of the library's own keys, or NULL. */
static inline const char *rlk_reserved_suffix(const void *key, size_t len)
{
	static const char *const reserved[] = {
		RLK_FENCE_SUFFIX,	RLK_LINE_ON_SUFFIX,	    RLK_READERS_SUFFIX,
		RLK_INCARNATION,	RLK_INCARNATION ":clients", RLK_INCARNATION ":lives",
		RLK_INCARNATION ":ran", RLK_INCARNATION ":term",    RLK_INCARNATION ":trial",
	};
	size_t i, n;

	for (i = 0; i < sizeof reserved / sizeof *reserved; i++) {
		n = strlen(reserved[i]);
		if (len >= n && memcmp((const char *)key + len - n, reserved[i], n) == 0) {
			return reserved[i];
		}
	}
	return NULL;
}

#endif
