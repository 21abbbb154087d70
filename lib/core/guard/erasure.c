/* erasure.c - the guard for a server that has lost data while it kept running.
 *
 * Such a server is treated as if it had restarted when the loss was noticed: its guard and its
 * fencing floor count from that time. There are three sources for the time:
 *
 *   born       The enrol script resets it after a flush or a promotion.
 *   evictions  The script stores their count, and when a client noticed that it had changed. If no
 *              lease can have been valid then, only the floor is raised. born stays as it is, so
 *              the term of a group's master goes on, and its holders are not disturbed.
 *   seen       A connected client can see losses that the script cannot: the data of another
 *              database, and a reset of the statistics of a full cache. It does not store them. */
#include "erasure.h"

#include <string.h>

#include "../base/hash.h"
#include "../core.h"
#include "../validity.h"
#include "guard.h"

static void remember(struct rlk_erasure *erasure, const struct rlk_enrolment *enrolment)
{
	uint64_t process = rlk_digest(enrolment->run_id, strlen(enrolment->run_id));
	struct rlk_evictions evictions = enrolment->evictions;
	bool is_same_count =
		process == erasure->process && enrolment->reading.evictions == erasure->count;

	if (evictions.unrecorded && is_same_count) {
		evictions.noticed_us =
			rlk_min_us(evictions.noticed_us, erasure->evictions.noticed_us);
		evictions.harmful_us =
			rlk_min_us(evictions.harmful_us, erasure->evictions.harmful_us);
	}
	if (process != erasure->process && enrolment->reading.born_us != erasure->born_us) {
		erasure->seen_us = 0; /* It was about another server, or is covered by born. */
	}
	erasure->seen_us = rlk_min_us(erasure->seen_us, enrolment->node_now_us);
	erasure->process = process;
	erasure->born_us = enrolment->reading.born_us;
	erasure->count = enrolment->reading.evictions;
	erasure->evictions = evictions;
}

static void apply(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us)
{
	struct rlk_erasure *erasure = &node->erasure;
	uint64_t floor_us = rlk_max_us(erasure->seen_us, erasure->evictions.noticed_us);

	rlk_raise_to(&node->floor_from_us, floor_us);
	if (erasure->evictions.harmful_us > rlk_max_us(erasure->seen_us, enrolment->born_us)) {
		erasure->cause = RLK_ERASED_BY_EVICTION;
	}
	rlk_guard_erased(node, enrolment,
			 rlk_max_us(erasure->seen_us, erasure->evictions.harmful_us), now_us);
}

void rlk_erasure_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			   uint64_t now_us)
{
	node->erasure.until_us = 0;
	node->erasure.restart_until_us = node->young_until_us;
	if (enrolment->enrolled && rlk_guard_applies(node)) {
		remember(&node->erasure, enrolment);
		apply(node, enrolment, now_us);
	}
}

/* Returns true if a login or an admission may have set born since @since_us. Otherwise a different
 * born has come with other data, and says nothing about what this server has lost. */
static bool is_born_since(const struct rlk_node *node, const struct rlk_enrolment *enrolment,
			  uint64_t since_us, uint64_t now_us)
{
	uint64_t age_us = rlk_until(enrolment->node_now_us, enrolment->reading.born_us);
	uint64_t passed_us = rlk_until(now_us, since_us);

	age_us -= age_us >= RLK_ADMITTED_AGE_US ? RLK_ADMITTED_AGE_US : 0;
	return age_us <= rlk_on_fast_clock_us(passed_us, node->core->config.drift_ppm);
}

void rlk_erasure_reviewed(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			  const struct rlk_changes *changes, uint64_t now_us)
{
	struct rlk_erasure *erasure = &node->erasure;
	bool is_replaced = changes->born || changes->master;
	bool hides_evictions = changes->statistics && enrolment->evictions.was_full;

	remember(erasure, enrolment);
	node->durable = enrolment->durable;
	if (hides_evictions ||
	    (is_replaced && !is_born_since(node, enrolment, changes->since_us, now_us))) {
		erasure->seen_us = enrolment->node_now_us;
	}
	if (is_replaced || hides_evictions) {
		erasure->cause = hides_evictions      ? RLK_ERASED_UNCOUNTED
				 : changes->evictions ? RLK_ERASED_BY_EVICTION
				 : changes->master    ? RLK_ERASED_AS_REPLICA
						      : RLK_ERASED_BY_FLUSH;
	}
	if (is_replaced && node->term.group == NULL) {
		rlk_guard_set_again(node, enrolment, now_us);
		rlk_raise_to(&node->floor_from_us, enrolment->born_us);
		rlk_guard_erased(node, enrolment, enrolment->born_us, now_us);
	}
	apply(node, enrolment, now_us);
}
