/* scene_hold.c - holding a lease: renewal, risk, and the end by the clock. */
#include "scene.h"

static struct sim_lock *renewed_ttl(struct sim_client *client, const char *resource,
				    uint32_t ttl_ms, uint32_t at_risk_ms)
{
	return sim_lock_new(client, resource,
			    &(struct rlk_lock_config){.ttl_ms = ttl_ms,
						      .at_risk_ms = at_risk_ms,
						      .auto_renew = true});
}

/* ---- One renewal ----------------------------------------------------------------------------- */

TEST(a_renewal_counts_from_when_it_was_asked_for)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);

	scene_slow_answers(1 * MS, 1 * MS);
	sim_run(5 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_took_us(lock, RLK_EXTENDED), 4 * MS);
	ck_assert_uint_eq(scene_until_us(lock), sim_client_now(alice) - 4 * MS + VALID_US);
}

/* It deleted all keys, then asked to extend them again. */
TEST(a_renewal_that_fails_changes_nothing_and_deletes_nothing)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);
	uint64_t until_us = scene_until_us(lock);

	scene_pause(0, 3);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	scene_resume();
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	ck_assert_uint_eq(scene_until_us(lock), until_us);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_RELEASE), 0);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	ck_assert_uint_le(lock->told_us[RLK_LOST], until_us);
	ck_assert_uint_ge(lock->told_us[RLK_LOST], until_us - 5 * MS);
}

TEST(a_renewal_that_is_decided_after_the_end_is_none)
{
	struct sim_lock *lock;
	uint64_t until_us;

	scene(3);
	lock = scene_holding(scene_lock_ttl(alice, 1000));
	until_us = scene_until_us(lock);
	scene_slow_answers(200 * MS, 0);
	sim_run(900 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_EEXPIRED);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_EEXPIRED);
	ck_assert_uint_le(lock->told_us[RLK_LOST], until_us);
	ck_assert_uint_eq(scene_keys_after(500 * MS), 0);
	ck_assert(!sim_held(lock));
}

/* Node 0's answer to the first renewal comes when the second is under way, in which it would make
 * the lease look younger than its key is. */
TEST(an_answer_to_an_earlier_renewal_does_not_count)
{
	struct sim_lock *lock;
	uint64_t until_us;

	scene(3);
	lock = scene_holding(scene_lock(alice));
	until_us = scene_until_us(lock);
	sim_run(5 * MS);
	scene_stop(1, 3, SIM_KEEPS_ALL);
	sim_run(5 * MS);
	alice->from_us[0] = 300 * MS;
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	sim_start(1);
	sim_run(200 * MS);
	ck_assert_int_eq(alice->nodes[1].state, RLK_UP);
	alice->to_us[0] = 2 * S;
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_GRANTED), 1);
	ck_assert_uint_eq(scene_until_us(lock), until_us);
}

TEST(a_renewal_and_a_release_wait_for_a_quorum_and_no_longer_than_the_node_timeout)
{
	static const struct {
		unsigned hung, took_ms;
		int status;
	} rows[] = {{2, 2, REDLOCK_OK}, {3, 500, REDLOCK_ENOQUORUM}};
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 2; i++) {
		lock = alice_holds(5, scene_lock);
		scene_pause(0, rows[i].hung);
		ck_assert_int_eq(sim_extended(lock), rows[i].status);
		ck_assert_uint_eq(scene_took_us(lock, RLK_EXTENDED), rows[i].took_ms * MS);
		scene_resume();
		sim_run(5 * MS);
		scene_pause(0, rows[i].hung);
		ck_assert_int_eq(sim_released(lock), rows[i].status);
		ck_assert_uint_eq(scene_took_us(lock, RLK_RELEASED), rows[i].took_ms * MS);
		scene_resume();
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	}
}

TEST(a_cancelled_renewal_leaves_the_lease_alone)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	ck_assert_int_eq(sim_extend(lock), 0);
	ck_assert_int_eq(sim_cancel(lock), 0);
	ck_assert_int_eq(sim_heard(lock, RLK_EXTENDED), REDLOCK_ECANCELED);
	ck_assert(sim_held(lock));
	sim_run(5 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(lock->told[RLK_EXTENDED], 2);
}

/* An extend that creates missing keys does not know whether another client held the lock
 * meanwhile. */
TEST(what_another_client_had_meanwhile_is_not_renewed)
{
	struct sim_lock *lock, *of_bob, *own;

	scene(3);
	lock = scene_holding(scene_lock_ttl(alice, 1000));
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	sim_run(100 * MS);
	own = scene_holding(scene_lock_token(alice, "ours", 1000));
	ck_assert_int_eq(sim_heard(own, RLK_LOST), REDLOCK_EEXPIRED);
	sim_run(1 * S);
	of_bob = scene_holding(scene_lock(bob));
	ck_assert_int_eq(sim_extended(lock), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_extended(own), REDLOCK_ELOST);
	ck_assert(sim_held(of_bob));
	ck_assert_int_eq(sim_released(of_bob), REDLOCK_OK);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_extended(own), REDLOCK_ELOST);
	ck_assert_uint_eq(scene_keys_after(10 * MS), 0);
	ck_assert(!sim_held(lock) && !sim_held(own));
}

/* ---- Renewals by themselves ------------------------------------------------------------------ */

TEST(auto_renewal_holds_for_many_ttls)
{
	struct sim_lock *lock = alice_holds(5, scene_renewed);

	sim_run(200 * S);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_AT_RISK] + lock->told[RLK_LOST], 0);
	/* Every third of the TTL, and no more often. */
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_EXTEND], 61);
}

/* Renewing at half of the TTL, or a third of it later, the second try comes with the end. */
TEST(missed_renewals_are_made_up_for)
{
	struct sim_lock *lock = alice_holds(5, scene_renewed);
	unsigned round;

	for (round = 0; round < 30; round++) {
		bool is_short = round < 20;
		sim_run(round * 777 * MS % (3 * S));
		scene_pause(0, 5);
		sim_run(is_short ? 2 * S : 5 * S);
		scene_resume();
		sim_run(is_short ? 1 * S : 4 * S);
		ck_assert(sim_held(lock));
		ck_assert(!is_short || lock->told[RLK_AT_RISK] == 0);
	}
	ck_assert_uint_eq(lock->told[RLK_LOST], 0);
}

static void count_silent(struct sim_lock *lock, enum rlk_event news, int status)
{
	(void)status;
	if (news == RLK_EXTENDED) {
		*(unsigned *)lock->data = scene_votes(lock, REDLOCK_VOTE_NONE);
	}
}

/* The client was busy when it failed, and the next one is due before the callback was made. */
TEST(a_renewal_that_failed_is_reported_with_its_votes_and_not_with_those_of_the_next)
{
	struct sim_lock *lock = alice_holds(3, scene_renewed);
	unsigned silent = 3;

	lock->on_tell = count_silent;
	lock->data = &silent;
	ck_assert_int_eq(sim_extend(lock), REDLOCK_OK);
	scene_break(0, 3);
	scene_until((lock->core->events & 1U << RLK_EXTENDED) != 0);
	sim_client_pause(alice);
	sim_run(1 * S);
	sim_client_resume(alice);
	scene_until(lock->told[RLK_EXTENDED] == 1);
	ck_assert_int_eq(lock->status[RLK_EXTENDED], REDLOCK_ENOQUORUM);
	ck_assert_uint_le(silent, 1);
}

TEST(one_renewal_that_hangs_holds_up_no_other)
{
	static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g"};
	struct sim_lock *locks[7];
	unsigned i;

	scene(5);
	for (i = 0; i < 7; i++) {
		locks[i] = scene_holding(renewed_ttl(alice, names[i], 1000, 333));
	}
	scene_pause(0, 2);
	sim_run(60 * S);
	for (i = 0; i < 7; i++) {
		ck_assert(sim_held(locks[i]));
		ck_assert_uint_eq(locks[i]->told[RLK_AT_RISK], 0);
	}
}

/* Half a second before the end is before the beginning, for a TTL below that. */
TEST(the_shortest_leases_are_renewed_and_told_of)
{
	static const uint32_t ttls_ms[] = {10, 20, 50, 100, 499, 500, 501, 511, 512, 513};
	struct sim_lock *lock;
	unsigned i, early;

	for (i = 0; i < COUNT(ttls_ms); i++) {
		for (early = 0; early <= 2; early++) { /* At risk from the start, with 1 or 2. */
			scene(3);
			lock = scene_holding(
				renewed_ttl(alice, JOB, ttls_ms[i], ttls_ms[i] * early));
			sim_run(50 * MS * ttls_ms[i]);
			ck_assert(sim_held(lock));
			ck_assert_uint_eq(lock->told[RLK_LOST], 0);
			/* Once for each renewal, at the most. */
			ck_assert_uint_le(lock->told[RLK_AT_RISK],
					  1 + scene_asked_in_all(RLK_OP_EXTEND) / 3);
			scene_pause(0, 3);
			ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
		}
	}
}

/* ---- The end --------------------------------------------------------------------------------- */

TEST(at_risk_is_told_before_lost_and_both_before_the_end)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);
	uint64_t until_us = scene_until_us(lock);

	ck_assert_int_eq(sim_heard(lock, RLK_AT_RISK), 0);
	ck_assert_uint_le(lock->told_us[RLK_AT_RISK], until_us - 3333 * MS);
	ck_assert_uint_ge(lock->told_us[RLK_AT_RISK], until_us - 3340 * MS);
	ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	ck_assert_uint_le(lock->told_us[RLK_LOST], until_us);
	ck_assert_uint_eq(scene_keys(), 5); /* Keys outlive the lease by the drift allowance. */
	ck_assert_uint_eq(scene_keys_after(2 * MS), 0);
	sim_run(60 * S);
	ck_assert_uint_eq(lock->told[RLK_AT_RISK] + lock->told[RLK_LOST], 2);
}

/* The timer went on, and the script created again what was gone: lost, and held again, in silence.
 */
TEST(the_end_is_told_in_time_even_if_every_node_hangs_and_is_final)
{
	struct sim_lock *lock = alice_holds(5, scene_renewed);
	uint64_t until_us;
	unsigned asked;

	sim_run(4 * S); /* Renewed once. */
	until_us = scene_until_us(lock);
	scene_pause(0, 5);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 1);
	ck_assert_uint_le(lock->told_us[RLK_LOST], until_us);
	scene_resume();
	sim_run(5 * S); /* Late answers to the renewals come in. */
	asked = scene_asked_anything();
	ck_assert_uint_eq(scene_keys_after(60 * S), 0);
	ck_assert_uint_eq(scene_asked_anything(), asked);
	ck_assert_uint_eq(lock->told[RLK_LOST], 1);
}

/* With a watchdog for each node, nothing checked the quorum. */
TEST(a_majority_that_is_taken_away_is_told_of_in_time)
{
	struct sim_lock *lock = alice_holds(5, scene_renewed);
	uint64_t until_us;

	sim_run(20 * S);
	sim->forgot = true;
	scene_taken(0, 3, 15000);
	until_us = scene_until_us(lock);
	ck_assert_int_eq(sim_heard(lock, RLK_AT_RISK), 0);
	ck_assert_uint_le(lock->told_us[RLK_AT_RISK], until_us - 3333 * MS);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_ELOST);
	ck_assert_uint_eq(scene_keys_of_other(), 3);
	/* The others' keys expire: that is no reason to set ours. */
	ck_assert_uint_eq(scene_keys_after(60 * S), 0);
	ck_assert(!sim_held(lock));
}

TEST(one_holding_is_capped_renewals_included)
{
	struct sim_lock *lock;

	scene(5);
	lock = scene_holding(sim_lock_new(alice, JOB,
					  &(struct rlk_lock_config){.ttl_ms = 10000,
								    .at_risk_ms = 3333,
								    .auto_renew = true,
								    .max_hold_ms = 25000}));
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), 25 * S);
	ck_assert_uint_ge(scene_took_us(lock, RLK_ACQUIRED), 25 * S - 5 * MS);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	scene_holding(lock); /* A new holding. */
}

TEST(a_client_that_may_hold_for_less_time_than_the_votes_take_has_not_held)
{
	struct sim_lock *lock;

	scene(3);
	lock = sim_lock_new(alice, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000, .max_hold_ms = 100});
	scene_slow_answers(200 * MS, 0);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EEXPIRED);
}

/* After a pause, chance decides whether the timers or the grants come first. */
TEST(a_long_max_hold_does_not_waive_the_minimum_validity)
{
	const struct rlk_lock_config config = {.ttl_ms = 1000, .max_hold_ms = 60000};
	struct sim_lock *lock;
	unsigned i, too_late = 0;

	for (i = 0; i < 10; i++) {
		scene(3);
		alice->dice = dice_for(i, 0);
		lock = sim_lock_new(alice, JOB, &config);
		scene_slow_answers(10 * MS, 0);
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
		sim_run(5 * MS);
		sim_client_pause(alice);
		sim_run(900 * MS);
		sim_client_resume(alice);
		too_late += sim_heard(lock, RLK_ACQUIRED) == REDLOCK_EEXPIRED;
	}
	ck_assert_uint_gt(too_late, 0);
}
