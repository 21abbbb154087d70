/* scene_scope.c - how a scope ends: under a client that closes, or by keeping its lease. */
#include "scene.h"

static struct sim_lock *in_scope(struct sim_client *client, enum redlock_scope scope)
{
	const struct rlk_lock_config config = {
		.ttl_ms = 10000, .at_risk_ms = 3333, .auto_renew = true, .scope = (uint8_t)scope};

	return sim_lock_new(client, JOB, &config);
}

static struct sim_lock *releasing(struct sim_client *client)
{
	return in_scope(client, REDLOCK_SCOPE_RELEASES);
}

static struct sim_lock *keeping(struct sim_client *client)
{
	return in_scope(client, REDLOCK_SCOPE_KEEPS);
}

/* ---- Closing --------------------------------------------------------------------------------- */

TEST(a_close_stops_a_scope_and_releases_its_lock_when_the_scope_ends)
{
	struct sim_lock *lock = alice_holds(3, releasing);

	sim_client_close(alice);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_ECLOSED);
	ck_assert(!sim_held(lock));
	ck_assert_uint_eq(scene_keys_after(5 * S), 3);
	ck_assert(!alice->stopped);
	sim_lock_free(lock);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	ck_assert(alice->stopped);
}

TEST(a_close_waits_for_a_scope_only_until_its_lease_expires)
{
	alice_holds(3, releasing);
	sim_client_close(alice);
	ck_assert_uint_eq(scene_keys_after(9 * S), 3);
	ck_assert_uint_eq(scene_keys_after(1 * S), 0);
	ck_assert(alice->stopped);
}

TEST(a_close_does_not_wait_for_a_scope_that_keeps_its_lock)
{
	struct sim_lock *lock = alice_holds(3, keeping);

	sim_client_close(alice);
	sim_run(100 * MS);
	ck_assert(alice->stopped);
	sim_lock_free(lock);
	ck_assert_uint_eq(scene_keys_after(9 * S), 3);
}

TEST(a_close_releases_a_lease_whose_scope_has_not_begun)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_waiting(releasing(alice));
	scene_until(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_ACQUIRED], 0);
	sim_client_close(alice);
	ck_assert_uint_eq(scene_keys_after(100 * MS), 0);
}

TEST(a_close_lets_the_release_of_a_scope_find_a_loss)
{
	struct sim_lock *lock = alice_holds(3, releasing);

	scene_taken(0, 3, 0);
	scene_let_go(lock);
	sim_client_close(alice);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_ELOST);
}

/* ---- Keeping --------------------------------------------------------------------------------- */

TEST(a_lease_that_is_kept_is_neither_released_nor_lengthened)
{
	struct sim_lock *lock = alice_holds(3, keeping);

	sim_run(3 * S);
	ck_assert_int_eq(sim_keep(lock), 0);
	ck_assert(!sim_held(lock));
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), 0);
	sim_lock_free(lock);
	ck_assert_uint_eq(scene_keys_after(6900 * MS), 3);
	ck_assert_uint_eq(scene_keys_after(200 * MS), 0);
}

TEST(keeping_a_lease_reports_that_a_majority_has_lost_it)
{
	for (unsigned deleted = 1; deleted <= 3; deleted++) {
		struct sim_lock *lock = alice_holds(3, keeping);

		scene_taken(0, deleted, 0);
		ck_assert_int_eq(sim_keep(lock), 0);
		ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), deleted < 2 ? 0 : REDLOCK_ELOST);
		ck_assert_uint_eq(scene_keys_after(1 * S), 3 - deleted);
	}
}

TEST(a_close_waits_for_the_answers_about_a_lease_that_is_kept)
{
	struct sim_lock *lock = alice_holds(3, scene_ours);

	ck_assert_int_eq(sim_keep(lock), 0);
	sim_client_close(alice);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), 0);
	ck_assert_uint_eq(scene_keys_after(1 * S), 3);
	ck_assert(alice->stopped);
}

TEST(a_lock_that_has_left_its_lease_cannot_release_it_until_it_adopts_it)
{
	struct sim_lock *lock = alice_holds(3, scene_ours);

	ck_assert_int_eq(sim_leave(lock), 0);
	ck_assert_int_eq(sim_released(lock), REDLOCK_EEXPIRED);
	ck_assert_uint_eq(scene_keys_after(1 * S), 3);
	/* A lost attempt releases its token where the answer is still open. */
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_released(lock), REDLOCK_EEXPIRED);
	ck_assert_uint_eq(scene_keys_after(1 * S), 2);
	ck_assert_int_eq(sim_extended(lock), 0);
	ck_assert_int_eq(sim_released(lock), 0);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
}
