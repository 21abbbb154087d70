/* scene_replies.c - "held", "free" and "no rival" each need replies that say so. */
#include "core/votes.h"
#include "scene.h"

/* ---- Held ------------------------------------------------------------------------------------ */

TEST(a_lock_that_is_queued_while_all_nodes_hang_reports_the_outage)
{
	for (unsigned is_new = 0; is_new < 2; is_new++) {
		struct sim_client *client;
		struct sim_lock *lock;

		scene(3);
		scene_pause(0, 3);
		client = is_new ? scene_client() : alice;
		scene_waiting(scene_lock(client));
		lock = scene_lock(client);
		ck_assert_int_eq(sim_acquired(lock, 100), REDLOCK_ENOQUORUM);
		ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_NONE), 0);
	}
}

TEST(a_lock_that_is_queued_while_all_nodes_answer_with_errors_reports_them)
{
	struct sim_lock *lock;

	scene(3);
	for (unsigned i = 0; i < 3; i++) {
		sim->servers[i].error_percent = 100;
	}
	scene_waiting(scene_lock(alice));
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 1000), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_ERROR), 3);
}

TEST(a_queued_wait_that_is_shorter_than_a_round_trip_reports_no_outage)
{
	scene(3);
	ck_assert_int_eq(sim_acquire(scene_lock(alice), 1000), 0);
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 1), REDLOCK_ETIMEDOUT);
}

TEST(a_lock_that_is_throttled_while_all_nodes_hang_reports_the_outage)
{
	scene_new(3);
	sim->config.pace = 1;
	scene_enter();
	scene_pause(0, 3);
	scene_waiting(scene_other(alice));
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 100), REDLOCK_ENOQUORUM);
}

TEST(locks_in_and_behind_the_queues_of_nodes_that_went_down_report_the_outage)
{
	struct sim_lock *first, *second;

	alice_holds(3, scene_lock);
	first = scene_in_line(scene_lock(bob));
	second = scene_lock(bob);
	ck_assert_int_eq(sim_acquired(second, 100), REDLOCK_ETIMEDOUT);
	scene_stop(0, 3, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_acquired(second, 100), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(rlk_votes_why_waiting(first->core), REDLOCK_ENOQUORUM);
}

TEST(earlier_contention_does_not_make_a_lock_held)
{
	struct sim_lock *holder = alice_holds(3, scene_lock);
	struct sim_lock *first = scene_in_line(scene_lock(bob)), *second = scene_lock(bob);

	ck_assert_int_eq(sim_cancel(first), 0);
	ck_assert_int_eq(sim_released(holder), REDLOCK_OK);
	scene_pause(0, 3);
	scene_waiting(first);
	ck_assert_int_eq(sim_acquire(second, 100), 0);
	ck_assert_int_eq(sim_cancel(first), 0);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

/* ---- Free ------------------------------------------------------------------------------------ */

/* In both surveys, two restarted nodes answer, and are reconnecting when the third one does. */
TEST(a_restarted_node_does_not_make_a_lock_free_by_losing_its_connection)
{
	alice_holds(3, scene_lock);
	scene_restart(0, 3, SIM_FORGETS_ALL);
	bob->from_us[0] = bob->from_us[1] = 20 * MS;
	bob->from_us[2] = 200 * MS;
	sim_peek(bob, JOB);
	for (unsigned survey = 0; survey < 2; survey++) {
		sim_run(170 * MS);
		sim_break(bob, 0);
		sim_break(bob, 1);
		sim_run(31 * MS);
	}
	scene_until(bob->answer != SIM_UNANSWERED);
	ck_assert_int_eq(bob->answer, SIM_UNKNOWN);
}

/* ---- Rivals ---------------------------------------------------------------------------------- */

static struct sim_lock *unless_held(struct sim_lock *lock, uint64_t wait_ms)
{
	sim_unless_held(lock);
	ck_assert_int_eq(sim_acquire(lock, wait_ms), 0);
	return lock;
}

/* Looks fail on the first @count nodes. */
static void forbid_looks(unsigned count)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim->servers[i].no_looks = i < count;
	}
}

TEST(a_job_whose_holder_cannot_be_read_fails_with_the_errors_of_the_nodes)
{
	static const struct {
		unsigned failing;
		uint64_t wait_ms;
		bool same_client;
	} rows[] = {{3, 60000, false}, {2, 60000, false}, {3, 100, false}, {3, 60000, true}};

	for (unsigned i = 0; i < COUNT(rows); i++) {
		struct sim_lock *lock;

		alice_holds(3, scene_lock);
		forbid_looks(rows[i].failing);
		lock = unless_held(scene_lock(rows[i].same_client ? alice : bob), rows[i].wait_ms);
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
		ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_ERROR), rows[i].failing);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 2 * S);
	}
}

TEST(looks_that_fail_briefly_or_on_a_minority_do_not_fail_a_job)
{
	struct sim_lock *lock;

	alice_holds(3, scene_lock);
	forbid_looks(3);
	lock = unless_held(scene_lock(bob), 60000);
	sim_run(100 * MS);
	forbid_looks(1);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_HELD), 2);
}

TEST(a_job_that_was_never_refused_need_not_read_the_holder)
{
	struct sim_lock *lock;

	scene(3);
	forbid_looks(3);
	scene_pause(0, 2);
	lock = unless_held(scene_lock(bob), 60000);
	sim_run(1 * S);
	scene_resume();
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
}

TEST(a_job_that_is_cut_off_after_a_refusal_does_not_run_when_the_keys_are_gone)
{
	struct sim_lock *lock;

	alice_holds(3, scene_lock);
	lock = unless_held(scene_lock(bob), 60000);
	scene_until(lock->core->acquiring.last_status == REDLOCK_EHELD);
	scene_pause(0, 3);
	sim_run(11 * S);
	ck_assert_int_eq(rlk_votes_why_waiting(lock->core), REDLOCK_ENOQUORUM);
	scene_resume();
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_EHELD);
}

/* One node is down, so the others cast no early votes. */
TEST(a_job_sees_an_attempt_go_on_nodes_that_may_not_vote_yet)
{
	struct sim_lock *lock;

	scene_new(3);
	for (unsigned i = 0; i < 3; i++) {
		sim_never_used(i);
	}
	scene_enter();
	scene_stop(2, 3, SIM_KEEPS_ALL);
	scene_taken(0, 1, 200);
	lock = unless_held(scene_lock(bob), 90000);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
}

static void unused_with_a_silent_node(void)
{
	scene_new(3);
	sim->config.max_ttl_ms = 10000;
	for (unsigned i = 0; i < 3; i++) {
		sim_never_used(i);
	}
	scene_pause(2, 3);
}

TEST(a_silent_node_does_not_make_an_attempt_look_like_a_short_lease)
{
	struct sim_lock *lock;

	unused_with_a_silent_node();
	scene_taken(0, 1, 100);
	lock = unless_held(scene_lock_ttl(scene_client(), 2000), 60000);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
}

/* A new client keeps its early votes for as long as it waits for the last node to connect. */
TEST(an_attempt_that_waits_for_its_last_early_vote_is_not_taken_for_a_lease)
{
	for (uint64_t later_us = 10 * MS; later_us < 2 * S; later_us += 200 * MS) {
		struct sim_lock *newcomer, *job;

		unused_with_a_silent_node();
		job = unless_held(scene_lock(scene_client()), 60000);
		sim_run(2 * S + later_us);
		newcomer = scene_lock(scene_client());
		ck_assert_int_eq(sim_acquired(newcomer, 0), REDLOCK_ENOQUORUM);
		scene_until(job->told[RLK_ACQUIRED] > 0);
		ck_assert_int_eq(job->status[RLK_ACQUIRED], REDLOCK_OK);
	}
}

TEST(nor_is_such_an_attempt_if_the_restart_guard_ends_meanwhile)
{
	for (uint64_t start_us = 9 * S; start_us < 10500 * MS; start_us += 100 * MS) {
		struct sim_lock *job;

		unused_with_a_silent_node();
		scene_client();
		sim_run(start_us);
		scene_taken(0, 1, 1900);
		job = unless_held(scene_lock(scene_client()), 60000);
		ck_assert_int_eq(sim_heard(job, RLK_ACQUIRED), REDLOCK_OK);
	}
}
