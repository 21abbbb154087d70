/* slots.c - which slots of a semaphore to ask for, and when.
 *
 * A permit is the lease of a slot's lock, so nothing has to be counted, neither here nor on the
 * nodes. This file makes sure that an acquire keeps at most one lease, and asks for the slots in an
 * order that costs little. The acquires of one client form a *crowd* (crowd.c), which has at most
 * one try and one waiter for each slot, however large it is.
 *
 *             all slots are taken             a slot has no waiter
 *   TRYING ------------------------> PARKED ------------------------> WAITING
 *      ^                               |                                 |
 *      `------- the time is up: a last pass -----------------------------'
 *
 * Trying: a *pass* asks for slots without waiting. The first slot is chosen at random, so that the
 * permits of several clients spread over the slots. It is asked for alone, since a free permit
 * should cost no more than a lock. The more slots were taken, the fewer are likely to be free among
 * the next ones, so the number asked for at once doubles: about one of them will be free, if any,
 * and log2 rounds show that the semaphore is full. A refusal counts for every pass that began
 * before the try was sent, so acquires that arrive or time out together share their tries.
 *
 * Parked: the acquire asks for nothing. Its *seat*, a lock that never asks the nodes, stands in for
 * it, so that closing, draining and reporting treat it like any lock that waits within the client.
 *
 * Waiting: in the queues of one or two slots at first. If every waiter joined every queue, the same
 * one would be first in each, all free slots would be reserved for it, and the semaphore would
 * grant no faster than a single lock. However, any slot may be released first, so the wait is
 * *widened* step by step: quickly if the queues that were joined last had no other waiter ahead,
 * and otherwise by one queue, after a delay that grows with the number of waiters ahead.
 *
 * No waiter starves. Between clients, every ticket carries the time at which the acquire began.
 * Within a crowd, a waiter that later ones keep overtaking gets the slot that served the last one.
 *
 * A slot that is not wanted any more may still be granted, as its callback may have been due
 * already: the slot is released in that callback. If the slot is wanted again before the callback,
 * it is asked for in the callback. */
#include "slots.h"

#include "../lock_parts.h"
#include "../validity.h"

#define FIRST_QUEUES 2
#define GROWTH 3
/* The time between two steps: enough to join a queue and to take over a free slot. */
#define STEP_US 10000
#define STEP_TRIPS 8
/* Waiters ahead beyond this number add no delay to the next step. */
#define AHEAD_MAX 64
/* The limit of that delay, because those waiters may be dead. */
#define DELAY_MAX_US 500000

static struct rlk_slots *slots_of(struct rlk_crowd_member *member)
{
	return RLK_CONTAINER_OF(member, struct rlk_slots, member);
}

static uint64_t bit_of(const struct rlk_slot *slot)
{
	return slot == &slot->slots->seat ? 0 : UINT64_C(1) << slot->index;
}

static uint64_t all_but(const struct rlk_crowd *crowd, uint64_t set)
{
	return UINT64_MAX >> (64 - crowd->count) & ~set;
}

static bool is_waiting(const struct rlk_slots *slots)
{
	return slots->member.list == &slots->crowd->waiting;
}

/* Returns the remaining wait, rounded up so that no slot gives up before the deadline. */
static uint64_t left_ms(const struct rlk_slots *slots)
{
	if (slots->deadline_us == RLK_NEVER) {
		return REDLOCK_WAIT_FOREVER;
	}
	return rlk_later(rlk_until(slots->deadline_us, rlk_now(slots->core)), 999) / 1000;
}

static uint64_t step_us(const struct rlk_slots *slots)
{
	return STEP_US + STEP_TRIPS * rlk_nodes_rtt_us(slots->core);
}

/* ---- Ending an acquire ----------------------------------------------------------------------- */

/* Allow other members to ask for the slots in @set. */
static void give_back(struct rlk_slots *slots, uint64_t set)
{
	*(is_waiting(slots) ? &slots->crowd->covered : &slots->crowd->tried) &= ~set;
	slots->asked &= ~set;
}

static void leave(struct rlk_slots *slots)
{
	struct rlk_slot *slot;

	rlk_timer_stop(&slots->core->timers, &slots->alarm);
	for (slot = &slots->seat; slot != NULL; slot = slot->next) {
		if (slot->state == RLK_SLOT_ASKED) {
			slots->user->cancel(slot);
		}
		if (slot->state == RLK_SLOT_ASKED || slot->state == RLK_SLOT_AWAITED) {
			slot->state = RLK_SLOT_LEAVING;
		}
	}
	if (slots->crowd != NULL) {
		give_back(slots, slots->asked);
		rlk_crowd_move(&slots->member, NULL);
		slots->crowd = NULL;
	}
}

/* done() is called from a callback of one of the acquire's locks, which is running or due. */
static void end_acquire(struct rlk_slot *outcome_slot, int status)
{
	struct rlk_slots *slots = outcome_slot->slots;

	leave(slots);
	slots->ended = true;
	slots->outcome_slot = outcome_slot;
	slots->status = status;
}

/* ---- Asking for slots ------------------------------------------------------------------------ */

/* Returns false if this has ended the acquire. */
static bool ask(struct rlk_slot *slot)
{
	struct rlk_slots *slots = slot->slots;
	int status;

	if (slot->state == RLK_SLOT_LEAVING) {
		slot->state = RLK_SLOT_AWAITED;
		return true;
	}
	slot->lock->is_slot = true;
	status = slot == &slots->seat
			 ? slots->user->park(slot, slots->deadline_us)
			 : slots->user->acquire(slot, is_waiting(slots) ? left_ms(slots) : 0);
	if (status != 0) {
		end_acquire(slot, status);
		return false;
	}
	slot->state = RLK_SLOT_ASKED;
	/* The lock's ticket and its wait for a quorum count from the start of the acquire. */
	slot->lock->asked_us = slots->asked_us;
	return true;
}

/* Find or create a slot. Returns NULL if this has ended the acquire. */
static struct rlk_slot *slot_at(struct rlk_slots *slots, unsigned index)
{
	struct rlk_slot **at = &slots->seat.next;
	int status;

	while (*at != NULL && (*at)->index != index) {
		at = &(*at)->next;
	}
	status = *at == NULL ? slots->user->create(slots, index, at) : 0;
	if (status != 0) {
		end_acquire(&slots->seat, status);
	}
	return *at;
}

/* Ask for @more slots of @set, or for all of them if it has fewer. */
static void ask_more(struct rlk_slots *slots, uint64_t set, unsigned more)
{
	struct rlk_slot *slot;
	unsigned i, index;

	slots->latest = 0;
	for (i = 0; i < slots->count && more > 0; i++) {
		index = (slots->first + i) % slots->count;
		if ((set >> index & 1) == 0) {
			continue;
		}
		slot = slot_at(slots, index);
		if (slot == NULL || !ask(slot)) {
			return;
		}
		rlk_crowd_asked(slots->crowd, index, slot->lock, is_waiting(slots));
		slots->asked |= bit_of(slot);
		slots->latest |= bit_of(slot);
		more--;
	}
}

/* ---- Trying ---------------------------------------------------------------------------------- */

/* Ranks refusals, so that the most important one is reported. "Held" concerns only one slot,
 * whereas a missing quorum is an outage that the program must learn of. Returns 0 for an error that
 * is not a refusal and fails the acquire immediately. */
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

static void note_refusal(struct rlk_slot *slot, int status)
{
	struct rlk_slots *slots = slot->slots;

	slots->refused |= bit_of(slot);
	if (weight_of(status) > weight_of(slots->status)) {
		slots->status = status;
		slots->outcome_slot = slot;
	}
}

static void forget_refusals(struct rlk_slots *slots)
{
	slots->refused = 0;
	slots->status = 0;
	slots->outcome_slot = &slots->seat;
}

/* Fail the acquire, because no slot is free and no time is left. @shared is the set of slots that
 * have refused other members. */
static void give_up(struct rlk_slots *slots, uint64_t shared)
{
	unsigned i;

	for (i = 0; i < slots->count; i++) {
		if ((shared >> i & 1) != 0) {
			note_refusal(&slots->seat, slots->crowd->slot[i].status);
		}
	}
	if (slots->outcome_slot == &slots->seat && shared != 0) {
		slots->seat.index =
			rlk_crowd_explain(slots->crowd, slots->status, slots->seat.lock);
	}
	if (slots->deadline_us != 0 && weight_of(slots->status) <= weight_of(REDLOCK_EHELD)) {
		slots->status = REDLOCK_ETIMEDOUT;
	}
	end_acquire(slots->outcome_slot, slots->status);
}

static void begin_pass(struct rlk_slots *slots)
{
	rlk_timer_stop(&slots->core->timers, &slots->alarm);
	slots->pass = ++slots->crowd->passes;
	rlk_crowd_move(&slots->member, &slots->crowd->trying);
}

static void park(struct rlk_slots *slots)
{
	slots->in_queue = true;
	forget_refusals(slots);
	rlk_crowd_move(&slots->member, &slots->crowd->parked);
	rlk_timer_set(&slots->core->timers, &slots->alarm, slots->deadline_us);
}

/* Returns false if the pass has to wait for the tries of other members. As with a lock, an acquire
 * that may wait relies on what its client knows to be @taken, and one that may not asks anyway. */
static bool continue_pass(struct rlk_slots *slots, uint64_t taken, bool may_park)
{
	struct rlk_crowd *crowd = slots->crowd;
	bool has_time = left_ms(slots) > 0;
	uint64_t shared = rlk_crowd_refusals(crowd, slots->pass) & ~slots->refused;
	uint64_t reserved = crowd->parked.count > 0 ? UINT64_MAX : crowd->covered;
	uint64_t skipped = (slots->deadline_us != 0 ? taken : 0) | (has_time ? reserved : 0);
	uint64_t open = all_but(crowd, slots->refused | shared | skipped);
	unsigned more = (unsigned)__builtin_popcountll(slots->refused) + 1;

	if ((open & ~crowd->tried) != 0) {
		ask_more(slots, open & ~crowd->tried, slots->in_queue ? slots->count : more);
	} else if (open != 0 || (has_time && !may_park)) {
		return false;
	} else if (has_time) {
		park(slots);
	} else {
		give_up(slots, shared);
	}
	return true;
}

static void serve_trying(struct rlk_crowd *crowd)
{
	struct rlk_crowd_member *member = crowd->trying.first, *next;
	uint64_t taken = member != NULL ? rlk_crowd_taken(crowd) : 0;
	bool may_park = true;
	struct rlk_slots *slots;

	for (; member != NULL; member = next) {
		next = member->behind;
		slots = slots_of(member);
		if (slots->asked == 0 && !continue_pass(slots, taken, may_park)) {
			break;
		}
		/* A member that asks on behalf of the others must not lose its position. */
		may_park &= slots->asked == 0 || slots->deadline_us == 0 || slots->in_queue;
	}
}

/* ---- Waiting --------------------------------------------------------------------------------- */

static void join_queues(struct rlk_slots *slots, uint64_t set, unsigned more)
{
	rlk_timer_stop(&slots->core->timers, &slots->alarm);
	slots->joined_us = rlk_now(slots->core);
	slots->overtaken = 0;
	ask_more(slots, set, more);
}

/* Returns how many locks are known to wait ahead of this one, in this client and on the nodes. */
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

static void widen(struct rlk_slots *slots, uint64_t now_us)
{
	uint64_t delay_us, due_us, open = all_but(slots->crowd, slots->crowd->covered);
	unsigned ahead, max_ahead = 0, joined = (unsigned)__builtin_popcountll(slots->latest);
	const struct rlk_slot *slot;

	for (slot = slots->seat.next; slot != NULL; slot = slot->next) {
		ahead = (slots->latest & bit_of(slot)) != 0 ? count_ahead(slot->lock) : 0;
		max_ahead = ahead > max_ahead ? ahead : max_ahead;
	}
	delay_us = max_ahead * step_us(slots);
	due_us = rlk_later(slots->joined_us, delay_us < DELAY_MAX_US ? delay_us : DELAY_MAX_US);
	if (now_us < due_us) {
		rlk_timer_set(&slots->core->timers, &slots->alarm, due_us);
	} else if (open != 0 && slots->crowd->parked.count == 0 && left_ms(slots) > 0) {
		join_queues(slots, open, max_ahead == 0 ? GROWTH * joined : 1);
	}
}

/* Call before @winner gets its permit. Returns a waiter that has been overtaken too often, or NULL
 * if there is none. */
static struct rlk_slots *overtake(struct rlk_slots *winner)
{
	struct rlk_crowd_list *waiting = &winner->crowd->waiting;
	struct rlk_slots *starved = NULL;
	struct rlk_crowd_member *member;

	for (member = waiting->first; member != NULL && member != &winner->member;
	     member = member->behind) {
		if (++slots_of(member)->overtaken >= waiting->count && starved == NULL &&
		    left_ms(slots_of(member)) > 0) {
			starved = slots_of(member);
		}
	}
	return starved;
}

/* The first parked member is next, unless it is about to time out. If the whole crowd is about to
 * time out, each member would join a queue only to leave it again, whereas the last one stays until
 * the end. */
static struct rlk_slots *next_waiter(const struct rlk_crowd *crowd)
{
	struct rlk_slots *first = slots_of(crowd->parked.first),
			 *last = slots_of(crowd->parked.last);
	bool is_late = rlk_until(first->deadline_us, rlk_now(crowd->core)) < step_us(first);

	return is_late && last->deadline_us > first->deadline_us ? last : first;
}

/* Find a waiter for each slot that has none: a parked member, or else one that widens its wait. */
static void serve_waiting(struct rlk_crowd *crowd)
{
	struct rlk_crowd_member *member;
	struct rlk_slots *slots;
	uint64_t open;

	while ((open = all_but(crowd, crowd->covered)) != 0 && crowd->parked.count > 0) {
		slots = next_waiter(crowd);
		rlk_crowd_move(&slots->member, &crowd->waiting);
		join_queues(slots, open, crowd->parked.count == 0 ? FIRST_QUEUES : 1);
	}
	for (member = crowd->waiting.first; member != NULL && open != 0; member = member->behind) {
		slots = slots_of(member);
		if (!slots->alarm.armed && left_ms(slots) > 0) {
			rlk_timer_set(&crowd->core->timers, &slots->alarm,
				      rlk_later(slots->joined_us, step_us(slots)));
		}
	}
}

/* ---- Serving the crowd ----------------------------------------------------------------------- */

/* Advance every member that can proceed. This and serve_soon() free the crowd if it is empty. */
static void serve(struct rlk_crowd *crowd)
{
	serve_trying(crowd);
	serve_waiting(crowd);
	rlk_crowd_free_if_empty(crowd);
}

static void on_serve(struct rlk_timer *timer, uint64_t now_us)
{
	(void)now_us;
	serve(RLK_CONTAINER_OF(timer, struct rlk_crowd, serve));
}

/* Serve the crowd in the next turn of the loop. Whatever has stopped one member may stop all the
 * others in this turn, so none should start yet. */
static void serve_soon(struct rlk_crowd *crowd)
{
	if (!crowd->serve.armed) {
		crowd->serve.fire = on_serve;
		rlk_timer_set(&crowd->core->timers, &crowd->serve,
			      rlk_later(rlk_now(crowd->core), RLK_NEXT_TURN_US));
	}
	rlk_crowd_free_if_empty(crowd);
}

/* An acquire must always have a lock with a pending callback, so it parks its seat when it is not
 * asking for any slot. The seat stays parked until the acquire finishes. */
static void take_seat_if_idle(struct rlk_slots *slots)
{
	enum rlk_slot_state state = slots->seat.state;
	struct rlk_crowd *crowd = slots->crowd;

	if (slots->asked == 0 && (state == RLK_SLOT_IDLE || state == RLK_SLOT_LEAVING) &&
	    !ask(&slots->seat) && crowd != NULL) {
		serve_soon(crowd);
	}
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void on_alarm(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_slots *slots = RLK_CONTAINER_OF(timer, struct rlk_slots, alarm);
	struct rlk_crowd *crowd = slots->crowd;

	if (is_waiting(slots)) {
		widen(slots, now_us);
	} else {
		begin_pass(slots);
	}
	serve_soon(crowd);
}

int rlk_slots_acquire(struct rlk_slots *slots, uint64_t wait_ms)
{
	if (slots->core->closing || slots->core->draining) {
		return REDLOCK_ECLOSED;
	}
	slots->asked_us = rlk_now(slots->core);
	slots->deadline_us = wait_ms == 0 ? 0 : rlk_later(slots->asked_us, rlk_us(wait_ms));
	slots->attempts = slots->seat.index = 0;
	slots->in_queue = false;
	slots->first = (unsigned)(rlk_random(&slots->core->random) % slots->count);
	forget_refusals(slots);
	slots->crowd = rlk_crowd_of(slots->seat.lock, slots->count);
	if (slots->crowd == NULL) {
		end_acquire(&slots->seat, REDLOCK_ENOMEM);
	} else {
		begin_pass(slots);
		serve(slots->crowd);
	}
	take_seat_if_idle(slots);
	if (slots->ended) {
		leave(slots); /* The seat's callback reports the outcome. */
	}
	return 0;
}

void rlk_slots_cancel(struct rlk_slots *slots)
{
	struct rlk_crowd *crowd = slots->crowd;

	slots->ended = false;
	if (crowd != NULL) {
		leave(slots);
		serve_soon(crowd);
	}
}

/* The slot gets its next waiter before the user is notified, so that the lease can be handed
 * over. */
static void granted(struct rlk_slot *slot)
{
	struct rlk_crowd *crowd = slot->slots->crowd;
	struct rlk_slots *starved = overtake(slot->slots);

	slot->state = RLK_SLOT_HELD;
	end_acquire(slot, 0);
	if (starved != NULL && (crowd->covered & bit_of(slot)) == 0) {
		join_queues(starved, bit_of(slot), 1);
	}
	serve(crowd);
}

static void refused(struct rlk_slot *slot, int status)
{
	struct rlk_slots *slots = slot->slots;
	struct rlk_crowd *crowd = slots->crowd;

	slot->state = RLK_SLOT_IDLE;
	/* A wait that fails before its deadline has found no quorum, which all slots need. */
	if (weight_of(status) == 0 || slot == &slots->seat ||
	    (is_waiting(slots) && left_ms(slots) > 0)) {
		end_acquire(slot, status);
		serve_soon(crowd);
		return;
	}
	give_back(slots, bit_of(slot));
	note_refusal(slot, status);
	if (!is_waiting(slots)) {
		rlk_crowd_refused(crowd, slot->index, slot->lock, status);
	} else if (slots->asked == 0) {
		begin_pass(slots);
	}
	serve(crowd);
	if (!slots->ended) {
		take_seat_if_idle(slots);
	}
}

static void report_if_ended(struct rlk_slots *slots)
{
	if (slots->ended) {
		slots->ended = false;
		slots->user->done(slots->outcome_slot, slots->status);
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
	slot->slots->attempts += slot->lock->attempts;
	if (status == 0) {
		granted(slot);
	} else {
		refused(slot, status);
	}
	report_if_ended(slot->slots);
	return true;
}

void rlk_slot_vacated(struct rlk_slot *slot)
{
	struct rlk_crowd *crowd = slot->slots->crowd;
	bool awaited = slot->state == RLK_SLOT_AWAITED;

	slot->state = RLK_SLOT_IDLE;
	if (awaited && !ask(slot)) {
		serve_soon(crowd);
	}
	report_if_ended(slot->slots);
}

void rlk_slots_init(struct rlk_slots *slots, struct rlk_lock *seat,
		    const struct rlk_slots_user *user, unsigned count)
{
	*slots = (struct rlk_slots){.core = seat->core, .user = user, .count = count};
	slots->seat = (struct rlk_slot){.slots = slots, .lock = seat};
	slots->alarm.fire = on_alarm;
}
