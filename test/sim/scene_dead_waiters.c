/* scene_dead_waiters.c - a live client waits among the tickets of dead ones. */
#include "permit.h"
#include "scene.h"

static const unsigned crowds[] = {3, 127, 128, 600, 10000};

static struct sim_lock *holder, *waiter;

static struct sim_lock *reader(struct sim_client *client)
{
	struct sim_lock *lock = scene_renewed(client);

	lock->core->config.shared = true;
	return lock;
}

/* Bob waits between two crowds. They die together, just after he has seen them alive. */
static void wait_among(unsigned count, bool crowd_reads, scene_make *make)
{
	uint64_t gone_us = sim->now_us + 2 * S;

	sim_line_plant(JOB, count, crowd_reads, gone_us);
	sim_run(S);
	waiter = scene_waiting(make(bob));
	sim_run(100 * MS);
	sim_line_plant(JOB, count, crowd_reads, gone_us);
	sim_run(gone_us - sim->now_us);
	ck_assert(!sim_held(waiter));
}

static unsigned tickets_at(unsigned node)
{
	return sim_line_length(sim_key(node, JOB));
}

/* ---- The delay ------------------------------------------------------------------------------- */

TEST(dead_waiters_delay_a_writer_or_a_reader_by_less_than_a_second)
{
	for (unsigned i = 0; i < 4 * COUNT(crowds); i++) {
		holder = alice_holds(3, scene_renewed);
		wait_among(crowds[i / 4], (i & 1) != 0, (i & 2) != 0 ? reader : scene_lock);
		scene_let_go(holder);
		ck_assert_uint_lt(scene_until_had_us(waiter), crowds[i / 4] < 500 ? 5 * MS : S);
	}
}

TEST(dead_waiters_delay_the_successor_of_a_dead_holder_by_less_than_a_second)
{
	for (unsigned i = 0; i < COUNT(crowds); i++) {
		alice_holds(3, scene_lock);
		wait_among(crowds[i], false, scene_lock);
		sim_client_kill(alice);
		scene_until(scene_keys() == 0 || sim_held(waiter));
		sim_run(S);
		ck_assert(sim_held(waiter));
	}
}

/* Version 1.0 gives up after 128 tickets. The holder may also lack its key on one node. */
TEST(a_waiter_far_back_in_the_queue_notices_a_release_that_notifies_nobody)
{
	for (unsigned i = 0; i < 4; i++) {
		scene(3);
		for (unsigned node = i % 2; node < 3; node++) {
			sim_plant(node, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 30000);
		}
		wait_among(i < 2 ? 128 : 10000, false, scene_lock);
		scene_taken(0, 3, 0);
		ck_assert_uint_lt(scene_until_had_us(waiter), S);
	}
}

TEST(dead_waiters_behind_another_library_delay_a_live_one_by_less_than_a_second)
{
	for (unsigned i = 0; i < COUNT(crowds); i++) {
		scene(3);
		scene_taken(0, 3, 60000);
		wait_among(crowds[i], false, scene_lock);
		scene_taken(0, 3, 0);
		ck_assert_uint_lt(scene_until_had_us(waiter), S);
	}
}

TEST(dead_writers_keep_a_waiting_reader_from_the_others_for_less_than_a_second)
{
	for (unsigned i = 0; i < COUNT(crowds); i++) {
		alice_holds(3, reader);
		wait_among(crowds[i], false, reader);
		ck_assert_uint_lt(scene_until_had_us(waiter), S);
	}
}

TEST(the_first_live_client_behind_a_frozen_one_is_told_to_check_the_lock)
{
	for (unsigned frozen_reads = 0; frozen_reads < 2; frozen_reads++) {
		struct sim_client *carol;

		holder = alice_holds(3, scene_renewed);
		carol = scene_client();
		scene_in_line((frozen_reads ? reader : scene_lock)(carol));
		wait_among(3, false, scene_lock);
		sim_client_pause(carol);
		scene_let_go(holder);
		ck_assert_uint_le(scene_until_had_us(waiter), 200 * MS);
		sim_client_resume(carol);
	}
}

TEST(dead_readers_do_not_prolong_the_turn_of_a_live_one)
{
	struct sim_lock *first;

	holder = alice_holds(3, scene_renewed);
	first = scene_in_line(reader(scene_client()));
	wait_among(3, true, scene_lock);
	scene_let_go(holder);
	scene_until_had_us(first);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(waiter), 5 * MS);
}

/* The permit that is released is the one whose queue Bob joins last. */
TEST(dead_waiters_delay_a_permit_by_less_than_a_second)
{
	static struct sim_permit permit;
	struct sim_lock *holders[8];

	for (unsigned i = 0; i < COUNT(crowds); i++) {
		uint64_t gone_us;

		scene(3);
		for (unsigned slot = 0; slot < COUNT(holders); slot++) {
			holders[slot] =
				scene_holding(sim_lock_new(alice, sim_slot_name(slot), NULL));
		}
		gone_us = sim->now_us + 50 * MS;
		for (unsigned slot = 0; slot < COUNT(holders); slot++) {
			sim_line_plant(sim_slot_name(slot), crowds[i], false, gone_us);
		}
		sim_run(10 * MS);
		sim_permit_init(&permit, bob, COUNT(holders), NULL);
		sim_permit_acquire(&permit, REDLOCK_WAIT_FOREVER);
		sim_run(gone_us - sim->now_us);
		scene_let_go(holders[(permit.slots.first + COUNT(holders) - 1) % COUNT(holders)]);
		sim_run(S);
		ck_assert_msg(permit.held != NULL, "%u dead waiters are in the way", crowds[i]);
	}
}

/* ---- The length of the queue ----------------------------------------------------------------- */

/* Each standby outlives the arrival of the next one, but dies before it would join again. */
TEST(the_tickets_of_standbys_that_keep_crashing_do_not_pile_up)
{
	struct sim_client *standbys[2] = {0};
	struct sim_lock *second;

	holder = alice_holds(3, scene_renewed);
	waiter = scene_in_line(scene_lock(bob));
	second = scene_in_line(scene_lock(scene_client()));
	for (unsigned i = 0; i < 40; i++) {
		if (standbys[i % 2] != NULL) {
			sim_client_kill(standbys[i % 2]);
		}
		standbys[i % 2] = scene_client();
		scene_waiting(scene_lock(standbys[i % 2]));
		sim_run(3 * S + i * UINT64_C(1237));
		ck_assert_uint_le(tickets_at(0), 10);
	}
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(waiter), 4 * MS);
	scene_let_go(waiter);
	ck_assert_uint_le(scene_until_had_us(second), 4 * MS);
}

TEST(a_new_waiter_removes_a_backlog_of_dead_tickets_and_then_stays_quiet)
{
	unsigned asked;

	alice_holds(3, scene_renewed);
	sim_line_plant(JOB, 10000, false, sim->now_us);
	sim_run(S);
	scene_waiting(scene_lock(bob));
	sim_run(S);
	ck_assert_uint_eq(tickets_at(0), 1);
	asked = scene_asked_in_all(RLK_OP_JOIN);
	sim_run(5 * S);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_JOIN), asked);
}

TEST(live_tickets_are_not_removed_and_only_two_are_probed)
{
	alice_holds(3, scene_renewed);
	for (unsigned i = 0; i < 6; i++) {
		uint64_t probed = sim->servers[0].probed;

		scene_in_line(scene_lock(scene_client()));
		sim_run(300 * MS);
		ck_assert_uint_eq(tickets_at(0), i + 1);
		ck_assert_uint_le(sim->servers[0].probed - probed, 2);
	}
}

TEST(nobody_is_probed_in_a_queue_that_moves_quickly)
{
	alice_holds(3, scene_renewed);
	for (unsigned i = 0; i < 3; i++) {
		scene_in_line(scene_lock(scene_client()));
	}
	ck_assert_uint_eq(sim->servers[0].probed, 0);
}
