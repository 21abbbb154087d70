/* holder.c - the library's verdict on a resource, as a state and in words; pure. */
#include "status.h"

#include "../../lib/messages/append.h"
#include "../tool.h"

#include <string.h>

static void describe_held(struct holder *holder, const char *nodes)
{
	char left[48] = "no expiry";
	if (holder->remaining_ms >= 0) {
		snprintf(left, sizeof left, "%.1f s left", (double)holder->remaining_ms / 1000);
	}
	bool is_revoked = holder->owner != NULL && strcmp(holder->owner, OWNER_REVOKED) == 0;
	snprintf(holder->text, sizeof holder->text, "%s%s on %s nodes, %s",
		 is_revoked ? "" : "held by ", holder->owner, nodes, left);
}

static void describe(struct holder *holder, const struct inspection *inspection)
{
	const struct majority *majority = &inspection->majority;
	uint32_t answers = inspection->answered;
	struct majority_text nodes = majority_format_count(majority, inspection->holder_nodes);
	char *text = holder->text;
	size_t size = sizeof holder->text;
	switch (holder->state) {
	case HOLDER_HELD:
		describe_held(holder, nodes.text);
		break;
	case HOLDER_UNKNOWN:
		if (majority_reached(majority, answers)) {
			snprintf(text, size, "not known: too few nodes can vote");
			break;
		}
		snprintf(text, size, "no majority: %s nodes answered, %s needed",
			 majority_format_count(majority, answers).text,
			 majority_format_quorum(majority).text);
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
static void name_cause(struct holder *holder, const struct inspection *inspection)
{
	static const char advice[] =
		"choose another NAME, or give all clients --key-format 'lock:%s'";
	char held[sizeof holder->text];
	const struct majority *majority = &inspection->majority;
	if (majority_blocked(majority, inspection->other_data)) {
		snprintf(holder->text, sizeof holder->text,
			 "cannot be locked: %s nodes have other data under this key; %s",
			 majority_format_count(majority, inspection->other_data).text, advice);
	} else if (majority_blocked(majority, inspection->refused)) {
		snprintf(holder->text, sizeof holder->text,
			 "not known: %s nodes answered with an error instead of the holder: see "
			 "the note of each node",
			 majority_format_count(majority, inspection->refused).text);
	} else if (holder->state == HOLDER_HELD && holder->remaining_ms < 0) {
		/* A key without expiry is not a lock. */
		memcpy(held, holder->text, sizeof held);
		snprintf(holder->text, sizeof holder->text, "%.*s: other data, not a lock; %s", 120,
			 held, advice);
	}
}

static void name_guard(struct holder *holder, const struct inspection *inspection)
{
	uint32_t guarded = inspection->guarded;
	if (guarded != 0) {
		rlk_append(holder->text, sizeof holder->text,
			   "; %s nodes are new or restarted, and may have lost a holder's key: ask "
			   "again when they vote",
			   majority_format_count(&inspection->majority, guarded).text);
	}
}

/* Only the library says whether a client holds the lock. If none does, keys may still be in the
 * way of the next one, and then the lock is not called free. */
static enum holder_state state_of(const struct inspection *inspection)
{
	if (inspection->verdict == VERDICT_HELD) {
		return HOLDER_HELD;
	}
	if (inspection->verdict == VERDICT_NOT_HELD &&
	    majority_reached(&inspection->majority, inspection->empty)) {
		return HOLDER_FREE;
	}
	return inspection->holder_nodes != 0 &&
			       majority_reached(&inspection->majority, inspection->answered)
		       ? HOLDER_SPLIT
		       : HOLDER_UNKNOWN;
}

void holder_find(struct holder *holder, const struct inspection *inspection)
{
	*holder = (struct holder){
		.state = state_of(inspection),
		.nodes = count_nodes(inspection->holder_nodes),
		.remaining_ms = inspection->remaining_ms,
	};
	for (size_t i = 0; i < inspection->node_count && holder->owner == NULL; i++) {
		if (inspection->holder_nodes >> i & 1) {
			holder->owner = inspection->nodes[i].owner_shown;
		}
	}
	describe(holder, inspection);
	if (inspection->verdict == VERDICT_NONE) {
		name_guard(holder, inspection);
	}
	name_cause(holder, inspection);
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
		rlk_append(holder->text, sizeof holder->text, "; %zu reader%s", clients->readers,
			   clients->readers == 1 ? "" : "s");
	}
}

void holder_doubt_permits(struct holder *holder, const struct inspection *inspection)
{
	holder->state = HOLDER_SPLIT;
	snprintf(holder->text, sizeof holder->text, "no permit is known to be free");
	name_guard(holder, inspection);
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
