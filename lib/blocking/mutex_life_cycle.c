/* mutex_life_cycle.c - redlock_mutex_new() and its variants.
 *
 * The lock is created on the calling thread, and registered when the client's thread handles its
 * next call, so neither thread waits for the other. However, a custom allocator may be called only
 * on the client's thread, so a client that has one creates its locks there. */
#include <stdlib.h>
#include <string.h>

#include "../client/lock_handle.h"
#include "../config/options.h"
#include "../core/base/list.h"
#include "../lock/handle.h"
#include "../messages/status.h"
#include "call.h"
#include "mutex.h"

/* ---- One mutex ------------------------------------------------------------------------------- */

struct new_request {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	const struct redlock_resource *resources;
	size_t count;
	const struct redlock_lock_options *options;
	bool attempted; /* If set, a failure already has its error message. */
};

static void run_create(struct rlk_call *call)
{
	struct new_request *request = RLK_CONTAINER_OF(call, struct new_request, call);
	struct redlock_client *client = rlk_blocking_client(call->client);
	int status = redlock_lock_new_all(&request->mutex->lock, client, request->resources,
					  request->count, request->options);

	request->attempted = true;
	request->mutex->registered = true;
	if (status == 0) {
		rlk_mutex_listen(request->mutex);
		rlk_blocking_keep(call->client);
	}
	rlk_call_done(call, status);
}

static int create_here(void *data)
{
	struct new_request *request = data;
	struct redlock_mutex *mutex = request->mutex;
	int status = rlk_lock_create(&mutex->lock, rlk_blocking_client(mutex->client),
				     request->resources, request->count, request->options);

	request->attempted = true;
	if (status == 0) {
		rlk_mutex_listen(mutex);
	}
	return status;
}

static void run_register(struct rlk_call *call)
{
	struct redlock_mutex *mutex = RLK_CONTAINER_OF(call, struct redlock_mutex, register_call);

	rlk_lock_register(mutex->lock);
	mutex->registered = true;
}

/* Write the error message for a call that the client has refused. */
static int explain_refusal(struct redlock_error *error, int status)
{
	return status == REDLOCK_EBUSY ? rlk_error(error, status,
						   "cannot create a mutex in a callback, which "
						   "must not block: create it beforehand")
				       : rlk_error_of_status(error, status);
}

static int new_one(struct redlock_mutex **out, struct redlock_blocking *client,
		   struct new_request *request, struct redlock_error *error)
{
	int status;

	if (out == NULL || client == NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "%s",
				 out == NULL ? "mutex: NULL" : "client: NULL, is it closed?");
	}
	request->mutex = calloc(1, sizeof *request->mutex);
	if (request->mutex == NULL) {
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	request->mutex->client = client;
	request->mutex->handle = request->mutex;
	atomic_init(&request->mutex->state, RLK_MUTEX_IN_USE);
	atomic_init(&request->mutex->refs, 1);
	request->mutex->has_callbacks = request->options->on_at_risk != NULL ||
					request->options->on_lost != NULL ||
					request->options->on_waiting != NULL;
	request->mutex->has_scope = request->options->scope != REDLOCK_SCOPE_NONE;
	request->mutex->register_call.run = run_register;
	status = rlk_blocking_has_allocator(client) ? rlk_call(client, &request->call, run_create)
						    : rlk_call_here(client, create_here, request,
								    &request->mutex->register_call);
	if (status != 0) {
		free(request->mutex);
		return request->attempted ? status : explain_refusal(error, status);
	}
	*out = request->mutex;
	return 0;
}

/* ---- With the option per_thread -------------------------------------------------------------- */

/* The arguments from which the mutex of each further thread is created. */
struct rlk_pattern {
	struct redlock_lock_options options;
	size_t count;
	struct redlock_resource resources[]; /* The names are stored after the array. */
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

static int new_like(struct redlock_mutex **out, const struct redlock_mutex *mutex,
		    struct redlock_error *error)
{
	struct redlock_lock_options options = mutex->pattern->options;
	struct new_request request = {
		.resources = mutex->pattern->resources,
		.count = mutex->pattern->count,
		.options = &options,
	};
	int status;

	options.error = error;
	/* All mutexes behind the handle have the same data. */
	options.data = redlock_lock_data(atomic_load(&mutex->next)->lock);
	status = new_one(out, mutex->client, &request, error);
	if (status == 0) {
		(*out)->handle = mutex->handle;
	}
	return status;
}

/* @first is the mutex of the first thread. It is created immediately, so that redlock_mutex_new()
 * reports invalid arguments. */
static int new_shared_handle(struct redlock_mutex **out, struct redlock_mutex *first,
			     const struct new_request *request)
{
	struct redlock_mutex *mutex = calloc(1, sizeof *mutex);
	struct rlk_pattern *pattern =
		new_pattern(request->resources, request->count, request->options);

	if (mutex == NULL || pattern == NULL) {
		free(mutex);
		free(pattern);
		rlk_mutex_free_one(first, false);
		return rlk_error_of_status(request->options->error, REDLOCK_ENOMEM);
	}
	/* NOLINTNEXTLINE(*NullDereference): new_one() has succeeded, so @first is set. */
	mutex->client = first->client;
	first->handle = mutex->handle = mutex;
	rlk_threads_watch();
	atomic_init(&mutex->refs, 1);
	mutex->pattern = pattern;
	mutex->new_like = new_like;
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
	struct new_request request = {.resources = resources, .count = count, .options = &known};
	struct redlock_mutex *first = NULL;
	bool per_thread;
	int status = rlk_lock_options_import(&known, options);

	if (status != 0) {
		return status;
	}
	known.size = sizeof known;
	per_thread = known.per_thread;
	known.per_thread = false;
	status = new_one(out != NULL ? &first : NULL, client, &request, known.error);
	if (status != 0) {
		return status;
	}
	if (per_thread) {
		return new_shared_handle(out, first, &request);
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

/* Redlock_mutex_free() and redlock_mutex_detach().
 *
 * The caller waits for the client's thread only if it must. There are three cases:
 *
 * - If the lock has not been registered with the client yet, the caller frees the mutex itself.
 * - If the mutex has callbacks, the caller waits, because none may run after the function returns.
 * - Otherwise the client's thread frees the mutex in the background.
 *
 * mutex.h has the state diagram. */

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
