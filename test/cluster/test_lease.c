/* test_lease.c - how a lease is extended, renewed and lost, on five nodes.
 *
 * fixture.h explains the notation. The tests skip time instead of waiting. A busy machine can only
 * take them past the moment that they skip to, so they judge an early event by its timestamp. */
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

/* The lease ends a few milliseconds early, and the clocks are read in whole milliseconds. */
#define SLACK_MS 6

/* Acquires the lock on all five nodes, and returns when its lease expires. */
static uint64_t hold_the_lock(void)
{
	assert_status(acquire(), REDLOCK_OK);
	assert_keys("LLLLL");
	return expiry_ms();
}

static void assert_lost(int status)
{
	ck_assert(!redlock_lock_held(lock));
	ck_assert_uint_eq(lost.calls, 1);
	ck_assert_str_eq(redlock_status_name(lost.status), redlock_status_name(status));
	ck_assert_msg(!lost.held, "the lock was still held in on_lost");
}

/* ---- 1. An extension keeps every earlier promise --------------------------------------------- */

/* The holder may have been promised that time, for example before a handover. */
TEST(an_extension_never_shortens_a_key)
{
	lock_options.ttl_ms = TTL_MS / 3;
	apply_options();
	hold_the_lock();
	set_key_ttls(TTL_MS);
	assert_status(extend(), REDLOCK_OK);
	ck_assert_uint_gt(shortest_key_ttl_ms(), TTL_MS / 3);
}
END_TEST

TEST(an_extension_restores_the_keys_that_a_minority_has_lost)
{
	uint64_t start_ms;

	lock_options.ttl_ms = TTL_MS / 2;
	apply_options();
	hold_the_lock();
	on_nodes("---xx", "DEL %s");
	start_ms = now_ms();
	assert_status(extend(), REDLOCK_OK);
	wait_for_keys("LLLLL");
	assert_keys_last(TTL_MS / 2, start_ms);
}
END_TEST

/* Another client may have had nodes 4 and 5, and node 3 cannot tell whether it had that one too. */
TEST(restored_keys_do_not_complete_the_quorum_of_an_extension)
{
	hold_the_lock();
	on_nodes("---xx", "DEL %s");
	disconnect_nodes("--x--");
	assert_status(extend(), REDLOCK_ENOQUORUM);
}
END_TEST

/* ---- 2. An expired lease stays expired ------------------------------------------------------- */

/* In these tests the timer of the lease has not fired, and the nodes still have the keys. */
static uint64_t hold_the_lock_on_slow_nodes(void)
{
	uint64_t end_ms = hold_the_lock();

	set_key_ttls(2 * TTL_MS);
	return end_ms;
}

TEST(a_lease_expires_while_the_machine_is_suspended)
{
	suspend_until(hold_the_lock_on_slow_nodes() + SLACK_MS);
	ck_assert(!redlock_lock_held(lock));
	ck_assert_uint_eq(redlock_lock_validity_ms(lock), 0);
}
END_TEST

TEST(an_extension_is_refused_after_the_lease_has_expired)
{
	struct outcome never = {0};

	suspend_until(hold_the_lock_on_slow_nodes() + SLACK_MS);
	assert_status(redlock_extend(lock, outcome_take, &never), REDLOCK_EEXPIRED);
	catch_up();
	assert_lost(REDLOCK_EEXPIRED);
}
END_TEST

TEST(an_extension_fails_if_its_quorum_arrives_after_the_lease_has_expired)
{
	uint64_t end_ms = hold_the_lock_on_slow_nodes();

	skip_to(end_ms - TTL_MS / 2);
	catch_up();
	hold_replies();
	start_extend();
	wait_for_held_replies();
	suspend_until(end_ms + SLACK_MS);
	deliver_replies("xxxxx");
	assert_status(result(), REDLOCK_EEXPIRED);
	catch_up();
	assert_lost(REDLOCK_EEXPIRED);
}
END_TEST

/* ---- 3. A lease is renewed unless the program has planned for it to expire ------------------- */

/* Lets a third of the TTL pass, and asserts that the lease is renewed without an alarm. */
static void assert_renewed_in_time(uint64_t ttl_ms)
{
	uint64_t start_ms;

	skip_to(now_ms() + ttl_ms / 3 + SLACK_MS);
	start_ms = now_ms();
	catch_up();
	ck_assert_uint_ge(expiry_ms(), start_ms + ttl_ms - ttl_ms / 100 - SLACK_MS);
	ck_assert_uint_eq(at_risk.calls + lost.calls, 0);
}

static void use_renewal(void)
{
	lock_options.auto_renew = true;
	apply_options();
}

TEST(a_lock_without_options_is_renewed_after_each_third_of_its_ttl)
{
	const uint64_t default_ttl_ms = 10000;

	options.ttl_ms = REDLOCK_TTL_NOT_SET;
	apply_options();
	assert_status(replace_lock(NULL), REDLOCK_OK);
	hold_the_lock();
	for (int thirds = 0; thirds < 4; thirds++) {
		uint64_t due_ms = now_ms() + default_ttl_ms / 3;

		assert_renewed_in_time(default_ttl_ms);
		assert_keys_last(default_ttl_ms, due_ms);
	}
}
END_TEST

TEST(a_ttl_from_the_settings_file_does_not_turn_renewal_off)
{
	options.ttl_ms = REDLOCK_TTL_NOT_SET;
	use_settings_file("ttl = 30s");
	hold_the_lock();
	assert_renewed_in_time(30000);
}
END_TEST

TEST(a_lease_with_a_ttl_from_the_program_expires)
{
	uint64_t end_ms = hold_the_lock();

	skip_to(end_ms - TTL_MS / 2);
	catch_up();
	skip_to(end_ms + SLACK_MS);
	catch_up();
	assert_lost(REDLOCK_EEXPIRED);
}
END_TEST

TEST(two_failed_nodes_do_not_disturb_renewal)
{
	use_renewal();
	hold_the_lock();
	pause_node(1);
	disconnect_nodes("-x---");
	for (int thirds = 0; thirds < 4; thirds++) {
		assert_renewed_in_time(TTL_MS);
	}
}
END_TEST

TEST(a_failed_renewal_is_repeated_until_it_succeeds)
{
	uint64_t end_ms;

	use_renewal();
	end_ms = hold_the_lock();
	disconnect_nodes("xxx--");
	skip_to(now_ms() + TTL_MS / 3 + SLACK_MS);
	catch_up();
	run_for(20);
	ck_assert(redlock_lock_held(lock));
	ck_assert_uint_le(expiry_ms(), end_ms + 1);
	assert_keys("LLLLL");

	reconnect_nodes();
	catch_up();
	skip_to(now_ms() + options.retry_max_ms);
	catch_up();
	ck_assert_uint_gt(expiry_ms(), end_ms + TTL_MS / 4);
	ck_assert_uint_eq(at_risk.calls + lost.calls, 0);
}
END_TEST

TEST(no_renewal_holds_the_lock_beyond_max_hold)
{
	uint64_t end_ms;

	lock_options.max_hold_ms = TTL_MS + TTL_MS / 6;
	use_renewal();
	hold_the_lock();
	end_ms = now_ms() + lock_options.max_hold_ms;
	skip_to(now_ms() + TTL_MS / 3 + SLACK_MS);
	catch_up();
	ck_assert_uint_le(expiry_ms(), end_ms);
	assert_status(extend(), REDLOCK_OK);

	skip_to(end_ms + SLACK_MS);
	catch_up();
	assert_lost(REDLOCK_EEXPIRED);
}
END_TEST

/* ---- 4. The holder is notified in time ------------------------------------------------------- */

/* Asserts that the callback comes at @due_ms: neither much earlier, nor in a later turn. */
static void assert_called_at(const struct outcome *callback, uint64_t due_ms)
{
	skip_to(due_ms - 1000);
	catch_up();
	skip_to(due_ms + SLACK_MS);
	catch_up();
	ck_assert_uint_eq(callback->calls, 1);
	ck_assert_uint_ge(callback->at_ms, due_ms - SLACK_MS);
}

TEST(on_at_risk_and_on_lost_come_in_time_while_all_nodes_hang)
{
	uint64_t end_ms;

	use_renewal();
	start_over(2 * TTL_MS);
	end_ms = hold_the_lock();
	hold_replies();
	skip_to(now_ms() + TTL_MS / 3 + SLACK_MS);
	wait_for_held_replies();

	assert_called_at(&at_risk, end_ms - TTL_MS / 3);
	ck_assert(at_risk.held);
	assert_called_at(&lost, end_ms);
	assert_lost(REDLOCK_EEXPIRED);

	/* The renewal has extended the keys, but its late replies do not revive the lease. */
	deliver_replies("xxxxx");
	catch_up();
	wait_for_keys("-----");
	assert_lost(REDLOCK_EEXPIRED);
}
END_TEST

TEST(a_holder_is_warned_again_in_a_second_outage)
{
	use_renewal();
	hold_the_lock();
	for (int outage = 0; outage < 2; outage++) {
		uint64_t end_ms = expiry_ms();

		at_risk = (struct outcome){0};
		disconnect_nodes("xxx--");
		assert_called_at(&at_risk, end_ms - TTL_MS / 3);

		reconnect_nodes();
		catch_up();
		skip_to(now_ms() + options.retry_max_ms);
		catch_up();
		ck_assert_uint_gt(expiry_ms(), end_ms + TTL_MS / 2);
	}
}
END_TEST

TEST(a_renewal_that_finds_another_owner_ends_the_lease_at_once)
{
	use_renewal();
	hold_the_lock();
	rival_takes("RRR--");
	skip_to(now_ms() + TTL_MS / 3 + SLACK_MS);
	catch_up();
	assert_lost(REDLOCK_ELOST);
}
END_TEST

/* The remaining keys may still keep other clients out while the holder stops its work. */
TEST(a_lease_is_lost_if_another_owner_may_have_come_and_gone)
{
	hold_the_lock();
	on_nodes("xxx--", "DEL %s");
	assert_status(extend(), REDLOCK_ELOST);
	catch_up();
	assert_lost(REDLOCK_ELOST);
	ck_assert_str_eq(keys() + 3, "LL");
}
END_TEST

TEST(a_release_reports_that_another_owner_may_have_come_and_gone)
{
	hold_the_lock();
	on_nodes("xxx--", "DEL %s");
	assert_status(release(), REDLOCK_ELOST);
	assert_keys("-----");
}
END_TEST

/* ---- 5. A lock that is given up is released, unless it is kept or its work still runs -------- */

TEST(freeing_a_lock_or_closing_its_client_releases_it)
{
	hold_the_lock();
	assert_status(replace_lock(&lock_options), REDLOCK_OK);
	assert_keys("-----");

	hold_the_lock();
	start_closing();
	ck_assert(!redlock_lock_held(lock));
	wait_for_keys("-----");
	catch_up();
	assert_lost(REDLOCK_ECLOSED);
}
END_TEST

TEST(keeping_a_lock_leaves_its_keys_without_lengthening_them)
{
	hold_the_lock();
	skip_to(now_ms() + TTL_MS / 2);
	start_keep();
	assert_status(result(), REDLOCK_OK);
	ck_assert(!redlock_lock_held(lock));
	assert_keys("LLLLL");
	ck_assert_uint_le(longest_key_ttl_ms(), TTL_MS / 2 + SLACK_MS);
}
END_TEST

TEST(closing_the_client_leaves_the_keys_of_a_running_scope)
{
	lock_options.scope = REDLOCK_SCOPE_RELEASES;
	apply_options();
	hold_the_lock();
	start_closing();
	run_for(50);
	catch_up();
	assert_lost(REDLOCK_ECLOSED);
	assert_keys("LLLLL");

	redlock_lock_free(lock);
	lock = NULL;
	wait_for_keys("-----");
}
END_TEST

int main(void)
{
	return sandbox_run(suite_of("Leases", fixture_setup, fixture_teardown));
}
