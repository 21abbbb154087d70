/* test_completion_wakeups.c - the write that makes a completion queue readable. Nothing is timed.
 *
 * A thread that the write wakes must not block on the queue's guard, because it would then have to
 * be woken a second time. These tests stop the client's thread before or after that write. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <poll.h>
#include <redlock/completions.h>
#include <stdatomic.h>
#include <unistd.h>

#include "blocking.h"

static struct redlock_completions *completions;
static struct redlock_blocking *client;
static struct redlock_mutex *_Atomic mutex;
static _Atomic int pause_before_ms, pause_after_ms;
static atomic_bool is_writing, is_written, is_taken, was_taken_in_pause;

static bool becomes_true(const atomic_bool *flag, int within_ms)
{
	while (!*flag && within_ms-- > 0) {
		usleep(1000);
	}
	return *flag;
}

static bool is_readable(int within_ms)
{
	struct pollfd file = {.fd = redlock_completions_fd(completions), .events = POLLIN};

	return poll(&file, 1, within_ms) == 1;
}

/* The result of the acquire is the first write of eight bytes while the lock is held. */
ssize_t write(int fd, const void *bytes, size_t size)
{
	ssize_t (*real)(int, const void *, size_t), done;

	*(void **)&real = dlsym(RTLD_NEXT, "write");
	if (size != sizeof(uint64_t) || is_writing || !redlock_mutex_held(mutex)) {
		return real(fd, bytes, size);
	}
	is_writing = true;
	becomes_true(&is_taken, pause_before_ms);
	done = real(fd, bytes, size);
	was_taken_in_pause = becomes_true(&is_taken, pause_after_ms);
	is_written = true;
	return done;
}

static void start_acquire(void)
{
	client = opened();
	mutex = mutex_of(client);
	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	ck_assert_int_eq(
		redlock_mutex_start(mutex, REDLOCK_LOCK, REDLOCK_WAIT_FOREVER, completions, NULL),
		0);
	ck_assert(becomes_true(&is_writing, LOOP_DEADLINE_MS));
}

static void take_and_finish(void)
{
	struct redlock_completion over;

	ck_assert(redlock_completions_take(completions, &over));
	is_taken = true;
	ck_assert(becomes_true(&is_written, LOOP_DEADLINE_MS));
	ck_assert(!is_readable(0));
	redlock_completions_free(completions);
	redlock_mutex_free(atomic_exchange(&mutex, NULL));
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(a_woken_thread_takes_its_result_without_waiting_for_the_writer, rig_3)
{
	pause_after_ms = LOOP_DEADLINE_MS / 2;
	start_acquire();
	ck_assert(is_readable(LOOP_DEADLINE_MS));
	take_and_finish();
	ck_assert(was_taken_in_pause);
}

RIG_TEST(a_result_that_is_taken_before_the_write_leaves_the_queue_unreadable, rig_3)
{
	pause_before_ms = 200;
	start_acquire();
	take_and_finish();
}
