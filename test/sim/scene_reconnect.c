/* scene_reconnect.c - a node is back long before the client would have connected to it again. */
#include "scene.h"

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
	scene_waiting(lock);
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
