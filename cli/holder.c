/* holder.c - the holder of a resource, judged from what the nodes say; pure. */
#include "holder.h"

#include "codes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static uint32_t find_owned(const struct survey *survey, size_t owner)
{
	uint32_t nodes = 0;
	for (size_t i = 0; i < survey->node_count; i++) {
		bool owned = survey->nodes[i].held && survey->nodes[i].owner == owner;
		nodes |= (uint32_t)owned << i;
	}
	return nodes;
}

/* A majority of one list counts for more than a larger number of nodes spread over two lists. */
static bool is_more(const struct lists *lists, uint32_t nodes, uint32_t than)
{
	if (lists_any_agrees(lists, nodes) != lists_any_agrees(lists, than)) {
		return lists_any_agrees(lists, nodes);
	}
	return lists_size(nodes) > lists_size(than);
}

/* The owner with the most nodes, as the index of its first node. @nodes gets the set of its
 * nodes. */
static size_t find_leading(const struct survey *survey, uint32_t *nodes)
{
	size_t leading = 0;
	*nodes = 0;
	for (size_t i = 0; i < survey->node_count; i++) {
		uint32_t owned = survey->nodes[i].held ? find_owned(survey, i) : 0;
		if (is_more(&survey->lists, owned, *nodes)) {
			*nodes = owned;
			leading = i;
		}
	}
	return leading;
}

/* Longest first; a key without end is longer than any. */
static int compare_ms(const void *a, const void *b)
{
	uint64_t left = (uint64_t) * (const int64_t *)a;
	uint64_t right = (uint64_t) * (const int64_t *)b;
	return (left < right) - (left > right);
}

/* The lease lasts in a list as long as a majority of the list has the key. */
static int64_t list_left_ms(const struct survey *survey, const struct redlock_list *list,
			    uint32_t owned)
{
	int64_t left[REDLOCK_NODES_MAX];
	size_t count = 0;
	for (size_t i = 0; i < survey->node_count; i++) {
		if ((owned & list->nodes) >> i & 1) {
			left[count++] = survey->nodes[i].remaining_ms;
		}
	}
	qsort(left, count, sizeof *left, compare_ms);
	return left[list->quorum - 1];
}

/* The lease ends as soon as it ends in one of the lists in which the owner has a majority. */
static int64_t quorum_left_ms(const struct survey *survey, uint32_t owned)
{
	int64_t left = -1;
	for (size_t i = 0; i < survey->lists.count; i++) {
		const struct redlock_list *list = &survey->lists.at[i];
		if (lists_count(list, owned) >= list->quorum) {
			int64_t of_list = list_left_ms(survey, list, owned);
			left = compare_ms(&left, &of_list) < 0 ? of_list : left;
		}
	}
	return left;
}

static void describe_held(struct holder *holder, const char *nodes)
{
	char left[48] = "without end";
	if (holder->remaining_ms >= 0) {
		snprintf(left, sizeof left, "%.1f s left", (double)holder->remaining_ms / 1000);
	}
	snprintf(holder->text, sizeof holder->text, "held by %s on %s nodes, %s", holder->owner,
		 nodes, left);
}

static void describe(struct holder *holder, const struct lists *lists, uint32_t owned,
		     uint32_t answers)
{
	struct lists_text nodes = lists_say(lists, owned);
	char *text = holder->text;
	size_t size = sizeof holder->text;
	switch (holder->state) {
	case HOLDER_HELD:
		describe_held(holder, nodes.text);
		break;
	case HOLDER_UNKNOWN:
		snprintf(text, size, "no majority: %s nodes answered, %s needed",
			 lists_say(lists, answers).text, lists_say_quorum(lists).text);
		break;
	case HOLDER_SPLIT:
		snprintf(text, size, "neither held nor free: %s has %s nodes", holder->owner,
			 nodes.text);
		break;
	case HOLDER_FREE:
		if (holder->owner != NULL) {
			snprintf(text, size, "free (%s on %s nodes)", holder->owner, nodes.text);
		} else {
			snprintf(text, size, "free");
		}
		break;
	}
}

/* Two cases get their own text. A key with the application's data is neither held nor free, and no
 * wait helps. And nodes that answer with an error must not be reported as missing. */
static void name_cause(struct holder *holder, const struct survey *survey)
{
	static const char advice[] =
		"choose another NAME, or give all clients --key-format 'lock:%s'";
	char held[sizeof holder->text];
	const struct lists *lists = &survey->lists;
	if (lists_decide(lists, survey_other_data(survey))) {
		snprintf(holder->text, sizeof holder->text,
			 "cannot be locked: %s nodes have other data under this key; %s",
			 lists_say(lists, survey_other_data(survey)).text, advice);
	} else if (lists_decide(lists, survey_refusals(survey))) {
		snprintf(holder->text, sizeof holder->text,
			 "not known: %s nodes answered with an error instead of the holder: see "
			 "the note of each node",
			 lists_say(lists, survey_refusals(survey)).text);
	} else if (holder->state == HOLDER_HELD && holder->remaining_ms < 0) {
		/* A key without expiry is not a lock. */
		memcpy(held, holder->text, sizeof held);
		snprintf(holder->text, sizeof holder->text, "%.*s: other data, not a lock; %s", 120,
			 held, advice);
	}
}

void holder_find(struct holder *holder, const struct survey *survey)
{
	const struct lists *lists = &survey->lists;
	uint32_t owned;
	uint32_t answers = 0;
	uint32_t empty = 0;
	size_t leading = find_leading(survey, &owned);
	*holder = (struct holder){.remaining_ms = -1, .nodes = lists_size(owned)};
	for (size_t i = 0; i < survey->node_count; i++) {
		const struct survey_node *node = &survey->nodes[i];
		answers |= (uint32_t)node->answered << i;
		empty |= (uint32_t)(node->answered && !node->held) << i;
	}
	if (owned != 0) {
		holder->owner = survey->nodes[leading].owner_shown;
	}
	/* One list is enough: the holder may know only one of the two. */
	if (lists_any_agrees(lists, owned)) {
		holder->state = HOLDER_HELD;
		holder->remaining_ms = quorum_left_ms(survey, owned);
	} else if (lists_agree(lists, empty)) {
		holder->state = HOLDER_FREE;
	} else {
		holder->state = lists_agree(lists, answers) ? HOLDER_SPLIT : HOLDER_UNKNOWN;
	}
	describe(holder, lists, owned, answers);
	name_cause(holder, survey);
}

static void count_permits(struct holder *holder, const struct clients *clients, unsigned permits)
{
	const char *s = clients->permits == 1 ? "" : "s";
	char *text = holder->text;
	size_t size = sizeof holder->text;
	if (permits > clients->permits) {
		snprintf(text, size, "free: %zu of %u permits held", clients->permits, permits);
		return;
	}
	holder->state = HOLDER_HELD;
	holder->remaining_ms = clients->permit_ms;
	if (permits > 0) {
		snprintf(text, size, "all %u permits held", permits);
	} else {
		snprintf(text, size, "%zu permit%s held (give --permits N to see the total)",
			 clients->permits, s);
	}
}

void holder_count(struct holder *holder, const struct clients *clients, unsigned permits)
{
	if (holder->state == HOLDER_FREE && clients->permits > 0) {
		count_permits(holder, clients, permits);
	} else if (holder->state == HOLDER_HELD && clients->readers > 0) {
		size_t used = strlen(holder->text);
		snprintf(holder->text + used, sizeof holder->text - used, "; %zu reader%s",
			 clients->readers, clients->readers == 1 ? "" : "s");
	}
}

const char *holder_state_name(enum holder_state state)
{
	static const char *const names[] = {"free", "held", "split", "unknown"};
	return names[state];
}

int holder_code(const struct holder *holder)
{
	return holder->state == HOLDER_FREE	 ? CODE_OK
	       : holder->state == HOLDER_UNKNOWN ? CODE_NO_QUORUM
						 : CODE_HELD;
}
