/* mutex_life_cycle.c - creates, frees and detaches a mutex. mutex.h has the state diagram.
 *
 * The lock is created on the calling thread, and registered when the client's thread handles its
 * next call, so neither thread waits for the other. However, a custom allocator may be called only
 * on the client's thread, so a client that has one creates its locks there.
 *
 * To free a mutex, the caller also waits only if it must. There are three cases:
 *
 * - If the lock has not been registered with the client yet, the caller frees the mutex itself.
 * - If the mutex has callbacks, the caller waits, because none may run after the function returns.
 * - Otherwise the client's thread frees the mutex in the background. */
#include "../config/options.h"
#include "../core/base/list.h"
#include "../lock/permit.h"
#include "../messages/status.h"
#include "mutex.h"

/* ---- Freeing the lock ------------------------------------------------------------------------ */

/* Returns true if the mutex is being detached, and on_lost is certain to free it later. */
static bool may_keep_lease(const struct redlock_mutex *mutex)
{
	return mutex->life.state == RLK_MUTEX_DETACHING && rlk_mutex_expects_loss(mutex);
}

/* The signature suits rlk_blocking_alone(). */
static void free_lock(void *data)
{
	struct redlock_mutex *mutex = data;

	mutex->life.state = RLK_MUTEX_FREED;
	redlock_lock_free(mutex->lock);
}

/* On the client's thread: move a DETACHING mutex that keeps a lease to DETACHED, and return true.
 * Move any other mutex to FREED, which releases its lease. */
static bool finish_free(struct redlock_mutex *mutex)
{
	rlk_mutex_revoke_adoption(mutex);
	if (may_keep_lease(mutex)) {
		struct rlk_lock *core = rlk_mutex_core(mutex);

		/* The program can no longer release the lock, so its scope, if any, is over. */
		if (core != NULL) {
			core->config.scope = REDLOCK_SCOPE_NONE;
		}
		mutex->life.has_scope = false;
		rlk_lock_forsake(mutex->lock);
		mutex->life.state = RLK_MUTEX_DETACHED;
		return true;
	}
	if (rlk_mutex_before_free(mutex)) {
		mutex->life.state = RLK_MUTEX_FREED;
		mutex->lock->mutex = NULL;
	} else {
		free_lock(mutex);
	}
	rlk_mutex_run_postponed(mutex);
	return false;
}

/* Drop the program's reference, after the lock has been freed. */
static void drop_handle(struct redlock_mutex *mutex)
{
	rlk_blocking_announce_drop(mutex->client);
	rlk_mutex_drop(mutex);
}

/* ---- The three ways to free a mutex ---------------------------------------------------------- */

static void discard_lock(void *data)
{
	const struct redlock_mutex *mutex = data;

	rlk_lock_discard(mutex->lock);
}

/* Free the mutex and return true, unless the client's thread has already received it. This way, a
 * thread that constantly creates and frees mutexes builds up no backlog there. */
static bool free_unregistered(struct redlock_mutex *mutex)
{
	bool withdrawn =
		atomic_load(&mutex->refs) == 1 &&
		rlk_call_undo(mutex->client, discard_lock, mutex, &mutex->life.register_call);

	if (withdrawn) {
		free(mutex);
	}
	return withdrawn;
}

struct free_request {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	bool detached;
};

static void run_request(struct rlk_call *call)
{
	struct free_request *request = RLK_CONTAINER_OF(call, struct free_request, call);

	request->detached = finish_free(request->mutex);
	rlk_call_done(call, 0);
}

/* Returns true if the mutex keeps its lease. */
static bool free_and_wait(struct redlock_mutex *mutex)
{
	struct free_request request = {.mutex = mutex};
	int status = rlk_call(mutex->client, &request.call, run_request);

	if (status == REDLOCK_EBUSY) { /* This is a callback, on the client's thread. */
		request.detached = finish_free(mutex);
	} else if (status == REDLOCK_ECLOSED) {
		rlk_blocking_alone(mutex->client, free_lock, mutex);
	}
	if (!request.detached) { /* A detached mutex may have freed itself by now. */
		drop_handle(mutex);
	}
	return request.detached;
}

/* All the work is in on_free_done(), which also runs if the client is closed first. */
static void run_free(struct rlk_call *call)
{
	rlk_call_done(call, 0);
}

static void on_free_done(struct rlk_call *call)
{
	struct redlock_mutex *mutex = RLK_CONTAINER_OF(call, struct redlock_mutex, life.free_call);
	bool announced = mutex->life.state == RLK_MUTEX_FREEING;

	if (call->status == 0 && finish_free(mutex)) {
		return;
	}
	if (call->status == REDLOCK_ECLOSED) {
		rlk_blocking_alone(mutex->client, free_lock, mutex);
	}
	if (!announced) {
		rlk_blocking_announce_drop(mutex->client);
	}
	rlk_mutex_drop(mutex);
}

/* Returns true if the mutex keeps its lease. */
static bool free_in_background(struct redlock_mutex *mutex)
{
	struct rlk_call *call = &mutex->life.free_call;
	bool held = redlock_lock_held(mutex->lock);
	bool keeps_lease = held && may_keep_lease(mutex);
	/* The scope may have a loss to warn of, or keys that a closing client waits for. */
	bool is_in_scope = mutex->life.has_scope && rlk_mutex_is_still_locked(mutex);
	int status;

	/* Do not wake the client's thread only to free memory. */
	call->can_wait = !held && !is_in_scope && atomic_load(&mutex->refs) == 1;
	if (!keeps_lease) {
		mutex->life.state = RLK_MUTEX_FREEING;
		/* The program may call redlock_blocking_close_unused() next. */
		rlk_blocking_announce_drop(mutex->client);
	}
	status = rlk_call_start(mutex->client, call, run_free, on_free_done);
	if (status != 0) {
		call->status = status;
		on_free_done(call);
	}
	return keeps_lease && status == 0;
}

/* Returns true if a callback could run before the client's thread handles its next calls. An
 * unregistered mutex cannot call back, but only that thread can check for one. */
static bool may_call_back(const struct redlock_mutex *mutex)
{
	return mutex->life.has_callbacks &&
	       (!rlk_blocking_is_inside(mutex->client) || mutex->life.registered);
}

/* Free or @detach a mutex that is not a shared handle. Returns true if it keeps its lease. */
static bool free_one(struct redlock_mutex *mutex, bool detach)
{
	mutex->life.state = detach ? RLK_MUTEX_DETACHING : RLK_MUTEX_FREEING;
	if (free_unregistered(mutex)) {
		return false;
	}
	return may_call_back(mutex) ? free_and_wait(mutex) : free_in_background(mutex);
}

static bool free_handle(struct redlock_mutex *mutex, bool detach)
{
	struct redlock_mutex *own, *next;
	bool keeps_lease = false;

	if (mutex == NULL || rlk_blocking_is_forked(mutex->client)) {
		return false; /* The client's thread does not exist in a forked child. */
	}
	if (!rlk_mutex_is_shared_handle(mutex)) {
		return free_one(mutex, detach);
	}
	mutex->life.state = RLK_MUTEX_FREEING;
	for (own = rlk_mutex_first(mutex); own != NULL; own = next) {
		next = atomic_load(&own->threads.next);
		rlk_thread_forget(own);
		keeps_lease |= free_one(own, detach);
	}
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

/* ---- The callbacks of the lock --------------------------------------------------------------- */

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct redlock_mutex *mutex = lock->mutex;

	rlk_mutex_note_risk(mutex, status, report);
	if (mutex->life.on_at_risk != NULL) {
		mutex->life.on_at_risk(lock, status, report, data);
	}
}

/* A detached mutex frees itself here. Any other may be freed by the program's callback. */
static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct redlock_mutex *mutex = lock->mutex;
	bool detached = mutex->life.state == RLK_MUTEX_DETACHED;

	rlk_mutex_note_loss(mutex, status, report);
	if (mutex->life.on_lost != NULL) {
		mutex->life.on_lost(lock, status, report, data);
	}
	if (detached) {
		finish_free(mutex);
		drop_handle(mutex);
	}
}

/* Link a new mutex to its lock, and intercept on_at_risk and on_lost. */
static void attach(struct redlock_mutex *mutex)
{
	struct redlock_lock *lock = mutex->lock;
	/* The locks of a permit all have the same options. */
	const struct rlk_lock *any =
		lock->is_permit ? rlk_permit_of(lock)->slots.seat.lock : &lock->core;

	lock->mutex = mutex;
	mutex->life.renews = any->config.auto_renew;
	mutex->life.on_at_risk = lock->cb[RLK_AT_RISK];
	mutex->life.on_lost = lock->cb[RLK_LOST];
	lock->cb[RLK_AT_RISK] = on_at_risk;
	lock->cb[RLK_LOST] = on_lost;
}

/* ---- Creating a mutex ------------------------------------------------------------------------ */

struct new_request {
	struct rlk_call call;
	struct redlock_mutex *mutex;
	const struct redlock_resource *resources;
	size_t count;
	const struct redlock_lock_options *options;
	bool attempted; /* If set, a failure already has its error message. */
};

/* The signature suits rlk_call_here(). */
static int create_lock(void *data)
{
	struct new_request *request = data;
	struct redlock_mutex *mutex = request->mutex;
	int status = rlk_lock_create(&mutex->lock, rlk_blocking_client(mutex->client),
				     request->resources, request->count, request->options);

	request->attempted = true;
	if (status == 0) {
		attach(mutex);
	}
	return status;
}

static void run_register(struct rlk_call *call)
{
	struct redlock_mutex *mutex =
		RLK_CONTAINER_OF(call, struct redlock_mutex, life.register_call);

	rlk_lock_register(mutex->lock);
	mutex->life.registered = true;
}

static void run_create(struct rlk_call *call)
{
	struct new_request *request = RLK_CONTAINER_OF(call, struct new_request, call);
	int status = create_lock(request);

	if (status == 0) {
		run_register(&request->mutex->life.register_call);
		rlk_blocking_keep(call->client);
	}
	rlk_call_done(call, status);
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
		   const struct redlock_resource *resources, size_t count,
		   const struct redlock_lock_options *options)
{
	struct redlock_mutex *mutex = calloc(1, sizeof *mutex);
	struct new_request request = {
		.mutex = mutex, .resources = resources, .count = count, .options = options};
	int status;

	if (mutex == NULL) {
		return rlk_error_of_status(options->error, REDLOCK_ENOMEM);
	}
	mutex->client = client;
	atomic_init(&mutex->refs, 1);
	atomic_init(&mutex->life.state, RLK_MUTEX_IN_USE);
	mutex->life.has_callbacks = options->on_at_risk != NULL || options->on_lost != NULL ||
				    options->on_waiting != NULL;
	mutex->life.has_scope = options->scope != REDLOCK_SCOPE_NONE;
	mutex->life.register_call.run = run_register;
	status = client->has_allocator
			 ? rlk_call(client, &request.call, run_create)
			 : rlk_call_here(client, create_lock, &request, &mutex->life.register_call);
	if (status != 0) {
		free(mutex);
		return request.attempted ? status : explain_refusal(options->error, status);
	}
	*out = mutex;
	return 0;
}

/* The mutex of the first thread is created immediately, to report invalid arguments. */
static int new_per_thread(struct redlock_mutex **out, struct redlock_blocking *client,
			  const struct redlock_resource *resources, size_t count,
			  struct redlock_lock_options *options)
{
	struct redlock_mutex *first = NULL, *handle;
	int status;

	options->per_thread = false;
	status = new_one(&first, client, resources, count, options);
	if (first == NULL) {
		return status;
	}
	handle = rlk_shared_handle_new(first, new_one, resources, count, options);
	if (handle == NULL) {
		free_one(first, false);
		return rlk_error_of_status(options->error, REDLOCK_ENOMEM);
	}
	*out = handle;
	return 0;
}

int redlock_mutex_new_all(struct redlock_mutex **out, struct redlock_blocking *client,
			  const struct redlock_resource *resources, size_t count,
			  const struct redlock_lock_options *options)
{
	struct redlock_lock_options known;
	int status = rlk_lock_options_import(&known, options);

	if (status != 0) {
		return status;
	}
	if (out == NULL || client == NULL) {
		return rlk_error(known.error, REDLOCK_EINVAL, "%s",
				 out == NULL ? "mutex: NULL" : "client: NULL, is it closed?");
	}
	known.size = sizeof known;
	return known.per_thread ? new_per_thread(out, client, resources, count, &known)
				: new_one(out, client, resources, count, &known);
}

int redlock_mutex_new(struct redlock_mutex **out, struct redlock_blocking *client,
		      const void *resource, size_t resource_len,
		      const struct redlock_lock_options *options)
{
	const struct redlock_resource one = {resource, resource_len};

	return redlock_mutex_new_all(out, client, &one, 1, options);
}

/* ---- What a mutex was created with ----------------------------------------------------------- */

/* With per_thread, the mutexes of all threads have the same name, options and data. */
const char *redlock_mutex_resource(const struct redlock_mutex *mutex, size_t *len)
{
	return mutex == NULL ? NULL : redlock_lock_resource(rlk_mutex_first(mutex)->lock, len);
}

bool redlock_mutex_renews(const struct redlock_mutex *mutex)
{
	return mutex != NULL && rlk_mutex_first(mutex)->life.renews;
}

void *redlock_mutex_data(const struct redlock_mutex *mutex)
{
	return mutex == NULL ? NULL : redlock_lock_data(rlk_mutex_first(mutex)->lock);
}

void redlock_mutex_set_data(struct redlock_mutex *mutex, void *data)
{
	struct redlock_mutex *own;

	for (own = rlk_mutex_first(mutex); own != NULL; own = atomic_load(&own->threads.next)) {
		redlock_lock_set_data(own->lock, data);
	}
}

static struct redlock_mutex *if_in_use(struct redlock_mutex *mutex)
{
	return mutex != NULL && mutex->life.state == RLK_MUTEX_IN_USE ? mutex : NULL;
}

struct redlock_mutex *redlock_lock_mutex(const struct redlock_lock *lock)
{
	struct redlock_mutex *own = lock == NULL ? NULL : if_in_use(lock->mutex);

	/* The mutexes behind a shared handle are freed one by one, so this one may be left. */
	return own == NULL || own->threads.handle == NULL ? own : if_in_use(own->threads.handle);
}
