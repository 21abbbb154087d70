/* blocking_cycles.c - the blocking API, with a thread for each caller. */
#include <pthread.h>
#include <redlock/blocking.h>
#include <stdio.h>
#include <stdlib.h>

#include "clock.h"
#include "library_session.h"
#include "lock_kind.h"

struct caller {
	struct blocking_cycles *workload;
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	pthread_t thread;
	uint64_t finished;
	int status; /* Of the step that failed, which ends the thread. */
};

struct blocking_cycles {
	enum step step;
	struct redlock_blocking *clients[2];
	uint32_t count;
	struct run *run;
	pthread_barrier_t start; /* Keeps the creation of the threads out of the measurement. */
	struct caller callers[];
};

static int cycle(const struct caller *caller)
{
	struct redlock_holder holder;
	const char *name;
	size_t len;
	int status;

	switch (caller->workload->step) {
	case STEP_PEEK:
		name = redlock_mutex_resource(caller->mutex, &len);
		return redlock_blocking_peek(caller->client, name, len, &holder);
	case STEP_EXTEND:
		return redlock_mutex_extend(caller->mutex, NULL);
	default:
		status = redlock_mutex_lock(caller->mutex, REDLOCK_WAIT_FOREVER, NULL);
		return status == REDLOCK_OK ? redlock_mutex_unlock(caller->mutex, NULL) : status;
	}
}

static bool goes_on(const struct caller *caller)
{
	const struct run *run = caller->workload->run;

	return run->cycles > 0 ? caller->finished * caller->workload->count < run->cycles
			       : now_ns() < run->begin_ns + run->duration_ns;
}

static void *work(void *data)
{
	struct caller *caller = data;

	pthread_barrier_wait(&caller->workload->start);
	for (caller->finished = 0; caller->status == REDLOCK_OK && goes_on(caller);) {
		caller->status = cycle(caller);
		caller->finished++;
	}
	return NULL;
}

static void run_workload(void *self, struct run *run)
{
	struct blocking_cycles *workload = self;
	struct caller *caller, *end = workload->callers + workload->count;

	workload->run = run;
	for (caller = workload->callers; caller < end; caller++) {
		if (pthread_create(&caller->thread, NULL, work, caller) != 0) {
			fputs("cannot start a thread for each caller\n", stderr);
			exit(EXIT_FAILURE);
		}
	}
	run_begin(run);
	pthread_barrier_wait(&workload->start);
	for (caller = workload->callers; caller < end; caller++) {
		pthread_join(caller->thread, NULL);
		run->finished += caller->finished;
		if (caller->status != REDLOCK_OK) {
			run_failed(run, "cycle", redlock_status_name(caller->status), false);
		}
	}
	run_end(run);
}

static void close_workload(void *self)
{
	struct blocking_cycles *workload = self;
	uint32_t i;

	for (i = 0; i < workload->count; i++) {
		redlock_mutex_free(workload->callers[i].mutex);
	}
	redlock_blocking_close(workload->clients[0]);
	redlock_blocking_close(workload->clients[1]);
	pthread_barrier_destroy(&workload->start);
	free(workload);
}

static int open_caller(struct blocking_cycles *workload, const struct plan *plan, uint32_t index,
		       struct redlock_error *error)
{
	struct caller *caller = &workload->callers[index];
	struct lock_kind kind;
	struct redlock_blocking **client =
		&workload->clients[lock_kind_of_caller(&kind, plan, index)];
	struct redlock_options options;
	int status = REDLOCK_OK;

	if (*client == NULL) {
		session_options(&options, plan);
		status = redlock_blocking_open(client, plan->urls, plan->node_count, &options,
					       error);
	}
	*caller = (struct caller){.workload = workload, .client = *client};
	kind.options.error = error;
	if (status == REDLOCK_OK) {
		status = redlock_mutex_new_all(&caller->mutex, *client, kind.resources, kind.count,
					       &kind.options);
	}
	if (status == REDLOCK_OK && workload->step == STEP_EXTEND) {
		status = redlock_mutex_lock(caller->mutex, REDLOCK_WAIT_FOREVER, error);
	}
	return status;
}

static void *open_workload(int kind, const struct plan *plan, char *why, size_t why_len)
{
	uint32_t i, count = lock_kind_callers(plan);
	struct blocking_cycles *workload =
		calloc(1, sizeof(*workload) + count * sizeof(struct caller));
	struct redlock_error error = {0};

	(void)kind;
	if (!workload) {
		abort();
	}
	workload->step = (enum step)plan->step;
	workload->count = count;
	pthread_barrier_init(&workload->start, NULL, count + 1);
	for (i = 0; i < count; i++) {
		if (open_caller(workload, plan, i, &error) != REDLOCK_OK) {
			snprintf(why, why_len, "%.*s", WHY_MAX - 1, error.text);
			close_workload(workload);
			return NULL;
		}
	}
	return workload;
}

const struct workload workload_blocking = {"blocking", 0, open_workload, run_workload,
					   close_workload};
