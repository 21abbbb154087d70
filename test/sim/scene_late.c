/* scene_late.c - the program keeps its thread busy, and the loop turns without reading answers. */
#include "core/late_turn.h"
#include "scene.h"

/* Alice is paused, so she has read nothing since @read_us. */
static void turn_late(uint64_t read_us, bool overdue)
{
	alice->resumed_us = sim_client_now(alice);
	rlk_late_turn_run(&alice->cluster, read_us, sim_client_now(alice), overdue);
	sim_judge(alice);
}

TEST(a_late_turn_begins_a_renewal_and_does_not_blame_the_nodes)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);
	uint64_t read_us = sim_client_now(alice);

	sim_client_pause(alice);
	turn_late(read_us, false);
	ck_assert_int_eq(lock->core->state, RLK_HELD);
	sim_run(4 * S);
	turn_late(read_us, false);
	read_us = sim_client_now(alice);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_EXTEND), 3);
	rlk_node_wake_by(&alice->nodes[0], read_us);
	turn_late(read_us, true);
	ck_assert_int_eq(lock->core->state, RLK_EXTENDING);
	ck_assert(!alice->nodes[0].suspect);
}

TEST(a_late_turn_ends_a_lease_whose_renewal_is_unanswered)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	scene_pause(0, 3);
	ck_assert_int_eq(sim_extend(lock), 0);
	sim_client_pause(alice);
	sim_run(10 * S);
	turn_late(sim_client_now(alice), false);
	ck_assert_int_eq(lock->core->state, RLK_IDLE);
	ck_assert(!alice->nodes[0].suspect);
	turn_late(sim_client_now(alice), true);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_EEXPIRED);
	ck_assert(alice->nodes[0].suspect);
}
