/* mutex_thread_exit.c - threads that exit without unlocking a mutex with the option per_thread.
 *
 * Such a lock would never be released, and its lease would be renewed for as long as the program
 * runs. This file therefore stops the renewal, so that the lease expires. Each thread keeps a list
 * of the mutexes that it has locked under a pthread key, whose destructor runs when the thread
 * exits. */
#include <pthread.h>

#include "../client/lock_handle.h"
#include "../core/base/list.h"
#include "call.h"
#include "mutex.h"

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
