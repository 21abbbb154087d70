/* mutex_free.c - redlock_mutex_free() and redlock_mutex_detach().
 *
 * The caller waits for the client's thread only if it must. There are three ways to end a mutex:
 *
 * - If the client's thread has not seen the mutex yet, the caller frees it.
 * - If the mutex has callbacks, the caller waits, because none may run after the free.
 * - Otherwise the client's thread ends it later.
 *
 * A detached mutex stays until its lease is over: see mutex_lease_end.c. */
#include <stdlib.h>

#include "../core/list.h"
#include "../lock/lock.h"
#include "call.h"
#include "mutex.h"

/* ---- With callbacks: none may come when the program has freed the mutex ---------------------- */

struct ending {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	bool detach, kept;
};

static void end_on_thread(struct rlk_call *call)
{
	struct ending *ending = RLK_CONTAINER_OF(call, struct ending, call);

	ending->kept = rlk_mutex_end_lease(ending->mutex, ending->detach);
	rlk_call_done(call, 0);
}

/* Returns whether the client keeps the mutex. */
static bool end_and_wait(struct redlock_mutex *mutex, bool detach)
{
	struct ending ending = {.mutex = mutex, .detach = detach};

	switch (rlk_call(mutex->client, &ending.call, end_on_thread)) {
	case REDLOCK_EBUSY: /* In a callback. */
		ending.kept = rlk_mutex_end_lease(mutex, detach);
		break;
	case REDLOCK_ECLOSED:
		rlk_blocking_alone(mutex->client, rlk_mutex_free_lease, mutex);
		break;
	default:
		break;
	}
	if (!ending.kept) { /* Else its lease may be over by now, and the mutex gone. */
		rlk_mutex_let_go(mutex);
	}
	return ending.kept;
}

/* ---- Without callbacks: no thread waits ------------------------------------------------------ */

static struct redlock_mutex *mutex_of(struct rlk_call *call)
{
	return RLK_CONTAINER_OF(call, struct redlock_mutex, ending);
}

static void run_end(struct rlk_call *call)
{
	struct redlock_mutex *mutex = mutex_of(call);

	rlk_mutex_end_lease(mutex, mutex->detaches);
	rlk_call_done(call, 0);
}

static void on_end(struct rlk_call *call)
{
	struct redlock_mutex *mutex = mutex_of(call);

	if (mutex->detached) {
		return; /* It goes with its lease. */
	}
	if (call->status == REDLOCK_ECLOSED) {
		rlk_blocking_alone(mutex->client, rlk_mutex_free_lease, mutex);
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

/* ---- Choosing the way ------------------------------------------------------------------------ */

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

/* ---- The public functions -------------------------------------------------------------------- */

/* If this thread has not unlocked @own, drop its reference now: the thread may run for long, and
 * would keep the memory. */
static bool end_own(struct redlock_mutex *own, bool detach)
{
	own->gone = true;
	if (atomic_load(&own->thread) == rlk_thread_id() && own->noted) {
		rlk_thread_forget(own);
		rlk_mutex_drop(own);
	}
	return rlk_mutex_end(own, detach);
}

static bool end_all(struct redlock_mutex *mutex, bool detach)
{
	struct redlock_mutex *own, *next;
	bool kept = false;

	if (mutex == NULL || rlk_blocking_is_forked(mutex->client)) {
		return false; /* In a child: the parent's thread is not here to ask. */
	}
	mutex->gone = true;
	if (mutex->pattern == NULL) {
		return rlk_mutex_end(mutex, detach);
	}
	for (own = atomic_load(&mutex->next); own != NULL; own = next) {
		next = atomic_load(&own->next);
		kept |= end_own(own, detach);
	}
	free(mutex->pattern);
	free(mutex);
	return kept;
}

void redlock_mutex_free(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	end_all(mutex, false);
}

bool redlock_mutex_detach(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	return end_all(mutex, true);
}
