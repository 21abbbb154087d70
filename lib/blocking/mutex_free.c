/* mutex_free.c - redlock_mutex_free() and redlock_mutex_detach().
 *
 * The caller waits for the client's thread only if it must. There are three cases:
 *
 * - If the lock has not been registered with the client yet, the caller frees the mutex itself.
 * - If the mutex has callbacks, the caller waits, because none may run after the function returns.
 * - Otherwise the client's thread frees the mutex in the background.
 *
 * mutex.h has the state diagram. */
#include <stdlib.h>

#include "../core/base/list.h"
#include "../lock/handle.h"
#include "call.h"
#include "mutex.h"

/* ---- Waiting for the client's thread --------------------------------------------------------- */

struct free_request {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	bool detached;
};

static void run_request(struct rlk_call *call)
{
	struct free_request *request = RLK_CONTAINER_OF(call, struct free_request, call);

	request->detached = rlk_mutex_finish_free(request->mutex);
	rlk_call_done(call, 0);
}

/* Returns true if the mutex keeps its lease. */
static bool free_and_wait(struct redlock_mutex *mutex)
{
	struct free_request request = {.mutex = mutex};

	switch (rlk_call(mutex->client, &request.call, run_request)) {
	case REDLOCK_EBUSY: /* This is a callback, on the client's thread. */
		request.detached = rlk_mutex_finish_free(mutex);
		break;
	case REDLOCK_ECLOSED:
		rlk_blocking_alone(mutex->client, rlk_mutex_free_lock, mutex);
		break;
	default:
		break;
	}
	if (!request.detached) { /* A detached mutex may have freed itself by now. */
		rlk_mutex_drop_handle(mutex);
	}
	return request.detached;
}

/* ---- Freeing in the background --------------------------------------------------------------- */

/* All the work is in on_free_done(), which also runs if the client is closed first. */
static void run_free(struct rlk_call *call)
{
	rlk_call_done(call, 0);
}

static void on_free_done(struct rlk_call *call)
{
	struct redlock_mutex *mutex = RLK_CONTAINER_OF(call, struct redlock_mutex, free_call);
	bool announced = mutex->state == RLK_MUTEX_FREEING;

	if (call->status == 0 && rlk_mutex_finish_free(mutex)) {
		return;
	}
	if (call->status == REDLOCK_ECLOSED) {
		rlk_blocking_alone(mutex->client, rlk_mutex_free_lock, mutex);
	}
	if (!announced) {
		rlk_blocking_announce_drop(mutex->client);
	}
	rlk_mutex_drop(mutex);
}

/* Returns true if the mutex keeps its lease. */
static bool free_in_background(struct redlock_mutex *mutex)
{
	bool held = redlock_lock_held(mutex->lock);
	bool keeps_lease = held && rlk_mutex_may_keep_lease(mutex);
	/* The scope may have a loss to warn of, or keys that a closing client waits for. */
	bool is_in_scope = mutex->has_scope && (mutex->has_lease || mutex->loss != 0);
	int status;

	/* Do not wake the client's thread only to free memory. */
	mutex->free_call.can_wait = !held && !is_in_scope && atomic_load(&mutex->refs) == 1;
	if (!keeps_lease) {
		mutex->state = RLK_MUTEX_FREEING;
		/* The program may call redlock_blocking_close_unused() next. */
		rlk_blocking_announce_drop(mutex->client);
	}
	status = rlk_call_start(mutex->client, &mutex->free_call, run_free, on_free_done);
	if (status != 0) {
		mutex->free_call.status = status;
		on_free_done(&mutex->free_call);
	}
	return keeps_lease && status == 0;
}

/* ---- Freeing on the calling thread ----------------------------------------------------------- */

static void discard_lock(void *data)
{
	const struct redlock_mutex *mutex = data;

	rlk_lock_discard(mutex->lock);
}

/* Free the mutex and return true, unless the client's thread has already received it. This way, a
 * thread that constantly creates and frees mutexes builds up no backlog there. */
static bool free_unregistered(struct redlock_mutex *mutex)
{
	bool withdrawn = atomic_load(&mutex->refs) == 1 &&
			 rlk_call_undo(mutex->client, discard_lock, mutex, &mutex->register_call);

	if (withdrawn) {
		free(mutex);
	}
	return withdrawn;
}

/* ---- Choosing among the three ---------------------------------------------------------------- */

/* Returns true if a callback could run before the client's thread handles its next calls. An
 * unregistered mutex cannot call back, but only that thread can check for one. */
static bool may_call_back(const struct redlock_mutex *mutex)
{
	return mutex->has_callbacks &&
	       (!rlk_blocking_is_inside(mutex->client) || mutex->registered);
}

bool rlk_mutex_free_one(struct redlock_mutex *mutex, bool detach)
{
	mutex->state = detach ? RLK_MUTEX_DETACHING : RLK_MUTEX_FREEING;
	if (free_unregistered(mutex)) {
		return false;
	}
	return may_call_back(mutex) ? free_and_wait(mutex) : free_in_background(mutex);
}

/* ---- The public functions -------------------------------------------------------------------- */

/* If this thread has not unlocked @own, drop the reference of its list now. Otherwise the memory
 * would remain allocated until the thread exits. */
static bool free_thread_mutex(struct redlock_mutex *own, bool detach)
{
	if (atomic_load(&own->thread) == rlk_thread_id() && own->listed) {
		rlk_thread_unlist(own);
		rlk_mutex_drop(own);
	}
	return rlk_mutex_free_one(own, detach);
}

static bool free_handle(struct redlock_mutex *mutex, bool detach)
{
	struct redlock_mutex *own, *next;
	bool keeps_lease = false;

	if (mutex == NULL || rlk_blocking_is_forked(mutex->client)) {
		return false; /* The client's thread does not exist in a forked child. */
	}
	if (mutex->pattern == NULL) {
		return rlk_mutex_free_one(mutex, detach);
	}
	mutex->state = RLK_MUTEX_FREEING;
	for (own = atomic_load(&mutex->next); own != NULL; own = next) {
		next = atomic_load(&own->next);
		keeps_lease |= free_thread_mutex(own, detach);
	}
	free(mutex->pattern);
	free(mutex);
	return keeps_lease;
}

void redlock_mutex_free(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	free_handle(mutex, false);
}

bool redlock_mutex_detach(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	return free_handle(mutex, true);
}
