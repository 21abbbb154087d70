/* missing.c - counts the witnesses that do not answer, and warns of them. */
#include "missing.h"

#include <string.h>

#include "../../core/base/hash.h"
#include "../../messages/append.h"
#include "../../messages/next_step.h"
#include "../link.h"
#include "group_errors.h"
#include "witness.h"

static bool answers_as(const struct rlk_witnesses *all, const char *id)
{
	unsigned i;

	for (i = 0; i < all->count; i++) {
		if (rlk_witness_answers(all->at[i]) && strcmp(all->at[i]->said.id, id) == 0) {
			return true;
		}
	}
	return false;
}

static struct rlk_missing reported_by(const struct rlk_witnesses *all,
				      const struct rlk_testimony *said)
{
	struct rlk_missing found = {.down = said->down};
	unsigned i;

	for (i = 0; i < said->down && i < RLK_DOWN_IDS_MAX; i++) {
		if (answers_as(all, said->down_ids[i])) {
			found.down--;
		} else {
			rlk_append(found.down_ids, sizeof found.down_ids, "%s%s",
				   found.down_ids[0] != '\0' ? " " : "", said->down_ids[i]);
		}
	}
	return found;
}

/* A dead witness counts for as long as any other remembers it, so the longest list of dead
 * witnesses is used. A stranger, which belongs to another group, may have the address of a former
 * member, and gets a separate warning. */
struct rlk_missing rlk_group_find_missing(const struct rlk_witnesses *all)
{
	struct rlk_missing longest = {0}, found;
	unsigned i, answering = 0;

	for (i = 0; i < all->count; i++) {
		const struct rlk_witness *witness = all->at[i];

		answering += rlk_witness_answers(witness);
		if (rlk_witness_answers(witness) && !witness->stranger &&
		    witness->said.down > longest.down) {
			found = reported_by(all, &witness->said);
			longest = found.down > longest.down ? found : longest;
		}
	}
	longest.count =
		all->total > answering + longest.down ? all->total - answering : longest.down;
	return longest;
}

/* The warning is repeated when the advice changes. */
void rlk_group_warn(const struct rlk_group *group, unsigned missing)
{
	const struct rlk_group_link *link = (const struct rlk_group_link *)group;
	const struct rlk_witnesses *all = &group->witnesses;
	const char *address = link->url.address;
	struct rlk_missing found = rlk_group_find_missing(all);
	char step[RLK_MISSING_STEP_MAX];

	missing = found.count < missing ? found.count : missing;
	if (missing == 0) {
		return;
	}
	rlk_next_step_for_missing(step, link->url.group == RLK_URL_SENTINEL, missing, found.down,
				  found.down_ids);
	rlk_warn(link->all, REDLOCK_WARNING_WITNESSES,
		 rlk_digest(address, strlen(address)) + missing + ((uint64_t)found.down << 32),
		 address,
		 "%s: %u of %u %s %s not answer, and the group cannot vote with fewer than %u. "
		 "Next: find them with 'redlock status', and %s",
		 address, missing, all->total, rlk_group_witnesses_name(group),
		 missing == 1 ? "does" : "do", rlk_witnesses_needed(all), step);
}
