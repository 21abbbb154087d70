/* scene_vote.c - one attempt: which nodes vote, when it is decided, and what is left of it. */
#include "scene.h"

/* What is wrong with a node, and what its vote is then. */
#define TAKEN 't'
#define DOWN 'd'
#define DYING 'x' /* Down, too, but no client knows yet. */
#define HUNG 'h'
#define FAILING 'e'

static void trouble_node(unsigned node, char trouble)
{
	switch (trouble) {
	case TAKEN:
		scene_taken(node, node + 1, 60000);
		break;
	case DOWN:
	case DYING:
		sim_stop(node, SIM_KEEPS_ALL, false);
		break;
	case HUNG:
		sim_pause(node);
		break;
	case FAILING:
		sim->servers[node].error_percent = 100;
		break;
	default:
		break;
	}
}

/* All but those that are down. */
static void mend_nodes(void)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim->servers[i].error_percent = 0;
	}
	scene_resume();
}

/* A letter for each node: as above; 'y', granted; '-', not heard of when it was decided. */
static const char *votes(const struct sim_lock *lock)
{
	static const char letters[] = {
		[REDLOCK_VOTE_NONE] = '-',	   [REDLOCK_VOTE_GRANTED] = 'y',
		[REDLOCK_VOTE_HELD] = TAKEN,	   [REDLOCK_VOTE_MISSING] = 'm',
		[REDLOCK_VOTE_ERROR] = FAILING,	   [REDLOCK_VOTE_TIMED_OUT] = HUNG,
		[REDLOCK_VOTE_UNREACHABLE] = DOWN, [REDLOCK_VOTE_WITHHELD] = 'w'};
	static char text[SIM_NODES_MAX + 1];
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		text[i] = letters[lock->core->votes[i].vote];
	}
	text[i] = '\0';
	return text;
}

TEST(five_nodes_are_asked_at_once_and_the_third_grant_wins)
{
	struct sim_lock *lock;
	uint64_t until_us;

	scene(5);
	scene_slow_answers(1 * MS, 1 * MS);
	until_us = sim_client_now(alice) + VALID_US;
	lock = scene_holding(scene_lock(alice));
	ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED), 4 * MS);
	ck_assert_uint_eq(scene_until_us(lock), until_us);
	ck_assert_str_eq(votes(lock), "yyy--");
	ck_assert_uint_eq(scene_keys_after(10 * MS), 5);
	ck_assert_str_eq(votes(lock), "yyy--");
	ck_assert_uint_eq(scene_until_us(lock), until_us);
}

static const struct {
	const char *nodes, *votes;
	int status;
	unsigned took_ms;
} attempts[] = {
	{"...dd", "yyydd", REDLOCK_OK, 2},
	{"hh...", "--yyy", REDLOCK_OK, 2},
	{"ee...", "eeyyy", REDLOCK_OK, 2},
	{"ttt..", "ttt--", REDLOCK_EHELD, 2},
	/* Had it been free, three would have been enough: it is asked once more. */
	{"tdd..", "tdd--", REDLOCK_EHELD, 4},
	{"tddd.", "tdddy", REDLOCK_ENOQUORUM, 2},
	{"ddd..", "dddyy", REDLOCK_ENOQUORUM, 2},
	{"hhh..", "hhhyy", REDLOCK_ENOQUORUM, 1000}, /* Once more, on new connections. */
	{"dddhh", "dddhh", REDLOCK_ENOQUORUM, 20},   /* A report of an outage does not wait long. */
};

TEST(an_attempt_ends_as_soon_as_it_is_decided_and_says_why)
{
	struct sim_lock *lock;
	unsigned i, j;

	for (i = 0; i < COUNT(attempts); i++) {
		scene(5);
		for (j = 0; j < 5; j++) {
			trouble_node(j, attempts[i].nodes[j]);
		}
		sim_run(5 * MS);
		lock = scene_lock(alice);
		ck_assert_int_eq(sim_acquired(lock, 0), attempts[i].status);
		ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED) / MS, attempts[i].took_ms);
		ck_assert_str_eq(votes(lock), attempts[i].votes);
		sim_run(5 * MS);
		for (j = 0; j < 5; j++) { /* A clean refusal needs no release. */
			ck_assert(attempts[i].votes[j] != TAKEN ||
				  sim->servers[j].asked[RLK_OP_RELEASE] == 0);
		}
		mend_nodes();
	}
}

static void expect_win_iff_the_rest_is_a_quorum(unsigned nodes, unsigned mask, char trouble)
{
	unsigned i, bad = (unsigned)__builtin_popcount(mask);
	bool wins = nodes - bad >= nodes / 2 + 1;
	struct sim_lock *lock;

	scene(nodes);
	for (i = 0; i < nodes; i++) {
		trouble_node(i, (mask >> i & 1) != 0 ? trouble : '.');
	}
	sim_run(trouble == DYING ? 0 : 5 * MS);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 0), wins		   ? REDLOCK_OK
						: trouble == TAKEN ? REDLOCK_EHELD
								   : REDLOCK_ENOQUORUM);
	if (wins) {
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	}
	mend_nodes();
	/* Before anything would die by itself. */
	ck_assert_uint_eq(scene_keys_after(3 * S), trouble == TAKEN ? bad : 0);
}

/* One dead node made the whole attempt fail, and left the keys of those before it. */
TEST(whatever_is_wrong_with_some_nodes_the_others_decide_and_nothing_stays)
{
	const char *trouble;
	unsigned nodes, mask;

	for (nodes = 1; nodes <= 5; nodes++) {
		for (mask = 0; mask < 1U << nodes; mask++) {
			for (trouble = "tdxhe"; *trouble != '\0'; trouble++) {
				expect_win_iff_the_rest_is_a_quorum(nodes, mask, *trouble);
			}
		}
	}
}

/* Waiting for a quorum of refusals waits for ever where there are as many yes as no. */
TEST(an_even_number_of_nodes_settles_when_half_refuse)
{
	struct sim_lock *lock;
	unsigned nodes, i;

	for (nodes = 2; nodes <= 8; nodes += 2) {
		scene(nodes);
		scene_taken(0, nodes / 2, 60000);
		for (i = nodes / 2; i < nodes; i++) {
			alice->from_us[i] = 300 * MS;
		}
		lock = scene_lock(alice);
		ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
		ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED), 2 * MS);
		ck_assert_uint_eq(scene_keys_after(700 * MS), nodes / 2);
	}
}

TEST(an_even_number_of_nodes_settles_when_half_are_gone)
{
	struct sim_lock *lock;
	unsigned nodes, quietly, i;

	for (nodes = 2; nodes <= 8; nodes += 2) {
		for (quietly = 0; quietly < 2; quietly++) {
			scene(nodes);
			for (i = 0; i < nodes / 2; i++) {
				sim_stop(i, SIM_KEEPS_ALL, quietly);
			}
			lock = scene_lock(alice);
			ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
			ck_assert_uint_le(scene_took_us(lock, RLK_ACQUIRED),
					  quietly ? 505 * MS : 6 * MS);
			ck_assert_uint_eq(lock->core->attempts, 2);
		}
	}
}

/* The refusals of the connections come one after the other. */
TEST(a_report_of_an_outage_names_each_dead_server)
{
	struct sim_lock *lock;

	scene_new(5);
	scene_stop(0, 5, SIM_KEEPS_ALL);
	alice = scene_client();
	scene_slow_answers(1 * MS, 1 * MS);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	ck_assert_str_eq(votes(lock), "ddddd");
}

/* One grants, two refuse, two hang: had the lock been free, three would have been enough. */
TEST(an_attempt_whose_time_is_up_tells_a_holder_from_an_outage)
{
	struct sim_lock *lock;

	scene_new(5);
	sim->config.node_timeout_ms = 2000;
	scene_enter();
	scene_taken(0, 2, 60000);
	scene_pause(3, 5);
	lock = scene_lock_ttl(alice, 1000);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
	ck_assert_str_eq(votes(lock), "ttyhh");
}

/* Each of three reaches another node first. Counting at each node for itself would let all in. */
TEST(a_split_vote_has_one_winner_and_every_client_gets_it_in_the_end)
{
	struct sim_lock *locks[3];
	struct sim_client *client;
	unsigned i, won = 0;

	scene_new(3);
	for (i = 0; i < 3; i++) {
		client = scene_client();
		client->to_us[0] = client->to_us[1] = client->to_us[2] = 5 * MS;
		client->to_us[i] = 1 * MS;
		locks[i] = scene_lock(client);
	}
	sim_run(20 * MS);
	for (i = 0; i < 3; i++) {
		ck_assert_int_eq(sim_acquire(locks[i], 0), 0);
	}
	sim_run(50 * MS);
	for (i = 0; i < 3; i++) { /* They have tried once, and a second time at one node. */
		ck_assert_int_eq(locks[i]->status[RLK_ACQUIRED],
				 sim_held(locks[i]) ? REDLOCK_OK : REDLOCK_EHELD);
		won += sim_held(locks[i]) && sim_released(locks[i]) == REDLOCK_OK;
	}
	ck_assert_uint_eq(won, 1);
	ck_assert_uint_eq(scene_keys_after(50 * MS), 0);
	for (i = 0; i < 3; i++) {
		scene_waiting(locks[i]);
	}
	for (won = 0; won < 3; won++) { /* The judge sees that it is one at a time. */
		scene_until(sim_held(locks[0]) || sim_held(locks[1]) || sim_held(locks[2]));
		sim_run(1 * MS);
		for (i = 0; !sim_held(locks[i]); i++) {
		}
		ck_assert_int_eq(sim_released(locks[i]), REDLOCK_OK);
	}
	ck_assert_uint_le(sim_elapsed_us(), 5 * S);
}

/* ---- In time --------------------------------------------------------------------------------- */

TEST(an_attempt_waits_for_the_first_connections_and_then_for_the_answers)
{
	static const struct {
		unsigned latency_ms, took_ms;
		int status;
	} rows[] = {{1, 4, REDLOCK_OK}, {200, 800, REDLOCK_OK}, {1100, 2000, REDLOCK_ENOQUORUM}};
	unsigned i;

	for (i = 0; i < COUNT(rows); i++) {
		scene_new(3);
		sim->latency_us = rows[i].latency_ms * MS;
		alice = scene_client();
		ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), rows[i].status);
		ck_assert_uint_eq(sim_elapsed_us(), rows[i].took_ms * MS);
		sim_run(5 * S);
		/* What has not left when it is lost never does, and needs no release. */
		ck_assert_uint_eq(scene_asked_anything(), rows[i].status == REDLOCK_OK ? 3 : 0);
	}
}

/* Two nodes would grant, and one refuses: the others could settle it, but are far away. */
TEST(the_connections_of_a_minority_take_no_longer_than_an_answer_may)
{
	unsigned i;

	scene_new(5);
	scene_taken(0, 1, 60000);
	alice = scene_client();
	for (i = 3; i < 5; i++) {
		alice->to_us[i] = alice->from_us[i] = 900 * MS;
	}
	ck_assert_int_ne(sim_acquired(scene_lock(alice), 0), REDLOCK_OK);
	ck_assert_uint_le(sim_elapsed_us(), 600 * MS);
}

TEST(a_quorum_that_comes_too_slowly_is_no_win)
{
	struct sim_lock *lock;
	unsigned i;

	scene_new(5);
	sim->config.node_timeout_ms = 2000;
	scene_enter();
	for (i = 0; i < 5; i++) {
		alice->to_us[i] = alice->from_us[i] = 400 * MS;
	}
	lock = scene_lock_ttl(alice, 1000); /* Valid for 988 ms; 200 of them must be left. */
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED), 788 * MS);
	ck_assert_uint_eq(scene_keys_after(1 * S), 0);
}

/* One check is made when the grants come, the other by the clock if they do not: with the loop
 * standing still, it is chance which of them comes first. */
TEST(grants_that_come_when_the_lease_is_nearly_over_win_nothing)
{
	struct sim_lock *lock;
	unsigned i, late = 0;

	scene(3);
	scene_slow_answers(119 * MS, 0);
	ck_assert_int_ne(sim_acquired(scene_lock_ttl(alice, 100), 0), REDLOCK_OK);
	scene_slow_answers(1 * MS, 0);
	/* Valid for 988 ms; the keys live for 1001. Its token rules out a second round. */
	lock = scene_lock_token(alice, "ours", 1000);
	for (i = 0; i < 80; i++) {
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
		sim_run(0); /* The flush. */
		sim_client_pause(alice);
		ck_assert_uint_eq(scene_keys_after((i % 2 == 0 ? 850 : 990) * MS), 3);
		sim_client_resume(alice);
		/* If a timer has noticed the pause first, a valid lease is extended. */
		if (sim_heard(lock, RLK_ACQUIRED) == REDLOCK_OK) {
			ck_assert_uint_eq(scene_until_us(lock) - sim_client_now(alice), 986 * MS);
			ck_assert_uint_eq(i % 2, 0);
			ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		}
		late += lock->status[RLK_ACQUIRED] == REDLOCK_EEXPIRED;
		ck_assert_uint_eq(scene_keys_after(2 * MS), 0);
	}
	ck_assert_uint_gt(late, 40);
	ck_assert_uint_lt(late, 80);
}

TEST(no_memory_and_no_entropy_are_told)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_lock(alice);
	alice->fail_percent = 100;
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOMEM);
	alice->fail_percent = 0;
	alice->no_entropy = true;
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EENTROPY);
	alice->no_entropy = false;
	scene_holding(lock);
}

TEST(a_node_with_too_much_unanswered_is_not_asked)
{
	struct sim_lock *first, *second;

	scene_new(3);
	sim->config.max_in_flight = 1;
	scene_enter();
	first = scene_lock(alice);
	second = scene_other(alice);
	ck_assert_int_eq(sim_acquire(first, 0), 0);
	ck_assert_int_eq(sim_acquired(second, 0), REDLOCK_ENOQUORUM);
	ck_assert_str_eq(votes(second), "eee");
	ck_assert_int_eq(sim_heard(first, RLK_ACQUIRED), REDLOCK_OK);
	ck_assert_int_eq(sim_acquired(second, 1000), REDLOCK_OK);
}

/* ---- Given back ------------------------------------------------------------------------------ */

TEST(a_cancelled_acquire_leaves_no_key_whenever_it_is_cancelled)
{
	struct sim_lock *lock;
	uint64_t after_us;
	unsigned freed;

	scene(3);
	for (after_us = 0; after_us < 4 * MS; after_us += 50) {
		for (freed = 0; freed < 2; freed++) {
			lock = scene_waiting(scene_lock_ttl(alice, 60000));
			sim_run(after_us);
			if (freed) {
				sim_lock_free(lock);
			} else if (sim_cancel(lock) != 0) {
				ck_assert(sim_held(lock));
				scene_let_go(lock);
			}
			ck_assert_uint_eq(scene_keys_after(10 * MS), 0);
		}
	}
}
