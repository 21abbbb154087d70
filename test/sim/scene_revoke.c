/* scene_revoke.c - Bob revokes Alice's lease. She may work until it ends, whatever she is told. */
#include <inttypes.h>
#include <stdio.h>

#include "core/survey/revoke.h"
#include "core/validity.h"
#include "job.h"
#include "scene.h"

#define SECOND_JOB "jobs:43"
#define UNTOLD 1

static struct rlk_revocation revocation;
static int outcome;

static void on_done(struct rlk_revocation *done, int status, const struct rlk_survey *last)
{
	outcome = status;
	rlk_name_drop(last->core, done->name);
}

/* Revoke the lease with this ID on the first @count names. */
static void start_revoking(const char *lease_id, unsigned count)
{
	static const char *const names[] = {JOB, SECOND_JOB};

	revocation =
		(struct rlk_revocation){.name = sim_name_of(bob, names, count), .done = on_done};
	memcpy(revocation.lease_id, lease_id, RLK_LEASE_ID_LEN);
	outcome = UNTOLD;
	sim->revokes = true;
	ck_assert_int_eq(rlk_revocation_start(&revocation, &bob->core), 0);
	sim_client_wake(bob);
}

static int revoke(const char *lease_id)
{
	start_revoking(lease_id, 1);
	scene_until(outcome != UNTOLD);
	return outcome;
}

static uint64_t free_us(void)
{
	return sim_clock_when(&bob->clock, revocation.free_us);
}

TEST(a_revoked_lease_is_lost_and_keeps_others_out_until_it_would_have_expired)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);
	struct sim_lock *next = scene_in_line(scene_lock(bob));
	uint64_t until_us = lock->leases[0].until_us;

	ck_assert_int_eq(revoke(lock->core->attempt->token), 0);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_ELOST);
	sim_lock_free(lock);
	scene_until_had_us(next);
	ck_assert_uint_ge(sim->now_us, until_us);
	ck_assert_uint_le(sim->now_us, free_us() + 100 * MS);
	ck_assert_uint_le(free_us(), until_us + 600 * MS);
}

TEST(a_mark_outlasts_the_lease_on_a_node_that_has_missed_its_renewals)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);

	sim_pause(1);
	sim_break(alice, 1);
	sim_run(9 * S);
	sim_cut(alice, 1, 1100 * MS);
	sim_resume(1);
	sim_cut(bob, 2, 60 * S);
	ck_assert_int_eq(revoke(lock->core->attempt->token), 0);
	ck_assert_uint_ge(sim->now_us + sim_server_left_ms(&sim->servers[1], sim_key(1, JOB)) * MS,
			  lock->leases[0].until_us);
	sim_run(free_us() - sim->now_us);
	ck_assert(!sim_held(lock));
}

TEST(a_revocation_that_reaches_a_minority_fails_and_can_be_repeated)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);

	sim_cut(bob, 1, 2 * S);
	sim_cut(bob, 2, 2 * S);
	ck_assert_int_eq(revoke(lock->core->attempt->token), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(sim_extended(lock), 0);
	sim_run(2500 * MS);
	ck_assert_int_eq(revoke(sim_key(0, JOB)->token), 0);
}

TEST(a_revocation_leaves_the_next_lease_alone)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);
	char id[RLK_LEASE_ID_LEN];

	memcpy(id, lock->core->attempt->token, sizeof id);
	ck_assert_int_eq(sim_released(lock), 0);
	lock = scene_holding(scene_lock(bob));
	ck_assert_int_eq(revoke(id), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_extended(lock), 0);
}

TEST(a_revoked_record_that_does_not_say_so_lasts_only_the_longest_ttl)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	ck_assert_int_eq(sim_remember(lock, 3600000), 0);
	sim_run(1 * S);
	ck_assert_int_eq(revoke(sim_key(0, JOB)->token), 0);
	ck_assert_uint_eq(scene_keys_after(10 * S), 3);
	ck_assert_uint_eq(scene_keys_after(1 * S), 0);
}

TEST(a_mark_lasts_as_long_as_the_lease_of_a_client_with_a_longer_ttl)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.max_ttl_ms = 300000;
	alice = scene_client();
	sim_run(10 * MS);
	lock = scene_holding(scene_lock_ttl(alice, 300000));
	sim->config.max_ttl_ms = 60000;
	bob = scene_client();
	bob->core.neighbors.max_ttl_ms = sim->config.max_ttl_ms = 300000;
	sim_run(10 * MS);
	ck_assert_int_eq(revoke(lock->core->attempt->token), 0);
	ck_assert_uint_eq(scene_keys_after(299 * S), 3);
}

/* ---- Jobs ------------------------------------------------------------------------------------ */

static struct sim_job *alice_runs(uint64_t once_ms, uint64_t work_us)
{
	struct sim_job *job;

	scene(3);
	job = sim_job_new(JOB, 10000, once_ms, work_us);
	sim_job_start(job, 0, alice, 60000);
	sim_run(1 * S);
	return job;
}

TEST(the_record_of_a_job_is_deleted_and_is_not_restored)
{
	alice_runs(600000, 100 * MS);
	ck_assert_int_eq(revoke(sim_key(0, JOB)->token), 0);
	ck_assert_uint_eq(revocation.free_us, 0);
	ck_assert_uint_eq(scene_keys(), 0);
	ck_assert_uint_eq(scene_keys_after(30 * S), 0);
}

TEST(the_lease_that_a_job_has_left_is_not_deleted_because_it_may_be_adopted)
{
	alice_runs(0, 100 * MS);
	ck_assert_int_eq(revoke(sim_key(0, JOB)->token), 0);
	ck_assert_uint_eq(scene_keys_after(8 * S), 3);
}

TEST(a_revoked_job_is_not_skipped)
{
	for (uint64_t watched_us = 0; watched_us <= 1 * S; watched_us += 1 * S) {
		struct sim_lock *lock;

		alice_runs(0, 50 * S);
		lock = scene_lock(bob);
		sim_unless_held(lock);
		if (watched_us > 0) {
			ck_assert_int_eq(sim_acquire(lock, 60000), 0);
			sim_run(watched_us);
		}
		ck_assert_int_eq(revoke(sim_key(0, JOB)->token), 0);
		if (watched_us == 0) {
			ck_assert_int_eq(sim_acquire(lock, 60000), 0);
		}
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
		ck_assert_int_eq(lock->core->reason, REDLOCK_ECANCELED);
	}
}

/* ---- Random schedules ------------------------------------------------------------------------ */

#define SCHEDULES 1500
#define TTL_MS 3000

static void disturb(struct sim_dice *dice, struct sim_client *client)
{
	unsigned node = (unsigned)dice_between(dice, 0, sim->node_count - 1);
	uint64_t for_us = dice_between(dice, 0, TTL_MS * MS);

	if (dice_chance(dice, 30)) {
		sim_break(client, node);
	} else {
		sim_silence(client, node, dice_chance(dice, 70) ? SIM_TO_SERVER : SIM_TO_CLIENT,
			    for_us);
	}
}

static struct sim_lock *random_holder(struct sim_dice *dice, uint64_t seed)
{
	static const char *const names[] = {JOB, SECOND_JOB};
	unsigned kind = (unsigned)dice_between(dice, 0, 3);
	const struct rlk_lock_config config = {.ttl_ms = TTL_MS,
					       .at_risk_ms = TTL_MS / 3,
					       .auto_renew = true,
					       .fence = kind == 1,
					       .shared = kind == 2};
	struct sim_lock *lock;

	scene_new((unsigned)dice_between(dice, 1, 5));
	snprintf(sim->label, sizeof sim->label, "revocation %" PRIu64, seed);
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim->servers[i].clock.ppm = (int64_t)dice_between(dice, 0, 18000) - 9000;
	}
	scene_enter();
	lock = scene_holding(sim_lock_new_all(alice, names, kind == 3 ? 2 : 1, &config));
	sim->jitter_us = dice_between(dice, 0, 50 * MS);
	sim->stray_percent = 50;
	sim->stray_max_us = TTL_MS * MS;
	for (unsigned steps = (unsigned)dice_between(dice, 1, 4); steps > 0; steps--) {
		disturb(dice, alice);
		sim_run(dice_between(dice, 0, TTL_MS * MS / 2));
	}
	return lock;
}

/* Returns how the revocation has ended, or UNTOLD if there was no lease left to revoke. */
static int play(uint64_t seed)
{
	struct sim_dice dice = dice_for(seed, 0);
	struct sim_lock *lock = random_holder(&dice, seed), *next;
	uint64_t works_until_us = 0, end_us = sim->now_us + 4 * MS * TTL_MS;

	if (!sim_held(lock)) {
		return UNTOLD;
	}
	next = sim_lock_new(scene_client(), lock->about[lock->about_count - 1]->name, NULL);
	ck_assert_int_eq(sim_acquire(next, 60000), 0);
	while (dice_chance(&dice, 60)) {
		disturb(&dice, bob);
	}
	start_revoking(lock->core->config.shared ? RLK_LEASE_OF_READERS
						 : lock->core->attempt->token,
		       lock->about_count);
	while (outcome == UNTOLD || (sim->now_us < end_us && !sim_held(next))) {
		works_until_us = sim_held(lock) ? lock->leases[0].until_us : works_until_us;
		ck_assert(sim_step());
		sim_fail_if(sim_held(next) &&
				    sim->now_us + UINT64_C(2) * RLK_EARLY_US < works_until_us,
			    "the next holder begins before the revoked lease has run out");
		sim_fail_if(outcome == 0 && works_until_us > free_us(),
			    "a revoked lease outlasts the time at which it was to be free");
	}
	sim_fail_if(outcome == 0 && lock->told[RLK_LOST] == 0, "a revoked holder is not told");
	return outcome;
}

TEST(no_revocation_gives_a_second_holder_and_one_that_succeeds_ends_the_lease)
{
	unsigned successes = 0, failures = 0;

	for (uint64_t seed = 0; seed < SCHEDULES; seed++) {
		int status = play(seed);

		successes += status == 0;
		failures += status == REDLOCK_ENOQUORUM;
	}
	ck_assert_uint_gt(successes, SCHEDULES / 4);
	ck_assert_uint_gt(failures, SCHEDULES / 20);
}
