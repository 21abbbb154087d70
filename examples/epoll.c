/* epoll.c - uses the asynchronous API from a program's own epoll loop.
 *
 *   cc epoll.c -o epoll $(pkg-config --cflags --libs redlock libuv)
 *   ./epoll redis://a redis://b redis://c
 *
 * The libuv loop is just one more file descriptor in the program's loop. The program keeps handling
 * its own events, here a timer, while it waits for the lock, holds it and releases it. */
#include <redlock/redlock.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <uv.h>

#define RESOURCE "nightly-report"
#define WORK_STEPS 5
#define STEP_NS 50000000

struct program {
	int epoll, timer;
	uv_loop_t locks; /* Used only by the lock client. */
	struct redlock_client *client;
	struct redlock_lock *lock;
	int steps;
	int exit_code;
};

/* Closes the client. Once it is closed, uv_run() returns 0 and the program exits. */
static void finish(struct program *program, int exit_code)
{
	program->exit_code = exit_code;
	redlock_lock_free(program->lock); /* Also releases the lock. */
	program->lock = NULL;
	redlock_client_close(program->client, NULL, NULL);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct redlock_error why;

	(void)lock;
	if (status == REDLOCK_OK) {
		printf("acquired for %llu ms\n", (unsigned long long)report->validity_ms);
	} else {
		fprintf(stderr, "not acquired: %s\n", redlock_report_text(report, status, &why));
		finish(data, EXIT_FAILURE);
	}
}

/* The lease ended before the work was done, so another machine may now acquire the lock. */
static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct redlock_error why;

	(void)lock;
	fprintf(stderr, "lock lost: %s\n", redlock_report_text(report, status, &why));
	finish(data, 79);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	if (status == REDLOCK_ELOST) {
		on_lost(lock, status, report, data);
	} else { /* Even if too few servers confirm the release, the work ran under the lock. */
		finish(data, EXIT_SUCCESS);
	}
}

/* Handles the program's own event. */
static void on_timer(struct program *program)
{
	uint64_t ticks;

	if (read(program->timer, &ticks, sizeof ticks) < 0 || !redlock_lock_held(program->lock)) {
		return;
	}
	printf("step %d\n", ++program->steps);
	if (program->steps == WORK_STEPS) {
		int status = redlock_release(program->lock, on_released, program);
		/* If the lease has expired during this step, on_lost() is called next. */
		if (status != REDLOCK_OK && status != REDLOCK_EEXPIRED) {
			finish(program, EXIT_FAILURE);
		}
	}
}

static void watch(struct program *program, int fd)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

	if (epoll_ctl(program->epoll, EPOLL_CTL_ADD, fd, &event) != 0) {
		perror("epoll: epoll_ctl");
		exit(EXIT_FAILURE);
	}
}

/* A libuv loop has a single file descriptor that epoll, poll, GLib or libevent can watch, so the
 * client does not need a thread. Create a loop just for the client, watch uv_backend_fd() for
 * readability, and repeat these three steps in order:
 *
 *   1. Call uv_run(). It sends the requests that your handlers have made, and runs the callbacks
 *      that are due. It returns 0 once the client is closed. If your program keeps running after
 *      that, skip step 2 from then on, or it will never sleep.
 *   2. Call uv_backend_timeout() to learn how many milliseconds you may sleep; -1 means
 *      indefinitely. Sleep less if one of your own timers is due sooner.
 *   3. Sleep, then handle your own events. libuv's descriptor only serves to wake the program, so
 *      do not read from it.
 */
static void run(struct program *program)
{
	struct epoll_event events[16];
	int count, i, sleep_ms;

	watch(program, uv_backend_fd(&program->locks));
	while (uv_run(&program->locks, UV_RUN_NOWAIT) != 0) {
		sleep_ms = uv_backend_timeout(&program->locks);
		count = epoll_wait(program->epoll, events, 16, sleep_ms);
		for (i = 0; i < count; i++) {
			if (events[i].data.fd == program->timer) {
				on_timer(program);
			}
		}
	}
}

static void open_lock(struct program *program, char **urls, int count)
{
	struct redlock_lock_options options;
	struct redlock_error error;

	if (redlock_client_new(&program->client, &program->locks, (const char *const *)urls,
			       (size_t)count, NULL, &error) != REDLOCK_OK) {
		fprintf(stderr, "epoll: %s\nusage: epoll NODE-URL...\n", error.text);
		exit(64);
	}
	redlock_lock_options_init(&options);
	options.on_lost = on_lost;
	options.data = program;
	if (redlock_lock_new(&program->lock, program->client, RESOURCE, REDLOCK_TEXT, &options) !=
		    REDLOCK_OK ||
	    redlock_acquire(program->lock, 5000, on_acquired, program) != REDLOCK_OK) {
		fputs("epoll: out of memory\n", stderr);
		exit(EXIT_FAILURE);
	}
}

int main(int argc, char **argv)
{
	struct itimerspec each = {{0, STEP_NS}, {0, STEP_NS}};
	struct program program = {0};

	program.epoll = epoll_create1(EPOLL_CLOEXEC);
	program.timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	timerfd_settime(program.timer, 0, &each, NULL);
	watch(&program, program.timer);
	uv_loop_init(&program.locks);
	open_lock(&program, argv + 1, argc - 1);
	run(&program);
	return uv_loop_close(&program.locks) == 0 ? program.exit_code : EXIT_FAILURE;
}
