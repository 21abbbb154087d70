/* mutex_new.c - redlock_mutex_new() and its variants.
 *
 * A lock is created on the calling thread, and joins its client with that client's next call, so
 * neither thread waits for the other. Permits, and locks in memory of the program's own allocator,
 * are created on the client's thread. */
#include <stdlib.h>
#include <string.h>

#include "../client/lock_handle.h"
#include "../config/options.h"
#include "../core/list.h"
#include "../lock/lock.h"
#include "../lock/semaphore.h"
#include "../text/status.h"
#include "call.h"
#include "mutex.h"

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
	struct making *making = RLK_CONTAINER_OF(call, struct making, call);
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
	struct redlock_mutex *mutex = RLK_CONTAINER_OF(call, struct redlock_mutex, entering);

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
						   "cannot create a mutex in a callback, which "
						   "must not block: create it beforehand")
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

/* ---- With the option per_thread -------------------------------------------------------------- */

/* What is needed to create the mutex of another thread: see mutex_per_thread.c. */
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

int rlk_mutex_new_like(struct redlock_mutex **out, const struct redlock_mutex *mutex,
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
	options.data = redlock_lock_data(atomic_load(&mutex->next)->lock); /* All have the same. */
	status = new_one(out, mutex->client, &making, error);
	if (status == 0) {
		(*out)->whole = mutex->whole;
	}
	return status;
}

/* @first: the mutex of the first thread. It is created at once, so that invalid arguments are
 * reported here. */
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
	/* NOLINTNEXTLINE(*NullDereference): new_one() has succeeded, so @first is set. */
	mutex->client = first->client;
	first->whole = mutex->whole = mutex;
	rlk_threads_watch();
	atomic_init(&mutex->users, 1);
	mutex->pattern = pattern;
	atomic_store(&mutex->next, first);
	*out = mutex;
	return 0;
}

/* ---- The public functions -------------------------------------------------------------------- */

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
	/* NOLINTNEXTLINE(*NullDereference): new_one() fails if @out is NULL. */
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
