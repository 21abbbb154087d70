/* mutex_end.c */
#include "../client/client.h"
#include "../client/explain.h"
#include "../client/lock_handle.h"
#include "../lock/lock.h"
#include "../lock/semaphore.h"
#include "call.h"
#include "mutex.h"
#include <stdlib.h>

/* mutex_data.c - the name of a mutex, the data of its program, and the way back to it from what its
 * callbacks get. */

/* All threads have the same. */
static const struct redlock_mutex *any_of(const struct redlock_mutex *mutex)
{
	return mutex != NULL && mutex->pattern != NULL ? atomic_load(&mutex->next) : mutex;
}

const char *redlock_mutex_resource(const struct redlock_mutex *mutex, size_t *len)
{
	const struct redlock_mutex *any = any_of(mutex);

	return any == NULL	   ? NULL
	       : any->lock != NULL ? redlock_lock_resource(any->lock, len)
				   : redlock_semaphore_resource(any->semaphore, len);
}

void rlk_mutex_explain(const struct redlock_mutex *mutex, struct redlock_error *error, int status,
		       const struct redlock_report *report)
{
	size_t len = 0;
	const char *resource = redlock_mutex_resource(mutex, &len);

	rlk_explain(error, resource, len, status, report);
}

void *redlock_mutex_data(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *any = any_of(mutex);

	return any == NULL	   ? NULL
	       : any->lock != NULL ? redlock_lock_data(any->lock)
				   : redlock_semaphore_data(any->semaphore);
}

void redlock_mutex_set_data(struct redlock_mutex *mutex, void *data)
{
	struct redlock_mutex *own = (struct redlock_mutex *)any_of(mutex);

	for (; own != NULL; own = atomic_load(&own->next)) {
		redlock_lock_set_data(own->lock, data);
		redlock_semaphore_set_data(own->semaphore, data);
	}
}

static struct redlock_mutex *whole_of(const struct redlock_mutex *mutex)
{
	return mutex == NULL || mutex->gone ? NULL : mutex->whole;
}

struct redlock_mutex *redlock_lock_mutex(const struct redlock_lock *lock)
{
	return lock == NULL ? NULL : whole_of(lock->mutex);
}

struct redlock_mutex *redlock_semaphore_mutex(const struct redlock_semaphore *semaphore)
{
	return semaphore == NULL ? NULL : whole_of(semaphore->mutex);
}

/* mutex_end.c - how a lease ends, and how a mutex does.
 *
 * The mutex puts its own callbacks between the lock or permit and those of the program. It needs
 * them for operations that wait for the end of the lease or begin after it, and to free a detached
 * mutex with its lease. */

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

/* ---- Hearing of the lease -------------------------------------------------------------------- */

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

/* ---- The end --------------------------------------------------------------------------------- */

static void free_lease(void *data)
{
	struct redlock_mutex *mutex = data;

	mutex->ended = true;
	redlock_lock_free(mutex->lock);
	redlock_semaphore_free(mutex->semaphore);
}

/* @detach: do not release what is held. Returns whether that is so: then the mutex stays until its
 * lease is over. */
static bool end_lease(struct redlock_mutex *mutex, bool detach)
{
	rlk_mutex_leave_unreported(mutex);
	if (detach && is_held(mutex)) {
		mutex->detached = true;
		return true;
	}
	rlk_mutex_forget_lease(mutex); /* Its watches name the lock. */
	free_lease(mutex);
	rlk_calls_run_all(rlk_mutex_take_postponed(mutex)); /* They find that it has ended. */
	return false;
}

/* Neither the program nor the library needs the mutex any more. */
static void leave(struct redlock_mutex *mutex)
{
	rlk_blocking_leave(mutex->client);
	rlk_mutex_drop(mutex);
}

static void end_detached(struct redlock_mutex *mutex)
{
	end_lease(mutex, false);
	leave(mutex);
}

/* ---- With callbacks: none may come when the program has freed the mutex ---------------------- */

struct ending {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	bool detach, kept;
};

static void end_on_thread(struct rlk_call *call)
{
	struct ending *ending = (struct ending *)((char *)call - offsetof(struct ending, call));

	ending->kept = end_lease(ending->mutex, ending->detach);
	rlk_call_done(call, 0);
}

/* Returns whether the client keeps the mutex. */
static bool end_and_wait(struct redlock_mutex *mutex, bool detach)
{
	struct ending ending = {.mutex = mutex, .detach = detach};

	switch (rlk_call(mutex->client, &ending.call, end_on_thread)) {
	case REDLOCK_EBUSY: /* In a callback. */
		ending.kept = end_lease(mutex, detach);
		break;
	case REDLOCK_ECLOSED:
		rlk_blocking_alone(mutex->client, free_lease, mutex);
		break;
	default:
		break;
	}
	if (!ending.kept) { /* Else its lease may be over by now, and the mutex gone. */
		leave(mutex);
	}
	return ending.kept;
}

/* ---- Without callbacks: no thread waits ------------------------------------------------------ */

static struct redlock_mutex *mutex_of(struct rlk_call *call)
{
	return (struct redlock_mutex *)((char *)call - offsetof(struct redlock_mutex, ending));
}

static void run_end(struct rlk_call *call)
{
	struct redlock_mutex *mutex = mutex_of(call);

	end_lease(mutex, mutex->detaches);
	rlk_call_done(call, 0);
}

static void on_end(struct rlk_call *call)
{
	struct redlock_mutex *mutex = mutex_of(call);

	if (mutex->detached) {
		return; /* It goes with its lease. */
	}
	if (call->status == REDLOCK_ECLOSED) {
		rlk_blocking_alone(mutex->client, free_lease, mutex);
	}
	if (mutex->detaches) {
		rlk_blocking_leave(mutex->client);
	}
	rlk_mutex_drop(mutex);
}

/* A mutex that is not to be kept counts no more from now on: redlock_blocking_close_unused() may be
 * next. */
static bool end_later(struct redlock_mutex *mutex, bool detach)
{
	bool held = rlk_mutex_is_valid(mutex);
	bool kept = detach && held && atomic_load(&mutex->adoption) % 2 == 0 &&
		    atomic_load(&mutex->releases) == 0; /* Releases come first. */
	int status;

	mutex->detaches = kept;
	mutex->ending.can_wait = !held && atomic_load(&mutex->users) == 1; /* Memory alone. */
	if (!kept) {
		rlk_blocking_leave(mutex->client);
	}
	status = rlk_call_start(mutex->client, &mutex->ending, run_end, on_end);
	if (status != 0) {
		mutex->ending.status = status;
		on_end(&mutex->ending);
	}
	return kept && status == 0;
}

/* ---- Without a use: the client's thread has not heard of it ---------------------------------- */

static void unmake(void *data)
{
	const struct redlock_mutex *mutex = data;

	rlk_lock_discard(mutex->lock);
}

/* Free a mutex on this thread, if the client's thread has not seen it yet. So threads that make and
 * free mutexes all the time leave no backlog there. False: the client's thread has to end it. */
static bool end_unused(struct redlock_mutex *mutex)
{
	bool ended = atomic_load(&mutex->users) == 1 &&
		     rlk_call_undo(mutex->client, unmake, mutex, &mutex->entering);

	if (ended) {
		free(mutex);
	}
	return ended;
}

/* ---- Any of these ---------------------------------------------------------------------------- */

/* May the mutex call the program before the client's thread handles its next calls? Inside a
 * callback, on that thread, it cannot if that thread has not seen the mutex yet. */
static bool may_call_back(const struct redlock_mutex *mutex)
{
	return mutex->calls_back && (!rlk_blocking_is_inside(mutex->client) || mutex->entered);
}

bool rlk_mutex_end(struct redlock_mutex *mutex, bool detach)
{
	if (end_unused(mutex)) {
		return false;
	}
	return may_call_back(mutex) ? end_and_wait(mutex, detach) : end_later(mutex, detach);
}
