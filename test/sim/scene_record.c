/* scene_record.c - Alice has finished a job, and her lease becomes a record of it. */
#include "job.h"
#include "scene_group.h"

#define DURATION_MS 600000

static struct sim_lock *remembering(struct sim_lock *lock)
{
	ck_assert_int_eq(sim_remember(lock, DURATION_MS), 0);
	ck_assert(!sim_held(lock));
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_OK);
	return lock;
}

/* Without Alice, @count keys last until the end of the duration, and no longer. */
static void expect_lasting_keys(const struct sim_lock *lock, unsigned count)
{
	sim_client_kill(alice);
	sim_run(lock->asked_us[RLK_RELEASED] + DURATION_MS * MS - 10 * MS - sim->now_us);
	ck_assert_uint_eq(scene_keys(), count);
	sim_run(20 * MS);
	ck_assert_uint_eq(scene_keys(), 0);
}

TEST(a_record_outlasts_its_lock_and_the_longest_ttl)
{
	struct sim_lock *lock = remembering(alice_holds(3, scene_lock));

	sim_lock_free(lock);
	sim_run(1 * S);
	expect_lasting_keys(lock, 3);
}

TEST(a_record_is_restored_with_the_time_that_is_left)
{
	struct sim_lock *lock = remembering(alice_holds(3, scene_fenced));

	sim_run(200 * S);
	scene_restart(0, 3, SIM_FORGETS_ALL);
	sim_run(4 * S);
	expect_lasting_keys(lock, 3);
}

TEST(a_record_is_stored_after_an_outage_that_outlasts_the_lease)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	scene_stop(0, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_remember(lock, DURATION_MS), 0);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_ENOQUORUM);
	sim_run(30 * S);
	sim_start(0);
	sim_start(1);
	sim_run(10 * S);
	expect_lasting_keys(lock, 3);
}

TEST(a_record_waits_for_another_owners_key_to_go)
{
	struct sim_lock *lock;

	scene(3);
	sim_plant(2, JOB, "an attempt", 5000);
	lock = remembering(scene_holding(scene_lock(alice)));
	sim_run(4 * S);
	ck_assert_uint_gt(sim_key_until_ms(sim_key(2, JOB), "an attempt", 10), 0);
	sim_run(5 * S);
	expect_lasting_keys(lock, 3);
}

TEST(a_record_is_lost_if_another_owner_has_a_quorum)
{
	struct sim_lock *lock = remembering(alice_holds(3, scene_lock));

	scene_taken(0, 2, 60000);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_ELOST);
	sim_run(1 * S);
	ck_assert_uint_eq(scene_keys(), 2);
}

TEST(a_record_ends_on_time_although_its_commands_were_delayed)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	scene_pause(0, 3);
	ck_assert_int_eq(sim_remember(lock, 30000), 0);
	sim_run(400 * MS);
	scene_resume();
	ck_assert_int_eq(sim_acquire(lock, 0), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_OK);
}

TEST(a_waiter_of_the_same_client_gets_the_lock_only_after_the_record)
{
	struct sim_lock *lock = alice_holds(3, scene_lock), *next = scene_lock(alice);

	ck_assert_int_eq(sim_acquire(next, REDLOCK_WAIT_FOREVER), 0);
	ck_assert_int_eq(sim_remember(lock, 30000), 0);
	ck_assert_int_eq(sim_heard(next, RLK_ACQUIRED), REDLOCK_OK);
	ck_assert_uint_ge(scene_took_us(next, RLK_ACQUIRED), 30 * S);
}

TEST(only_a_successful_job_is_remembered_after_its_machine_has_gone)
{
	for (unsigned i = 0; i < 4; i++) {
		struct sim_job *job;

		scene(3);
		job = sim_job_new(JOB, 10000, DURATION_MS, 100 * MS);
		job->fails = i % 2 != 0;
		sim_job_start(job, 0, alice, 60000);
		sim_run(1 * S);
		if (i < 2) {
			sim_client_kill(alice);
		} else {
			sim_job_interrupt(&job->contenders[0]);
		}
		sim_run(sim->config.max_ttl_ms * MS + 1 * S);
		sim_job_start(job, 1, bob, 60000);
		sim_run(1 * S);
		ck_assert_int_eq(job->contenders[1].fate, job->fails ? SIM_RUNS : SIM_SKIPS);
	}
}

TEST(a_job_that_ends_within_a_round_trip_of_its_period_loses_nothing)
{
	struct sim_contender *machine;

	scene_new(3);
	sim->latency_us = 5 * MS;
	scene_enter();
	machine = sim_job_start(sim_job_new("backup", 3000, 6000, 5997 * MS), 0, alice, 1000);
	sim_run(7 * S);
	ck_assert_uint_eq(machine->lock->told[RLK_LOST], 1);
	ck_assert(!machine->recorded && !machine->lost);
}

/* The replica has the record and Alice is dead, or it lacks the record and she restores it. */
TEST(a_job_is_not_repeated_after_a_failover)
{
	for (unsigned i = 0; i < 2 * SIM_GROUP_KINDS; i++) {
		struct sim_job *job;

		scene_group((enum sim_group_kind)(i / 2), 3);
		job = sim_job_new(JOB, 10000, DURATION_MS, 100 * MS);
		sim_job_start(job, 0, alice, 60000);
		sim_run(1 * S);
		if (i % 2 == 0) {
			sim_group_replicate(the_group, 0, 1);
			sim_client_kill(alice);
		}
		scene_cut_off(alice, 0, 3, 20 * S);
		sim_run(20 * S);
		scene_fail_over(1);
		sim_job_start(job, 1, bob, 60000);
		sim_run(2 * TERM_GUARD_US);
		ck_assert_int_eq(job->contenders[1].fate, SIM_SKIPS);
	}
}
