/* scene_fence.c - fencing tokens: each lease's is above those of all leases before it, whatever the
 * clocks. The judge compares them; here it is also seen that one is to be had at all. */
#include "scene.h"

/* Hold the lock for a moment. Returns the token. */
static uint64_t hold_once(struct sim_lock *lock)
{
	uint64_t fence;

	ck_assert_int_eq(sim_acquired(lock, 10000), REDLOCK_OK);
	fence = sim_fence(lock);
	ck_assert_uint_ne(fence, 0);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(5 * MS);
	return fence;
}

static uint64_t stored_fence(unsigned node)
{
	return sim_key_find_or_make(&sim->servers[node], JOB, strlen(JOB))->fence;
}

static struct sim_lock *fenced_ours(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000,
						      .at_risk_ms = 3333,
						      .fence = true,
						      .token_len = 4,
						      .token = "ours"});
}

/* ---- Clocks ---------------------------------------------------------------------------------- */

TEST(tokens_grow_though_clocks_are_wrong_by_minutes)
{
	static const uint64_t wrong_us[] = {20 * S, 600 * S};
	struct sim_lock *locks[2];
	unsigned i, nodes;

	for (nodes = 2; nodes < 12; nodes++) { /* 1 to 5, twice. */
		scene(nodes / 2);
		alice->wall.base_us += wrong_us[nodes % 2];
		bob->wall.base_us -= wrong_us[nodes % 2];
		locks[0] = scene_fenced(alice);
		locks[1] = scene_fenced(bob);
		for (i = 0; i < 20; i++) {
			hold_once(locks[i % 2]);
		}
		/* They keep no client from one. */
		scene_stop(0, (nodes / 2 - 1) / 2, SIM_KEEPS_ALL);
		sim_run(5 * MS);
		hold_once(locks[0]);
		hold_once(locks[1]);
	}
}

TEST(a_token_that_was_granted_is_not_granted_again)
{
	uint64_t fence, asked_us;

	scene(1);
	asked_us = sim->now_us;
	fence = hold_once(scene_fenced(alice));
	sim_run(50 * MS);
	bob->wall.base_us -= sim->now_us - asked_us; /* The same time for the second time. */
	ck_assert_uint_eq(sim_clock_read(&bob->wall), fence);
	hold_once(scene_fenced(bob));
}

/* The floor of nodes that remember no token moves on with their clocks: a proposal just above what
 * they answered was below it when it arrived, each time. */
TEST(a_client_whose_clock_is_days_behind_is_not_kept_out_by_old_nodes)
{
	struct sim_lock *lock;
	unsigned i;

	scene(3);
	alice->wall.base_us = S; /* 1970: no battery, and no network time yet. */
	lock = scene_fenced(alice);
	for (i = 0; i < 3; i++) {
		ck_assert_int_eq(sim_released(scene_holding(lock)), REDLOCK_OK);
	}
	/* It has learnt by how much, and what it proposes is granted at once. */
	scene_holding(sim_lock_new(alice, "jobs:43", &lock->core->config));
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_ACQUIRE], 3 + 2 + 1);
}

/* The lease is so short that it is over before the node counts as silent. */
TEST(a_node_that_hangs_does_not_keep_a_client_from_learning_the_time)
{
	struct sim_lock *lock;

	scene(3);
	alice->wall.base_us = S;
	lock = sim_lock_new(alice, JOB, &(struct rlk_lock_config){.ttl_ms = 200, .fence = true});
	scene_pause(0, 1);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_OK);
}

/* A client that waits asks in each pause how long the other lease lasts. There is none. */
TEST(a_client_that_waits_is_told_that_its_token_was_refused)
{
	struct sim_lock *lock;
	unsigned i, refused = 0;

	scene(3);
	for (i = 0; i < 3; i++) { /* Granted when the clocks were days ahead, each by its own. */
		sim_key_find_or_make(&sim->servers[i], JOB, strlen(JOB))->fence =
			SIM_WALL_US + (48 + i) * 3600 * S;
	}
	lock = scene_waiting(scene_fenced(alice));
	for (i = 0; i < 1000; i++) {
		sim_run(MS);
		if (lock->core->state == RLK_PAUSING) {
			ck_assert_int_ne(lock->core->votes[0].fence, RLK_FENCE_FINE);
			refused++;
		}
	}
	ck_assert_uint_gt(refused, 500);
}

/* Node 2 is busy when Alice wins, and later grants Bob a greater token. Then node 0 stops. */
TEST(a_fenced_lease_is_renewed_whenever_a_plain_one_is)
{
	struct sim_lock *lock;
	unsigned fenced;

	for (fenced = 0; fenced < 2; fenced++) {
		scene(3);
		scene_taken(2, 3, 60000);
		lock = scene_holding((fenced ? scene_fenced : scene_lock)(alice));
		sim_run(3 * S);
		scene_taken(2, 3, 0);
		ck_assert_int_eq(sim_acquired(scene_fenced(bob), 0), REDLOCK_EHELD);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 2);
		ck_assert_uint_gt(stored_fence(2), sim_fence(lock));
		scene_stop(0, 1, SIM_KEEPS_ALL);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	}
}

/* ---- One node is down, and the clock of another is ahead ------------------------------------- */

static void scene_fast_node(uint64_t ahead_us)
{
	scene_new(3);
	sim->servers[1].clock.base_us += ahead_us;
	scene_enter();
	scene_stop(2, 3, SIM_KEEPS_ALL);
	sim_run(5 * MS);
}

/* With one try each, also when the first tokens have fallen out of the fast node's window. */
TEST(a_token_is_found_in_the_window_that_a_quorum_shares)
{
	static const uint64_t ahead_us[] = {50 * S, 61 * S, 70 * S, 118 * S};
	struct sim_lock *locks[2];
	unsigned i, turn;

	for (i = 0; i < COUNT(ahead_us); i++) {
		scene_fast_node(ahead_us[i]);
		bob->wall.base_us += 30 * S;
		locks[0] = scene_fenced(alice);
		locks[1] = scene_fenced(bob);
		for (turn = 0; turn < 12; turn++) {
			ck_assert_int_eq(sim_released(scene_holding(locks[turn % 2])), REDLOCK_OK);
			sim_run(turn % 3 == 2 ? 70 * S : 5 * MS);
		}
	}
}

/* The attempts of a rival leave their tokens on node 1, and no keys. Its clock is a second ahead of
 * Alice's, and it also skips ahead @leaps times, each time just after it has refused her. */
static int try_beside_rival(unsigned leaps)
{
	struct sim_lock *lock;

	scene_fast_node(0);
	lock = scene_fenced(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	while (lock->pending[RLK_ACQUIRED] > 0) {
		unsigned asked = sim->servers[1].asked[RLK_OP_ACQUIRE];

		sim_key_find_or_make(&sim->servers[1], JOB, strlen(JOB))->fence =
			sim_clock_read(&alice->wall) + S + (asked < leaps ? asked : leaps) * S;
		ck_assert(sim_step());
	}
	return lock->status[RLK_ACQUIRED];
}

TEST(a_token_catches_up_with_a_rival_whose_clock_is_ahead)
{
	ck_assert_int_eq(try_beside_rival(0), REDLOCK_OK);
}

TEST(tokens_that_a_rival_keeps_outbidding_are_no_outage)
{
	ck_assert_int_eq(try_beside_rival(10), REDLOCK_OK);
}

TEST(the_clock_of_a_node_that_refuses_every_token_does_not_widen_the_window)
{
	scene_new(3);
	sim->servers[1].clock.base_us += 70 * S;
	sim_key_find_or_make(&sim->servers[2], JOB, strlen(JOB))->fence =
		SIM_WALL_US + 48 * 3600 * S;
	scene_enter();
	scene_slow_answers(3 * MS, 0);
	alice->from_us[2] = 1 * MS;
	ck_assert_int_eq(sim_released(scene_holding(scene_fenced(alice))), REDLOCK_OK);
	bob->wall.base_us += 70 * S; /* His first token suits the fast node alone. */
	ck_assert_uint_le(scene_until_had_us(scene_waiting(scene_fenced(bob))), 12 * S);
}

/* The fast node names its clock in a round that is lost to another owner. */
TEST(a_floor_is_not_followed_beyond_the_window_of_any_node)
{
	struct sim_lock *lock;

	scene_fast_node(70 * S);
	alice->wall.base_us += 30 * S;
	sim_key_find_or_make(&sim->servers[1], JOB, strlen(JOB))->fence = SIM_WALL_US + 40 * S;
	scene_taken(0, 1, 100);
	lock = scene_fenced(alice);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
	sim_run(200 * MS);
	scene_holding(lock);
}

/* Her first token is granted by the fast node alone, and the other one has to catch up with it. */
TEST(a_client_with_the_same_fast_clock_waits_once_for_the_excess)
{
	struct sim_lock *lock;

	scene_fast_node(70 * S);
	alice->wall.base_us += 70 * S;
	lock = scene_waiting(scene_fenced(alice));
	ck_assert_uint_le(scene_until_had_us(lock), 12 * S);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(70 * S);
	scene_holding(lock);
}

/* The fast node's clock is just above the other's ceiling. Alice's clock runs faster than both, so
 * that soon after each reading she takes the ceiling for higher than it is. Each token that
 * overshoots is granted by the fast node, and keeps her out for another second. */
TEST(a_reading_that_drifts_does_not_overshoot_the_window_again_and_again)
{
	static const uint64_t excess_us[] = {1 * MS, 3 * MS, 6 * MS, 50 * MS, 900 * MS};
	unsigned i;

	for (i = 0; i < COUNT(excess_us); i++) {
		scene_new(2);
		sim->servers[0].clock.ppm = sim->servers[1].clock.ppm = -9000;
		sim->servers[1].clock.base_us += 60 * S + excess_us[i];
		scene_enter();
		alice->wall.base_us += 60 * S + excess_us[i];
		ck_assert_uint_le(scene_until_had_us(scene_waiting(scene_fenced(alice))), 3 * S);
	}
}

TEST(the_window_follows_a_clock_that_was_set_back_after_the_log_in)
{
	scene_fast_node(70 * S);
	sim_set_clock(0, -(int64_t)(5 * S));
	ck_assert_uint_le(scene_until_had_us(scene_waiting(scene_fenced(alice))), 7 * S);
}

/* The readings of the log-in are an hour behind, and one node has a floor of its own. */
TEST(clocks_that_were_set_forward_after_the_log_in_delay_no_token)
{
	unsigned i;

	scene_fast_node(0);
	for (i = 0; i < 2; i++) {
		sim_set_clock(i, (int64_t)(3600 * S));
	}
	sim_key_find_or_make(&sim->servers[1], JOB, strlen(JOB))->fence =
		sim_clock_read(&sim->servers[1].clock) + 59 * S;
	scene_holding(scene_fenced(alice));
}

/* ---- Nodes that forget ----------------------------------------------------------------------- */

/* No token is granted that a node could not bound once it has forgotten it. */
TEST(nodes_that_forgot_their_tokens_grant_higher_ones)
{
	static const uint64_t ahead_us[] = {20 * S, 90 * S};
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene_guarded(3);
		alice->wall.base_us += ahead_us[i];
		hold_once(scene_fenced(alice));
		scene_restart(0, 3, SIM_FORGETS_ALL);
		sim_run(11 * S);
		hold_once(scene_fenced(bob));
	}
}

/* Alice's token is above the ceiling of node 0. If her repair stored it there, the node would grant
 * the next token to Bob at once, and grant it again after a restart. */
TEST(a_repair_does_not_lift_the_ceiling_of_a_slow_node)
{
	struct sim_lock *lock;
	uint64_t fence;

	scene_new(3);
	sim->config.max_ttl_ms = 10000;
	sim->servers[1].clock.base_us += 5 * S;
	sim->servers[2].clock.base_us += 5 * S;
	scene_enter();
	alice->wall.base_us += 64 * S;
	lock = scene_holding(scene_fenced(alice));
	ck_assert_uint_eq(scene_keys_after(200 * MS), 3);
	bob->core.proposed_fence = sim_fence(lock);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(5 * MS);

	scene_stop(2, 3, SIM_KEEPS_ALL);
	fence = hold_once(scene_fenced(bob));
	scene_restart(0, 1, SIM_FORGETS_ALL);
	ck_assert_uint_ge(sim->servers[0].data.born_us + RLK_FENCE_DELTA_US, fence);
}

TEST(an_old_snapshot_does_not_bring_back_old_tokens)
{
	struct sim_lock *lock;

	scene_guarded(1);
	lock = scene_fenced(alice);
	hold_once(lock);
	sim_save(0); /* Of a token, but not of the last one. */
	alice->wall.base_us += 20 * S;
	hold_once(lock);
	scene_restart(0, 1, SIM_FORGETS_SOME);
	sim_run(11 * S);
	hold_once(scene_fenced(bob));
}

/* What they may have forgotten is above her clock until a minute after they were born anew. */
TEST(nodes_that_forgot_their_tokens_get_the_key_of_a_lease_that_they_refused)
{
	struct sim_lock *lock;

	scene_guarded(5);
	lock = scene_fenced(alice);
	hold_once(lock);
	scene_restart(3, 5, SIM_FORGETS_ALL);
	sim_run(12 * S);
	scene_holding(lock);
	ck_assert_uint_eq(scene_keys_after(200 * MS), 5);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	/* And the next one is above all that they may have granted, as soon as the others grant
	 * that. */
	sim_run(20 * S);
	scene_slow_answers(1 * MS, 1 * MS);
	alice->from_us[0] = alice->from_us[1] = 20 * MS;
	scene_holding(lock);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_GRANTED), 3);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_NONE), 2);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(50 * MS);
}

static void set_fences(uint64_t fence)
{
	unsigned i;

	for (i = 0; i < 2 * SIM_KEYS_MAX; i++) {
		sim->servers[i % 2].data.keys[i / 2].fence = fence;
	}
}

/* A node cannot count above that. A client that believed it would never get a token again. */
TEST(a_fencing_token_beyond_all_counting_is_believed_of_no_node)
{
	struct sim_lock *lock;
	uint64_t fence;

	scene(3);
	lock = scene_fenced(alice);
	fence = hold_once(lock);
	set_fences(UINT64_C(1) << 60);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_ERROR), 2);
	sim_run(5 * MS);
	set_fences(fence);
	ck_assert_uint_lt(hold_once(lock), fence + 1 * S);
}

/* ---- Leases of other kinds ------------------------------------------------------------------- */

/* Bob has the owner token that Alice had before she died, and her keys are gone. That does not
 * give him her fencing token. */
TEST(a_client_that_comes_back_under_an_own_token_gets_another_fencing_token)
{
	uint64_t fence;

	scene(3);
	fence = sim_fence(scene_holding(fenced_ours(alice)));
	sim_client_kill(alice);
	sim->loose = sim->forgot = true;
	scene_taken(0, 3, 0);
	bob->wall.base_us -= 600 * S;
	bob->core.proposed_fence = fence - 1; /* So that he proposes the same. */
	ck_assert_uint_gt(sim_fence(scene_holding(fenced_ours(bob))), fence);
}

static void set_fence(unsigned node, uint64_t ahead_us)
{
	struct sim_server *server = &sim->servers[node];

	sim_key_find_or_make(server, JOB, strlen(JOB))->fence =
		sim_clock_read(&server->clock) + ahead_us;
}

/* Node 0 remembers a token of a clock that was two days ahead, and a dead client has node 1. So all
 * others are needed; but a node that has just granted a token owes the release of the same owner
 * token, and cannot be asked for the next one at once. Every fourth attempt is another one. */
TEST(an_own_token_is_not_kept_waiting_by_a_node_with_a_token_of_a_time_to_come)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 4; i++) {
		scene_in_pauses(5);
		set_fence(0, 48 * 3600 * S);
		scene_taken(0, 5, 3600000);
		lock = scene_waiting(fenced_ours(alice));
		scene_until(lock->core->attempts == 5 + i);
		sim_run(2 * MS);
		scene_taken(0, 1, 0);
		scene_taken(2, 5, 0);
		set_fence(3, 49 * S);
		set_fence(4, 49 * S);
		ck_assert_uint_le(scene_until_had_us(lock), 1 * S);
	}
}

/* ---- Bob has got nodes 3 and 4, with greater tokens than Alice's, and lost; she has the others */

static struct sim_lock *won_below_a_loser(uint64_t by_us)
{
	struct sim_lock *lock;

	scene(5);
	bob->wall.base_us += by_us;
	scene_taken(0, 3, 30);
	ck_assert_int_eq(sim_acquired(scene_fenced(bob), 0), REDLOCK_EHELD);
	ck_assert_uint_eq(scene_keys_after(40 * MS), 0);
	lock = scene_holding(scene_fenced(alice));
	ck_assert_uint_eq(scene_keys(), 3);
	return lock;
}

/* So do nodes that have forgotten their tokens, a minute ahead at first. */
TEST(a_node_that_granted_a_greater_token_to_no_client_keeps_others_out)
{
	static const uint64_t by_us[] = {10 * S, 59 * S};
	struct sim_lock *lock;
	uint64_t fence;
	unsigned i;

	for (i = 0; i < 2; i++) {
		lock = won_below_a_loser(by_us[i]);
		fence = sim_fence(lock);
		sim_run(100 * MS);
		ck_assert_uint_eq(scene_keys_of(lock), 5);
		ck_assert_uint_eq(sim_fence(lock), fence);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	}
}

TEST(a_repaired_node_votes_and_keeps_its_greater_token)
{
	static const uint64_t by_us[] = {10 * S, 59 * S};
	unsigned i;

	for (i = 0; i < COUNT(by_us); i++) {
		struct sim_lock *lock = won_below_a_loser(by_us[i]);
		uint64_t fence = sim_fence(lock), greater = stored_fence(4);

		ck_assert_uint_gt(greater, fence);
		scene_stop(0, 2, SIM_KEEPS_ALL);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_uint_eq(sim_fence(lock), fence);
		ck_assert_uint_eq(stored_fence(2), fence);
		ck_assert_uint_eq(stored_fence(4), greater);
	}
}

/* Nodes 2 to 4 are a quorum without her key, so the greater token may be that of a later holder. */
TEST(a_repair_does_not_hide_that_a_fenced_lease_may_have_been_taken)
{
	struct sim_lock *lock = won_below_a_loser(59 * S);

	sim->forgot = true;
	scene_taken(2, 3, 60000);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
}

TEST(a_repaired_node_votes_for_the_next_waiter_too)
{
	struct sim_lock *first = won_below_a_loser(10 * S);
	struct sim_lock *next = scene_waiting(scene_fenced(alice));

	sim_run(100 * MS);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	ck_assert_int_eq(sim_heard(next, RLK_ACQUIRED), REDLOCK_OK);
	sim_run(5 * MS);
	sim->forgot = true;
	scene_taken(2, 3, 60000);
	ck_assert_int_eq(sim_extended(next), REDLOCK_OK);
}

TEST(a_handover_that_needs_a_repaired_node_exceeds_the_token_there)
{
	struct sim_lock *first = won_below_a_loser(59 * S);
	struct sim_lock *next = scene_waiting(scene_fenced(alice));
	uint64_t greater = stored_fence(4);

	sim_run(100 * MS);
	scene_stop(0, 2, SIM_KEEPS_ALL);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(next), 100 * MS);
	ck_assert_uint_gt(sim_fence(next), greater);
}

/* The first waiter is granted a token that is newer than the ticket of the second. */
TEST(a_fenced_handover_between_clients_takes_two_round_trips)
{
	struct sim_lock *holder = alice_holds(3, scene_fenced);
	struct sim_lock *heir = scene_waiting(scene_fenced(alice));
	struct sim_lock *waiter = scene_in_line(scene_fenced(bob));

	scene_let_go(holder);
	scene_until_had_us(heir);
	scene_let_go(heir);
	ck_assert_uint_eq(scene_until_had_us(waiter), 4 * MS);
}

/* Alice's clock is far ahead, and only the two fast nodes tell her theirs. A token by those clocks
 * would raise their floors above the ceiling of node 0. */
TEST(a_token_stays_below_the_ceiling_of_a_node_that_was_busy)
{
	scene_new(3);
	sim->servers[1].clock.base_us += 70 * S;
	sim->servers[2].clock.base_us += 70 * S;
	scene_enter();
	alice->wall.base_us += 3600 * S;
	scene_taken(0, 1, 100);
	ck_assert_uint_lt(sim_fence(scene_holding(scene_fenced(alice))), SIM_WALL_US + 60 * S);
}

/* The handover fails, because the floor of node 2 is out of reach. Only nodes 0 and 1 find the
 * token too high, and they cannot vote. The client's next lease must still get a fencing token. */
TEST(a_handover_ignores_the_clocks_of_nodes_in_their_guard)
{
	struct sim_lock *first, *next;

	scene_new(5);
	sim->servers[0].clock.base_us -= 61 * S;
	sim->servers[1].clock.base_us -= 61 * S;
	scene_enter();
	scene_restart(0, 2, SIM_FORGETS_ALL);
	first = scene_holding(scene_fenced(alice));
	ck_assert_int_eq(sim_extended(first), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	next = scene_waiting(scene_fenced(alice));
	sim_key_find_or_make(&sim->servers[2], JOB, strlen(JOB))->fence += 3600 * S;
	scene_let_go(first);
	scene_until(next->core->attempts == 2);
	hold_once(sim_lock_new(alice, "jobs:43",
			       &(struct rlk_lock_config){.ttl_ms = 10000, .fence = true}));
}

/* ---- Supplied tokens ------------------------------------------------------------------------- */

TEST(a_fenced_lock_is_refused_while_another_client_holds_it_with_the_same_token)
{
	struct sim_lock *holder = alice_holds(3, fenced_ours);

	ck_assert_int_eq(sim_acquired(fenced_ours(bob), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_extended(holder), REDLOCK_OK);
}
