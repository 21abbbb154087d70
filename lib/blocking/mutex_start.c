/* mutex_start.c - operations of a mutex that no thread waits for. */
#include <stdlib.h>

#include "../client/client.h"
#include "call.h"
#include "completions.h"
#include "mutex.h"

struct started {
	struct rlk_entry entry; /* First. */
	struct rlk_operation operation;
	enum redlock_operation what;
	struct rlk_watch watch;
};

static struct started *started_of(struct rlk_call *call)
{
	return (struct started *)((char *)call - offsetof(struct started, operation.call));
}

static void on_watch_over(struct rlk_watch *watch, int status)
{
	struct started *started =
		(struct started *)((char *)watch - offsetof(struct started, watch));
	const struct redlock_mutex *mutex = started->operation.mutex;

	if (status != 0 && !mutex->ended) {
		rlk_mutex_say(mutex, started->operation.error, status, NULL);
	}
	rlk_call_done(&started->operation.call, status);
}

static void begin(struct rlk_call *call)
{
	struct started *started = started_of(call);

	/* The program may free the mutex in a callback, before this has begun. */
	if (started->operation.mutex->ended) {
		rlk_call_done(call, REDLOCK_ECANCELED);
		return;
	}
	switch (started->what) {
	case REDLOCK_LOCK:
		rlk_run_acquire(call);
		break;
	case REDLOCK_EXTEND:
		rlk_run_extend(call);
		break;
	case REDLOCK_UNLOCK:
		rlk_run_release(call);
		break;
	case REDLOCK_UNTIL_AT_RISK:
	case REDLOCK_UNTIL_LOST:
		started->watch.until_at_risk = started->what == REDLOCK_UNTIL_AT_RISK;
		started->watch.over = on_watch_over;
		rlk_mutex_watch(started->operation.mutex, &started->watch);
		break;
	}
}

static void keep_mutex(struct started *started)
{
	atomic_fetch_add(&started->operation.mutex->users, 1);
	atomic_fetch_add(&started->operation.mutex->releases, started->what == REDLOCK_UNLOCK);
}

static void drop_mutex(struct started *started)
{
	atomic_fetch_sub(&started->operation.mutex->releases, started->what == REDLOCK_UNLOCK);
	rlk_mutex_drop(started->operation.mutex);
}

/* The mutex may have been freed by now: only its memory is left then. */
static void on_adoption_end(struct rlk_entry *entry, bool taken)
{
	struct started *started = (struct started *)entry;
	int status = taken ? rlk_adoption_report(&started->operation) : 0;

	if (status != 0) {
		rlk_error_of_status(&entry->over.error, status);
	}
	drop_mutex(started);
}

static void on_done(struct rlk_call *call)
{
	struct started *started = started_of(call);

	if (call->status == 0 && started->operation.adoption != 0) {
		started->entry.on_end = on_adoption_end;
	} else {
		drop_mutex(started);
	}
	rlk_entry_done(&started->entry, call->status);
}

int redlock_mutex_start(struct redlock_mutex *mutex, enum redlock_operation operation,
			uint64_t wait_ms, struct redlock_completions *completions, void *data)
{
	struct started *started;
	int status;

	if (mutex == NULL || mutex->pattern != NULL || (unsigned)operation > REDLOCK_UNTIL_LOST) {
		return REDLOCK_EINVAL;
	}
	started = calloc(1, sizeof *started);
	if (started == NULL) {
		return REDLOCK_ENOMEM;
	}
	started->what = operation;
	started->operation = (struct rlk_operation){
		.mutex = mutex, .wait_ms = wait_ms, .error = &started->entry.over.error};
	status = rlk_entry_open(&started->entry, completions, data);
	if (status == 0) {
		keep_mutex(started);
		status = rlk_call_start(mutex->client, &started->operation.call, begin, on_done);
		if (status == 0) {
			return 0;
		}
		drop_mutex(started);
	}
	rlk_entry_drop(&started->entry);
	return status;
}
