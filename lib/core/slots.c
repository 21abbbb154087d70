/* slots.c - which slots of a semaphore to ask for, and when.
 *
 * A permit is the lease of a slot's lock, so nothing has to be counted, neither here nor on the
 * nodes. This file makes sure that a semaphore keeps at most one lease, and asks for the slots in
 * an order that costs little:
 *
 *   try ------ all slots are taken, and time is left ----> wait in the queues of the slots
 *    |                                                       |
 *    `--------- one slot is granted: the permit <------------'
 *
 * Try: ask for slots without waiting. The first slot is chosen at random, so that the permits of
 * several clients spread over the slots. It is asked for alone, since a free permit should cost no
 * more than a lock. The more slots were taken, the fewer are likely to be free among the next
 * ones, so the number asked for at once doubles: about one of them will be free, if any, and log2
 * rounds show that the semaphore is full.
 *
 * Wait: in the queues of two slots at first. If every waiter joined every queue, the same one would
 * be first in each, all free slots would be reserved for it, and the semaphore would grant no
 * faster than a single lock. However, any slot may be released first, so the wait is *widened* step
 * by step: quickly if the queues that were joined last had no other waiter ahead, and otherwise by
 * one queue, the later the more waiters are ahead. Every ticket carries the time at which the
 * acquire began. The oldest waiter is therefore soon first in all queues, and cannot starve.
 *
 * When the time is up, the slots whose queues were not joined get a last try.
 *
 * A slot that is not wanted any more may still be granted, as its callback may have been due
 * already: the slot is released in that callback. If the slot is wanted again before the callback,
 * it is asked for in the callback. */
#include "slots.h"

#include "lock_parts.h"
#include "validity.h"

#define FIRST_QUEUES 2
#define GROWTH 3
/* The time between two steps: enough to join a queue and to take over a free slot. */
#define STEP_US 10000
#define STEP_TRIPS 8
/* Further waiters ahead do not delay the next step. */
#define AHEAD_MAX 64

/* ---- Ending an acquire ----------------------------------------------------------------------- */

void rlk_slots_cancel(struct rlk_slots *slots)
{
	unsigned i;

	rlk_timer_stop(&slots->cluster->timers, &slots->widen);
	for (i = 0; i < slots->count; i++) {
		struct rlk_slot *slot = &slots->slot[i];

		if (slot->state == RLK_SLOT_ASKED) {
			slots->user->cancel(slot);
		}
		if (slot->state == RLK_SLOT_ASKED || slot->state == RLK_SLOT_AWAITED) {
			slot->state = RLK_SLOT_LEAVING;
		}
	}
	slots->asked = 0;
}

static void end_acquire(struct rlk_slot *witness, int status)
{
	rlk_slots_cancel(witness->slots);
	witness->slots->user->done(witness, status);
}

/* ---- Asking for slots ------------------------------------------------------------------------ */

static struct rlk_slot *nth_slot(const struct rlk_slots *slots, unsigned n)
{
	return &slots->slot[(slots->first + n) % slots->count];
}

/* Rounded up, so that no slot gives up before the deadline. */
static uint64_t left_ms(const struct rlk_slots *slots)
{
	if (slots->deadline_us == RLK_NEVER) {
		return REDLOCK_WAIT_FOREVER;
	}
	return rlk_later(rlk_until(slots->deadline_us, rlk_now(slots->cluster)), 999) / 1000;
}

static int ask(struct rlk_slot *slot)
{
	struct rlk_slots *slots = slot->slots;
	int status;

	if (slot->state == RLK_SLOT_LEAVING) {
		slot->state = RLK_SLOT_AWAITED;
	} else {
		status = slots->user->acquire(slot, slots->in_queue ? left_ms(slots) : 0);
		if (status != 0) {
			return status;
		}
		slot->state = RLK_SLOT_ASKED;
		/* Its ticket and its wait for a quorum count from the start of the acquire. */
		slot->lock->asked_us = slots->asked_us;
	}
	slots->asked++;
	return 0;
}

/* Ask for @more slots, or for all that are left. */
static int ask_more(struct rlk_slots *slots, unsigned more)
{
	int status = 0;

	while (status == 0 && more-- > 0 && slots->tried < slots->count) {
		status = ask(nth_slot(slots, slots->tried++));
	}
	return status;
}

static uint64_t step_us(const struct rlk_slots *slots)
{
	return STEP_US + STEP_TRIPS * rlk_nodes_rtt_us(slots->cluster);
}

static int join_queues(struct rlk_slots *slots, unsigned more)
{
	slots->joined = more;
	slots->joined_us = rlk_now(slots->cluster);
	if (slots->tried + more < slots->count) {
		rlk_timer_set(&slots->cluster->timers, &slots->widen,
			      rlk_later(slots->joined_us, step_us(slots)));
	}
	return ask_more(slots, more);
}

/* How many locks are known to wait ahead of this one, in this client and on the nodes. */
static unsigned count_ahead(const struct rlk_lock *lock)
{
	unsigned ahead = 0;

	if (lock->state == RLK_QUEUED) {
		for (; lock->ahead != NULL && ahead < AHEAD_MAX; lock = lock->ahead) {
			ahead++;
		}
		lock = lock->name->keeper;
		ahead += lock != NULL && rlk_lock_wants(lock);
	}
	if (lock != NULL && lock->state == RLK_WAITING) {
		ahead += rlk_node_queue_rank(lock);
	}
	return ahead < AHEAD_MAX ? ahead : AHEAD_MAX;
}

static void on_widen(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_slots *slots = RLK_CONTAINER_OF(timer, struct rlk_slots, widen);
	unsigned i, ahead, most = 0;
	uint64_t due_us;

	for (i = slots->tried - slots->joined; i < slots->tried; i++) {
		ahead = count_ahead(nth_slot(slots, i)->lock);
		most = ahead > most ? ahead : most;
	}
	due_us = rlk_later(slots->joined_us, most * step_us(slots));
	if (now_us < due_us) {
		rlk_timer_set(&slots->cluster->timers, timer, due_us);
		return;
	}
	/* A client that refuses has also ended the acquires of the other slots, which report it. */
	if (join_queues(slots, most == 0 ? GROWTH * slots->joined : 1) != 0) {
		rlk_timer_stop(&slots->cluster->timers, timer);
	}
}

/* Begin to try the slots, or to wait @in_queue. */
static int begin_phase(struct rlk_slots *slots, bool in_queue)
{
	slots->in_queue = in_queue;
	slots->tried = slots->asked = 0;
	slots->worst = 0;
	slots->witness = NULL;
	return in_queue ? join_queues(slots, FIRST_QUEUES) : ask_more(slots, 1);
}

int rlk_slots_acquire(struct rlk_slots *slots, uint64_t wait_ms)
{
	slots->asked_us = rlk_now(slots->cluster);
	slots->deadline_us = wait_ms == 0 ? 0 : rlk_later(slots->asked_us, rlk_us(wait_ms));
	slots->attempts = 0;
	slots->first = (unsigned)(rlk_random(&slots->cluster->random) % slots->count);
	return begin_phase(slots, false);
}

/* ---- Grants and refusals --------------------------------------------------------------------- */

static int failure_status(const struct rlk_slots *slots)
{
	bool waited = slots->deadline_us != 0;

	return slots->worst == REDLOCK_EHELD && waited ? REDLOCK_ETIMEDOUT : slots->worst;
}

/* All that were asked have refused. */
static void go_on(struct rlk_slots *slots, struct rlk_slot *last)
{
	int status = 0;

	rlk_timer_stop(&slots->cluster->timers, &slots->widen);
	if (slots->tried < slots->count) {
		status = ask_more(slots, slots->in_queue ? slots->count : slots->tried + 1);
	} else if (!slots->in_queue && left_ms(slots) > 0) {
		status = begin_phase(slots, true);
	} else {
		end_acquire(slots->witness, failure_status(slots));
	}
	if (status != 0) {
		end_acquire(last, status);
	}
}

/* Which refusal to report: "held" is about one slot only, but too few votes are a fault of the
 * cluster, which the program has to hear of. 0: not a refusal, but a reason to give up at once. */
static int weight_of(int status)
{
	switch (status) {
	case REDLOCK_EHELD:
	case REDLOCK_ETIMEDOUT:
		return 1;
	case REDLOCK_EEXPIRED:
		return 2;
	case REDLOCK_ENOQUORUM:
		return 3;
	default:
		return 0;
	}
}

static void refused(struct rlk_slot *slot, int status)
{
	struct rlk_slots *slots = slot->slots;

	slot->state = RLK_SLOT_IDLE;
	/* A wait that ends before its time has given up on a quorum, which all slots need. */
	if (weight_of(status) == 0 || (slots->in_queue && left_ms(slots) > 0)) {
		end_acquire(slot, status);
		return;
	}
	if (weight_of(status) > weight_of(slots->worst)) {
		slots->worst = status;
		slots->witness = slot;
	}
	if (slots->asked == 0) {
		go_on(slots, slot);
	}
}

bool rlk_slot_answered(struct rlk_slot *slot, int status)
{
	if (slot->state != RLK_SLOT_ASKED) {
		if (status != 0) {
			rlk_slot_vacated(slot);
		}
		return status != 0;
	}
	slot->slots->asked--;
	slot->slots->attempts += slot->lock->attempts;
	if (status == 0) {
		slot->state = RLK_SLOT_HELD;
		end_acquire(slot, 0);
	} else {
		refused(slot, status);
	}
	return true;
}

void rlk_slot_vacated(struct rlk_slot *slot)
{
	bool awaited = slot->state == RLK_SLOT_AWAITED;
	int status;

	slot->state = RLK_SLOT_IDLE;
	if (!awaited) {
		return;
	}
	slot->slots->asked--;
	status = ask(slot);
	if (status != 0) {
		end_acquire(slot, status);
	}
}

void rlk_slots_init(struct rlk_slots *slots, struct rlk_cluster *cluster,
		    const struct rlk_slots_user *user, struct rlk_slot *slot, unsigned count)
{
	unsigned i;

	*slots = (struct rlk_slots){.cluster = cluster, .user = user, .slot = slot, .count = count};
	slots->widen.fire = on_widen;
	for (i = 0; i < count; i++) {
		slot[i].slots = slots;
	}
}
