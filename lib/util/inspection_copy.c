/* inspection_copy.c - copies an inspection, with all that it points to, into one block. */
#include "inspection_copy.h"

#include <stdlib.h>
#include <string.h>

#define ESCAPED_MAX 512

/* A block that is filled sequentially. While @at is NULL, the bytes are only counted. */
struct arena {
	char *at;
	size_t used;
	rlk_escape_fn *escape;
};

/* Returns the copy, or NULL while the bytes are only counted. */
static void *copy_bytes(struct arena *arena, const void *bytes, size_t len)
{
	const size_t unit = _Alignof(max_align_t);
	size_t offset = arena->used;

	if (bytes == NULL) {
		return NULL;
	}
	arena->used += (len + unit - 1) / unit * unit;
	return arena->at != NULL ? memcpy(arena->at + offset, bytes, len) : NULL;
}

static void copy_text(struct arena *arena, const char **text)
{
	char escaped[ESCAPED_MAX];

	if (arena->escape != NULL) {
		arena->escape(escaped, sizeof escaped, *text);
	}
	const char *from = arena->escape != NULL ? escaped : *text;
	*text = copy_bytes(arena, from, strlen(from) + 1);
}

static void copy_node(struct arena *arena, struct redlock_node_status *node)
{
	copy_text(arena, &node->address);
	copy_text(arena, &node->product);
	copy_text(arena, &node->version);
	copy_text(arena, &node->role);
	copy_text(arena, &node->error);
	copy_text(arena, &node->mode);
	copy_text(arena, &node->eviction);
	copy_text(arena, &node->lacks);
	node->owner = copy_bytes(arena, node->owner, node->owner_len);
}

_Static_assert(sizeof(struct redlock_group_status) -
			       offsetof(struct redlock_group_status, down_ids) <=
		       sizeof(uint64_t),
	       "a group's status has a new member: if it is a pointer, copy what it points to");

static const struct redlock_group_status *copy_group(struct arena *arena,
						     struct redlock_group_status group)
{
	struct redlock_witness_status *copies =
		copy_bytes(arena, group.witnesses, group.witness_count * sizeof *copies);
	size_t i;

	for (i = 0; i < group.witness_count; i++) {
		struct redlock_witness_status witness = group.witnesses[i];

		copy_text(arena, &witness.address);
		copy_text(arena, &witness.master);
		copy_text(arena, &witness.error);
		if (copies != NULL) {
			copies[i] = witness;
		}
	}
	group.witnesses = copies;
	copy_text(arena, &group.kind);
	copy_text(arena, &group.master);
	copy_text(arena, &group.down_ids);
	return copy_bytes(arena, &group, sizeof group);
}

_Static_assert(sizeof(struct redlock_inspection) - offsetof(struct redlock_inspection, groups) <=
		       sizeof(uint64_t),
	       "an inspection has a new member: if it is a pointer, copy what it points to");

/* The inspection itself comes first in the arena, so that free() releases everything. */
static struct redlock_inspection *copy_inspection(struct arena *arena,
						  struct redlock_inspection all)
{
	struct redlock_inspection *copy = copy_bytes(arena, &all, sizeof all);
	const struct redlock_group_status *groups[REDLOCK_NODES_MAX] = {0};
	struct redlock_node_status nodes[REDLOCK_NODES_MAX] = {0};
	size_t i;

	for (i = 0; i < all.node_count; i++) {
		nodes[i] = all.nodes[i];
		copy_node(arena, &nodes[i]);
		groups[i] = all.groups[i] != NULL ? copy_group(arena, *all.groups[i]) : NULL;
	}
	all.nodes = copy_bytes(arena, nodes, all.node_count * sizeof *nodes);
	all.groups = copy_bytes(arena, groups, sizeof groups);
	all.can_vote = copy_bytes(arena, all.can_vote, all.node_count * sizeof *all.can_vote);
	all.error_codes =
		copy_bytes(arena, all.error_codes, all.node_count * sizeof *all.error_codes);
	all.lists = copy_bytes(arena, all.lists, all.list_count * sizeof *all.lists);
	all.holder = copy_bytes(arena, all.holder, sizeof *all.holder);
	all.mismatch = copy_bytes(arena, all.mismatch, strlen(all.mismatch) + 1);
	return copy != NULL ? memcpy(copy, &all, sizeof all) : NULL;
}

struct redlock_inspection *rlk_inspection_copy(const struct redlock_inspection *lent,
					       rlk_escape_fn *escape)
{
	struct arena arena = {.escape = escape};

	copy_inspection(&arena, *lent);
	arena = (struct arena){.at = malloc(arena.used), .escape = escape};
	return copy_inspection(&arena, *lent);
}
