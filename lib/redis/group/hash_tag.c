/* hash_tag.c - keeps all keys of a node in one slot of a Redis Cluster.
 *
 * The restart guard protects only keys that move together with the incarnation key, and a script
 * may use only one slot. Unless the key format has a tag of its own, the library inserts one. It
 * follows the format's prefix, so that an ACL pattern such as ~app:* still matches. */
#include "hash_tag.h"

#include <stdio.h>
#include <string.h>

#include "../../core/kinds/parts.h"

#define SLOTS 16384
/* Spare capacity for typical names, so that a client that is out of memory can still release. */
#define RESERVE_BYTES 1024

/* The tags hash to different thirds of the slots, so each of three equal shards gets one. */
static const char *const tags[] = {"{redlock}", "{redlock2}", "{redlock3}"};

size_t rlk_key_format_prefix_len(const char *format)
{
	size_t len = 0;

	for (; format[0] != '%' || format[1] != 's'; len++) {
		format += format[0] == '%' ? 2 : 1;
	}
	return len;
}

/* Only the first pair of braces in a key counts, so it must come before the name. */
bool rlk_key_format_has_hash_tag(const char *format)
{
	const char *at = format, *open = NULL;

	for (; *at != '\0' && strncmp(at, "%s", 2) != 0; at += *at == '%' ? 2 : 1) {
		if (*at == '}' && open != NULL) {
			return at > open + 1;
		}
		open = open == NULL && *at == '{' ? at : open;
	}
	return false;
}

const char *rlk_hash_tag_check(const struct rlk_url *url, const char *format)
{
	if (url->group != RLK_URL_CLUSTER || strchr(format, '{') == NULL) {
		return NULL;
	}
	if (url->voters > 1) {
		return "with voters=3, each voter gets its own hash tag: remove the hash tag from "
		       "the key format";
	}
	return rlk_key_format_has_hash_tag(format)
		       ? NULL
		       : "all locks must be in one slot of the Cluster: remove the braces from the "
			 "key format, or put a fixed hash tag before the name, as in '{locks}%s'";
}

void rlk_hash_tag_init(struct rlk_hash_tag *tag, const struct rlk_url *url, unsigned voter,
		       const char *format, const char *incarnation_key)
{
	bool is_needed = url->group == RLK_URL_CLUSTER && !rlk_key_format_has_hash_tag(format);

	tag->text = is_needed ? tags[voter] : NULL;
	tag->at = rlk_key_format_prefix_len(format);
	snprintf(tag->incarnation_key, sizeof tag->incarnation_key, "%.*s%s%s", (int)tag->at,
		 incarnation_key, is_needed ? tag->text : "", incarnation_key + tag->at);
}

static bool reserve(struct rlk_tagged_name *buffer, size_t size,
		    const struct redlock_allocator *allocator)
{
	struct rlk_name *name;

	if (size <= buffer->size) {
		return true;
	}
	name = allocator->calloc(1, size + RESERVE_BYTES, allocator->data);
	if (name == NULL) {
		return false;
	}
	if (buffer->name != NULL) {
		allocator->free(buffer->name, allocator->data);
	}
	*buffer = (struct rlk_tagged_name){name, size + RESERVE_BYTES};
	return true;
}

const struct rlk_name *rlk_hash_tag_apply(const struct rlk_hash_tag *tag,
					  const struct rlk_name *name,
					  struct rlk_tagged_name *buffer,
					  const struct redlock_allocator *allocator)
{
	size_t tag_len = strlen(tag->text);
	size_t len = name->len + tag_len * (rlk_is_several(name) ? name->several : 1);
	struct rlk_part part = {0};
	char *at;

	if (!reserve(buffer, sizeof *name + len + 1, allocator)) {
		return NULL;
	}
	/* Notifications find their lock by the hash of the original name. */
	buffer->name->hash = name->hash;
	buffer->name->several = name->several;
	buffer->name->len = len;
	for (at = buffer->name->bytes; rlk_part_next(name, &part); at += part.len + tag_len) {
		at = rlk_is_several(name) ? rlk_part_begin(at, part.len + tag_len) : at;
		memcpy(at, part.bytes, tag->at);
		memcpy(at + tag->at, tag->text, tag_len);
		memcpy(at + tag->at + tag_len, part.bytes + tag->at, part.len - tag->at);
	}
	*at = '\0';
	return buffer->name;
}

/* CRC-16/XMODEM of the text between the braces, as the Redis Cluster specification defines it. */
unsigned rlk_hash_slot(const char *key)
{
	const char *at;
	unsigned crc = 0, bit;

	for (at = strchr(key, '{') + 1; *at != '}'; at++) {
		for (bit = 8; bit-- > 0;) {
			bool differs = ((crc >> 15 ^ (unsigned)(unsigned char)*at >> bit) & 1) != 0;

			crc = (crc << 1 & 0xffff) ^ (differs ? 0x1021 : 0);
		}
	}
	return crc % SLOTS;
}
