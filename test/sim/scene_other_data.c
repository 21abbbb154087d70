/* scene_other_data.c - locks beside an application's data in their helper keys. The judge sees to
 * it that the data stays; here it is seen what becomes of the locks. */
#include "scene.h"

static struct sim_lock *reader(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000, .shared = true});
}

static const struct {
	scene_make *make;
	enum sim_helper needs;
} kinds[] = {{reader, SIM_READER_SET}, {scene_fenced, SIM_FENCE}};

static void plant(unsigned from, unsigned to, unsigned helpers)
{
	for (unsigned i = from; i < to; i++) {
		ck_assert_uint_eq(sim_plant_data(i, JOB, helpers, RLK_NEVER), helpers);
	}
}

TEST(a_lock_that_needs_a_key_with_other_data_fails_without_waiting)
{
	for (unsigned i = 0; i < 2 * COUNT(kinds); i++) {
		struct sim_lock *lock;

		scene(5);
		plant(0, i % 2 == 0 ? 3 : 5, kinds[i / 2].needs);
		lock = kinds[i / 2].make(alice);
		ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_EOTHERDATA);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 10 * MS);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
		ck_assert_int_eq(sim_acquired(kinds[1 - i / 2].make(alice), 0), REDLOCK_OK);
	}
}

TEST(other_data_on_a_minority_costs_only_its_votes)
{
	for (unsigned i = 0; i < COUNT(kinds); i++) {
		struct sim_lock *lock;

		scene(5);
		plant(0, 2, SIM_HELPERS);
		lock = scene_holding(kinds[i].make(alice));
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		scene_stop(2, 3, SIM_KEEPS_ALL);
		ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	}
}

TEST(a_waiter_that_finds_other_data_in_its_turn_passes_the_lock_on)
{
	for (unsigned i = 0; i < COUNT(kinds); i++) {
		struct sim_lock *holder = alice_holds(3, scene_lock), *first, *second;

		plant(0, 3, kinds[i].needs);
		first = scene_in_line(kinds[i].make(bob));
		second = scene_in_line(scene_lock(scene_client()));
		scene_let_go(holder);
		ck_assert_uint_lt(scene_until_had_us(second), 20 * MS);
		ck_assert_int_eq(first->status[RLK_ACQUIRED], REDLOCK_EOTHERDATA);
	}
}

TEST(the_lock_behind_one_that_finds_other_data_gets_its_turn)
{
	struct sim_lock *fenced, *plain;

	scene(3);
	plant(0, 3, SIM_FENCE);
	fenced = scene_fenced(alice);
	plain = scene_lock(alice);
	sim_acquire(fenced, 1000);
	ck_assert_int_eq(sim_acquired(plain, 1000), REDLOCK_OK);
	ck_assert_int_eq(fenced->status[RLK_ACQUIRED], REDLOCK_EOTHERDATA);
}

TEST(waiters_poll_beside_other_data_in_the_queue_and_other_locks_keep_theirs)
{
	for (unsigned i = 0; i < 2; i++) {
		struct sim_lock *holder = alice_holds(3, scene_lock), *waiter, *other;

		plant(0, 3, SIM_LINE);
		waiter = scene_waiting(i == 0 ? scene_lock(bob) : reader(bob));
		sim_run(S);
		ck_assert_uint_eq(scene_tickets(), 0);
		scene_holding(scene_other(alice));
		other = scene_waiting(scene_other(bob));
		sim_run(100 * MS);
		ck_assert_int_eq(other->core->way, REDLOCK_WAY_LINE);
		scene_let_go(holder);
		ck_assert_uint_lt(scene_until_had_us(waiter), (sim->config.retry_max_ms + 20) * MS);
	}
}

TEST(a_reader_that_polls_beside_other_data_joins_the_readers_that_came_first)
{
	struct sim_lock *holder = alice_holds(3, scene_lock), *waiter;

	plant(0, 3, SIM_LINE);
	waiter = scene_waiting(reader(bob));
	sim_run(S);
	sim_released(holder);
	scene_holding(reader(alice));
	ck_assert_uint_lt(scene_until_had_us(waiter), (sim->config.retry_max_ms + 20) * MS);
}

TEST(the_queue_works_beside_other_data_in_its_marker)
{
	struct sim_lock *holder = alice_holds(3, scene_lock), *waiter;

	plant(0, 3, SIM_MARKER);
	waiter = scene_in_line(scene_lock(bob));
	scene_let_go(holder);
	ck_assert_uint_lt(scene_until_had_us(waiter), 10 * MS);
}

/* Only the first node has the waiter's ticket, and it fails without breaking a connection. */
TEST(a_waiter_polls_if_other_data_leaves_it_a_place_on_only_a_minority)
{
	struct sim_lock *holder, *waiter;

	scene_new(3);
	sim->servers[2].mute = true;
	scene_enter();
	holder = scene_holding(scene_lock(alice));
	sim_plant_data(1, JOB, SIM_LINE, RLK_NEVER);
	waiter = scene_waiting(scene_lock(bob));
	sim_run(1 * S);
	sim_demote(0);
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(waiter), 1 * S);
}
