/* scene_pending_release.c - nothing is left behind, whenever the connection breaks, and whatever a
 * client can know of its keys. */
#include "scene.h"

/* What is on its way to these nodes comes late, though the connections have gone. */
static void break_late(unsigned from, unsigned to, uint64_t late_us)
{
	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = late_us;
	scene_break(from, to);
}

static void cancel_before_the_repeat(struct sim_lock *lock)
{
	scene_until(lock->core->state == RLK_PAUSING);
	ck_assert_int_eq(sim_cancel(lock), 0);
}

TEST(a_key_whose_answer_was_lost_is_released_after_reconnecting)
{
	struct sim_lock *lock;

	scene(5);
	lock = scene_lock_ttl(alice, 60000);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	ck_assert_uint_eq(scene_keys_after(1500), 5); /* And the answers are on their way. */
	scene_break(0, 3);
	cancel_before_the_repeat(lock);
	ck_assert_uint_eq(scene_keys_after(300 * MS), 0);
}

/* The release is lost with its connection, and the next attempt waits for the new one. It would be
 * refused for a key of our own. */
TEST(a_release_that_was_lost_is_made_up_for_before_the_next_attempt_asks)
{
	struct sim_lock *lock;

	scene(1);
	lock = scene_holding(scene_lock(alice));
	scene_let_go(lock);
	sim_run(500);
	scene_break(0, 1);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(alice->nodes[0].state, RLK_CONNECTING);
	scene_holding(lock);
}

/* For as long as the command of a dead connection may still arrive. */
TEST(a_key_that_is_set_after_its_release_is_released_again)
{
	static const uint32_t ttls_ms[] = {10000, 2000}, late_ms[] = {300, 1200};
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene(5);
		lock = scene_lock_ttl(alice, ttls_ms[i]);
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
		sim_run(500);
		break_late(0, 3, late_ms[i] * MS);
		cancel_before_the_repeat(lock);
		ck_assert_uint_eq(scene_keys_after(late_ms[i] * MS - 10 * MS), 0);
		ck_assert_uint_ge(sim->servers[0].asked[RLK_OP_RELEASE], 1);
		ck_assert_uint_eq(scene_keys_after(12 * MS), 3); /* They delivered. */
		ck_assert_uint_eq(scene_keys_after(600 * MS), 0);
		/* Asked for until the key would have died by itself, and no longer. */
		ck_assert_uint_eq(alice->nodes[0].debt_count, 1);
		sim_run(12 * S);
		ck_assert_uint_eq(alice->nodes[0].debt_count, 0);
	}
}

/* The first acquire replaces the connections, so the release of the second times out unsent. */
TEST(a_key_that_is_set_after_a_freeze_is_released_however_long_that_lasted)
{
	static const uint64_t freezes_us[] = {5 * S, 13 * S, 100 * S};

	for (size_t i = 0; i < COUNT(freezes_us); i++) {
		scene(5);
		sim->stray_percent = 100;
		sim_run(1 * S);
		scene_pause(0, 3);
		ck_assert_int_eq(sim_acquire(scene_other(alice), 0), 0);
		sim_run(250 * MS);
		ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_ENOQUORUM);
		sim_run(freezes_us[i]);
		scene_resume();
		scene_until(scene_keys() == 3);
		ck_assert_uint_eq(scene_keys_after(3 * S), 0);
		sim_run(12 * S);
		ck_assert_uint_eq(alice->nodes[0].debt_count, 0);
	}
}

TEST(a_client_that_closes_before_it_sees_that_its_connections_are_gone_releases_its_keys)
{
	alice_holds(3, scene_lock);
	sim->stray_percent = 0;
	sim_client_close(alice);
	scene_break(0, 3);
	ck_assert_uint_eq(scene_keys_after(20 * MS), 0);
	ck_assert(alice->stopped);
}

TEST(a_client_that_closes_does_not_wait_for_servers_that_have_just_stopped)
{
	alice_holds(3, scene_lock);
	sim_client_close(alice);
	scene_stop(0, 3, SIM_KEEPS_ALL);
	sim_run(20 * MS);
	ck_assert(alice->stopped);
}

TEST(a_refused_renewal_does_not_settle_what_may_still_be_set)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(500);
	break_late(2, 3, 500 * MS);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	scene_taken(2, 3, 300);
	sim_run(200 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_HELD), 1);
	sim_lock_free(lock);
	ck_assert_uint_eq(scene_keys_after(2 * S), 0);
}

TEST(a_refused_repair_may_have_found_our_own_key)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(500);
	break_late(2, 3, 5 * S);
	sim->stray_pounces = 1; /* Before a repair. */
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys(), 2);
	ck_assert_uint_eq(scene_keys_after(500 * MS), 3);
	ck_assert_uint_ge(sim->servers[2].asked[RLK_OP_REPAIR], 1);
	ck_assert_int_eq(lock->core->attempt->claims[2].state, RLK_CLAIM_SET);
	sim_lock_free(lock);
	ck_assert_uint_eq(scene_keys_after(1 * S), 0);
}

TEST(a_connection_that_dies_silently_behind_a_late_answer_is_noticed)
{
	scene(3);
	sim_pause(0);
	ck_assert_int_eq(sim_released(scene_holding(scene_lock(alice))), REDLOCK_OK);
	alice->to_us[0] = 2 * S;
	ck_assert_int_eq(sim_released(scene_holding(scene_other(alice))), REDLOCK_OK);
	sim_run(700 * MS);
	ck_assert(alice->nodes[0].suspect);
	sim_resume(0); /* It answers what it has got... */
	sim_run(2 * MS);
	ck_assert_uint_eq(alice->nodes[0].in_flight, 2);
	sim_stop(0, SIM_KEEPS_ALL, true); /* ...and is gone, without a word. */
	sim_run(10 * S);
	ck_assert_int_ne(alice->nodes[0].state, RLK_UP);
}
