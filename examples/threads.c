/* threads.c - uses the blocking API from several threads. The threads take turns with each other
 * and with other machines, and each stops its job if the lock is lost.
 *
 *   cc threads.c -o threads $(pkg-config --cflags --libs redlock) -pthread
 *   ./threads redis://a redis://b redis://c
 *
 * A job consists of 20 steps of 20 ms each; set the environment variable STEPS to change their
 * number. The exit status is 0 if every thread completed its job, and 1 otherwise. */
#include <poll.h>
#include <pthread.h>
#include <redlock/blocking.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define RESOURCE "reports"
#define WORKERS 4
#define STEP_MS 20
#define WAIT_MS 30000
#define TTL_MS 2000

struct worker {
	struct redlock_blocking *client;
	struct redlock_mutex *mutex; /* Each thread has its own. */
	pthread_t thread;
	unsigned number;
	int steps;
	int lost[2]; /* A pipe that becomes readable when the lock is lost. */
	bool done;
};

/* This runs on the client's thread, so it must not block. */
static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct worker *worker = data;

	(void)lock, (void)status, (void)report;
	if (write(worker->lost[1], "", 1) != 1) {
		abort();
	}
}

/* Performs one step of the work. Returns false as soon as the lock is lost. */
static bool step(struct worker *worker)
{
	struct pollfd lost = {.fd = worker->lost[0], .events = POLLIN};

	/* on_lost() may be delayed, so also check the lease immediately before each step. */
	if (!redlock_mutex_held(worker->mutex)) {
		return false;
	}
	return poll(&lost, 1, STEP_MS) <= 0; /* Simulates work that can be interrupted. */
}

static bool job(struct worker *worker)
{
	int i;

	for (i = 0; i < worker->steps; i++) {
		if (!step(worker)) {
			return false;
		}
	}
	return true;
}

static void *work(void *data)
{
	struct worker *worker = data;
	struct redlock_lock_options options;
	struct redlock_error error;
	int status;

	redlock_lock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.auto_renew = true; /* With a TTL of its own, a lock would otherwise expire. */
	options.on_lost = on_lost;
	options.data = worker;
	if (redlock_mutex_new(&worker->mutex, worker->client, RESOURCE, REDLOCK_TEXT, &options) !=
	    0) {
		return NULL;
	}
	if (redlock_mutex_lock(worker->mutex, WAIT_MS, &error) != 0) {
		fprintf(stderr, "thread %u: %s\n", worker->number, error.text);
	} else if (!job(worker)) {
		fprintf(stderr, "thread %u: stopped, the lock is lost\n", worker->number);
	} else {
		/* Even if too few servers confirm the release, the job ran under the lock. */
		status = redlock_mutex_unlock(worker->mutex, &error);
		worker->done = status == 0 || status == REDLOCK_ENOQUORUM;
		printf("thread %u: %s\n", worker->number, worker->done ? "done" : error.text);
	}
	redlock_mutex_free(worker->mutex);
	return NULL;
}

int main(int argc, char **argv)
{
	struct redlock_blocking *client;
	struct redlock_error error;
	struct worker workers[WORKERS];
	const char *steps = getenv("STEPS");
	unsigned i, done = 0;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (redlock_blocking_open(&client, (const char *const *)argv + 1, (size_t)argc - 1, NULL,
				  &error) != 0) {
		fprintf(stderr, "threads: %s\nusage: threads URL...\n", error.text);
		return 64;
	}
	for (i = 0; i < WORKERS; i++) {
		workers[i] = (struct worker){
			.client = client, .number = i + 1, .steps = steps ? atoi(steps) : 20};
		if (pipe(workers[i].lost) != 0 ||
		    pthread_create(&workers[i].thread, NULL, work, &workers[i]) != 0) {
			abort();
		}
	}
	for (i = 0; i < WORKERS; i++) {
		pthread_join(workers[i].thread, NULL);
		close(workers[i].lost[0]);
		close(workers[i].lost[1]);
		done += workers[i].done;
	}
	redlock_blocking_close(client);
	return done == WORKERS ? EXIT_SUCCESS : EXIT_FAILURE;
}
