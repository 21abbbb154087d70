/* mutex_new.c */
#include "../client/client.h"
#include "../client/lock_handle.h"
#include "../config/options.h"
#include "../lock/lock.h"
#include "../lock/semaphore.h"
#include "../text/status.h"
#include "call.h"
#include "mutex.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* abandon.c - threads that end and have not unlocked a mutex with the option per_thread.
 *
 * Nothing would ever release the lock then: its lease would be renewed for as long as the program
 * runs. So the lease is left to its end. Each thread keeps the list of such mutexes that it has
 * locked under a pthread key, whose destructor runs when the thread ends. */

#define ENDED ((uintptr_t)1) /* Its thread has ended: no other thread may use it. */

static void run_abandon(struct rlk_call *call)
{
	struct redlock_mutex *own = RLK_CONTAINER_OF(call, struct redlock_mutex, abandoning);
	struct rlk_lock *core = own->ended ? NULL : &own->lock->core;

	if (core != NULL && (core->state == RLK_HELD || core->state == RLK_EXTENDING)) {
		own->lock->abandoned = true;
		core->config.auto_renew = false;
		core->holding.renew_us = RLK_NEVER;
		rlk_trace(core->cluster, "not renewed any more: %s",
			  redlock_strerror(REDLOCK_EABANDONED));
	}
	rlk_call_done(call, 0);
}

static void on_abandoned(struct rlk_call *call)
{
	rlk_mutex_drop(RLK_CONTAINER_OF(call, struct redlock_mutex, abandoning));
}

static void on_thread_end(void *last)
{
	struct redlock_mutex *own = last, *next;

	for (; own != NULL; own = next) {
		next = own->held_before;
		atomic_store(&own->thread, ENDED);
		if (rlk_call_start(own->client, &own->abandoning, run_abandon, on_abandoned) != 0) {
			rlk_mutex_drop(own);
		}
	}
}

/* One key for all clients, never deleted: a process has few keys. */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t key;
static bool has_key; /* The process had one left. */

static void make_key(void)
{
	has_key = pthread_key_create(&key, on_thread_end) == 0;
}

/* Hear of threads that end with a mutex. */
static void rlk_threads_watch(void)
{
	pthread_once(&once, make_key);
}

/* This thread has locked it, or tries to. The mutex stays until the thread has forgotten it, and is
 * to be dropped then. */
static void rlk_thread_note(struct redlock_mutex *own)
{
	if (has_key) {
		own->held_before = pthread_getspecific(key);
		own->noted = pthread_setspecific(key, own) == 0;
		atomic_fetch_add(&own->users, own->noted);
	}
}

/* abandon.c */
static void rlk_thread_forget(struct redlock_mutex *own)
{
	struct redlock_mutex *at = pthread_getspecific(key);

	own->noted = false;
	if (at == own) {
		pthread_setspecific(key, own->held_before);
	} else {
		while (at->held_before != own) {
			at = at->held_before;
		}
		at->held_before = own->held_before;
	}
}

/* mutex_new.c - make mutexes.
 *
 * A lock is made on the calling thread, and joins its client with that client's next call, so
 * neither thread waits for the other. Permits, and locks in memory of the program's own allocator,
 * are made on the client's thread. */

/* ---- One mutex ------------------------------------------------------------------------------- */

struct making {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	const struct redlock_resource *resources;
	size_t count;
	const struct redlock_lock_options *options;
	/* For a permit, in place of these options: */
	const struct redlock_semaphore_options *permit_options;
	uint32_t permits;
	bool made; /* Or refused, with a text. */
};

/* Let callbacks find the mutex from their lock or semaphore. */
static void belong(struct redlock_mutex *mutex)
{
	if (mutex->lock != NULL) {
		mutex->lock->mutex = mutex;
	} else {
		mutex->semaphore->mutex = mutex;
	}
	rlk_mutex_listen(mutex);
}

static void make(struct rlk_call *call)
{
	struct making *making = (struct making *)((char *)call - offsetof(struct making, call));
	struct redlock_client *client = rlk_blocking_client(call->client);
	int status;

	if (making->permit_options != NULL) {
		status = redlock_semaphore_new(&making->mutex->semaphore, client,
					       making->resources->bytes, making->resources->len,
					       making->permits, making->permit_options);
	} else {
		status = redlock_lock_new_all(&making->mutex->lock, client, making->resources,
					      making->count, making->options);
	}
	making->made = true;
	making->mutex->entered = true;
	if (status == 0) {
		belong(making->mutex);
		rlk_blocking_keep(call->client);
	}
	rlk_call_done(call, status);
}

static int make_here(void *data)
{
	struct making *making = data;
	struct redlock_mutex *mutex = making->mutex;
	int status = rlk_lock_create(&mutex->lock, rlk_blocking_client(mutex->client),
				     making->resources, making->count, making->options);

	making->made = true;
	if (status == 0) {
		belong(mutex);
	}
	return status;
}

static void enter(struct rlk_call *call)
{
	struct redlock_mutex *mutex =
		(struct redlock_mutex *)((char *)call - offsetof(struct redlock_mutex, entering));

	rlk_lock_register(mutex->lock);
	mutex->entered = true;
}

static bool has_callbacks(const struct making *making)
{
	const struct redlock_semaphore_options *permit = making->permit_options;
	const struct redlock_lock_options *lock = making->options;

	return permit != NULL ? permit->on_at_risk != NULL || permit->on_lost != NULL ||
					permit->on_waiting != NULL
			      : lock->on_at_risk != NULL || lock->on_lost != NULL ||
					lock->on_waiting != NULL;
}

/* The client's thread could not be asked. */
static int say_not_called(struct redlock_error *error, int status)
{
	return status == REDLOCK_EBUSY ? rlk_error(error, status,
						   "no mutex can be made in a callback, which may "
						   "not wait: make it before")
				       : rlk_error_of_status(error, status);
}

static int new_one(struct redlock_mutex **out, struct redlock_blocking *client,
		   struct making *making, struct redlock_error *error)
{
	int status;

	if (out == NULL || client == NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "%s",
				 out == NULL ? "mutex: NULL" : "client: NULL, is it closed?");
	}
	making->mutex = calloc(1, sizeof *making->mutex);
	if (making->mutex == NULL) {
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	making->mutex->client = client;
	making->mutex->whole = making->mutex;
	atomic_init(&making->mutex->users, 1);
	making->mutex->calls_back = has_callbacks(making);
	making->mutex->entering.run = enter;
	status = making->permit_options != NULL || rlk_blocking_has_allocator(client)
			 ? rlk_call(client, &making->call, make)
			 : rlk_call_here(client, make_here, making, &making->mutex->entering);
	if (status != 0) {
		free(making->mutex);
		return making->made ? status : say_not_called(error, status);
	}
	*out = making->mutex;
	return 0;
}

int redlock_mutex_new_permit(struct redlock_mutex **out, struct redlock_blocking *client,
			     const void *resource, size_t resource_len, uint32_t permits,
			     const struct redlock_semaphore_options *options)
{
	const struct redlock_resource one = {resource, resource_len};
	struct redlock_semaphore_options known;
	struct making making = {.resources = &one, .permits = permits, .permit_options = &known};
	int status = rlk_semaphore_options_import(&known, options);

	known.size = sizeof known;
	return status != 0 ? status : new_one(out, client, &making, known.error);
}

/* ---- One for each thread --------------------------------------------------------------------- */

struct rlk_pattern {
	struct redlock_lock_options options;
	size_t count;
	struct redlock_resource resources[]; /* Their names stand behind them. */
};

static struct rlk_pattern *new_pattern(const struct redlock_resource *resources, size_t count,
				       const struct redlock_lock_options *options)
{
	size_t i, size = sizeof(struct rlk_pattern) + count * sizeof *resources;
	struct rlk_pattern *pattern;
	char *name;

	for (i = 0; i < count; i++) {
		size += rlk_name_len(resources[i].bytes, resources[i].len);
	}
	pattern = malloc(size);
	if (pattern == NULL) {
		return NULL;
	}
	pattern->options = *options;
	pattern->options.error = NULL;
	pattern->count = count;
	name = (char *)&pattern->resources[count];
	for (i = 0; i < count; i++) {
		size_t len = rlk_name_len(resources[i].bytes, resources[i].len);

		pattern->resources[i].bytes = memcpy(name, resources[i].bytes, len);
		pattern->resources[i].len = len;
		name += len;
	}
	return pattern;
}

/* Make one for another thread. */
static int rlk_mutex_new_like(struct redlock_mutex **out, const struct redlock_mutex *mutex,
			      struct redlock_error *error)
{
	struct redlock_lock_options options = mutex->pattern->options;
	struct making making = {
		.resources = mutex->pattern->resources,
		.count = mutex->pattern->count,
		.options = &options,
	};
	int status;

	options.error = error;
	options.data = redlock_mutex_data(mutex);
	status = new_one(out, mutex->client, &making, error);
	if (status == 0) {
		(*out)->whole = mutex->whole;
	}
	return status;
}

/* @first: the mutex of the first thread, which is made at once, so that all that is wrong is told.
 */
static int new_for_threads(struct redlock_mutex **out, struct redlock_mutex *first,
			   const struct making *making)
{
	struct redlock_mutex *mutex = calloc(1, sizeof *mutex);
	struct rlk_pattern *pattern =
		new_pattern(making->resources, making->count, making->options);

	if (mutex == NULL || pattern == NULL) {
		free(mutex);
		free(pattern);
		rlk_mutex_end(first, false);
		return rlk_error_of_status(making->options->error, REDLOCK_ENOMEM);
	}
	mutex->client = first->client;
	first->whole = mutex->whole = mutex;
	rlk_threads_watch();
	atomic_init(&mutex->users, 1);
	mutex->pattern = pattern;
	atomic_store(&mutex->next, first);
	*out = mutex;
	return 0;
}

int redlock_mutex_new_all(struct redlock_mutex **out, struct redlock_blocking *client,
			  const struct redlock_resource *resources, size_t count,
			  const struct redlock_lock_options *options)
{
	struct redlock_lock_options known;
	struct making making = {.resources = resources, .count = count, .options = &known};
	struct redlock_mutex *first = NULL;
	bool per_thread;
	int status = rlk_lock_options_import(&known, options);

	if (status != 0) {
		return status;
	}
	known.size = sizeof known;
	per_thread = known.per_thread;
	known.per_thread = false;
	status = new_one(out != NULL ? &first : NULL, client, &making, known.error);
	if (status != 0) {
		return status;
	}
	if (per_thread) {
		return new_for_threads(out, first, &making);
	}
	*out = first;
	return 0;
}

int redlock_mutex_new(struct redlock_mutex **out, struct redlock_blocking *client,
		      const void *resource, size_t resource_len,
		      const struct redlock_lock_options *options)
{
	const struct redlock_resource one = {resource, resource_len};

	return redlock_mutex_new_all(out, client, &one, 1, options);
}

/* threads.c - a mutex for any number of threads: each has one of its own behind it.
 *
 * So threads wait for each other in the client's queue, and each has a lease of its own: a thread
 * whose lease has ended cannot release that of the next one.
 *
 * When a thread has released its mutex, another thread may use that again. Until all is freed the
 * list only grows, at its head. So it needs no lock, and callbacks may ask whether the mutex is
 * held. */

static uintptr_t this_thread(void)
{
	return (uintptr_t)pthread_self();
}

struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;

	if (mutex == NULL || mutex->pattern == NULL) {
		return (struct redlock_mutex *)mutex;
	}
	own = atomic_load(&mutex->next);
	while (own != NULL && atomic_load(&own->thread) != this_thread()) {
		own = atomic_load(&own->next);
	}
	return own;
}

static struct redlock_mutex *take_unused(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *unused = atomic_load(&mutex->next);
	uintptr_t none = 0;

	while (unused != NULL &&
	       !atomic_compare_exchange_strong(&unused->thread, &none, this_thread())) {
		none = 0;
		unused = atomic_load(&unused->next);
	}
	return unused;
}

int rlk_thread_enter(struct redlock_mutex **own, struct redlock_mutex *mutex,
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
		rlk_thread_note(*own);
		return 0;
	}
	status = rlk_mutex_new_like(own, mutex, error);
	if (status != 0) {
		return status;
	}
	atomic_store(&(*own)->thread, this_thread());
	rlk_thread_note(*own);
	first = atomic_load(&mutex->next);
	do {
		atomic_store(&(*own)->next, first);
	} while (!atomic_compare_exchange_strong(&mutex->next, &first, *own));
	return 0;
}

void rlk_thread_leave(struct redlock_mutex *own)
{
	bool noted;

	if (own != NULL) {
		noted = own->noted;
		if (noted) {
			rlk_thread_forget(own);
		}
		atomic_store(&own->thread, 0);
		if (noted) {
			rlk_mutex_drop(own);
		}
	}
}

/* ---- The end of them all --------------------------------------------------------------------- */

/* If this thread has not unlocked @own, drop its reference now: the thread may run for long, and
 * would keep the memory. */
static bool end_own(struct redlock_mutex *own, bool detach)
{
	own->gone = true;
	if (atomic_load(&own->thread) == this_thread() && own->noted) {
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
