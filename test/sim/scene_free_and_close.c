/* scene_free_and_close.c - the ways out: release, free, close; at any moment, from callbacks too.
 */
#include "scene.h"

/* ---- Release --------------------------------------------------------------------------------- */

TEST(a_release_is_told_at_the_quorum_and_goes_to_all)
{
	struct sim_lock *lock = alice_holds(5, scene_lock);

	scene_slow_answers(1 * MS, 1 * MS);
	scene_let_go(lock);
	ck_assert(!sim_held(lock));
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_OK);
	ck_assert_uint_eq(scene_took_us(lock, RLK_RELEASED), 4 * MS);
	ck_assert_uint_eq(scene_keys(), 0);
}

TEST(a_release_says_whether_a_quorum_heard_it_and_reaches_the_others_later)
{
	struct sim_lock *lock;
	unsigned down;

	for (down = 1; down <= 3; down += 2) {
		scene(5);
		lock = scene_holding(scene_lock_ttl(alice, 60000));
		sim_run(5 * MS);
		scene_stop(0, down, SIM_KEEPS_ALL);
		sim_run(5 * MS);
		ck_assert_int_eq(sim_released(lock), down < 3 ? REDLOCK_OK : REDLOCK_ENOQUORUM);
		ck_assert(!sim_held(lock));
		sim_lock_free(lock); /* Whatever becomes of the lock. */
		ck_assert_uint_eq(scene_keys_after(5 * S), down);
		scene_start(0, down);
		ck_assert_uint_eq(scene_keys_after(6 * S), 0);
	}
}

/* It was tried again and again, for seconds, and then hid the result of the work. */
TEST(a_release_of_what_has_expired_is_quick_and_harmless)
{
	struct sim_lock *own;
	unsigned asked;

	scene(5);
	own = scene_holding(scene_lock_token(alice, "ours", 1000));
	ck_assert_int_eq(sim_heard(own, RLK_LOST), REDLOCK_EEXPIRED);
	sim_run(1 * S);
	scene_holding(scene_lock(bob));
	sim_run(5 * MS);
	asked = scene_asked_in_all(RLK_OP_RELEASE);
	ck_assert_int_eq(sim_released(own), REDLOCK_ELOST);
	ck_assert_uint_eq(scene_took_us(own, RLK_RELEASED), 2 * MS);
	ck_assert_uint_eq(scene_keys_after(5 * S), 5);
	/* Asked once, and content with the answer. */
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_RELEASE), asked + 5);
}

/* The nodes are gone, and the holder sees that its time is up before its event loop does. */
TEST(a_late_release_is_refused_and_the_end_is_told_once)
{
	struct sim_lock *lock;

	scene(3);
	lock = scene_holding(scene_lock_ttl(alice, 1000));
	scene_stop(0, 3, SIM_KEEPS_ALL);
	sim_run(5 * MS);
	sim_client_pause(alice);
	sim_run(1 * S);
	ck_assert_int_eq(sim_release(lock, true), REDLOCK_EEXPIRED);
	ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_acquire(lock, 0), REDLOCK_EBUSY);
	sim_client_resume(alice);
	sim_run(2 * S);
	ck_assert_uint_eq(lock->told[RLK_LOST], 1);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_EEXPIRED);
	ck_assert_uint_eq(lock->told[RLK_RELEASED], 0);
}

TEST(what_is_asked_for_out_of_turn_is_refused_and_changes_nothing)
{
	struct sim_lock *lock;
	uint64_t until_us;

	scene(3);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_release(lock, true), REDLOCK_EEXPIRED);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_OK);
	until_us = scene_until_us(lock);
	ck_assert_int_eq(sim_acquire(lock, 1000), REDLOCK_EBUSY);
	sim_run(2 * S);
	ck_assert_uint_eq(scene_until_us(lock), until_us);
	ck_assert_uint_eq(scene_keys_of(lock), 3);
	ck_assert_int_eq(sim_extend(lock), 0);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EBUSY);
	scene_let_go(lock); /* It ends the renewal that is under way. */
	ck_assert_int_eq(sim_release(lock, true), REDLOCK_EBUSY);
	/* Else "acquired" might come before "released", and a release in that callback would be
	 * refused. */
	scene_until(lock->core->state == RLK_IDLE);
	ck_assert_uint_eq(lock->told[RLK_RELEASED], 0);
	ck_assert_int_eq(sim_acquire(lock, 0), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EBUSY);
	ck_assert_int_eq(sim_heard(lock, RLK_RELEASED), REDLOCK_OK);
	ck_assert_int_eq(lock->status[RLK_EXTENDED], REDLOCK_ECANCELED);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	ck_assert_int_eq(sim_extend(lock), REDLOCK_EEXPIRED);
	scene_holding(lock);
	ck_assert_int_eq(sim_release(lock, false), 0); /* Nothing is told then. */
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	ck_assert_uint_eq(lock->told[RLK_RELEASED], 1);
}

/* ---- Free, and callbacks --------------------------------------------------------------------- */

TEST(freeing_a_lock_releases_and_tells_only_what_is_pending)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	sim_lock_free(lock);
	ck_assert_ptr_null(lock->core);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	lock = scene_waiting(scene_lock(alice));
	sim_lock_free(lock);
	ck_assert_uint_eq(lock->told[RLK_ACQUIRED], 0); /* Never from inside a call. */
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	ck_assert_uint_eq(lock->told[RLK_ACQUIRED], 1);
	ck_assert_int_eq(lock->status[RLK_ACQUIRED], REDLOCK_ECANCELED);
	ck_assert_ptr_null(lock->core);
}

static void free_it(struct sim_lock *lock, enum rlk_event news, int status)
{
	(void)status;
	if (!lock->freed && news == *(const enum rlk_event *)lock->data) {
		sim_lock_free(lock);
	}
}

TEST(a_lock_may_be_freed_in_each_of_its_callbacks)
{
	enum rlk_event news;
	struct sim_lock *lock;

	scene(3);
	for (news = RLK_ACQUIRED; news < RLK_EVENT_KINDS; news++) {
		lock = scene_lock_ttl(alice, 1000);
		lock->on_tell = free_it;
		lock->data = &news;
		scene_holding(lock);
		if (news == RLK_EXTENDED) {
			ck_assert_int_eq(sim_extend(lock), 0);
		} else if (news == RLK_RELEASED) {
			scene_let_go(lock);
		}
		ck_assert_uint_eq(scene_keys_after(2 * S), 0);
		ck_assert_uint_eq(lock->told[news], 1);
		ck_assert_ptr_null(lock->core);
	}
}

/* Both are due at once: the renewal that failed, and the loss. */
TEST(a_program_that_frees_the_lock_when_told_that_a_renewal_failed_is_not_told_of_the_loss)
{
	enum rlk_event news = RLK_EXTENDED;
	struct sim_lock *lock;

	scene(3);
	lock = scene_holding(scene_lock_ttl(alice, 1000));
	lock->on_tell = free_it;
	lock->data = &news;
	scene_pause(0, 3);
	sim_run(900 * MS);
	ck_assert_int_eq(sim_extend(lock), 0);
	sim_run(200 * MS);
	ck_assert_int_eq(lock->status[RLK_EXTENDED], REDLOCK_EEXPIRED);
	ck_assert_uint_eq(lock->told[RLK_LOST], 0);
	ck_assert_ptr_null(lock->core);
}

static void again(struct sim_lock *lock, enum rlk_event news, int status)
{
	unsigned *left = lock->data;

	(void)status;
	if (*left > 0 && news == RLK_ACQUIRED) {
		scene_let_go(lock);
	} else if (*left > 0 && news == RLK_RELEASED) {
		--*left;
		ck_assert_int_eq(sim_acquire(lock, 0), 0);
	}
}

TEST(callbacks_may_start_the_next_operation)
{
	static unsigned left = 10; /* The teardown calls again(), too. */
	struct sim_lock *lock;

	scene(3);
	lock = scene_lock(alice);
	lock->on_tell = again;
	lock->data = &left;
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	sim_run(100 * MS);
	ck_assert_uint_eq(lock->told[RLK_ACQUIRED], 11);
	ck_assert(sim_held(lock));
}

/* ---- Close ----------------------------------------------------------------------------------- */

static void close_it(struct sim_lock *lock, enum rlk_event news, int status)
{
	(void)news, (void)status;
	if (!lock->client->closing) {
		sim_client_close(lock->client);
	}
}

TEST(the_client_may_be_closed_in_a_callback)
{
	struct sim_lock *lock, *other;

	scene(3);
	lock = scene_lock(alice);
	lock->on_tell = close_it;
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	other = scene_waiting(scene_other(alice));
	ck_assert_uint_eq(scene_keys_after(100 * MS), 0);
	ck_assert(alice->stopped);
	ck_assert_int_eq(lock->status[RLK_ACQUIRED], REDLOCK_OK);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_ECLOSED);
	/* Which of the two was won first is chance. */
	ck_assert_uint_eq(other->told[RLK_ACQUIRED], 1);
}

TEST(closing_ends_whatever_is_in_flight_and_gives_everything_back)
{
	static const char *const names[] = {JOB, "b", "c", "d"};
	struct sim_lock *locks[4], *waiting;
	unsigned i;

	scene(3);
	for (i = 0; i < 4; i++) {
		locks[i] = sim_lock_new(alice, names[i], NULL);
		ck_assert_int_eq(i < 3 ? sim_acquired(locks[i], 0) : 0, REDLOCK_OK);
	}
	waiting = scene_waiting(scene_lock(alice));
	sim_run(3 * MS);
	ck_assert_int_eq(sim_extend(locks[1]), 0);
	scene_let_go(locks[2]);
	ck_assert_int_eq(sim_acquire(locks[3], 0), 0);
	sim_survey(alice, JOB);
	sim_run(500);
	sim_client_close(alice);
	ck_assert_int_eq(sim_release(locks[0], true), REDLOCK_ECLOSED);
	ck_assert_int_eq(sim_extend(locks[0]), REDLOCK_ECLOSED);
	ck_assert_int_eq(sim_acquire(locks[3], 0), REDLOCK_ECLOSED);
	sim_run(10 * MS);
	ck_assert(alice->stopped);
	ck_assert_int_eq(locks[0]->status[RLK_LOST], REDLOCK_ECLOSED);
	ck_assert_int_eq(locks[1]->status[RLK_EXTENDED], REDLOCK_ECLOSED);
	ck_assert_int_eq(locks[2]->status[RLK_RELEASED], REDLOCK_ECLOSED);
	ck_assert_int_eq(locks[3]->status[RLK_ACQUIRED], REDLOCK_ECLOSED);
	ck_assert_int_eq(waiting->status[RLK_ACQUIRED], REDLOCK_ECLOSED);
	for (i = 0; i < 12; i++) {
		ck_assert_ptr_null(sim_key(i % 3, names[i / 3]));
	}
}

TEST(closing_waits_for_hung_nodes_no_longer_than_the_node_timeout)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);
	uint64_t start_us = sim->now_us;

	scene_pause(0, 3);
	sim_client_close(alice);
	scene_until(alice->stopped);
	ck_assert_uint_le(sim->now_us - start_us, 500 * MS);
	ck_assert_int_eq(lock->status[RLK_LOST], REDLOCK_ECLOSED);
	sim_lock_free(lock);
	ck_assert(alice->gone);
}

static uint64_t close_and_wait_us(void)
{
	uint64_t start_us = sim->now_us;

	sim_client_close(alice);
	scene_until(alice->stopped);
	return sim->now_us - start_us;
}

/* A login and a release then take longer than the node timeout. */
static void make_distant(void)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		alice->to_us[i] = alice->from_us[i] = 200 * MS;
	}
}

TEST(closing_waits_for_new_connections_to_a_distant_majority)
{
	for (unsigned broken = 2; broken <= 3; broken++) {
		alice_holds(3, scene_lock);
		scene_break(0, broken);
		make_distant();
		sim_run(2 * MS); /* The releases must not leave on the old connections. */
		ck_assert_uint_lt(close_and_wait_us(), 2 * S);
		ck_assert_uint_eq(scene_keys(), 0);
	}
}

TEST(closing_does_not_wait_longer_for_a_new_connection_to_a_minority)
{
	alice_holds(3, scene_lock);
	sim_pause(0);
	scene_break(0, 1);
	ck_assert_uint_le(close_and_wait_us(), 500 * MS);
}

TEST(closing_does_not_wait_longer_for_servers_that_were_silent_before)
{
	struct sim_lock *lock = alice_holds(3, scene_lock);

	scene_pause(0, 3);
	ck_assert_int_eq(sim_extend(lock), 0);
	scene_until(alice->nodes[0].state == RLK_CONNECTING &&
		    alice->nodes[1].state == RLK_CONNECTING &&
		    alice->nodes[2].state == RLK_CONNECTING);
	ck_assert_uint_le(close_and_wait_us(), 500 * MS);
}

TEST(closing_gives_up_on_new_connections_that_hang)
{
	alice_holds(3, scene_lock);
	scene_pause(0, 3);
	scene_break(0, 3);
	ck_assert_uint_le(close_and_wait_us(), 1 * S + sim->config.connect_timeout_ms * MS);
}

TEST(closing_on_a_slow_loop_releases_over_new_connections)
{
	for (unsigned broken = 1; broken <= 3; broken++) {
		alice_holds(3, scene_lock);
		sim->stray_percent = 0;
		sim_client_close(alice);
		scene_break(0, broken);
		sim_client_pause(alice);
		for (unsigned turns = 0; !alice->stopped; turns++) {
			ck_assert_uint_lt(turns, RLK_LOGIN_STEPS);
			scene_slow_turn(600 * MS);
		}
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	}
}

/* A stray key may be set late, and is asked for again until it has died; the client does not wait
 * for that. */
TEST(nor_for_a_key_to_die)
{
	uint64_t start_us;

	scene(5);
	sim_run(1 * S);
	ck_assert_int_eq(sim_acquire(scene_lock(alice), 0), 0);
	sim_run(1500); /* Set, and the answers are on their way. */
	scene_break(0, 5);
	scene_until(alice->nodes[0].state != RLK_UP && alice->nodes[4].state != RLK_UP);
	start_us = sim->now_us;
	sim_client_close(alice);
	scene_until(alice->stopped);
	ck_assert_uint_lt(sim->now_us - start_us, 100 * MS);
	ck_assert_uint_eq(scene_keys(), 0);
}

/* Bob first waits in the queues, so his attempt has a ticket. */
TEST(closing_does_not_wait_for_a_node_that_was_never_sent_anything)
{
	struct sim_lock *first, *second;

	scene_new(3);
	sim_pause(2);
	scene_enter();
	first = scene_holding(scene_lock(alice));
	second = scene_waiting(scene_lock(bob));
	scene_until(second->core->state == RLK_WAITING);
	ck_assert_int_eq(sim_released(first), REDLOCK_OK);
	sim_client_close(alice);
	ck_assert_int_eq(sim_heard(second, RLK_ACQUIRED), REDLOCK_OK);
	sim_client_close(bob);
	sim_run(5 * MS);
	ck_assert(alice->stopped && bob->stopped);
}
