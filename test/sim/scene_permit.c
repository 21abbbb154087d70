/* scene_permit.c - a semaphore with eight permits, all of which are in demand. */
#include "permit.h"
#include "scene.h"

#define PERMITS 8
#define USERS 16
#define TRIP_US (2 * MS)
#define HOLD_US (6 * TRIP_US)

static struct sim_permit users[USERS];
static struct sim_lock *holders[PERMITS];
static unsigned grants[USERS];

static struct sim_permit *user(unsigned index, struct sim_client *client)
{
	sim_permit_init(&users[index], client, PERMITS, NULL);
	return &users[index];
}

/* The slot whose queue the user joins last. */
static unsigned last_slot(const struct sim_permit *permit)
{
	return (permit->slots.first + PERMITS - 1) % PERMITS;
}

static void alice_holds_all(void)
{
	scene(3);
	for (unsigned i = 0; i < PERMITS; i++) {
		holders[i] = scene_holding(sim_lock_new(alice, sim_slot_name(i), NULL));
	}
}

static void on_done(void *lock)
{
	sim_release(lock, true);
}

static void take_turns(struct sim_permit *permit, enum rlk_event news, int status)
{
	if (news == RLK_ACQUIRED && status == 0) {
		grants[permit - users]++;
		sim_at(sim->now_us + HOLD_US, on_done, permit->held);
	} else if (news == RLK_RELEASED) {
		sim_permit_acquire(permit, REDLOCK_WAIT_FOREVER);
	}
}

TEST(a_saturated_semaphore_keeps_its_permits_in_use_and_is_fair)
{
	const uint64_t most = 2 * S * PERMITS / (HOLD_US + 2 * TRIP_US);
	unsigned i, all = 0;

	scene(3);
	for (i = 0; i < USERS; i++) {
		user(i, scene_client())->on_tell = take_turns;
		sim_permit_acquire(&users[i], REDLOCK_WAIT_FOREVER);
	}
	sim_run(2 * S);
	for (i = 0; i < USERS; i++) {
		ck_assert_uint_ge(grants[i], most / USERS / 2);
		all += grants[i];
	}
	ck_assert_uint_ge(all, most * 80 / 100);
}

TEST(a_lone_waiter_soon_gets_whichever_permit_is_released)
{
	struct sim_permit *permit;

	alice_holds_all();
	permit = user(0, bob);
	sim_permit_acquire(permit, REDLOCK_WAIT_FOREVER);
	scene_until(permit->slots.in_queue);
	scene_let_go(holders[last_slot(permit)]);
	sim_run(16 * TRIP_US);
	ck_assert_ptr_nonnull(permit->held);
}

TEST(every_slot_is_tried_before_the_wait_times_out)
{
	struct sim_permit *permit;

	alice_holds_all();
	permit = user(0, bob);
	sim_permit_acquire(permit, 20);
	scene_until(!permit->waits);
	ck_assert_int_eq(permit->status, REDLOCK_ETIMEDOUT);
	sim_permit_acquire(permit, 20);
	scene_until(permit->slots.in_queue);
	scene_let_go(holders[last_slot(permit)]);
	scene_until(!permit->waits);
	ck_assert_ptr_eq(permit->held, permit->locks[last_slot(permit)]);
}

/* The later waiter is in the queue of a slot before the permit has reached that slot. */
TEST(a_waiter_is_ahead_of_later_ones_in_a_queue_that_it_joins_after_them)
{
	struct sim_permit *permit;
	struct sim_lock *later;

	alice_holds_all();
	permit = user(0, bob);
	sim_permit_acquire(permit, REDLOCK_WAIT_FOREVER);
	scene_until(permit->slots.in_queue);
	later = scene_waiting(sim_lock_new(scene_client(), sim_slot_name(last_slot(permit)), NULL));
	sim_run(200 * MS);
	scene_let_go(holders[last_slot(permit)]);
	sim_run(3 * TRIP_US);
	ck_assert_ptr_nonnull(permit->held);
	ck_assert(!sim_held(later));
}

/* As the option quorum_wait_ms does. */
TEST(a_slot_that_gives_up_on_the_quorum_ends_the_acquire)
{
	struct sim_permit *permit;

	alice_holds_all();
	scene_stop(0, 2, SIM_KEEPS_ALL);
	permit = user(0, bob);
	sim_permit_acquire(permit, REDLOCK_WAIT_FOREVER);
	scene_until(permit->slots.in_queue);
	rlk_lock_end(permit->slot[permit->slots.first].lock, REDLOCK_ENOQUORUM);
	sim_run(10 * MS);
	ck_assert_int_eq(permit->status, REDLOCK_ENOQUORUM);
}

/* ---- Crowds within one client ---------------------------------------------------------------- */

#define CROWD 200

static struct sim_permit crowd[CROWD];

static void start_crowd(uint64_t wait_ms, uint64_t gap_us)
{
	for (unsigned i = 0; i < CROWD; i++) {
		sim_permit_init(&crowd[i], bob, PERMITS, NULL);
		sim_permit_acquire(&crowd[i], wait_ms);
		sim_run(gap_us);
	}
}

TEST(a_crowd_that_times_out_sends_fewer_commands_than_it_has_members)
{
	uint64_t before;

	alice_holds_all();
	start_crowd(500, 120);
	sim_run(400 * MS);
	before = bob->nodes[0].counts.asked;
	sim_run(200 * MS);
	for (unsigned i = 0; i < CROWD; i++) {
		ck_assert_int_eq(crowd[i].status, REDLOCK_ETIMEDOUT);
	}
	ck_assert_uint_le(bob->nodes[0].counts.asked - before, CROWD / 2);
}

TEST(permits_that_are_released_together_go_to_the_first_of_a_crowd_at_once)
{
	alice_holds_all();
	start_crowd(REDLOCK_WAIT_FOREVER, 0);
	sim_run(1 * S);
	for (unsigned i = 0; i < PERMITS; i++) {
		sim_release(holders[i], true);
	}
	sim_run(3 * TRIP_US);
	for (unsigned i = 0; i < PERMITS; i++) {
		ck_assert_ptr_nonnull(crowd[i].held);
	}
}

TEST(a_member_keeps_its_place_while_its_try_is_under_way)
{
	alice_holds_all();
	sim_permit_acquire(user(0, bob), REDLOCK_WAIT_FOREVER);
	scene_until(users[0].slots.in_queue);
	sim_run(users[0].slots.alarm.at_us - sim_client_now(bob) - TRIP_US / 4);
	sim_permit_acquire(user(1, bob), REDLOCK_WAIT_FOREVER);
	sim_run(TRIP_US / 2); /* The first one has joined all queues by now. */
	sim_permit_acquire(user(2, bob), REDLOCK_WAIT_FOREVER);
	sim_run(2 * TRIP_US);
	ck_assert_ptr_eq(users[0].slots.crowd->parked.first, &users[1].slots.member);
}

TEST(a_try_does_not_rely_on_a_refusal_from_before_it_began)
{
	alice_holds_all();
	sim_permit_acquire(user(0, bob), REDLOCK_WAIT_FOREVER);
	scene_until(users[0].slots.in_queue);
	scene_let_go(holders[last_slot(&users[0])]);
	sim_permit_acquire(user(1, bob), 0);
	scene_until(!users[1].waits);
	ck_assert_ptr_nonnull(users[1].held);
}

TEST(a_lease_that_is_too_short_does_not_fail_the_tries_of_others)
{
	const struct rlk_lock_config brief = {.ttl_ms = 4};

	scene(3);
	for (unsigned i = 0; i < 3; i++) {
		sim_permit_init(&users[i], bob, 1, i < 2 ? &brief : NULL);
		sim_permit_acquire(&users[i], 0);
	}
	scene_until(!users[1].waits && !users[2].waits);
	ck_assert_int_ne(users[0].status, 0);
	ck_assert(users[2].status == 0 || users[2].status == REDLOCK_EHELD);
}

TEST(a_crowd_without_memory_for_its_slots_is_told_so)
{
	alice_holds_all();
	start_crowd(REDLOCK_WAIT_FOREVER, 0);
	sim_run(1 * S);
	bob->fail_percent = 100;
	rlk_slots_cancel(&crowd[0].slots);
	sim_run(10 * MS);
	ck_assert_int_eq(crowd[CROWD - 1].status, REDLOCK_ENOMEM);
	bob->fail_percent = 0;
}
