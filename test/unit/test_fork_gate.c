/* test_fork_gate.c - what fork() waits for, and what it does not. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "suite.h"
#include "system/fork_gate.h"
#include "system/thread.h"

static atomic_bool is_inside, may_leave;

static void pass_gates(void)
{
	for (enum rlk_fork_gate gate = 0; gate < RLK_GATE_COUNT; gate++) {
		rlk_fork_gate_enter(gate);
		rlk_fork_gate_leave(gate);
	}
}

/* Returns whether the other thread was inside its gate during the fork. */
static bool fork_interrupts(void)
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		pass_gates();
		_exit(is_inside);
	}
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert(WIFEXITED(status));
	return WEXITSTATUS(status) != 0;
}

static pthread_t start_inside(void *(*run)(void *))
{
	pthread_t thread;

	ck_assert_int_eq(pthread_create(&thread, NULL, run, NULL), 0);
	while (!is_inside) {
		usleep(100);
	}
	return thread;
}

static void *work_until_told(void *unused)
{
	while (!may_leave) {
		rlk_fork_gate_enter(RLK_GATE_BRIEF);
		is_inside = true;
		usleep(2000);
		rlk_fork_gate_enter(RLK_GATE_BRIEF); /* While fork() waits. */
		rlk_fork_gate_leave(RLK_GATE_BRIEF);
		usleep(2000);
		is_inside = false;
		rlk_fork_gate_leave(RLK_GATE_BRIEF);
	}
	return unused;
}

TEST(a_fork_happens_between_two_calls_of_a_busy_thread)
{
	pthread_t thread = start_inside(work_until_told);

	for (int i = 0; i < 20; i++) {
		ck_assert(!fork_interrupts());
	}
	may_leave = true;
	pthread_join(thread, NULL);
}

static void *hang_in_lookup(void *unused)
{
	rlk_fork_gate_enter(RLK_GATE_LOOKUP);
	is_inside = true;
	while (!may_leave) {
		usleep(1000);
	}
	rlk_fork_gate_leave(RLK_GATE_LOOKUP);
	return unused;
}

TEST(a_fork_waits_for_a_lookup_but_not_forever)
{
	uint64_t start_ns = uv_hrtime();
	pthread_t thread = start_inside(hang_in_lookup);

	ck_assert(fork_interrupts());
	ck_assert_uint_ge((uv_hrtime() - start_ns) / 1000000, 249);
	may_leave = true;
	pthread_join(thread, NULL);
}

static void *pass_gates_on_thread(void *unused)
{
	pass_gates();
	return unused;
}

static void wait_for_a_thread(void)
{
	pthread_t thread;

	ck_assert_int_eq(pthread_create(&thread, NULL, pass_gates_on_thread, NULL), 0);
	pthread_join(thread, NULL);
}

/* As a program does that closes its client before each fork. */
TEST(the_fork_handlers_of_the_program_can_wait_for_our_threads)
{
	ck_assert_int_eq(pthread_atfork(wait_for_a_thread, wait_for_a_thread, NULL), 0);
	pass_gates();
	ck_assert(!fork_interrupts());
}

/* As a signal handler does. */
TEST(the_gates_are_open_after_a_fork_from_inside)
{
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	ck_assert(!fork_interrupts());
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	wait_for_a_thread();
}

static atomic_bool delays_fork, is_forking;

static void delay_fork(void)
{
	if (delays_fork) {
		is_forking = true;
		usleep(200000);
	}
}

/* This handler is older than the library's, so it runs after the gates have closed. */
__attribute__((constructor(101))) static void install_delay(void)
{
	(void)pthread_atfork(delay_fork, NULL, NULL);
}

static void *note_start(void *unused)
{
	is_inside = true;
	return unused;
}

static void *start_thread_during_fork(void *unused)
{
	pthread_t thread;

	while (!is_forking) {
		usleep(100);
	}
	if (rlk_thread_start(&thread, note_start, NULL) == 0) {
		pthread_join(thread, NULL);
	}
	return unused;
}

TEST(no_thread_is_created_during_a_fork)
{
	pthread_t thread;

	delays_fork = true;
	ck_assert_int_eq(pthread_create(&thread, NULL, start_thread_during_fork, NULL), 0);
	ck_assert(!fork_interrupts());
	pthread_join(thread, NULL);
	ck_assert(is_inside);
}

SUITE("fork gate", NULL, NULL)
