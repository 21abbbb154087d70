/* watch.c - whether a confirmed holder stands for this run of a job, and is done or alive.
 *
 * A machine that skips a job reports success, so it is not enough that somebody has the key. The
 * holder's token says what it is (token_run.h):
 *
 *   done                          skip
 *   running, since this period    watch the key for a sign of life, and then skip
 *   running, since an earlier one an error: that run has not finished
 *   revoked (token_mark.h)        an error: the job was interrupted
 *   no marker                     skip: an older client, or a lease that is not renewed
 *   not a generated token         an error, if the job's machines use only generated ones
 *
 * A sign of life is anything that only the holder does: its key lasts longer than before, says
 * "done", or is gone before its expiry. A key that just expires was left by a dead machine.
 *
 * The age of a run compares two wall clocks, each read when its machine started the job. A
 * scheduler starts both at the same local time, so their skew cancels out. */
#include "watch.h"

#include "../keys/token_mark.h"
#include "../survey/holder.h"
#include "../validity.h"

/* A token has the time in whole seconds. */
#define AGE_GRAIN_MS 1000

static uint32_t find_nodes(const struct rlk_survey *survey, const char *token)
{
	uint32_t nodes = 0;

	for (unsigned i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];
		bool has_key = finding->held && finding->owner_len == RLK_TOKEN_LEN &&
			       rlk_token_is_same(finding->owner, token, RLK_TOKEN_LEN);

		nodes |= (uint32_t)has_key << i;
	}
	return nodes;
}

/* One node is enough, because only a machine that has run the job writes this. */
static bool says_done(const struct rlk_survey *survey, uint32_t nodes)
{
	for (unsigned i = 0; i < survey->node_count; i++) {
		enum rlk_run run = rlk_token_run(survey->findings[i].owner, RLK_TOKEN_LEN);

		if ((nodes >> i & 1) != 0 && (run == RLK_RUN_DONE || run == RLK_RUN_LEFT)) {
			return true;
		}
	}
	return false;
}

bool rlk_watch_is_done(const struct rlk_survey *survey, const struct rlk_finding *holder)
{
	return holder->owner_len == RLK_TOKEN_LEN &&
	       says_done(survey, find_nodes(survey, holder->owner));
}

/* Only readings on one connection are compared, because another server has another clock. */
static bool is_known(const struct rlk_run_watch *watch, const struct rlk_survey *survey,
		     unsigned node)
{
	return watch->keys[node].read_us > survey->core->nodes[node].lost_us;
}

/* Note when the keys on @nodes expire. Returns true if one of them has been renewed. */
static bool note_keys(struct rlk_run_watch *watch, const struct rlk_survey *survey, uint32_t nodes)
{
	uint32_t drift_ppm = survey->core->config.drift_ppm;
	bool is_renewed = false;

	for (unsigned i = 0; i < survey->node_count; i++) {
		int64_t left_ms = survey->findings[i].remaining_ms;
		struct rlk_expiry *key = &watch->keys[i];

		if ((nodes >> i & 1) == 0 || left_ms < 0 || left_ms > UINT32_MAX) {
			continue;
		}
		key->earliest_us =
			rlk_valid_until_us(survey->start_us, (uint32_t)left_ms, drift_ppm);
		if (is_known(watch, survey, i)) {
			is_renewed |= key->earliest_us > key->latest_us;
		} else {
			key->read_us = survey->start_us;
			key->latest_us = rlk_later(rlk_now(survey->core),
						   rlk_key_life_us((uint32_t)left_ms, drift_ppm));
		}
	}
	return is_renewed;
}

/* Returns true if a node that has lost no data lacks the key before its expiry. */
static bool was_released(const struct rlk_run_watch *watch, const struct rlk_survey *survey,
			 uint32_t nodes)
{
	uint32_t without = ~rlk_holder_unknown(survey) & ~nodes;
	uint64_t now_us = rlk_now(survey->core);

	for (unsigned i = 0; i < survey->node_count; i++) {
		if ((without >> i & 1) != 0 && is_known(watch, survey, i) &&
		    now_us < watch->keys[i].earliest_us) {
			return true;
		}
	}
	return false;
}

enum rlk_verdict_on_run rlk_watch_begin(struct rlk_run_watch *watch,
					const struct rlk_survey *survey,
					const struct rlk_finding *holder)
{
	if (watch->expects_generated && !rlk_token_is_generated(holder->owner, holder->owner_len)) {
		return RLK_WATCH_OTHER_DATA;
	}
	if (rlk_token_is_mark(holder->owner, holder->owner_len)) {
		return RLK_WATCH_GAVE_UP;
	}
	if (rlk_token_run(holder->owner, holder->owner_len) == RLK_RUN_UNMARKED ||
	    rlk_watch_is_done(survey, holder)) {
		return RLK_WATCH_SKIP;
	}
	if (watch->period_ms != 0 &&
	    rlk_until(rlk_token_run_age_ms(holder->owner, watch->began_wall_us), AGE_GRAIN_MS) >=
		    watch->period_ms) {
		return RLK_WATCH_EARLIER;
	}
	watch->is_on = true;
	memcpy(watch->token, holder->owner, RLK_TOKEN_LEN);
	note_keys(watch, survey, find_nodes(survey, watch->token));
	return RLK_WATCH_ON;
}

enum rlk_verdict_on_run rlk_watch_go_on(struct rlk_run_watch *watch,
					const struct rlk_survey *survey)
{
	const struct rlk_core *core = survey->core;
	uint32_t nodes = find_nodes(survey, watch->token);
	char mark[RLK_TOKEN_LEN];
	uint64_t age_ms;

	if (says_done(survey, nodes) || note_keys(watch, survey, nodes)) {
		return RLK_WATCH_SKIP;
	}
	if (rlk_holder_may_hold(survey, nodes)) {
		return RLK_WATCH_ON;
	}
	rlk_token_mark_write(mark, watch->token);
	if (find_nodes(survey, mark) != 0) {
		return RLK_WATCH_GAVE_UP;
	}
	if (!was_released(watch, survey, nodes)) {
		return RLK_WATCH_DIED;
	}
	age_ms = rlk_token_run_age_ms(watch->token, core->ports->wall_us(core->world));
	return watch->expects_hold && age_ms < watch->period_ms ? RLK_WATCH_GAVE_UP
								: RLK_WATCH_SKIP;
}
