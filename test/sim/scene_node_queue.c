/* scene_node_queue.c - waiting in the queues of the nodes, behind other clients, when all is well.
 */
#include "core/wait/node_queue.h"
#include "scene.h"

/* Alice holds the lock on five nodes, and Bob is in every queue. */
static struct sim_lock *first, *second;

static void bob_is_next(scene_make *make)
{
	first = alice_holds(5, make);
	second = scene_in_line(make(bob));
}

TEST(a_release_notifies_the_next_in_the_queue)
{
	uint64_t released_us;
	unsigned i;

	bob_is_next(scene_lock);
	sim_run(2 * S);
	released_us = sim_client_now(bob);
	scene_let_go(first);
	/* The release, the notification, and the round that confirms it, from which it counts. */
	ck_assert_uint_le(scene_until_had_us(second), 4 * MS);
	ck_assert_uint_ge(second->core->round.start_us, released_us);
	ck_assert(scene_is_full(second));
	ck_assert_uint_eq(scene_keys_after(5 * MS), 5);
	ck_assert_uint_eq(scene_tickets(), 0);
	for (i = 0; i < 5; i++) {
		ck_assert_uint_ge(sim_server_left_ms(&sim->servers[i], sim_key(i, JOB)), 9980);
	}
	ck_assert_int_eq(sim_released(second), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys(), 0);
}

TEST(a_client_that_has_a_fencing_token_is_notified_too_and_gets_a_greater_one)
{
	uint64_t fence;

	scene(5);
	alice->wall.base_us += 30 * S; /* Its tokens are far ahead. */
	first = scene_holding(scene_fenced(alice));
	fence = sim_fence(first);
	second = scene_in_line(scene_fenced(bob));
	scene_let_go(first);
	/* One round more, for a token above the one that was refused. */
	ck_assert_uint_le(scene_until_had_us(second), 7 * MS);
	ck_assert_uint_gt(sim_fence(second), fence);
}

TEST(a_handover_costs_the_same_however_many_wait)
{
	struct sim_lock *locks[9] = {alice_holds(5, scene_lock)};
	unsigned i, before;

	for (i = 1; i < 9; i++) {
		locks[i] = scene_in_line(scene_lock(scene_client()));
	}
	for (i = 0; i < 8; i++) {
		before = scene_asked_anything();
		scene_let_go(locks[i]);
		ck_assert_uint_le(scene_until_had_us(locks[i + 1]), 4 * MS);
		sim_run(5 * MS);
		ck_assert_uint_eq(scene_asked_anything() - before, 10);
	}
}

TEST(clients_in_the_queue_are_served_in_the_order_of_asking)
{
	struct sim_lock *locks[5] = {alice_holds(5, scene_lock)};
	struct sim_client *client;
	unsigned i, j;

	for (i = 1; i < 5; i++) {
		client = scene_client();
		client->clock.base_us += i % 2 == 0 ? 100 * S : 0;
		client->wall.base_us -= i * 100 * S;
		for (j = 0; j < 5; j++) {
			client->to_us[j] = (6 - i) * MS + j * 100;
		}
		sim_run(40 * MS);
		scene_in_line(locks[i] = scene_lock(client));
	}
	for (i = 0; i < 4; i++) {
		scene_let_go(locks[i]);
		scene_until_had_us(locks[i + 1]);
	}
}

/* Bob asks the nodes for their time, and reads the replies after @delay_us. */
static void read_clocks(uint64_t delay_us)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		uint64_t asked_us = sim_client_now(bob), ahead_us = bob->nodes[i].clock_ahead_us;
		uint64_t node_us = sim_clock_read(&sim->servers[i].clock);

		sim_run(delay_us);
		rlk_node_correct_queue_clock(&bob->nodes[i], asked_us, node_us);
		/* The restart guard needs the offset of the login. */
		ck_assert_uint_eq(bob->nodes[i].clock_ahead_us, ahead_us);
	}
}

TEST(neither_a_drifted_clock_nor_a_late_reply_changes_a_place_in_the_queue)
{
	static const struct {
		int64_t drift_s;
		uint64_t delay_us;
	} rows[] = {{5, 1 * MS}, {-5, 1 * MS}, {0, 2 * S}};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct sim_lock *locks[4];

		scene(3);
		sim_run(10 * S);
		bob->clock.base_us += (uint64_t)rows[i].drift_s * S;
		read_clocks(rows[i].delay_us);
		locks[0] = scene_holding(scene_lock(alice));
		for (unsigned j = 1; j < 4; j++) {
			locks[j] = scene_in_line(scene_lock(j == 2 ? bob : scene_client()));
		}
		for (unsigned j = 0; j < 3; j++) {
			scene_let_go(locks[j]);
			ck_assert_uint_le(scene_until_had_us(locks[j + 1]), 4 * MS);
		}
	}
}

TEST(a_place_in_the_queue_lasts_until_its_client_comes_back)
{
	struct rlk_lock_config brief = {.ttl_ms = 1000, .auto_renew = true};
	struct sim_lock *locks[5];
	unsigned i;

	scene(5);
	locks[0] = scene_holding(scene_lock_ttl(alice, 60000));
	locks[1] = scene_in_line(sim_lock_new(scene_client(), JOB, &brief));
	for (i = 2; i < 5; i++) {
		locks[i] = scene_in_line(scene_lock(scene_client()));
	}
	scene_let_go(locks[0]);
	scene_until_had_us(locks[1]);
	sim_run(S); /* The two behind it look, while the key has a short time to live. */
	ck_assert_int_eq(sim_cancel(locks[2]), 0);
	ck_assert_int_eq(sim_cancel(locks[3]), 0);
	sim_run(45 * S);
	scene_let_go(locks[1]);
	ck_assert_uint_le(scene_until_had_us(locks[4]), 4 * MS);
}

TEST(a_client_that_is_in_the_queue_comes_back_only_when_the_other_lease_must_be_over)
{
	bob_is_next(scene_renewed);
	sim_run(100 * S);
	ck_assert_int_eq(second->core->state, RLK_WAITING);
	/* Renewed at a third, the lease has at least two thirds of 10 s left. */
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_JOIN], 17);
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_ACQUIRE], 2);
	ck_assert_uint_le(sim->servers[0].asked[RLK_OP_REMAINING], 1);
}

TEST(a_client_that_has_had_its_turn_stands_behind_the_others)
{
	struct sim_lock *again;

	scene_new(5);
	sim->config.hand_max = 0;
	scene_enter();
	first = scene_holding(scene_lock(alice));
	second = scene_in_line(scene_lock(bob));
	again = scene_waiting(scene_lock(alice));
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 4 * MS);
	sim_run(100 * MS);
	scene_let_go(second);
	ck_assert_uint_le(scene_until_had_us(again), 4 * MS);
}

/* No client asks a node while the key is held: the answers are old by the end of the wait. */
TEST(a_wait_in_the_queue_that_ends_in_an_outage_says_so)
{
	alice_holds(3, scene_lock);
	second = scene_lock(bob);
	ck_assert_int_eq(sim_acquire(second, 5000), 0);
	sim_run(S);
	scene_stop(0, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(second, REDLOCK_VOTE_UNREACHABLE), 2);
	ck_assert_uint_eq(scene_votes(second, REDLOCK_VOTE_HELD), 1);
}
