/* groups.c - the masters and witnesses of Sentinel groups and Clusters, as text or as JSON. */
#include "status.h"

#include "../../lib/util/address.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool group_is_cluster(const struct redlock_group_status *group)
{
	return strcmp(group->kind, "cluster") == 0;
}

const char *group_witnesses_name(const struct redlock_group_status *group)
{
	return group_is_cluster(group) ? "Cluster servers" : "Sentinels";
}

uint32_t group_voters(const struct inspection *inspection, size_t first)
{
	uint32_t voters = 0;
	for (size_t i = first; i < inspection->node_count; i++) {
		const struct redlock_group_status *group = inspection->nodes[i].group;
		voters |= (uint32_t)(group != NULL && group->first_voter == first) << i;
	}
	return voters;
}

/* ---- As text --------------------------------------------------------------------------------- */

static void print_master(const struct inspection_node *node)
{
	const struct redlock_group_status *group = node->group;
	if (count_witnesses(group, REDLOCK_NODE_ERROR_NONE) == 0) { /* The total may be unknown. */
		printf("%s: none of the %s answers\n", node->status->address,
		       group_witnesses_name(group));
		return;
	}
	printf("%s: %s%s; %zu of %zu %s agree, %zu needed\n", node->status->address,
	       group->master[0] != '\0' ? "the master is " : "no master is confirmed",
	       group->master, group->agree, group->total, group_witnesses_name(group),
	       group->quorum);
}

static void add_witness(struct table *table, const struct redlock_group_status *const *voters,
			size_t count, size_t row)
{
	const struct redlock_witness_status *witness = &voters[0]->witnesses[row];
	const char *cells[3 + RLK_VOTERS_MAX] = {"", witness->address};
	char masters[RLK_VOTERS_MAX][300];
	for (size_t i = 0; i < count; i++) {
		const struct redlock_witness_status *answer = &voters[i]->witnesses[row];
		snprintf(masters[i], sizeof masters[i], "%s, epoch %" PRIu64, answer->master,
			 answer->epoch);
		cells[2 + i] = answer->master[0] != '\0'  ? masters[i]
			       : answer->error[0] != '\0' ? "?"
							  : "none";
	}
	cells[2 + count] = witness->error;
	table_add(table, cells);
}

/* The voters of a Cluster have the same witnesses, and get a column each. */
static void print_witnesses(const struct redlock_group_status *const *voters, size_t count)
{
	size_t total = voters[0]->total;
	const char *head[3 + RLK_VOTERS_MAX] = {"", "WITNESS", "MASTER", "MASTER 2", "MASTER 3"};
	head[2 + count] = "NOTE";
	struct table table = table_begin(head, 3 + count);
	for (size_t row = 0; row < voters[0]->witness_count; row++) {
		add_witness(&table, voters, count, row);
	}
	table_print(&table);
	if (total > voters[0]->witness_count) {
		printf("  and %zu without a known address\n", total - voters[0]->witness_count);
	}
}

void groups_print(const struct inspection *inspection)
{
	for (size_t first = 0; first < inspection->node_count; first++) {
		const struct redlock_group_status *voters[RLK_VOTERS_MAX];
		uint32_t nodes = group_voters(inspection, first);
		size_t count = 0;
		for (size_t i = first; i < inspection->node_count && count < RLK_VOTERS_MAX; i++) {
			if (nodes >> i & 1) {
				print_master(&inspection->nodes[i]);
				voters[count++] = inspection->nodes[i].group;
			}
		}
		if (count > 0) {
			print_witnesses(voters, count);
		}
	}
}

/* ---- As JSON --------------------------------------------------------------------------------- */

static const char *or_null(const char *text)
{
	return text[0] != '\0' ? text : NULL;
}

void group_json(struct json *json, const struct redlock_group_status *group)
{
	if (group == NULL) {
		return;
	}
	json_open(json, "group", '{');
	json_string(json, "kind", group->kind);
	json_string(json, "master", or_null(group->master));
	json_bool(json, "has_replica", group->has_replica);
	json_uint(json, "total", group->total);
	json_uint(json, "needed", group->quorum);
	json_uint(json, "agree", group->agree);
	json_open(json, "witnesses", '[');
	for (size_t i = 0; i < group->witness_count; i++) {
		const struct redlock_witness_status *witness = &group->witnesses[i];
		json_open(json, NULL, '{');
		json_string(json, "address", witness->address);
		json_bool(json, "answered", witness->error_code == REDLOCK_NODE_ERROR_NONE);
		json_string(json, "master", or_null(witness->master));
		json_uint(json, "epoch", witness->epoch);
		json_string(json, "error", witness->error);
		json_close(json, '{');
	}
	json_close(json, '[');
	json_close(json, '{');
}
