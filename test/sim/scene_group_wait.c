/* scene_group_wait.c - when witnesses are asked, and requests that wait for a confirmation. */
#include "scene_group.h"

static unsigned polls_within(uint64_t us, unsigned machine)
{
	unsigned before = the_group->witnesses[machine].asked;

	sim_run(us);
	return the_group->witnesses[machine].asked - before;
}

TEST(witnesses_are_asked_each_second_more_often_in_trouble_and_rarely_when_idle)
{
	scene_group(SIM_SENTINEL, 3);
	sim_client_close(bob);
	ck_assert_uint_eq(polls_within(20 * S, 1), 20);
	sim_run(20 * S);
	ck_assert_uint_eq(polls_within(100 * S, 1), 10);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	ck_assert_uint_eq(polls_within(5 * S, 1), 5);
	sim_group_stop(the_group, 0, SIM_KEEPS_ALL, false);
	the_group->witnesses[0].up = false;
	sim_run(2 * S);
	ck_assert_uint_eq(polls_within(5 * S, 1), 20);
	ck_assert_uint_eq(polls_within(5 * S, 0), 5);
	sim_run(30 * S);
	ck_assert_uint_eq(polls_within(10 * S, 1), 10);
}

TEST(an_error_of_the_master_brings_the_next_poll_forward)
{
	scene_group(SIM_CLUSTER, 3);
	sim_group_master(the_group, 0)->error_percent = 100;
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(polls_within(300 * MS, 1), 1);
}

/* ---- After the trust has lapsed -------------------------------------------------------------- */

enum change { NOTHING, CONNECTIONS_CLOSED, FAILOVER, OLD_MASTER_STAYS, OLD_MASTER_DIES, CHANGES };

static void make_change(enum change change)
{
	if (change == CONNECTIONS_CLOSED) {
		sim_break(alice, 0);
		for (unsigned i = 0; i < the_group->machines; i++) {
			the_group->witnesses[i].resets++;
		}
	} else if (change == FAILOVER) {
		scene_fail_over(1);
	} else if (change != NOTHING) {
		scene_depose();
		scene_cut_off(alice, 0, change == OLD_MASTER_DIES, 2 * HOUR);
	}
}

TEST(an_acquire_after_a_blocked_loop_needs_no_wait_whatever_has_changed)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		for (enum change change = 0; change < CHANGES; change++) {
			/* The loop stops between two polls, or in the middle of one. */
			for (uint64_t us = 985 * MS; us <= 993 * MS; us += MS) {
				scene_group(kind, 3);
				sim_run(us);
				sim_client_pause(alice);
				make_change(change);
				scene_block(alice, 20 * S);
				ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
			}
		}
	}
}

TEST(an_acquire_after_an_idle_hour_needs_no_wait_whatever_has_changed)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		for (enum change change = 0; change < CHANGES; change++) {
			scene_group(kind, 3);
			sim_run(HOUR / 2);
			make_change(change);
			sim_run(HOUR / 2);
			scene_until(sim_client_now(alice) < alice->nodes[0].term.trusted_until_us);
			sim_run(5 * S);
			sim->witness_lag_us = 400 * MS; /* Longer than the node timeout, in all. */
			ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
			ck_assert_uint_eq(sim->tally.deferred, 1);
		}
	}
}

TEST(an_acquire_succeeds_if_the_loop_is_blocked_between_the_call_and_the_flush)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	lock = scene_lock(alice);
	sim_silence(alice, 0, SIM_TO_SERVER, 4 * S);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	scene_block(alice, 4 * S);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
}

/* Returns Alice's lock, whose grant has arrived but is unread. */
static struct sim_lock *acquire_and_block(uint64_t for_us)
{
	struct sim_lock *lock = scene_lock(alice);

	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(MS / 2);
	sim_client_pause(alice);
	sim_run(for_us);
	return lock;
}

/* After a blocked loop, the driver reads before it runs the timers. */
static void read_before_timers(void)
{
	alice->paused = false;
	alice->wake_us = RLK_NEVER;
	sim_conn_wake(alice->links[0].conn);
}

TEST(a_deferred_answer_is_not_taken_for_silence)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	sim_run(1 * S); /* The node timeout now comes before the next poll. */
	lock = scene_lock(alice);
	/* The loop is blocked in the last step of the timeout, for which there is no excuse. */
	sim_silence(alice, 0, SIM_TO_CLIENT, 450 * MS);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(400 * MS);
	sim_client_pause(alice);
	sim_run(4 * S);
	read_before_timers();
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	ck_assert_uint_eq(alice->nodes[0].counts.silences, 0);
}

/* Returns Alice's lock, whose grant waits for witnesses that take a second. */
static struct sim_lock *deferred_grant(void)
{
	struct sim_lock *lock = scene_lock(alice);

	scene_block(alice, 4 * S);
	sim->witness_lag_us = 500 * MS;
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(10 * MS);
	ck_assert_ptr_nonnull(alice->nodes[0].term.deferred);
	return lock;
}

TEST(a_blocked_loop_does_not_use_up_the_wait_for_a_confirmation)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	lock = deferred_grant();
	scene_block(alice, 4 * S);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	ck_assert(!alice->links[0].doubted);
}

TEST(a_deferred_grant_of_a_deposed_master_never_counts)
{
	scene_group(SIM_SENTINEL, 3);
	sim_client_pause(alice);
	scene_depose();
	sim_run(TERM_GUARD_US);
	scene_holding(scene_renewed(bob));
	ck_assert_int_eq(sim_heard(deferred_grant(), RLK_ACQUIRED), REDLOCK_EHELD);
}

TEST(a_client_closes_while_an_answer_is_deferred)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	lock = deferred_grant();
	sim_client_close(alice);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ECLOSED);
	scene_until(alice->stopped);
	ck_assert_int_eq(scene_try(bob), REDLOCK_OK);
}

TEST(a_group_is_removed_while_an_answer_is_deferred)
{
	scene_group_new(SIM_SENTINEL, 3, 2);
	sim->lists = sim_lists(1, 2);
	alice = scene_client();
	ck_assert(sim_move(alice, 2, 0));
	sim_run(6 * S);
	scene_block(alice, 4 * S);
	sim->witness_lag_us = 500 * MS;
	sim_survey(alice, JOB);
	sim_run(10 * MS);
	ck_assert_ptr_nonnull(alice->nodes[0].term.deferred);
	sim_run(200 * MS);
	ck_assert(alice->nodes[0].left);
	ck_assert_int_eq(alice->answer, SIM_FREE);
	ck_assert_uint_eq(polls_within(60 * S, 0), 0);
}

TEST(an_answer_that_cannot_be_deferred_for_lack_of_memory_does_not_count)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	/* After this, only the deferral allocates memory for an answer. */
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	lock = scene_lock(alice);
	scene_block(alice, 4 * S);
	scene_cut_off(alice, 1, 3, 1 * S);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(MS / 2);
	alice->fail_percent = 100;
	sim_run(10 * MS);
	ck_assert(!sim_held(lock));
	ck_assert_uint_eq(alice->nodes[0].counts.downs, 1);
	alice->fail_percent = 0;
	sim_lock_free(lock);
	sim_run(2 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

/* ---- Without a confirmation ------------------------------------------------------------------ */

TEST(a_blocked_loop_does_not_prolong_a_wait_that_begins_after_it)
{
	struct sim_lock *lock;
	uint64_t resumed_us;

	scene_group(SIM_SENTINEL, 3);
	lock = acquire_and_block(5 * S);
	scene_cut_off(alice, 1, 3, HOUR);
	resumed_us = sim->now_us;
	read_before_timers();
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(sim->now_us - resumed_us, sim->config.connect_timeout_ms * MS);
}

TEST(an_unconfirmed_master_does_not_show_that_a_rival_is_gone)
{
	struct sim_lock *rival, *lock;

	scene_group(SIM_SENTINEL, 3);
	rival = scene_holding(scene_lock(bob));
	lock = scene_lock(alice);
	sim_unless_held(lock);
	ck_assert_int_eq(sim_acquire(lock, REDLOCK_WAIT_FOREVER), 0);
	scene_until(lock->unless_held->rival.key.held);
	sim_client_pause(alice);
	ck_assert_int_eq(sim_released(rival), REDLOCK_OK);
	for (unsigned looks = 0; looks < 3; looks++) {
		scene_block(alice, 4 * S);
		scene_cut_off(alice, 1, 3, sim->config.connect_timeout_ms * MS + 2 * S);
		scene_until(alice->nodes[0].term.deferred != NULL);
		scene_until(alice->nodes[0].state != RLK_UP);
		scene_until(alice->nodes[0].state == RLK_UP);
		ck_assert(rlk_lock_wants(lock->core));
	}
	/* The rival may have run the job meanwhile. */
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}

TEST(an_unconfirmed_group_costs_a_mixed_list_no_time)
{
	struct sim_lock *lock;

	scene_group_new(SIM_SENTINEL, 3, 3);
	scene_enter();
	scene_cut_off(alice, 1, 3, HOUR);
	lock = scene_lock(alice);
	for (unsigned i = 0; i < 40; i++) {
		ck_assert_uint_eq(scene_took_us(scene_holding(lock), RLK_ACQUIRED), 2 * MS);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		sim_run(300 * MS);
	}
	sim_stop(2, SIM_KEEPS_ALL, false);
	for (unsigned i = 0; i < 40; i++) {
		sim_run(300 * MS);
		ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
		/* Two rounds, because it tries to connect to node 2 first. */
		ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), 6 * MS);
	}
}

TEST(witnesses_that_refuse_connections_fail_an_acquire_at_once)
{
	scene_group_new(SIM_SENTINEL, 3, 1);
	the_group->witnesses[1].up = the_group->witnesses[2].up = false;
	ck_assert_int_eq(scene_try(scene_client()), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(sim_elapsed_us(), 2 * MS);
}
