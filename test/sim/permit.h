/* permit.h - a semaphore as a program uses it, on the core's own scheduling of slots. */
#ifndef REDLOCK_TEST_PERMIT_H
#define REDLOCK_TEST_PERMIT_H

#include "core/kinds/slots.h"
#include "sim.h"

struct sim_permit {
	struct rlk_slots slots;
	struct rlk_slot slot[SIM_KEYS_MAX];
	struct sim_lock *seat, *locks[SIM_KEYS_MAX]; /* NULL until the slot is needed. */
	struct sim_lock *held;			     /* The lock of the permit, or NULL. */
	bool waits;
	int status; /* Of the last acquire. */
	/* The end of an acquire, and the events of the permit; may be NULL. */
	void (*on_tell)(struct sim_permit *permit, enum rlk_event news, int status);
};

/* The resource of a slot. */
const char *sim_slot_name(unsigned slot);
/* @permit must stay until the world ends. */
void sim_permit_init(struct sim_permit *permit, struct sim_client *client, unsigned count,
		     const struct rlk_lock_config *config);
void sim_permit_acquire(struct sim_permit *permit, uint64_t wait_ms);

#endif
