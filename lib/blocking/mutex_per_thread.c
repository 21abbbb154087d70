/* mutex_per_thread.c - the option per_thread: each thread has its own mutex behind the handle.
 *
 * Threads therefore wait for each other in the client's queue, and each has its own lease. A thread
 * whose lease has expired cannot release the lease of the next thread.
 *
 * When a thread has released its mutex, another thread may reuse it. Until the handle is freed, the
 * list of mutexes only grows at its head. The list therefore needs no lock, and callbacks may check
 * whether the mutex is held. */
#include <pthread.h>

#include "../client/lock_handle.h"
#include "../core/base/list.h"
#include "call.h"
#include "mutex.h"

struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;

	if (mutex == NULL || mutex->pattern == NULL) {
		return (struct redlock_mutex *)mutex;
	}
	own = atomic_load(&mutex->next);
	while (own != NULL && atomic_load(&own->thread) != rlk_thread_id()) {
		own = atomic_load(&own->next);
	}
	return own;
}

static struct redlock_mutex *take_unused(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *unused = atomic_load(&mutex->next);
	uintptr_t none = 0;

	while (unused != NULL &&
	       !atomic_compare_exchange_strong(&unused->thread, &none, rlk_thread_id())) {
		none = 0;
		unused = atomic_load(&unused->next);
	}
	return unused;
}

int rlk_thread_claim(struct redlock_mutex **own, struct redlock_mutex *mutex,
		     struct redlock_error *error)
{
	struct redlock_mutex *first;
	int status;

	*own = rlk_thread_mutex(mutex);
	if (*own != NULL || mutex == NULL) {
		return 0;
	}
	*own = take_unused(mutex);
	if (*own != NULL) {
		rlk_thread_list(*own);
		return 0;
	}
	status = mutex->new_like(own, mutex, error);
	if (status != 0) {
		return status;
	}
	atomic_store(&(*own)->thread, rlk_thread_id());
	rlk_thread_list(*own);
	first = atomic_load(&mutex->next);
	do {
		atomic_store(&(*own)->next, first);
	} while (!atomic_compare_exchange_strong(&mutex->next, &first, *own));
	return 0;
}

void rlk_thread_unclaim(struct redlock_mutex *own)
{
	bool listed;

	if (own != NULL) {
		listed = own->listed;
		if (listed) {
			rlk_thread_unlist(own);
		}
		atomic_store(&own->thread, 0);
		if (listed) {
			rlk_mutex_drop(own);
		}
	}
}

/* Threads that exit without unlocking a mutex with the option per_thread.
 *
 * Such a lock would never be released, and its lease would be renewed for as long as the program
 * runs. This file therefore stops the renewal, so that the lease expires. Each thread keeps a list
 * of the mutexes that it has locked under a pthread key, whose destructor runs when the thread
 * exits. */

/* Replaces the ID of a thread that has exited, so that no other thread can claim its mutex. */
#define THREAD_EXITED ((uintptr_t)1)

static void run_abandon(struct rlk_call *call)
{
	struct redlock_mutex *own = RLK_CONTAINER_OF(call, struct redlock_mutex, abandon_call);
	struct rlk_lock *core = own->state == RLK_MUTEX_FREED ? NULL : rlk_mutex_core(own);

	if (core != NULL && (core->state == RLK_HELD || core->state == RLK_EXTENDING)) {
		rlk_lock_of(core)->abandoned = true;
		core->config.scope = REDLOCK_SCOPE_NONE; /* It has ended with the thread. */
		rlk_lock_stop_renewing(core);
		rlk_trace(core->core, "not renewed any more: %s",
			  redlock_strerror(REDLOCK_EABANDONED));
	}
	rlk_call_done(call, 0);
}

static void on_abandoned(struct rlk_call *call)
{
	rlk_mutex_drop(RLK_CONTAINER_OF(call, struct redlock_mutex, abandon_call));
}

static void on_thread_exit(void *last)
{
	struct redlock_mutex *own = last, *next;

	for (; own != NULL; own = next) {
		next = own->next_held;
		atomic_store(&own->thread, THREAD_EXITED);
		if (rlk_call_start(own->client, &own->abandon_call, run_abandon, on_abandoned) !=
		    0) {
			rlk_mutex_drop(own);
		}
	}
}

/* All clients share one key, because a process has only a few. It is never deleted. */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t key;
static bool has_key; /* False if the key could not be created. */

static void create_key(void)
{
	has_key = pthread_key_create(&key, on_thread_exit) == 0;
}

void rlk_threads_watch(void)
{
	pthread_once(&once, create_key);
}

void rlk_thread_list(struct redlock_mutex *own)
{
	if (has_key) {
		own->next_held = pthread_getspecific(key);
		own->listed = pthread_setspecific(key, own) == 0;
		atomic_fetch_add(&own->refs, own->listed);
	}
}

void rlk_thread_unlist(struct redlock_mutex *own)
{
	struct redlock_mutex *at = pthread_getspecific(key);

	own->listed = false;
	if (at == own) {
		pthread_setspecific(key, own->next_held);
	} else {
		while (at->next_held != own) {
			at = at->next_held;
		}
		at->next_held = own->next_held;
	}
}
