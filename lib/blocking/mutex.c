/* mutex.c - a lock or a permit whose operations are waited for. */
#include "mutex.h"

#include "../client/client.h"
#include "call.h"

static int carry_out(struct redlock_mutex *mutex, struct rlk_operation *operation,
		     void (*run)(struct rlk_call *))
{
	int status;

	rlk_error_of_status(operation->error, REDLOCK_EINVAL);
	operation->mutex = mutex;
	operation->call.status = 0;
	status = rlk_call(mutex->client, &operation->call, run);
	/* An error without a text of its own gets that of its status. */
	if (operation->error != NULL && operation->error->status != status) {
		rlk_mutex_say(mutex, operation->error, status, NULL);
	}
	return status;
}

static int refuse_null(struct redlock_error *error)
{
	return rlk_error(error, REDLOCK_EINVAL, "mutex: NULL, was it ever made?");
}

int redlock_mutex_lock(struct redlock_mutex *mutex, uint64_t wait_ms, struct redlock_error *error)
{
	struct rlk_operation operation = {.wait_ms = wait_ms, .error = error};
	struct redlock_mutex *own;
	int status;

	RLK_EXPECT_MUTEX(mutex);
	if (mutex == NULL) {
		return refuse_null(error);
	}
	status = rlk_thread_enter(&own, mutex, error);
	if (status != 0) {
		return status;
	}
	status = carry_out(own, &operation, rlk_run_acquire);
	if (status != 0 && status != REDLOCK_EBUSY) { /* Busy: this thread may hold it. */
		rlk_thread_leave(own);
	}
	return status;
}

/* What only the thread that has the lease can do. */
static int carry_out_own(struct redlock_mutex *mutex, struct redlock_error *error,
			 void (*run)(struct rlk_call *))
{
	struct rlk_operation operation = {.error = error};
	struct redlock_mutex *own = rlk_thread_mutex(mutex);
	int status;

	if (mutex == NULL) {
		return refuse_null(error);
	}
	if (own == NULL) {
		return rlk_error(error, REDLOCK_EEXPIRED, "this thread does not hold the mutex");
	}
	status = carry_out(own, &operation, run);
	if (run != rlk_run_extend && status != REDLOCK_EBUSY) {
		rlk_thread_leave(own);
	}
	return status;
}

int redlock_mutex_extend(struct redlock_mutex *mutex, struct redlock_error *error)
{
	RLK_EXPECT_MUTEX(mutex);
	return carry_out_own(mutex, error, rlk_run_extend);
}

int redlock_mutex_unlock(struct redlock_mutex *mutex, struct redlock_error *error)
{
	RLK_EXPECT_MUTEX(mutex);
	return carry_out_own(mutex, error, rlk_run_release);
}

int redlock_mutex_leave(struct redlock_mutex *mutex)
{
	return carry_out_own(mutex, NULL, rlk_run_leave);
}

static int cancel_one(struct redlock_mutex *mutex)
{
	struct rlk_operation operation = {0};

	return !rlk_blocking_is_forked(mutex->client) && rlk_blocking_is_inside(mutex->client)
		       ? rlk_mutex_cancel_now(mutex)
		       : carry_out(mutex, &operation, rlk_run_cancel);
}

int redlock_mutex_cancel(struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;
	int status = REDLOCK_EINVAL, one;

	if (mutex == NULL || mutex->pattern == NULL) {
		return mutex == NULL ? REDLOCK_EINVAL : cancel_one(mutex);
	}
	for (own = atomic_load(&mutex->next); own != NULL; own = atomic_load(&own->next)) {
		one = cancel_one(own);
		status = status == 0 ? 0 : one;
	}
	return status;
}

int redlock_mutex_why(struct redlock_mutex *mutex, struct redlock_error *error)
{
	struct rlk_operation operation = {.error = error};

	if (mutex == NULL || mutex->pattern != NULL) {
		return mutex == NULL ? refuse_null(error)
				     : rlk_error_of_status(error, REDLOCK_EINVAL);
	}
	return carry_out(mutex, &operation, rlk_run_why);
}

/* ---- Questions ------------------------------------------------------------------------------- */

/* NULL: this thread does not hold it. */
static const struct redlock_mutex *held_one(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *own = rlk_thread_mutex(mutex);
	bool held = own != NULL && !rlk_blocking_is_forked(own->client) && rlk_mutex_is_valid(own);

	return held ? own : NULL;
}

bool redlock_mutex_held(const struct redlock_mutex *mutex)
{
	return held_one(mutex) != NULL;
}

uint64_t redlock_mutex_validity_ms(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *own = held_one(mutex);

	if (own == NULL) {
		return 0;
	}
	return own->lock != NULL ? redlock_lock_validity_ms(own->lock)
				 : redlock_semaphore_validity_ms(own->semaphore);
}

uint64_t redlock_mutex_fence(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *own = held_one(mutex);

	return own == NULL ? 0 : atomic_load(&own->fence);
}

const char *redlock_mutex_token(const struct redlock_mutex *mutex, size_t *len)
{
	const struct redlock_mutex *own = held_one(mutex);

	if (own == NULL) {
		return NULL;
	}
	if (len != NULL) {
		*len = own->token_len;
	}
	return own->token;
}

int redlock_mutex_slot(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *own = held_one(mutex);

	return own == NULL || own->semaphore == NULL ? -1 : redlock_semaphore_slot(own->semaphore);
}
