/* inspection.c - what an inspection of the nodes found, kept after its callback. */
#include "inspection.h"

#include "../../lib/messages/unreachable.h"
#include "../../lib/util/inspection_copy.h"
#include "../args/args.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A witness fails after the connect timeout of 2 s, but may have been discovered late. */
#define WITNESSES_WAIT_MS 3000
#define WITNESSES_PAUSE_MS 20

bool is_revoked_token(const char *owner, size_t length)
{
	size_t ending = strlen(REDLOCK_REVOKED_ENDING);
	return length == 32 && memcmp(owner + length - ending, REDLOCK_REVOKED_ENDING, ending) == 0;
}

static bool is_owner(const char *owner, size_t length, const char *word)
{
	return length == strlen(word) && memcmp(owner, word, length) == 0;
}

bool is_readers_token(const char *owner, size_t length)
{
	return is_owner(owner, length, REDLOCK_OWNER_READERS);
}

/* ---- Asking the nodes ------------------------------------------------------------------------ */

/* Returns the name of an owner that is not a secret token, or NULL. */
static const char *name_owner(const char *owner, size_t length)
{
	if (is_owner(owner, length, REDLOCK_OWNER_OTHER_TYPE)) {
		return "another library";
	}
	if (is_owner(owner, length, REDLOCK_OWNER_QUEUE)) {
		return "another lock's queue";
	}
	if (is_revoked_token(owner, length)) {
		return OWNER_REVOKED;
	}
	return is_readers_token(owner, length) ? "readers" : NULL;
}

/* The first eight characters; less of a short one, so that it is never shown whole. */
static void abbreviate(struct inspection_node *node, const char *owner, size_t length)
{
	const char *name = name_owner(owner, length);
	char start[40];
	out_escape(start, sizeof start, owner, length / 2 < 8 ? length / 2 : 8);
	snprintf(node->owner_shown, sizeof node->owner_shown, name != NULL ? "%s" : "%s\u2026",
		 name != NULL ? name : start);
}

static bool has_other_data(const struct redlock_inspection *from, size_t index)
{
	return from->nodes[index].state == REDLOCK_NODE_UP &&
	       from->error_codes[index] == REDLOCK_NODE_ERROR_WRONGTYPE;
}

static struct redlock_inspection *copy_without_tokens(struct redlock_inspection all)
{
	struct redlock_node_status nodes[REDLOCK_NODES_MAX];
	for (size_t i = 0; i < all.node_count; i++) {
		nodes[i] = all.nodes[i];
		nodes[i].owner = NULL;
		nodes[i].held = nodes[i].answered && nodes[i].held;
		if (has_other_data(&all, i)) {
			nodes[i].error = "other data under this key";
		}
	}
	all.nodes = nodes;
	all.holder = NULL;
	return rlk_inspection_copy(&all, out_escape_string);
}

static uint64_t early_ms_of(struct redlock_client *client, size_t index,
			    const struct inspection_node *node)
{
	struct redlock_node_stats stats;
	bool is_asked = node->status->state == REDLOCK_NODE_UP && node->status->guard_ms == 0;
	return is_asked && redlock_client_node_stats(client, index, &stats) == 0
		       ? stats.guard_now_ms
		       : 0;
}

static void add_to_sets(struct inspection *inspection, size_t index)
{
	const struct inspection_node *node = &inspection->nodes[index];
	bool refused = node->status->state == REDLOCK_NODE_UP && !node->status->answered &&
		       node->status->error[0] != '\0';
	inspection->voters |= (uint32_t)node->can_vote << index;
	inspection->answered |= (uint32_t)node->status->answered << index;
	inspection->empty |= (uint32_t)(node->status->answered && !node->status->held) << index;
	inspection->guarded |= (uint32_t)(node->status->answered && node->status->guard_ms > 0)
			       << index;
	inspection->other_data |= (uint32_t)has_other_data(inspection->copy, index) << index;
	inspection->refused |= (uint32_t)refused << index;
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *from, void *data)
{
	struct inspection *inspection = data;
	struct redlock_inspection *copy = status == 0 ? copy_without_tokens(*from) : NULL;
	inspection->done = true;
	if (copy == NULL) {
		inspection->status = status != 0 ? status : REDLOCK_ENOMEM;
		return;
	}
	inspection->copy = copy;
	inspection->node_count = from->node_count;
	inspection->quorum = from->quorum;
	inspection->holder_nodes = from->holder_nodes;
	if (from->holder != NULL) {
		inspection->verdict = from->holder->held ? VERDICT_HELD : VERDICT_NOT_HELD;
		inspection->remaining_ms = from->holder->remaining_ms;
	}
	inspection->mismatch = copy->mismatch;
	inspection->majority = majority_of(from->lists, from->list_count);
	for (size_t i = 0; i < from->node_count; i++) {
		struct inspection_node *node = &inspection->nodes[i];
		node->status = &copy->nodes[i];
		node->group = copy->groups[i];
		node->error_code = rlk_advice_code(from->error_codes[i], from->nodes[i].announced);
		node->can_vote = from->can_vote[i];
		node->early_ms = early_ms_of(client, i, node);
		if (node->early_ms > inspection->early_ms) {
			inspection->early_ms = node->early_ms;
		}
		add_to_sets(inspection, i);
		if (node->status->held) {
			abbreviate(node, from->nodes[i].owner, from->nodes[i].owner_len);
		}
	}
}

void inspection_clear(struct inspection *inspection)
{
	free(inspection->copy);
	*inspection = (struct inspection){.remaining_ms = -1, .mismatch = ""};
}

void inspection_take(struct inspection *inspection, struct session *session, const char *name)
{
	inspection_clear(inspection);
	inspection->exposed = credentials_exposed(session->args);
	inspection->status = redlock_inspect(session->client, name, name != NULL ? strlen(name) : 0,
					     on_inspected, inspection);
	if (inspection->status == 0) {
		session_run(session, &inspection->done);
	}
	if (session->args->client.mismatch == REDLOCK_MISMATCH_IGNORE) {
		inspection->mismatch = ""; /* The client has looked anyway. */
	}
}

size_t count_witnesses(const struct redlock_group_status *group, enum redlock_node_error code)
{
	size_t count = 0;
	for (size_t i = 0; group != NULL && i < group->witness_count; i++) {
		count += group->witnesses[i].error_code == code;
	}
	return count;
}

static bool awaits_a_group(const struct inspection *inspection)
{
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		if (count_witnesses(node->group, REDLOCK_NODE_ERROR_CONNECTING) > 0 ||
		    (node->group != NULL && node->status->state == REDLOCK_NODE_CONNECTING)) {
			return true;
		}
	}
	return false;
}

void inspection_take_with_witnesses(struct inspection *inspection, struct session *session,
				    const char *name)
{
	uint64_t until_ms = uv_now(&session->loop) + WITNESSES_WAIT_MS;
	inspection_take(inspection, session, name);
	while (awaits_a_group(inspection) && uv_now(&session->loop) < until_ms) {
		session_run_for(session, NULL, WITNESSES_PAUSE_MS);
		inspection_take(inspection, session, name);
	}
}

struct slots {
	unsigned pending;
	bool done;
	bool has_free;
};

static void on_slot(struct redlock_client *client, int status, const struct redlock_holder *holder,
		    void *data)
{
	struct slots *slots = data;
	(void)client;
	slots->has_free = slots->has_free || (status == 0 && !holder->held);
	slots->done = --slots->pending == 0;
}

bool inspection_has_free_permit(struct session *session, const char *name, unsigned permits)
{
	struct slots slots = {0};
	for (unsigned i = 0; i < permits; i++) {
		char *slot;
		int length = asprintf(&slot, "%s#%u", name, i);
		if (length >= 0) {
			slots.pending += redlock_peek(session->client, slot, (size_t)length,
						      on_slot, &slots) == 0;
			free(slot);
		}
	}
	slots.done = slots.pending == 0;
	session_run(session, &slots.done);
	return slots.has_free;
}

/* ---- What the answers mean ------------------------------------------------------------------- */

const struct inspection_node *inspection_twin(const struct inspection *inspection,
					      const struct inspection_node *node)
{
	size_t number = (size_t)(node - inspection->nodes) + 1;
	for (size_t i = 0; i < inspection->node_count && inspection->majority.list_count > 1; i++) {
		const struct inspection_node *other = &inspection->nodes[i];
		if ((node->status->same_as == i + 1 || other->status->same_as == number) &&
		    (node->group == NULL) != (other->group == NULL)) {
			return other;
		}
	}
	return NULL;
}

bool inspection_is_connected(const struct inspection_node *node)
{
	return node->status->state != REDLOCK_NODE_DOWN &&
	       node->status->state != REDLOCK_NODE_CONNECTING;
}

bool inspection_has_quorum(const struct inspection *inspection)
{
	return majority_reached(&inspection->majority, inspection->voters);
}

int32_t inspection_in_line(const struct inspection *inspection)
{
	uint32_t known = 0;
	int32_t most = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		if (node->status->answered && node->status->in_line >= 0) {
			most = node->status->in_line > most ? node->status->in_line : most;
			known |= UINT32_C(1) << i;
		}
	}
	return majority_reached(&inspection->majority, known) && inspection->early_ms == 0 ? most
											   : -1;
}

/* ---- In words -------------------------------------------------------------------------------- */

const char *inspection_state(const struct inspection_node *node)
{
	switch (node->status->state) {
	case REDLOCK_NODE_DOWN:
		return "down";
	case REDLOCK_NODE_CONNECTING:
		return "connecting";
	case REDLOCK_NODE_UP:
		return node->status->guard_ms > 0 ? "guarded" : "up";
	case REDLOCK_NODE_SUSPECT:
		return "suspect";
	case REDLOCK_NODE_BARRED:
		return "barred";
	}
	return "unknown";
}

const char *inspection_state_text(const struct inspection_node *node)
{
	switch (node->status->state) {
	case REDLOCK_NODE_UP:
		return node->status->guard_ms > 0 ? "no vote yet" : "up";
	case REDLOCK_NODE_SUSPECT:
		return "no answer";
	case REDLOCK_NODE_BARRED:
		return "cannot vote";
	case REDLOCK_NODE_DOWN:
		return rlk_is_unreachable(node->error_code) ? "down" : "cannot vote";
	default:
		return inspection_state(node);
	}
}

const char *inspection_server(const struct inspection_node *node, char *text, size_t size)
{
	if (node->status->product[0] == '\0' && node->status->version[0] == '\0') {
		return "-";
	}
	snprintf(text, size, "%s %s", node->status->product, node->status->version);
	return text;
}
