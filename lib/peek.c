/* peek.c - redlock_peek(): does any client have a lock?
 *
 * The answer is known as soon as one owner has a quorum of the nodes, or none can have one any
 * more, whatever the other nodes will say. Of two lists one is enough, since the owner may have
 * that list alone. */
#include <string.h>

#include "client.h"
#include "core/sort.h"
#include "core/validity.h"

struct peek {
	struct redlock_client *client;
	redlock_peek_cb cb;
	void *data;
	struct rlk_survey survey; /* Last: it ends in an array. */
};

static struct peek *peek_of(struct rlk_survey *survey)
{
	return (struct peek *)((char *)survey - offsetof(struct peek, survey));
}

/* ---- What the nodes say ---------------------------------------------------------------------- */

/* A node that never votes is no evidence, nor is one that may have forgotten the key. */
static bool says_held(const struct rlk_survey *survey, unsigned i)
{
	return survey->findings[i].held && !survey->cluster->nodes[i].barred;
}

static bool says_free(const struct rlk_survey *survey, unsigned i)
{
	const struct rlk_finding *finding = &survey->findings[i];

	return finding->answered && !finding->held &&
	       rlk_node_may_vote(&survey->cluster->nodes[i], rlk_now(survey->cluster));
}

/* The nodes on which the owner of node @of has the key. If they are a quorum, @remaining_ms is the
 * time until they no longer are. */
static uint32_t find_owned(const struct rlk_survey *survey, unsigned of, int64_t *remaining_ms)
{
	uint64_t left_ms[REDLOCK_NODES_MAX] = {0}; /* A key without end, -1, is the longest. */
	uint32_t owned = 0;
	unsigned i;

	for (i = 0; i < survey->cluster->node_count; i++) {
		if (says_held(survey, i) &&
		    rlk_is_same_owner(&survey->findings[i], &survey->findings[of])) {
			left_ms[i] = (uint64_t)survey->findings[i].remaining_ms;
			owned |= UINT32_C(1) << i;
		}
	}
	if (rlk_lists_any_agrees(&survey->cluster->lists, owned)) {
		*remaining_ms =
			(int64_t)rlk_lists_kth_largest(&survey->cluster->lists, left_ms, owned);
	}
	return owned;
}

static void describe(const struct rlk_finding *finding, struct redlock_holder *holder)
{
	size_t len =
		finding->owner_len < REDLOCK_TOKEN_MAX ? finding->owner_len : REDLOCK_TOKEN_MAX;

	holder->held = true;
	holder->owner_len = finding->owner_len;
	memcpy(holder->owner, finding->owner, len);
}

/* Returns whether it is settled. */
static bool settle(const struct rlk_survey *survey, struct redlock_holder *holder)
{
	const struct rlk_lists *lists = &survey->cluster->lists;
	uint32_t owned, known = 0;
	bool may_be_held;
	unsigned i;

	*holder = (struct redlock_holder){.remaining_ms = -1};
	for (i = 0; i < survey->cluster->node_count; i++) {
		known |= (uint32_t)(says_held(survey, i) || says_free(survey, i)) << i;
	}
	may_be_held = rlk_lists_any_agrees(lists, ~known);
	for (i = 0; i < survey->cluster->node_count; i++) {
		if (!says_held(survey, i)) {
			continue;
		}
		owned = find_owned(survey, i, &holder->remaining_ms);
		if (rlk_lists_any_agrees(lists, owned)) {
			describe(&survey->findings[i], holder);
			return true;
		}
		may_be_held |= rlk_lists_any_agrees(lists, owned | ~known);
	}
	return !may_be_held;
}

/* ---- The survey ------------------------------------------------------------------------------ */

static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct redlock_holder holder;

	(void)node, (void)answer;
	if (settle(survey, &holder)) {
		rlk_survey_settle(survey);
	}
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct peek *peek = peek_of(survey);
	struct redlock_holder holder;
	int status = settle(survey, &holder) ? 0 : REDLOCK_ENOQUORUM;

	peek->cb(peek->client, closed ? rlk_client_refusal(peek->client) : status, &holder,
		 peek->data);
}

static void gone(struct rlk_survey *survey)
{
	struct peek *peek = peek_of(survey);

	rlk_free(peek->client, peek);
}

int redlock_peek(struct redlock_client *client, const void *resource, size_t resource_len,
		 redlock_peek_cb cb, void *data)
{
	struct rlk_name *name;
	struct peek *peek;
	int refusal;

	refusal =
		cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	if (refusal != 0) {
		return refusal;
	}
	peek = rlk_calloc(client,
			  offsetof(struct peek, survey) + rlk_survey_size(&client->cluster));
	name = peek != NULL ? rlk_key(client, resource, resource_len) : NULL;
	if (name == NULL) {
		rlk_free(client, peek);
		return REDLOCK_ENOMEM;
	}
	peek->client = client;
	peek->cb = cb;
	peek->data = data;
	peek->survey.heard = heard;
	peek->survey.done = done;
	peek->survey.gone = gone;
	rlk_survey_start(&peek->survey, &client->cluster, name);
	rlk_client_wake(client);
	return 0;
}
