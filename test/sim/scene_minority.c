/* scene_minority.c - a slow or hung minority costs no time, and its vote counts when it is needed.
 *
 * With SIM_FIGURES set, the statistical scenes print what they measure. */
#include <stdio.h>
#include <stdlib.h>

#include "contest.h"
#include "scene.h"

#define SLOW_US (300 * MS)
#define RACES 500

static const char *const kinds[] = {"plain", "fenced", "readers", "several", "permit", "supplied"};
static struct contest contest;

/* @nodes has a letter for each node: healthy (o), slow (s) or hung (h). */
static void impair(const char *nodes)
{
	for (unsigned i = 0; nodes[i] != '\0'; i++) {
		sim->servers[i].lag_us = nodes[i] == 's' ? SLOW_US / 2 : 0;
		if (nodes[i] == 'h') {
			sim_pause(i);
		}
	}
}

static void new_world(const char *nodes, uint64_t seed)
{
	scene_new((unsigned)strlen(nodes));
	sim->seed = seed;
	sim->latency_us = 900;
	sim->jitter_us = 200;
}

/* ---- Statistics ------------------------------------------------------------------------------ */

static int compare(const void *a, const void *b)
{
	return (*(const uint64_t *)a > *(const uint64_t *)b) -
	       (*(const uint64_t *)a < *(const uint64_t *)b);
}

/* Eight clients hold the lock for 5 ms, and pause for 100 ms. */
static double contended_p99_ms(const char *nodes, enum contest_kind kind)
{
	size_t p99 = CONTEST_WAITS_MAX * 99 / 100;

	new_world(nodes, 1);
	contest = (struct contest){.kind = kind,
				   .ttl_ms = 10000,
				   .wait_ms = REDLOCK_WAIT_FOREVER,
				   .hold_us = 5 * MS,
				   .pause_us = 100 * MS,
				   .dice = dice_for(1, 0)};
	for (unsigned i = 0; i < CONTEST_CLIENTS_MAX; i++) {
		contest_enter(&contest, scene_client(), sim->now_us + 10 * MS * (i + 1));
	}
	sim_run(1 * S);
	impair(nodes);
	ck_assert(contest_run(&contest, CONTEST_WAITS_MAX));
	ck_assert_uint_eq(contest.failures, 0);
	qsort(contest.waits_us, CONTEST_WAITS_MAX, sizeof contest.waits_us[0], compare);
	return (double)contest.waits_us[p99] / MS;
}

/* Under the sanitizers, one scene for all kinds would come close to the time limit. */
static void expect_p99_within_twice(enum contest_kind kind)
{
	static const char *const rows[] = {"ooo", "soo", "ooh", "ooooo", "soooo", "osoos", "hohoo"};
	double healthy_ms = 1, worst = 0;

	for (unsigned i = 0; i < COUNT(rows); i++) {
		double ms = contended_p99_ms(rows[i], kind);

		healthy_ms = strpbrk(rows[i], "sh") == NULL ? ms : healthy_ms;
		worst = ms / healthy_ms > worst ? ms / healthy_ms : worst;
		if (getenv("SIM_FIGURES") != NULL) {
			fprintf(stderr, "p99 %s %s: %.0f ms, %.2f\n", kinds[kind], rows[i], ms,
				ms / healthy_ms);
		}
	}
	ck_assert_double_le(worst, 2);
}

TEST(a_slow_or_hung_minority_does_not_double_the_contended_p99)
{
	expect_p99_within_twice(CONTEST_PLAIN);
	expect_p99_within_twice(CONTEST_FENCED);
}

TEST(a_slow_or_hung_minority_does_not_double_the_contended_p99_of_readers_or_several_names)
{
	expect_p99_within_twice(CONTEST_READERS);
	expect_p99_within_twice(CONTEST_SEVERAL);
}

TEST(a_slow_or_hung_minority_does_not_double_the_contended_p99_of_permits_or_supplied_tokens)
{
	expect_p99_within_twice(CONTEST_PERMIT);
	expect_p99_within_twice(CONTEST_SUPPLIED);
}

/* Three clients try once, at the moment at which the minority is impaired. */
static unsigned races_without_winner(const char *nodes, bool new_clients)
{
	uint64_t in_us = new_clients ? 0 : 10 * MS;
	unsigned nobody = 0;

	for (unsigned seed = 1; seed <= RACES; seed++) {
		new_world(nodes, seed);
		contest = (struct contest){.kind = (enum contest_kind)(seed % COUNT(kinds)),
					   .ttl_ms = 10000};
		for (unsigned i = 0; i < 3; i++) {
			contest_enter(&contest, scene_client(), sim->now_us + in_us + 1);
		}
		sim_run(in_us);
		impair(nodes);
		nobody += !contest_run(&contest, 1);
	}
	if (getenv("SIM_FIGURES") != NULL) {
		fprintf(stderr, "no winner %s %s: %u of %u\n", nodes,
			new_clients ? "new" : "connected", nobody, RACES);
	}
	return nobody;
}

TEST(over_99_percent_of_simultaneous_tries_have_a_winner)
{
	static const char *const rows[] = {"ooooo", "hoo", "hoooo", "ooooh", "hhooo", "soooo"};
	unsigned worst = 0;

	for (unsigned i = 0; i < 2 * COUNT(rows); i++) {
		unsigned nobody = races_without_winner(rows[i / 2], i % 2 == 0);

		worst = nobody > worst ? nobody : worst;
	}
	ck_assert_uint_lt(worst, RACES / 100);
}

/* ---- What a program gets --------------------------------------------------------------------- */

TEST(a_slow_vote_counts_if_a_leftover_key_is_in_the_way)
{
	static scene_make *const makes[] = {scene_lock, scene_fenced, scene_ours};
	static const uint64_t waits_ms[] = {0, 10, 5000};

	for (unsigned i = 0; i < 2 * COUNT(makes) * COUNT(waits_ms); i++) {
		struct sim_lock *lock;

		scene(3);
		impair("oos");
		scene_taken(i % 2, i % 2 + 1, 10000);
		lock = makes[i / 2 % COUNT(makes)](alice);
		ck_assert_int_eq(sim_acquired(lock, waits_ms[i / 2 / COUNT(makes)]), 0);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 3 * SLOW_US);
	}
}

TEST(a_round_that_waits_for_a_slow_vote_notices_that_the_leftover_key_is_gone)
{
	struct sim_lock *lock;

	scene(3);
	impair("ooh");
	scene_taken(0, 1, 200);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	ck_assert_uint_eq(scene_keys_after(150 * MS), 1); /* It keeps nobody out meanwhile. */
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), 0);
	ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 230 * MS);
	ck_assert(scene_is_full(lock));
}

TEST(a_round_stops_waiting_for_a_slow_vote_when_the_other_owner_shows_life)
{
	for (unsigned releases = 0; releases < 2; releases++) {
		struct sim_lock *lock;

		scene(5);
		impair("ooohh");
		scene_taken(0, 2, 10000);
		lock = scene_lock(alice);
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
		sim_run(150 * MS);
		scene_taken(2 - releases, 3 - releases, releases ? 0 : 10000);
		ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_EHELD);
		ck_assert_uint_lt(scene_took_us(lock, RLK_ACQUIRED), 200 * MS);
	}
}

TEST(the_next_local_waiter_does_not_wait_for_the_status_of_a_release)
{
	struct sim_lock *first, *second;

	scene_new(3);
	sim->config.hand_max = 0;
	scene_enter();
	scene_taken(0, 1, 2);
	first = scene_holding(scene_lock(alice));
	second = scene_waiting(scene_lock(alice));
	impair("ooh");
	scene_let_go(first);
	ck_assert_uint_le(scene_until_had_us(second), 5 * MS);
}

TEST(a_report_has_every_refusal_whichever_round_came_last)
{
	for (uint64_t wait_ms = 0; wait_ms < 60; wait_ms++) {
		struct sim_lock *lock;

		(wait_ms % 3 == 1 ? scene : scene_in_pauses)(5);
		scene_slow_answers(1000, 0);
		alice->from_us[4] = 500;
		scene_taken(0, 3, 10000);
		lock = scene_lock(alice);
		ck_assert_int_eq(sim_acquired(lock, wait_ms),
				 wait_ms == 0 ? REDLOCK_EHELD : REDLOCK_ETIMEDOUT);
		for (unsigned i = 0; i < 3; i++) {
			ck_assert_int_eq(lock->core->votes[i].vote, REDLOCK_VOTE_HELD);
		}
	}
}

TEST(a_try_on_connections_that_died_silently_gets_a_round_on_new_ones)
{
	for (unsigned nodes = 1; nodes <= 5; nodes++) {
		struct sim_lock *first, *second;

		scene(nodes);
		for (unsigned i = 0; i < nodes; i++) {
			sim_conn_server_gone(alice->links[i].conn, true);
		}
		first = scene_lock(alice);
		second = scene_other(alice);
		ck_assert_int_eq(sim_acquire(first, 0), 0);
		sim_run(100 * MS);
		ck_assert_int_eq(sim_acquired(second, 0), 0);
		sim_run(10 * MS);
		ck_assert(sim_held(first));
		ck_assert_uint_eq(first->core->attempts, 2);
	}
}

TEST(waiters_do_not_flood_a_node_that_comes_back)
{
	scene_new(3);
	sim->config.pace = 2;
	scene_enter();
	for (unsigned i = 0; i < SIM_KEYS_MAX; i++) {
		scene_holding(sim_lock_new(alice, sim_slot_name(i), NULL));
		scene_waiting(sim_lock_new(bob, sim_slot_name(i), NULL));
	}
	sim_run(1 * S);
	sim->servers[0].asked[RLK_OP_JOIN] = 0;
	sim_deafen(bob, 0);
	while (sim->servers[0].asked[RLK_OP_JOIN] < SIM_KEYS_MAX) {
		ck_assert(sim_step());
		ck_assert_uint_le(bob->nodes[0].in_flight, 2);
	}
	ck_assert_uint_lt(sim_elapsed_us(), 2 * S);
}

TEST(a_handover_that_comes_too_late_is_followed_by_an_ordinary_round)
{
	struct sim_lock *first = alice_holds(3, scene_lock),
			*second = scene_waiting(scene_lock(alice));

	scene_slow_answers(5 * MS, 0);
	sim_run(scene_until_us(first) - sim_client_now(alice) - 3 * MS);
	ck_assert_int_eq(sim_release(first, false), 0);
	sim_run(4 * MS);
	ck_assert_int_eq(sim_acquired(first, 1), REDLOCK_ETIMEDOUT);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), 0);
}

TEST(acquires_do_not_crowd_out_a_renewal)
{
	struct sim_lock *lock;

	scene_new(3);
	sim->config.max_in_flight = 1;
	scene_enter();
	lock = scene_holding(scene_lock(alice));
	sim_run(10 * MS);
	ck_assert_int_eq(sim_acquire(scene_other(alice), 0), 0);
	ck_assert_int_eq(sim_extended(lock), 0);
}
