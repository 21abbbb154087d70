/* scene_removed_nodes.c - nodes that have left the lists of a client, and servers that have got new
 * addresses.
 */
#include "scene_lists.h"

/* ---- Nodes that have left -------------------------------------------------------------------- */

TEST(the_place_of_a_node_that_has_left_is_used_again)
{
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	scene_both_move(OLD, 14);
	sim_run(LEAVES_US);
	scene_both_move(14, NOTHING);
	ck_assert_uint_eq(rlk_core_find_place(&alice->core, 0), 4);
	sim_run(LEAVES_US);
	ck_assert(alice->nodes[0].left);
	ck_assert_uint_eq(rlk_core_find_place(&alice->core, 0), 0);
	scene_both_move(14, 28);
	ck_assert_uint_eq(alice->core.node_count, 4);
	ck_assert_uint_eq(alice->route[0], 4);
	sim_run(4 * S);
	ck_assert_uint_eq(scene_keys_at(30), 4);
	ck_assert_uint_eq(scene_keys_at(1), 0);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
}

TEST(a_node_that_leaves_while_it_is_barred_or_down_is_forgotten)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 3; i++) {
		lock = scene_begin_with(scene_renewed);
		scene_both_move(OLD, NEW);
		sim_run(LEAVES_US);
		scene_both_move(NEW, NOTHING);
		sim_run(LEAVES_US - 2 * S);
		if (i == 0) {
			sim_demote(0);
			scene_break(0, 1);
		} else if (i == 1) {
			scene_stop(0, 1, SIM_KEEPS_ALL);
		} else {
			sim_pause(0);
		}
		sim_run(20 * S);
		ck_assert(alice->nodes[0].left);
		ck_assert_int_eq(alice->nodes[0].state, RLK_DOWN);
		ck_assert(!alice->nodes[0].alarm.armed);
		ck_assert(sim_held(lock));
	}
}

/* Alice stands still until the old nodes have left, and finds that they have not answered. */
TEST(a_release_ends_though_its_nodes_have_left)
{
	struct sim_lock *lock = scene_begin_with(scene_lock);

	scene_both_move(OLD, NEW);
	scene_pause(0, 3);
	scene_let_go(lock);
	scene_move(alice, NEW, NOTHING);
	sim_client_pause(alice);
	sim_run(LEAVES_US + 1 * S);
	sim_client_resume(alice);
	sim_run(10 * MS);
	ck_assert_uint_eq(lock->told[RLK_RELEASED], 1);
	ck_assert_int_eq(lock->status[RLK_RELEASED], REDLOCK_ENOQUORUM);
}

/* It would be owed there for ever. */
TEST(no_release_is_owed_to_a_node_that_has_left)
{
	scene_begin_old();
	scene_move(alice, OLD, NEW);
	sim_run(LEAVES_US);
	scene_move(alice, NEW, NOTHING);
	sim_run(LEAVES_US);
	ck_assert(alice->nodes[0].left);
	ck_assert_int_eq(sim_released(scene_ours(alice)), REDLOCK_ELOST);
	ck_assert_int_eq(sim_released(scene_holding(scene_ours(alice))), REDLOCK_OK);
	ck_assert_uint_eq(alice->nodes[0].debt_count, 0);
}

/* A lease that one node refused is copied there as soon as it is free: not after it has left. */
TEST(no_key_is_set_on_a_node_that_is_in_no_list_any_more)
{
	struct sim_lock *lock;

	scene_begin_old();
	scene_both_move(OLD, NEW);
	scene_taken(0, 1, 1500);
	lock = scene_holding(scene_lock(alice));
	sim_run(1 * S);
	scene_move(alice, NEW, NOTHING);
	sim_run(2 * S);
	ck_assert_ptr_null(sim_key(0, JOB));
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
}

/* ---- Addresses ------------------------------------------------------------------------------- */

/* The addresses 3, 4 and 5 lead to the servers 2, 3 and 4. */
static struct rlk_lists add_addresses(struct sim_client *client)
{
	unsigned i;

	for (i = 3; i < 6; i++) {
		ck_assert_uint_eq(sim_add_node(client, i - 1), i);
	}
	sim_run(100 * MS);
	return sim_lists(OLD, NEW);
}

TEST(a_server_in_both_lists_under_two_addresses_votes_in_both)
{
	struct rlk_lists lists;
	struct sim_lock *lock;

	scene_begin_old();
	lists = add_addresses(alice);
	sim_move_nodes(alice, &lists);
	sim_run(100 * MS);
	ck_assert(!alice->moves && alice->nodes[3].is_duplicate);
	scene_pause(0, 1);
	scene_pause(3, 4);
	/* Servers 1 and 2 of the old ones, 2 and 4 of the new ones. */
	lock = scene_holding(scene_lock(alice));
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_pause(2);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
}

TEST(and_goes_on_voting_when_its_old_address_has_left)
{
	struct rlk_lists lists;
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	lists = add_addresses(alice);
	sim_move_nodes(alice, &lists);
	sim_run(LEAVES_US);
	lists = sim_lists(NEW, NOTHING);
	sim_move_nodes(alice, &lists);
	sim_run(LEAVES_US + 1 * S);
	ck_assert(!alice->nodes[3].is_duplicate);
	ck_assert_uint_eq(alice->core.lists.nodes[0], NEW);
	ck_assert(alice->nodes[2].left);
	scene_pause(3, 4);
	sim_run(20 * S);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
}
