/* scene_local_queue.c - many locks of one client: those that want the same resource form a queue,
 * and of those that wait, only so many ask at once. */
#include "scene.h"

TEST(waiters_get_the_lease_in_the_order_in_which_they_came)
{
	struct sim_lock *locks[4] = {alice_holds(5, scene_lock)};
	unsigned i, before = scene_asked_anything();

	for (i = 1; i < 4; i++) {
		locks[i] = scene_waiting(scene_lock(alice));
	}
	sim_run(3 * S);
	ck_assert_uint_eq(scene_asked_anything(), before); /* They ask no node. */
	for (i = 0; i < 3; i++) {
		ck_assert_int_eq(sim_released(locks[i]), REDLOCK_OK);
		sim_run(10 * MS);
		ck_assert(sim_held(locks[i + 1]));
		ck_assert_uint_eq(locks[3]->told[RLK_ACQUIRED], i == 2);
	}
}

TEST(a_waiter_may_leave_the_line_at_any_place)
{
	struct sim_lock *first = alice_holds(5, scene_lock), *waiter[4];
	unsigned i;

	for (i = 0; i < 4; i++) {
		waiter[i] = scene_lock(alice);
		ck_assert_int_eq(sim_acquire(waiter[i], i == 1 ? 50 : 100000), 0);
		ck_assert_int_eq(sim_acquire(waiter[i], 1), REDLOCK_EBUSY);
		ck_assert_int_eq(sim_extend(waiter[i]), REDLOCK_EBUSY);
		ck_assert_int_eq(sim_release(waiter[i], true), REDLOCK_EBUSY);
	}
	ck_assert_int_eq(sim_cancel(waiter[0]), 0);
	ck_assert_int_eq(sim_heard(waiter[0], RLK_ACQUIRED), REDLOCK_ECANCELED);
	ck_assert_int_eq(sim_heard(waiter[1], RLK_ACQUIRED), REDLOCK_ETIMEDOUT);
	sim_lock_free(waiter[2]);
	sim_run(10 * MS);
	ck_assert_int_eq(waiter[2]->status[RLK_ACQUIRED], REDLOCK_ECANCELED);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	sim_run(10 * MS);
	ck_assert(sim_held(waiter[3]));
}

TEST(when_the_first_loses_its_lease_the_next_one_tries)
{
	struct sim_lock *second;

	scene(5);
	scene_holding(scene_lock_ttl(alice, 1000));
	second = scene_lock_ttl(alice, 1000);
	ck_assert_int_eq(sim_acquired(second, 5000), REDLOCK_OK);
	ck_assert_uint_eq(second->core->attempts, 1);
}

TEST(a_client_that_tries_once_joins_no_queue)
{
	struct sim_lock *first = alice_holds(5, scene_lock), *second = scene_lock(alice);

	scene_waiting(scene_lock(alice));
	ck_assert_int_eq(sim_acquired(second, 0), REDLOCK_EHELD);
	ck_assert_uint_ge(second->core->attempts, 1);
	ck_assert(sim_held(first));
}

/* ---- Outages that the first lock of the queue meets ------------------------------------------ */

TEST(a_lock_that_waited_behind_one_that_met_no_quorum_is_told_so)
{
	struct sim_lock *locks[3];
	unsigned i;

	scene(5);
	scene_pause(0, 3);
	for (i = 0; i < 3; i++) {
		locks[i] = scene_lock(alice);
		ck_assert_int_eq(sim_acquire(locks[i], 2000), 0);
	}
	sim_run(3 * S);
	for (i = 0; i < 3; i++) {
		ck_assert_uint_eq(locks[i]->told[RLK_ACQUIRED], 1);
		ck_assert_int_eq(locks[i]->status[RLK_ACQUIRED], REDLOCK_ENOQUORUM);
	}
	scene_resume();
	sim_run(10 * S);
	ck_assert_int_eq(sim_acquired(locks[0], 10000), REDLOCK_OK);
	ck_assert_int_eq(sim_acquired(locks[1], 100), REDLOCK_ETIMEDOUT);
}

/* The lock in front has lost its last attempt to the outage, and has not tried again since. */
TEST(a_lock_that_waits_behind_another_one_is_not_told_of_an_outage_that_is_over)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 60000;
	sim->config.guard = false;
	scene_enter();
	scene_stop(0, 3, SIM_KEEPS_ALL);
	sim_run(5 * MS);
	scene_waiting(scene_lock(alice));
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 100), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_UNREACHABLE), 3);
	scene_start(0, 3);
	sim_run(10 * S);
	ck_assert_int_eq(sim_acquired(lock, 100), REDLOCK_OK);
}

/* ---- Other clients --------------------------------------------------------------------------- */

TEST(other_clients_get_their_chance)
{
	struct sim_lock *of_bob, *lock[40];
	unsigned i;

	scene_new(5);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 1;
	scene_enter();
	bob->to_us[0] = bob->to_us[1] = bob->to_us[2] = 100; /* Near enough for one millisecond. */
	scene_holding(lock[0] = scene_lock(alice));
	for (i = 1; i < 40; i++) {
		lock[i] = scene_waiting(scene_lock(alice));
	}
	of_bob = scene_waiting(scene_lock(bob));
	for (i = 0; !sim_held(of_bob); i++) {
		ck_assert_uint_lt(i, 40);
		scene_until(sim_held(lock[i]) || sim_held(of_bob));
		if (sim_held(lock[i])) {
			scene_let_go(lock[i]);
		}
	}
	ck_assert_uint_ge(i, 16);
	ck_assert_uint_le(i, 18);
}

/* A client that polls would hardly ever hit the one round trip for which the key is free. */
TEST(others_get_a_longer_chance_from_time_to_time)
{
	struct sim_lock *locks[2];
	unsigned i, longer = 0;
	uint64_t free_us;

	scene_new(5);
	sim->config.hand_max = 0;
	scene_enter();
	locks[0] = scene_holding(scene_lock(alice));
	locks[1] = scene_lock(alice);
	for (i = 0; i < 160; i++) {
		scene_waiting(locks[(i + 1) % 2]);
		sim_run(50 * MS);
		scene_let_go(locks[i % 2]);
		free_us = scene_until_had_us(locks[(i + 1) % 2]);
		longer += free_us > 10 * MS;
		ck_assert_uint_le(free_us, 40 * MS);
	}
	ck_assert_uint_eq(longer, 2);
}

/* Alice's locks always want it, each for 50 ms; Bob wants it half a second after he had it. All
 * have the default pauses. */
TEST(another_client_is_not_kept_out_for_minutes_by_a_line_that_never_ends)
{
	struct sim_lock *of_bob, *line[4], *held;
	uint64_t end_us, waited_us;
	unsigned i, got = 0;

	scene(5);
	for (i = 0; i < 4; i++) {
		line[i] = scene_waiting(scene_lock(alice));
	}
	sim_run(10 * MS);
	of_bob = scene_waiting(scene_lock(bob));
	end_us = sim->now_us + 600 * S;
	while (sim->now_us < end_us) {
		waited_us = scene_took_us(of_bob, RLK_ACQUIRED);
		ck_assert(of_bob->core->state == RLK_IDLE || waited_us <= 60 * S);
		for (held = NULL, i = 0; i < 4; i++) {
			held = sim_held(line[i]) ? line[i] : held;
			if (line[i]->core->state == RLK_IDLE) {
				sim_acquire(line[i], REDLOCK_WAIT_FOREVER);
			}
		}
		if (of_bob->core->state == RLK_IDLE &&
		    scene_took_us(of_bob, RLK_RELEASED) >= 500 * MS) { /* He is not greedy. */
			scene_waiting(of_bob);
		}
		if (sim_held(of_bob) || held != NULL) {
			held = sim_held(of_bob) ? of_bob : held;
			got += held == of_bob;
			sim_run(50 * MS);
			sim_release(held, true);
		}
		sim_run(1 * MS);
	}
	ck_assert_uint_gt(got, 100);
}

/* ---- One of these asks at a time ------------------------------------------------------------- */

#define CROWD 5

static struct sim_lock *crowd[CROWD];

/* Locks on resources of their own. */
static void gather(struct sim_client *client, uint32_t ttl_ms)
{
	const struct rlk_lock_config config = {.ttl_ms = ttl_ms, .at_risk_ms = ttl_ms / 3};
	char resource[] = "jobs:0";
	unsigned i;

	for (i = 0; i < CROWD; i++) {
		resource[5] = (char)('0' + i);
		crowd[i] = sim_lock_new(client, resource, &config);
	}
}

/* So many of them wait. */
static void scene_of_crowd(unsigned waiting)
{
	unsigned i;

	scene_new(5);
	sim->config.pace = 1;
	scene_enter();
	gather(alice, 10000);
	for (i = 0; i < waiting; i++) {
		scene_waiting(crowd[i]);
	}
}

TEST(waiting_clients_ask_one_after_the_other)
{
	unsigned i;

	scene_of_crowd(CROWD);
	for (i = 0; i < CROWD; i++) {
		ck_assert_int_eq(crowd[i]->core->state, i == 0 ? RLK_ACQUIRING : RLK_PAUSING);
	}
	sim_run(20 * MS);
	for (i = 0; i < CROWD; i++) {
		ck_assert(sim_held(crowd[i]));
		ck_assert_uint_eq(crowd[i]->core->attempts, 1);
		ck_assert(i == 0 ||
			  crowd[i]->told_us[RLK_ACQUIRED] > crowd[i - 1]->told_us[RLK_ACQUIRED]);
	}
}

TEST(a_lock_that_does_not_wait_is_behind_no_other)
{
	scene_of_crowd(0);
	scene_holding(crowd[4]);
	scene_waiting(crowd[0]);
	scene_waiting(crowd[1]);
	ck_assert_int_eq(sim_acquire(crowd[2], 0), 0);
	ck_assert_int_eq(crowd[2]->core->state, RLK_ACQUIRING);
	ck_assert_int_eq(sim_extend(crowd[4]), 0);
	ck_assert_int_eq(crowd[4]->core->state, RLK_EXTENDING);
	ck_assert(crowd[1]->core->acquiring.throttled);
	sim_run(20 * MS);
	ck_assert(sim_held(crowd[0]) && sim_held(crowd[1]) && sim_held(crowd[2]));
}

TEST(a_lock_that_waits_behind_may_leave_and_else_makes_its_first_attempt)
{
	unsigned i;

	scene_of_crowd(4);
	ck_assert_int_eq(sim_acquire(crowd[4], 2), 0);
	ck_assert_int_eq(sim_cancel(crowd[1]), 0);
	sim_lock_free(crowd[2]);
	ck_assert_int_eq(sim_acquire(crowd[1], 1), REDLOCK_EBUSY); /* It is not told yet. */
	sim_run(20 * MS);
	ck_assert(sim_held(crowd[0]) && sim_held(crowd[3]));
	ck_assert_int_eq(crowd[1]->status[RLK_ACQUIRED], REDLOCK_ECANCELED);
	ck_assert_int_eq(crowd[2]->status[RLK_ACQUIRED], REDLOCK_ECANCELED);
	ck_assert(sim_held(crowd[4]));
	ck_assert_uint_eq(crowd[4]->core->attempts, 1);
	scene_of_crowd(CROWD);
	sim_client_close(alice);
	sim_run(10 * MS);
	for (i = 0; i < CROWD; i++) {
		ck_assert_int_eq(crowd[i]->status[RLK_ACQUIRED], REDLOCK_ECLOSED);
	}
}

/* They come when the leases must be over, all at the same time. */
TEST(clients_in_the_queue_come_back_one_after_the_other)
{
	unsigned i;

	scene_of_crowd(0);
	gather(bob, 1000);
	for (i = 0; i < CROWD; i++) {
		scene_holding(crowd[i]);
	}
	sim_client_kill(bob);
	gather(alice, 10000);
	for (i = 0; i < CROWD; i++) {
		scene_waiting(crowd[i]);
	}
	sim_run(100 * MS);
	for (i = 0; i < CROWD; i++) {
		ck_assert_int_eq(crowd[i]->core->state, RLK_WAITING);
	}
	sim_run(3 * S);
	for (i = 0; i < CROWD; i++) {
		ck_assert_int_eq(sim_released(crowd[i]), REDLOCK_OK);
	}
}

/* Locks that try once ask at once, however many they are. */
TEST(what_a_crowd_needed_is_freed)
{
	const struct rlk_pool *spares;
	unsigned i;

	scene(5);
	spares = &alice->core.pool;
	for (i = 0; i < 300; i++) {
		ck_assert_int_eq(sim_acquire(scene_lock(alice), 0), 0);
	}
	ck_assert_uint_ge(spares->blocks.count, 1500 / RLK_BLOCK_REQUESTS);
	sim_run(100 * MS);
	ck_assert_uint_ge(spares->attempts.count, 300);
	sim_run(2 * S);
	ck_assert_uint_eq(spares->blocks.count, 32);
	ck_assert_uint_le(spares->attempts.count, 257); /* And the one in use. */
	ck_assert(!spares->alarm.armed || spares->attempts.count == 257);
}
