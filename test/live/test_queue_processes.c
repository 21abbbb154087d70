/* test_queue_processes.c - those in the queue are processes, which die and stand still. */
#include "process.h"
#include "queue.h"

#include <signal.h>

static struct waiter holder, last;
static struct redlock_client *other;

/* No pause or lease ends while a test waits for something. */
static void rig_apart(void)
{
	rig_open(3, NULL);
	rig.options.retry_max_ms = 60000;
}

/* Say when it is our turn, and make room for the next one. */
static void wait_for_turn(int to)
{
	struct waiter waiter;

	rig.client = line_client();
	start_waiting(&waiter, rig.client, REDLOCK_WAIT_FOREVER);
	expect_won(&waiter);
	process_say(to, 'h');
	finish(&waiter);
	close_sync(&rig.loop, rig.client);
	process_say(to, 'd');
}

/* The holder, a process, and a client behind it; in that order. */
static void line_up(struct process *process)
{
	rig.client = line_client();
	other = line_client();
	start_waiting(&holder, rig.client, 0);
	expect_won(&holder);
	process_start(process, wait_for_turn);
	line_wait(1);
	loop_run_ms(&rig.loop, LINE_APART_MS);
	line_join(&last, other);
}

static void leave(void)
{
	line_leave(&holder);
	line_leave(&last);
	close_sync(&rig.loop, other);
	line_expect_mortal();
}

RIG_TEST(a_process_that_was_killed_in_the_queue_is_passed_over, rig_apart)
{
	struct process killed;

	line_up(&killed);
	process_kill(&killed);
	line_wait_ears(1);
	rig_release(holder.lock);
	expect_won(&last);
	/* Notified, not found out in a pause; and nothing of the dead one is left. */
	ck_assert_int_eq(last.outcome.report.way, REDLOCK_WAY_LINE);
	rig_release(last.lock);
	line_wait(0);
	leave();
}

RIG_TEST(a_process_that_stands_still_holds_up_the_others_for_a_moment_and_gets_its_turn_later,
	 rig_apart)
{
	struct process stopped;

	line_up(&stopped);
	process_stop(&stopped);
	rig_release(holder.lock);
	expect_won(&last);
	ck_assert_int_eq(kill(stopped.pid, SIGCONT), 0);
	line_wait(1);
	rig_release(last.lock);
	process_wait_said(&stopped, 'h');
	process_wait_said(&stopped, 'd');
	process_wait_ended(&stopped);
	rig_until_gone(NAME);
	leave();
}
