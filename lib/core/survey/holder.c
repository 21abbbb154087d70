/* holder.c - determine who holds a lock from the nodes' answers.
 *
 * A lock is held if one owner has the key on a quorum, and free if no owner can have a quorum,
 * whatever the remaining nodes would answer. With two lists, a majority of either is enough, since
 * the owner may use only that list. A node in its restart guard may have forgotten the key, so it
 * counts as free only with early votes, if all nodes of the list are free. Each answer is judged by
 * the state that its node had when it answered.
 *
 * The nodes do not answer at the same moment, and a lease can move between them:
 *
 *   node 1   A A A A A A A . (free)        expires: the renewal did not reach this node
 *   node 2   A A A A A A A A A A A         has not answered yet
 *   node 3   (free) . A A A A A A A        the renewal sets the key again
 *
 * This needs a renewal while the nodes are being asked, and the renewed lease stays where it is for
 * a whole TTL. So "free" is reported only if a second survey finds the same. */
#include "holder.h"

#include "../validity.h"

/* One survey of a query. It may outlive the query, since late answers refer to it. */
struct pass {
	struct rlk_query query;
	bool is_second;
	struct rlk_survey survey; /* Must be last, because it ends in a flexible array. */
};

static struct pass *pass_of(struct rlk_survey *survey)
{
	return RLK_CONTAINER_OF(survey, struct pass, survey);
}

/* ---- Evaluating the answers ------------------------------------------------------------------ */

/* A key on a barred node is ignored, because that node never votes. */
static bool reports_key(const struct rlk_survey *survey, unsigned node)
{
	return survey->findings[node].held && !survey->findings[node].barred;
}

uint32_t rlk_holder_nodes(const struct rlk_survey *survey, unsigned node)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < survey->core->node_count; i++) {
		bool is_same = reports_key(survey, i) &&
			       rlk_is_same_owner(&survey->findings[i], &survey->findings[node]);

		nodes |= (uint32_t)is_same << i;
	}
	return nodes;
}

/* Returns true if the server that gave the answer has not also answered at another address. */
static bool is_authentic(const struct rlk_survey *survey, unsigned node)
{
	return survey->core->nodes[node].moved_us < survey->start_us;
}

uint32_t rlk_holder_unknown(const struct rlk_survey *survey)
{
	uint32_t known = 0;
	unsigned i;

	for (i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];
		bool is_known = finding->answered && finding->may_vote && is_authentic(survey, i);

		known |= (uint32_t)is_known << i;
	}
	return ~known;
}

uint32_t rlk_holder_intact_nodes(const struct rlk_survey *survey)
{
	uint32_t intact = 0;
	unsigned i;

	for (i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];
		bool is_read = finding->answered || finding->other_type;
		bool remembers = !finding->barred && !finding->young;

		intact |= (uint32_t)(is_read && remembers && is_authentic(survey, i)) << i;
	}
	return intact;
}

static uint32_t find_early(const struct rlk_survey *survey)
{
	uint32_t early = 0;
	unsigned i;

	for (i = 0; i < survey->node_count; i++) {
		early |= (uint32_t)survey->findings[i].guarded << i;
	}
	return early;
}

/* With an even number of nodes, half of them are enough: they are a majority for a client that has
 * yet to learn of a node that was added. */
bool rlk_holder_may_hold(const struct rlk_survey *survey, uint32_t nodes)
{
	struct rlk_lists needed = rlk_lists_needed(&survey->core->lists, find_early(survey));

	return !rlk_lists_agree(&needed, ~(nodes | rlk_holder_unknown(survey)));
}

/* Returns the time until the keys on @nodes no longer form a quorum. */
static int64_t remaining_ms(const struct rlk_survey *survey, uint32_t nodes)
{
	uint64_t left_ms[RLK_NODES_MAX] = {0}; /* A key without a TTL (-1) sorts as the longest. */
	unsigned i;

	for (i = 0; i < survey->core->node_count; i++) {
		left_ms[i] = (uint64_t)survey->findings[i].remaining_ms;
	}
	return (int64_t)rlk_lists_kth_largest(&survey->core->lists, left_ms, nodes);
}

static void name_holder(const struct rlk_survey *survey, unsigned node, struct rlk_ruling *ruling)
{
	const struct rlk_finding *finding = &survey->findings[node];

	ruling->known = ruling->holder.held = true;
	ruling->nodes = rlk_holder_nodes(survey, node);
	ruling->holder.remaining_ms = remaining_ms(survey, ruling->nodes);
	ruling->holder.owner_len = finding->owner_len;
	memcpy(ruling->holder.owner, finding->owner,
	       finding->owner_len < REDLOCK_TOKEN_MAX ? finding->owner_len : REDLOCK_TOKEN_MAX);
}

void rlk_holder_judge(const struct rlk_survey *survey, struct rlk_ruling *ruling)
{
	const struct rlk_lists *lists = &survey->core->lists;
	uint32_t nodes;
	unsigned i;

	*ruling = (struct rlk_ruling){
		.known = !rlk_holder_may_hold(survey, 0),
		.holder.remaining_ms = -1,
	};
	for (i = 0; i < survey->core->node_count; i++) {
		if (!reports_key(survey, i)) {
			continue;
		}
		nodes = rlk_holder_nodes(survey, i);
		if (rlk_lists_any_agrees(lists, nodes)) {
			name_holder(survey, i, ruling);
			return;
		}
		ruling->known = ruling->known && !rlk_holder_may_hold(survey, nodes);
		if (rlk_count(nodes) > rlk_count(ruling->nodes)) {
			ruling->nodes = nodes;
		}
	}
}

/* ---- The query ------------------------------------------------------------------------------- */

static bool start_pass(struct rlk_core *core, struct rlk_name *name, const struct rlk_query *query,
		       bool is_second);

static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_ruling ruling;

	(void)node, (void)answer;
	rlk_holder_judge(survey, &ruling);
	if (ruling.known) {
		rlk_survey_settle(survey);
	}
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct pass *pass = pass_of(survey);
	struct rlk_ruling ruling;

	rlk_holder_judge(survey, &ruling);
	if (survey->name != NULL && ruling.known && !ruling.holder.held && !pass->is_second) {
		if (!closed &&
		    start_pass(survey->core, rlk_name_hold(survey->name), &pass->query, true)) {
			if (pass->query.seems_free != NULL) {
				pass->query.seems_free(&pass->query, survey);
			}
			return;
		}
		ruling.known = false;
	}
	pass->query.done(&pass->query, survey, &ruling);
}

static void gone(struct rlk_survey *survey)
{
	survey->core->ports->free(survey->core->world, pass_of(survey));
}

static bool start_pass(struct rlk_core *core, struct rlk_name *name, const struct rlk_query *query,
		       bool is_second)
{
	struct pass *pass = core->ports->alloc(core->world, offsetof(struct pass, survey) +
								    rlk_survey_size(core));

	if (pass == NULL) {
		if (name != NULL) {
			rlk_name_drop(core, name);
		}
		return false;
	}
	pass->query = *query;
	pass->is_second = is_second;
	pass->survey.look = query->thorough ? RLK_LOOK_OWNER : RLK_LOOK_KEY;
	pass->survey.tries = query->thorough;
	pass->survey.heard = query->thorough ? NULL : heard;
	pass->survey.done = done;
	pass->survey.gone = gone;
	rlk_survey_start(&pass->survey, core, name);
	return true;
}

int rlk_query_start(struct rlk_core *core, struct rlk_name *name, const struct rlk_query *query)
{
	return start_pass(core, name, query, false) ? 0 : REDLOCK_ENOMEM;
}
