/* test_queue.c - the queue on real servers: in the order of asking, through trouble, and behind
 * clients of other libraries. What its rules are worth is shown in ../sim/scene_line*.c. */
#include "queue.h"

#include <stdio.h>

#define CROWD 3

static struct redlock_client *clients[CROWD];
static struct waiter waiters[CROWD];

/* The first client holds the lock. No pause that has grown ends while a test waits for something,
 * and no lease: so whatever is passed on is passed on by the nodes. */
static void rig_line(void)
{
	rig_open(5, &(struct server_options){.durable = true});
	rig.options.retry_max_ms = 60000;
	for (size_t i = 0; i < CROWD; i++) {
		clients[i] = line_client();
	}
	start_waiting(&waiters[0], clients[0], 0);
	expect_won(&waiters[0]);
}

/* From the holder to the next one. */
static void expect_handover(size_t from, size_t to)
{
	rig_release(waiters[from].lock);
	expect_won(&waiters[to]);
	ck_assert_int_eq(waiters[to].outcome.report.way, REDLOCK_WAY_LINE);
	for (size_t i = 0; i < CROWD; i++) {
		ck_assert(i == to || !redlock_lock_held(waiters[i].lock));
	}
}

/* ---- Trouble --------------------------------------------------------------------------------- */

static void forget_scripts(void)
{
	do_everywhere("SCRIPT FLUSH");
}

static void break_subscriptions(void)
{
	do_everywhere("CLIENT KILL TYPE pubsub");
}

static void break_connections(void)
{
	do_everywhere("CLIENT KILL TYPE normal SKIPME yes");
}

static void restart(size_t from, size_t to)
{
	for (size_t i = from; i < to; i++) {
		server_kill(&rig.servers.at[i]);
	}
	loop_run_ms(&rig.loop, 50);
	for (size_t i = from; i < to; i++) {
		server_start_again(&rig.servers.at[i], true);
	}
	for (size_t i = 0; i < CROWD; i++) {
		rig_wait_up(clients[i], 5);
	}
	line_wait_ears(2);
}

static void restart_all(void)
{
	restart(0, 3);
	restart(2, 5);
}

static void lose_a_minority(void)
{
	server_kill(&rig.servers.at[0]);
	server_kill(&rig.servers.at[3]);
}

static void (*const troubles[])(void) = {forget_scripts, break_subscriptions, break_connections,
					 restart_all, lose_a_minority};

RIG_TESTS(those_in_the_queue_keep_their_places_through_trouble, rig_line, 0, COUNT(troubles))
{
	for (size_t i = 1; i < CROWD; i++) {
		loop_run_ms(&rig.loop, LINE_APART_MS);
		line_join(&waiters[i], clients[i]);
	}
	troubles[_i]();
	loop_run_ms(&rig.loop, 50);
	for (size_t i = 0; i < CROWD; i++) {
		rig_wait_up(clients[i], troubles[_i] == lose_a_minority ? 3 : 5);
	}
	line_wait_ears(2); /* Until then they would be passed over, as if they had died. */
	line_wait(2);
	expect_handover(0, 1);
	expect_handover(1, 2);
	rig_release(waiters[2].lock);
	line_wait(0);
	for (size_t i = 0; i < CROWD; i++) {
		line_leave(&waiters[i]);
		close_sync(&rig.loop, clients[i]);
	}
}

/* ---- Other libraries ------------------------------------------------------------------------- */

/* A word; a random UUID as redis-py has it; 16 random bytes as node-redlock has them. */
static const char *const strange_tokens[] = {"somebody", "0f5a1e4ccd3011f0b5a70242ac110002",
					     "8f14e45fceea167a5a36dedd4bea2543"};

RIG_TESTS(a_stranger_that_deletes_its_key_is_noticed_by_the_first_in_the_queue, rig_5, 0,
	  COUNT(strange_tokens))
{
	struct waiter waiter;
	char command[160];

	(void)snprintf(command, sizeof command, "SET " NAME " %s PX 600000", strange_tokens[_i]);
	do_everywhere(command);
	line_join(&waiter, rig.client);
	expect_still_waiting(&waiter, 500);
	stranger_leaves();
	expect_won(&waiter);
	finish(&waiter);
	line_wait(0);
}

/* Redisson's locks are hashes. */
RIG_TEST(a_key_of_another_type_is_waited_for_in_pauses_and_ends_no_other_queue, rig_5)
{
	struct redlock_client *other = rig_connected_client();
	struct redlock_lock *held = rig_lock(NAME), *stranger = rig_lock_of(other, "invoices");
	struct outcome outcome = {0};
	struct waiter waiter;

	rig_acquire(held);
	do_everywhere("HSET invoices f v");
	ck_assert_int_eq(redlock_acquire(stranger, 60000, outcome_take, &outcome), REDLOCK_OK);
	loop_run_ms(&rig.loop, 300);
	line_join(&waiter, other);
	rig_release(held);
	expect_won(&waiter);
	finish(&waiter);
	ck_assert_uint_eq(outcome.calls, 0);
	do_everywhere("DEL invoices");
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	rig_release(stranger);
	redlock_lock_free(stranger);
	redlock_lock_free(held);
	close_sync(&rig.loop, other);
}

/* ---- In pauses ------------------------------------------------------------------------------- */

/* Because the client is told to, or for an own token of the lock. */
RIG_TESTS(a_client_that_waits_in_pauses_is_in_no_queue_and_listens_to_no_node, rig_5, 0, 2)
{
	struct redlock_lock *holder = rig_lock(NAME);
	struct redlock_lock_options options;
	struct redlock_client *client;
	struct waiter waiter = {0};

	redlock_lock_options_init(&options);
	rig.options.retry_max_ms = 50;
	rig.options.wait_in_pauses = _i == 0;
	options.token = _i == 1 ? "machine-7/job-19" : NULL;
	options.token_len = _i == 1 ? strlen(options.token) : 0;
	client = rig_connected_client();
	rig_acquire(holder);
	waiter.lock = rig_lock_with(client, NAME, &options);
	ck_assert_int_eq(
		redlock_acquire(waiter.lock, REDLOCK_WAIT_FOREVER, outcome_take, &waiter.outcome),
		REDLOCK_OK);
	expect_still_waiting(&waiter, 300);
	line_wait_ears(0);
	line_wait(0);
	rig_release(holder);
	expect_won(&waiter);
	ck_assert_int_eq(waiter.outcome.report.way, REDLOCK_WAY_PAUSES);
	finish(&waiter);
	redlock_lock_free(holder);
	close_sync(&rig.loop, client);
}
