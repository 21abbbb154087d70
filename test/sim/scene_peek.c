/* scene_peek.c - who has a lock? Is the client drained? Was the adoption reported? */
#include "scene.h"

static enum sim_answer peek(struct sim_client *client)
{
	sim_peek(client, JOB);
	scene_until(client->answer != SIM_UNANSWERED);
	return client->answer;
}

/* ---- Queries --------------------------------------------------------------------------------- */

TEST(a_node_in_its_restart_guard_does_not_make_a_lock_free)
{
	scene(3);
	ck_assert_int_eq(peek(bob), SIM_FREE);
	scene_taken(2, 3, 1000);
	scene_holding(scene_lock(alice));
	ck_assert_int_eq(peek(bob), SIM_HELD);
	sim_run(1 * S);
	sim_cut(alice, 1, 9 * S);
	sim_cut(alice, 2, 9 * S);
	sim_stop(1, SIM_FORGETS_ALL, false);
	sim_start(1);
	sim_run(2 * S);
	ck_assert_int_eq(peek(bob), SIM_UNKNOWN);
}

/* The lease is on nodes 0 and 1, and is renewed on 1 and 2 at the last moment. Bob asks node 2
 * before that, and node 0 after its key has expired. */
TEST(a_lease_that_moves_between_the_nodes_is_not_free)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(2, 3, 9700);
	lock = scene_holding(scene_lock(alice));
	sim_run(9800 * MS);
	sim_cut(alice, 0, 2 * S);
	bob->to_us[0] = 300 * MS;
	bob->to_us[1] = 400 * MS;
	sim_peek(bob, JOB);
	sim_run(10 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	scene_until(bob->answer != SIM_UNANSWERED);
	ck_assert_int_eq(bob->answer, SIM_HELD);
}

TEST(a_server_that_was_replaced_unseen_does_not_make_a_lock_free)
{
	scene_new(1);
	scene_enter();
	scene_holding(scene_lock(alice));
	sim_take_over(0, SIM_FORGETS_ALL);
	ck_assert_int_eq(peek(bob), SIM_UNKNOWN);
}

/* A client that does not know the fourth node yet may hold the lock on the two that are down. */
TEST(half_of_the_nodes_do_not_make_a_lock_free)
{
	scene(4);
	scene_stop(0, 1, SIM_KEEPS_ALL);
	ck_assert_int_eq(peek(bob), SIM_FREE);
	scene_stop(1, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(peek(bob), SIM_UNKNOWN);
}

/* ---- Drains ---------------------------------------------------------------------------------- */

TEST(a_drain_ends_waits_and_is_over_when_the_last_lock_is_released)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);
	struct sim_lock *next = scene_waiting(scene_lock(alice));

	sim_drain(alice);
	ck_assert_int_eq(sim_heard(next, RLK_ACQUIRED), REDLOCK_ECLOSED);
	ck_assert_int_eq(sim_acquire(next, 0), REDLOCK_ECLOSED);
	ck_assert_int_eq(sim_extend(scene_ours(alice)), REDLOCK_ECLOSED);
	sim_run(30 * S);
	ck_assert(!alice->drained);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert(alice->drained);
}

/* ---- Adoptions ------------------------------------------------------------------------------- */

TEST(an_adoption_that_ends_before_it_is_reported_leaves_the_keys)
{
	struct sim_lock *lock;
	unsigned way;

	for (way = 0; way < 3; way++) {
		ck_assert_int_eq(sim_leave(alice_holds(3, scene_ours)), 0);
		sim->lazy_us = 1000;
		lock = scene_ours(bob);
		ck_assert_int_eq(sim_extend(lock), 0);
		scene_until(sim_held(lock));
		ck_assert_uint_eq(lock->told[RLK_EXTENDED], 0);
		if (way == 0) {
			ck_assert_int_eq(sim_cancel(lock), 0);
		} else if (way == 1) {
			sim_lock_free(lock);
		} else {
			sim_client_close(bob);
		}
		ck_assert_uint_eq(scene_keys_after(1 * S), 3);
		ck_assert_int_eq(lock->status[RLK_EXTENDED],
				 way < 2 ? REDLOCK_ECANCELED : REDLOCK_ECLOSED);
		ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	}
}
