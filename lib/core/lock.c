/* lock.c - what the user may ask of a lock, and when.
 *
 * These functions refuse what cannot be done, note what is wanted, and leave the rest to steps.c.
 */
#include "lock.h"

#include <assert.h>
#include <string.h>

#include "base/list.h"
#include "base/names.h"
#include "lock_parts.h"
#include "validity.h"
#include "votes.h"

void rlk_lock_init(struct rlk_lock *lock, struct rlk_core *core, struct rlk_name *name,
		   const struct rlk_lock_config *config, const struct rlk_lock_user *user)
{
	char *token = (char *)lock + rlk_lock_size(core->room, 0);

	lock->core = core;
	lock->name = name;
	lock->config = *config;
	if (config->token_len > 0) {
		lock->config.token = memcpy(token, config->token, config->token_len);
	}
	lock->user = user;
	rlk_lock_set_alarm(lock);
	atomic_init(&lock->valid_until_us, 0);
}

void rlk_lock_enter(struct rlk_lock *lock)
{
	lock->name->shared = lock->config.shared;
	lock->name = rlk_name_intern(lock->core, lock->name);
	RLK_LIST_ADD(lock->core->locks, lock);
}

/* Release what an idle lock still has of a lost lease. */
static void release_remains(struct rlk_lock *lock)
{
	if (lock->state == RLK_IDLE && lock->attempt != NULL) {
		rlk_lock_end(lock, 0);
	}
}

int rlk_lock_acquire(struct rlk_lock *lock, uint64_t wait_ms)
{
	if (lock->core->closing || lock->core->draining) {
		return REDLOCK_ECLOSED;
	}
	/* One after the other: refuse until the events of the last operation are delivered. The end
	 * of an earlier lease must not be taken for the end of this one. */
	if (lock->state != RLK_IDLE || rlk_event_is_due(lock, RLK_ACQUIRED) ||
	    rlk_event_is_due(lock, RLK_EXTENDED) || rlk_event_is_due(lock, RLK_RELEASED) ||
	    rlk_event_is_due(lock, RLK_LOST)) {
		return REDLOCK_EBUSY;
	}
	release_remains(lock);
	lock->asked_us = rlk_now(lock->core);
	lock->attempts = lock->failures = 0;
	lock->reason = 0;
	lock->is_hindered = false;
	lock->way = REDLOCK_WAY_NONE;
	lock->acquiring = (struct rlk_acquiring){
		.deadline_us = wait_ms == 0 ? 0 : rlk_later(lock->asked_us, rlk_us(wait_ms)),
	};
	rlk_lock_run(lock, rlk_step(RLK_WANT, 0));
	return 0;
}

int rlk_lock_park(struct rlk_lock *lock, uint64_t deadline_us)
{
	if (lock->core->closing || lock->core->draining) {
		return REDLOCK_ECLOSED;
	}
	lock->acquiring = (struct rlk_acquiring){.deadline_us = deadline_us};
	rlk_lock_run(lock, rlk_step(RLK_PARK, 0));
	return 0;
}

/* End the lease if the clock says that it is over: its alarm may not have fired yet. */
static bool end_if_over(struct rlk_lock *lock, uint64_t now_us)
{
	uint64_t valid_us = atomic_load(&lock->valid_until_us);

	if (valid_us == 0 || now_us < rlk_over_us(valid_us)) {
		return false;
	}
	rlk_lock_run(lock, rlk_lease_alarm(lock, now_us));
	return true;
}

int rlk_lock_extend(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core);

	if (lock->core->closing) {
		return REDLOCK_ECLOSED;
	}
	if (lock->user_extends || rlk_event_is_due(lock, RLK_EXTENDED) ||
	    rlk_event_is_due(lock, RLK_LOST) || rlk_lock_is_in_transit(lock)) {
		return REDLOCK_EBUSY;
	}
	if (end_if_over(lock, now_us)) {
		return REDLOCK_EEXPIRED;
	}
	if (lock->state == RLK_IDLE) {
		if (lock->config.token_len == 0) {
			return REDLOCK_EEXPIRED;
		}
		if (lock->core->draining) {
			return REDLOCK_ECLOSED;
		}
		/* Go on with the lease of another process: it is ours as soon as a quorum has
		 * lengthened it. No node is given the key before that, since it is not known yet to
		 * be valid. */
		if (!rlk_lock_adopt(lock)) {
			return REDLOCK_ENOMEM;
		}
	}
	lock->user_extends = true;
	lock->asked_us = now_us;
	lock->attempts = 0;
	if (lock->state != RLK_EXTENDING) { /* Else the renewal under way is what was asked for. */
		rlk_lock_run(lock, rlk_step(RLK_RENEW, 0));
	}
	return 0;
}

int rlk_lock_release(struct rlk_lock *lock, bool tell)
{
	if (lock->core->closing) {
		return REDLOCK_ECLOSED;
	}
	if (rlk_lock_is_in_transit(lock)) {
		return REDLOCK_EBUSY;
	}
	lock->asked_us = rlk_now(lock->core);
	end_if_over(lock, lock->asked_us);
	release_remains(lock);
	if (lock->attempt == NULL && (lock->config.token_len == 0 || lock->has_left)) {
		return REDLOCK_EEXPIRED;
	}
	if (lock->attempt == NULL && !rlk_lock_adopt(lock)) {
		return REDLOCK_ENOMEM;
	}
	lock->user_releases = tell;
	rlk_event_withdraw_lease(lock);
	rlk_lock_run(lock, rlk_step(RLK_RELEASE, 0));
	return 0;
}

/* The user gives up the lease, but not its keys. Returns 0 if there is one to give up. */
static int prepare_to_leave(struct rlk_lock *lock)
{
	uint64_t now_us = rlk_now(lock->core);

	if (lock->core->closing) {
		return REDLOCK_ECLOSED;
	}
	if (rlk_lock_is_in_transit(lock) || rlk_lock_is_adopting(lock)) {
		return REDLOCK_EBUSY;
	}
	end_if_over(lock, now_us);
	if (lock->state == RLK_IDLE) {
		return REDLOCK_EEXPIRED;
	}
	rlk_event_withdraw_lease(lock);
	return 0;
}

int rlk_lock_leave(struct rlk_lock *lock)
{
	int status = prepare_to_leave(lock);

	if (status == 0) {
		lock->has_left = true;
		rlk_lock_run(lock, rlk_step(RLK_LEAVE, 0));
	}
	return status;
}

int rlk_lock_keep(struct rlk_lock *lock)
{
	int status = prepare_to_leave(lock);

	if (status == 0) {
		lock->asked_us = rlk_now(lock->core);
		lock->has_left = lock->user_releases = true;
		rlk_lock_run(lock, rlk_step(RLK_KEEP, 0));
	}
	return status;
}

void rlk_lock_stop_renewing(struct rlk_lock *lock)
{
	lock->config.auto_renew = lock->config.renews_unasked = false;
	if (lock->state == RLK_HELD || lock->state == RLK_EXTENDING) {
		lock->holding.renew_us = RLK_NEVER;
	}
}

int rlk_lock_remember(struct rlk_lock *lock, uint32_t duration_ms)
{
	/* A supplied token may be used again, by a lease whose keys the record would then delete.
	 */
	int status = lock->config.token_len > 0 || lock->config.shared ? REDLOCK_EUNSUPPORTED
								       : prepare_to_leave(lock);

	if (status == 0) {
		lock->asked_us = rlk_now(lock->core);
		lock->record_until_us = rlk_later(lock->asked_us, rlk_us(duration_ms));
		lock->user_releases = true;
		rlk_lock_run(lock, rlk_step(RLK_REMEMBER, 0));
	}
	return status;
}

void rlk_lock_check_expiry(struct rlk_lock *lock)
{
	end_if_over(lock, rlk_now(lock->core));
}

int rlk_lock_cancel(struct rlk_lock *lock)
{
	if (!rlk_lock_wants(lock) && !lock->user_extends && !lock->adoption_untold) {
		return REDLOCK_EINVAL;
	}
	rlk_lock_run(lock, rlk_step(RLK_CANCEL, 0));
	return 0;
}

void rlk_lock_told(struct rlk_lock *lock, enum rlk_event news, int status)
{
	bool begins_lease = news == RLK_ACQUIRED || (news == RLK_EXTENDED && lock->adoption_untold);

	if (begins_lease && status == 0) {
		lock->adoption_untold &= news != RLK_EXTENDED;
	} else if (begins_lease) {
		/* The user never had this lease, and must not be told of its end. */
		rlk_event_withdraw_lease(lock);
		rlk_lock_end(lock, REDLOCK_ECANCELED);
	}
}

void rlk_lock_hold_back(struct rlk_lock *lock, bool held_back)
{
	bool goes_on = lock->acquiring.held_back && !held_back;

	lock->acquiring.held_back = held_back;
	if (held_back && lock->state == RLK_WAITING) {
		rlk_lock_run(lock, rlk_step(RLK_BACK_OFF, 0));
	} else if (goes_on && lock->state == RLK_PAUSING) {
		rlk_timer_set(&lock->core->timers, &lock->alarm,
			      rlk_later(rlk_now(lock->core), RLK_NEXT_TURN_US));
	}
}

void rlk_lock_prolong_wait(struct rlk_lock *lock, uint64_t until_us)
{
	rlk_raise_to(&lock->acquiring.deadline_us, until_us);
	if (lock->state == RLK_QUEUED || lock->state == RLK_PAUSING) {
		rlk_lock_wake_at(lock, RLK_NEVER);
	}
}

void rlk_lock_end(struct rlk_lock *lock, int status)
{
	rlk_lock_run(lock, rlk_step(RLK_END, status));
}

void rlk_lock_free(struct rlk_lock *lock)
{
	assert(!lock->freed);
	rlk_lock_end(lock, REDLOCK_ECANCELED);
	lock->freed = true;
	rlk_event_end(lock);
}

void rlk_core_renew(struct rlk_core *core)
{
	uint64_t now_us = rlk_now(core);
	struct rlk_lock *lock;

	if (rlk_timers_next_us(&core->timers) > now_us) {
		return;
	}
	for (lock = core->locks; lock != NULL; lock = lock->next) {
		if (lock->state == RLK_HELD && lock->alarm.armed && lock->alarm.at_us <= now_us) {
			rlk_timer_stop(&core->timers, &lock->alarm);
			lock->alarm.fire(&lock->alarm, now_us);
		}
	}
}

void rlk_core_drain(struct rlk_core *core)
{
	struct rlk_lock *lock;

	core->draining = true;
	for (lock = core->locks; lock != NULL; lock = lock->next) {
		if (rlk_lock_wants(lock)) {
			rlk_lock_end(lock, REDLOCK_ECLOSED);
		}
	}
}

static bool is_any(const struct rlk_core *core, bool (*test)(const struct rlk_lock *))
{
	const struct rlk_lock *lock = core->locks;

	while (lock != NULL && !test(lock)) {
		lock = lock->next;
	}
	return lock != NULL;
}

static bool is_in_use(const struct rlk_lock *lock)
{
	return lock->state != RLK_IDLE || lock->events != 0 || lock->delivered != 0;
}

bool rlk_core_is_drained(const struct rlk_core *core)
{
	return !is_any(core, is_in_use);
}

static bool is_awaited(const struct rlk_lock *lock)
{
	if (rlk_lock_renews_by_default(lock) && atomic_load(&lock->valid_until_us) != 0) {
		return lock->user_extends || lock->events != 0 || lock->delivered != 0;
	}
	return is_in_use(lock);
}

bool rlk_core_is_at_rest(const struct rlk_core *core)
{
	return !is_any(core, is_awaited);
}

void rlk_core_close(struct rlk_core *core)
{
	struct rlk_lock *lock;

	core->closing = true;
	for (lock = core->locks; lock != NULL; lock = lock->next) {
		rlk_lock_run(lock, rlk_step(RLK_CLOSE, REDLOCK_ECLOSED));
	}
	rlk_notices_close(core);
}

static bool has_attempt(const struct rlk_lock *lock)
{
	return lock->attempt != NULL;
}

bool rlk_core_has_scopes(const struct rlk_core *core)
{
	return is_any(core, has_attempt);
}
