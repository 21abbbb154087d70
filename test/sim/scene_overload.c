/* scene_overload.c - a client whose requests have missed the node timeout sends fewer. */
#include "scene.h"

#define BURST 200

static void release_at_once(struct sim_lock *lock, enum rlk_event news, int status)
{
	if (news == RLK_ACQUIRED && status == REDLOCK_OK) {
		sim_release(lock, false);
	}
}

/* Starts many readers at once, and returns how many of them are sent to the nodes at once. */
static unsigned start_burst(void)
{
	const struct rlk_lock_config reader = {.ttl_ms = 10000, .shared = true};

	for (unsigned i = 0; i < BURST; i++) {
		scene_waiting(sim_lock_new(alice, JOB, &reader))->on_tell = release_at_once;
	}
	return alice->nodes[0].in_flight;
}

/* The nodes from 0 up to @to answer too late, once. */
static void stall(unsigned to)
{
	sim_survey(alice, JOB);
	sim_run(1 * S);
	scene_pause(0, to);
	sim_survey(alice, JOB);
	sim_run(800 * MS);
	scene_resume();
	sim_run(2 * S);
}

TEST(a_client_that_has_had_no_timeout_sends_a_burst_at_once)
{
	scene(3);
	ck_assert_uint_eq(start_burst(), BURST);
}

TEST(a_stall_of_a_minority_does_not_slow_a_burst)
{
	scene(3);
	stall(1);
	ck_assert_uint_eq(start_burst(), BURST);
}

TEST(after_a_stall_a_burst_starts_slowly_and_doubles_with_each_round_trip)
{
	static const uint64_t trips_us[] = {2 * MS, 250 * MS};

	for (size_t i = 0; i < COUNT(trips_us); i++) {
		uint64_t begun_us;

		scene(3);
		scene_slow_answers(trips_us[i] - 1 * MS, 0);
		stall(3);
		begun_us = sim->now_us;
		ck_assert_uint_eq(start_burst(), 8);
		scene_until(alice->nodes[0].pace >= 128);
		ck_assert_uint_le(sim->now_us - begun_us, 6 * trips_us[i]);
	}
}

TEST(the_pace_recovers_completely)
{
	scene(3);
	stall(3);
	for (unsigned i = 0; i < 2; i++) {
		start_burst();
		sim_run(1 * S);
	}
	ck_assert_uint_eq(alice->nodes[0].pace, RLK_PACE_MOST);
	ck_assert_uint_eq(start_burst(), BURST);
}

TEST(after_a_stall_the_pace_of_a_busy_client_doubles_with_each_turn)
{
	scene(3);
	stall(3);
	start_burst();
	for (unsigned turn = 0; turn < 5; turn++) {
		scene_slow_turn(150 * MS);
	}
	ck_assert_uint_ge(alice->nodes[0].pace, 128);
}

TEST(slow_answers_after_a_stall_raise_the_pace_only_slowly)
{
	uint64_t before;

	scene(3);
	stall(3);
	before = alice->nodes[0].counts.asked;
	scene_slow_answers(200 * MS, 0);
	start_burst();
	scene_until(alice->nodes[0].pace == 10);
	ck_assert_uint_eq(alice->nodes[0].counts.asked - alice->nodes[0].in_flight,
			  before + 8 + 9 + alice->nodes[0].paced_answers);
	scene_slow_answers(1 * MS, 0);
}

/* Not one each millisecond, and yet some: other requests must not starve them. */
TEST(a_reduced_pace_that_is_used_up_lets_ten_locks_a_second_pass)
{
	scene(3);
	stall(3);
	scene_slow_answers(400 * MS, 0);
	start_burst();
	sim_run(350 * MS);
	ck_assert_uint_eq(alice->nodes[0].in_flight, 8 + 4);
	scene_slow_answers(1 * MS, 0);
}
