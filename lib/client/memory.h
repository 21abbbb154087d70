/* memory.h - allocation through the allocator of a client, and the keys of resources. */
#ifndef RLK_CLIENT_MEMORY_H
#define RLK_CLIENT_MEMORY_H

#include <redlock/redlock.h>

#include "../core/names.h"

extern const struct redlock_allocator rlk_libc_allocator;
void *rlk_calloc(struct redlock_client *client, size_t size);
void rlk_free(struct redlock_client *client, void *block);
char *rlk_copy_text(struct redlock_client *client, const char *text);
/* Through a key format; returns the length, and writes it if @out is not NULL. */
size_t rlk_format_key(const char *format, const void *resource, size_t len, char *out);
/* The key of a resource, through the key format; NULL: out of memory. */
struct rlk_name *rlk_key(struct redlock_client *client, const void *resource, size_t len);
/* The same for one or several. */
struct rlk_name *rlk_keys(struct redlock_client *client, const struct redlock_resource *resources,
			  size_t count);

#endif
