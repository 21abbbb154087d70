/* revoke.c - end another client's lease, without giving the lock a second holder.
 *
 * The keys are not deleted, because the holder may work until its lease ends. Each node replaces
 * the owner token by a mark (token_mark.h), which lasts at least as long as the key would have. The
 * holder can neither renew nor release such a key, and it keeps all other clients out. This is safe
 * on any subset of the nodes.
 *
 * To be effective, the marks must be on a majority for as long as the lease lasts. A node that has
 * missed a renewal would let its mark expire early, and the holder would then set its key again:
 *
 *   node 1   A A A A M M M M M M
 *   node 2   A A A A M M . A A A     missed a renewal
 *   node 3   A A A A A A A A A A     cannot be reached
 *
 * Every renewal has a vote from one of the marked nodes, so the lease ends before the last of the
 * keys that were replaced. The first round learns that time, and the next one asks for marks that
 * outlast it. A round succeeds if its own replies show that they do.
 *
 * A key that outlasts the longest TTL of all clients is a record, under which nobody works, so its
 * mark lasts only that TTL. If the token says that it is a record, the nodes delete the key
 * instead.
 *
 * docs/model/revoke.pml checks these rules. */
#include "revoke.h"

#include "../validity.h"
#include "holder.h"

/* A further round is needed only if a renewal or a delay comes between the first two. */
#define ROUNDS_MAX 6
/* Allows for the next round to be slower than the last one. */
#define SLACK_US 20000

static bool start_round(struct rlk_revocation *revocation, struct rlk_core *core, uint32_t ttl_ms);

static uint32_t round_up_ms(uint64_t us)
{
	return (uint32_t)rlk_min_us(us / 1000 + 1, UINT32_MAX);
}

/* Returns how long a key can last on a node if a lease relies on it. */
static uint32_t longest_lease_ms(const struct rlk_core *core)
{
	uint32_t ttl_ms = (uint32_t)rlk_max_us(core->config.max_ttl_ms, core->neighbors.max_ttl_ms);

	return round_up_ms(rlk_key_life_us(ttl_ms, core->config.drift_ppm));
}

static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_revocation *revocation = survey->data;
	const struct rlk_core *core = survey->core;
	uint64_t left_ms = rlk_min_us((uint64_t)answer->remaining_ms, survey->longest_ms);

	revocation->keys_until_us[node] =
		survey->findings[node].held && left_ms > 0
			? rlk_later(rlk_now(core),
				    rlk_key_life_us((uint32_t)left_ms, core->config.drift_ppm))
			: 0;
}

static uint32_t find_marked(const struct rlk_survey *survey)
{
	for (unsigned i = 0; i < survey->node_count; i++) {
		if (survey->findings[i].held) {
			return rlk_holder_nodes(survey, i);
		}
	}
	return 0;
}

static uint64_t last_key_us(const struct rlk_revocation *revocation, uint32_t nodes)
{
	uint64_t last_us = 0;

	for (unsigned i = 0; i < RLK_NODES_MAX; i++) {
		rlk_raise_to(&last_us, (nodes >> i & 1) != 0 ? revocation->keys_until_us[i] : 0);
	}
	return last_us;
}

/* Returns the TTL of marks that outlast keys which end at @until_us, even on a node with a fast
 * clock. It counts from the last round, because the next may take as long to read those keys. */
static uint32_t next_ttl_ms(const struct rlk_survey *survey, uint64_t until_us)
{
	uint64_t us = rlk_until(until_us, survey->start_us) + SLACK_US;

	return round_up_ms(us * 1000000 / (1000000 - survey->core->config.drift_ppm));
}

/* Returns RLK_UNDECIDED if it has started another round. */
static int decide(struct rlk_revocation *revocation, const struct rlk_survey *survey)
{
	struct rlk_core *core = survey->core;
	uint32_t marked = find_marked(survey), drift_ppm = core->config.drift_ppm;
	uint64_t keys_us = last_key_us(revocation, marked);

	if (!rlk_lists_any_agrees(&core->lists, marked)) {
		return rlk_holder_may_hold(survey, marked) ? REDLOCK_ENOQUORUM : REDLOCK_EEXPIRED;
	}
	if (rlk_valid_until_us(survey->start_us, survey->ttl_ms, drift_ppm) >= keys_us) {
		revocation->free_us =
			keys_us == 0 ? 0
				     : rlk_later(rlk_now(core),
						 rlk_key_life_us(survey->ttl_ms, drift_ppm));
		return 0;
	}
	if (revocation->rounds == ROUNDS_MAX) {
		return REDLOCK_ENOQUORUM;
	}
	return start_round(revocation, core, next_ttl_ms(survey, keys_us)) ? RLK_UNDECIDED
									   : REDLOCK_ENOMEM;
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct rlk_revocation *revocation = survey->data;
	int status = closed ? REDLOCK_ECLOSED : decide(revocation, survey);

	if (status != RLK_UNDECIDED) {
		revocation->done(revocation, status, survey);
	}
}

static bool start_round(struct rlk_revocation *revocation, struct rlk_core *core, uint32_t ttl_ms)
{
	char mark[RLK_TOKEN_LEN];
	const struct rlk_survey round = {
		.revokes = true,
		.text = mark,
		.text_len = sizeof mark,
		.ttl_ms = ttl_ms,
		.longest_ms = longest_lease_ms(core),
		.heard = heard,
		.done = done,
		.data = revocation,
	};

	rlk_token_mark_write(mark, revocation->lease_id);
	revocation->rounds++;
	return rlk_survey_spawn(&round, core, revocation->name) != NULL;
}

int rlk_revocation_start(struct rlk_revocation *revocation, struct rlk_core *core)
{
	revocation->rounds = 0;
	return start_round(revocation, core, 0) ? 0 : REDLOCK_ENOMEM;
}
