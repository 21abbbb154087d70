/* async.c - runs a job under a lock on a libuv loop. docs/tutorial.md builds it in steps.
 *
 *   cc async.c -o async $(pkg-config --cflags --libs redlock libuv)
 *   ./async redis://a redis://b redis://c
 */
#include <inttypes.h>
#include <redlock/redlock.h>
#include <signal.h>
#include <stdio.h>
#include <uv.h>

#define STEPS 5
#define STEP_MS 3000

struct job {
	struct redlock_client *client;
	struct redlock_lock *lock;
	uv_timer_t timer; /* Drives the work. */
	uv_signal_t sigint, sigterm;
	int steps_done;
	bool succeeded;
};

static void log_report(const char *event, int status, const struct redlock_report *report)
{
	struct redlock_error text;

	fprintf(stderr, "%s: %s\n", event, redlock_report_text(report, status, &text));
}

static void shut_down(struct job *job)
{
	uv_close((uv_handle_t *)&job->timer, NULL);
	uv_close((uv_handle_t *)&job->sigint, NULL);
	uv_close((uv_handle_t *)&job->sigterm, NULL);
	redlock_lock_free(job->lock);
	redlock_client_close(job->client, NULL, NULL);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct job *job = data;

	(void)lock;
	if (status == REDLOCK_OK) {
		puts("released");
	} else {
		log_report("release", status, report);
	}
	job->succeeded = job->steps_done == STEPS && status != REDLOCK_ELOST;
	shut_down(job);
}

static void stop_work(struct job *job)
{
	int status;

	uv_timer_stop(&job->timer);
	status = redlock_release(job->lock, on_released, job);
	/* After EEXPIRED, on_lost() is called next. EBUSY means a release is in progress. */
	if (status != REDLOCK_OK && status != REDLOCK_EEXPIRED && status != REDLOCK_EBUSY) {
		shut_down(job);
	}
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	(void)lock;
	log_report("at risk", status, report);
	stop_work(data);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	(void)lock;
	log_report("lost", status, report);
	shut_down(data);
}

static void on_step(uv_timer_t *timer)
{
	struct job *job = timer->data;

	if (!redlock_lock_held(job->lock)) {
		return; /* The lease has expired, and on_lost() is called next. */
	}
	printf("step %d, %" PRIu64 " ms left\n", ++job->steps_done,
	       redlock_lock_validity_ms(job->lock));
	if (job->steps_done == STEPS) {
		stop_work(job);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct job *job = data;

	(void)lock;
	if (status != REDLOCK_OK) {
		log_report("not acquired", status, report);
		shut_down(job);
		return;
	}
	printf("acquired for %" PRIu64 " ms\n", report->validity_ms);
	uv_timer_start(&job->timer, on_step, 0, STEP_MS);
}

static void start_job(struct job *job)
{
	struct redlock_lock_options options;
	int status;

	redlock_lock_options_init(&options);
	options.on_at_risk = on_at_risk;
	options.on_lost = on_lost;
	options.data = job;

	status = redlock_lock_new(&job->lock, job->client, "report", REDLOCK_TEXT, &options);
	if (status == REDLOCK_OK) {
		status = redlock_acquire(job->lock, 5000, on_acquired, job);
	}
	if (status != REDLOCK_OK) {
		log_report("not started", status, NULL);
		shut_down(job);
	}
}

static void on_signal(uv_signal_t *handle, int signum)
{
	struct job *job = handle->data;

	(void)signum;
	/* A canceled acquire still calls on_acquired(), which shuts down. */
	if (redlock_cancel(job->lock) != REDLOCK_OK) {
		stop_work(job);
	}
}

static void watch_signals(struct job *job, uv_loop_t *loop)
{
	uv_signal_init(loop, &job->sigint);
	uv_signal_init(loop, &job->sigterm);
	job->sigint.data = job->sigterm.data = job;
	uv_signal_start(&job->sigint, on_signal, SIGINT);
	uv_signal_start(&job->sigterm, on_signal, SIGTERM);
}

int main(int argc, char **argv)
{
	const char *const *urls = (const char *const *)argv + 1;
	uv_loop_t *loop = uv_default_loop();
	struct redlock_error error;
	struct job job = {0};

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (redlock_client_new(&job.client, loop, urls, (size_t)argc - 1, NULL, &error) != 0) {
		fprintf(stderr, "%s\n", error.text);
		return 64;
	}
	uv_timer_init(loop, &job.timer);
	job.timer.data = &job;
	watch_signals(&job, loop);
	start_job(&job);
	uv_run(loop, UV_RUN_DEFAULT);
	uv_loop_close(loop);
	return job.succeeded ? 0 : 1;
}
