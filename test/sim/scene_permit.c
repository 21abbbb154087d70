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
	ck_assert_uint_le(scene_until_had_us(permit->locks[last_slot(permit)]), 16 * TRIP_US);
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

/* A client of version 0.2.0 joins the queue of every slot at once. */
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
