/* scene_handoff.c - a lease passes from one lock of a client to the next one. */
#include "core/keys/token_ttl.h"
#include "scene.h"

/* Alice's locks: the one that holds, and the one that waits behind it. */
static struct sim_lock *first, *second;

static void hold_and_wait(struct sim_lock *holder, struct sim_lock *waiter)
{
	first = scene_holding(holder);
	second = scene_waiting(waiter);
}

/* Of five nodes. */
static void alice_has_two(scene_make *holder, scene_make *waiter)
{
	scene(5);
	hold_and_wait(holder(alice), waiter(alice));
}

/* ---- As it is -------------------------------------------------------------------------------- */

TEST(a_lease_is_handed_over_without_a_word_to_the_nodes)
{
	char token[RLK_TOKEN_LEN];
	uint64_t until_us;
	unsigned before;

	alice_has_two(scene_lock, scene_lock);
	before = scene_asked_anything();
	memcpy(token, first->core->attempt->token, sizeof token);
	until_us = scene_until_us(first);
	scene_let_go(first);
	ck_assert(!sim_held(first));
	ck_assert(sim_held(second));
	ck_assert_mem_eq(second->core->attempt->token, token, sizeof token);
	ck_assert_uint_eq(scene_until_us(second), until_us);
	sim_lock_free(first); /* It is told all the same. */
	sim_run(10 * MS);
	ck_assert_uint_eq(first->told[RLK_RELEASED], 1);
	ck_assert_int_eq(first->status[RLK_RELEASED], REDLOCK_OK);
	ck_assert_int_eq(second->status[RLK_ACQUIRED], REDLOCK_OK);
	ck_assert_uint_eq(scene_asked_anything(), before);
	ck_assert_int_eq(sim_released(second), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys(), 0);
}

TEST(a_token_that_the_program_has_read_is_not_handed_over)
{
	char token[RLK_TOKEN_LEN];

	alice_has_two(scene_lock, scene_lock);
	memcpy(token, first->core->attempt->token, sizeof token);
	rlk_lock_disclose_token(first->core);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 3 * MS);
	ck_assert_mem_ne(second->core->attempt->token, token, sizeof token);
}

TEST(a_handover_does_not_postpone_the_renewal)
{
	uint64_t renew_us;

	alice_has_two(scene_renewed, scene_renewed);
	renew_us = first->core->holding.renew_us;
	sim_run(90 * MS);
	scene_let_go(first);
	ck_assert(sim_held(second));
	ck_assert_uint_eq(second->core->holding.renew_us, renew_us);
}

TEST(a_callers_own_token_is_not_handed_over)
{
	alice_has_two(scene_lock, scene_ours);
	scene_let_go(first);
	ck_assert(!sim_held(second));
	ck_assert_uint_le(scene_until_had_us(second), 10 * MS);
	ck_assert_mem_eq(second->core->attempt->token, "ours", 4);
	ck_assert_uint_ge(scene_asked_in_all(RLK_OP_RELEASE), 3);
}

static struct sim_lock *lock_that_tells_its_ttl(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 9000, .ttl_in_token = true});
}

TEST(a_token_tells_the_ttl_of_its_own_lock)
{
	alice_has_two(scene_lock, lock_that_tells_its_ttl);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 10 * MS);
	ck_assert_uint_eq(rlk_token_ttl_read(second->core->attempt->token, RLK_TOKEN_LEN), 9000);
}

/* A node without scripts sets the key's end anew, and cannot look at the one that it has. */
TEST(a_short_lock_that_takes_over_a_long_lease_does_not_shorten_its_keys)
{
	unsigned i, no_scripts;

	for (no_scripts = 0; no_scripts < 2; no_scripts++) {
		scene_new(3);
		for (i = 0; i < 3; i++) {
			sim->servers[i].no_scripts = no_scripts;
		}
		scene_enter();
		hold_and_wait(scene_lock(alice), scene_lock_ttl(alice, 1000));
		scene_let_go(first);
		ck_assert_int_eq(sim_extended(second), REDLOCK_OK);
		sim_run(5 * S);
		ck_assert(sim_held(second));
		ck_assert_uint_eq(scene_keys_of(second), 3);
	}
}

/* Such a node would shorten the keys of the longer lease, as soon as the extension of the shorter
 * one arrives: it was sent on a connection that has gone since. */
TEST(a_long_lock_does_not_take_over_a_short_lease)
{
	unsigned i;

	scene_new(3);
	for (i = 0; i < 3; i++) {
		sim->servers[i].no_scripts = true;
	}
	scene_enter();
	hold_and_wait(scene_lock_ttl(alice, 5000), scene_lock(alice));
	ck_assert_int_eq(sim_extend(first), 0);
	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 1 * S;
	scene_break(0, 3);
	sim_run(300 * MS);
	scene_let_go(first);
	scene_until_had_us(second);
	ck_assert_int_eq(sim_extended(second), REDLOCK_OK);
	sim_run(8 * S);
	ck_assert(sim_held(second));
	ck_assert_uint_eq(scene_keys_of(second), 3);
}

/* ---- By a vote, since too little is left ----------------------------------------------------- */

TEST(a_lease_that_is_no_longer_whole_is_extended_before_it_changes_hands)
{
	/* The first is whole, but has less left than a win has to leave. */
	static const unsigned least_percent[] = {98, 20}, after_ms[] = {97, 200};
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene_new(5);
		sim->config.min_validity_percent = least_percent[i];
		scene_enter();
		hold_and_wait(scene_lock(alice), scene_lock(alice));
		sim_run(after_ms[i] * MS);
		scene_let_go(first);
		ck_assert(!sim_held(first) && !sim_held(second));
		ck_assert_uint_le(scene_until_had_us(second), 3 * MS);
		ck_assert(scene_is_full(second));
		ck_assert_uint_eq(scene_asked_in_all(RLK_OP_RELEASE), 0);
	}
}

/* Executed in time, and heard of when the lease is over; or its client stands still, and it is
 * chance whether the timers or the answers come first when it goes on. */
TEST(a_lease_that_ended_on_the_way_to_the_second_is_not_taken)
{
	unsigned i;

	for (i = 0; i <= 20; i++) {
		scene_new(3);
		sim->config.node_timeout_ms = 5000;
		scene_enter();
		alice->dice = dice_for(i, 0);
		hold_and_wait(scene_lock_ttl(alice, 1000), scene_lock_ttl(alice, 1000));
		sim_run(900 * MS);
		scene_slow_answers(i == 0 ? 200 * MS : 1 * MS, 0);
		scene_let_go(first);
		sim_run(500);
		if (i > 0) {
			sim_client_pause(alice);
		}
		sim_run(205 * MS);
		sim_client_resume(alice);
		scene_slow_answers(1 * MS, 0);
		ck_assert(!sim_held(second));
		ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_OK);
		ck_assert_uint_gt(second->core->attempts, 1);
	}
}

/* The nodes are well, and too far away for so short a time. */
TEST(a_lease_that_ends_while_it_is_handed_over_is_no_outage)
{
	alice_has_two(scene_lock, scene_lock);
	scene_slow_answers(5 * MS, 0);
	sim_run(scene_until_us(first) - sim_client_now(alice) - 3 * MS);
	second->core->acquiring.deadline_us = sim_client_now(alice); /* The last moment. */
	scene_let_go(first);
	ck_assert_int_eq(second->core->state, RLK_ACQUIRING);
	sim_run(20 * MS);
	ck_assert(sim_held(second));
	ck_assert_uint_eq(second->core->attempts, 2);
}

/* Node 0 forgets unnoticed, and is given the key again by the holder. Inside its guard that is no
 * vote for the holder, and none for the lock that the lease is handed to. */
TEST(a_node_in_its_guard_does_not_vote_for_the_second)
{
	scene_guarded(3);
	sim_stop(0, SIM_FORGETS_ALL, false);
	sim_run(5 * MS);
	hold_and_wait(scene_lock(alice), scene_lock(alice));
	sim_start(0);
	sim_run(200 * MS);
	ck_assert_int_eq(sim_extended(first), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 3);
	sim_run(6 * S); /* So little is left that the second has to ask. */
	sim_pause(1);
	scene_let_go(first);
	sim_run(10 * MS);
	ck_assert_int_eq(second->core->votes[0].vote, REDLOCK_VOTE_WITHHELD);
	ck_assert_int_eq(second->core->votes[2].vote, REDLOCK_VOTE_GRANTED);
	ck_assert(!sim_held(second));
	sim_resume(1);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_OK);
}

/* ---- With a fencing token -------------------------------------------------------------------- */

TEST(the_second_gets_a_fencing_token_of_its_own_in_one_round_trip)
{
	uint64_t fence;

	alice_has_two(scene_fenced, scene_fenced);
	fence = sim_fence(first);
	scene_let_go(first);
	ck_assert(!sim_held(second));
	ck_assert_uint_le(scene_until_had_us(second), 3 * MS);
	ck_assert_uint_gt(sim_fence(second), fence);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_ADVANCE), 5);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_RELEASE), 0);
	ck_assert_uint_eq(sim_key(0, JOB)->fence, sim_fence(second));
}

TEST(an_unfenced_lease_becomes_a_fenced_one_by_the_same_rules_as_a_new_one)
{
	struct sim_lock *before;
	uint64_t fence;

	scene(5);
	bob->wall.base_us += 30 * S; /* Its tokens are far ahead. */
	before = scene_holding(scene_fenced(bob));
	fence = sim_fence(before);
	ck_assert_int_eq(sim_released(before), REDLOCK_OK);
	hold_and_wait(scene_lock(alice), scene_fenced(alice));
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 20 * MS);
	ck_assert_uint_gt(sim_fence(second), fence);
	first = scene_waiting(scene_lock(alice));
	scene_let_go(second); /* And a fenced one becomes an unfenced one. */
	ck_assert(sim_held(first));
	ck_assert_uint_eq(sim_fence(first), 0);
}

TEST(a_release_that_hands_over_still_reports_that_the_keys_were_deleted)
{
	for (unsigned deleted = 1; deleted <= 3; deleted++) {
		first = alice_holds(3, scene_lock);
		second = scene_waiting(scene_lock(alice));
		sim_run(500 * MS);
		sim->forgot = sim->loose = true;
		scene_taken(0, deleted, 0);
		ck_assert_int_eq(sim_released(first), deleted == 1 ? 0 : REDLOCK_ELOST);
		scene_until(sim_held(second));
	}
}
