/* permit.c - connects the simulator's locks to core/kinds/slots.c, which makes all decisions. To
 * release a permit, release the lock in its member held. */
#include "permit.h"

const char *sim_slot_name(unsigned slot)
{
	static const char *const names[SIM_KEYS_MAX] = {"pool#0", "pool#1", "pool#2", "pool#3",
							"pool#4", "pool#5", "pool#6", "pool#7"};
	return names[slot];
}

static struct sim_permit *permit_of(const struct rlk_slot *slot)
{
	return RLK_CONTAINER_OF(slot->slots, struct sim_permit, slots);
}

static struct sim_lock *lock_of(const struct rlk_slot *slot)
{
	const struct sim_permit *permit = permit_of(slot);

	return slot == &permit->slots.seat ? permit->seat : permit->locks[slot->index];
}

static void tell(struct sim_permit *permit, enum rlk_event news, int status)
{
	if (permit->on_tell != NULL) {
		permit->on_tell(permit, news, status);
	}
}

static int park(struct rlk_slot *seat, uint64_t deadline_us)
{
	return sim_park(lock_of(seat), deadline_us);
}

static int acquire(struct rlk_slot *slot, uint64_t wait_ms)
{
	return sim_acquire(lock_of(slot), wait_ms);
}

static void cancel(struct rlk_slot *slot)
{
	sim_cancel(lock_of(slot));
}

static void done(struct rlk_slot *slot, int status)
{
	struct sim_permit *permit = permit_of(slot);

	sim_fail_if(!permit->waits, "the acquire of a permit ends twice");
	permit->waits = false;
	permit->status = status;
	permit->held = status == 0 ? lock_of(slot) : NULL;
	tell(permit, RLK_ACQUIRED, status);
}

static void on_tell(struct sim_lock *lock, enum rlk_event news, int status)
{
	struct rlk_slot *slot = lock->data;
	struct sim_permit *permit = permit_of(slot);
	bool is_permit = permit->held == lock;

	if (news == RLK_ACQUIRED) {
		if (!rlk_slot_answered(slot, status)) {
			sim_release(lock, true);
		}
		return;
	}
	if (news == RLK_LOST || news == RLK_RELEASED) {
		permit->held = is_permit ? NULL : permit->held;
		rlk_slot_vacated(slot);
	}
	if (is_permit) {
		tell(permit, news, status);
	}
}

static int create(struct rlk_slots *slots, unsigned index, struct rlk_slot **slot)
{
	struct sim_permit *permit = permit_of(&slots->seat);
	struct sim_lock *lock =
		sim_lock_new(permit->seat->client, sim_slot_name(index), &slots->seat.lock->config);

	if (lock == NULL) {
		return REDLOCK_ENOMEM;
	}
	permit->locks[index] = lock;
	permit->slot[index] = (struct rlk_slot){.slots = slots, .lock = lock->core, .index = index};
	lock->data = *slot = &permit->slot[index];
	lock->on_tell = on_tell;
	return 0;
}

void sim_permit_init(struct sim_permit *permit, struct sim_client *client, unsigned count,
		     const struct rlk_lock_config *config)
{
	static const struct rlk_slots_user user = {create, park, acquire, cancel, done};

	*permit = (struct sim_permit){.seat = sim_lock_new(client, sim_slot_name(0), config)};
	permit->seat->data = &permit->slots.seat;
	permit->seat->on_tell = on_tell;
	rlk_slots_init(&permit->slots, permit->seat->core, &user, count);
}

void sim_permit_acquire(struct sim_permit *permit, uint64_t wait_ms)
{
	permit->status = rlk_slots_acquire(&permit->slots, wait_ms);
	permit->waits = permit->status == 0;
}
