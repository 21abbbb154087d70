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

/* Where bytes are put, one behind the other; while @at is NULL, they are only counted. */
struct box {
	char *at;
	size_t used;
};

static void keep(struct box *box, const void **bytes, size_t len)
{
	if (*bytes != NULL && box->at != NULL) {
		*bytes = memcpy(box->at + box->used, *bytes, len);
	}
	box->used += *bytes != NULL ? len : 0;
}

static void keep_text(struct box *box, const char **text)
{
	const void *bytes = *text;

	keep(box, &bytes, strlen(*text) + 1);
	*text = bytes;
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
	keep(box, &node->owner, node->owner_len);
}

_Static_assert(sizeof(struct redlock_inspection) -
			       offsetof(struct redlock_inspection, error_codes) <=
		       sizeof(uint64_t),
	       "an inspection has a new member: if it is a pointer, copy what it points to");

static struct redlock_inspection *copy_of(const struct redlock_inspection *lent)
{
	struct redlock_inspection *copy;
	struct redlock_node_status node, *nodes;
	struct redlock_holder *holder;
	struct redlock_list *lists;
	enum redlock_node_error *codes;
	bool *can_vote;
	struct box box = {0};
	const char *mismatch = lent->mismatch;
	size_t i;

	keep_text(&box, &mismatch);
	for (i = 0; i < lent->node_count; i++) {
		node = lent->nodes[i];
		keep_node(&box, &node);
	}
	copy = malloc(sizeof *copy + sizeof *holder +
		      lent->node_count * (sizeof *nodes + sizeof *codes + sizeof *can_vote) +
		      lent->list_count * sizeof *lists + box.used);
	if (copy == NULL) {
		return NULL;
	}
	nodes = (struct redlock_node_status *)(copy + 1);
	holder = (struct redlock_holder *)(nodes + lent->node_count);
	lists = (struct redlock_list *)(holder + 1);
	codes = (enum redlock_node_error *)(lists + lent->list_count);
	can_vote = (bool *)(codes + lent->node_count);
	box = (struct box){.at = (char *)(can_vote + lent->node_count)};
	for (i = 0; i < lent->node_count; i++) {
		nodes[i] = lent->nodes[i];
		codes[i] = lent->error_codes[i];
		can_vote[i] = lent->can_vote[i];
		keep_node(&box, &nodes[i]);
	}
	memcpy(lists, lent->lists, lent->list_count * sizeof *lists);
	keep_text(&box, &mismatch);
	*copy = *lent;
	copy->mismatch = mismatch;
	copy->holder = lent->holder != NULL ? memcpy(holder, lent->holder, sizeof *holder) : NULL;
	copy->nodes = nodes;
	copy->lists = lists;
	copy->can_vote = can_vote;
	copy->error_codes = codes;
	return copy;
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
