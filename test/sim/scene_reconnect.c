/* scene_reconnect.c - a node is back long before the client would have connected to it again. */
#include "permit.h"
#include "scene_group.h"

/* Node 0 of three is down, and Alice will not try it for seconds. */
static struct sim_lock *alice_holds_without_node_0(scene_make *make)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.durable = true;
	sim->config.reconnect_max_ms = 20000;
	scene_enter();
	lock = scene_holding(make(alice));
	scene_stop(0, 1, SIM_KEEPS_ALL);
	scene_until(alice->nodes[0].state == RLK_DOWN &&
		    alice->nodes[0].reconnect_us > sim_client_now(alice) + 10 * S);
	return lock;
}

TEST(a_client_that_loses_its_quorum_connects_to_the_other_nodes_at_once)
{
	alice_holds_without_node_0(scene_renewed);
	sim_start(0);
	scene_stop(1, 2, SIM_KEEPS_ALL);
	sim_run(10 * MS);
	ck_assert_int_eq(sim_acquired(scene_other(alice), 0), REDLOCK_OK);
}

TEST(a_connection_that_was_refused_just_before_is_soon_repeated)
{
	alice_holds_without_node_0(scene_renewed);
	alice->from_us[0] = 10 * MS;
	scene_until(alice->nodes[0].state == RLK_CONNECTING);
	sim_run(2 * MS);
	sim_start(0);
	scene_stop(1, 2, SIM_KEEPS_ALL);
	sim_run(100 * MS);
	ck_assert_int_eq(alice->nodes[0].state, RLK_UP);
}

TEST(a_failed_renewal_brings_the_next_connection_forward)
{
	struct sim_lock *lock = alice_holds_without_node_0(scene_renewed);

	sim_start(0);
	sim_pause(1);
	sim_run(10 * S);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
}

TEST(the_pauses_are_long_again_once_the_lease_has_expired)
{
	struct sim_lock *lock = alice_holds_without_node_0(scene_renewed);
	unsigned before;

	scene_stop(1, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_heard(lock, RLK_LOST), REDLOCK_EEXPIRED);
	before = alice->conns[0];
	sim_run(9 * S);
	ck_assert_uint_le(alice->conns[0] - before, 1);
}

/* Waiters poll behind such a holder. */
static struct sim_lock *with_own_token(struct sim_client *client)
{
	struct sim_lock *lock = scene_ours(client);

	lock->core->config.auto_renew = true;
	return lock;
}

/* Node 0 is back without the key, and offers it to one waiter after another. */
TEST(a_crowd_of_waiters_leaves_a_node_that_is_back_to_the_holder)
{
	for (unsigned phase = 0; phase < 10; phase++) {
		struct sim_lock *lock =
			alice_holds_without_node_0(phase % 2 == 0 ? scene_renewed : with_own_token);

		sim->latency_us = 100; /* The waiters are nearer than the holder. */
		for (unsigned i = 0; i < SIM_PLACES; i++) {
			scene_waiting(scene_lock(scene_client()));
			sim_run(70 * MS);
		}
		sim_run(12 * S + phase * S / 3);
		sim_start(0);
		scene_stop(1, 2, SIM_KEEPS_ALL);
		sim_run(10 * S);
		ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
	}
}

/* ---- Acquires during and after an outage ----------------------------------------------------- */

/* Three durable nodes. A lock that polls would sit out a pause of seconds, too. */
static void enter_durable(void)
{
	scene_new(3);
	sim->config.durable = true;
	sim->config.retry_max_ms = 5000;
	scene_enter();
}

static struct sim_lock *reader(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000, .shared = true});
}

static struct sim_lock *several(struct sim_client *client)
{
	return sim_lock_new_all(client, (const char *[]){JOB, "jobs:43"}, 2, NULL);
}

static struct sim_lock *unless_held(struct sim_client *client)
{
	struct sim_lock *lock = scene_lock(client);

	sim_unless_held(lock);
	return lock;
}

static scene_make *const kinds[] = {scene_lock, scene_fenced, scene_ours,
				    reader,	several,      unless_held};

TEST(a_waiting_lock_is_granted_soon_after_a_quorum_is_back)
{
	for (unsigned i = 0; i < 4 * COUNT(kinds); i++) {
		struct sim_lock *lock;

		enter_durable();
		scene_stop(0, 2 + i % 2, SIM_KEEPS_ALL);
		sim_run(i % 4 < 2 ? 5 * MS : 20 * S);
		lock = scene_waiting(kinds[i / 4](alice));
		sim_run(20 * S + 37 * MS * i);
		scene_start(0, 1 + i % 2);
		sim_run(300 * MS);
		ck_assert_msg(sim_held(lock), "case %u", i);
	}
}

TEST(a_try_after_a_long_outage_connects_first)
{
	for (unsigned i = 0; i < 2 * COUNT(kinds); i++) {
		enter_durable();
		scene_stop(0, 2 + i % 2, SIM_KEEPS_ALL);
		sim_run(20 * S);
		scene_start(0, 1 + i % 2);
		ck_assert_int_eq(sim_acquired(kinds[i / 2](alice), 0), REDLOCK_OK);
	}
}

TEST(a_permit_is_granted_soon_after_a_quorum_is_back)
{
	static struct sim_permit permits[2];

	for (unsigned waits = 0; waits < 2; waits++) {
		enter_durable();
		sim_permit_init(&permits[waits], alice, 3,
				&(struct rlk_lock_config){.ttl_ms = 10000});
		scene_stop(0, 2, SIM_KEEPS_ALL);
		if (waits) {
			sim_permit_acquire(&permits[waits], 60000);
		}
		sim_run(20 * S);
		scene_start(0, 1);
		if (!waits) {
			sim_permit_acquire(&permits[waits], 0);
		}
		sim_run(300 * MS);
		ck_assert_ptr_nonnull(permits[waits].held);
	}
}

/* Alice asks nothing until the other lease must have expired, but Bob releases it before that. */
TEST(a_lock_in_the_queues_is_granted_soon_after_a_quorum_is_back)
{
	for (unsigned phase = 0; phase < 5; phase++) {
		struct sim_lock *lock, *holder;

		enter_durable();
		for (unsigned i = 0; i < 3; i++) {
			bob->nodes[i].reconnect.max_us = 20 * MS;
		}
		holder = scene_holding(scene_lock_ttl(bob, 60000));
		lock = scene_in_line(scene_lock(alice));
		scene_stop(0, 3, SIM_KEEPS_ALL);
		sim_run(20 * S + 330 * MS * phase);
		ck_assert_int_eq(lock->core->state, RLK_WAITING);
		scene_let_go(holder);
		scene_start(0, 3);
		sim_run(300 * MS);
		ck_assert(sim_held(lock));
	}
}

TEST(a_try_that_finds_a_node_hung_connects_to_one_that_was_down)
{
	alice_holds_without_node_0(scene_lock);
	sim_start(0);
	sim_pause(1);
	ck_assert_int_eq(sim_acquired(scene_other(alice), 0), REDLOCK_OK);
}

/* A refusal from the probe node alone would make it "held". */
TEST(a_try_that_connects_in_vain_reports_the_outage)
{
	enter_durable();
	scene_taken(0, 3, 60000);
	scene_stop(1, 3, SIM_KEEPS_ALL);
	sim_run(20 * S);
	alice->from_us[1] = alice->from_us[2] = 10 * MS;
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_ENOQUORUM);
}

static unsigned connections_within(uint64_t us, struct sim_lock *tries, uint64_t every_us)
{
	unsigned before = alice->conns[0];

	for (uint64_t until_us = sim->now_us + us; sim->now_us < until_us; sim_run(every_us)) {
		ck_assert(tries == NULL || sim_acquired(tries, 0) == REDLOCK_ENOQUORUM);
	}
	return alice->conns[0] - before;
}

TEST(a_node_gets_four_connections_a_second_and_only_while_a_lock_needs_it)
{
	struct sim_lock *lock;

	enter_durable();
	scene_stop(0, 2, SIM_KEEPS_ALL);
	sim_run(20 * S);
	lock = scene_lock(alice);
	ck_assert_uint_le(connections_within(10 * S, lock, MS), 41);
	ck_assert_uint_le(connections_within(10 * S, lock, 260 * MS), 41);
	scene_waiting(lock);
	ck_assert_uint_le(connections_within(10 * S, NULL, S), 41);
	sim_cancel(lock);
	sim_run(S);
	ck_assert_uint_le(connections_within(10 * S, NULL, S), 4);
	scene_taken(0, 3, 60000);
	sim_start(1);
	scene_waiting(lock);
	sim_run(S);
	ck_assert_uint_le(connections_within(10 * S, NULL, S), 4);
}

TEST(only_the_first_of_many_tries_waits_for_nodes_that_are_cut_off)
{
	struct sim_lock *lock;

	enter_durable();
	lock = scene_lock(alice);
	sim_cut(alice, 0, HOUR);
	sim_cut(alice, 1, HOUR);
	scene_break(0, 2);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	sim_run(20 * S);
	for (unsigned i = 0; i < 100; i++) {
		ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
		ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED), i == 0 ? 520 * MS : 5 * MS);
		sim_run(100 * MS);
	}
}

/* The master keeps running, but no witness vouches for it. */
TEST(a_lock_is_granted_soon_after_a_group_is_back)
{
	for (unsigned i = 0; i < 10 * SIM_GROUP_KINDS; i++) {
		struct sim_lock *lock;
		bool waits = i % 2 == 0;

		scene_group((enum sim_group_kind)(i / 10), 3);
		lock = scene_lock(alice);
		for (unsigned j = 0; j < 3; j++) {
			the_group->witnesses[j].up = false;
		}
		sim_run(5 * S);
		if (waits) {
			scene_waiting(lock);
		}
		sim_run(40 * S + 130 * MS * i);
		for (unsigned j = 0; j < 3; j++) {
			the_group->witnesses[j].up = true;
		}
		if (!waits) {
			sim_run(1100 * MS); /* The next poll. */
			ck_assert_int_eq(sim_acquire(lock, 0), 0);
		}
		sim_run(300 * MS);
		ck_assert_msg(sim_held(lock), "case %u", i);
	}
}
