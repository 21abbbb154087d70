/* inspect.c - redlock_blocking_inspect(): wait for an inspection, and return a copy of it.
 *
 * redlock_inspect() lends its result to a callback on the client's thread. This file copies the
 * result, with all that it points to, into one block of memory. */
#include <stdlib.h>
#include <string.h>

#include "../core/base/list.h"
#include "call.h"

struct request {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_inspection *copy;
};

/* A block that is filled sequentially. While @at is NULL, the bytes are only counted. */
struct arena {
	char *at;
	size_t used;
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
	*text = copy_bytes(arena, *text, strlen(*text) + 1);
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
	copy_text(arena, &all.mismatch);
	return copy != NULL ? memcpy(copy, &all, sizeof all) : NULL;
}

static struct redlock_inspection *copy_of(const struct redlock_inspection *lent)
{
	struct arena arena = {0};

	copy_inspection(&arena, *lent);
	arena = (struct arena){.at = malloc(arena.used)};
	return copy_inspection(&arena, *lent);
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct request *request = data;

	(void)client;
	if (status == 0) {
		request->copy = copy_of(inspection);
		status = request->copy == NULL ? REDLOCK_ENOMEM : 0;
	}
	rlk_call_done(&request->call, status);
}

static void run_inspect(struct rlk_call *call)
{
	struct request *request = RLK_CONTAINER_OF(call, struct request, call);
	int status = redlock_inspect(rlk_blocking_client(call->client), request->resource,
				     request->resource_len, on_inspected, request);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_inspect(struct redlock_blocking *client, const void *resource,
			     size_t resource_len, struct redlock_inspection **inspection)
{
	struct request request = {.resource = resource, .resource_len = resource_len};
	int status;

	if (client == NULL || inspection == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &request.call, run_inspect);
	if (status == 0) {
		*inspection = request.copy;
	}
	return status;
}
