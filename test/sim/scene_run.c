/* scene_run.c - Bob finds the lock of a job taken, and may skip it only if it is done or alive. */
#include "core/keys/token_run.h"
#include "job.h"
#include "scene.h"

#define UNMARKED "ghijklmnopqrstuvghijklmnopqrstuv"

/* Alice has been running the job for a second. With @once_ms 0, she then leaves the lease. */
static struct sim_job *alice_runs(uint64_t once_ms, uint64_t work_us)
{
	struct sim_job *job;

	scene(3);
	job = sim_job_new(JOB, 10000, once_ms, work_us);
	sim_job_start(job, 0, alice, 60000);
	sim_run(1 * S);
	ck_assert_uint_eq(job->runs, 1);
	return job;
}

static struct sim_lock *bob_starts(struct sim_job *job, uint64_t wait_ms)
{
	return sim_job_start(job, 1, bob, wait_ms)->lock;
}

static struct sim_lock *bob_asks(uint64_t once_ms, uint64_t wait_ms)
{
	struct sim_lock *lock = scene_lock(bob);

	sim_unless_held(lock);
	lock->unless_held->once_ms = once_ms;
	ck_assert_int_eq(sim_acquire(lock, wait_ms), 0);
	return lock;
}

static void expect(struct sim_lock *lock, int status, int reason)
{
	const struct sim_contender *contender = lock->data;

	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), status);
	ck_assert_int_eq(contender != NULL ? contender->reason : lock->core->reason, reason);
}

static unsigned keys_that_say(enum rlk_run state)
{
	unsigned count = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_key *key = sim_key(i, JOB);

		count += key != NULL && rlk_token_run(key->token, key->token_len) == state;
	}
	return count;
}

static void plant(const char *token, uint32_t ttl_ms)
{
	scene(3);
	for (unsigned i = 0; i < 3; i++) {
		sim_plant(i, JOB, token, ttl_ms);
	}
}

static const uint64_t waits_ms[] = {0, 1000, 60000};

TEST(a_running_job_is_skipped_at_its_next_renewal_whatever_the_wait)
{
	for (unsigned i = 0; i < COUNT(waits_ms); i++) {
		struct sim_lock *lock = bob_starts(alice_runs(60000, 50 * S), waits_ms[i]);

		expect(lock, REDLOCK_EHELD, 0);
		ck_assert_uint_gt(scene_took_us(lock, RLK_ACQUIRED), 2300 * MS);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 3 * S);
	}
}

TEST(a_job_is_not_skipped_for_a_winner_that_has_died)
{
	for (unsigned i = 0; i < COUNT(waits_ms); i++) {
		struct sim_job *job = alice_runs(i == 0 ? 0 : 60000, 50 * S);

		sim_client_kill(alice);
		expect(bob_starts(job, waits_ms[i]), REDLOCK_ENOQUORUM, REDLOCK_EEXPIRED);
	}
}

TEST(a_restart_that_loses_the_key_of_a_dead_winner_is_no_release)
{
	struct sim_job *job = alice_runs(0, 50 * S);
	struct sim_lock *lock;

	sim_client_kill(alice);
	lock = bob_starts(job, 60000);
	sim_run(1 * S);
	scene_stop(0, 3, SIM_FORGETS_ALL);
	scene_start(0, 3);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

TEST(a_job_that_is_done_is_skipped_without_its_winner)
{
	for (uint64_t once_ms = 0; once_ms <= 10000; once_ms += 10000) {
		struct sim_job *job = alice_runs(once_ms, 100 * MS);
		struct sim_lock *lock;

		sim_client_kill(alice);
		ck_assert_uint_eq(keys_that_say(once_ms != 0 ? RLK_RUN_DONE : RLK_RUN_LEFT), 3);
		lock = bob_starts(job, 60000);
		expect(lock, REDLOCK_EHELD, 0);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 600 * MS);
		ck_assert_uint_eq(scene_keys_after(8700 * MS), 0);
	}
}

TEST(a_job_that_finishes_while_it_is_watched_is_skipped)
{
	expect(bob_starts(alice_runs(0, 2 * S), 60000), REDLOCK_EHELD, 0);
}

TEST(a_job_is_marked_as_done_on_a_node_that_was_unreachable_when_it_was_left)
{
	alice_runs(0, 2 * S);
	scene_stop(0, 1, SIM_KEEPS_ALL);
	sim_run(2 * S);
	scene_start(0, 1);
	sim_run(4 * S);
	ck_assert_uint_eq(keys_that_say(RLK_RUN_LEFT), 3);
}

TEST(a_job_is_not_skipped_for_an_earlier_run)
{
	struct sim_job *job = alice_runs(20000, 500 * S);

	sim_run(21 * S);
	expect(bob_starts(job, 60000), REDLOCK_ETIMEDOUT, REDLOCK_EBUSY);
}

TEST(a_winner_whose_clock_is_ahead_is_no_earlier_run_of_the_job)
{
	struct sim_job *job = alice_runs(20000, 500 * S);

	bob->wall.base_us -= 3600 * S;
	expect(bob_starts(job, 60000), REDLOCK_EHELD, 0);
}

/* A winner of --once releases the lock early only if its job was interrupted. */
TEST(a_release_shows_that_a_job_was_alive_unless_it_had_to_hold_the_lock)
{
	for (uint64_t once_ms = 0; once_ms <= 60000; once_ms += 60000) {
		struct sim_job *job = alice_runs(once_ms, 50 * S);
		struct sim_lock *lock = bob_starts(job, 60000);

		sim_run(1 * S);
		sim_lock_free(job->contenders[0].lock);
		expect(lock, once_ms == 0 ? REDLOCK_EHELD : REDLOCK_ENOQUORUM,
		       once_ms == 0 ? 0 : REDLOCK_ECANCELED);
	}
}

TEST(a_job_with_a_period_is_skipped_only_for_a_generated_token)
{
	plant("{\"rows\":3}", 9000);
	expect(bob_asks(60000, 60000), REDLOCK_ETIMEDOUT, REDLOCK_EOTHERDATA);
	plant(UNMARKED, 9000);
	expect(bob_asks(60000, 60000), REDLOCK_EHELD, 0);
}

TEST(a_job_is_not_skipped_for_the_longest_reservation)
{
	plant(UNMARKED, 1000);
	expect(bob_asks(60000, 60000), REDLOCK_OK, 0);
	plant(UNMARKED, 1000);
	expect(bob_asks(60000, 0), REDLOCK_ETIMEDOUT, REDLOCK_ETIMEDOUT);
}

TEST(a_job_is_skipped_for_a_short_lease_that_outlasts_a_reservation)
{
	const struct rlk_lock_config config = {.ttl_ms = 300, .auto_renew = true};

	scene(3);
	bob->core.config.node_timeout_ms = 50;
	scene_holding(sim_lock_new(alice, JOB, &config));
	expect(bob_asks(0, 0), REDLOCK_EHELD, 0);
}

TEST(the_record_of_a_job_reports_a_lease_that_had_lost_its_keys)
{
	for (unsigned deleted = 1; deleted <= 3; deleted++) {
		struct sim_lock *lock = alice_holds(3, scene_lock);

		sim->forgot = true;
		scene_taken(0, deleted, 0);
		ck_assert_int_eq(sim_remember(lock, 60000), 0);
		ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), deleted == 1 ? 0 : REDLOCK_ELOST);
		ck_assert_uint_eq(scene_keys_after(30 * S), 3);
	}
}
