/* mutex_run.c - the operations of a mutex, on the thread of its client. */
#include <string.h>

#include "../client/client.h"
#include "../lock/semaphore.h"
#include "call.h"
#include "mutex.h"

static struct rlk_operation *operation_of(struct rlk_call *call)
{
	return (struct rlk_operation *)((char *)call - offsetof(struct rlk_operation, call));
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Copy the tokens into the mutex: other threads cannot ask the lock, whose lease may end at any
 * time. */
static void note_tokens(struct redlock_mutex *mutex, uint64_t fence)
{
	size_t len = 0;
	const char *token = mutex->lock != NULL ? redlock_lock_token(mutex->lock, &len)
						: redlock_semaphore_token(mutex->semaphore, &len);

	atomic_store(&mutex->fence, fence);
	if (token != NULL) {
		memcpy(mutex->token, token, len);
	}
	mutex->token[len] = '\0';
	mutex->token_len = len;
}

/* An error names the lock. */
static void say(const struct rlk_operation *operation, int status,
		const struct redlock_report *report)
{
	if (status != 0) {
		rlk_mutex_say(operation->mutex, operation->error, status, report);
	} else {
		rlk_error_of_status(operation->error, 0);
	}
}

static void over(struct rlk_operation *operation, int status, const struct redlock_report *report)
{
	struct rlk_call *postponed = rlk_mutex_take_postponed(operation->mutex);

	if (status == 0) {
		note_tokens(operation->mutex, report->fence);
	}
	say(operation, status, status != 0 ? report : NULL);
	rlk_call_done(&operation->call, status); /* This may free the mutex. */
	rlk_calls_run_all(postponed);
}

static void on_over(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *operation)
{
	(void)lock;
	over(operation, status, report);
}

static void on_permit_over(struct redlock_semaphore *semaphore, int status,
			   const struct redlock_report *report, void *operation)
{
	(void)semaphore;
	over(operation, status, report);
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_operation *operation = data;

	if (status != 0 && operation->adopts) {
		rlk_adoption_revoke(operation->mutex);
	} else if (status == 0 && operation->call.on_done == NULL) { /* A thread waits for it. */
		status = rlk_adoption_report(operation);
	}
	on_over(lock, status, report, operation);
}

/* The lock says only that it has no lease. The mutex knows why not. */
static int with_reason(const struct redlock_mutex *mutex, int status)
{
	return status == REDLOCK_EEXPIRED && mutex->taken ? REDLOCK_ELOST : status;
}

/* The result of a release or leave. A loss that was reported this way is not reported again. */
static int given_up(struct redlock_mutex *mutex, int status)
{
	status = with_reason(mutex, status);
	if (status == 0 || status == REDLOCK_ELOST) {
		rlk_mutex_forget_lease(mutex);
	}
	return status;
}

static void started(struct rlk_operation *operation, int status)
{
	if (status != 0) {
		say(operation, status, NULL);
		rlk_call_done(&operation->call, status);
	}
}

void rlk_run_acquire(struct rlk_call *call)
{
	struct rlk_operation *operation = operation_of(call);
	struct redlock_mutex *mutex = operation->mutex;
	int status;

	operation->cancellable = true;
	if (rlk_mutex_postpone(operation)) {
		return;
	}
	status = mutex->lock != NULL
			 ? redlock_acquire(mutex->lock, operation->wait_ms, on_over, operation)
			 : redlock_semaphore_acquire(mutex->semaphore, operation->wait_ms,
						     on_permit_over, operation);
	if (status == 0) {
		rlk_mutex_forget_lease(mutex);
		atomic_store(&mutex->fence, 0); /* It was another lease's. */
	}
	started(operation, status);
}

void rlk_run_extend(struct rlk_call *call)
{
	struct rlk_operation *operation = operation_of(call);
	struct redlock_mutex *mutex = operation->mutex;
	int status;

	operation->cancellable = true;
	if (rlk_mutex_postpone(operation)) {
		return;
	}
	operation->adopts = !rlk_mutex_is_valid(mutex);
	status = mutex->lock != NULL
			 ? redlock_extend(mutex->lock, on_extended, operation)
			 : redlock_semaphore_extend(mutex->semaphore, on_permit_over, operation);
	if (status == 0 && operation->adopts) {
		rlk_mutex_forget_lease(mutex);
	}
	if (status == 0) {
		rlk_adoption_note(operation);
	}
	started(operation, with_reason(mutex, status));
}

static void released(struct rlk_operation *operation, int status,
		     const struct redlock_report *report)
{
	/* A destructor that releases the mutex cannot report an error, so the trace has it. */
	if (status != 0) {
		rlk_trace(&rlk_blocking_client(operation->call.client)->cluster,
			  "release not confirmed by a majority: %s", redlock_strerror(status));
	}
	operation->mutex->releasing = false;
	over(operation, status, report);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *operation)
{
	(void)lock;
	released(operation, status, report);
}

static void on_permit_released(struct redlock_semaphore *semaphore, int status,
			       const struct redlock_report *report, void *operation)
{
	(void)semaphore;
	released(operation, status, report);
}

void rlk_run_release(struct rlk_call *call)
{
	struct rlk_operation *operation = operation_of(call);
	struct redlock_mutex *mutex = operation->mutex;
	int status;

	if (rlk_mutex_postpone(operation)) {
		return;
	}
	status = mutex->lock != NULL ? redlock_release(mutex->lock, on_released, operation)
				     : redlock_semaphore_release(mutex->semaphore,
								 on_permit_released, operation);
	mutex->releasing = status == 0;
	started(operation, given_up(mutex, status));
}

void rlk_run_leave(struct rlk_call *call)
{
	struct rlk_operation *operation = operation_of(call);
	struct redlock_mutex *mutex = operation->mutex;

	if (mutex->lock == NULL) {
		rlk_call_done(call, REDLOCK_EUNSUPPORTED);
	} else if (!rlk_mutex_postpone(operation)) {
		rlk_call_done(call, given_up(mutex, redlock_leave(mutex->lock)));
	}
}

int rlk_mutex_cancel_now(struct redlock_mutex *mutex)
{
	int status = mutex->lock != NULL ? redlock_cancel(mutex->lock)
					 : redlock_semaphore_cancel(mutex->semaphore);
	bool postponed = rlk_mutex_cancel_postponed(mutex);

	return rlk_mutex_leave_unreported(mutex) || postponed ? 0 : status;
}

void rlk_run_cancel(struct rlk_call *call)
{
	rlk_call_done(call, rlk_mutex_cancel_now(operation_of(call)->mutex));
}

/* A semaphore waits for all slots, and reports the state of the one that was asked first. */
void rlk_run_why(struct rlk_call *call)
{
	struct rlk_operation *operation = operation_of(call);
	struct redlock_semaphore *semaphore = operation->mutex->semaphore;
	struct redlock_lock *lock = semaphore == NULL ? operation->mutex->lock
						      : semaphore->permits[semaphore->first].lock;
	struct redlock_report report;
	int status = rlk_wait_why(lock, &report);

	say(operation, status, status == REDLOCK_EINVAL ? NULL : &report);
	rlk_call_done(call, status);
}
