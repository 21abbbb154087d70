/* scene_group.c - the four rules for the master of a group: majority, trust, term and carry-over.
 */
#include "scene_group.h"

struct sim_group *the_group;

struct sim_url *scene_group_new(enum sim_group_kind kind, unsigned machines, unsigned places)
{
	scene_new(places);
	sim->config.max_ttl_ms = 10000;
	the_group = sim_group_new(kind, machines, kind == SIM_CLUSTER ? 3 : 1);
	return sim_url_new(the_group, 0, 1);
}

void scene_group(enum sim_group_kind kind, unsigned machines)
{
	scene_group_new(kind, machines, 1);
	scene_enter();
}

void scene_fail_over(unsigned host)
{
	sim_group_fail_over(the_group, 0, host);
	sim_group_settle(the_group);
}

void scene_depose(void)
{
	sim_group_fail_over(the_group, 0, 1);
	for (unsigned i = 1; i < the_group->machines; i++) {
		sim_group_learn(the_group, i);
	}
}

void scene_cut_off(struct sim_client *client, unsigned from, unsigned to, uint64_t for_us)
{
	for (; from < to; from++) {
		sim_group_cut(client, the_group, from, for_us);
	}
}

static void on_unblocked(void *client)
{
	sim_client_resume(client);
}

void scene_block(struct sim_client *client, uint64_t for_us)
{
	sim_client_pause(client);
	sim_run(for_us);
	sim_at(sim->now_us, on_unblocked, client);
}

int scene_try(struct sim_client *client)
{
	struct sim_lock *lock = scene_lock(client);
	int status = sim_acquired(lock, 0);

	if (status == REDLOCK_OK) {
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	}
	sim_lock_free(lock);
	return status;
}

/* ---- Majority -------------------------------------------------------------------------------- */

TEST(a_lock_on_a_group_takes_one_round_trip)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		scene_group(kind, 3);
		sim_run(10 * S);
		ck_assert_uint_eq(scene_took_us(scene_holding(scene_lock(alice)), RLK_ACQUIRED),
				  2 * MS);
		ck_assert_int_eq(scene_try(bob), REDLOCK_EHELD);
	}
}

TEST(a_master_needs_more_than_half_of_the_witnesses)
{
	for (unsigned machines = 3; machines <= 6; machines++) {
		scene_group(SIM_SENTINEL, machines);
		scene_cut_off(alice, machines / 2, machines, HOUR);
		scene_cut_off(bob, machines / 2 + 1, machines, HOUR);
		sim_run(10 * S);
		ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
		ck_assert_int_eq(scene_try(bob), REDLOCK_OK);
	}
}

TEST(witnesses_that_name_one_master_in_different_epochs_do_not_agree)
{
	scene_group(SIM_SENTINEL, 3);
	scene_depose();
	sim_group_fail_over(the_group, 0, 0);
	sim_group_learn(the_group, 2);
	sim_run(2 * TERM_GUARD_US);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
}

/* ---- Trust ----------------------------------------------------------------------------------- */

TEST(a_holder_that_is_cut_off_with_the_old_master_stops_before_the_next_one_starts)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		struct sim_lock *lock;

		scene_group(kind, 3);
		lock = scene_holding(scene_renewed(alice));
		scene_cut_off(alice, 1, 3, HOUR);
		scene_cut_off(bob, 0, 1, HOUR);
		scene_depose();
		ck_assert_uint_lt(scene_until_had_us(scene_waiting(scene_renewed(bob))),
				  TERM_GUARD_US);
		ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_EEXPIRED);
		ck_assert_int_eq(sim_acquired(lock, 80000), REDLOCK_ENOQUORUM);
	}
}

/* The witnesses are asked at 0 and 2 s, and answer 400 ms later. With 1 % of drift and 2 ms, the
 * older answer of the majority counts until 2.968 s. The command leaves well before that. */
static int try_with_answer_at(uint64_t read_us)
{
	scene_group_new(SIM_SENTINEL, 3, 1);
	sim->witness_lag_us = 199 * MS;
	alice = scene_client();
	sim_run(500 * MS);
	scene_cut_off(alice, 1, 3, HOUR);
	sim_run(2200 * MS);
	alice->to_us[0] = read_us - sim_elapsed_us() - MS;
	return sim_acquired(scene_lock(alice), 0);
}

TEST(an_answer_counts_only_if_it_is_read_within_3_s_less_drift_of_asking_the_majority)
{
	ck_assert_int_eq(try_with_answer_at(2967 * MS), REDLOCK_OK);
	ck_assert_int_eq(try_with_answer_at(2968 * MS), REDLOCK_ENOQUORUM);
}

TEST(a_cluster_master_that_reports_a_later_epoch_is_not_trusted_on_an_old_connection)
{
	scene_group(SIM_CLUSTER, 5);
	scene_holding(scene_lock(alice));
	sim_group_fail_over(the_group, 0, 1);
	sim_group_learn(the_group, 0);
	sim_group_replicate(the_group, 0, 0);
	sim_group_fail_over(the_group, 0, 0); /* The majority has heard of neither. */
	sim_run(1 * S);
	ck_assert_int_eq(scene_try(bob), REDLOCK_ENOQUORUM);
}

/* ---- Term ------------------------------------------------------------------------------------ */

/* A new client begins the term, and gets its first lock so much later. */
static void assert_first_lock_after(uint64_t us)
{
	uint64_t took_us = scene_until_had_us(scene_waiting(scene_lock(scene_client())));

	ck_assert_uint_gt(took_us, us);
	ck_assert_uint_lt(took_us, us + 600 * MS);
}

TEST(a_new_master_grants_nothing_for_3_s_and_the_longest_ttl_even_if_it_is_durable)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		for (unsigned durable = 0; durable < 3; durable++) {
			scene_group_new(kind, 3, 1);
			sim->config.durable = durable > 0;
			sim->config.guard = durable < 2;
			sim_sync_writes(sim_group_server(the_group, 0, 1)->index);
			scene_fail_over(1);
			sim_run(HOUR);
			assert_first_lock_after(13 * S);
		}
	}
}

TEST(a_master_that_returns_in_a_later_epoch_begins_a_new_term)
{
	scene_group(SIM_SENTINEL, 3);
	sim_client_pause(alice);
	scene_depose();
	sim_run(TERM_GUARD_US);
	scene_holding(scene_lock(bob));
	scene_fail_over(0); /* It has kept its data and its connection to Alice. */
	sim_client_resume(alice);
	ck_assert_uint_gt(scene_until_had_us(scene_waiting(scene_lock(alice))), 13 * S);
}

TEST(the_master_of_a_group_never_votes_early)
{
	scene_group_new(SIM_SENTINEL, 3, 1);
	sim_never_used(sim_group_master(the_group, 0)->index);
	sim_group_master(the_group, 0)->is_local = true;
	assert_first_lock_after(13 * S);
}

TEST(an_admitted_group_still_waits_for_3_s)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		scene_group_new(kind, 3, 1);
		sim_never_used(sim_group_master(the_group, 0)->index);
		scene_enter();
		ck_assert(sim_group_admit(the_group, 0));
		assert_first_lock_after(3 * S);
		ck_assert_int_eq(scene_try(alice), REDLOCK_EHELD); /* She has noticed it, too. */
	}
}

TEST(a_moved_slot_begins_a_term_and_an_unrelated_slot_does_not)
{
	scene_group(SIM_CLUSTER, 3);
	sim_group_raise_epoch(the_group, 0);
	sim_group_settle(the_group);
	sim_run(1100 * MS);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	sim_group_move_slot(the_group, 0, 2);
	assert_first_lock_after(13 * S);
}

TEST(a_slot_that_returns_after_a_failover_does_not_bring_back_its_old_term)
{
	scene_group(SIM_CLUSTER, 3);
	sim_group_move_slot(the_group, 0, 1);
	sim_group_replicate(the_group, 0, 2); /* This copy still has the first master's term. */
	sim_group_settle(the_group);
	sim_run(TERM_GUARD_US);
	scene_holding(scene_lock(alice));
	scene_fail_over(2);
	sim_group_move_slot(the_group, 0, 0);
	sim_group_settle(the_group);
	assert_first_lock_after(13 * S);
}

TEST(a_running_client_continues_a_term_even_if_a_new_client_comes_first)
{
	struct sim_client *carol;

	scene_group(SIM_CLUSTER, 3);
	sim_group_raise_epoch(the_group, 0);
	sim_group_settle(the_group);
	carol = scene_client();
	ck_assert_int_eq(scene_try(carol), REDLOCK_ENOQUORUM);
	sim_run(2 * S);
	ck_assert_int_eq(scene_try(carol), REDLOCK_OK);
}

TEST(a_master_that_wins_a_tie_of_epochs_begins_a_new_term)
{
	scene_group(SIM_CLUSTER, 3);
	sim_client_pause(alice);
	scene_depose();
	sim_run(TERM_GUARD_US);
	scene_holding(scene_lock(bob));
	sim_client_pause(bob);
	sim_group_win_back(the_group, 0, 0);
	sim_group_settle(the_group);
	sim_client_resume(alice);
	ck_assert_uint_gt(scene_until_had_us(scene_waiting(scene_lock(alice))), 13 * S);
}

TEST(an_idle_client_notices_that_its_master_has_been_a_replica)
{
	unsigned master;

	scene_group(SIM_SENTINEL, 3);
	master = sim_group_master(the_group, 0)->index;
	sim_run(41 * S);
	scene_holding(scene_lock(alice));
	sim_demote(master);
	sim_run(3 * S);
	sim_promote(master, SIM_FORGETS_ALL);
	ck_assert_int_eq(scene_try(bob), REDLOCK_ENOQUORUM);
}

TEST(a_client_that_returns_to_a_master_in_the_same_epoch_begins_a_new_term)
{
	static void (*const moves[])(struct sim_group *, unsigned) = {sim_group_repoint,
								      sim_group_pass_address};

	for (unsigned i = 0; i < 2; i++) {
		scene_group(SIM_SENTINEL, 3);
		for (unsigned host = 2; host-- > 0;) {
			moves[i](the_group, host);
			for (unsigned machine = 0; machine < 3; machine++) {
				sim_group_learn(the_group, machine);
			}
			sim_run(12 * S);
			ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
			sim_run(3 * S);
			ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		}
	}
}

TEST(in_epoch_0_a_sentinel_without_the_run_id_vouches_for_no_master)
{
	scene_group(SIM_SENTINEL, 3);
	for (unsigned i = 1; i < 3; i++) {
		the_group->witnesses[i].blind_until_us = sim->now_us + 8 * S;
	}
	sim_run(4 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	sim_run(6 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(a_client_that_logs_in_to_another_process_needs_no_run_id_from_the_sentinels)
{
	scene_group(SIM_SENTINEL, 3);
	sim_client_pause(bob);
	sim_run(20 * S);
	for (unsigned i = 0; i < 3; i++) {
		the_group->witnesses[i].blind_until_us = RLK_NEVER;
	}
	scene_depose();
	sim_run(TERM_GUARD_US);
	sim_group_server(the_group, 0, 0)->data.term.epoch = the_group->epoch;
	sim_group_pass_address(the_group, 0);
	sim_client_pause(alice);
	sim_group_settle(the_group);
	sim_run(4 * S);
	sim_client_resume(alice);
	sim_run(2 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
}

TEST(fencing_tokens_rise_above_the_last_that_a_deposed_master_could_grant)
{
	uint64_t fence;

	scene_group(SIM_SENTINEL, 3);
	scene_cut_off(alice, 1, 3, HOUR);
	scene_depose();
	sim_run(2900 * MS);
	alice->wall.base_us += RLK_FENCE_DELTA_US;
	fence = sim_fence(scene_holding(scene_fenced(alice)));
	sim_run(TERM_GUARD_US);
	ck_assert_uint_gt(sim_fence(scene_holding(scene_fenced(bob))), fence);
}

/* ---- Carry-over ------------------------------------------------------------------------------ */

TEST(a_holder_keeps_its_lease_through_failovers_there_and_back)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		struct sim_lock *lock;

		scene_group(kind, 3);
		lock = scene_holding(scene_renewed(alice));
		scene_waiting(scene_lock(bob));
		for (unsigned i = 1; i <= 4; i++) {
			scene_fail_over(i % 2);
			sim_run(7 * S * i);
		}
		ck_assert(sim_held(lock));
		ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
	}
}

TEST(a_lease_is_not_carried_over_if_its_old_key_expires_while_the_old_master_is_trusted)
{
	struct sim_lock *lock;

	scene_group(SIM_SENTINEL, 3);
	lock = scene_holding(scene_lock(alice));
	sim_run(8 * S);
	scene_cut_off(bob, 1, 3, HOUR);
	scene_depose();
	sim_run(1100 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	sim_run(1 * S);
	scene_holding(scene_lock(bob));
}

TEST(three_voters_outlive_the_crash_of_a_master_and_may_share_a_server)
{
	struct sim_lock *lock;

	scene_group_new(SIM_CLUSTER, 5, 3);
	sim_url_new(the_group, 0, 3);
	scene_enter();
	lock = scene_holding(scene_renewed(alice));
	sim_group_stop(the_group, 0, SIM_FORGETS_ALL, false);
	scene_holding(scene_other(bob));
	scene_fail_over(1);
	sim_run(TERM_GUARD_US);
	sim_group_stop(the_group, 2, SIM_FORGETS_ALL, false);
	sim_run(TERM_GUARD_US);
	ck_assert(sim_held(lock));
}

/* A group has no early votes, so an attempt on it never waits for a further node. */
TEST(a_job_is_not_repeated_after_keys_that_outlasted_an_attempt_on_a_new_master)
{
	struct sim_lock *first, *second;

	scene_group_new(SIM_CLUSTER, 5, 3);
	sim_url_new(the_group, 0, 3);
	scene_enter();
	first = scene_holding(scene_renewed(alice));
	sim_group_replicate(the_group, 0, 1);
	scene_fail_over(1);
	sim_group_stop(the_group, 2, SIM_KEEPS_ALL, false);
	sim_run(2 * S);
	second = scene_lock(bob);
	sim_unless_held(second);
	ck_assert_int_eq(sim_acquire(second, 60000), 0);
	sim_run(1500 * MS);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}
