/* service.c - a service that acquires a lock for each job, and shuts down gracefully.
 *
 *   cc service.c -o service $(pkg-config --cflags --libs redlock) -pthread
 *   REDLOCK_NODES=redis://a,redis://b,redis://c ./service
 *
 * The service prints its health whenever it gains or loses a quorum of servers, and waits only
 * briefly for servers that are down. On SIGTERM, it finishes the current job and exits with status
 * 0, or with 1 if a job did not get or keep its lock, or none was completed. */
#include <pthread.h>
#include <redlock/blocking.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define JOB_MS 300
#define WAIT_MS 5000
#define QUORUM_WAIT_MS 1000
#define DRAIN_MS 30000

struct service {
	struct redlock_blocking *client;
	unsigned long jobs_done, jobs_failed;
};

/* Reports the service's health. This runs on the client's thread, so it must not block. */
static void on_quorum(struct redlock_client *client, int status,
		      const struct redlock_report *report, void *data)
{
	struct redlock_error why;

	(void)client, (void)data;
	printf("health: %s\n", redlock_report_text(report, status, &why));
}

/* Runs the job and releases its lock. Returns true if the lock was held to the end. */
static bool do_job(const char *name, struct redlock_mutex *mutex)
{
	bool held;
	int status;

	printf("%s: started\n", name);
	usleep(JOB_MS * 1000); /* Simulates the work. */
	status = redlock_mutex_unlock(mutex, NULL);
	/* Even if too few servers confirm the release, the job ran under the lock. */
	held = status == 0 || status == REDLOCK_ENOQUORUM;
	printf("%s: %s\n", name, held ? "done" : "the lock was lost");
	return held;
}

/* Runs one job after another until the client is drained. */
static void *work(void *data)
{
	struct service *service = data;
	struct redlock_lock_options options;
	struct redlock_error error = {0};
	int status = 0;

	redlock_lock_options_init(&options);
	options.quorum_wait_ms = QUORUM_WAIT_MS; /* WAIT_MS applies to other owners. */
	options.error = &error;
	for (unsigned long number = 1; status != REDLOCK_ECLOSED; number++) {
		struct redlock_mutex *mutex = NULL;
		char name[32];

		snprintf(name, sizeof name, "job:%lu", number);
		status = redlock_mutex_new(&mutex, service->client, name, REDLOCK_TEXT, &options);
		if (status == 0) {
			status = redlock_mutex_lock(mutex, WAIT_MS, &error);
		}
		if (status == 0 && do_job(name, mutex)) {
			service->jobs_done++;
		} else if (status != REDLOCK_ECLOSED) {
			service->jobs_failed++;
			fprintf(stderr, "service: %s\n", status ? error.text : "a job has failed");
		}
		redlock_mutex_free(mutex);
	}
	return NULL;
}

int main(void)
{
	struct service service = {0};
	struct redlock_options options;
	struct redlock_error error;
	pthread_t worker;
	sigset_t end;
	int received;

	setvbuf(stdout, NULL, _IOLBF, 0);
	sigemptyset(&end);
	sigaddset(&end, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &end, NULL); /* Before any thread starts, for sigwait(). */
	redlock_options_init(&options);
	options.on_quorum = on_quorum;
	if (redlock_blocking_open(&service.client, NULL, 0, &options, &error) != 0) {
		fprintf(stderr, "service: %s\n", error.text);
		return 64;
	}
	if (pthread_create(&worker, NULL, work, &service) != 0) {
		abort();
	}
	sigwait(&end, &received);
	redlock_blocking_drain(service.client, DRAIN_MS); /* Lets the current job finish. */
	pthread_join(worker, NULL);
	redlock_blocking_close(service.client);
	return service.jobs_done > 0 && service.jobs_failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
