/* peek.c - redlock_peek(): checks whether a lock is held. core/survey/holder.c evaluates the
 * answers.
 *
 * A semaphore has no key of its own, but one for each permit. So a name whose key seems free is
 * looked up as a semaphore too, with the script that redlock_find_clients() uses, and it counts as
 * held if any permit is. For a free name, that adds no round trip, because its key is read a second
 * time anyway.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../client/client.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../client/report.h"
#include "../core/survey/holder.h"

#define OWNER_PERMITS "redlock:permits"
#define DIGEST_LEN 8

/* The key of one permit on one node. */
struct permit {
	int64_t remaining_ms;
	char digest[DIGEST_LEN]; /* Of the owner token. */
	bool held;
};

/* One call of redlock_peek() or redlock_peek_ex(). */
struct peek {
	redlock_peek_cb cb;
	redlock_peek_ex_cb ex_cb;
	void *data;
	unsigned pending; /* The searches in progress: one for the lock, and one for permits. */
	bool is_over;	  /* The callback has been called. */
	int failure;	  /* Why the search for permits could not start, or 0. */
	uint64_t slots;	  /* The permits that have a key on any node. */
	/* Their keys on each node, or NULL while there is none. */
	struct permit (*keys)[REDLOCK_PERMITS_MAX];
};

/* ---- The result ------------------------------------------------------------------------------ */

static int status_of(const struct peek *peek, const struct rlk_survey *survey,
		     const struct rlk_ruling *ruling)
{
	if (survey->closed) {
		return rlk_client_refusal(survey->core->world);
	}
	if (!ruling->known) {
		return REDLOCK_ENOQUORUM;
	}
	return ruling->holder.held ? 0 : peek->failure;
}

/* A name is free only if both searches say so. Any other result is reported at once. */
static void end_search(struct peek *peek, const struct rlk_survey *survey,
		       const struct rlk_ruling *ruling)
{
	struct redlock_client *client = survey->core->world;
	int status = status_of(peek, survey, ruling);
	struct redlock_report report;

	peek->pending--;
	if (!peek->is_over && (status != 0 || ruling->holder.held || peek->pending == 0)) {
		peek->is_over = true;
		if (peek->cb != NULL) {
			peek->cb(client, status, &ruling->holder, peek->data);
		} else {
			rlk_report_survey(client, survey, &report);
			peek->ex_cb(client, status, &ruling->holder, &report, peek->data);
		}
	}
	if (peek->pending == 0) {
		rlk_free(client, peek->keys);
		rlk_free(client, peek);
	}
}

/* ---- Permits --------------------------------------------------------------------------------- */

/* Note a line of holders.lua, if it is about a permit. */
static void note_line(const struct rlk_survey *survey, unsigned node, const char *line)
{
	struct rlk_core *core = survey->core;
	struct peek *peek = survey->data;
	char digest[DIGEST_LEN + 1] = "";
	unsigned slot;
	int64_t ms;

	if (sscanf(line, "p %u %" SCNd64 " %8[0-9a-f]", &slot, &ms, digest) != 3 ||
	    slot >= REDLOCK_PERMITS_MAX) {
		return;
	}
	if (peek->keys == NULL) {
		peek->keys = rlk_calloc(core->world, core->room * sizeof *peek->keys);
	}
	if (peek->keys == NULL) {
		peek->failure = REDLOCK_ENOMEM;
		return;
	}
	peek->keys[node][slot] = (struct permit){.remaining_ms = ms < 0 ? -1 : ms, .held = true};
	memcpy(peek->keys[node][slot].digest, digest, DIGEST_LEN);
	peek->slots |= UINT64_C(1) << slot;
}

/* Make the survey look as if it had read the key of one permit, so that the rule for any other lock
 * applies. */
static void select_permit(struct rlk_survey *survey, unsigned slot)
{
	const struct peek *peek = survey->data;

	for (unsigned i = 0; i < survey->node_count; i++) {
		struct rlk_finding *finding = &survey->findings[i];
		const struct permit *key = &peek->keys[i][slot];

		finding->held = key->held;
		finding->remaining_ms = key->remaining_ms;
		finding->owner_len = DIGEST_LEN;
		memcpy(finding->owner, key->digest, DIGEST_LEN);
	}
}

/* The time that remains is that of the permit which expires first. */
static void judge_permits(struct rlk_survey *survey, struct rlk_ruling *ruling)
{
	const struct peek *peek = survey->data;
	struct rlk_ruling one;

	*ruling = (struct rlk_ruling){
		.known = !rlk_holder_may_hold(survey, 0),
		.holder.remaining_ms = -1,
	};
	for (unsigned slot = 0; slot < REDLOCK_PERMITS_MAX && peek->slots != 0; slot++) {
		if ((peek->slots >> slot & 1) == 0) {
			continue;
		}
		select_permit(survey, slot);
		rlk_holder_judge(survey, &one);
		ruling->known = ruling->known && one.known;
		ruling->holder.held = ruling->holder.held || one.holder.held;
		if ((uint64_t)one.holder.remaining_ms < (uint64_t)ruling->holder.remaining_ms) {
			ruling->holder.remaining_ms = one.holder.remaining_ms;
		}
	}
	if (ruling->holder.held) {
		ruling->known = true;
		ruling->holder.owner_len = sizeof OWNER_PERMITS - 1;
		memcpy(ruling->holder.owner, OWNER_PERMITS, sizeof OWNER_PERMITS);
	}
}

static void on_permits(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	const char *line = answer->kind == RLK_VALUE && !answer->held ? answer->text : NULL;
	struct rlk_ruling ruling;

	while (line != NULL) {
		note_line(survey, node, line);
		line = strchr(line, '\n');
		line = line != NULL ? line + 1 : NULL;
	}
	judge_permits(survey, &ruling);
	if (ruling.known) {
		rlk_survey_settle(survey);
	}
}

static void on_permits_done(struct rlk_survey *survey, bool closed)
{
	struct rlk_ruling ruling;

	(void)closed;
	judge_permits(survey, &ruling);
	end_search(survey->data, survey, &ruling);
}

static void find_permits(const struct rlk_query *query, const struct rlk_survey *first)
{
	struct peek *peek = query->data;
	const struct rlk_survey permits = {
		.look = RLK_LOOK_PERMITS,
		.tail_len = rlk_key_tail_len(first->core->world),
		.heard = on_permits,
		.done = on_permits_done,
		.data = peek,
	};

	if (rlk_survey_spawn(&permits, first->core, first->name) != NULL) {
		peek->pending++;
	} else {
		peek->failure = REDLOCK_ENOMEM;
	}
}

/* ---- The lock -------------------------------------------------------------------------------- */

static void on_lock_done(const struct rlk_query *query, const struct rlk_survey *survey,
			 const struct rlk_ruling *ruling)
{
	end_search(query->data, survey, ruling);
}

static int start(struct redlock_client *client, const void *resource, size_t resource_len,
		 const struct peek *given)
{
	struct rlk_query query = {.done = on_lock_done, .seems_free = find_permits};
	struct rlk_name *name;
	struct peek *peek;
	int status;

	status = given->cb == NULL && given->ex_cb == NULL
			 ? REDLOCK_EINVAL
			 : rlk_resource_refusal(client, resource, resource_len);
	if (status != 0) {
		return status;
	}
	query.data = peek = rlk_calloc(client, sizeof *peek);
	if (peek == NULL) {
		return REDLOCK_ENOMEM;
	}
	*peek = *given;
	peek->pending = 1;
	name = rlk_key(client, resource, resource_len);
	status = name == NULL ? REDLOCK_ENOMEM : rlk_query_start(&client->core, name, &query);
	if (status != 0) {
		rlk_free(client, peek);
	}
	rlk_client_wake(client);
	return status;
}

int redlock_peek(struct redlock_client *client, const void *resource, size_t resource_len,
		 redlock_peek_cb cb, void *data)
{
	return start(client, resource, resource_len, &(struct peek){.cb = cb, .data = data});
}

int redlock_peek_ex(struct redlock_client *client, const void *resource, size_t resource_len,
		    redlock_peek_ex_cb cb, void *data)
{
	return start(client, resource, resource_len, &(struct peek){.ex_cb = cb, .data = data});
}
