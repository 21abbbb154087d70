/* inspection.c - what an inspection of the nodes found, kept after its callback. */
#include "inspection.h"

#include "../../lib/messages/unreachable.h"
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

bool is_readers_token(const char *owner, size_t length)
{
	return length == strlen(REDLOCK_OWNER_READERS) &&
	       memcmp(owner, REDLOCK_OWNER_READERS, length) == 0;
}

/* ---- Asking the nodes ------------------------------------------------------------------------ */

/* The first eight characters; less of a short one, so that it is never shown whole. */
static void abbreviate(struct inspection_node *node, const struct redlock_node_status *from)
{
	size_t shown = from->owner_len / 2 < 8 ? from->owner_len / 2 : 8;
	char start[40];
	if (is_readers_token(from->owner, from->owner_len)) {
		snprintf(node->owner_shown, sizeof node->owner_shown, "readers");
		return;
	}
	if (from->owner_len == strlen(REDLOCK_OWNER_OTHER_TYPE) &&
	    memcmp(from->owner, REDLOCK_OWNER_OTHER_TYPE, from->owner_len) == 0) {
		snprintf(node->owner_shown, sizeof node->owner_shown, "another library");
		return;
	}
	if (from->owner_len == strlen(REDLOCK_OWNER_QUEUE) &&
	    memcmp(from->owner, REDLOCK_OWNER_QUEUE, from->owner_len) == 0) {
		snprintf(node->owner_shown, sizeof node->owner_shown, "another lock's queue");
		return;
	}
	if (is_revoked_token(from->owner, from->owner_len)) {
		snprintf(node->owner_shown, sizeof node->owner_shown, OWNER_REVOKED);
		return;
	}
	out_escape(start, sizeof start, from->owner, shown);
	snprintf(node->owner_shown, sizeof node->owner_shown, "%s\u2026", start);
}

static void copy_node(struct inspection_node *node, const struct redlock_node_status *from,
		      enum redlock_node_error code)
{
	*node = (struct inspection_node){
		.error_code = rlk_code_for_people(code, from->error),
		.state = from->state,
		.rtt_us = from->rtt_us,
		.guard_ms = from->guard_ms,
		.durable = from->durable,
		.answered = from->answered,
		.held = from->answered && from->held,
		.remaining_ms = from->remaining_ms,
		.in_line = from->in_line,
		.clock_ahead_ms = from->clock_ahead_ms,
		.same_as = from->same_as,
		.unseen = from->unseen,
	};
	out_escape_string(node->address, sizeof node->address, from->address);
	out_escape_string(node->product, sizeof node->product, from->product);
	out_escape_string(node->version, sizeof node->version, from->version);
	out_escape_string(node->role, sizeof node->role, from->role);
	out_escape_string(node->error, sizeof node->error, from->error);
	out_escape_string(node->mode, sizeof node->mode, from->mode);
	out_escape_string(node->eviction, sizeof node->eviction, from->eviction);
	out_escape_string(node->lacks, sizeof node->lacks, from->lacks);
	if (from->state == REDLOCK_NODE_UP && code == REDLOCK_NODE_ERROR_WRONGTYPE) {
		node->other_data = true;
		snprintf(node->error, sizeof node->error, "other data under this key");
	}
}

static void copy_group(struct inspection_group *group, const struct redlock_group_status *from)
{
	*group = (struct inspection_group){
		.kind = strcmp(from->kind, "sentinel") == 0 ? GROUP_SENTINEL : GROUP_CLUSTER,
		.has_replica = from->has_replica,
		.first_voter = from->first_voter,
		.total = from->total,
		.quorum = from->quorum,
		.agree = from->agree,
		.missing = from->missing,
		.down = from->down,
	};
	out_escape_string(group->down_ids, sizeof group->down_ids, from->down_ids);
	out_escape_string(group->master, sizeof group->master, from->master);
	for (size_t i = 0; i < from->witness_count; i++) {
		enum redlock_node_error code = from->witnesses[i].error_code;
		group->answering += code == REDLOCK_NODE_ERROR_NONE;
		group->connecting += code == REDLOCK_NODE_ERROR_CONNECTING;
		if (code == REDLOCK_NODE_ERROR_OTHER_GROUP && group->stranger[0] == '\0') {
			out_escape_string(group->stranger, sizeof group->stranger,
					  from->witnesses[i].address);
		}
	}
}

/* Returns false without memory. */
static bool copy_witnesses(struct witnesses *witnesses, const struct redlock_group_status *group)
{
	witnesses->at = calloc(group->witness_count, sizeof *witnesses->at);
	while (witnesses->at != NULL && witnesses->count < group->witness_count) {
		const struct redlock_witness_status *from = &group->witnesses[witnesses->count];
		struct inspection_witness *witness = &witnesses->at[witnesses->count++];
		out_escape_string(witness->address, sizeof witness->address, from->address);
		out_escape_string(witness->master, sizeof witness->master, from->master);
		out_escape_string(witness->error, sizeof witness->error, from->error);
		witness->epoch = from->epoch;
		witness->error_code = from->error_code;
	}
	return witnesses->count == group->witness_count;
}

void witnesses_free(struct witnesses witnesses[REDLOCK_NODES_MAX])
{
	for (size_t i = 0; i < REDLOCK_NODES_MAX; i++) {
		free(witnesses[i].at);
		witnesses[i] = (struct witnesses){0};
	}
}

/* Where the answer goes. */
struct target {
	struct inspection *inspection;
	struct witnesses *witnesses; /* May be NULL. */
};

static void copy_groups(const struct target *to, const struct redlock_inspection *from)
{
	for (size_t i = 0; i < from->node_count; i++) {
		if (from->groups[i] == NULL) {
			continue;
		}
		copy_group(&to->inspection->nodes[i].group, from->groups[i]);
		if (to->witnesses != NULL && !copy_witnesses(&to->witnesses[i], from->groups[i])) {
			to->inspection->status = REDLOCK_ENOMEM;
		}
	}
}

static uint64_t early_ms_of(struct redlock_client *client, size_t index,
			    const struct inspection_node *node)
{
	struct redlock_node_stats stats;
	bool is_asked = node->state == REDLOCK_NODE_UP && node->guard_ms == 0;
	return is_asked && redlock_client_node_stats(client, index, &stats) == 0
		       ? stats.guard_now_ms
		       : 0;
}

static void add_to_sets(struct inspection *inspection, size_t index)
{
	const struct inspection_node *node = &inspection->nodes[index];
	bool refused = node->state == REDLOCK_NODE_UP && !node->answered && node->error[0] != '\0';
	inspection->voters |= (uint32_t)node->can_vote << index;
	inspection->answered |= (uint32_t)node->answered << index;
	inspection->empty |= (uint32_t)(node->answered && !node->held) << index;
	inspection->guarded |= (uint32_t)(node->answered && node->guard_ms > 0) << index;
	inspection->other_data |= (uint32_t)node->other_data << index;
	inspection->refused |= (uint32_t)refused << index;
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *from, void *data)
{
	const struct target *target = data;
	struct inspection *inspection = target->inspection;
	inspection->done = true;
	inspection->status = status;
	if (status != 0 || from == NULL) {
		return;
	}
	inspection->node_count = from->node_count;
	inspection->quorum = from->quorum;
	inspection->holder_nodes = from->holder_nodes;
	if (from->holder != NULL) {
		inspection->verdict = from->holder->held ? VERDICT_HELD : VERDICT_NOT_HELD;
		inspection->remaining_ms = from->holder->remaining_ms;
	}
	snprintf(inspection->mismatch, sizeof inspection->mismatch, "%s", from->mismatch);
	inspection->majority = majority_of(from->lists, from->list_count);
	for (size_t i = 0; i < from->node_count && i < REDLOCK_NODES_MAX; i++) {
		struct inspection_node *node = &inspection->nodes[i];
		copy_node(node, &from->nodes[i], from->error_codes[i]);
		node->can_vote = from->can_vote[i];
		node->early_ms = early_ms_of(client, i, node);
		add_to_sets(inspection, i);
		if (node->held) {
			abbreviate(node, &from->nodes[i]);
		}
	}
	copy_groups(target, from);
}

static void take(struct target target, struct session *session, const char *name)
{
	struct inspection *inspection = target.inspection;
	*inspection = (struct inspection){.exposed = credentials_exposed(session->args),
					  .remaining_ms = -1};
	int status = redlock_inspect(session->client, name, name != NULL ? strlen(name) : 0,
				     on_inspected, &target);
	if (status != 0) {
		inspection->status = status;
		return;
	}
	session_run(session, &inspection->done);
	if (session->args->client.mismatch == REDLOCK_MISMATCH_IGNORE) {
		inspection->mismatch[0] = '\0'; /* The client has looked anyway. */
	}
}

void inspection_take(struct inspection *inspection, struct session *session, const char *name)
{
	take((struct target){inspection, NULL}, session, name);
}

static bool awaits_a_group(const struct inspection *inspection)
{
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		if (node->group.connecting > 0 ||
		    (node->group.kind != GROUP_NONE && node->state == REDLOCK_NODE_CONNECTING)) {
			return true;
		}
	}
	return false;
}

void inspection_take_with_witnesses(struct inspection *inspection, struct session *session,
				    const char *name, struct witnesses witnesses[REDLOCK_NODES_MAX])
{
	uint64_t until_ms = uv_now(&session->loop) + WITNESSES_WAIT_MS;
	for (;;) {
		witnesses_free(witnesses);
		take((struct target){inspection, witnesses}, session, name);
		if (!awaits_a_group(inspection) || uv_now(&session->loop) >= until_ms) {
			return;
		}
		session_pause(session, WITNESSES_PAUSE_MS);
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
		if ((node->same_as == i + 1 || other->same_as == number) &&
		    (node->group.kind == GROUP_NONE) != (other->group.kind == GROUP_NONE)) {
			return other;
		}
	}
	return NULL;
}

bool inspection_is_connected(const struct inspection_node *node)
{
	return node->state != REDLOCK_NODE_DOWN && node->state != REDLOCK_NODE_CONNECTING;
}

bool inspection_has_quorum(const struct inspection *inspection)
{
	return majority_reached(&inspection->majority, inspection->voters);
}

uint64_t inspection_early_ms(const struct inspection *inspection)
{
	uint64_t most = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		most = inspection->nodes[i].early_ms > most ? inspection->nodes[i].early_ms : most;
	}
	return most;
}

int32_t inspection_in_line(const struct inspection *inspection)
{
	uint32_t known = 0;
	int32_t most = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		if (node->answered && node->in_line >= 0) {
			most = node->in_line > most ? node->in_line : most;
			known |= UINT32_C(1) << i;
		}
	}
	return majority_reached(&inspection->majority, known) &&
			       inspection_early_ms(inspection) == 0
		       ? most
		       : -1;
}

/* ---- In words -------------------------------------------------------------------------------- */

const char *inspection_state(const struct inspection_node *node)
{
	switch (node->state) {
	case REDLOCK_NODE_DOWN:
		return "down";
	case REDLOCK_NODE_CONNECTING:
		return "connecting";
	case REDLOCK_NODE_UP:
		return node->guard_ms > 0 ? "guarded" : "up";
	case REDLOCK_NODE_SUSPECT:
		return "suspect";
	case REDLOCK_NODE_BARRED:
		return "barred";
	}
	return "unknown";
}

const char *inspection_state_text(const struct inspection_node *node)
{
	switch (node->state) {
	case REDLOCK_NODE_UP:
		return node->guard_ms > 0 ? "no vote yet" : "up";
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
	if (node->product[0] == '\0' && node->version[0] == '\0') {
		return "-";
	}
	snprintf(text, size, "%s %s", node->product, node->version);
	return text;
}
