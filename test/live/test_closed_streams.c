/* test_closed_streams.c - programs that close standard input, output or error, as daemons do. */
#include <errno.h>
#include <fcntl.h>
#include <redlock/completions.h>
#include <unistd.h>

#include "blocking.h"

/* The number belongs to none of our sockets, and a program that is executed finds it free. */
static bool acts_closed(int stream)
{
	char byte = '\n';
	ssize_t done = stream == STDIN_FILENO ? read(stream, &byte, 1) : write(stream, &byte, 1);

	return done < 0 && errno == EBADF && (fcntl(stream, F_GETFD) & FD_CLOEXEC) != 0;
}

RIG_TESTS(a_blocking_client_locks_and_closes, rig_3_alone, 0, 3)
{
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;

	close(_i);
	client = opened();
	mutex = mutex_of(client);
	ck_assert_int_eq(redlock_mutex_lock(mutex, LOOP_DEADLINE_MS, NULL), 0);
	ck_assert(acts_closed(_i));
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(output_does_not_reach_a_server, rig_3_alone)
{
	close(STDOUT_FILENO);
	rig_connect();
	ck_assert(acts_closed(STDOUT_FILENO));
	rig_expect_works();
}

RIG_TEST(output_does_not_reach_a_completion_queue, rig_3_alone)
{
	struct redlock_completions *completions;

	close(STDOUT_FILENO);
	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	ck_assert(acts_closed(STDOUT_FILENO));
	redlock_completions_free(completions);
}
