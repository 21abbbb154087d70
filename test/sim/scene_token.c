/* scene_token.c - a token of the caller's own: a lease changes hands, and old commands of the same
 * token must not hit a new lease. */
#include "scene.h"

/* ---- Another process goes on with a lease, or ends it ---------------------------------------- */

/* Alice holds a lease under a token that Bob knows. She leaves it, or her process stands still. */
static void alice_leaves_it_to_bob(bool stands_still)
{
	struct sim_lock *lock = alice_holds(5, scene_ours);

	sim_run(1 * S);
	if (stands_still) {
		sim_client_pause(alice);
		sim->loose = true;
		return;
	}
	lock->rules.let_go = true;
	ck_assert_int_eq(rlk_lock_leave(lock->core), 0);
	sim_judge(alice);
	ck_assert(!sim_held(lock));
	ck_assert_int_eq(rlk_lock_leave(lock->core), REDLOCK_EEXPIRED);
}

TEST(another_process_goes_on_with_a_lease)
{
	struct sim_lock *lock;
	unsigned stands_still;

	for (stands_still = 0; stands_still < 2; stands_still++) {
		alice_leaves_it_to_bob(stands_still);
		lock = scene_ours(bob);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_until_us(lock), sim_client_now(bob) - 2 * MS + VALID_US);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	}
}

TEST(another_process_gives_a_lease_back)
{
	alice_leaves_it_to_bob(true);
	ck_assert_int_eq(sim_released(scene_lock_token(bob, "theirs", 10000)), REDLOCK_ELOST);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	ck_assert_int_eq(sim_released(scene_ours(bob)), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
}

/* Alice's process runs again when her lease has ended by her clock, and Bob's has not. */
TEST(the_end_of_a_lease_deletes_nothing_that_another_process_goes_on_with)
{
	struct sim_lock *lock;

	alice_leaves_it_to_bob(true);
	lock = scene_ours(bob);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_run(VALID_US - 500 * MS);
	sim_client_resume(alice);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	ck_assert(sim_held(lock));
}

/* Bob asks for Alice's lease, and gives up before the nodes have said whether it is his. */
TEST(giving_up_while_going_on_with_a_lease_deletes_nothing)
{
	enum { CANCEL, FREE, CLOSE, WAYS } way;
	struct sim_lock *lock;

	for (way = CANCEL; way < WAYS; way++) {
		alice_leaves_it_to_bob(true);
		lock = scene_ours(bob);
		ck_assert_int_eq(sim_extend(lock), 0);
		sim_run(500);
		if (way == CANCEL) {
			ck_assert_int_eq(sim_cancel(lock), 0);
		} else if (way == FREE) {
			sim_lock_free(lock);
		} else {
			sim_client_close(bob);
		}
		ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	}
}

TEST(going_on_with_a_lease_that_is_not_there_creates_and_deletes_nothing)
{
	struct sim_lock *lock;
	unsigned keys;

	scene(3);
	lock = scene_ours(alice);
	for (keys = 0; keys < 2; keys++) {
		sim_plant(0, JOB, "ours", keys * 10000);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
		ck_assert_uint_eq(scene_keys_after(5 * MS), keys);
		ck_assert(!sim_held(lock));
	}
	scene_holding(lock);
}

/* The time that the answers took was not taken off, and a lease that was over was handed out. */
TEST(going_on_with_a_lease_that_ends_before_the_answers_come_is_no_success)
{
	static const struct {
		uint32_t ttl_ms, max_hold_ms;
		uint64_t answer_us;
		int status;
	} rows[] = {
		{100, 0, 119 * MS, REDLOCK_EEXPIRED},
		{200, 0, 119 * MS, REDLOCK_OK}, /* Some of it is left, and no more than that. */
		{10000, 0, VALID_US - 2 * MS, REDLOCK_EEXPIRED}, /* One millisecond is left. */
		{10000, 0, 10 * S, REDLOCK_EEXPIRED},
		{10000, 50, 100 * MS, REDLOCK_EEXPIRED}, /* The longest time to hold is over. */
	};
	struct sim_lock *lock;
	unsigned i, j;

	for (i = 0; i < COUNT(rows); i++) {
		scene_new(3);
		sim->config.node_timeout_ms = 30000;
		scene_enter();
		for (j = 0; j < 3; j++) {
			sim_plant(j, JOB, "ours", 60000);
		}
		scene_slow_answers(rows[i].answer_us, 0);
		lock = sim_lock_new(alice, JOB,
				    &(struct rlk_lock_config){.ttl_ms = rows[i].ttl_ms,
							      .max_hold_ms = rows[i].max_hold_ms,
							      .token = "ours",
							      .token_len = 4});
		ck_assert_int_eq(sim_extended(lock), rows[i].status);
		ck_assert_int_eq(sim_held(lock), rows[i].status == REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(1 * MS), 3); /* Another process may hold it. */
		ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	}
}

/* ---- Releases that are owed ------------------------------------------------------------------ */

/* Alice's attempt is lost; her SET and RELEASE to node 0 are stray, so that the release is owed
 * there for longer. */
static void owe_at_node_0(struct sim_lock *lock)
{
	sim->stray_percent = 0;
	scene_taken(1, 3, 500);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(1500);
	sim_break(alice, 0);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
	ck_assert_uint_eq(scene_keys_after(600 * MS), 0);
	ck_assert_int_eq(alice->nodes[0].state, RLK_UP);
	ck_assert_uint_eq(alice->nodes[0].debt_count, 1);
}

/* Nor for several resources, of which this is one. */
TEST(a_node_is_not_asked_while_it_owes_a_release_of_the_same_token)
{
	const char *const both[] = {JOB, "jobs:43"};
	struct sim_lock *lock;
	unsigned several;

	for (several = 0; several < 2; several++) {
		scene(3);
		lock = scene_ours(alice);
		owe_at_node_0(lock);
		if (several) {
			lock = sim_lock_new_all(alice, both, 2, &lock->core->config);
		}
		scene_holding(lock);
		ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_GRANTED), 2);
		ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_ERROR), 1);
		ck_assert_uint_eq(scene_keys_after(3 * S), 2);
	}
}

TEST(nor_is_it_asked_to_renew_or_repair_what_that_release_would_delete)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_ours(alice);
	owe_at_node_0(lock);
	scene_holding(lock);
	sim_stop(2, SIM_KEEPS_ALL, false);
	sim_run(100 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	sim_run(5 * S); /* Whatever is released meanwhile: the judge counts the keys. */
}

TEST(nor_does_it_vote_for_a_lease_that_is_gone_on_with)
{
	struct sim_lock *lock;

	scene(3);
	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 230 * MS;
	lock = scene_ours(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(500);
	scene_break(0, 3);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	scene_until(scene_keys() > 0); /* The SETs of the dead connections arrive. */
	ck_assert_int_ne(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * S), 0);
}

TEST(a_release_that_is_executed_late_does_not_hit_the_next_lease)
{
	struct sim_lock *lock = alice_holds(3, scene_ours);

	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 3 * S;
	scene_let_go(lock);
	sim_run(500); /* The release is on its way, and will be for 3 s. */
	scene_break(0, 3);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_keys_after(1 * S), 0); /* Released again, on new connections. */
	sim_acquired(lock, 0);
	sim_run(5 * S); /* If it was won, the judge counts the keys. */
	ck_assert_int_eq(sim_acquired(lock, 20000), REDLOCK_OK);
}

/* The release arrives at the last moment that the manual allows, long before max-ttl is over. */
TEST(a_reused_token_tolerates_a_release_that_is_one_ttl_late)
{
	struct sim_lock *lock = alice_holds(3, scene_ours);
	uint64_t closed_us = sim->now_us;

	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 10 * S;
	scene_let_go(lock);
	scene_break(0, 3);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_ENOQUORUM);
	scene_waiting(lock);
	sim_run(closed_us + 10 * S - 1 - sim->now_us);
	ck_assert_uint_eq(sim_conns_releasing("ours", 4), 7);
	ck_assert_uint_lt(scene_until_had_us(lock), 2 * S);
}

/* Alice owes node 0 a release, and holds the lock again on the others. */
static struct sim_lock *reuse_without_node_0(void)
{
	struct sim_lock *lock;

	scene_new(3);
	sim_sync_writes(0);
	scene_enter();
	lock = scene_holding(scene_ours(alice));
	scene_stop(0, 1, SIM_KEEPS_ALL);
	sim_run(10 * MS);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	return scene_holding(lock);
}

TEST(a_pending_release_does_not_follow_its_address_to_a_server_of_the_next_lease)
{
	reuse_without_node_0();
	alice->leads_to[0] = 1;
	alice->leads_to[1] = 0;
	sim_break(alice, 1);
	sim_run(2 * S);
	ck_assert_int_eq(alice->nodes[0].state, RLK_UP);
	ck_assert_ptr_nonnull(sim_key(1, JOB));
}

TEST(a_pending_release_of_a_reused_token_outlasts_a_durable_restart)
{
	reuse_without_node_0();
	sim_start(0);
	sim_run(2 * S);
	ck_assert_ptr_null(sim_key(0, JOB));
}

TEST(a_server_that_a_release_may_still_reach_has_no_vote_under_another_address)
{
	struct sim_lock *lock = alice_holds(3, scene_ours);

	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 5 * S;
	scene_let_go(lock);
	sim_break(alice, 0);
	sim_run(1 * S);
	alice->leads_to[0] = 1;
	alice->leads_to[1] = 0;
	scene_break(0, 2);
	scene_stop(1, 2, SIM_KEEPS_ALL);
	sim_run(1 * S);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
}

TEST(a_node_that_keeps_losing_releases_does_not_keep_another_one_from_voting)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.max_ttl_ms = 10000;
	scene_enter();
	lock = scene_holding(scene_ours(alice));
	sim_run(10 * MS);
	scene_let_go(lock);
	sim_break(alice, 1);
	scene_restart(0, 1, SIM_FORGETS_ALL);
	for (unsigned i = 0; i < 15; i++) {
		sim_run(1 * S);
		scene_until(alice->nodes[1].in_flight > 0);
		sim_break(alice, 1);
	}
	scene_holding(lock);
}

/* ---- Commands that wait for the first connection --------------------------------------------- */

/* A client whose connection to node 2 takes its time. */
static struct sim_client *late_at_node_2(uint64_t cut_us)
{
	struct sim_client *client = scene_client();

	sim_cut(client, 2, cut_us);
	sim_run(10 * MS);
	return client;
}

TEST(what_has_not_left_when_a_lease_under_an_own_token_ends_never_does)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.node_timeout_ms = sim->config.connect_timeout_ms = 30000;
	alice = late_at_node_2(15 * S);
	lock = scene_holding(scene_ours(alice));
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	sim_run(10 * S);
	ck_assert_int_eq((int)alice->nodes[2].state, RLK_UP);
	ck_assert_uint_eq(sim->servers[2].asked[RLK_OP_ACQUIRE], 0);
}

/* By freeing the lock; and by a release, when the first connection has been waited for for too
 * long. */
TEST(a_lease_that_is_gone_on_with_is_released_where_its_renewal_has_not_left)
{
	struct sim_lock *lock;
	unsigned released;

	for (released = 0; released < 2; released++) {
		scene_new(3);
		sim->config.node_timeout_ms = released ? 500 : 5000;
		sim->config.connect_timeout_ms = 5000;
		scene_enter();
		scene_holding(scene_ours(alice));
		sim_run(10 * MS);
		sim_client_pause(alice);
		sim->loose = true;
		bob = late_at_node_2(released ? 2 * S : 1 * S);
		if (released) {
			scene_holding(scene_other(bob));
			sim_run(400 * MS);
		}
		lock = scene_ours(bob);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		if (released) {
			sim_run(200 * MS); /* The other lock's request is given up. */
			ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		}
		sim_lock_free(lock);
		ck_assert_uint_eq(scene_keys_after(4 * S), 0);
		ck_assert_int_eq((int)bob->nodes[2].state, RLK_UP);
	}
}

/* The second round cannot ask node 0, which has yet to answer the release of the first. */
TEST(a_split_vote_under_an_own_token_is_no_outage)
{
	scene(3);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	scene_taken(1, 2, 1000);
	sim_run(10 * MS);
	ck_assert_int_eq(sim_acquired(scene_ours(alice), 0), REDLOCK_EHELD);
}

/* The node lengthens the revived key inside its guard, which is no vote and so binds nobody. */
TEST(a_failed_adoption_of_a_key_from_old_data_does_not_end_the_next_lease)
{
	struct sim_lock *old = alice_holds(1, scene_ours), *next;

	sim_save(0);
	ck_assert_int_eq(sim_released(old), REDLOCK_OK);
	next = scene_holding(scene_lock(bob));
	scene_restart(0, 1, SIM_FORGETS_SOME);
	ck_assert_int_eq(sim_extended(old), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(sim_extended(old), REDLOCK_ENOQUORUM); /* Nor does a second try. */
	scene_restart(0, 1, SIM_FORGETS_ALL);
	ck_assert_int_eq(sim_extended(next), REDLOCK_OK);
}

/* The answer arrives after the guard. By then the node has restarted again, and votes for Bob. */
TEST(a_young_node_does_not_vote_for_an_adoption_by_answering_late)
{
	struct sim_lock *old, *next;

	scene_new(1);
	sim->config.max_ttl_ms = 10000;
	sim->config.node_timeout_ms = 5000;
	scene_enter();
	old = scene_holding(scene_ours(alice));
	sim_save(0);
	ck_assert_int_eq(sim_released(old), REDLOCK_OK);
	next = scene_holding(scene_lock(bob));
	scene_restart(0, 1, SIM_FORGETS_SOME);
	sim_run(9 * S);
	scene_slow_answers(2 * S, 0);
	ck_assert_int_eq(sim_extend(old), 0);
	sim_run(10 * MS);
	sim_stop(0, SIM_FORGETS_ALL, true);
	sim_start(0);
	sim_silence(alice, 0, SIM_TO_SERVER, 3 * S); /* Else her connection would be reset. */
	sim_break(bob, 0);
	sim_run(200 * MS);
	ck_assert_int_eq(sim_extended(next), REDLOCK_OK);
	ck_assert_int_eq(sim_heard(old, RLK_EXTENDED), REDLOCK_ENOQUORUM);
	ck_assert(sim_held(next));
}

/* Alice leaves and adopts her lease before she has been notified of the acquire. */
TEST(an_adoption_needs_no_minimum_validity)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_ours(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	scene_until(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_ACQUIRED], 0);
	ck_assert_int_eq(sim_leave(lock), 0);
	ck_assert_int_eq(sim_extend(lock), 0);
	sim_client_pause(alice);
	sim_run(9 * S);
	sim_client_resume(alice);
	ck_assert_int_eq(sim_heard(lock, RLK_EXTENDED), REDLOCK_OK);
}
