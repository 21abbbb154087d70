/* crowd.c - the acquires of one client at one semaphore, and what they know about its slots.
 *
 * A crowd exists while it has members, and is found through the name of the first slot. Members
 * rely on each other's tries, so they must be alike: a try can fail because of its fencing token,
 * or because its lease is too short. Acquires that differ in these respects, or in the number of
 * permits, form separate crowds, which take turns in the local queue of each slot. */
#include "crowd.h"

#include <string.h>

#include "../base/list.h"
#include "../votes.h"

void rlk_crowd_move(struct rlk_crowd_member *member, struct rlk_crowd_list *list)
{
	struct rlk_crowd_list *old = member->list;

	if (old != NULL) {
		*(member->ahead != NULL ? &member->ahead->behind : &old->first) = member->behind;
		*(member->behind != NULL ? &member->behind->ahead : &old->last) = member->ahead;
		old->count--;
	}
	*member = (struct rlk_crowd_member){.list = list};
	if (list != NULL) {
		member->ahead = list->last;
		*(list->last != NULL ? &list->last->behind : &list->first) = member;
		list->last = member;
		list->count++;
	}
}

/* Leases are alike if their lengths have the same number of bits, so there are only a few kinds. */
static unsigned kind_of(const struct rlk_lock_config *config)
{
	bool is_capped = config->max_hold_ms != 0 && config->max_hold_ms < config->ttl_ms;
	uint64_t term_ms = is_capped ? config->max_hold_ms : config->ttl_ms;

	return 2 * (unsigned)__builtin_clzll(term_ms) + config->fence;
}

struct rlk_crowd *rlk_crowd_of(const struct rlk_lock *lock, unsigned count)
{
	struct rlk_core *core = lock->core;
	unsigned kind = kind_of(&lock->config);
	struct rlk_crowd *crowd;

	for (crowd = lock->name->crowds; crowd != NULL; crowd = crowd->next) {
		if (crowd->count == count && crowd->kind == kind) {
			return crowd;
		}
	}
	crowd = core->ports->alloc(core->world, sizeof *crowd + count * sizeof *crowd->slot);
	if (crowd != NULL) {
		crowd->core = core;
		crowd->count = count;
		crowd->kind = kind;
		RLK_LIST_ADD(lock->name->crowds, crowd);
	}
	return crowd;
}

void rlk_crowd_free_if_empty(struct rlk_crowd *crowd)
{
	struct rlk_core *core = crowd->core;
	unsigned i;

	if (crowd->trying.count + crowd->parked.count + crowd->waiting.count > 0) {
		return;
	}
	rlk_timer_stop(&core->timers, &crowd->serve);
	RLK_LIST_REMOVE(crowd);
	for (i = 0; i < crowd->count; i++) {
		if (crowd->slot[i].name != NULL) {
			rlk_name_drop(core, crowd->slot[i].name);
		}
	}
	core->ports->free(core->world, crowd);
}

/* ---- What is known about the slots ----------------------------------------------------------- */

void rlk_crowd_asked(struct rlk_crowd *crowd, unsigned slot, struct rlk_lock *lock, bool waits)
{
	if (crowd->slot[slot].name == NULL) {
		crowd->slot[slot].name = rlk_name_hold(lock->name);
	}
	if (waits) {
		crowd->covered |= UINT64_C(1) << slot;
	} else {
		crowd->tried |= UINT64_C(1) << slot;
		crowd->slot[slot].asked_in = crowd->passes;
	}
}

void rlk_crowd_refused(struct rlk_crowd *crowd, unsigned slot, const struct rlk_lock *lock,
		       int status)
{
	struct rlk_evidence *evidence = status == REDLOCK_EHELD ? &crowd->held : &crowd->failed;

	crowd->slot[slot].refused_in = crowd->slot[slot].asked_in;
	crowd->slot[slot].status = status;
	evidence->slot = slot;
	evidence->early = lock->round.early;
	memcpy(evidence->votes, lock->votes, crowd->core->node_count * sizeof *lock->votes);
}

uint64_t rlk_crowd_refusals(const struct rlk_crowd *crowd, uint64_t pass)
{
	uint64_t set = 0;
	unsigned i;

	for (i = 0; i < crowd->count; i++) {
		set |= (uint64_t)(crowd->slot[i].refused_in >= pass) << i;
	}
	return set;
}

static bool is_taken(const struct rlk_name *name)
{
	const struct rlk_lock *keeper = name != NULL ? name->keeper : NULL;

	if (keeper == NULL) {
		return false;
	}
	return rlk_lock_wants(keeper) ? rlk_votes_why_waiting(keeper) == REDLOCK_EHELD
				      : atomic_load(&keeper->valid_until_us) != 0;
}

uint64_t rlk_crowd_taken(const struct rlk_crowd *crowd)
{
	uint64_t set = 0;
	unsigned i;

	for (i = 0; i < crowd->count; i++) {
		set |= (uint64_t)is_taken(crowd->slot[i].name) << i;
	}
	return set & ~crowd->tried; /* A try may have won a second slot, which it will release. */
}

unsigned rlk_crowd_explain(const struct rlk_crowd *crowd, int status, struct rlk_lock *lock)
{
	const struct rlk_evidence *evidence =
		status == REDLOCK_EHELD ? &crowd->held : &crowd->failed;

	lock->round.early = evidence->early;
	memcpy(lock->votes, evidence->votes, crowd->core->node_count * sizeof *lock->votes);
	return evidence->slot;
}
