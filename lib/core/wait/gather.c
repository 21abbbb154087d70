/* gather.c - how a lock on several resources collects their reservations.
 *
 * The lock has a ticket in the queue of each resource, and confirms when a node has reserved them
 * all (node_queue.c). Until then it keeps the resources that become free, but only as reservations.
 * These rules prevent deadlocks:
 *
 *   1. It *requeues* at short intervals, which passes each reserved key to the oldest ticket. So if
 *      two such locks have each other's resources, the older one soon gets them all.
 *   2. When its *patience* is over, it *parks*: it gives up its reservations, and waits only for
 *      one resource that is in its way, whose holder may be waiting for one of the others.
 *   3. It parks on its resources in turn, and therefore comes to rest on any that stays held.
 *   4. It does not rest on one that readers hold, because later readers wait behind its ticket.
 *
 *                   patience is over
 *        in all   ------------------->   parked, in one
 *        queues   <-------------------   queue
 *                 that one is reserved
 *
 * The lock keeps its time of arrival throughout, so it returns to the front of the queues.
 *
 * Once in each turn through its resources it is more patient. That outlasts most holders. It also
 * delays one resource more than the others, so that long holds of equal length come to end at about
 * the same time. Other lengths could cancel that effect, so later tries are long or short by
 * chance.
 *
 * docs/model/several.pml checks the rules. */
#include "gather.h"

#include "../base/hash.h"
#include "../kinds/parts.h"
#include "../validity.h"
#include "../votes.h"

/* The manual promises these two limits. */
#define PATIENCE_US 100000
#define LONG_PATIENCE_US 1000000
#define REQUEUE_US 10000
#define REGULAR_TRIES 8

/* ---- Other locks of this client -------------------------------------------------------------- */

#define SLOTS(core) (sizeof(core)->gathered / sizeof(core)->gathered[0])

static uint32_t *count_of(struct rlk_core *core, struct rlk_part part)
{
	uint64_t hash = rlk_hash(core->names_seed, part.bytes, part.len);

	return &core->gathered[hash % SLOTS(core)];
}

static void count(const struct rlk_lock *lock, uint32_t change)
{
	struct rlk_part part = {0};

	while (rlk_is_several(lock->name) && rlk_part_next(lock->name, &part)) {
		*count_of(lock->core, part) += change;
	}
}

void rlk_gather_begin(struct rlk_lock *lock)
{
	count(lock, 1);
}

void rlk_gather_end(struct rlk_lock *lock)
{
	count(lock, UINT32_MAX);
}

bool rlk_gather_wants(const struct rlk_core *core, const struct rlk_name *name)
{
	return !rlk_is_several(name) && core->gathered[name->hash % SLOTS(core)] != 0;
}

uint32_t rlk_gather_crowd(const struct rlk_lock *lock)
{
	unsigned only = lock->attempt->ticket.only;

	return only != 0 ? *count_of(lock->core, rlk_part_at(lock->name, only - 1)) : 0;
}

/* ---- Reservations ---------------------------------------------------------------------------- */

void rlk_gather_join(struct rlk_lock *lock)
{
	struct rlk_gathering *gathering = &lock->acquiring.gathering;

	gathering->shared = 0;
	lock->attempt->ticket.only = gathering->is_parked ? gathering->last : 0;
}

static uint32_t wanted(const struct rlk_lock *lock)
{
	unsigned only = lock->attempt->ticket.only;

	return only != 0 ? UINT32_C(1) << (only - 1)
			 : (UINT32_C(1) << rlk_part_count(lock->name)) - 1;
}

static uint32_t reserved_anywhere(const struct rlk_lock *lock)
{
	uint32_t parts = 0;

	for (unsigned i = 0; i < lock->core->node_count; i++) {
		parts |= lock->attempt->claims[i].reserved;
	}
	return parts;
}

/* A ticket obstructs too while readers hold its resource, because later readers wait behind it. */
bool rlk_gather_obstructs(const struct rlk_lock *lock)
{
	const struct rlk_gathering *gathering = &lock->acquiring.gathering;

	return rlk_is_several(lock->name) && !gathering->is_parked &&
	       (reserved_anywhere(lock) | gathering->shared) != 0;
}

/* The pause lets the other nodes catch up, and ends well before the reservation does. The lock
 * parks only after a whole pause, or it could take its own resources for those in its way. */
static void plan_requeue(struct rlk_lock *lock)
{
	struct rlk_gathering *gathering = &lock->acquiring.gathering;
	uint64_t now_us = rlk_now(lock->core), keep_us = rlk_us(lock->attempt->ticket.keep_ms);
	uint64_t patience_us = gathering->is_patient ? LONG_PATIENCE_US : PATIENCE_US;
	uint64_t pause_us = REQUEUE_US + 2 * rlk_nodes_rtt_us(lock->core), at_us;

	pause_us = pause_us < keep_us / 2 ? pause_us : keep_us / 2;
	at_us = rlk_later(now_us, pause_us);
	/* If an earlier try has ended without parking, the lock had lost all its reservations. */
	if (gathering->until_us == 0 || now_us >= rlk_later(gathering->until_us, keep_us)) {
		gathering->until_us = rlk_later(now_us, rlk_until(patience_us, pause_us));
	}
	if (at_us < lock->alarm.at_us) {
		rlk_lock_wake_at(lock, at_us);
	}
}

/* The time grows with the wait, so that the lock outlasts a stream of slow readers. */
static void plan_resume(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core), for_us = now_us - lock->asked_us;
	uint64_t most_us = rlk_us(lock->core->config.max_ttl_ms);

	for_us = for_us < most_us ? for_us : most_us;
	lock->acquiring.gathering.until_us =
		rlk_later(now_us, for_us > LONG_PATIENCE_US ? for_us : LONG_PATIENCE_US);
}

bool rlk_gather_note(struct rlk_lock *lock, unsigned node, uint16_t reserved, uint16_t shared)
{
	struct rlk_gathering *gathering = &lock->acquiring.gathering;
	struct rlk_claim *claim = &lock->attempt->claims[node];

	claim->reserved |= (uint16_t)(reserved & wanted(lock));
	gathering->shared |= shared;
	if (rlk_gather_obstructs(lock)) {
		plan_requeue(lock);
	} else if (gathering->is_parked && shared != 0 && gathering->until_us == 0) {
		plan_resume(lock);
	}
	return claim->reserved == wanted(lock);
}

/* ---- Parking --------------------------------------------------------------------------------- */

/* Returns the resources that no quorum has reserved. */
static uint32_t in_the_way(const struct rlk_lock *lock)
{
	uint32_t parts = 0;

	for (unsigned part = 0; part < lock->name->several; part++) {
		uint32_t nodes = 0;

		for (unsigned i = 0; i < lock->core->node_count; i++) {
			nodes |= (uint32_t)(lock->attempt->claims[i].reserved >> part & 1) << i;
		}
		parts |= (uint32_t)!rlk_lists_agree(&lock->core->lists, nodes) << part;
	}
	return parts;
}

bool rlk_gather_has_minority(const struct rlk_lock *lock)
{
	return (reserved_anywhere(lock) & in_the_way(lock)) != 0;
}

void rlk_gather_park(struct rlk_lock *lock)
{
	struct rlk_gathering *gathering = &lock->acquiring.gathering;
	uint32_t parts = in_the_way(lock);
	unsigned part = gathering->last;

	parts = parts != 0 ? parts : wanted(lock); /* The quorums merely differ. */
	while ((parts >> part % RLK_PARTS_MAX & 1) == 0) {
		part++;
	}
	if (gathering->tries < REGULAR_TRIES) {
		gathering->is_patient = gathering->tries == 0 || part >= RLK_PARTS_MAX;
		gathering->tries++;
	} else {
		gathering->is_patient = rlk_random(&lock->core->random) >> 63 != 0;
	}
	gathering->last = (uint8_t)(part % RLK_PARTS_MAX + 1);
	gathering->is_parked = true;
	gathering->until_us = 0;
	rlk_trace(lock->core, "giving way: waiting only for resource %u", gathering->last);
}

uint64_t rlk_gather_parked_until_us(const struct rlk_lock *lock)
{
	const struct rlk_gathering *gathering = &lock->acquiring.gathering;

	return gathering->is_parked && gathering->shared != 0 ? gathering->until_us : RLK_NEVER;
}

void rlk_gather_resume(struct rlk_lock *lock, bool is_reserved)
{
	struct rlk_gathering *gathering = &lock->acquiring.gathering;

	gathering->is_parked = false;
	gathering->is_patient &= is_reserved;
	gathering->until_us = 0;
	rlk_trace(lock->core, "waiting for all resources again");
}
