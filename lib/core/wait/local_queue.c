/* local_queue.c - the locks of one client that want the same resource wait in a queue.
 *
 *   keeper: holds the lease, or is the one that tries for it
 *      |
 *   first waiter <-> second <-> ... <-> last
 *
 * One lock talks to the nodes; the others cost no traffic, and get their turn in the order in which
 * they came. The keeper's lease may pass to the next waiter directly, but neither often nor long:
 * other clients wait too. So after a while this client releases the lease for good, and stays away
 * for a moment before it tries again.
 *
 * A lock that tries once, without waiting, asks the nodes and is in no queue.
 *
 * Readers have a queue of their own, which they enter only after a refusal, and meet this client's
 * writers only on the nodes. Their keeper stays the keeper until it has its lease, which is never
 * handed over. That begins the *turn* of all readers behind it: each asks for its own lease, ahead
 * of any waiting writers. Readers that come later wait for the next turn. So a crowd of readers has
 * one ticket on the nodes, and leaves only one behind if its process crashes. */
#include "local_queue.h"

#include "../lock_parts.h"
#include "../validity.h"
#include "gather.h"

/* Clients that poll would hardly ever try within one round trip. So on every 64th yield this client
 * stays away for longer. */
#define LONG_YIELD_EVERY 64

static void begin_anew(struct rlk_name *name, uint64_t now_us)
{
	name->turns = 0;
	name->kept_since_us = now_us;
}

bool rlk_local_queue_join(struct rlk_lock *lock)
{
	struct rlk_name *name = lock->name;

	if (lock->config.shared) {
		return false;
	}
	if (name->keeper == NULL && name->waiting.first == NULL) {
		name->keeper = lock;
		name->why = 0;
		begin_anew(name, lock->asked_us);
		return false;
	}
	rlk_queue_append(&name->waiting, lock);
	return true;
}

void rlk_local_queue_keep(struct rlk_lock *lock)
{
	lock->name->why = REDLOCK_EHELD;
	if (lock->name->keeper == NULL) {
		lock->name->keeper = lock;
		begin_anew(lock->name, lock->round.start_us);
	}
}

/* Hand over, but neither often nor long: other clients wait, too. */
static bool is_spent(const struct rlk_lock *lock, uint64_t now_us)
{
	const struct rlk_name *name = lock->name;
	uint32_t ttl_ms = lock->config.ttl_ms;

	return name->turns >= lock->core->config.hand_max ||
	       now_us >= rlk_later(name->kept_since_us, rlk_us(ttl_ms));
}

bool rlk_local_queue_must_yield(const struct rlk_lock *lock)
{
	const struct rlk_name *name = lock->name;

	return name->keeper == lock && name->waiting.first != NULL &&
	       is_spent(name->waiting.first, rlk_now(lock->core));
}

uint64_t rlk_local_queue_away_until_us(const struct rlk_lock *lock)
{
	struct rlk_name *name = lock->name;
	uint64_t now_us = rlk_now(lock->core), share_us, most_us;

	if (lock->config.shared || !is_spent(lock, now_us)) {
		return 0;
	}
	share_us = rlk_until(now_us, name->kept_since_us) / 2;
	begin_anew(name, now_us);
	if (++name->yields % LONG_YIELD_EVERY != 0 || name->contended) {
		return 0;
	}
	most_us = rlk_us(lock->core->config.retry_max_ms);
	return rlk_later(now_us, share_us < most_us ? share_us : most_us);
}

struct rlk_lock *rlk_local_queue_next(struct rlk_name *name)
{
	struct rlk_lock *lock = name->waiting.first;

	RLK_INVARIANT(lock != NULL && lock->state == RLK_QUEUED);
	rlk_queue_remove(&name->waiting, lock);
	name->keeper = lock;
	name->turns++;
	if (name->why == REDLOCK_EHELD) {
		lock->acquiring.last_status = REDLOCK_EHELD;
	}
	return lock;
}

void rlk_local_queue_leave(struct rlk_lock *lock)
{
	struct rlk_name *name = lock->name;

	if (lock == name->waiting.first || lock->ahead != NULL) {
		rlk_queue_remove(&name->waiting, lock);
	} else if (lock == name->keeper) {
		name->keeper = NULL;
	}
}

/* The lease under such a token cannot be handed over, nor its token be exchanged. */
static bool has_token_of_its_own(const struct rlk_lock *lock)
{
	return lock->config.token_len > 0 || lock->config.ttl_in_token;
}

struct rlk_lock *rlk_local_queue_succeed(struct rlk_lock *lock, uint64_t now_us)
{
	struct rlk_name *name = lock->name;
	const struct rlk_lock *heir = name->waiting.first;

	if (name->keeper != lock || heir == NULL || has_token_of_its_own(lock) ||
	    has_token_of_its_own(heir) || is_spent(heir, now_us)) {
		return NULL;
	}
	/* A lock on several resources meets this queue only on the nodes. */
	if (rlk_gather_wants(lock->core, name)) {
		return NULL;
	}
	/* Whoever was given the token could adopt or release the next waiter's lease with it. */
	if (lock->attempt->disclosed) {
		return NULL;
	}
	/* The next waiter's TTL must not exceed the longest that the lease has had: an old
	 * extension from a broken connection may still arrive, and on a node without scripts it
	 * would shorten the key. */
	if (heir->config.ttl_ms > lock->attempt->longest_ms) {
		return NULL;
	}
	return rlk_local_queue_next(name);
}

/* ---- Readers --------------------------------------------------------------------------------- */

bool rlk_local_queue_follow(struct rlk_lock *reader)
{
	struct rlk_name *name = reader->name;

	/* A supplied token allows no ticket, so such a reader polls by itself. */
	if (reader->config.token_len > 0) {
		return false;
	}
	if (name->keeper == NULL) {
		name->keeper = reader;
		name->why = reader->acquiring.last_status;
	}
	if (name->keeper == reader) {
		return false;
	}
	rlk_queue_append(&name->waiting, reader);
	return true;
}

void rlk_local_queue_begin_turn(struct rlk_lock *keeper, uint64_t now_us)
{
	const struct rlk_ticket *ticket = &keeper->attempt->ticket;

	/* A keeper that has skipped the nodes' queues only continues a turn. */
	if (ticket->seq == 0 || ticket->since_us != 0) {
		begin_anew(keeper->name, now_us);
	}
	keeper->name->keeper = NULL;
}

bool rlk_local_queue_has_turn(const struct rlk_name *name)
{
	const struct rlk_lock *first = name->waiting.first;

	return first != NULL && first->asked_us <= name->kept_since_us;
}
