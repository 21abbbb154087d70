/* scene_shared.c - readers, who have a lock together, and writers, who have it alone. */
#include "core/wait/node_queue.h"
#include "scene.h"

static struct sim_lock *reader_with(struct sim_client *client, uint32_t ttl_ms, const char *token)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = ttl_ms,
						      .at_risk_ms = ttl_ms / 3,
						      .shared = true,
						      .token = token,
						      .token_len = (uint8_t)strlen(token)});
}

static struct sim_lock *reader(struct sim_client *client)
{
	return reader_with(client, 10000, "");
}

/* A reader in a world of five nodes whose process has died. */
static void somebody_died_reading(uint32_t ttl_ms, const char *token)
{
	struct sim_client *carol;

	scene(5);
	carol = scene_client();
	sim_run(10 * MS);
	scene_holding(reader_with(carol, ttl_ms, token));
	sim_run(5 * MS);
	sim_client_kill(carol);
}

/* On all nodes together. */
static unsigned readers(void)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		const struct sim_key *key = sim_key(i, JOB);
		n += key != NULL && sim_key_is_shared(key) ? key->reader_count : 0;
	}
	return n;
}

/* How long the node keeps the lease of this reader. */
static uint64_t left_ms(unsigned node, const struct sim_lock *lock)
{
	const struct sim_key *key = sim_key(node, JOB);
	const struct rlk_attempt *attempt = lock->core->attempt;
	uint64_t until_ms =
		key == NULL ? 0 : sim_key_until_ms(key, attempt->token, attempt->token_len);
	uint64_t now_ms = sim_clock_read(&sim->servers[node].clock) / 1000;

	return until_ms > now_ms ? until_ms - now_ms : 0;
}

static void set_clocks_back(uint64_t by_us)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim_set_clock(i, -(int64_t)by_us);
	}
}

/* ---- Together, and alone --------------------------------------------------------------------- */

TEST(two_readers_hold_at_once)
{
	struct sim_lock *locks[3];
	unsigned i;

	scene(5);
	for (i = 0; i < 3; i++) {
		locks[i] = scene_holding(reader(i == 1 ? bob : alice));
		ck_assert(scene_is_full(locks[i]));
	}
	sim_run(10 * MS);
	ck_assert_uint_eq(readers(), 15);
	for (i = 0; i < 3; i++) {
		ck_assert(sim_held(locks[i]));
		ck_assert_int_eq(sim_released(locks[i]), REDLOCK_OK);
	}
	ck_assert_uint_eq(scene_keys_after(10 * MS), 0);
}

TEST(a_writer_and_a_reader_exclude_each_other)
{
	struct sim_lock *writer, *first = alice_holds(5, reader);

	writer = scene_lock(bob);
	ck_assert_int_eq(sim_acquired(writer, 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	sim_run(10 * MS);
	scene_holding(writer);
	ck_assert_int_eq(sim_acquired(first, 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_acquired(reader(bob), 0), REDLOCK_EHELD);
	ck_assert_uint_eq(readers(), 0);
}

TEST(no_two_readers_have_one_token)
{
	struct sim_lock *first;

	scene(5);
	first = scene_holding(reader_with(alice, 10000, "shelf 7"));
	ck_assert_int_eq(sim_acquired(reader_with(bob, 10000, "shelf 7"), 0), REDLOCK_EHELD);
	ck_assert(sim_held(first));
	ck_assert_uint_eq(readers(), 5);
}

TEST(a_reader_is_not_handed_what_a_writer_of_its_client_has)
{
	struct sim_lock *writer = alice_holds(5, scene_lock), *lock, *next;

	lock = scene_waiting(reader(alice));
	next = scene_waiting(scene_lock(alice));
	ck_assert_int_eq(lock->core->state, RLK_ACQUIRING);
	ck_assert_int_eq(next->core->state, RLK_QUEUED);
	sim_run(70 * MS);
	ck_assert_int_eq(lock->core->state, RLK_WAITING);
	scene_let_go(writer);
	ck_assert(sim_held(next));
	scene_let_go(next);
	scene_until_had_us(lock);
	next = scene_waiting(scene_lock(alice));
	scene_let_go(lock);
	ck_assert(!sim_held(next)); /* Nor does it hand anything on. */
	scene_until_had_us(next);
}

/* ---- Queues ---------------------------------------------------------------------------------- */

TEST(a_writer_waits_for_the_last_reader_and_is_called_then)
{
	struct sim_lock *first = alice_holds(5, reader), *second = scene_holding(reader(alice));
	struct sim_lock *writer = scene_in_line(scene_lock(bob));
	unsigned asked = scene_asked_anything();

	sim_run(4 * S); /* Readers are no client of another protocol, for which it would poll. */
	ck_assert_uint_eq(scene_asked_anything(), asked);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	sim_run(S);
	ck_assert_int_eq(writer->core->state, RLK_WAITING);
	scene_let_go(second);
	ck_assert_uint_le(scene_until_had_us(writer), 4 * MS);
	ck_assert_uint_eq(scene_tickets(), 0);
}

TEST(a_new_reader_stands_back_for_a_writer_in_the_queue)
{
	struct sim_lock *first = alice_holds(5, reader), *writer = scene_in_line(scene_lock(bob));
	struct sim_lock *late = reader(alice);

	ck_assert_int_eq(sim_acquired(late, 0), REDLOCK_EHELD);
	scene_waiting(late);
	sim_run(2 * S);
	ck_assert(!sim_held(late));
	ck_assert_int_eq(sim_extended(first), REDLOCK_OK); /* That one is not new. */
	scene_let_go(first);
	scene_until_had_us(writer);
	sim_run(S);
	ck_assert(!sim_held(late));
	scene_let_go(writer);
	scene_until_had_us(late);
}

TEST(a_dead_writer_in_the_queue_keeps_no_reader_out)
{
	alice_holds(5, reader);
	scene_in_line(scene_lock(bob));
	sim_client_kill(bob);
	sim_run(5 * S); /* Nodes have noticed. */
	scene_holding(reader(alice));
	ck_assert_uint_eq(scene_tickets(), 0);
}

/* The writer's client is subscribed, since it waits for another lock; and no node has heard that it
 * left this queue. */
TEST(nor_does_a_writer_that_has_left_unheard)
{
	struct sim_key *keys[3], lines[3];
	struct sim_client *carol;
	struct sim_lock *of_bob;
	unsigned i;

	scene(3);
	scene_holding(sim_lock_new(alice, "other", &(struct rlk_lock_config){.ttl_ms = 60000}));
	scene_waiting(sim_lock_new(bob, "other", NULL));
	carol = scene_client();
	scene_holding(reader_with(carol, 1000, ""));
	of_bob = scene_in_line(scene_lock_ttl(bob, 1000));
	for (i = 0; i < 3; i++) {
		keys[i] = (struct sim_key *)sim_key(i, JOB);
		lines[i] = *keys[i];
		lines[i].line[0].stray = true;
	}
	ck_assert_int_eq(sim_cancel(of_bob), 0);
	sim_run(100 * MS);
	ck_assert_uint_eq(scene_tickets(), 0);
	for (i = 0; i < 3; i++) {
		*keys[i] = lines[i];
	}
	sim_client_kill(carol);
	sim_run(5 * S);
	ck_assert_uint_eq(scene_tickets(), 3);
	ck_assert_int_eq(sim_acquired(reader(alice), 10000), REDLOCK_OK);
}

/* Bob is stopped, but stays subscribed. Each reader's join keeps his ticket from expiring. */
TEST(nor_does_a_silent_writer_while_a_reader_keeps_the_lock)
{
	struct rlk_lock_config renewed = {.ttl_ms = 1000, .shared = true, .auto_renew = true};
	struct sim_lock *first, *writer;

	scene(3);
	first = scene_holding(sim_lock_new(alice, JOB, &renewed));
	writer = scene_in_line(scene_lock(bob));
	sim_client_pause(bob);
	ck_assert_int_eq(sim_acquired(reader_with(scene_client(), 1000, ""), 5000), REDLOCK_OK);
	sim_client_resume(bob);
	scene_let_go(first);
	scene_until_had_us(writer);
}

/* Bob sleeps for the TTL of a reader that leaves early. Another writer then resets the marker, so
 * he is expected within the short TTL of the remaining reader. */
TEST(a_live_writer_that_is_overdue_keeps_its_place)
{
	struct rlk_lock_config renewed = {.ttl_ms = 1000, .shared = true, .auto_renew = true};
	struct sim_lock *first, *second, *writer, *late;

	scene(3);
	first = scene_holding(reader_with(alice, 40000, ""));
	second = scene_holding(sim_lock_new(scene_client(), JOB, &renewed));
	writer = scene_in_line(scene_lock(bob));
	late = scene_in_line(reader(scene_client()));
	scene_let_go(first);
	ck_assert_int_eq(sim_acquired(scene_lock(scene_client()), 100), REDLOCK_ETIMEDOUT);
	sim_run(10 * S);
	ck_assert(!sim_held(late));
	scene_let_go(second);
	ck_assert_uint_le(scene_until_had_us(writer), 10 * MS);
}

TEST(a_reader_comes_back_as_soon_as_the_key_of_a_dead_writer_is_over)
{
	unsigned i;

	scene(5);
	for (i = 0; i < 5; i++) {
		sim_plant(i, JOB, "gggggggggggggggggggggggggggggggg", 3000);
	}
	ck_assert_uint_le(scene_until_had_us(scene_waiting(reader(alice))), 3100 * MS);
	/* The refusals said how long: no node was asked. */
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_REMAINING), 0);
}

/* ---- Readers that wait ----------------------------------------------------------------------- */

static struct sim_lock *renewing_reader(struct sim_client *client)
{
	return sim_lock_new(
		client, JOB,
		&(struct rlk_lock_config){.ttl_ms = 3000, .shared = true, .auto_renew = true});
}

static void release_at_once(struct sim_lock *lock, enum rlk_event news, int status)
{
	if (news == RLK_ACQUIRED && status == 0) {
		sim_release(lock, false);
	}
}

static struct sim_lock *quick_reader(struct sim_client *client)
{
	struct sim_lock *lock = reader(client);

	lock->on_tell = release_at_once;
	return lock;
}

TEST(a_waiting_reader_asks_nothing_and_confirms_its_reservation)
{
	struct sim_lock *writer = alice_holds(5, scene_lock), *lock = scene_in_line(reader(bob));
	unsigned asked = scene_asked_anything();

	sim_run(4 * S);
	ck_assert_uint_eq(scene_asked_anything(), asked);
	scene_let_go(writer);
	ck_assert_uint_le(scene_until_had_us(lock), 4 * MS);
	ck_assert(scene_is_full(lock));
	ck_assert_uint_ge(left_ms(0, lock), 9900);
	ck_assert_uint_eq(scene_tickets(), 0);
}

TEST(a_quick_reader_does_not_end_the_turn_of_a_distant_one)
{
	struct sim_lock *writer, *distant, *next;

	scene(3);
	writer = scene_holding(scene_lock(bob));
	scene_in_line(quick_reader(bob));
	next = scene_in_line(scene_lock(scene_client()));
	distant = scene_in_line(reader(alice));
	scene_slow_answers(20 * MS, 0);
	scene_let_go(writer);
	ck_assert_uint_le(scene_until_had_us(distant), 50 * MS);
	scene_let_go(distant);
	ck_assert_uint_le(scene_until_had_us(next), 4 * MS);
}

TEST(a_frozen_reader_delays_a_writer_only_for_its_reservation)
{
	struct sim_lock *writer = alice_holds(3, scene_lock), *next;
	struct sim_client *carol = scene_client();

	scene_in_line(quick_reader(alice));
	scene_in_line(quick_reader(bob));
	scene_in_line(quick_reader(carol));
	next = scene_in_line(scene_lock(bob));
	sim_client_pause(carol);
	scene_let_go(writer);
	ck_assert_uint_le(scene_until_had_us(next), 200 * MS);
	sim_client_resume(carol);
}

TEST(a_reader_that_gives_up_passes_its_reservation_on)
{
	struct sim_lock *writer = alice_holds(3, scene_lock), *lock = scene_in_line(reader(bob));
	struct sim_lock *next = scene_in_line(scene_lock(scene_client()));

	scene_let_go(writer);
	sim_run(MS);
	ck_assert_int_eq(sim_cancel(lock), 0);
	ck_assert_uint_le(scene_until_had_us(next), 4 * MS);
}

TEST(a_waiting_reader_joins_the_others_if_the_writer_gives_up_or_dies)
{
	for (unsigned dies = 0; dies < 2; dies++) {
		struct sim_lock *writer, *lock;

		alice_holds(3, renewing_reader);
		writer = scene_in_line(scene_lock(bob));
		lock = scene_in_line(reader(alice));
		if (dies) {
			sim_client_kill(bob);
		} else {
			sim_cancel(writer);
		}
		sim_run(dies ? 5 * S : 600 * MS);
		ck_assert(sim_held(lock));
	}
}

TEST(a_false_notification_lets_no_reader_pass_a_writer)
{
	struct rlk_notification call = {.yours = true};
	struct sim_lock *lock;

	alice_holds(3, reader);
	scene_in_line(scene_lock(bob));
	lock = scene_in_line(reader(alice));
	call.name = (uint32_t)lock->core->name->hash;
	call.seq = lock->core->attempt->ticket.seq;
	sim_ear_call(0, alice->index, &call);
	sim_run(S);
	ck_assert(!sim_held(lock));
}

TEST(a_crowd_of_readers_has_one_ticket_and_one_turn_which_latecomers_do_not_prolong)
{
	struct sim_lock *writer = alice_holds(3, scene_lock), *crowd[100], *next, *late;
	unsigned asked;

	bob->core.config.pace = 4;
	for (size_t i = 0; i < COUNT(crowd); i++) {
		crowd[i] = scene_waiting(quick_reader(bob));
	}
	sim_run(S);
	ck_assert_uint_eq(scene_tickets(), 3);
	next = scene_in_line(scene_lock(scene_client()));
	asked = scene_asked_anything();
	scene_let_go(writer);
	sim_run(10 * MS);
	late = scene_waiting(quick_reader(bob));
	scene_until_had_us(next);
	for (size_t i = 0; i < COUNT(crowd); i++) {
		ck_assert_uint_eq(crowd[i]->told[RLK_ACQUIRED], 1);
	}
	ck_assert_uint_eq(late->told[RLK_ACQUIRED], 0);
	ck_assert_uint_le(scene_asked_anything() - asked, 3 * (2 * COUNT(crowd) + 10));
}

TEST(a_reader_keeps_its_place_when_the_one_that_waits_for_it_gives_up)
{
	struct sim_lock *writer = alice_holds(3, scene_lock), *first = scene_in_line(reader(bob));
	struct sim_lock *second = scene_waiting(reader(bob));

	ck_assert_int_eq(sim_acquired(reader(bob), 100), REDLOCK_ETIMEDOUT);
	scene_in_line(scene_lock(scene_client()));
	ck_assert_int_eq(sim_cancel(first), 0);
	sim_run(10 * MS);
	scene_let_go(writer);
	ck_assert_uint_le(scene_until_had_us(second), 4 * MS);
}

/* ---- Each reader has an end of its own ------------------------------------------------------- */

TEST(a_reader_that_dies_is_over_after_its_ttl)
{
	uint64_t us;

	somebody_died_reading(4000, "");
	scene_holding(reader_with(alice, 2000, ""));
	us = scene_until_had_us(scene_waiting(scene_lock(bob)));
	ck_assert_uint_ge(us, 3980 * MS);
	ck_assert_uint_le(us, 4300 * MS);
}

TEST(an_extension_lengthens_the_readers_time_and_the_keys)
{
	struct sim_lock *first = alice_holds(5, reader), *second;
	unsigned i;

	second = scene_holding(reader_with(bob, 3000, ""));
	sim_run(2 * S);
	ck_assert_int_eq(sim_extended(second), REDLOCK_OK);
	for (i = 0; i < 5; i++) { /* Nor is the other one's shortened. */
		ck_assert_uint_ge(left_ms(i, first), 7900);
	}
	ck_assert_int_eq(sim_extended(first), REDLOCK_OK);
	sim_run(10 * MS);
	for (i = 0; i < 5; i++) {
		ck_assert_uint_ge(left_ms(i, first), 9900);
		ck_assert_uint_ge(left_ms(i, second), 2900);
		ck_assert_uint_lt(left_ms(i, second), 3000);
	}
}

TEST(whose_time_is_over_is_not_lengthened_though_others_read)
{
	struct sim_lock *lock;
	unsigned i;

	somebody_died_reading(2000, "shelf 7");
	scene_holding(reader(bob));
	sim_run(3 * S);
	lock = reader_with(alice, 2000, "shelf 7");
	for (i = 0; i < 2; i++) { /* Nor when a clock is set back: a refused reader is gone. */
		ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
		ck_assert(!sim_held(lock));
		set_clocks_back(2 * S);
	}
}

TEST(a_reader_that_was_over_by_a_clock_that_is_set_back_is_in_nobodys_way)
{
	struct sim_lock *first, *second, *writer;

	somebody_died_reading(2000, "");
	first = scene_holding(reader(bob));
	sim_run(3 * S);
	second = scene_holding(reader(bob)); /* It finds no trace of the dead one. */
	set_clocks_back(2 * S);
	writer = scene_in_line(scene_lock(alice));
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	ck_assert_int_eq(sim_released(second), REDLOCK_OK);
	ck_assert_int_eq(sim_heard(writer, RLK_ACQUIRED), REDLOCK_OK);
}

TEST(an_extension_repairs_a_node_that_has_forgotten)
{
	struct sim_lock *first, *second;

	scene_new(5);
	sim_sync_writes(0);
	sim_sync_writes(1);
	scene_enter();
	first = scene_holding(reader(alice));
	second = scene_holding(reader(bob));
	scene_in_line(scene_lock(scene_client())); /* Is not asked whether it may. */
	scene_restart(4, 5, SIM_FORGETS_ALL);
	sim_run(2 * S);
	ck_assert_uint_eq(readers(), 8);
	ck_assert_int_eq(sim_extended(first), REDLOCK_OK);
	sim_run(10 * MS);
	ck_assert_uint_eq(readers(), 9);
	ck_assert_uint_ge(left_ms(4, first), 9900);
	ck_assert_uint_eq(left_ms(4, second), 0);
}

TEST(a_late_release_of_one_reader_hurts_no_other)
{
	struct sim_lock *first = alice_holds(5, reader), *second = scene_holding(reader(bob));

	sim_cut(alice, 0, 2 * S);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	scene_holding(first);
	sim_run(3 * S);
	ck_assert(sim_held(first) && sim_held(second));
	ck_assert_uint_ge(readers(), 9);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_EHELD);
}
