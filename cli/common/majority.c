/* majority.c - checks whether a set of nodes is a majority of each list. */
#include "majority.h"

/* ---- Sets of nodes --------------------------------------------------------------------------- */

size_t count_nodes(uint32_t nodes)
{
	return (size_t)__builtin_popcount(nodes);
}

size_t count_nodes_in(const struct redlock_list *list, uint32_t nodes)
{
	return count_nodes(list->nodes & nodes);
}

uint32_t nodes_with_vote(const struct redlock_report *report, enum redlock_vote vote)
{
	uint32_t nodes = 0;
	for (size_t i = 0; i < report->node_count; i++) {
		nodes |= (uint32_t)(report->nodes[i].vote == vote) << i;
	}
	return nodes;
}

uint32_t nodes_that_vote(const struct redlock_report *report)
{
	return nodes_with_vote(report, REDLOCK_VOTE_GRANTED) |
	       nodes_with_vote(report, REDLOCK_VOTE_HELD) |
	       nodes_with_vote(report, REDLOCK_VOTE_NONE);
}

/* ---- Majorities ------------------------------------------------------------------------------ */

struct majority majority_of(const struct redlock_list *from, size_t count)
{
	size_t kept = count < MAJORITY_LISTS_MAX ? count : MAJORITY_LISTS_MAX;
	struct majority majority = {.list_count = kept};
	for (size_t i = 0; i < kept; i++) {
		majority.lists[i] = from[i];
	}
	return majority;
}

struct majority majority_after_guard(const struct majority *majority)
{
	struct majority later = *majority;
	for (size_t i = 0; i < later.list_count; i++) {
		later.lists[i].quorum = later.lists[i].node_count / 2 + 1;
	}
	return later;
}

bool majority_needs_all(const struct majority *majority)
{
	struct majority later = majority_after_guard(majority);
	return later.lists[0].quorum != majority->lists[0].quorum ||
	       later.lists[1].quorum != majority->lists[1].quorum;
}

/* Returns the number of lists that have a quorum among @nodes. */
static size_t count_agreeing(const struct majority *majority, uint32_t nodes)
{
	size_t count = 0;
	for (size_t i = 0; i < majority->list_count; i++) {
		count += count_nodes_in(&majority->lists[i], nodes) >= majority->lists[i].quorum;
	}
	return count;
}

bool majority_reached(const struct majority *majority, uint32_t nodes)
{
	return majority->list_count > 0 && count_agreeing(majority, nodes) == majority->list_count;
}

bool majority_blocked(const struct majority *majority, uint32_t nodes)
{
	struct majority later = majority_after_guard(majority);
	return !majority_reached(&later, ~nodes);
}

/* ---- As text --------------------------------------------------------------------------------- */

static struct majority_text format(const struct majority *majority, const size_t *numbers)
{
	const struct redlock_list *at = majority->lists;
	struct majority_text result;
	if (majority->list_count < 2) {
		snprintf(result.text, sizeof result.text, "%zu of %zu", numbers[0],
			 at[0].node_count);
	} else {
		snprintf(result.text, sizeof result.text, "%zu of %zu old and %zu of %zu new",
			 numbers[0], at[0].node_count, numbers[1], at[1].node_count);
	}
	return result;
}

struct majority_text majority_format_count(const struct majority *majority, uint32_t nodes)
{
	return format(majority, (size_t[]){count_nodes_in(&majority->lists[0], nodes),
					   count_nodes_in(&majority->lists[1], nodes)});
}

struct majority_text majority_format_needed(const struct majority *majority)
{
	return format(majority, (size_t[]){majority->lists[0].quorum, majority->lists[1].quorum});
}

struct majority_text majority_format_quorum(const struct majority *majority)
{
	struct majority_text result;
	snprintf(result.text, sizeof result.text, majority->list_count == 2 ? "%zu and %zu" : "%zu",
		 majority->lists[0].quorum, majority->lists[1].quorum);
	return result;
}

const char *majority_list_name(const struct majority *majority, size_t node)
{
	bool old = majority->lists[0].nodes >> node & 1, new = majority->lists[1].nodes >> node & 1;
	return old && new ? "both" : old ? "old" : "new";
}

/* ---- As JSON --------------------------------------------------------------------------------- */

/* These members are not named "quorum" and "nodes", because scripts search the text of the whole
 * object for those names. */
void majority_json(struct json *json, const struct majority *majority, majority_address_cb address,
		   const void *data)
{
	json_open(json, "lists", '[');
	for (size_t i = 0; i < majority->list_count; i++) {
		json_open(json, NULL, '{');
		json_open(json, "addresses", '[');
		for (size_t node = 0; node < REDLOCK_NODES_MAX; node++) {
			if (majority->lists[i].nodes >> node & 1) {
				json_string(json, NULL, address(data, node));
			}
		}
		json_close(json, '[');
		json_uint(json, "needed", majority->lists[i].quorum);
		json_uint(json, "agree", majority->lists[i].agree);
		json_close(json, '{');
	}
	json_close(json, '[');
}
