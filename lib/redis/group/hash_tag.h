/* hash_tag.h - keeps all keys of a node in one slot of a Redis Cluster. */
#ifndef RLK_REDIS_HASH_TAG_H
#define RLK_REDIS_HASH_TAG_H

#include "../../core/ports.h"
#include "../../parse/url.h"

/* Large enough for the longest key format, a tag and the name of the incarnation key. */
#define RLK_INCARNATION_KEY_MAX 1072

/* The tag that the library inserts into each key, right before the name of the resource. */
struct rlk_hash_tag {
	const char *text; /* NULL if no tag is inserted. */
	size_t at;
	char incarnation_key[RLK_INCARNATION_KEY_MAX]; /* Includes the tag. */
};

/* A reusable buffer for one name with its tags. */
struct rlk_tagged_name {
	struct rlk_name *name;
	size_t size;
};

/* Returns the number of bytes that precede the name in a key. The format has exactly one %s. */
size_t rlk_key_format_prefix_len(const char *format);
/* Returns true if the key format puts all keys into one slot, whatever their names. */
bool rlk_key_format_has_hash_tag(const char *format);
/* Returns an error message if the node of @url cannot be used with this key format, or NULL. */
const char *rlk_hash_tag_check(const struct rlk_url *url, const char *format);
/* Chooses the tag for @voter of @url. */
void rlk_hash_tag_init(struct rlk_hash_tag *tag, const struct rlk_url *url, unsigned voter,
		       const char *format, const char *incarnation_key);
/* Returns a copy of @name with the tag in each key, or NULL if out of memory. The copy is valid
 * until the next call. */
const struct rlk_name *rlk_hash_tag_apply(const struct rlk_hash_tag *tag,
					  const struct rlk_name *name,
					  struct rlk_tagged_name *buffer,
					  const struct redlock_allocator *allocator);
/* Returns the slot of @key, which must have a hash tag. */
unsigned rlk_hash_slot(const char *key);

#endif
