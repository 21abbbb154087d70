/* scene_repair.c - missing copies: nodes that refused a lease that was won, or renewed, are asked
 * again. */
#include "scene.h"

static struct sim_lock *won_by_three(struct sim_lock *lock, uint32_t others_for_ms)
{
	scene_taken(3, 5, others_for_ms);
	return scene_holding(lock);
}

/* How often it was asked to set a missing copy. */
static unsigned questions(unsigned node)
{
	return sim->servers[node].asked[RLK_OP_REPAIR] + sim->servers[node].asked[RLK_OP_EXTEND];
}

/* ---- After a win ----------------------------------------------------------------------------- */

/* Before the win, or after it; with a fencing token, or without. */
TEST(nodes_that_refused_a_lease_get_its_copy_soon)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 4; i++) {
		scene(5);
		scene_slow_answers(1 * MS, i % 2 == 0 ? 0 : 1 * MS);
		lock = won_by_three((i < 2 ? scene_lock : scene_fenced)(alice), 4);
		ck_assert_uint_eq(scene_keys_of(lock), 3);
		sim_run(60 * MS);
		ck_assert_uint_eq(scene_keys_of(lock), 5);
	}
}

/* Another process that goes on with the lease could release it without our knowing. */
TEST(nothing_is_filled_up_under_an_own_token)
{
	scene(5);
	won_by_three(scene_ours(alice), 4);
	ck_assert_uint_eq(scene_keys_after(1 * S), 3);
}

TEST(a_node_that_was_not_there_has_the_lease_soon_after_it_is)
{
	struct sim_lock *lock;
	unsigned renewed;

	for (renewed = 0; renewed < 2; renewed++) {
		scene(5);
		lock = renewed ? scene_holding(scene_lock(alice)) : scene_lock(alice);
		sim_stop(4, SIM_FORGETS_ALL, false);
		sim_run(10 * MS);
		ck_assert_int_eq(renewed ? sim_extended(lock) : sim_acquired(lock, 0), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys(), 4);
		sim_start(4);
		ck_assert_uint_eq(scene_keys_after(1 * S), 5);
	}
}

TEST(what_is_released_while_it_is_being_filled_up_leaves_nothing)
{
	struct sim_lock *lock;
	uint64_t after_us;

	for (after_us = 0; after_us < 12 * MS; after_us += MS / 2) {
		scene(5);
		lock = won_by_three(scene_lock(alice), 4);
		sim_run(after_us);
		scene_let_go(lock);
		ck_assert_uint_eq(scene_keys_after(1 * S), 0);
		ck_assert(after_us > 0 || scene_asked_in_all(RLK_OP_REPAIR) == 0);
	}
}

/* ---- After a handover ------------------------------------------------------------------------ */

TEST(a_lease_that_is_handed_over_is_filled_up_whether_it_was_known_yet_that_it_is_lacking)
{
	struct sim_lock *first, *second;
	unsigned known;

	for (known = 0; known < 2; known++) {
		scene(5);
		alice->from_us[3] = alice->from_us[4] = known ? 1 * MS : 30 * MS;
		first = won_by_three(scene_lock(alice), known ? 4 : 60);
		second = scene_waiting(scene_lock(alice));
		scene_let_go(first);
		ck_assert(sim_held(second));
		sim_run(1 * S);
		ck_assert_uint_eq(scene_keys_of(second), 5);
	}
}

/* Alice's release comes late to two nodes, and Bob, who is notified by the others, has won by
 * then. */
static struct sim_lock *bob_is_called(scene_make *make)
{
	struct sim_lock *of_alice = alice_holds(5, scene_lock), *of_bob = scene_in_line(make(bob));

	alice->to_us[3] = alice->to_us[4] = 8 * MS;
	scene_let_go(of_alice);
	return of_bob;
}

TEST(what_a_node_kept_for_a_notified_client_lasts_as_long_as_the_lease)
{
	struct sim_lock *lock = bob_is_called(scene_lock);

	scene_until_had_us(lock);
	sim_run(3 * S);
	ck_assert_uint_eq(scene_keys_of(lock), 5);
}

TEST(a_lease_of_a_notified_client_is_filled_up_where_the_notification_is_lost)
{
	struct sim_lock *lock = bob_is_called(scene_lock);

	bob->to_us[2] = 4 * MS; /* Its vote decides, after the refusals. */
	scene_until_had_us(lock);
	sim_deafen(bob, 3);
	sim_deafen(bob, 4);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_keys_of(lock), 5);
}

/* ---- After a renewal: other clients came to two nodes meanwhile, and leave again ------------- */

TEST(a_lease_that_is_renewed_is_filled_up_where_that_was_refused)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 3; i++) {
		lock = i < 2 ? alice_holds(5, scene_lock) : bob_is_called(scene_fenced);
		scene_until_had_us(lock);
		sim_run(20 * MS);
		scene_slow_answers(1 * MS,
				   i * MS); /* Before the renewal is decided, or after it. */
		scene_taken(3, 5, 40);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_of(lock), 3);
		sim_run(1 * S);
		ck_assert_uint_eq(scene_keys_of(lock), 5);
	}
}

TEST(a_renewal_that_fails_is_filled_up_too)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);

	sim_pause(2);
	scene_taken(3, 4, 40);
	scene_taken(4, 5, 600);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	sim_run(1 * S);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(scene_keys_of(lock), 5);
}

/* ---- Not too often --------------------------------------------------------------------------- */

TEST(a_node_that_refuses_again_and_again_is_left_alone)
{
	scene(5);
	won_by_three(scene_lock_ttl(alice, 60000), 60000);
	sim_run(50 * S);
	ck_assert_uint_eq(questions(3) + questions(4), 2 * 16);
	ck_assert_uint_eq(scene_keys_of_other(), 2);
}

TEST(but_a_node_that_tells_for_how_long_is_asked_when_that_is_over)
{
	scene(5);
	won_by_three(scene_fenced(alice), 5000);
	sim_run(4 * S);
	ck_assert_uint_eq(scene_keys_of_other(), 2);
	ck_assert_uint_eq(scene_keys_after(1100 * MS), 5);
	ck_assert_uint_eq(scene_keys_of_other(), 0);
}

TEST(a_node_that_is_about_to_be_free_all_the_time_is_not_asked_all_the_time)
{
	unsigned i;

	scene(5);
	scene_taken(3, 4, 4);
	scene_holding(scene_fenced(alice));
	for (i = 0; i < 8000; i++) {
		scene_taken(3, 4, 2);
		sim_run(1 * MS);
	}
	ck_assert_uint_le(questions(3), 16 + 8000 / 150 + 1);
}

/* Before the win, and after it. */
TEST(a_node_that_answers_with_an_error_is_not_asked_again_and_again)
{
	struct sim_lock *first, *second;

	scene(5);
	sim->servers[0].error_percent = sim->servers[4].error_percent = 100;
	first = scene_holding(scene_lock(alice));
	sim_run(90 * MS);
	second = scene_waiting(scene_lock(alice));
	scene_let_go(first);
	ck_assert(sim_held(second));
	sim_run(1 * S);
	ck_assert_uint_eq(questions(0) + questions(4), 0);
	sim->servers[0].error_percent = sim->servers[4].error_percent = 0;
}

/* The old no would be taken for the answer to what sets the key now. */
TEST(a_node_that_has_not_answered_a_renewal_yet_is_not_asked)
{
	struct sim_lock *lock;

	scene(5);
	lock = scene_lock(alice);
	scene_taken(3, 4, 620);
	alice->to_us[3] = 600 * MS; /* More than the node timeout. */
	scene_holding(lock);
	sim_run(400 * MS);
	alice->to_us[3] = 250 * MS; /* Less. */
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	alice->to_us[3] = 100 * MS;
	sim_run(150 * MS);
	ck_assert(alice->nodes[3].suspect);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_run(60 * MS); /* It is trusted again: it has answered the acquire. */
	ck_assert(!alice->nodes[3].suspect);
	ck_assert_uint_eq(lock->core->attempt->claims[3].unanswered, 1);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_keys_of(lock), 5);
}
