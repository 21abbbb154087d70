/* memory.h - allocation through the allocator of a client, and the keys of resources. */
#ifndef RLK_CLIENT_MEMORY_H
#define RLK_CLIENT_MEMORY_H

#include <redlock/redlock.h>

#include "../core/base/names.h"

/* Used if the program gives no allocator. */
extern const struct redlock_allocator rlk_libc_allocator;

void *rlk_calloc(struct redlock_client *client, size_t size);
void rlk_free(struct redlock_client *client, void *block);
char *rlk_copy_text(struct redlock_client *client, const char *text);

/* Apply a key format to a resource. Returns the length of the key, and writes the key if @out is
 * not NULL. */
size_t rlk_format_key(const char *format, const void *resource, size_t len, char *out);
/* Returns the length of the suffix that the client's key format appends to a name. */
uint16_t rlk_key_tail_len(const struct redlock_client *client);
/* Allocate the key of a resource, in the client's key format. Returns NULL if out of memory. */
struct rlk_name *rlk_key(struct redlock_client *client, const void *resource, size_t len);
/* Allocate one name that holds the keys of @count resources. Returns NULL if out of memory. */
struct rlk_name *rlk_keys(struct redlock_client *client, const struct redlock_resource *resources,
			  size_t count);

#endif
