/* scene_no_expiry.c - a key without a TTL, as older libraries leave behind, is in the way. */
#include "scene.h"

static void plant(unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		sim_plant_endless(i, JOB);
	}
}

static struct sim_lock *job(struct sim_client *client)
{
	struct sim_lock *lock = scene_lock(client);

	sim_unless_held(lock);
	return lock;
}

TEST(a_wait_for_a_key_that_never_expires_is_told_so_and_goes_on)
{
	for (unsigned i = 0; i < 4; i++) {
		struct sim_lock *lock;

		(i < 2 ? scene : scene_in_pauses)(5);
		plant(i % 2 == 0 ? 3 : 5);
		lock = scene_waiting(scene_lock(alice));
		sim_run(1 * S);
		ck_assert(lock->never_free);
		ck_assert_uint_eq(lock->pending[RLK_ACQUIRED], 1);
	}
}

TEST(unless_held_fails_for_a_key_that_never_expires)
{
	for (unsigned i = 0; i < 4; i++) {
		struct sim_lock *lock;

		scene(5);
		plant(i % 2 == 0 ? 3 : 5);
		lock = job(alice);
		ck_assert_int_eq(sim_acquired(lock, i < 2 ? 60000 : 0), REDLOCK_EOTHERDATA);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 1 * S);
	}
}

TEST(keys_that_never_expire_on_a_minority_are_no_reason_to_warn_or_to_fail)
{
	struct sim_lock *waiter, *skipper;

	scene(5);
	plant(2);
	scene_holding(scene_lock(scene_client()));
	waiter = scene_waiting(scene_lock(alice));
	skipper = job(bob);
	ck_assert_int_eq(sim_acquired(skipper, 60000), REDLOCK_EHELD);
	ck_assert(!waiter->never_free && !skipper->never_free);
}
