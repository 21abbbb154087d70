/* majority.c - which nodes are enough: a majority of each list; pure. */
#include "majority.h"

struct lists lists_keep(const struct redlock_list *from, size_t count)
{
	struct lists lists = {.count = count < LISTS_MAX ? count : LISTS_MAX};
	for (size_t i = 0; i < lists.count; i++) {
		lists.at[i] = from[i];
	}
	return lists;
}

struct lists lists_after_guard(const struct lists *lists)
{
	struct lists later = *lists;
	for (size_t i = 0; i < later.count; i++) {
		later.at[i].quorum = later.at[i].node_count / 2 + 1;
	}
	return later;
}

bool lists_need_all(const struct lists *lists)
{
	struct lists later = lists_after_guard(lists);
	return later.at[0].quorum != lists->at[0].quorum ||
	       later.at[1].quorum != lists->at[1].quorum;
}

size_t lists_size(uint32_t nodes)
{
	size_t count = 0;
	for (; nodes != 0; nodes &= nodes - 1) {
		count++;
	}
	return count;
}

size_t lists_count(const struct redlock_list *list, uint32_t nodes)
{
	return lists_size(list->nodes & nodes);
}

/* How many lists have a majority among these nodes. */
static size_t count_agreeing(const struct lists *lists, uint32_t nodes)
{
	size_t count = 0;
	for (size_t i = 0; i < lists->count; i++) {
		count += lists_count(&lists->at[i], nodes) >= lists->at[i].quorum;
	}
	return count;
}

bool lists_agree(const struct lists *lists, uint32_t nodes)
{
	return lists->count > 0 && count_agreeing(lists, nodes) == lists->count;
}

bool lists_decide(const struct lists *lists, uint32_t nodes)
{
	struct lists later = lists_after_guard(lists);
	return !lists_agree(&later, ~nodes);
}

/* ---- In words -------------------------------------------------------------------------------- */

static struct lists_text say(const struct lists *lists, const size_t *numbers)
{
	const struct redlock_list *at = lists->at;
	struct lists_text said;
	if (lists->count < 2) {
		snprintf(said.text, sizeof said.text, "%zu of %zu", numbers[0], at[0].node_count);
	} else {
		snprintf(said.text, sizeof said.text, "%zu of %zu old and %zu of %zu new",
			 numbers[0], at[0].node_count, numbers[1], at[1].node_count);
	}
	return said;
}

struct lists_text lists_say(const struct lists *lists, uint32_t nodes)
{
	return say(lists, (size_t[]){lists_count(&lists->at[0], nodes),
				     lists_count(&lists->at[1], nodes)});
}

struct lists_text lists_say_majority(const struct lists *lists)
{
	return say(lists, (size_t[]){lists->at[0].quorum, lists->at[1].quorum});
}

struct lists_text lists_say_quorum(const struct lists *lists)
{
	struct lists_text said;
	snprintf(said.text, sizeof said.text, lists->count == 2 ? "%zu and %zu" : "%zu",
		 lists->at[0].quorum, lists->at[1].quorum);
	return said;
}

const char *lists_name_of(const struct lists *lists, size_t node)
{
	bool old = lists->at[0].nodes >> node & 1, new = lists->at[1].nodes >> node & 1;
	return old && new ? "both" : old ? "old" : "new";
}

/* ---- As JSON --------------------------------------------------------------------------------- */

/* Scripts look for "quorum" and "nodes" in the text of the whole object: so here they have other
 * names. */
void lists_json(struct json *json, const struct lists *lists, lists_address address,
		const void *data)
{
	json_open(json, "lists", '[');
	for (size_t i = 0; i < lists->count; i++) {
		json_open(json, NULL, '{');
		json_open(json, "addresses", '[');
		for (size_t node = 0; node < REDLOCK_NODES_MAX; node++) {
			if (lists->at[i].nodes >> node & 1) {
				json_string(json, NULL, address(data, node));
			}
		}
		json_close(json, '[');
		json_uint(json, "needed", lists->at[i].quorum);
		json_uint(json, "agree", lists->at[i].agree);
		json_close(json, '{');
	}
	json_close(json, '[');
}
