/* scene_job.c - Alice and Bob start a job that only one of them is to run. */
#include "core/validity.h"
#include "core/votes.h"
#include "job.h"
#include "scene_lists.h"

#define TIMEOUT_US (500 * MS)

static struct sim_job *job_once(uint64_t once_ms)
{
	return sim_job_new(JOB, 10000, once_ms, 100 * MS);
}

static struct sim_lock *unless_held(struct sim_client *client)
{
	struct sim_lock *lock = scene_lock(client);

	sim_unless_held(lock);
	return lock;
}

TEST(a_job_is_skipped_when_another_owner_has_lasted_a_node_timeout)
{
	struct sim_lock *lock;

	alice_holds(3, scene_lock);
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_EHELD);
	ck_assert_uint_ge(scene_took_us(lock, RLK_ACQUIRED), TIMEOUT_US);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), TIMEOUT_US + 20 * MS);
	ck_assert_uint_eq(scene_tickets(), 0);
}

TEST(a_job_is_not_skipped_for_an_attempt_that_is_released)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 400);
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_OK);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), TIMEOUT_US + 20 * MS);
}

/* While node 1 has the key, only the frozen node could tell whether it is part of a lease. */
TEST(a_node_that_freezes_during_a_short_doubt_does_not_delay_the_job)
{
	for (uint32_t keys_ms = 15; keys_ms <= 60; keys_ms += 15) {
		struct sim_lock *lock;

		scene(3);
		scene_taken(1, 3, keys_ms);
		lock = unless_held(bob);
		ck_assert_int_eq(sim_acquire(lock, 60000), 0);
		sim_run(14 * MS);
		sim_pause(2);
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), TIMEOUT_US / 2);
	}
}

TEST(a_quorum_ends_a_long_doubt_without_a_slow_node)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 400);
	bob->from_us[2] = 300 * MS;
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_OK);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), TIMEOUT_US + 20 * MS);
}

TEST(a_node_that_becomes_slow_during_a_doubt_can_still_confirm_the_holder)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 2, 10000);
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquire(lock, 60000), 0);
	sim_run(14 * MS);
	bob->from_us[0] = 300 * MS;
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 4 * TIMEOUT_US);
}

/* Bob's only attempts were made during the restart guard, because the other owner's key holds him
 * back afterward. */
TEST(a_job_that_finds_the_winner_no_longer_reports_an_outage)
{
	struct sim_lock *lock;

	scene_guarded(1);
	scene_restart(0, 1, SIM_FORGETS_ALL);
	lock = unless_held(bob);
	bob->core.config.node_timeout_ms = 3000;
	ck_assert_int_eq(sim_acquire(lock, 60000), 0);
	sim_run(9 * S);
	ck_assert_int_eq(rlk_votes_why_waiting(lock->core), REDLOCK_ENOQUORUM);
	scene_taken(0, 1, 10000);
	sim_run(2500 * MS);
	ck_assert(rlk_lock_wants(lock->core));
	ck_assert_int_eq(rlk_votes_why_waiting(lock->core), REDLOCK_EHELD);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_HELD), 1);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
}

/* The other keys are on two of five nodes, and two more nodes have a third owner. */
TEST(a_job_is_not_skipped_for_keys_on_a_minority)
{
	struct sim_lock *lock;

	scene(5);
	scene_taken(0, 2, 5000);
	sim_plant(2, JOB, "a third", 5000);
	sim_plant(3, JOB, "a third", 5000);
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_OK);
}

/* Alice cannot tell whether her first attempt will still set its keys. If it did, and she had given
 * up, Bob would take these keys for a lease. So she waits until the other owner must have renewed.
 */
TEST(a_job_is_not_skipped_while_its_own_keys_may_be_a_quorum)
{
	struct sim_lock *lock;

	scene(3);
	sim->stray_percent = 100;
	sim->stray_min_us = sim->stray_max_us = 3 * S;
	scene_taken(0, 3, 90000);
	lock = unless_held(alice);
	ck_assert_int_eq(sim_acquire(lock, 100000), 0);
	scene_break(0, 3);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
	ck_assert_uint_ge(scene_took_us(lock, RLK_ACQUIRED), rlk_us(sim->config.max_ttl_ms));
}

/* Her releases may have missed their servers, so the keys that she sees could be her own. */
TEST(nor_is_a_job_skipped_at_once_after_addresses_have_changed_places)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 90000);
	lock = unless_held(alice);
	ck_assert_int_eq(sim_acquire(lock, 100000), 0);
	sim_run(100 * MS);
	alice->leads_to[0] = 1;
	alice->leads_to[1] = 0;
	scene_break(0, 2);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
	ck_assert_uint_ge(scene_took_us(lock, RLK_ACQUIRED), rlk_us(sim->config.max_ttl_ms));
}

TEST(a_job_that_waited_behind_a_possible_lease_does_not_run)
{
	struct sim_job *job;
	struct sim_contender *late;

	scene_guarded(3);
	job = job_once(10000);
	sim_job_start(job, 0, alice, 60000);
	sim_run(1 * S);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	scene_restart(1, 2, SIM_FORGETS_ALL);
	late = sim_job_start(job, 1, bob, 60000);
	ck_assert_int_eq(sim_heard(late->lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	sim_run(20 * S);
	ck_assert_uint_eq(job->runs, 1);
}

TEST(nor_is_it_handed_that_lease_by_a_lock_of_its_own_client)
{
	struct sim_lock *first = alice_holds(3, scene_lock), *late = unless_held(alice);

	sim_sync_writes(1);
	scene_stop(1, 3, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_acquire(late, 60000), 0);
	sim_run(6 * S);
	scene_start(1, 2);
	scene_until(alice->nodes[1].state == RLK_UP);
	ck_assert_uint_eq(late->pending[RLK_ACQUIRED], 1);
	scene_let_go(first);
	ck_assert_int_eq(sim_heard(late, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

/* Two clients with both lists have split the votes, so neither has won. */
TEST(a_job_is_not_skipped_for_owners_that_have_one_list_each)
{
	scene_begin_old();
	scene_move(bob, OLD, NEW);
	for (unsigned i = 0; i < 6; i++) {
		sim_plant(i, JOB, i < 3 ? OTHER : "a third owner", 1500);
	}
	ck_assert_int_eq(sim_acquired(unless_held(bob), 60000), REDLOCK_OK);
}

/* The lease is on nodes 1 and 2, and node 2 is down. The keys on node 0 could be a lease just as
 * well, but none of them lasts a node timeout. */
TEST(a_possible_lease_is_not_hidden_by_a_series_of_attempts)
{
	static const char *const attempts[] = {"first", "second", "third"};
	struct sim_lock *lock;
	unsigned i;

	scene(3);
	scene_taken(1, 3, 3500);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	lock = unless_held(bob);
	ck_assert_int_eq(sim_acquire(lock, 60000), 0);
	for (i = 0; i < 15; i++) {
		sim_plant(0, JOB, attempts[i % COUNT(attempts)], 250);
		sim_run(240 * MS);
	}
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_EHELD);
}

static struct sim_lock *bob_waits(void)
{
	struct sim_lock *lock = unless_held(bob);

	ck_assert_int_eq(sim_acquire(lock, 60000), 0);
	sim_run(100 * MS);
	return lock;
}

/* Node 2 is down. Bob finds a lease on one node, which then hangs, and an attempt on the other. */
TEST(a_possible_lease_is_not_forgotten_when_an_attempt_is_released)
{
	for (unsigned node = 0; node < 2; node++) {
		struct sim_lock *lock;

		scene(3);
		scene_taken(node, node + 1, 10000);
		sim_plant(1 - node, JOB, "an attempt", 200);
		scene_stop(2, 3, SIM_KEEPS_ALL);
		lock = bob_waits();
		sim_pause(node);
		sim_run(11 * S);
		sim_resume(node);
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	}
}

TEST(a_job_runs_after_a_series_of_attempts_that_each_had_a_quorum)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 400);
	lock = bob_waits();
	for (unsigned i = 0; i < 20; i++) {
		for (unsigned node = 0; node < 3; node++) {
			sim_plant(node, JOB, i % 2 == 0 ? "even" : "odd", 400);
		}
		sim_run(300 * MS);
	}
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
}

/* Bob sees an attempt on a quorum, is cut off, and then sees only the last moment of a lease. */
TEST(a_new_owner_does_not_shorten_a_doubt_that_may_have_been_about_its_lease)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 200);
	lock = bob_waits();
	for (unsigned node = 0; node < 3; node++) {
		sim_plant(node, JOB, "the winner", 20000);
		sim_pause(node);
	}
	sim_run(3 * S);
	scene_resume();
	scene_until(lock->unless_held->rival.key.owner_len == strlen("the winner"));
	for (unsigned node = 0; node < 3; node++) {
		sim_plant(node, JOB, "the winner", 1);
	}
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

TEST(without_a_wait_a_job_is_skipped_only_for_a_confirmed_holder)
{
	static const struct {
		const char *second_owner; /* NULL if that node is down. */
		uint32_t lasts_ms;
		int status;
		uint64_t within_us;
	} rows[] = {
		{"first", 9000, REDLOCK_EHELD, TIMEOUT_US + 50 * MS},
		{"first", 200, REDLOCK_ETIMEDOUT, TIMEOUT_US},
		{"second", 9000, REDLOCK_ETIMEDOUT, 50 * MS},
		{NULL, 9000, REDLOCK_ETIMEDOUT, 4 * TIMEOUT_US + 50 * MS},
	};

	for (unsigned i = 0; i < COUNT(rows); i++) {
		struct sim_lock *lock;

		scene(3);
		sim_plant(0, JOB, "first", rows[i].lasts_ms);
		if (rows[i].second_owner != NULL) {
			sim_plant(1, JOB, rows[i].second_owner, rows[i].lasts_ms);
		} else {
			scene_stop(1, 2, SIM_KEEPS_ALL);
		}
		lock = unless_held(bob);
		ck_assert_int_eq(sim_acquired(lock, 0), rows[i].status);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), rows[i].within_us);
	}
}

/* Node 2 is down. Bob finds an attempt's key on node 1, which then hangs. Meanwhile another owner
 * has the key on node 0, for much longer than an attempt would. */
static struct sim_lock *waits_for_an_unreadable_rival(uint32_t winner_ms)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(1, 2, 300);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	lock = bob_waits();
	sim_pause(1);
	sim_plant(0, JOB, "the winner", winner_ms);
	sim_run(3 * S);
	return lock;
}

TEST(a_possible_lease_is_not_hidden_by_a_rival_that_cannot_be_read)
{
	struct sim_lock *lock = waits_for_an_unreadable_rival(2800);

	sim_resume(1);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_EHELD);
}

TEST(a_job_is_skipped_for_a_lease_that_began_behind_an_unreadable_rival)
{
	struct sim_lock *lock = waits_for_an_unreadable_rival(10000);

	sim_plant(1, JOB, "the winner", 7000);
	sim_resume(1);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
}

/* The key is visible only briefly before the node is replaced, and again after its repair. */
TEST(a_possible_lease_keeps_its_age_while_a_node_has_lost_its_key)
{
	struct sim_lock *lock;

	scene_guarded(1);
	scene_taken(0, 1, 10000);
	lock = bob_waits();
	sim_replace(0, SIM_FORGETS_ALL, 3600 * S);
	bob->links[0].seen.number = 0; /* Bob does not recognize the replacement. */
	bob->nodes[0].occupant = (struct rlk_occupant){.born_us = 0};
	bob->links[0].met = (struct sim_acquaintance){0};
	sim_run(6 * S);
	scene_taken(0, 1, 600);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_EHELD);
}

/* Node 2 is down. The key is lost with node 1, and much later the holder restores it on node 0. */
TEST(a_possible_lease_keeps_its_age_when_its_key_appears_on_another_node)
{
	struct sim_lock *lock;

	scene_guarded(3);
	scene_taken(1, 3, 10000);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	lock = bob_waits();
	sim_replace(1, SIM_FORGETS_ALL, 3600 * S);
	bob->links[1].seen.number = 0;
	sim_run(6 * S);
	scene_taken(0, 1, 510);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

/* Bob has seen the other owner once, and is then cut off until its keys have expired. */
TEST(nor_does_a_job_that_could_not_look_for_long)
{
	struct sim_lock *lock;

	scene(3);
	scene_taken(0, 3, 6000);
	lock = bob_waits();
	sim_client_pause(bob);
	sim_run(7 * S);
	sim_client_resume(bob);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(lock->core->reason, REDLOCK_EHELD);
}

TEST(a_job_is_protected_for_the_time_of_once_and_no_longer)
{
	struct sim_job *job;

	scene(3);
	job = job_once(30000);
	sim_job_start(job, 0, alice, 60000);
	sim_run(28 * S);
	sim_job_start(job, 1, bob, 60000);
	sim_run(3 * S);
	ck_assert_int_eq(job->contenders[1].fate, SIM_SKIPS);
	ck_assert_uint_eq(scene_keys(), 0);
}

/* Alice runs again just before Bob wins, but her loop may not have told her of the loss yet. */
TEST(a_job_is_not_protected_by_a_lease_that_expired_during_a_pause)
{
	struct sim_contender *first, *second;
	struct sim_job *job;
	unsigned i, untold = 0;

	for (i = 0; i < 8; i++) {
		scene(3);
		job = job_once(30000);
		job->fails = true;
		first = sim_job_start(job, 0, alice, 60000);
		sim_run(1 * S);
		sim_client_pause(alice);
		sim_run(10 * S);
		second = sim_job_start(job, 1, bob, 60000);
		scene_until(sim_held(second->lock));
		alice->dice = dice_for(i, 0); /* They decide when her loop turns. */
		sim_client_resume(alice);
		scene_until(job->runs == 2);
		untold += first->lock->told[RLK_LOST] == 0;
		ck_assert(!sim_held(first->lock));
	}
	ck_assert_uint_gt(untold, 0);
}

TEST(a_signal_after_the_job_leaves_its_lease_in_place)
{
	struct sim_job *job;

	scene(3);
	job = job_once(30000);
	job->fails = true;
	sim_job_start(job, 0, alice, 60000);
	sim_run(1 * S);
	sim_job_interrupt(&job->contenders[0]);
	sim_run(2 * S);
	sim_job_start(job, 1, bob, 60000);
	sim_run(1 * S);
	ck_assert_int_eq(job->contenders[1].fate, SIM_SKIPS);
}

/* Bob cannot take his ticket back while the node is a replica, and stops trying after a TTL.
 * Alice's release then reserves the key for that ticket, under a token that he has forgotten. */
TEST(a_job_is_not_skipped_for_a_reservation_of_its_own)
{
	for (uint64_t outage_us = 1 * S; outage_us < 1500 * MS; outage_us += 50 * MS) {
		struct sim_lock *lock;

		scene_new(1);
		sim->config.node_timeout_ms = 20;
		sim->config.reconnect_min_ms = sim->config.reconnect_max_ms = 10;
		sim->config.guard = false;
		scene_enter();
		scene_taken(0, 1, 400);
		/* This wait subscribes Bob, so that his next acquire joins the queue at once. */
		ck_assert_int_eq(sim_acquired(scene_lock(bob), 100), REDLOCK_ETIMEDOUT);
		sim_run(10 * MS);
		lock = scene_lock_ttl(bob, 400);
		sim_unless_held(lock);
		ck_assert_int_eq(sim_acquire(lock, 60000), 0);
		scene_until(scene_tickets() == 1);
		sim_demote(0);
		sim_run(outage_us);
		sim_promote(0, SIM_KEEPS_ALL);
		sim_run(50 * MS);
		ck_assert_uint_eq(scene_tickets(), 1);
		sim_released(scene_holding(scene_lock(alice)));
		sim_run(1 * S);
		ck_assert_int_eq(lock->status[RLK_ACQUIRED], REDLOCK_ENOQUORUM);
	}
}
