/* mutex_lease_end.c - follows the lease of a mutex until it ends.
 *
 * The mutex puts its own callbacks between the lock or permit and those of the program. It needs
 * them for operations that wait for the end of the lease or begin after it, and to free a detached
 * mutex with its lease. */
#include <stdlib.h>

#include "../client/client.h"
#include "../client/lock_handle.h"
#include "../lock/semaphore.h"
#include "call.h"
#include "mutex.h"

static void end_detached(struct redlock_mutex *mutex);

void rlk_mutex_drop(struct redlock_mutex *mutex)
{
	struct redlock_blocking *client = mutex->client;

	if (atomic_fetch_sub(&mutex->users, 1) == 1) {
		free(mutex);
		rlk_blocking_drop_left(client);
	}
}

/* ---- Operations that wait for the end of the lease ------------------------------------------- */

/* @all: the lease is over; else it is at risk. Returns whether any watch has ended. */
static bool end_watches(struct redlock_mutex *mutex, bool all, int status)
{
	struct rlk_watch **at = &mutex->watches, *watch;
	bool any = false;

	while ((watch = *at) != NULL) {
		if (all || watch->until_at_risk) {
			*at = watch->next;
			watch->over(watch, status);
			any = true;
		} else {
			at = &watch->next;
		}
	}
	return any;
}

void rlk_mutex_forget_lease(struct redlock_mutex *mutex)
{
	mutex->risk_unreported = mutex->taken = false;
	rlk_adoption_revoke(mutex);
	end_watches(mutex, true, REDLOCK_ECANCELED);
}

/* ---- Callbacks of the lock or permit --------------------------------------------------------- */

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct redlock_mutex *mutex = lock->mutex;

	mutex->risk_unreported = !end_watches(mutex, false, status);
	if (mutex->on_at_risk != NULL) {
		mutex->on_at_risk(lock, status, report, data);
	}
}

static void on_permit_at_risk(struct redlock_semaphore *semaphore, int status,
			      const struct redlock_report *report, void *data)
{
	struct redlock_mutex *mutex = semaphore->mutex;

	mutex->risk_unreported = !end_watches(mutex, false, status);
	if (mutex->on_permit_at_risk != NULL) {
		mutex->on_permit_at_risk(semaphore, status, report, data);
	}
}

static void note_loss(struct redlock_mutex *mutex, int status)
{
	mutex->taken = status == REDLOCK_ELOST;
	end_watches(mutex, true, status);
	rlk_calls_run_all(rlk_mutex_take_postponed(mutex));
}

/* The program may free a mutex in its callback, unless it has let go of it before. */
static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct redlock_mutex *mutex = lock->mutex;
	bool detached = mutex->detached;

	note_loss(mutex, status);
	if (mutex->on_lost != NULL) {
		mutex->on_lost(lock, status, report, data);
	}
	if (detached) {
		end_detached(mutex);
	}
}

static void on_permit_lost(struct redlock_semaphore *semaphore, int status,
			   const struct redlock_report *report, void *data)
{
	struct redlock_mutex *mutex = semaphore->mutex;
	bool detached = mutex->detached;

	note_loss(mutex, status);
	if (mutex->on_permit_lost != NULL) {
		mutex->on_permit_lost(semaphore, status, report, data);
	}
	if (detached) {
		end_detached(mutex);
	}
}

static void listen_to_permit(struct redlock_mutex *mutex)
{
	struct redlock_semaphore *semaphore = mutex->semaphore;

	mutex->on_permit_at_risk = semaphore->at_risk.cb;
	mutex->on_permit_lost = semaphore->lost.cb;
	semaphore->at_risk.cb = on_permit_at_risk;
	semaphore->lost.cb = on_permit_lost;
}

static void listen_to_lock(struct redlock_mutex *mutex)
{
	struct redlock_lock *lock = mutex->lock;

	mutex->on_at_risk = lock->cb[RLK_AT_RISK];
	mutex->on_lost = lock->cb[RLK_LOST];
	lock->cb[RLK_AT_RISK] = on_at_risk;
	lock->cb[RLK_LOST] = on_lost;
}

void rlk_mutex_listen(struct redlock_mutex *mutex)
{
	if (mutex->semaphore != NULL) {
		listen_to_permit(mutex);
	} else {
		listen_to_lock(mutex);
	}
}

/* Until the end of its lease has been told. */
static bool is_held(const struct redlock_mutex *mutex)
{
	const struct rlk_lock *core = rlk_mutex_core(mutex);

	return core != NULL &&
	       (atomic_load(&core->valid_until_us) != 0 || rlk_mutex_loss_is_due(mutex));
}

/* Has a renewal averted the last risk? */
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
		watch->over(watch, 0);
	} else if (!is_held(mutex)) {
		watch->over(watch, mutex->taken ? REDLOCK_ELOST : REDLOCK_EEXPIRED);
	} else {
		watch->next = mutex->watches;
		mutex->watches = watch;
	}
}

/* ---- Leases that are still another process's ------------------------------------------------- */

bool rlk_mutex_leave_unreported(struct redlock_mutex *mutex)
{
	if (!rlk_adoption_revoke(mutex)) {
		return false;
	}
	if (redlock_leave(mutex->lock) == 0) { /* Else it has no lease, so it deletes nothing. */
		rlk_mutex_forget_lease(mutex);
	}
	return true;
}

void rlk_mutexes_leave_unreported(struct redlock_client *client)
{
	struct rlk_lock *core;

	for (core = client->cluster.locks; core != NULL; core = core->next) {
		struct redlock_mutex *mutex = core->freed ? NULL : rlk_lock_of(core)->mutex;

		if (mutex != NULL && atomic_load(&mutex->adoption) % 2 == 1) {
			atomic_store(&mutex->revoked_by_close, true);
			end_watches(mutex, true, REDLOCK_ECLOSED);
			rlk_mutex_leave_unreported(mutex);
		}
	}
}

/* ---- Ending the lease ------------------------------------------------------------------------ */

void rlk_mutex_free_lease(void *data)
{
	struct redlock_mutex *mutex = data;

	mutex->ended = true;
	redlock_lock_free(mutex->lock);
	redlock_semaphore_free(mutex->semaphore);
}

bool rlk_mutex_end_lease(struct redlock_mutex *mutex, bool detach)
{
	rlk_mutex_leave_unreported(mutex);
	if (detach && is_held(mutex)) {
		mutex->detached = true;
		return true;
	}
	rlk_mutex_forget_lease(mutex); /* Its watches name the lock. */
	rlk_mutex_free_lease(mutex);
	rlk_calls_run_all(rlk_mutex_take_postponed(mutex)); /* They find that it has ended. */
	return false;
}

void rlk_mutex_let_go(struct redlock_mutex *mutex)
{
	rlk_blocking_leave(mutex->client);
	rlk_mutex_drop(mutex);
}

static void end_detached(struct redlock_mutex *mutex)
{
	rlk_mutex_end_lease(mutex, false);
	rlk_mutex_let_go(mutex);
}
