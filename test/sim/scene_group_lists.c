/* scene_group_lists.c - a group beside itself or one of its servers, in one list or in two. */
#include "scene_group.h"

enum { GROUP = 1, PLAIN = 2 };

static void list_member(unsigned place, unsigned host)
{
	sim->places[place] = (struct sim_place_use){.group = the_group, .host = host};
}

/* ---- One list -------------------------------------------------------------------------------- */

static void assert_second_node_has_no_vote(void)
{
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	sim_stop(2, SIM_KEEPS_ALL, false);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(alice->nodes[1].error.code, REDLOCK_NODE_ERROR_DUPLICATE);
}

TEST(a_group_that_is_listed_twice_has_one_vote)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		scene_group_new(kind, 3, 3);
		sim_url_new(the_group, 1, 1)->by_name = true;
		alice = scene_client();
		sim_cut(alice, 0, 1 * S); /* Only the witnesses show that it is the same group. */
		sim_run(500 * MS);
		ck_assert(alice->nodes[1].barred);
		sim_run(1 * S);
		assert_second_node_has_no_vote();
	}
}

TEST(a_master_beside_its_group_has_no_vote_even_after_it_is_deposed)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		scene_group_new(kind, 3, 3);
		list_member(1, 0);
		scene_enter();
		scene_depose();
		sim_run(TERM_GUARD_US + S);
		assert_second_node_has_no_vote();
	}
}

TEST(a_master_that_is_barred_beside_its_group_releases_the_key_that_it_has_set)
{
	scene_group_new(SIM_SENTINEL, 3, 3);
	list_member(1, 0);
	alice = scene_client();
	alice->from_us[2] = 5 * MS;
	scene_try(alice);
	sim_run(1 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(another_server_of_a_cluster_has_no_vote_beside_it)
{
	scene_group_new(SIM_CLUSTER, 3, 3);
	list_member(1, 1);
	sim->places[1].slot = 1;
	scene_enter();
	assert_second_node_has_no_vote();
}

/* ---- Two lists ------------------------------------------------------------------------------- */

/* Alice has these lists, and her plain node logs in first. Later clients have only the group. */
static void scene_migration(uint32_t first, uint32_t second)
{
	scene_group_new(SIM_SENTINEL, 3, 2);
	list_member(1, 0);
	sim->lists = sim_lists(first, second);
	alice = scene_client();
	sim->lists = sim_lists(GROUP, 0);
}

static void forget_term(void)
{
	sim_group_master(the_group, 0)->data.term = (struct sim_term){.since_us = 0};
}

static void assert_lease_survives_move(uint32_t old, uint32_t new)
{
	struct sim_lock *lock = scene_holding(scene_renewed(alice));

	ck_assert(sim_move(alice, old, new));
	sim_run(30 * S);
	ck_assert(sim_move(alice, new, 0));
	sim_run(30 * S);
	scene_fail_over(1);
	sim_run(30 * S);
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
}

TEST(a_holder_keeps_its_lease_from_a_plain_url_to_that_of_the_group)
{
	scene_migration(PLAIN, 0);
	forget_term();
	assert_lease_survives_move(PLAIN, GROUP);
}

TEST(a_holder_keeps_its_lease_from_one_voter_to_three)
{
	scene_group_new(SIM_CLUSTER, 3, 3);
	sim_url_new(the_group, 0, 3);
	sim->lists = sim_lists(1, 0);
	scene_enter();
	assert_lease_survives_move(1, 7);
}

TEST(a_change_to_a_group_waits_for_its_term_while_locks_go_on)
{
	scene_migration(PLAIN, 0);
	forget_term();
	ck_assert(sim_move(alice, PLAIN, GROUP));
	for (unsigned i = 0; i < 20; i++) {
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		ck_assert_int_eq(alice->moves, i <= 13);
		sim_run(1 * S);
	}
}

TEST(a_client_with_a_master_and_its_group_locks_at_once_when_new_and_when_idle)
{
	scene_migration(PLAIN, GROUP);
	for (unsigned i = 0; i < 5; i++) {
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		sim_run(65 * S);
	}
}

TEST(a_stand_in_has_no_vote_without_trust)
{
	scene_migration(PLAIN, GROUP);
	bob = scene_client();
	sim_run(10 * MS);
	sim_client_pause(alice);
	scene_cut_off(alice, 1, 3, HOUR);
	scene_depose();
	scene_block(alice, TERM_GUARD_US);
	scene_holding(scene_lock(bob));
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
}

TEST(a_former_stand_in_has_no_vote_in_the_rounds_under_way)
{
	scene_migration(PLAIN, GROUP);
	bob = scene_client();
	sim_run(10 * MS);
	sim_client_pause(alice);
	scene_depose();
	sim_run(TERM_GUARD_US);
	scene_holding(scene_lock(bob));
	alice->from_us[1] = 100 * MS; /* The group has moved on when the grant arrives. */
	scene_block(alice, 0);
	ck_assert_int_ne(scene_try(alice), REDLOCK_OK);
}

TEST(a_stand_in_has_the_guard_and_the_fencing_floor_of_the_term)
{
	struct sim_lock *lock;
	uint64_t fence;

	scene_migration(PLAIN, GROUP);
	bob = scene_client();
	scene_depose();
	sim_run(TERM_GUARD_US);
	fence = sim_fence(scene_holding(scene_fenced(bob)));
	scene_fail_over(0);
	lock = scene_waiting(scene_fenced(alice));
	ck_assert_uint_gt(scene_until_had_us(lock), 13 * S);
	ck_assert_uint_gt(sim_fence(lock), fence);
}

TEST(an_admission_ends_the_guard_of_a_stand_in_after_3_s)
{
	uint64_t took_us;

	scene_migration(PLAIN, GROUP);
	sim_never_used(sim_group_master(the_group, 0)->index);
	sim_run(10 * MS);
	ck_assert(sim_group_admit(the_group, 0));
	took_us = scene_until_had_us(scene_waiting(scene_lock(alice)));
	ck_assert_uint_gt(took_us, 3 * S);
	ck_assert_uint_lt(took_us, 4 * S);
}

TEST(a_release_that_waited_for_a_new_node_spares_the_later_lease_of_its_twin)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, 0);
	lock = scene_holding(scene_ours(alice));
	sim_cut(alice, 0, 300 * MS);
	ck_assert(sim_move(alice, PLAIN, GROUP));
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	/* Without a lease, the key may be anywhere, so this release also waits for the new node. */
	(void)sim_released(lock);
	ck_assert_uint_eq(alice->nodes[0].debt_count, 1);
	scene_holding(lock);
	sim_run(1 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

/* Alice reuses her token while its release waits for a new node, which is cut off for @cut_us. */
static void hold_with_pending_release(uint64_t cut_us)
{
	struct sim_lock *lock;

	scene_migration(GROUP, 0);
	sim_run(10 * MS);
	lock = scene_ours(alice);
	sim_cut(alice, 1, cut_us);
	ck_assert(sim_move(alice, GROUP, PLAIN));
	(void)sim_released(lock);
	ck_assert_uint_eq(alice->nodes[1].debt_count, 1);
	scene_holding(lock);
}

TEST(a_release_that_waited_for_a_new_node_spares_a_lease_on_a_former_master)
{
	hold_with_pending_release(1500 * MS);
	scene_depose();
	sim_run(3 * S);
	ck_assert_int_eq(alice->nodes[1].state, RLK_UP);
	ck_assert_uint_eq(alice->nodes[1].counts.asked, 0);
}

TEST(a_release_that_waited_for_a_new_node_spares_a_lease_on_a_restarted_server)
{
	hold_with_pending_release(500 * MS);
	sim_cut(alice, 0, HOUR);
	sim_group_stop(the_group, 0, SIM_KEEPS_ALL, false);
	sim_group_start(the_group, 0);
	sim_run(3 * S);
	ck_assert_int_eq(alice->nodes[1].state, RLK_UP);
	ck_assert_uint_eq(alice->nodes[1].counts.asked, 0);
}

TEST(an_own_token_is_not_used_again_while_a_twin_owes_its_release)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, GROUP);
	sim_run(10 * MS);
	lock = scene_holding(scene_ours(alice));
	sim_silence(alice, 1, SIM_TO_CLIENT, 100 * MS);
	scene_let_go(lock);
	sim_run(10 * MS);
	sim_silence(alice, 1, SIM_TO_SERVER, 3 * S);
	sim_break(alice, 1);
	sim_run(4 * S);
	ck_assert(alice->nodes[1].is_duplicate);
	scene_until_had_us(scene_waiting(lock));
	sim_run(2 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

TEST(nor_is_it_used_again_when_a_new_node_has_taken_the_place_of_that_twin)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, GROUP);
	ck_assert(sim_move(alice, GROUP, 0));
	sim_run(1 * S);
	sim_run(alice->nodes[1].leaves_us - sim_client_now(alice) - 1 * S);
	lock = scene_holding(scene_ours(alice));
	sim_cut(alice, 1, 10 * S);
	sim_released(lock);
	scene_until(alice->nodes[1].left);
	ck_assert(sim_move(alice, PLAIN, GROUP));
	for (unsigned i = 0; i < 10; i++) {
		sim_run(200 * MS);
		ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	}
}

TEST(no_request_fails_when_the_plain_url_leaves_a_busy_client)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, GROUP);
	ck_assert(sim_move(alice, GROUP, 0));
	sim_run(10 * S);
	lock = scene_lock(alice);
	ck_assert(!alice->nodes[1].left);
	for (unsigned i = 0; i < 100; i++) {
		ck_assert_int_eq(sim_released(scene_holding(lock)), REDLOCK_OK);
	}
	sim_run(10 * MS);
	ck_assert(alice->nodes[1].left);
}

/* Returns a lock that Alice has acquired just before her plain node leaves. */
static struct sim_lock *last_lease_of_plain_url(void)
{
	scene_migration(PLAIN, GROUP);
	ck_assert(sim_move(alice, GROUP, 0));
	sim_run(10 * S);
	return scene_holding(scene_lock(alice));
}

TEST(a_lock_that_is_freed_after_the_plain_url_has_left_is_released)
{
	for (unsigned group_is_down = 0; group_is_down < 2; group_is_down++) {
		struct sim_lock *lock = last_lease_of_plain_url();

		if (group_is_down) {
			sim_cut(alice, 0, 500 * MS);
			sim_break(alice, 0);
		}
		scene_until(alice->nodes[1].left);
		sim_lock_free(lock);
		sim_run(3 * S);
		ck_assert_int_eq(scene_try(scene_client()), REDLOCK_OK);
	}
}

TEST(a_release_that_is_pending_when_the_plain_url_leaves_is_sent_to_the_group)
{
	struct sim_lock *lock = last_lease_of_plain_url();

	sim_cut(alice, 1, HOUR);
	sim_break(alice, 1);
	sim_run(10 * MS);
	sim_lock_free(lock);
	sim_run(3 * S);
	ck_assert_int_eq(scene_try(scene_client()), REDLOCK_OK);
}

TEST(a_release_is_not_overtaken_through_a_new_node_of_the_same_server)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, 0);
	lock = scene_holding(scene_lock(alice));
	sim_silence(alice, 1, SIM_TO_SERVER, 20 * MS);
	ck_assert(sim_move(alice, PLAIN, GROUP));
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
}

TEST(a_release_that_is_under_way_when_a_node_leaves_spares_the_later_lease_of_its_twin)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, GROUP);
	ck_assert(sim_move(alice, GROUP, 0));
	sim_run(10 * S);
	lock = scene_holding(scene_ours(alice));
	sim->stray_percent = 100;
	sim_silence(alice, 1, SIM_TO_SERVER, 2 * S);
	ck_assert_int_eq(sim_released(lock), REDLOCK_ENOQUORUM);
	sim_run(1 * MS);
	ck_assert(alice->nodes[1].left);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	scene_until_had_us(scene_waiting(lock));
	sim_run(3 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

TEST(a_release_that_outlives_its_node_spares_a_lease_through_a_node_that_connects_later)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, 0);
	sim_cut(alice, 1, 10500 * MS);
	ck_assert(sim_move(alice, PLAIN, GROUP));
	ck_assert(sim_move(alice, PLAIN, 0));
	sim_run(10 * S);
	lock = scene_ours(alice);
	sim->stray_percent = 100;
	sim_silence(alice, 0, SIM_TO_SERVER, 6 * S);
	ck_assert_int_eq(sim_released(lock), REDLOCK_ENOQUORUM);
	scene_until(alice->nodes[0].left);
	scene_until_had_us(scene_waiting(lock));
	sim_run(6 * S);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
}

TEST(a_release_that_outlives_its_node_voids_a_request_that_has_waited_for_the_login)
{
	const uint32_t others = 2 | 4;
	struct sim_lock *lock;

	scene_group_new(SIM_SENTINEL, 3, 3);
	scene_enter();
	ck_assert(sim_move(alice, others, 0));
	sim_run(10 * S);
	lock = scene_ours(alice);
	sim->stray_percent = 100;
	sim_silence(alice, 0, SIM_TO_SERVER, 6 * S);
	(void)sim_released(lock);
	scene_until(alice->nodes[0].left);
	sim_silence(alice, 0, SIM_TO_SERVER, 0);
	ck_assert(sim_move(alice, GROUP | others, 0));
	scene_until(!alice->moves);
	ck_assert_int_eq(alice->nodes[0].state, RLK_CONNECTING);
	sim_stop(2, SIM_KEEPS_ALL, false);
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_ENOQUORUM);
	sim_run(10 * MS);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK); /* A generated token is not at risk. */
	sim_run(11 * S);
	scene_holding(lock);
}

TEST(a_new_node_that_cannot_connect_keeps_the_late_release_of_its_predecessor)
{
	const uint32_t others = 2 | 4;

	scene_group_new(SIM_SENTINEL, 3, 3);
	scene_enter();
	ck_assert(sim_move(alice, others, 0));
	sim_run(10 * S);
	sim_cut(alice, 0, 6 * S);
	(void)sim_released(scene_ours(alice));
	scene_until(alice->nodes[0].left);
	ck_assert(sim_move(alice, GROUP | others, 0));
	(void)sim_released(scene_lock_token(alice, "another", 10000));
	sim_run(9 * S);
	ck_assert_uint_eq(alice->nodes[0].debt_count, 1);
	sim_run(3 * S);
	ck_assert_uint_eq(alice->nodes[0].debt_count, 0);
}

/* Its first round begins before the client knows that both lists name the same server. */
TEST(a_new_client_with_both_lists_corrects_its_fencing_token_in_a_try)
{
	const struct rlk_lock_config fenced = {.ttl_ms = 10000, .fence = true};
	struct sim_lock *lock;

	scene_migration(PLAIN, 0);
	alice->core.fence_skew_us = 30 * S;
	lock = scene_holding(sim_lock_new(alice, JOB, &fenced));
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	sim->lists = sim_lists(PLAIN, GROUP);
	ck_assert_int_eq(sim_acquired(sim_lock_new(scene_client(), JOB, &fenced), 0), REDLOCK_OK);
}

/* The key stays on the former master, where Alice then finds it by the plain URL. */
TEST(a_job_is_not_skipped_for_its_own_key_whose_release_went_to_the_next_master)
{
	struct sim_lock *lock;

	scene_migration(PLAIN, GROUP);
	sim_cut(alice, 1, 3 * S);
	sim_run(900 * MS);
	lock = scene_lock(alice);
	sim_unless_held(lock);
	ck_assert_int_eq(sim_acquire(lock, 60000), 0);
	scene_depose();
	ck_assert_int_eq(sim_heard(lock, RLK_ACQUIRED), REDLOCK_ENOQUORUM);
}
