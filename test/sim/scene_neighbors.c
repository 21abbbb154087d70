/* scene_neighbors.c - a client's notice, and its leases beside clients with other lists. */
#include "scene_lists.h"

#define TRIP_US (2 * MS)
#define PATIENCE_US (20 * MS)
/* Sets of nodes. The first two have only node 2 in common. */
#define LEFT 0x07U
#define RIGHT 0x1cU
/* By then, a running client has read a new notice and answered it. */
#define YIELD_US (RLK_NOTICE_INTERVAL_US + 10 * MS)

static void begin(unsigned nodes, uint32_t alices, uint32_t bobs)
{
	scene_new(nodes);
	sim->posts_notices = true;
	sim->lists = sim_lists(alices, NOTHING);
	alice = scene_client();
	sim->lists = sim_lists(bobs, NOTHING);
	bob = scene_client();
	sim_run(10 * MS);
}

/* Returns the set of nodes that have such a notice of the client, after @us. */
static uint32_t notices_after(uint64_t us, const struct sim_client *client,
			      enum rlk_notice_kind kind)
{
	uint32_t nodes = 0;

	sim_run(us);
	for (unsigned i = 0; i < sim->node_count; i++) {
		nodes |= (uint32_t)(sim_notice_of(client, i) == kind) << i;
	}
	return nodes;
}

/* Acquires the lock and releases it. Returns how long the acquire took. */
static uint64_t cycle_us(struct sim_lock *lock)
{
	uint64_t took_us = scene_took_us(scene_holding(lock), RLK_ACQUIRED);

	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	return took_us;
}

/* ---- The client's own notice ----------------------------------------------------------------- */

TEST(a_hung_minority_delays_only_the_first_lock)
{
	begin(3, LEFT, LEFT);
	sim_pause(2);
	ck_assert_uint_eq(cycle_us(scene_lock(alice)), TRIP_US + PATIENCE_US);
	for (uint64_t pause_us = MS; pause_us <= 100 * S; pause_us *= 10) {
		sim_run(pause_us);
		ck_assert_uint_eq(cycle_us(scene_lock(alice)), TRIP_US);
	}
}

/* Such a program would need four of its turns to see that the node is late. */
TEST(a_node_that_hangs_does_not_cost_a_busy_program_its_lease)
{
	for (unsigned hung = 0; hung < 3; hung++) {
		struct sim_lock *lock;

		begin(3, LEFT, LEFT);
		lock = scene_holding(scene_renewed(alice));
		sim_pause(hung);
		for (unsigned i = 0; i < 7; i++) {
			scene_slow_turn(1500 * MS);
		}
		ck_assert(sim_held(lock));
	}
}

TEST(the_notice_is_withdrawn_with_the_last_lease_of_a_new_client)
{
	struct sim_lock *first, *second;

	begin(3, LEFT, LEFT);
	ck_assert_uint_eq(notices_after(0, alice, RLK_NO_NOTICE), LEFT);
	first = scene_holding(scene_lock(alice));
	second = scene_holding(scene_other(alice));
	scene_let_go(first);
	ck_assert_uint_eq(notices_after(5 * S, alice, RLK_LOOSE), LEFT);
	scene_let_go(second);
	ck_assert_uint_eq(notices_after(TRIP_US, alice, RLK_NO_NOTICE), LEFT);
}

TEST(the_notice_is_withdrawn_when_the_client_closes)
{
	begin(3, LEFT, LEFT);
	scene_holding(scene_lock(alice));
	ck_assert_uint_eq(notices_after(TRIP_US, alice, RLK_LOOSE), LEFT);
	sim_client_close(alice);
	ck_assert_uint_eq(notices_after(TRIP_US, alice, RLK_NO_NOTICE), LEFT);
}

/* Otherwise a distant node would keep the notice, and it would stop neighbors for a whole TTL. */
TEST(a_client_that_closes_waits_for_a_withdrawal_that_it_has_already_sent)
{
	begin(3, LEFT, LEFT);
	scene_taken(0, 3, 60000);
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_EHELD);
	ck_assert_uint_eq(notices_after(0, alice, RLK_LOOSE), LEFT);
	sim_client_close(alice);
	sim_run(0);
	ck_assert(!alice->stopped);
	ck_assert_uint_eq(notices_after(TRIP_US, alice, RLK_NO_NOTICE), LEFT);
	ck_assert(alice->stopped);
}

TEST(the_notice_lingers_between_repeated_locks_and_is_then_withdrawn)
{
	begin(3, LEFT, LEFT);
	cycle_us(scene_lock(alice));
	sim_run(100 * MS);
	for (unsigned i = 0; i < 10; i++) {
		cycle_us(scene_lock(alice));
		ck_assert_uint_eq(notices_after(100 * MS, alice, RLK_LOOSE), LEFT);
	}
	ck_assert_uint_eq(notices_after(400 * MS, alice, RLK_NO_NOTICE), LEFT);
}

TEST(a_lease_that_was_left_keeps_a_notice_that_is_bound_where_it_has_keys)
{
	struct sim_lock *lock;

	begin(3, LEFT, LEFT);
	scene_taken(0, 1, 60000);
	lock = scene_holding(scene_lock(alice));
	ck_assert_int_eq(sim_leave(lock), 0);
	ck_assert_uint_eq(notices_after(1 * S, alice, RLK_LOOSE), LEFT);
	sim_client_close(alice);
	ck_assert_uint_eq(notices_after(VALID_US - 1 * S, alice, RLK_BOUND), LEFT & ~1U);
	ck_assert_uint_eq(notices_after(0, alice, RLK_LOOSE), 1);
	ck_assert_uint_eq(notices_after(1 * S, alice, RLK_NO_NOTICE), LEFT);
}

/* ---- Neighbors ------------------------------------------------------------------------------- */

TEST(a_loose_notice_of_a_neighbor_blocks_and_a_bound_one_does_not)
{
	begin(5, LEFT, RIGHT);
	scene_holding(scene_renewed(alice));
	sim_client_pause(alice);
	ck_assert_int_eq(sim_acquired(scene_other(bob), 0), REDLOCK_EMISMATCH);
	ck_assert_uint_eq(notices_after(0, alice, RLK_LOOSE), LEFT);
	sim_client_resume(alice);
	scene_holding(scene_other(bob));
	ck_assert_uint_eq(notices_after(0, alice, RLK_BOUND), LEFT & RIGHT);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_EHELD);
}

/* Every majority of Alice's has a node of Bob's, so her own notice stays loose. */
TEST(only_a_lease_that_was_won_beside_a_neighbor_needs_more_than_a_majority_to_renew)
{
	struct sim_lock *before, *beside;

	begin(6, LEFT, 0x3e);
	before = scene_holding(sim_lock_new(alice, "jobs:44", NULL));
	scene_holding(scene_other(bob));
	sim_run(YIELD_US);
	beside = scene_holding(scene_lock(alice));
	ck_assert_uint_eq(notices_after(YIELD_US, alice, RLK_LOOSE), LEFT);
	sim_pause(2);
	ck_assert_int_eq(sim_extended(before), REDLOCK_OK);
	ck_assert_int_eq(sim_extended(beside), REDLOCK_ENOQUORUM);
}

/* Bob shares one node with Alice's new list, and none with her old one. */
TEST(a_renewal_under_new_lists_waits_for_a_loose_notice)
{
	struct sim_lock *lock;

	begin(8, OLD, 0xe0);
	lock = scene_holding(scene_lock(alice));
	scene_holding(scene_other(bob));
	sim_client_pause(bob);
	scene_move(alice, OLD, NEW);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_keys_of(lock), 6);
	sim_client_resume(bob);
	ck_assert_uint_eq(notices_after(YIELD_US, bob, RLK_BOUND), NEW & 0xe0);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}
