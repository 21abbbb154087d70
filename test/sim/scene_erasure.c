/* scene_erasure.c - servers that lose data, or only seem to, while their connections stay. */
#include "scene.h"

#define GUARD_US (10 * S + 300 * MS)

static void evicts(unsigned node)
{
	sim_evict(node, SIM_EVICTS_LOCKS);
}

static void evicts_everything(unsigned node)
{
	sim_evict(node, SIM_EVICTS_LOCKS | SIM_EVICTS_FENCES | SIM_EVICTS_RECORDS);
}

static void is_swapped(unsigned node)
{
	sim_swap(node, false);
}

/* Only a client that was connected can see the following two. */
static void is_swapped_back(unsigned node)
{
	sim_swap(node, true);
}

static void evicts_and_hides_it(unsigned node)
{
	evicts(node);
	sim_reset_statistics(node);
}

static const struct {
	void (*happens)(unsigned node);
	bool shows_at_login;
} losses[] = {
	{sim_flush, true},  {evicts, true},	      {evicts_everything, true},
	{is_swapped, true}, {is_swapped_back, false}, {evicts_and_hides_it, false},
};

static struct sim_lock *reader(struct sim_client *client)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = 10000, .shared = true});
}

static struct sim_lock *several(struct sim_client *client)
{
	return sim_lock_new_all(client, (const char *[]){JOB, "other"}, 2,
				&(struct rlk_lock_config){.ttl_ms = 10000});
}

/* Alice holds the lock, and a majority of three nodes loses it. */
static struct sim_lock *lose_majority(void (*happens)(unsigned node))
{
	struct sim_lock *lock;

	scene_guarded(3);
	lock = scene_holding(scene_lock(alice));
	sim_run(5 * MS);
	happens(0);
	happens(1);
	return lock;
}

TEST(no_kind_of_lock_gets_a_second_holder_from_a_server_that_has_lost_it)
{
	scene_make *const kinds[] = {scene_lock, scene_fenced, scene_ours, reader, several};

	for (unsigned i = 0; i < COUNT(losses); i++) {
		for (unsigned k = 0; k < COUNT(kinds); k++) {
			struct sim_lock *of_alice = lose_majority(losses[i].happens);
			struct sim_lock *of_bob = kinds[k](bob);

			ck_assert_int_eq(sim_acquired(of_bob, 0), REDLOCK_ENOQUORUM);
			ck_assert_uint_eq(scene_votes(of_bob, REDLOCK_VOTE_WITHHELD), 2);
			ck_assert_uint_eq(bob->nodes[0].counts.downs, 0);
			ck_assert_int_eq(sim_acquired(of_bob, 11000), REDLOCK_OK);
			ck_assert(!sim_held(of_alice));
		}
	}
}

TEST(a_new_client_sees_the_loss_too)
{
	for (unsigned i = 0; i < COUNT(losses); i++) {
		if (losses[i].shows_at_login) {
			lose_majority(losses[i].happens);
			ck_assert_int_eq(sim_acquired(scene_lock(scene_client()), 0),
					 REDLOCK_ENOQUORUM);
		}
	}
}

TEST(a_guard_that_only_one_client_knows_of_outlasts_its_connection)
{
	lose_majority(is_swapped_back);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_ENOQUORUM);
	sim_break(bob, 0);
	sim_break(bob, 1);
	sim_run(S);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_ENOQUORUM);
}

TEST(a_lock_that_a_server_has_lost_is_not_reported_as_free)
{
	for (unsigned i = 0; i < COUNT(losses); i++) {
		lose_majority(losses[i].happens);
		sim_peek(bob, JOB);
		scene_until(bob->answer != SIM_UNANSWERED);
		ck_assert_int_eq(bob->answer, SIM_UNKNOWN);
	}
}

TEST(a_released_key_that_old_data_has_brought_back_is_not_adopted)
{
	struct sim_lock *lock;

	scene_guarded(1);
	lock = scene_holding(scene_ours(alice));
	sim_save(0);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	scene_holding(scene_lock(alice));
	sim_take_over(0, SIM_FORGETS_SOME);
	ck_assert_int_ne(sim_extended(scene_ours(bob)), REDLOCK_OK);
}

TEST(the_check_costs_no_round_trip)
{
	struct sim_lock *lock;

	scene_guarded(3);
	lock = scene_holding(scene_lock(alice));
	ck_assert_uint_eq(scene_took_us(lock, RLK_ACQUIRED), 2 * MS);
}

TEST(an_extension_that_finds_its_key_is_not_checked)
{
	struct sim_lock *lock = alice_holds(1, scene_lock);
	uint64_t before = sim->servers[0].statistics.commands;

	sim_evict(0, 0);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(sim->servers[0].statistics.commands, before + 1);
}

TEST(a_holder_renews_while_its_client_finds_other_keys_evicted)
{
	struct sim_lock *lock, *other;

	scene_guarded(1);
	lock = scene_holding(scene_lock(alice));
	for (unsigned i = 0; i < 5; i++) {
		sim_evict(0, 0);
		other = scene_other(alice);
		ck_assert_int_eq(sim_acquire(other, 0), 0);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		sim_run(6 * S);
		ck_assert_int_ne(other->status[RLK_ACQUIRED], REDLOCK_OK);
	}
}

TEST(a_holder_whose_key_was_evicted_is_told_even_if_its_client_knew_of_evictions)
{
	struct sim_lock *lock;

	scene_guarded(1);
	lock = scene_holding(scene_lock(alice));
	evicts(0);
	sim_client_check(alice);
	sim_run(10 * MS);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
}

TEST(a_holder_keeps_its_lease_through_a_restart_behind_a_proxy)
{
	struct sim_lock *lock;

	scene_guarded(1);
	lock = scene_holding(scene_renewed(alice));
	sim_take_over(0, SIM_FORGETS_ALL);
	sim_run(30 * S);
	ck_assert(sim_held(lock));
}

TEST(a_harmless_change_fails_no_call_and_keeps_the_connection)
{
	void (*const changes[])(unsigned node) = {sim_back_up, sim_reset_statistics};

	for (unsigned i = 0; i < COUNT(changes); i++) {
		struct sim_lock *lock;

		scene_guarded(1);
		scene_holding(scene_other(alice));
		scene_slow_answers(300 * MS,
				   0); /* Two of them take longer than the node timeout. */
		changes[i](0);
		lock = scene_holding(scene_ours(alice));
		ck_assert_uint_eq(lock->core->attempts, 1);
		ck_assert_uint_eq(sim->tally.reviews, 1);
		ck_assert_uint_eq(alice->nodes[0].counts.downs, 0);
		scene_slow_answers(MS, 0);
	}
}

/* Bob's review stores born, and Alice's corrects it. */
TEST(a_born_in_the_future_costs_only_the_review_that_corrects_it)
{
	uint64_t reviews;

	scene_guarded(1);
	sim_flush(0);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_ENOQUORUM);
	sim_set_clock(0, -(int64_t)(100 * MS));
	reviews = sim->tally.reviews;
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_ENOQUORUM);
	sim_client_close(bob);
	sim_run(GUARD_US);
	scene_holding(scene_lock(alice));
	ck_assert_uint_eq(sim->tally.reviews, reviews + 1);
}

TEST(a_review_that_reaches_another_server_than_the_vote_vouches_for_nothing)
{
	struct sim_lock *lock;

	scene_guarded(1);
	sim_back_up(0);
	lock = scene_lock(alice);
	ck_assert_int_eq(sim_acquire(lock, 0), 0);
	scene_until(alice->nodes[0].check.reviewing);
	sim->servers[0].backups = 0; /* The proxy leads to the server of the login again. */
	sim_heard(lock, RLK_ACQUIRED);
	ck_assert_uint_eq(alice->nodes[0].counts.downs, 1);
}

TEST(the_guard_after_an_eviction_counts_from_when_any_client_noticed_it)
{
	scene_guarded(1);
	sim_evict(0, 0);
	sim_client_check(alice);
	sim_run(GUARD_US);
	scene_holding(scene_lock(bob));
}

TEST(a_vote_from_before_the_end_of_the_guard_does_not_count_after_it)
{
	struct sim_lock *lock;

	scene_guarded(1);
	evicts(0);
	sim_client_check(alice);
	sim_run(10 * S);
	scene_slow_answers(0, 0);
	bob->from_us[0] = 200 * MS;
	lock = scene_holding(scene_lock(bob));
	ck_assert_uint_eq(lock->core->attempts, 2);
}

TEST(an_eviction_on_an_idle_server_delays_nobody_but_raises_the_fencing_floor)
{
	struct sim_lock *lock;
	uint64_t fence;

	scene_guarded(1);
	alice->wall.base_us += 55 * S;
	lock = scene_holding(scene_fenced(alice));
	fence = sim_fence(lock);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_run(19 * S);
	sim_evict(0, SIM_EVICTS_FENCES);
	lock = scene_holding(scene_fenced(scene_client()));
	ck_assert_uint_gt(sim_fence(lock), fence);
}

TEST(a_fencing_token_that_was_granted_under_the_old_floor_does_not_count)
{
	struct sim_lock *lock;
	uint64_t fence;

	scene_guarded(1);
	alice->wall.base_us += 55 * S;
	lock = scene_holding(scene_fenced(alice));
	fence = sim_fence(lock);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim_evict(0, SIM_EVICTS_FENCES);
	sim_client_check(alice);
	sim_run(GUARD_US);
	ck_assert_uint_gt(sim_fence(scene_holding(scene_fenced(bob))), fence);
}

TEST(a_durable_server_that_has_stopped_syncing_is_noticed_by_the_next_renewal)
{
	struct sim_lock *lock;

	scene_new(1);
	sim_sync_writes(0);
	scene_enter();
	lock = scene_holding(scene_lock(alice));
	sim->servers[0].durable = false;
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert(!sim->servers[0].data.synced);
}

TEST(the_first_answers_to_a_large_batch_do_not_wait_for_its_end)
{
	scene(1);
	for (unsigned i = 0; i < RLK_CHECK_EVERY; i++) {
		ck_assert_int_eq(sim_acquire(scene_lock(alice), 0), 0);
	}
	ck_assert_uint_eq(alice->nodes[0].check.unanswered, 1);
}
