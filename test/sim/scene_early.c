/* scene_early.c - nodes that have run for long, and vote before their restart guard is over. */
#include "core/guard/early_votes.h"
#include "scene_lists.h"

#define HOUR_US (3600 * S)
/* The restart guard is over by then, and so is every lease. */
#define GUARD_US (10400 * MS)

/* No lease is longer than 10 s, and no client has been on these nodes yet. */
static void new_unused(unsigned nodes, bool local)
{
	unsigned i;

	scene_new(nodes);
	sim->config.max_ttl_ms = 10000;
	for (i = 0; i < nodes; i++) {
		sim_never_used(i);
		sim->servers[i].is_local = local;
	}
}

static void enter_unused(unsigned nodes, bool local)
{
	new_unused(nodes, local);
	scene_enter();
}

/* A client that has never logged in before. */
static struct sim_client *newcomer(void)
{
	struct sim_client *client = scene_client();

	sim_run(10 * MS);
	return client;
}

static enum sim_answer peek(struct sim_client *client)
{
	sim_peek(client, JOB);
	scene_until(client->answer != SIM_UNANSWERED);
	return client->answer;
}

/* ---- The first lock -------------------------------------------------------------------------- */

static struct sim_lock *reader(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000, .shared = true});
}

static struct sim_lock *several(struct sim_client *client)
{
	return sim_lock_new_all(client, (const char *[]){JOB, "jobs:43"}, 2, NULL);
}

TEST(unused_nodes_grant_and_renew_any_lock_at_once)
{
	scene_make *const makes[] = {scene_lock, scene_fenced, scene_ours, reader, several};
	struct sim_lock *lock;
	unsigned nodes, i;

	for (nodes = 1; nodes <= 5; nodes++) {
		for (i = 0; i < COUNT(makes); i++) {
			new_unused(nodes, nodes == 1);
			sim->servers[0].counts_no_wakeups = true;
			lock = scene_holding(makes[i](scene_client()));
			ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_GRANTED), nodes);
			ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
			ck_assert_int_eq(sim_acquired(scene_lock(scene_client()), 0),
					 REDLOCK_EHELD);
			ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		}
	}
}

TEST(a_single_remote_node_does_not_vote_early)
{
	enter_unused(1, false);
	ck_assert_int_eq(rlk_early_obstacle(&alice->nodes[0], sim_client_now(alice)),
			 RLK_EARLY_ALONE);
	ck_assert_uint_gt(scene_until_had_us(scene_waiting(scene_lock(alice))), 10 * S);
}

TEST(nodes_that_may_change_do_not_vote_early)
{
	new_unused(3, true);
	sim->config.may_change = true;
	scene_enter();
	ck_assert_uint_gt(scene_until_had_us(scene_waiting(scene_lock(alice))), 10 * S);
}

TEST(the_wait_after_a_restart_counts_from_the_restart)
{
	uint64_t waited_us;

	new_unused(3, false);
	scene_stop(0, 3, SIM_FORGETS_ALL);
	scene_start(0, 3);
	sim_run(7 * S);
	waited_us = scene_until_had_us(scene_waiting(scene_lock(scene_client())));
	ck_assert_uint_gt(waited_us, 3 * S);
	ck_assert_uint_lt(waited_us, 5 * S);
}

TEST(the_first_attempt_waits_for_a_node_that_is_slow_to_connect)
{
	new_unused(3, false);
	sim->config.node_timeout_ms = 50;
	alice = sim_client_new();
	alice->to_us[2] = 200 * MS;
	sim_client_start(alice);
	alice->to_us[2] = 1 * MS;
	scene_holding(scene_lock(alice));
}

/* The floor of a new node is at the end of its window, so the windows meet only when the slowest
 * clock has reached the time at which the fastest one logged in. */
TEST(an_early_fencing_token_is_above_the_floors_of_all_nodes)
{
	new_unused(3, false);
	sim->servers[2].clock.base_us += 300 * MS;
	scene_enter();
	sim_run(300 * MS);
	scene_holding(scene_fenced(alice));
}

/* ---- All, or nothing ------------------------------------------------------------------------- */

TEST(no_node_votes_early_while_another_one_is_down)
{
	struct sim_lock *lock;

	new_unused(3, false);
	sim_pause(2);
	lock = scene_lock(scene_client());
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_WITHHELD), 2);
	ck_assert_uint_eq(scene_keys_after(10 * MS), 0);
	ck_assert_int_eq(rlk_early_obstacle(&lock->client->nodes[0], sim_client_now(lock->client)),
			 RLK_EARLY_INCOMPLETE);
	sim_resume(2);
	ck_assert_uint_lt(scene_until_had_us(scene_waiting(lock)), 3 * S);
}

TEST(an_early_lease_is_renewed_by_all_nodes_until_the_guard_is_over)
{
	struct sim_lock *lock;

	enter_unused(3, false);
	sim_run(2 * S);
	lock = scene_holding(scene_lock(alice));
	scene_stop(2, 3, SIM_FORGETS_ALL);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ENOQUORUM);
	sim_run(GUARD_US - 2 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

TEST(a_round_is_won_though_the_guard_of_a_majority_ends_while_it_is_under_way)
{
	new_unused(3, false);
	scene_stop(2, 3, SIM_KEEPS_ALL);
	scene_enter();
	sim_run(1 * S);
	sim_replace(2, SIM_FORGETS_ALL, HOUR_US);
	sim_run(alice->nodes[0].guard_until_us - sim_client_now(alice) - 10 * MS);
	scene_slow_answers(1 * MS, 20 * MS);
	ck_assert(!rlk_node_is_young(&alice->nodes[2], sim_client_now(alice)));
	alice->from_us[1] = 50 * MS;
	scene_holding(scene_lock(alice));
}

/* When Carol has connected to node 2, its early vote is no longer asked for. */
TEST(an_attempt_is_repeated_if_the_end_of_a_guard_has_cost_it_a_vote)
{
	struct sim_client *carol;

	enter_unused(3, false);
	sim_client_pause(alice);
	sim_client_pause(bob);
	sim_replace(2, SIM_FORGETS_ALL, HOUR_US);
	sim_run(10 * S);
	carol = sim_client_new();
	carol->to_us[2] = 300 * MS;
	sim_client_start(carol);
	ck_assert_int_eq(sim_acquired(scene_lock(carol), 0), REDLOCK_OK);
}

TEST(an_early_lease_outlives_the_restart_of_all_nodes)
{
	struct sim_lock *lock;

	enter_unused(3, false);
	lock = scene_holding(scene_lock(alice));
	scene_restart(0, 3, SIM_FORGETS_ALL);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_int_eq(sim_acquired(scene_lock(newcomer()), 0), REDLOCK_ENOQUORUM);
}

TEST(an_early_lease_whose_keys_are_deleted_is_lost)
{
	struct sim_lock *lock;
	unsigned releases;

	for (releases = 0; releases < 2; releases++) {
		enter_unused(3, false);
		lock = scene_holding(scene_lock(alice));
		sim->forgot = true;
		scene_taken(0, 3, 0);
		ck_assert_int_eq(releases ? sim_released(lock) : sim_extended(lock), REDLOCK_ELOST);
	}
}

TEST(one_refusal_of_an_early_adoption_does_not_show_that_the_lease_is_lost)
{
	struct sim_lock *lock;

	enter_unused(3, false);
	ck_assert_int_eq(sim_extended(scene_ours(bob)), REDLOCK_ELOST);
	lock = scene_holding(scene_ours(alice));
	lock->handed_over = lock->rules.let_go = true;
	scene_taken(2, 3, 1000);
	ck_assert_int_eq(sim_extended(scene_ours(bob)), REDLOCK_ENOQUORUM);
}

TEST(a_node_is_not_asked_early_where_a_majority_has_ordinary_votes)
{
	struct sim_lock *lock;

	scene_new(3);
	sim_never_used(0);
	scene_enter();
	lock = scene_holding(scene_lock(alice));
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_WITHHELD), 1);
	ck_assert_uint_eq(sim->servers[0].asked[RLK_OP_ACQUIRE], 0);
}

/* Alice has nodes 0 and 1. To a newcomer, nodes 0 and 2 are a majority that has run for long. */
TEST(a_replaced_node_and_an_unused_one_neither_grant_a_lock_nor_make_it_free)
{
	struct sim_client *carol;

	scene_new(3);
	sim->config.max_ttl_ms = 10000;
	sim_never_used(2);
	alice = scene_client();
	sim_run(10 * MS);
	scene_holding(scene_lock(alice));
	sim_client_pause(alice);
	sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
	carol = newcomer();
	carol->from_us[1] = 20 * MS;
	ck_assert_int_eq(peek(carol), SIM_UNKNOWN);
	ck_assert_int_eq(sim_acquired(scene_lock(carol), 0), REDLOCK_EHELD);
	ck_assert_uint_gt(scene_until_had_us(scene_waiting(scene_lock(carol))), 9 * S);
}

/* Alice has nodes 0 and 2. Until it is connected to node 2, a newcomer cannot know that the early
 * vote of node 0 is not needed. */
TEST(an_early_vote_does_not_complete_a_majority_of_ordinary_ones)
{
	struct sim_client *carol;

	scene_guarded(3);
	scene_taken(1, 2, 100);
	scene_holding(scene_lock(alice));
	sim_client_pause(alice);
	sim_client_pause(bob);
	sim_run(200 * MS);
	sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
	carol = sim_client_new();
	carol->to_us[2] = 20 * MS;
	sim_client_start(carol);
	ck_assert_int_eq(sim_acquired(scene_lock(carol), 0), REDLOCK_EHELD);
	ck_assert_uint_gt(sim->servers[0].asked[RLK_OP_ACQUIRE], 1);
}

TEST(early_nodes_tell_whether_a_lock_is_free_and_whether_a_job_has_an_owner)
{
	struct sim_lock *lock;

	enter_unused(3, false);
	ck_assert_int_eq(peek(bob), SIM_FREE);
	scene_holding(scene_lock(alice));
	ck_assert_int_eq(peek(bob), SIM_HELD);
	lock = scene_lock(bob);
	sim_unless_held(lock);
	ck_assert_int_eq(sim_acquired(lock, 60000), REDLOCK_EHELD);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 1 * S);
}

/* ---- A replaced node that loses its data again ----------------------------------------------- */

/* Alice has nodes 0 and 1, and node 0 is replaced while she is paused. */
static struct sim_lock *hold_on_a_replaced_node(void)
{
	struct sim_lock *lock;

	scene_guarded(3);
	sim_client_pause(bob);
	sim_cut(alice, 2, HOUR_US);
	lock = scene_holding(scene_lock(alice));
	sim_client_pause(alice);
	sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
	return lock;
}

/* Carol cannot reach node 1, so she asks node 0 for an early vote. */
static struct sim_client *patient_newcomer(void)
{
	struct sim_client *carol;

	sim->config.node_timeout_ms = 5000;
	sim->config.connect_timeout_ms = 20000;
	carol = sim_client_new();
	sim_cut(carol, 1, HOUR_US);
	sim_client_start(carol);
	sim_run(10 * MS);
	return carol;
}

/* Carol's early vote is worth nothing without node 1, which is young after it has lost the key. */
TEST(a_lease_is_renewed_on_a_node_that_has_forgotten_an_early_vote_for_another)
{
	struct sim_lock *lock = hold_on_a_replaced_node(), *of_carol;

	sim_wipe(2, SIM_EVICTION);
	sim_pause(2);
	of_carol = scene_waiting(scene_lock(patient_newcomer()));
	sim_run(10 * MS);
	ck_assert_uint_eq(scene_keys_of(of_carol), 1);
	sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
	sim_replace_by_replica(1, SIM_FORGETS_ALL, HOUR_US);
	sim_client_resume(alice);
	sim_run(200 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_resume(2);
	sim_run(9 * S);
	ck_assert(sim_held(lock) && !sim_held(of_carol));
}

/* Nodes 0 and 2 say yes to Carol, but one answer arrives only after the guard of node 0. By then,
 * node 0 has restarted without her noticing, and Alice has renewed her lease there. */
TEST(an_early_vote_for_a_new_lease_stays_early_when_the_guard_ends)
{
	struct sim_lock *lock, *of_carol;
	unsigned slow;

	for (slow = 0; slow <= 2; slow += 2) {
		lock = hold_on_a_replaced_node();
		of_carol = scene_lock(patient_newcomer());
		sim_run(9 * S);
		of_carol->client->from_us[slow] = 2 * S;
		scene_waiting(of_carol);
		sim_run(10 * MS);
		ck_assert_uint_eq(scene_keys_of(of_carol), 2);
		sim_stop(0, SIM_FORGETS_ALL, true);
		sim_start(0);
		sim_client_resume(alice);
		sim_run(200 * MS);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		sim_run(3 * S);
		ck_assert(sim_held(lock) && !sim_held(of_carol));
	}
}

/* Nodes 0 and 1 vote early, so node 2 is needed too. When its login is done, their guards have
 * ended, and it is not asked any more. The answer of node 1 is still under way. */
TEST(a_try_waits_for_a_slow_node_after_a_guard_has_ended_during_its_round)
{
	struct sim_client *carol;

	new_unused(3, false);
	sim_pause(2);
	alice = newcomer();
	sim_run(5 * S);
	sim_resume(2);
	sim_run(4 * S);
	bob = newcomer();
	sim_run(bob->nodes[0].guard_until_us - sim_client_now(bob) - 40 * MS);
	carol = scene_client();
	carol->from_us[2] = 40 * MS;
	sim_run(15 * MS);
	ck_assert(rlk_node_guarded(&carol->nodes[0], sim_client_now(carol) + 5 * MS));
	carol->from_us[1] = 100 * MS;
	ck_assert_int_eq(sim_acquired(scene_lock(carol), 0), REDLOCK_OK);
}

/* A client forgets the guard of a node along with the connection. */
TEST(an_early_vote_for_a_renewal_stays_early_when_its_connection_breaks)
{
	struct sim_lock *lock;

	enter_unused(3, false);
	lock = scene_holding(scene_lock(alice));
	sim_pause(2);
	ck_assert_int_eq(sim_extend(lock), 0);
	sim_run(10 * MS);
	scene_stop(0, 2, SIM_KEEPS_ALL);
	ck_assert_int_eq(sim_heard(lock, RLK_EXTENDED), REDLOCK_ENOQUORUM);
}

/* ---- Two lists ------------------------------------------------------------------------------- */

TEST(each_of_two_lists_needs_an_ordinary_majority_or_all_its_nodes)
{
	unsigned down, i;

	for (down = 0; down < 6; down += 3) {
		scene_new(6);
		sim->lists = sim_lists(OLD, NEW);
		for (i = 3; i < 6; i++) {
			sim_never_used(i);
		}
		scene_stop(down, down + 1, SIM_KEEPS_ALL);
		ck_assert_int_eq(sim_acquired(scene_lock(scene_client()), 0),
				 down < 3 ? REDLOCK_OK : REDLOCK_ENOQUORUM);
	}
}

TEST(one_refusal_outweighs_the_early_votes_of_either_list)
{
	unsigned first, i;

	for (first = 0; first < 6; first += 3) {
		scene_new(6);
		sim->lists = sim_lists(OLD, NEW);
		for (i = first; i < first + 3; i++) {
			sim_never_used(i);
		}
		scene_enter();
		scene_taken(first, first + 1, 5000);
		ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_EHELD);
	}
}

TEST(a_single_remote_node_does_not_vote_early_beside_another_list)
{
	new_unused(3, false);
	sim->lists = sim_lists(1, 7);
	ck_assert_int_eq(sim_acquired(scene_lock(scene_client()), 0), REDLOCK_ENOQUORUM);
}

/* Alice has five nodes and a lease on the last three. A newcomer with only the first four can see
 * two of her keys. Replacing both of these nodes violates the assumptions of docs/design.md. */
TEST(early_votes_exclude_a_client_with_another_list_unless_half_the_nodes_are_replaced)
{
	unsigned replaced, i;

	for (replaced = 1; replaced <= 2; replaced++) {
		scene_new(5);
		alice = newcomer();
		scene_taken(0, 2, 5);
		scene_holding(scene_lock(alice));
		sim_client_pause(alice);
		for (i = 0; i < replaced; i++) {
			sim_replace(2 + i, SIM_FORGETS_ALL, HOUR_US);
		}
		sim->loose = replaced == 2;
		sim->lists = sim_lists(15, NOTHING);
		ck_assert_int_eq(sim_acquired(scene_lock(newcomer()), 0) == REDLOCK_OK, sim->loose);
	}
}

TEST(a_change_of_the_lists_waits_for_ordinary_votes)
{
	new_unused(4, false);
	sim->lists = sim_lists(OLD, NOTHING);
	scene_enter();
	ck_assert(sim_move(alice, OLD, 15));
	sim_run(9 * S);
	ck_assert(alice->moves);
	scene_holding(scene_lock(alice));
	sim_run(3 * S);
	ck_assert(!alice->moves);
}

/* ---- Signs of lost data ---------------------------------------------------------------------- */

enum loss {
	RESTART,
	RESTART_AT_THE_END_OF_A_SECOND,
	FLUSH,
	FLUSH_AND_RESET,
	FLUSH_WITH_HIDDEN_STATISTICS,
	EVICTION,
	DELETION,
	PROMOTION,
	COPY_OF_THE_DATA,
	CLOCK_SET_AT_BOOT,
	REPLACEMENT_THAT_ALICE_SEES,
	LOSSES
};

static void lose(enum loss loss)
{
	static const enum sim_wipe wipes[LOSSES] = {
		[FLUSH_AND_RESET] = SIM_FLUSH_AND_RESET,
		[EVICTION] = SIM_EVICTION,
		[DELETION] = SIM_DELETION,
	};

	switch (loss) {
	case RESTART:
	case RESTART_AT_THE_END_OF_A_SECOND:
		sim_stop(0, SIM_FORGETS_ALL, false);
		sim_start(0);
		break;
	case PROMOTION:
		sim_replace_by_replica(0, SIM_FORGETS_ALL, HOUR_US);
		break;
	case COPY_OF_THE_DATA:
		sim_replace(0, SIM_FORGETS_SOME, HOUR_US);
		break;
	case CLOCK_SET_AT_BOOT:
		sim_restart_with_clock_behind(0, SIM_FORGETS_ALL, HOUR_US);
		break;
	case REPLACEMENT_THAT_ALICE_SEES:
		sim_replace(0, SIM_FORGETS_ALL, HOUR_US);
		sim_client_resume(alice);
		sim_run(100 * MS);
		break;
	default:
		sim->servers[0].hides_commands = loss == FLUSH_WITH_HIDDEN_STATISTICS;
		sim_wipe(0, wipes[loss]);
		break;
	}
}

/* The only node loses Alice's lock, and looks old all the same. */
static void play_loss(enum loss loss, bool counts_no_wakeups)
{
	struct sim_lock *lock;

	new_unused(1, true);
	sim->config.retry_max_ms = 20;
	sim->servers[0].counts_no_wakeups = counts_no_wakeups;
	alice = newcomer();
	sim_save(0);
	if (loss == RESTART_AT_THE_END_OF_A_SECOND) {
		sim_run(S - sim_clock_read(&sim->servers[0].clock) % S - 5 * MS);
	}
	scene_holding(scene_lock(alice));
	sim_client_pause(alice);
	lose(loss);
	sim_run(5 * MS);
	lock = scene_waiting(scene_lock(scene_client()));
	ck_assert_uint_gt(scene_until_had_us(lock), 10 * S);
}

TEST(a_node_with_any_sign_of_lost_data_does_not_vote_early)
{
	enum loss loss;

	for (loss = 0; loss < LOSSES; loss++) {
		play_loss(loss, false);
		play_loss(loss, true);
	}
}

TEST(a_flush_before_the_first_log_in_is_no_sign_of_lost_locks)
{
	new_unused(1, true);
	sim_wipe(0, SIM_FLUSH);
	sim_wipe(0, SIM_EVICTION);
	scene_holding(scene_lock(scene_client()));
}
