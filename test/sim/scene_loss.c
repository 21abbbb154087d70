/* scene_loss.c - the keys of a held lock are deleted, and another client may have it meanwhile. */
#include "scene.h"

#define ALL_OF_5 31U

static unsigned size_of(unsigned set)
{
	return (unsigned)__builtin_popcount(set);
}

/* As DEL does, on each node of a set. */
static void delete_at(unsigned set)
{
	unsigned i;

	sim->forgot = true;
	for (i = 0; i < sim->node_count; i++) {
		scene_taken(i, i + (set >> i & 1), 0);
	}
}

static void bob_holds_and_releases(void)
{
	sim->loose = true; /* Two holders: no client can prevent that. */
	ck_assert_int_eq(sim_released(scene_holding(scene_lock(bob))), REDLOCK_OK);
	sim_run(10 * MS);
}

/* ---- Renewals -------------------------------------------------------------------------------- */

TEST(a_deleted_lock_that_another_had_does_not_come_back)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);
	uint64_t until_us = scene_until_us(lock);

	delete_at(7);
	bob_holds_and_releases();
	/* Warned at the next renewal, not when little is left. */
	ck_assert_int_eq(sim_heard(lock, RLK_AT_RISK), 0);
	ck_assert_uint_lt(lock->told_us[RLK_AT_RISK], until_us - 6 * S);
	ck_assert_int_eq(lock->core->reason, REDLOCK_ELOST);
	ck_assert(!sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_LOST], 1);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_ELOST);
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 1);
	ck_assert_uint_eq(scene_keys_after(until_us - sim_client_now(alice) + 5 * MS), 0);
}

/* With node 2 down, the one key that is left keeps Bob out while Alice stops her work. */
TEST(the_remaining_keys_of_a_lost_lease_stay_until_its_holder_lets_go)
{
	struct sim_lock *lock, *of_bob;

	scene(3);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	lock = scene_holding(scene_lock(alice));
	of_bob = scene_waiting(scene_lock(bob));
	sim->loose = true;
	delete_at(1);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
	sim_run(3 * S);
	ck_assert(!sim_held(of_bob));
	sim_lock_free(lock);
	ck_assert_uint_lt(scene_until_had_us(of_bob), 1 * S);
}

/* Whichever nodes it was, and whichever answers last; under a token of the caller's own, too. */
TEST(a_lease_is_lost_where_a_quorum_has_lost_it_and_a_release_says_so)
{
	scene_make *const makes[] = {scene_lock, scene_ours};
	struct sim_lock *lock;
	unsigned set, slow, i, own;

	for (i = 0; i < 2 * 32 * 5; i++) {
		own = i % 2, set = i / 2 % 32, slow = i / 64;
		lock = alice_holds(5, makes[own]);
		delete_at(set);
		alice->from_us[slow] = 20 * MS;
		ck_assert_int_eq(sim_released(lock), size_of(set) < 3 ? REDLOCK_OK : REDLOCK_ELOST);
		if (size_of(set) >= 3) {
			lock = alice_holds(5, makes[own]);
			delete_at(set);
			bob_holds_and_releases();
			alice->from_us[slow] = 20 * MS;
			ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
			ck_assert(!sim_held(lock));
		}
	}
}

TEST(fewer_deleted_keys_end_nothing_and_are_set_again)
{
	static const unsigned nodes[] = {5, 4, 2};
	struct sim_lock *lock;
	unsigned set, i, j;

	for (i = 0; i < 3; i++) {
		for (set = 0; set < 1U << nodes[i]; set++) {
			if (size_of(set) > nodes[i] / 2) {
				continue;
			}
			lock = alice_holds(nodes[i], scene_lock);
			delete_at(set);
			for (j = 0; j < 3; j++) {
				ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
				ck_assert_uint_eq(scene_keys_after(10 * MS), nodes[i]);
			}
		}
	}
}

/* Each time they have been there again at a renewal. */
TEST(nor_do_many_of_them_one_after_the_other)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);
	unsigned i;

	for (i = 0; i < 20; i++) {
		delete_at(i % 2 == 0 ? 3U << i / 2 % 4 : 0);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(10 * MS), 5);
	}
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
}

/* Node 0 is given the key again, and would make a quorum with nodes 3 and 4; but Bob had 0, 1 and
 * 2, as these would say. */
TEST(a_lost_key_that_is_set_again_is_no_vote_while_others_are_silent)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);
	uint64_t until_us = scene_until_us(lock);

	delete_at(7);
	bob_holds_and_releases();
	sim_cut(alice, 1, 700 * MS);
	sim_cut(alice, 2, 700 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_until_us(lock), until_us);
	/* The late answers settle it, without another renewal. */
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_ELOST);
	ck_assert_uint_lt(lock->told_us[RLK_LOST], until_us - 8 * S);
}

/* Node 1 answers the renewal before its key is deleted, and node 0 is given the key again only
 * after Bob has had both. So that renewal does not clear node 0 of suspicion. */
TEST(a_node_is_not_trusted_by_the_renewal_that_set_its_key_again)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	sim_cut(alice, 0, 100 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	delete_at(3);
	bob_holds_and_releases();
	ck_assert_uint_eq(scene_keys_after(200 * MS), 2);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
}

TEST(nothing_is_set_again_for_a_lost_lease)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);
	unsigned asked;

	delete_at(ALL_OF_5);
	bob_holds_and_releases();
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_keys(), 2); /* The third to say so has settled that it is lost. */
	asked = scene_asked_anything();
	ck_assert_int_eq(sim_extended(lock), REDLOCK_EEXPIRED);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_asked_anything(), asked);
	ck_assert_int_eq(sim_released(lock), REDLOCK_EEXPIRED);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	scene_holding(lock);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

TEST(a_lost_lease_is_not_handed_over)
{
	struct sim_lock *lock = alice_holds(3, scene_lock), *next, *of_bob;

	next = scene_waiting(scene_lock(alice));
	delete_at(7);
	sim->loose = true;
	of_bob = scene_holding(scene_lock(bob));
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
	sim_run(1 * S);
	ck_assert(!sim_held(next));
	ck_assert_int_eq(sim_released(of_bob), REDLOCK_OK);
	ck_assert_int_eq(sim_heard(next, RLK_ACQUIRED), REDLOCK_OK);
}

TEST(a_release_waits_for_a_silent_node_no_longer_than_the_node_timeout)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);

	delete_at(3);
	sim_pause(2);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert_uint_le(scene_took_us(lock, RLK_RELEASED), 502 * MS);
}

/* Their restart guards keep all other clients out. */
TEST(three_of_five_nodes_that_restart_empty_end_nothing)
{
	struct sim_lock *lock;
	unsigned i, first;

	for (first = 0; first < 5; first++) {
		lock = alice_holds(5, scene_renewed);
		for (i = first; i < first + 3; i++) {
			sim_stop(i % 5, SIM_FORGETS_ALL, false);
			sim_start(i % 5);
		}
		sim_run(first % 2 == 0 ? 40 * S : 300 * MS);
		ck_assert(sim_held(lock));
		ck_assert_uint_eq(lock->told[RLK_AT_RISK] + lock->told[RLK_LOST], 0);
		ck_assert_uint_eq(scene_keys(), first % 2 == 0 ? 5 : 2);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	}
}
