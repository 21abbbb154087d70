/* test_guard.c - the restart guard, on five nodes: a node that may have forgotten a lease does not
 * vote until that lease has expired.
 *
 * fixture.h explains the notation. In most of these tests the second lock holds a lease, and ours
 * must not get another. */
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

static void let_another_client_hold_the_lock(void)
{
	add_second_lock_with_its_own_client();
	assert_status(second_acquires(), REDLOCK_OK);
	assert_keys("SSSSS");
}

/* ---- 1. A node that has lost data does not vote ---------------------------------------------- */

TEST(a_new_client_gets_no_vote_from_empty_nodes)
{
	let_another_client_hold_the_lock();
	flush_nodes("xxx--");
	restart_client();
	assert_status(acquire(), REDLOCK_ENOQUORUM);
	assert_keys("---SS");
}
END_TEST

/* A flush breaks no connection, so the client learns of it only behind its votes. */
TEST(a_connected_client_gets_no_vote_from_flushed_nodes)
{
	hold_another_lock();
	let_another_client_hold_the_lock();
	flush_nodes("xxx--");
	ck_assert_int_ne(acquire(), REDLOCK_OK);
	assert_keys("---SS");

	flush_nodes("---xx");
	assert_status(acquire(), REDLOCK_ENOQUORUM);
	assert_keys("-----");
	ck_assert(redlock_lock_held(second));
}
END_TEST

/* The rival has a bare quorum, so one node that forgets it is enough. */
TEST(a_client_that_reconnects_gets_no_vote_from_a_node_with_old_data)
{
	hold_another_lock();
	rival_takes("RRR--");
	restart_nodes_with_old_data("--x--");
	ck_assert_int_ne(acquire(), REDLOCK_OK);
	assert_keys("RR---");
}
END_TEST

TEST(two_guarded_nodes_do_not_stop_the_other_three)
{
	flush_nodes("xx---");
	assert_status(acquire(), REDLOCK_OK);
	assert_status(release(), REDLOCK_OK);
	restart_client();
	assert_status(acquire(), REDLOCK_OK);
}
END_TEST

/* ---- 2. The guard outlasts the longest lease ------------------------------------------------- */

#define MAX_TTL_MS 90000
#define GUARD_MS (MAX_TTL_MS + MAX_TTL_MS / 100)

/* This client's own leases are shorter than those that other clients may have. */
static void use_a_longer_max_ttl(void)
{
	options.max_ttl_ms = MAX_TTL_MS;
	apply_options();
}

/* A busy machine may take the test beyond the end of the guard. */
static void assert_no_lock_before(uint64_t end_ms)
{
	int status = acquire();

	ck_assert_msg(status == REDLOCK_ENOQUORUM || now_ms() >= end_ms,
		      "an acquire during the guard resulted in %s", redlock_status_name(status));
	if (status == REDLOCK_OK) {
		assert_status(release(), REDLOCK_OK);
	}
}

TEST(the_guard_lasts_for_max_ttl_plus_drift_and_then_ends)
{
	uint64_t flushed_ms, noticed_ms;

	use_a_longer_max_ttl();
	flushed_ms = now_ms();
	flush_nodes("xxxxx");
	assert_status(acquire(), REDLOCK_ENOQUORUM);
	assert_keys("-----");
	noticed_ms = now_ms();

	skip_to(flushed_ms + GUARD_MS - 100);
	catch_up();
	assert_no_lock_before(flushed_ms + GUARD_MS);

	/* The client also allows for the drift of its own clock. */
	skip_to(noticed_ms + GUARD_MS + GUARD_MS / 100 + 10);
	catch_up();
	assert_status(acquire(), REDLOCK_OK);
}
END_TEST

TEST(a_new_client_waits_only_for_the_rest_of_the_guard)
{
	uint64_t start_ms;

	use_a_longer_max_ttl();
	start_ms = now_ms();
	flush_nodes_in_the_past("xxxxx", GUARD_MS - 5000);
	restart_client();
	assert_no_lock_before(start_ms + 5000);

	flush_nodes_in_the_past("xxxxx", GUARD_MS + 10);
	restart_client();
	assert_status(acquire(), REDLOCK_OK);
}
END_TEST

TEST(a_clock_that_was_ahead_neither_ends_nor_prolongs_the_guard)
{
	uint64_t start_ms;

	use_a_longer_max_ttl();
	start_ms = now_ms();
	flush_nodes_in_the_past("xxxxx", -3600000);
	restart_client();
	assert_no_lock_before(start_ms + GUARD_MS);

	skip_to(now_ms() + GUARD_MS + GUARD_MS / 100 + 10);
	catch_up();
	assert_status(acquire(), REDLOCK_OK);
}
END_TEST

TEST(a_ttl_above_max_ttl_is_refused)
{
	lock_options.ttl_ms = TTL_MS + 1;
	assert_status(replace_lock(&lock_options), REDLOCK_EINVAL);
	lock_options.ttl_ms = TTL_MS;
	assert_status(replace_lock(&lock_options), REDLOCK_OK);

	options.ttl_ms = TTL_MS + 1;
	assert_status(redlock_client_new(&(struct redlock_client *){NULL}, uv_default_loop(),
					 (const char *[]){url_of_node(1)}, 1, &options, NULL),
		      REDLOCK_EINVAL);
}
END_TEST

/* ---- 3. A guarded node votes only for the lease that it had granted -------------------------- */

TEST(a_holder_keeps_its_lease_when_the_nodes_restart_without_its_key)
{
	uint64_t start_ms;

	assert_status(acquire(), REDLOCK_OK);
	restart_nodes_with_old_data("xxxxx");
	start_ms = now_ms();
	assert_status(extend(), REDLOCK_OK);
	wait_for_keys("LLLLL");
	assert_keys_last(TTL_MS, start_ms);
}
END_TEST

/* Nodes 4 and 5 have forgotten the rival, which may have relied on them. */
TEST(a_guarded_node_does_not_vote_to_extend_a_lease_that_it_never_granted)
{
	rival_takes("---RR");
	assert_status(acquire(), REDLOCK_OK);
	flush_nodes("---xx");
	disconnect_nodes("--x--");
	assert_status(extend(), REDLOCK_ENOQUORUM);
	assert_status(extend(), REDLOCK_ENOQUORUM);
}
END_TEST

int main(void)
{
	return sandbox_run(suite_of("Restart guard", fixture_setup, fixture_teardown));
}
