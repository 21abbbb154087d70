/* test_waiting.c - how a waiting client gets the lock, on five nodes.
 *
 * fixture.h explains the notation. In these tests our lock is the one that waits. */
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

#include <string.h>

/* Asserts that the waiter gets the lock, with keys and a lease as good as those of any other. */
static void assert_gets_a_whole_lease(uint64_t since_ms)
{
	assert_status(result(), REDLOCK_OK);
	ck_assert(!redlock_lock_held(second));
	ck_assert_uint_ge(expiry_ms(), since_ms + TTL_MS * 98 / 100);
	wait_for_keys("LLLLL");
	assert_keys_last(TTL_MS, since_ms);
}

static void wait_behind_another_client(uint64_t wait_ms)
{
	add_second_lock_with_its_own_client();
	assert_status(second_acquires(), REDLOCK_OK);
	assert_keys("SSSSS");
	start_acquire_within(wait_ms);
	wait_for_queue(1);
	assert_keys("SSSSS");
	ck_assert(!is_decided());
}

/* Each node reserves the key for the waiter, but its notification is held back. */
static void let_the_other_client_release(void)
{
	hold_replies();
	assert_status(redlock_release(second, NULL, NULL), REDLOCK_OK);
	wait_for_queue(0);
}

/* ---- 1. Waiting for another client ----------------------------------------------------------- */

TEST(a_waiter_gets_a_whole_lease_when_the_holder_releases)
{
	uint64_t released_ms;

	wait_behind_another_client(REDLOCK_WAIT_FOREVER);
	released_ms = now_ms();
	let_the_other_client_release();
	deliver_replies("xxxxx");
	assert_gets_a_whole_lease(released_ms);
}
END_TEST

TEST(a_waiter_that_is_notified_still_needs_a_quorum)
{
	wait_behind_another_client(REDLOCK_WAIT_FOREVER);
	let_the_other_client_release();
	rival_takes("RRRRR");

	deliver_replies("xxxxx");
	run_for(50);
	catch_up();
	ck_assert(!is_decided());
	assert_keys("RRRRR");
}
END_TEST

TEST(a_waiter_gets_the_lock_of_a_dead_holder_while_two_nodes_fail)
{
	pause_node(1);
	disconnect_nodes("-x---");
	rival_takes("RRRRR");
	on_nodes("--xxx", "PEXPIRE %s 150");
	start_waiting_acquire();
	assert_status(result(), REDLOCK_OK);
	assert_keys("RRLLL");
}
END_TEST

TEST(a_waiter_gets_the_lock_when_an_outage_ends)
{
	disconnect_nodes("xxx--");
	start_waiting_acquire();
	run_for(50);
	ck_assert(!is_decided());

	reconnect_nodes();
	assert_status(result(), REDLOCK_OK);
}
END_TEST

TEST(a_wait_times_out_at_its_deadline_and_leaves_the_queue)
{
	const uint64_t wait_ms = TTL_MS / 2;
	uint64_t earliest_ms = now_ms() + wait_ms, latest_ms;

	wait_behind_another_client(wait_ms);
	latest_ms = now_ms() + wait_ms;
	skip_to(earliest_ms - 1000);
	catch_up();
	ck_assert(!is_decided() || now_ms() >= earliest_ms);
	skip_to(latest_ms + 1);
	catch_up();
	ck_assert(is_decided());
	assert_status(result(), REDLOCK_ETIMEDOUT);

	wait_for_queue(0);
	assert_status(second_releases(), REDLOCK_OK);
	assert_keys("-----");
}
END_TEST

TEST(a_waiter_that_gives_up_does_not_pass_on_the_lock_of_its_holder)
{
	rival_takes("RRRRR");
	start_waiting_acquire();
	wait_for_queue(1);
	add_second_lock_with_its_own_client();
	start_second_waiting();
	wait_for_queue(2);

	assert_status(redlock_cancel(lock), REDLOCK_OK);
	assert_status(result(), REDLOCK_ECANCELED);
	catch_up();
	assert_keys("RRRRR");
	wait_for_queue(1);

	assert_status(redlock_cancel(second), REDLOCK_OK);
	assert_status(second_result(), REDLOCK_ECANCELED);
}
END_TEST

/* ---- 2. Waiting for another lock of the same client ------------------------------------------ */

static void wait_behind_the_same_client(void)
{
	add_second_lock_to_the_client();
	assert_status(second_acquires(), REDLOCK_OK);
	assert_status(acquire(), REDLOCK_EHELD);
	start_waiting_acquire();
	catch_up();
	ck_assert(!is_decided());
}

TEST(a_lease_that_is_handed_over_has_one_holder_and_does_not_outlast_its_keys)
{
	uint64_t acquired_ms = now_ms();

	wait_behind_the_same_client();
	skip_to(now_ms() + TTL_MS / 400);
	assert_status(second_releases(), REDLOCK_OK);
	assert_gets_a_whole_lease(acquired_ms);
}
END_TEST

TEST(an_old_lease_is_extended_before_it_is_handed_over)
{
	uint64_t released_ms;

	wait_behind_the_same_client();
	skip_to(now_ms() + TTL_MS / 50);
	released_ms = now_ms();
	assert_status(second_releases(), REDLOCK_OK);
	assert_gets_a_whole_lease(released_ms);
}
END_TEST

TEST(a_lost_lease_is_not_handed_over)
{
	wait_behind_the_same_client();
	rival_takes("RRR--");
	skip_to(now_ms() + TTL_MS / 50);
	assert_status(second_releases(), REDLOCK_ELOST);
	catch_up();
	ck_assert(!is_decided());
}
END_TEST

/* The program may have sent the token to a process that could release the next lease with it. */
TEST(a_token_that_the_program_has_read_is_not_handed_over)
{
	char *token;

	wait_behind_the_same_client();
	token = strdup(redlock_lock_token(second, NULL));
	assert_status(second_releases(), REDLOCK_OK);
	assert_status(result(), REDLOCK_OK);
	ck_assert_str_ne(redlock_lock_token(lock, NULL), token);
	free(token);
}
END_TEST

/* A handover keeps the owner token, so a new one shows that the keys were released. */
TEST(a_client_releases_the_keys_after_its_last_handover_so_that_others_get_a_turn)
{
	char *tokens[3];

	options.hand_max = 1;
	apply_options();
	wait_behind_the_same_client();
	tokens[0] = ask_node(1, "GET %s");
	assert_status(second_releases(), REDLOCK_OK);
	assert_status(result(), REDLOCK_OK);
	start_second_waiting();
	tokens[1] = ask_node(1, "GET %s");
	ck_assert_str_eq(tokens[1], tokens[0]);

	assert_status(release(), REDLOCK_OK);
	assert_status(second_result(), REDLOCK_OK);
	wait_for_keys("SSSSS");
	tokens[2] = ask_node(1, "GET %s");
	ck_assert_str_ne(tokens[2], tokens[0]);
	for (size_t i = 0; i < 3; i++) {
		free(tokens[i]);
	}
}
END_TEST

int main(void)
{
	return sandbox_run(suite_of("Waiting", fixture_setup, fixture_teardown));
}
