/* scene_wait.c - waiting for a lock that another client has, and trying again. */
#include "scene.h"

/* ---- How long -------------------------------------------------------------------------------- */

TEST(a_waiter_gets_the_lock_of_a_dead_holder_as_soon_as_it_expires)
{
	uint64_t set_us;

	scene_new(5);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 5000;
	scene_enter();
	set_us = sim->now_us + 1 * MS;
	scene_holding(scene_lock_ttl(bob, 1000));
	sim_client_pause(bob);
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 60000), REDLOCK_OK);
	/* It asked how long the other one lasts, and did not sit out its own pause. */
	ck_assert_uint_ge(sim->now_us - set_us, 999 * MS);
	ck_assert_uint_le(sim->now_us - set_us, 1010 * MS);
}

TEST(the_wait_is_over_on_time)
{
	struct sim_lock *lock;
	unsigned polls;

	for (polls = 0; polls < 2; polls++) {
		(polls ? scene_in_pauses : scene)(5);
		scene_holding(scene_lock(bob));
		lock = scene_lock(alice);
		ck_assert_int_eq(sim_acquired(lock, 1234), REDLOCK_ETIMEDOUT);
		ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), 1234 * MS);
		ck_assert_uint_ge(lock->core->attempts, polls ? 4 : 1);
		ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_HELD), polls ? 3 : 5);
		sim_run(10 * MS);
		ck_assert_uint_eq(scene_tickets(), 0);
	}
}

TEST(an_attempt_that_the_end_of_the_wait_cuts_short_is_no_success)
{
	struct sim_lock *lock;
	uint64_t wait_ms;

	scene(3);
	scene_slow_answers(20 * MS, 0);
	scene_holding(scene_renewed(bob));
	lock = scene_lock(alice);
	for (wait_ms = 22; wait_ms < 150; wait_ms++) {
		ck_assert_int_eq(sim_acquired(lock, wait_ms), REDLOCK_ETIMEDOUT);
		ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), wait_ms * MS);
		ck_assert(!sim_held(lock));
	}
}

TEST(without_a_wait_there_is_one_attempt_and_with_a_short_one_it_is_finished)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 1), REDLOCK_OK); /* It takes 2 ms. */
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	scene_holding(scene_lock(bob));
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
	ck_assert_uint_eq(lock->core->attempts, 1);
	ck_assert_int_eq(sim_acquired(lock, 1), REDLOCK_ETIMEDOUT);
	ck_assert_uint_eq(lock->core->attempts, 1);
}

TEST(a_wait_can_be_cancelled_between_attempts_and_in_the_middle_of_one)
{
	struct sim_lock *lock;
	unsigned i;

	scene(3);
	scene_holding(scene_lock(bob));
	lock = scene_lock(alice);
	for (i = 1; i < 200; i++) {
		scene_waiting(lock);
		sim_run(i * 100);
		ck_assert_int_eq(sim_cancel(lock), 0);
		ck_assert_int_eq(sim_cancel(lock), REDLOCK_EINVAL);
		ck_assert_int_eq(sim_acquire(lock, 0), REDLOCK_EBUSY); /* Not told yet. */
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ECANCELED);
	}
}

/* ---- Outages --------------------------------------------------------------------------------- */

TEST(the_end_of_a_wait_tells_of_the_last_attempt)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.guard = false;
	scene_enter();
	lock = scene_lock(alice);
	scene_stop(0, 3, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_acquire(lock, 20000), 0);
	sim_run(2 * S);
	scene_start(0, 3);
	scene_taken(0, 3, 60000);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ETIMEDOUT);
	ck_assert_int_eq(sim_acquire(lock, 20000), 0);
	sim_run(2 * S);
	scene_stop(0, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED), 20 * S);
}

/* ---- Trying again ---------------------------------------------------------------------------- */

/* Bob holds the lock, and Alice polls. */
static struct sim_lock *alice_polls(struct sim_lock **of_bob)
{
	scene_in_pauses(5);
	*of_bob = scene_holding(scene_renewed(bob));
	return scene_waiting(scene_lock(alice));
}

/* The TTL was converted to milliseconds once more for each attempt. */
TEST(a_lease_is_no_longer_for_many_attempts)
{
	struct sim_lock *of_bob, *lock = alice_polls(&of_bob);
	unsigned i;

	sim_run(60 * S);
	scene_let_go(of_bob);
	scene_until_had_us(lock);
	ck_assert_uint_gt(lock->core->attempts, 200);
	ck_assert(scene_is_full(lock));
	sim_run(5 * MS);
	for (i = 0; i < 5; i++) {
		ck_assert_uint_le(sim_server_left_ms(&sim->servers[i], sim_key(i, JOB)), 10000);
	}
}

TEST(a_client_that_tries_again_asks_one_node_first)
{
	struct sim_lock *of_bob, *lock = alice_polls(&of_bob);
	unsigned asked;

	sim_run(20 * S);
	asked = sim->servers[0].asked[RLK_OP_ACQUIRE];
	ck_assert_uint_gt(asked, 60);
	ck_assert_uint_le(sim->servers[4].asked[RLK_OP_ACQUIRE], asked / 3);
	scene_let_go(of_bob);
	scene_until_had_us(lock);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
}

TEST(one_node_that_refuses_for_long_keeps_no_client_out)
{
	struct sim_lock *of_bob, *lock = alice_polls(&of_bob);

	sim_run(S);
	ck_assert_int_eq(sim_released(of_bob), REDLOCK_OK);
	scene_taken(0, 1, 600000);
	ck_assert_uint_le(scene_until_had_us(lock), 3 * S);
}

TEST(the_pauses_between_attempts_are_those_asked_for)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 200;
	sim->config.in_pauses = true;
	scene_enter();
	scene_holding(scene_renewed(bob));
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 20000), REDLOCK_ETIMEDOUT);
	/* A pause is between half of that and all of it. */
	ck_assert_uint_le(lock->core->attempts, 201);
	ck_assert_uint_ge(lock->core->attempts, 97);
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_ACQUIRE], 202);
}

/* With one value for all attempts, and no release between them, the own key is in the way. */
TEST(an_attempt_is_not_kept_out_by_the_key_of_the_one_before)
{
	struct sim_lock *lock;
	unsigned own;

	for (own = 0; own < 2; own++) {
		scene(3);
		scene_taken(0, 1, 150);
		scene_taken(1, 2, 60000);
		lock = (own ? scene_ours : scene_lock)(alice);
		ck_assert_int_eq(sim_acquired(lock, 5000), REDLOCK_OK);
		ck_assert_uint_ge(lock->core->attempts, 2);
		ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), (150 + 253) * MS);
	}
}

/* ---- Split votes ----------------------------------------------------------------------------- */

/* Two keys are of the dead; alice has got one vote, bob two. */
TEST(a_client_that_has_most_of_a_split_vote_comes_back_at_once)
{
	struct sim_lock *of_alice, *of_bob;
	unsigned i;

	scene_new(5);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 200;
	sim->config.in_pauses = true;
	scene_enter();
	for (i = 0; i < 5; i++) {
		alice->to_us[i] = i == 0 ? MS : 5 * MS;
		bob->to_us[i] = i == 1 || i == 2 ? MS : 5 * MS;
	}
	sim_plant(3, JOB, "one of the dead", 600000);
	sim_plant(4, JOB, "another one", 600000);
	of_alice = scene_waiting(scene_lock(alice));
	of_bob = scene_waiting(scene_lock(bob));
	sim_run(50 * MS);
	ck_assert(sim_held(of_bob));
	ck_assert_uint_eq(of_bob->core->attempts, 2);
	ck_assert_uint_eq(of_alice->core->attempts, 1);
}

/* The owner of the other votes keeps them for long: the client must not ask without pauses. */
TEST(a_client_that_has_most_of_a_split_vote_asks_no_more_than_twice_without_a_pause)
{
	struct sim_lock *lock;

	scene_in_pauses(5);
	sim_plant(2, JOB, "one of the dead", 600000);
	sim_plant(3, JOB, "another one", 600000);
	sim_plant(4, JOB, "the third", 600000);
	lock = scene_waiting(scene_lock(alice));
	sim_run(10 * S);
	ck_assert_uint_le(lock->core->attempts, 160); /* The longest pause is 250 ms. */
	ck_assert(!sim_held(lock));
}

/* ---- A probe node that hangs when it has just been asked alone ------------------------------- */

TEST(a_probe_node_that_hangs_costs_a_waiter_no_more_than_a_moment)
{
	struct sim_lock *of_bob, *lock = alice_polls(&of_bob);
	unsigned i;

	sim_run(S);
	scene_let_go(of_bob);
	sim_run(3 * MS);
	scene_until(lock->core->acquiring.unasked != 0);
	sim_pause(0);
	ck_assert_uint_le(scene_until_had_us(lock), 25 * MS);
	for (i = 1; i < 5; i++) {
		ck_assert(!alice->nodes[i].suspect);
	}
}

/* The timers run with the time at which the first of them fired, while the clock goes on. */
TEST(a_probe_whose_round_ends_while_the_timers_run_does_not_spin)
{
	struct sim_lock *of_bob, *lock = alice_polls(&of_bob);
	struct rlk_timer *alarm = &lock->core->alarm;
	uint64_t fired_us;

	scene_until(lock->core->acquiring.unasked != 0);
	sim_pause(0);
	sim_run(1 * MS);
	lock->core->round.until_us = sim_client_now(alice);
	fired_us = lock->core->round.until_us - 1;
	alarm->fire(alarm, fired_us);
	ck_assert_uint_gt(alarm->at_us, fired_us);
}

/* The second round, after a split vote, begins with the probe node. */
TEST(an_acquire_that_tries_once_is_not_told_of_an_outage_where_one_node_hangs)
{
	/* Of 40 ms, half have to be left when it is won: there are 18 for all. */
	static const uint32_t ttls_ms[] = {10000, 40}, least_percent[] = {20, 50};
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene_new(5);
		sim->config.min_validity_percent = least_percent[i];
		scene_enter();
		scene_taken(2, 5, 3);
		lock = scene_lock_ttl(alice, ttls_ms[i]);
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
		scene_until(lock->core->acquiring.unasked != 0);
		sim_pause(0);
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	}
}
