/* scene_node_queue_faults.c - waiting in the queues of the nodes, when a client or a node dies,
 * stands still, lies, or does not hear. */
#include "core/lock_parts.h"
#include "scene.h"

/* Alice holds the lock, and Bob is in every queue. */
static struct sim_lock *first, *second;

static void bob_is_next(unsigned nodes)
{
	first = alice_holds(nodes, scene_lock);
	second = scene_in_line(scene_lock(bob));
}

/* ---- Clients --------------------------------------------------------------------------------- */

/* Though a node where another client has the key is joined again and again. */
TEST(a_client_that_dies_while_holding_is_succeeded_when_its_keys_have_died)
{
	uint64_t until_us;
	unsigned joined_again;

	for (joined_again = 0; joined_again < 2; joined_again++) {
		bob_is_next(5);
		until_us = first->core->round.start_us + 10 * S;
		sim_client_kill(alice);
		if (joined_again) {
			sim_plant(4, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 60000);
		}
		while (!sim_held(second) && sim_client_now(bob) < until_us + 50 * MS) {
			if (joined_again) {
				sim_deafen(bob, 4);
			}
			sim_run(joined_again ? 200 * MS : 1 * MS);
		}
		ck_assert(sim_held(second));
	}
}

TEST(a_client_that_dies_in_the_queue_is_passed_over)
{
	struct sim_lock *third;

	bob_is_next(5);
	third = scene_in_line(scene_lock(scene_client()));
	sim_client_kill(bob);
	sim_run(4 * S); /* The servers have noticed by now, and long before any TTL is over. */
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(third), 4 * MS);
}

TEST(a_client_that_stands_still_in_the_queue_holds_up_the_others_for_a_moment)
{
	struct sim_lock *third;

	bob_is_next(5);
	third = scene_in_line(scene_lock(scene_client()));
	sim_client_pause(bob);
	sim_run(S);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(third), 200 * MS);
	sim_client_resume(bob);
	sim_run(S);
	scene_let_go(third);
	scene_until_had_us(second);
}

/* Different clients are first on different nodes: one of them wins, and the other one is next. */
TEST(nodes_that_call_different_clients_do_not_keep_both_out)
{
	struct sim_lock *third;
	unsigned i;

	bob_is_next(5);
	third = scene_in_line(scene_lock(scene_client()));
	for (i = 0; i < 2; i++) { /* Two of the nodes lost Bob's ticket. */
		sim_line_leave(&sim->servers[i].data.keys[0], second->core->attempt->token);
	}
	scene_let_go(first);
	sim_run(100 * MS);
	ck_assert(sim_held(second) && !sim_held(third));
	scene_let_go(second);
	scene_until_had_us(third);
}

/* As when someone deletes the record of a job, which notifies nobody. */
TEST(a_waiter_looks_again_within_max_ttl_however_long_the_key_lasts)
{
	scene_guarded(3);
	for (unsigned i = 0; i < 3; i++) {
		sim_plant(i, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 7200000);
	}
	second = scene_in_line(scene_lock(bob));
	sim_run(1 * S);
	scene_taken(0, 3, 0);
	ck_assert_uint_le(scene_until_had_us(second), 10 * S);
}

/* Two looks of unless_held are a node timeout apart, and must not both see it. */
TEST(a_reservation_is_shorter_than_the_node_timeout)
{
	static const unsigned timeouts_ms[] = {50, 500};

	for (unsigned i = 0; i < COUNT(timeouts_ms); i++) {
		scene_new(3);
		sim->config.node_timeout_ms = timeouts_ms[i];
		sim->latency_us = timeouts_ms[i] * MS / 8;
		scene_enter();
		first = scene_holding(scene_lock(alice));
		second = scene_waiting(scene_lock(bob));
		sim_run(1 * S);
		sim_client_pause(bob);
		scene_let_go(first);
		ck_assert_uint_eq(scene_keys_after(sim->latency_us + 1 * MS), 3);
		ck_assert_uint_eq(scene_keys_after(timeouts_ms[i] * MS / 10 * 9), 0);
		sim_client_resume(bob);
	}
}

/* ---- False notifications --------------------------------------------------------------------- */

/* Node 0 says that it is the lock's turn, or soon will be. */
static void lie(const struct sim_lock *lock, bool yours)
{
	struct rlk_notification call = {
		.yours = yours,
		.name = (uint32_t)lock->core->name->hash,
		.seq = lock->core->attempt != NULL ? lock->core->attempt->ticket.seq : 0};

	sim_ear_call(0, lock->client->index, &call);
}

TEST(a_node_that_calls_without_reason_is_not_believed_for_long)
{
	static const unsigned every_ms[] = {5, 10}, most[] = {60, 20};
	unsigned i, yours;

	for (yours = 0; yours < 2; yours++) {
		scene(5);
		scene_holding(scene_renewed(alice));
		second = scene_in_line(scene_lock(bob));
		for (i = 0; i < 1000; i++) {
			lie(second, yours);
			sim_run(every_ms[yours] * MS);
		}
		ck_assert_int_eq(second->core->state, RLK_WAITING);
		ck_assert_uint_le(sim->servers[1].asked[RLK_OP_ACQUIRE], 3);
		ck_assert_uint_le(sim->servers[1].asked[RLK_OP_JOIN], most[yours]);
	}
}

/* After a false notification, a client follows up a single node's notification only after a while.
 * It must not forget that when the answers come, which say that the other lease lasts long. */
TEST(a_call_that_comes_before_the_answers_is_looked_after)
{
	unsigned asked;

	scene(5);
	scene_holding(scene_lock_ttl(alice, 60000));
	second = scene_in_line(scene_lock(bob));
	second->core->acquiring.false_notifications = 7; /* So 1.3 s; longer than answers take. */
	rlk_node_queue_rejoin(second->core);
	lie(second, true);
	sim_run(3 * MS);
	ck_assert_uint_ne(second->core->acquiring.notified, 0);
	asked = sim->servers[1].asked[RLK_OP_JOIN];
	sim_run(3 * S);
	ck_assert_uint_gt(sim->servers[1].asked[RLK_OP_JOIN], asked);
}

/* A dead client's key on node 0 expires unnoticed, so only node 1 notifies Bob of the release. */
TEST(false_calls_of_long_ago_do_not_delay_a_waiter)
{
	scene(3);
	sim_plant(0, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 3000);
	first = scene_holding(scene_lock(alice));
	second = scene_in_line(scene_lock(bob));
	second->core->acquiring.false_notifications = 7;
	scene_stop(2, 3, SIM_KEEPS_ALL);
	sim_run(5 * S);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 20 * MS);
}

/* ---- Connections that break, or are busy ----------------------------------------------------- */

TEST(a_client_that_is_connected_anew_joins_the_queue_anew)
{
	unsigned i;

	bob_is_next(5);
	for (i = 0; i < 3; i++) { /* With all that they knew, but for the queue. */
		sim_sync_writes(i);
		sim_stop(i, SIM_KEEPS_ALL, false);
		sim->servers[i].data.keys[0].places = 0;
		sim_start(i);
	}
	sim_run(2 * S);
	ck_assert_uint_eq(scene_tickets(), 5);
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 4 * MS);
}

TEST(a_call_that_was_not_heard_is_made_up_for_by_listening_again)
{
	unsigned i;

	bob_is_next(5);
	for (i = 0; i < 5; i++) {
		sim_silence(bob, i, SIM_TO_CLIENT, 20 * MS);
	}
	scene_let_go(first);
	sim_run(5 * MS);
	for (i = 0; i < 5; i++) {
		sim_deafen(bob, i);
	}
	/* It listens again after a pause of some 50 ms, while the key is kept for it. */
	ck_assert_uint_le(scene_until_had_us(second), 200 * MS);
}

/* Listened to again while it is silent, or has no room for one more request: what it answers late
 * is from before it was listened to. */
TEST(a_node_that_could_not_be_joined_when_it_was_listened_to_is_joined_soon)
{
	static const struct {
		uint32_t room;
		unsigned silent_ms, until_deaf_ms, most_ms;
	} rows[] = {{65536, 700, 600, 2000}, {1, 400, 2, 1000}, {1, 700, 2, 2000}};
	unsigned i;

	for (i = 0; i < COUNT(rows); i++) {
		scene_new(1);
		sim->config.max_in_flight = rows[i].room;
		scene_enter();
		first = scene_holding(scene_lock(alice));
		second = scene_in_line(scene_lock(bob));
		sim_silence(bob, 0, SIM_TO_CLIENT, rows[i].silent_ms * MS);
		ck_assert_int_eq(sim_acquire(scene_other(bob), 0), 0);
		sim_run(rows[i].until_deaf_ms * MS);
		sim_silence(bob, 0, SIM_TO_CLIENT, 0); /* From here on; what is held up is late. */
		sim_deafen(bob, 0);
		sim_run(2 * MS);
		scene_let_go(first);
		ck_assert_uint_le(scene_until_had_us(second), rows[i].most_ms * MS);
	}
}

/* ---- Without queues -------------------------------------------------------------------------- */

TEST(where_no_client_may_listen_or_queue_all_wait_in_pauses)
{
	unsigned i, may_listen;

	for (may_listen = 0; may_listen < 2; may_listen++) {
		scene_new(5);
		for (i = 0; i < 5; i++) {
			sim->servers[i].mute = !may_listen;
			sim->servers[i].no_line = may_listen && i < 3;
		}
		scene_enter();
		first = scene_holding(scene_lock(alice));
		second = scene_waiting(scene_lock(bob));
		sim_run(S);
		ck_assert_uint_eq(scene_tickets(), 0);
		ck_assert_uint_gt(second->core->attempts, 3);
		scene_let_go(first);
		ck_assert_uint_le(scene_until_had_us(second), 260 * MS);
	}
}

/* Node 2 has the key of a dead client for an hour, and node 0 is down. Then node 0 is back, and
 * says nothing, since no client may listen or queue there. */
TEST(a_client_that_waits_is_served_by_a_majority_in_which_one_node_has_no_queue)
{
	unsigned may_listen;

	for (may_listen = 0; may_listen < 2; may_listen++) {
		scene_new(3);
		sim->servers[0].mute = !may_listen;
		sim->servers[0].no_line = may_listen;
		sim->servers[0].durable = true;
		scene_enter();
		sim_plant(2, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 3600000);
		sim_stop(0, SIM_KEEPS_ALL, false);
		first = scene_waiting(scene_lock(alice));
		sim_run(60 * S);
		sim_start(0);
		scene_until(alice->nodes[0].state == RLK_UP);
		ck_assert_uint_le(scene_until_had_us(first), 1100 * MS);
	}
}

/* A dead client has left a key on node 2 for an hour, and keys on the others for five seconds. When
 * Alice joins the queues, node 0 is in its restart guard, or hangs. */
TEST(a_client_that_waits_looks_again_when_a_node_that_has_not_answered_may_be_free)
{
	unsigned hangs;

	for (hangs = 0; hangs < 2; hangs++) {
		scene_guarded(3);
		if (!hangs) {
			scene_restart(0, 1, SIM_FORGETS_ALL);
		}
		sim_plant(0, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 5000);
		sim_plant(1, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 5000);
		sim_plant(2, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 3600000);
		first = scene_waiting(scene_lock(alice));
		scene_until(first->core->state == RLK_WAITING);
		if (hangs) {
			sim_cut(alice, 0, 800 * MS);
		}
		ck_assert_uint_le(scene_until_had_us(first), 12 * S);
	}
}

/* Otherwise, subscriptions that keep breaking could make it join and leave forever. */
TEST(a_client_that_leaves_the_queues_of_the_nodes_asks_for_votes_before_it_joins_them_again)
{
	scene_new(3);
	sim->config.retry_min_ms = sim->config.retry_max_ms = 2000;
	scene_enter();
	scene_holding(scene_renewed(alice));
	second = scene_waiting(scene_lock(bob));
	sim_run(3 * S);
	ck_assert_int_eq(second->core->state, RLK_WAITING);
	sim_run(second->core->alarm.at_us - sim_client_now(bob) - 2 * MS);
	sim_deafen(bob, 0);
	sim_deafen(bob, 1);
	sim_run(3 * MS);
	ck_assert_int_eq(second->core->state, RLK_PAUSING);
	scene_until(second->core->state != RLK_PAUSING);
	ck_assert(rlk_node_queue_is_open(second->core));
	ck_assert_int_eq(second->core->state, RLK_ACQUIRING);
}

/* The probe node has the key of a dead client for an hour, and is the only one with a queue. Each
 * time node 1 reconnects, Alice tries the queues again, and has to leave them. */
TEST(a_client_that_keeps_leaving_the_queues_gets_past_a_dead_key_on_the_probe_node)
{
	unsigned i;

	scene_new(3);
	sim->servers[1].no_line = sim->servers[2].no_line = true;
	sim->config.retry_min_ms = sim->config.retry_max_ms = 400;
	scene_enter();
	sim_plant(0, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 3600000);
	sim_plant(1, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 100);
	sim_plant(2, JOB, "ghijklmnopqrstuvghijklmnopqrstuv", 100);
	first = scene_waiting(scene_lock(alice));
	for (i = 0; i < 50 && !sim_held(first); i++) {
		sim_break(alice, 1);
		sim_run(100 * MS);
	}
	ck_assert(sim_held(first));
	ck_assert_uint_le(first->core->attempts, 5);
}

TEST(a_client_that_waits_is_served_if_one_node_has_no_queue_and_another_always_answers_late)
{
	scene_new(3);
	sim->servers[2].no_line = true;
	sim->config.node_timeout_ms = 5;
	sim->config.retry_min_ms = sim->config.retry_max_ms = 100;
	scene_enter();
	scene_taken(0, 3, 100);
	first = scene_waiting(scene_lock(alice));
	scene_until(first->core->state == RLK_WAITING);
	alice->to_us[0] = 10 * MS;
	first->core->acquiring.false_notifications = 5;
	ck_assert_uint_le(scene_until_had_us(first), 2 * S);
}

/* The holder notifies no client, so the first in the queue polls; the next one has to notice that
 * the first is gone. */
TEST(behind_another_library_the_next_one_polls_when_the_first_is_gone)
{
	enum { STAYS, GIVES_UP, DIES, WAYS } way;

	for (way = 0; way < WAYS; way++) {
		scene(5);
		scene_taken(0, 5, 60000);
		first = scene_in_line(scene_lock(alice));
		second = scene_in_line(scene_lock(bob));
		if (way == GIVES_UP) {
			ck_assert_int_eq(sim_cancel(first), 0);
		} else if (way == DIES) {
			sim_client_kill(alice);
		}
		sim_run(S);
		scene_taken(0, 5, 0); /* It says nothing when it goes. */
		if (way == STAYS) {
			ck_assert_uint_le(scene_until_had_us(first), 260 * MS);
			scene_let_go(first);
		}
		ck_assert_uint_le(scene_until_had_us(second), 600 * MS);
	}
}

/* Each waiter is nearer to one of the two nodes that are left, and gets that node's reservation. */
TEST(waiters_that_have_split_the_reservations_agree_on_the_older_one)
{
	struct sim_lock *waiters[2];
	unsigned i;

	scene(3);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	scene_taken(0, 2, 1000);
	for (i = 0; i < 2; i++) {
		waiters[i] = scene_waiting(scene_lock(i == 0 ? alice : bob));
		sim_run(50 * MS);
	}
	scene_taken(0, 2, 0);
	for (i = 0; i < 2; i++) {
		sim_key_find_or_make(&sim->servers[i], JOB, strlen(JOB))->places = 0;
		waiters[i]->client->to_us[i] = 2 * MS;
		waiters[i]->core->acquiring.false_notifications = 1;
		rlk_node_queue_rejoin(waiters[i]->core);
	}
	ck_assert_uint_le(scene_until_had_us(waiters[0]), 50 * MS);
}
