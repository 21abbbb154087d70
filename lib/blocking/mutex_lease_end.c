/* mutex_lease_end.c - follows the lease of a mutex until it ends.
 *
 * The mutex intercepts on_at_risk and on_lost before they reach the program. It uses them to
 * complete watches, to run postponed operations, to remember why the lease was lost, and to free
 * itself if it is detached. */
#include <stdlib.h>
#include <string.h>

#include "../client/client.h"
#include "../client/explain.h"
#include "../client/lock_handle.h"
#include "../lock/lock.h"
#include "../lock/permit.h"
#include "call.h"
#include "mutex.h"

/* ---- Watches --------------------------------------------------------------------------------- */

/* Complete @all watches, or only those that wait for a risk. Returns true if there were any. */
static bool complete_watches(struct redlock_mutex *mutex, bool all, int status)
{
	struct rlk_watch **at = &mutex->watches, *watch;
	bool any = false;

	while ((watch = *at) != NULL) {
		if (all || watch->until_at_risk) {
			*at = watch->next;
			watch->done(watch, status);
			any = true;
		} else {
			at = &watch->next;
		}
	}
	return any;
}

void rlk_mutex_forget_lease(struct redlock_mutex *mutex)
{
	mutex->has_lease = false;
	mutex->risk_unreported = mutex->loss_untold = false;
	if (mutex->loss != 0) {
		free(mutex->loss_text);
		mutex->loss_text = NULL;
		mutex->loss = 0;
	}
	rlk_adoption_revoke(mutex);
	complete_watches(mutex, true, REDLOCK_ECANCELED);
}

/* ---- Callbacks of the lock ------------------------------------------------------------------- */

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct redlock_mutex *mutex = lock->mutex;
	struct redlock_error why;

	rlk_explain(&why, lock->client, NULL, 0, status, report);
	free(mutex->risk_text);
	mutex->risk_text = strdup(why.text);
	mutex->risk_unreported = !complete_watches(mutex, false, status);
	if (mutex->on_at_risk != NULL) {
		mutex->on_at_risk(lock, status, report, data);
	}
}

/* The report is valid only during on_lost, so save its text for the operations that fail later.
 * Without memory for that, they report only the status. */
static void save_loss(struct redlock_mutex *mutex, int status, const struct redlock_report *report)
{
	struct redlock_error why;

	rlk_explain(&why, mutex->lock->client, report->resource, report->resource_len, status,
		    report);
	free(mutex->loss_text);
	mutex->loss_text = strdup(why.text);
	mutex->loss = status;
}

/* Unless the mutex is detached, the program's callback may free it. */
static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct redlock_mutex *mutex = lock->mutex;
	bool detached = mutex->state == RLK_MUTEX_DETACHED;

	mutex->has_lease = false;
	mutex->loss_untold = status == REDLOCK_EEXPIRED || status == REDLOCK_ELOST;
	save_loss(mutex, status, report);
	complete_watches(mutex, true, status);
	rlk_calls_run_all(rlk_mutex_pop_postponed(mutex));
	if (mutex->on_lost != NULL) {
		mutex->on_lost(lock, status, report, data);
	}
	if (detached) {
		rlk_mutex_finish_free(mutex);
		rlk_mutex_drop_handle(mutex);
	}
}

/* The locks of a permit all have the same options. */
static const struct rlk_lock *any_core(const struct redlock_lock *lock)
{
	return lock->is_permit ? rlk_permit_of(lock)->slots.seat.lock : &lock->core;
}

void rlk_mutex_listen(struct redlock_mutex *mutex)
{
	struct redlock_lock *lock = mutex->lock;

	lock->mutex = mutex;
	mutex->renews = any_core(lock)->config.auto_renew;
	mutex->on_at_risk = lock->cb[RLK_AT_RISK];
	mutex->on_lost = lock->cb[RLK_LOST];
	lock->cb[RLK_AT_RISK] = on_at_risk;
	lock->cb[RLK_LOST] = on_lost;
}

/* Returns true if the lease has been renewed since the last on_at_risk. */
static bool is_renewed(const struct redlock_mutex *mutex)
{
	const struct rlk_lock *core = rlk_mutex_core(mutex);
	uint64_t valid_us = core == NULL ? 0 : atomic_load(&core->valid_until_us);

	return valid_us != 0 && valid_us != core->holding.warned_of_us;
}

/* Each risk is reported once, so that a program can begin the next watch right after it. */
void rlk_mutex_watch(struct redlock_mutex *mutex, struct rlk_watch *watch)
{
	if (watch->until_at_risk && mutex->risk_unreported && !is_renewed(mutex)) {
		mutex->risk_unreported = false;
		watch->done(watch, 0);
	} else if (!mutex->has_lease) {
		watch->done(watch, mutex->loss == REDLOCK_ELOST ? REDLOCK_ELOST : REDLOCK_EEXPIRED);
	} else {
		watch->next = mutex->watches;
		mutex->watches = watch;
	}
}

/* ---- Unreported adoptions -------------------------------------------------------------------- */

bool rlk_mutex_revoke_adoption(struct redlock_mutex *mutex)
{
	if (!rlk_adoption_revoke(mutex)) {
		return false;
	}
	if (rlk_lock_disown(mutex->lock) == 0) { /* If it fails, there is no lease to release. */
		rlk_mutex_forget_lease(mutex);
	}
	return true;
}

void rlk_mutexes_before_close(struct redlock_client *client, uintptr_t thread)
{
	struct rlk_lock *core;

	for (core = client->core.locks; core != NULL; core = core->next) {
		struct redlock_mutex *mutex = core->freed ? NULL : rlk_lock_of(core)->mutex;

		if (mutex != NULL && atomic_load(&mutex->adoption) % 2 == 1) {
			atomic_store(&mutex->revoked_by_close, true);
			complete_watches(mutex, true, REDLOCK_ECLOSED);
			rlk_mutex_revoke_adoption(mutex);
		}
		if (rlk_lock_of(core)->locker == thread) {
			rlk_lock_outlast_client(rlk_lock_of(core));
		}
	}
}

void rlk_mutexes_end_scopes(struct redlock_client *client)
{
	struct rlk_lock *core;

	for (core = client->core.locks; core != NULL; core = core->next) {
		core->config.scope = REDLOCK_SCOPE_NONE;
		if (client->closing.requested) {
			rlk_plain_end_scope(rlk_lock_of(core));
		}
	}
}

/* ---- Freeing the lock ------------------------------------------------------------------------ */

int rlk_mutex_seal_token(struct redlock_mutex *mutex)
{
	int state = atomic_exchange(&mutex->token_state, RLK_TOKEN_SEALED);
	const struct rlk_lock *core = state == RLK_TOKEN_READ ? rlk_mutex_core(mutex) : NULL;

	if (core != NULL) {
		rlk_lock_disclose_token(core);
	}
	return state;
}

void rlk_mutex_warn_of_loss(struct redlock_mutex *mutex)
{
	if (mutex->has_scope && mutex->loss_untold) {
		rlk_plain_warn(mutex->lock, REDLOCK_WARNING_LOST);
	}
}

static void on_scope_released(struct redlock_lock *lock, int status,
			      const struct redlock_report *report, void *data)
{
	(void)report, (void)data;
	if (status == REDLOCK_ELOST) {
		rlk_plain_warn(lock, REDLOCK_WARNING_LOST);
	}
	redlock_lock_free(lock);
}

/* Only the replies to a release show whether a scope had its lease to the end. Returns true if the
 * lock outlives the mutex to read them. */
static bool release_scope(struct redlock_mutex *mutex)
{
	int status;

	if (!mutex->has_scope || !mutex->has_lease) {
		return false;
	}
	rlk_mutex_seal_token(mutex);
	/* With a supplied token, a release would be sent even after the expiry. */
	status = redlock_lock_held(mutex->lock)
			 ? redlock_release(mutex->lock, on_scope_released, NULL)
			 : REDLOCK_EEXPIRED;
	mutex->loss_untold = status == REDLOCK_EEXPIRED && rlk_client_end(mutex->lock->client) == 0;
	return status == 0;
}

void rlk_mutex_free_lock(void *data)
{
	struct redlock_mutex *mutex = data;

	mutex->state = RLK_MUTEX_FREED;
	redlock_lock_free(mutex->lock);
}

/* The program can no longer release the lock, so its scope, if any, is over. */
static void forsake(struct redlock_mutex *mutex)
{
	struct rlk_lock *core = rlk_mutex_core(mutex);

	if (core != NULL) {
		core->config.scope = REDLOCK_SCOPE_NONE;
	}
	mutex->has_scope = false;
	rlk_lock_forsake(mutex->lock);
}

bool rlk_mutex_finish_free(struct redlock_mutex *mutex)
{
	bool is_releasing;

	rlk_mutex_revoke_adoption(mutex);
	if (rlk_mutex_may_keep_lease(mutex)) {
		forsake(mutex);
		mutex->state = RLK_MUTEX_DETACHED;
		return true;
	}
	is_releasing = release_scope(mutex);
	rlk_mutex_warn_of_loss(mutex);
	rlk_mutex_forget_lease(mutex); /* First, because the watches use the lock. */
	if (is_releasing) {
		mutex->state = RLK_MUTEX_FREED;
		mutex->lock->mutex = NULL;
	} else {
		rlk_mutex_free_lock(mutex);
	}
	rlk_calls_run_all(rlk_mutex_pop_postponed(mutex)); /* They fail with REDLOCK_ECANCELED. */
	return false;
}

void rlk_mutex_drop_handle(struct redlock_mutex *mutex)
{
	rlk_blocking_announce_drop(mutex->client);
	rlk_mutex_drop(mutex);
}
