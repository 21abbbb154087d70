/* mutex_per_thread.c - the option per_thread: each thread has its own mutex behind the handle.
 *
 * Threads therefore wait for each other in the client's queue, and each has its own lease. A thread
 * whose lease has expired cannot release the lease of the next thread.
 *
 * When a thread has released its mutex, another thread may reuse it. Until the handle is freed, the
 * list of mutexes only grows at its head. The list therefore needs no lock, and callbacks may check
 * whether the mutex is held. */
#include <pthread.h>
#include <string.h>

#include "../core/base/list.h"
#include "mutex.h"

/* ---- Threads that exit without unlocking ----------------------------------------------------- */

/* Such a lock would never be released, and its lease would be renewed for as long as the program
 * runs. Each thread therefore keeps a list of the mutexes that it has claimed under a pthread key,
 * whose destructor stops their renewal. All clients share one key, because a process has only a
 * few. It is never deleted. */
static pthread_key_t key;
static bool has_key; /* False if the key could not be created. */

/* Replaces the ID of a thread that has exited, so that no other thread can claim its mutex. */
#define THREAD_EXITED ((uintptr_t)1)

static struct redlock_mutex *abandoned_mutex(struct rlk_call *call)
{
	return RLK_CONTAINER_OF(call, struct redlock_mutex, threads.abandon_call);
}

static void run_abandon(struct rlk_call *call)
{
	struct redlock_mutex *own = abandoned_mutex(call);
	struct rlk_lock *lock = own->life.state == RLK_MUTEX_FREED ? NULL : rlk_mutex_core(own);

	if (lock != NULL && (lock->state == RLK_HELD || lock->state == RLK_EXTENDING)) {
		rlk_lock_of(lock)->abandoned = true;
		lock->config.scope = REDLOCK_SCOPE_NONE; /* It has ended with the thread. */
		rlk_lock_stop_renewing(lock);
		rlk_trace(lock->core, "not renewed any more: %s",
			  redlock_strerror(REDLOCK_EABANDONED));
	}
	rlk_call_done(call, 0);
}

static void on_abandoned(struct rlk_call *call)
{
	rlk_mutex_drop(abandoned_mutex(call));
}

static void on_thread_exit(void *list)
{
	struct redlock_mutex *own, *next;

	for (own = list; own != NULL; own = next) {
		struct rlk_call *call = &own->threads.abandon_call;

		next = own->threads.next_claimed;
		atomic_store(&own->threads.thread, THREAD_EXITED);
		if (rlk_call_start(own->client, call, run_abandon, on_abandoned) != 0) {
			rlk_mutex_drop(own);
		}
	}
}

static void create_key(void)
{
	has_key = pthread_key_create(&key, on_thread_exit) == 0;
}

/* Add @own to the list of this thread, which then has a reference to it. */
static void list(struct redlock_mutex *own)
{
	if (has_key) {
		own->threads.next_claimed = pthread_getspecific(key);
		atomic_fetch_add(&own->refs, pthread_setspecific(key, own) == 0);
	}
}

/* Returns true if @own was in the list of this thread. The caller must then drop the reference. */
static bool unlist(const struct redlock_mutex *own)
{
	struct redlock_mutex *at = has_key ? pthread_getspecific(key) : NULL, *before = NULL;

	for (; at != NULL && at != own; at = at->threads.next_claimed) {
		before = at;
	}
	if (at == NULL) {
		return false;
	}
	if (before == NULL) {
		pthread_setspecific(key, at->threads.next_claimed);
	} else {
		before->threads.next_claimed = at->threads.next_claimed;
	}
	return true;
}

void rlk_thread_forget(struct redlock_mutex *own)
{
	if (unlist(own)) {
		rlk_mutex_drop(own);
	}
}

/* ---- The shared handle ----------------------------------------------------------------------- */

/* A mutex without a lock, and the arguments from which the mutex of each further thread is
 * created. */
struct shared_handle {
	struct redlock_mutex mutex; /* Must be the first member. */
	rlk_mutex_new_fn *create;
	struct redlock_lock_options options;
	size_t count;
	struct redlock_resource resources[]; /* The names are stored after the array. */
};

static void add_mutex(struct redlock_mutex *handle, struct redlock_mutex *own)
{
	struct redlock_mutex *first = atomic_load(&handle->threads.next);

	own->threads.handle = handle;
	do {
		atomic_store(&own->threads.next, first);
	} while (!atomic_compare_exchange_strong(&handle->threads.next, &first, own));
}

struct redlock_mutex *rlk_shared_handle_new(struct redlock_mutex *first, rlk_mutex_new_fn *create,
					    const struct redlock_resource *resources, size_t count,
					    const struct redlock_lock_options *options)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	size_t i, size = sizeof(struct shared_handle) + count * sizeof *resources;
	struct shared_handle *shared;
	char *name;

	for (i = 0; i < count; i++) {
		size += rlk_name_len(resources[i].bytes, resources[i].len);
	}
	shared = calloc(1, size);
	if (shared == NULL) {
		return NULL;
	}
	shared->mutex.client = first->client;
	shared->create = create;
	shared->options = *options;
	shared->count = count;
	name = (char *)&shared->resources[count];
	for (i = 0; i < count; i++) {
		size_t len = rlk_name_len(resources[i].bytes, resources[i].len);

		shared->resources[i].bytes = memcpy(name, resources[i].bytes, len);
		shared->resources[i].len = len;
		name += len;
	}
	pthread_once(&once, create_key);
	add_mutex(&shared->mutex, first);
	return &shared->mutex;
}

struct redlock_mutex *rlk_mutex_first(const struct redlock_mutex *mutex)
{
	return mutex != NULL && rlk_mutex_is_shared_handle(mutex)
		       ? atomic_load(&mutex->threads.next)
		       : (struct redlock_mutex *)mutex;
}

/* ---- The mutex of this thread ---------------------------------------------------------------- */

struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;

	if (mutex == NULL || !rlk_mutex_is_shared_handle(mutex)) {
		return (struct redlock_mutex *)mutex;
	}
	own = atomic_load(&mutex->threads.next);
	while (own != NULL && atomic_load(&own->threads.thread) != rlk_thread_id()) {
		own = atomic_load(&own->threads.next);
	}
	return own;
}

static struct redlock_mutex *claim_unused(const struct redlock_mutex *handle)
{
	struct redlock_mutex *own = atomic_load(&handle->threads.next);
	uintptr_t none = 0;

	while (own != NULL &&
	       !atomic_compare_exchange_strong(&own->threads.thread, &none, rlk_thread_id())) {
		none = 0;
		own = atomic_load(&own->threads.next);
	}
	return own;
}

static int claim_new(struct redlock_mutex **own, struct redlock_mutex *handle,
		     struct redlock_error *error)
{
	const struct shared_handle *shared = (struct shared_handle *)handle;
	struct redlock_lock_options options = shared->options;
	int status;

	options.error = error;
	options.data = redlock_lock_data(rlk_mutex_first(handle)->lock); /* It may have changed. */
	status = shared->create(own, handle->client, shared->resources, shared->count, &options);
	if (status == 0) {
		atomic_store(&(*own)->threads.thread, rlk_thread_id());
		add_mutex(handle, *own);
	}
	return status;
}

int rlk_thread_claim(struct redlock_mutex **own, struct redlock_mutex *handle,
		     struct redlock_error *error)
{
	int status;

	*own = claim_unused(handle);
	status = *own != NULL ? 0 : claim_new(own, handle, error);
	if (status == 0) {
		list(*own);
	}
	return status;
}

void rlk_thread_unclaim(struct redlock_mutex *own)
{
	bool was_listed = unlist(own);

	atomic_store(&own->threads.thread, 0);
	if (was_listed) {
		rlk_mutex_drop(own);
	}
}
