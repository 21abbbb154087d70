/* scene_several.c - locks for several resources: all or none, and each of them excludes. */
#include "core/wait/gather.h"
#include "scene.h"

#define CASH "accounts:1"
#define SAVINGS "accounts:2"
#define LOAN "accounts:3"

static struct sim_lock *lock_for(struct sim_client *client, const char *first, const char *second)
{
	const char *const both[] = {first, second};

	return sim_lock_new_all(client, both, 2, NULL);
}

static struct sim_lock *lock_on(struct sim_client *client, const char *resource)
{
	return sim_lock_new(client, resource, NULL);
}

/* Alice has two of the three. */
static struct sim_lock *alice_has_cash_and_savings(void)
{
	struct sim_lock *lock;

	scene(5);
	lock = scene_holding(lock_for(alice, CASH, SAVINGS));
	sim_run(5 * MS);
	return lock;
}

/* On how many nodes is there a key for it? */
static unsigned keys_of(const char *resource)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		n += sim_key(i, resource) != NULL;
	}
	return n;
}

TEST(several_are_had_at_once_and_released_at_once)
{
	struct sim_lock *lock = alice_has_cash_and_savings();

	ck_assert(scene_is_full(lock));
	ck_assert_uint_eq(keys_of(CASH), 5);
	ck_assert_uint_eq(keys_of(SAVINGS), 5);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_ACQUIRE), 5);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(5 * MS);
	ck_assert_uint_eq(keys_of(CASH) + keys_of(SAVINGS), 0);
	ck_assert_uint_eq(scene_asked_in_all(RLK_OP_RELEASE), 5);
}

TEST(where_one_is_held_none_is_set)
{
	struct sim_lock *lock;

	scene(5);
	scene_holding(lock_on(alice, SAVINGS));
	sim_run(5 * MS);
	lock = lock_for(bob, CASH, SAVINGS);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_EHELD);
	ck_assert_uint_ge(scene_votes(lock, REDLOCK_VOTE_HELD), 3);
	ck_assert_uint_eq(keys_of(CASH), 0);
	sim_run(5 * MS);
	/* A node that refused has nothing to release; those that did not answer may have. */
	ck_assert_uint_le(scene_asked_in_all(RLK_OP_RELEASE), 2);
	scene_holding(lock_on(bob, CASH));
}

TEST(a_client_that_has_several_excludes_a_client_that_wants_one_of_them)
{
	alice_has_cash_and_savings();
	ck_assert_int_eq(sim_acquired(lock_on(bob, CASH), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_acquired(lock_on(bob, SAVINGS), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_acquired(lock_for(bob, SAVINGS, LOAN), 0), REDLOCK_EHELD);
	scene_holding(lock_on(bob, LOAN));
	/* Those of one client, too, in which no queue is shared. */
	ck_assert_int_eq(sim_acquired(lock_for(alice, CASH, LOAN), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_acquired(lock_on(alice, CASH), 0), REDLOCK_EHELD);
}

TEST(the_same_resources_have_one_name_and_others_another)
{
	scene(3);
	ck_assert_ptr_eq(lock_for(alice, "a", "b")->core->name,
			 lock_for(alice, "a", "b")->core->name);
	ck_assert_ptr_ne(lock_for(alice, "ab", "c")->core->name,
			 lock_for(alice, "a", "bc")->core->name);
}

TEST(a_renewal_gives_a_lost_key_back_and_shortens_none)
{
	struct sim_lock *lock = alice_has_cash_and_savings();

	sim_run(3 * S);
	sim->forgot = true;
	sim_plant(0, SAVINGS, "", 0);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_run(5 * MS);
	ck_assert_uint_eq(keys_of(SAVINGS), 5);
	/* The one that was not lost lives as long as the lease, too. */
	ck_assert_uint_ge(sim_server_left_ms(&sim->servers[0], sim_key(0, CASH)), 9980);
	ck_assert_uint_ge(sim_server_left_ms(&sim->servers[0], sim_key(0, SAVINGS)), 9980);
}

TEST(a_node_where_another_has_one_of_them_does_not_vote_and_the_others_are_released)
{
	struct sim_lock *lock = alice_has_cash_and_savings();

	sim->forgot = true;
	sim_plant(0, SAVINGS, OTHER, 20000);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_run(5 * MS);
	ck_assert_uint_eq(scene_votes(lock, REDLOCK_VOTE_GRANTED), 4);
	ck_assert_uint_eq(keys_of(CASH), 5);
	/* What it said of several does not mean that nothing of ours is there. */
	sim_lock_free(lock);
	sim_run(10 * MS);
	ck_assert_uint_eq(keys_of(CASH), 0);
	ck_assert_uint_eq(keys_of(SAVINGS), 1);
}

TEST(a_release_says_that_one_of_them_was_not_ours_any_more)
{
	struct sim_lock *lock = alice_has_cash_and_savings();
	unsigned i;

	sim->forgot = true;
	for (i = 0; i < 3; i++) {
		sim_plant(i, CASH, "", 0);
	}
	ck_assert_int_eq(sim_released(lock), REDLOCK_ELOST);
	sim_run(5 * MS);
	ck_assert_uint_eq(keys_of(CASH) + keys_of(SAVINGS), 0);
}

TEST(a_client_that_waits_for_one_of_them_is_notified_when_all_are_released)
{
	struct sim_lock *holder, *waiter;

	scene(5);
	holder = scene_holding(lock_for(alice, "jobs:41", JOB));
	waiter = scene_in_line(scene_lock(bob));
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(waiter), 4 * MS);
	ck_assert_uint_eq(keys_of("jobs:41") + scene_tickets(), 0);
	ck_assert_int_eq(holder->status[RLK_RELEASED], REDLOCK_OK);
}

static struct sim_lock *fenced_for(struct sim_client *client, const char *const *names,
				   unsigned count)
{
	return sim_lock_new_all(client, names, count,
				&(struct rlk_lock_config){.ttl_ms = 10000, .fence = true});
}

static uint64_t fence_of(struct sim_lock *lock)
{
	uint64_t fence = sim_fence(scene_holding(lock));

	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(5 * MS);
	return fence;
}

/* Alice's clock is ahead, so Bob's own proposals are too low. */
TEST(one_fencing_token_is_above_those_of_each_name_and_below_their_next_ones)
{
	static const char *const both[] = {CASH, SAVINGS};

	for (unsigned i = 0; i < 2; i++) {
		uint64_t before, fence;

		scene(3);
		alice->wall.base_us += 30 * S;
		before = fence_of(fenced_for(alice, &both[i], 1));
		fence = fence_of(fenced_for(bob, both, 2));
		ck_assert_uint_gt(fence, before);
		ck_assert_uint_gt(fence_of(fenced_for(scene_client(), &both[1 - i], 1)), fence);
	}
}

TEST(a_free_lock_on_several_gets_its_fencing_token_in_one_round)
{
	scene(5);
	ck_assert_uint_ne(
		sim_fence(scene_holding(fenced_for(alice, (const char *[]){CASH, SAVINGS}, 2))), 0);
	ck_assert_uint_eq(scene_asked_anything(), 5);
}

TEST(a_waiter_for_several_is_served_in_the_order_of_arrival)
{
	struct sim_lock *holder = alice_has_cash_and_savings(), *waiters[4];

	for (unsigned i = 0; i < COUNT(waiters); i++) {
		struct sim_client *client = scene_client();

		waiters[i] = scene_waiting(i % 2 ? lock_for(client, CASH, SAVINGS)
						 : lock_on(client, i == 0 ? CASH : SAVINGS));
		sim_run(300 * MS);
	}
	for (unsigned i = 0; i < COUNT(waiters); i++) {
		scene_let_go(holder);
		holder = waiters[i];
		ck_assert_uint_le(scene_until_had_us(holder), 8 * MS);
		sim_run(50 * MS);
	}
}

TEST(a_waiter_gives_a_free_name_up_after_100_ms_and_is_quiet_until_the_other_is_released)
{
	struct sim_lock *holder, *waiter, *other;
	unsigned asked;
	uint64_t us;

	scene(5);
	holder = scene_holding(lock_on(alice, SAVINGS));
	waiter = scene_waiting(lock_for(bob, CASH, SAVINGS));
	scene_until(keys_of(CASH) == 5);
	other = scene_waiting(lock_on(alice, CASH));
	us = scene_until_had_us(other);
	ck_assert_uint_ge(us, 80 * MS);
	ck_assert_uint_le(us, 110 * MS);
	scene_let_go(other);
	sim_run(200 * MS);
	asked = scene_asked_anything();
	sim_run(5 * S);
	ck_assert_uint_eq(scene_asked_anything(), asked);
	ck_assert_uint_eq(keys_of(CASH), 0);
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(waiter), 6 * MS);
}

TEST(the_older_of_two_waiters_that_have_each_others_names_gets_both)
{
	struct sim_lock *holder, *older, *younger;

	scene(5);
	holder = scene_holding(lock_on(alice, SAVINGS));
	older = scene_waiting(lock_for(bob, CASH, SAVINGS));
	sim_run(1 * S);
	younger = scene_waiting(lock_for(scene_client(), CASH, SAVINGS));
	scene_until(keys_of(CASH) == 5);
	sim_run(5 * MS);
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(older), 20 * MS);
	scene_let_go(older);
	ck_assert_uint_le(scene_until_had_us(younger), 6 * MS);
}

/* The other owner has a lease on two nodes. On the third, it has yet to confirm its reservation, or
 * it has no key. */
TEST(a_waiter_gives_way_early_only_if_it_has_a_key_that_the_holder_may_need)
{
	for (uint32_t third_ms = 0; third_ms <= 90; third_ms += 90) {
		struct sim_lock *waiter;

		scene(3);
		scene_taken(0, 2, 5000);
		scene_taken(2, 3, third_ms);
		waiter = scene_waiting(lock_for(bob, CASH, JOB));
		sim_run(60 * MS);
		ck_assert_int_eq(waiter->core->state, RLK_WAITING);
		ck_assert_uint_eq(keys_of(CASH), third_ms > 0 ? 3 : 0);
	}
}

/* Without the waiter, both programs would finish: the second can read beside the first. */
TEST(a_waiter_that_has_parked_behind_a_reader_does_not_hold_up_other_readers_for_ever)
{
	const struct rlk_lock_config reads = {.ttl_ms = 10000, .shared = true, .auto_renew = true};
	struct sim_client *carol;

	scene(3);
	carol = scene_client();
	scene_holding(sim_lock_new(alice, CASH, &reads));
	scene_waiting(lock_for(bob, CASH, SAVINGS));
	sim_run(500 * MS);
	scene_holding(lock_on(carol, SAVINGS));
	scene_waiting(lock_on(alice, SAVINGS));
	ck_assert_uint_le(scene_until_had_us(scene_waiting(sim_lock_new(carol, CASH, &reads))),
			  1500 * MS);
}

TEST(a_name_is_not_handed_over_past_a_lock_of_the_same_client_on_several)
{
	struct sim_lock *holder, *several, *next;

	scene(3);
	holder = scene_holding(lock_on(alice, CASH));
	several = scene_waiting(lock_for(alice, CASH, SAVINGS));
	sim_run(50 * MS);
	next = scene_waiting(lock_on(alice, CASH));
	scene_let_go(holder);
	ck_assert_uint_le(scene_until_had_us(several), 20 * MS);
	scene_let_go(several);
	scene_until_had_us(next);
	scene_waiting(holder);
	scene_let_go(next);
	ck_assert(sim_held(holder));
}

/* A node has room for few names, so the waiter is counted again in place of other locks. */
TEST(a_crowd_of_one_client_far_back_in_a_queue_shares_the_polling)
{
	for (unsigned others = 0; others <= 1000; others += 1000) {
		struct sim_lock *waiter;
		unsigned joins;

		scene(3);
		scene_holding(scene_lock(alice));
		sim_line_plant(JOB, 200, false, RLK_NEVER);
		sim_run(5 * MS);
		waiter = scene_waiting(lock_for(bob, CASH, JOB));
		for (unsigned i = 0; i < others; i++) {
			rlk_gather_begin(waiter->core);
		}
		sim_run(1 * S);
		joins = scene_asked_in_all(RLK_OP_JOIN);
		sim_run(6 * S);
		joins = (scene_asked_in_all(RLK_OP_JOIN) - joins) / sim->node_count;
		ck_assert_uint_ge(joins, others == 0 ? 9 : 1);
		ck_assert_uint_le(joins, others == 0 ? 20 : 3);
	}
}

TEST(a_waiter_for_several_that_gives_up_leaves_no_ticket_and_no_reservation)
{
	for (uint64_t wait_ms = 50; wait_ms < 1000; wait_ms *= 10) {
		scene(5);
		scene_holding(scene_lock(alice));
		ck_assert_int_eq(sim_acquired(lock_for(bob, CASH, JOB), wait_ms),
				 REDLOCK_ETIMEDOUT);
		sim_run(5 * MS);
		ck_assert_uint_ne(scene_asked_in_all(RLK_OP_JOIN), 0);
		ck_assert_uint_eq(keys_of(CASH) + scene_tickets(), 0);
	}
}

TEST(a_pause_for_several_is_no_longer_than_the_last_of_them_is_held)
{
	uint64_t us;

	scene_new(5);
	sim->config.in_pauses = true;
	sim->config.retry_min_ms = sim->config.retry_max_ms = 60000;
	scene_enter();
	scene_holding(sim_lock_new(alice, CASH, &(struct rlk_lock_config){.ttl_ms = 1000}));
	scene_holding(sim_lock_new(alice, SAVINGS, &(struct rlk_lock_config){.ttl_ms = 3000}));
	sim_client_kill(alice);
	us = scene_until_had_us(scene_waiting(lock_for(bob, CASH, SAVINGS)));
	ck_assert_uint_ge(us, 2900 * MS);
	ck_assert_uint_le(us, 3100 * MS);
}

TEST(locks_of_one_client_for_the_same_resources_form_a_queue)
{
	struct sim_lock *first = alice_has_cash_and_savings(), *second, *other;

	second = scene_waiting(lock_for(alice, CASH, SAVINGS));
	other = scene_waiting(lock_for(alice, CASH, LOAN));
	sim_run(70 * MS);
	ck_assert_int_eq(second->core->state, RLK_QUEUED);
	ck_assert_int_eq(other->core->state, RLK_WAITING);
	scene_let_go(first);
	ck_assert(sim_held(second)); /* The nodes were not asked. */
	scene_let_go(second);
	scene_until_had_us(other);
}
