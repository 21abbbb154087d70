/* inspect.c - redlock_blocking_inspect(): wait for an inspection, and return a copy of it.
 *
 * redlock_inspect() lends its result to a callback on the client's thread. This file copies the
 * result, with all that it points to, into one block of memory. */
#include <stdlib.h>
#include <string.h>

#include "../core/list.h"
#include "call.h"

struct question {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_inspection *copy;
};

/* A block that is filled sequentially. While @at is NULL, the bytes are only counted. */
struct box {
	char *at;
	size_t used;
};

/* Returns the copy, or NULL while the bytes are only counted. */
static void *keep(struct box *box, const void *bytes, size_t len)
{
	const size_t unit = _Alignof(max_align_t);
	size_t offset = box->used;

	if (bytes == NULL) {
		return NULL;
	}
	box->used += (len + unit - 1) / unit * unit;
	return box->at != NULL ? memcpy(box->at + offset, bytes, len) : NULL;
}

static void keep_text(struct box *box, const char **text)
{
	*text = keep(box, *text, strlen(*text) + 1);
}

static void keep_node(struct box *box, struct redlock_node_status *node)
{
	keep_text(box, &node->address);
	keep_text(box, &node->product);
	keep_text(box, &node->version);
	keep_text(box, &node->role);
	keep_text(box, &node->error);
	keep_text(box, &node->mode);
	keep_text(box, &node->eviction);
	keep_text(box, &node->lacks);
	node->owner = keep(box, node->owner, node->owner_len);
}

static const struct redlock_group_status *keep_group(struct box *box,
						     struct redlock_group_status group)
{
	struct redlock_witness_status *copies =
		keep(box, group.witnesses, group.witness_count * sizeof *copies);
	size_t i;

	for (i = 0; i < group.witness_count; i++) {
		struct redlock_witness_status witness = group.witnesses[i];

		keep_text(box, &witness.address);
		keep_text(box, &witness.master);
		keep_text(box, &witness.error);
		if (copies != NULL) {
			copies[i] = witness;
		}
	}
	group.witnesses = copies;
	keep_text(box, &group.kind);
	keep_text(box, &group.master);
	return keep(box, &group, sizeof group);
}

_Static_assert(sizeof(struct redlock_inspection) - offsetof(struct redlock_inspection, groups) <=
		       sizeof(uint64_t),
	       "an inspection has a new member: if it is a pointer, copy what it points to");

/* The inspection itself comes first in the arena, so that free() releases everything. */
static struct redlock_inspection *keep_inspection(struct box *box, struct redlock_inspection all)
{
	struct redlock_inspection *copy = keep(box, &all, sizeof all);
	const struct redlock_group_status *groups[REDLOCK_NODES_MAX] = {0};
	struct redlock_node_status nodes[REDLOCK_NODES_MAX] = {0};
	size_t i;

	for (i = 0; i < all.node_count; i++) {
		nodes[i] = all.nodes[i];
		keep_node(box, &nodes[i]);
		groups[i] = all.groups[i] != NULL ? keep_group(box, *all.groups[i]) : NULL;
	}
	all.nodes = keep(box, nodes, all.node_count * sizeof *nodes);
	all.groups = keep(box, groups, sizeof groups);
	all.can_vote = keep(box, all.can_vote, all.node_count * sizeof *all.can_vote);
	all.error_codes = keep(box, all.error_codes, all.node_count * sizeof *all.error_codes);
	all.lists = keep(box, all.lists, all.list_count * sizeof *all.lists);
	all.holder = keep(box, all.holder, sizeof *all.holder);
	keep_text(box, &all.mismatch);
	return copy != NULL ? memcpy(copy, &all, sizeof all) : NULL;
}

static struct redlock_inspection *copy_of(const struct redlock_inspection *lent)
{
	struct box box = {0};

	keep_inspection(&box, *lent);
	box = (struct box){.at = malloc(box.used)};
	return keep_inspection(&box, *lent);
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct question *question = data;

	(void)client;
	if (status == 0) {
		question->copy = copy_of(inspection);
		status = question->copy == NULL ? REDLOCK_ENOMEM : 0;
	}
	rlk_call_done(&question->call, status);
}

static void run_inspect(struct rlk_call *call)
{
	struct question *question = RLK_CONTAINER_OF(call, struct question, call);
	int status = redlock_inspect(rlk_blocking_client(call->client), question->resource,
				     question->resource_len, on_inspected, question);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_inspect(struct redlock_blocking *client, const void *resource,
			     size_t resource_len, struct redlock_inspection **inspection)
{
	struct question question = {.resource = resource, .resource_len = resource_len};
	int status;

	if (client == NULL || inspection == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &question.call, run_inspect);
	if (status == 0) {
		*inspection = question.copy;
	}
	return status;
}
