/* scene_clock.c - what clocks show, which no lease depends on. */
#include "core/validity.h"
#include "scene.h"

static void expect_full_lease(const struct sim_lock *lock)
{
	unsigned i;

	sim_run(5 * MS);
	ck_assert(scene_is_full(lock));
	for (i = 0; i < sim->node_count; i++) {
		uint64_t left_ms = sim_server_left_ms(&sim->servers[i], sim_key(i, JOB));
		ck_assert_uint_le(left_ms, 10000);
		ck_assert_uint_ge(left_ms, 9900);
	}
}

/* Leases were measured by the wall clock, or keys set to expire at a time by the client's. */
TEST(a_wall_clock_that_is_wrong_or_stepped_changes_no_lease)
{
	static const int64_t steps_s[] = {0, 3600, -3600, 86400LL * 365, -86400LL * 365};
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 10; i++) {
		uint64_t step_us = (uint64_t)steps_s[i / 2] * S;
		scene(3);
		alice->wall.base_us += step_us;
		lock = scene_holding((i % 2 == 0 ? scene_lock : scene_fenced)(alice));
		expect_full_lease(lock);
		alice->wall.base_us -= 2 * step_us;
		sim_run(5 * S);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		expect_full_lease(lock);
		alice->wall.base_us += step_us;
		ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	}
}

/* Milliseconds in an int: 24.8 days after the start of the machine, every lock was refused. */
TEST(leases_do_not_mind_how_long_the_machine_has_been_up)
{
	static const uint64_t turns_us[] = {
		10 * S,
		(UINT64_C(1) << 31),
		(UINT64_C(1) << 32),
		(UINT64_C(1) << 31) * MS,
		(UINT64_C(1) << 32) * MS,
		(UINT64_C(1) << 31) * S,
		(UINT64_C(1) << 32) * S,
		(UINT64_C(1) << 53),
	};
	struct sim_lock *lock, *renewed;
	unsigned i;

	for (i = 0; i < COUNT(turns_us); i++) {
		scene_new(3);
		alice = sim_client_new();
		alice->clock.base_us = turns_us[i] - 5 * S;
		rlk_core_start(&alice->core);
		sim_client_wake(alice);
		sim_run(10 * MS);
		renewed = scene_renewed(alice);
		lock = scene_holding(scene_other(alice));
		ck_assert(scene_is_full(lock));
		scene_holding(renewed);
		ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
		ck_assert_int_eq(sim_acquired(lock, 20000), REDLOCK_OK);
		sim_run(30 * S);
		ck_assert(sim_held(renewed));
		ck_assert_uint_eq(renewed->told[RLK_AT_RISK], 0);
	}
}

static int release(struct sim_lock *lock)
{
	return sim_release(lock, true);
}

/* Node.js keeps a copy of this time, and no operation may succeed once that copy has run out. */
TEST(a_lease_is_over_at_the_same_time_whether_or_not_its_alarm_has_fired)
{
	static int (*const operations[])(struct sim_lock *) = {sim_extend, sim_leave, sim_keep,
							       release};
	struct sim_lock *lock;
	uint64_t left_us;
	unsigned i, is_over;

	for (i = 0; i < COUNT(operations); i++) {
		for (is_over = 0; is_over < 2; is_over++) {
			lock = alice_holds(3, scene_lock);
			left_us = scene_until_us(lock) - RLK_EARLY_US - sim_client_now(alice);
			sim_client_pause(alice);
			sim_run(is_over ? left_us : left_us - 1);
			ck_assert(sim_held(lock));
			ck_assert_int_eq(operations[i](lock), is_over ? REDLOCK_EEXPIRED : 0);
			sim_client_resume(alice);
		}
	}
}
