/* scene_lists.c - the nodes are changed while everything runs: "old", "old and new", "new". */
#include "scene_lists.h"

void scene_move(struct sim_client *client, uint32_t first, uint32_t second)
{
	ck_assert(sim_move(client, first, second));
	scene_until(!client->moves);
}

void scene_both_move(uint32_t first, uint32_t second)
{
	scene_move(alice, first, second);
	scene_move(bob, first, second);
}

void scene_begin_old(void)
{
	scene_new(6);
	sim->config.max_ttl_ms = 10000;
	sim->lists = sim_lists(OLD, NOTHING);
	scene_enter();
}

struct sim_lock *scene_begin_with(scene_make *make)
{
	struct sim_lock *lock;

	scene_begin_old();
	lock = scene_holding(make(alice));
	ck_assert_uint_eq(scene_keys_after(5 * MS), 3);
	return lock;
}

unsigned scene_keys_at(uint32_t nodes)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		n += (nodes >> i & 1) != 0 && sim_key(i, JOB) != NULL;
	}
	return n;
}

static void pause_all(uint32_t nodes)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		scene_pause(i, i + (nodes >> i & 1));
	}
}

/* ---- Leases ---------------------------------------------------------------------------------- */

TEST(a_held_lease_goes_on_through_all_steps_of_a_change)
{
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	scene_both_move(OLD, NEW);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(scene_keys_at(NEW), 0);
	sim_run(LEAVES_US);
	ck_assert_uint_eq(scene_keys_of(lock), 6);
	scene_both_move(NEW, NOTHING);
	sim_run(LEAVES_US);
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(scene_keys_at(OLD), 0);
	ck_assert_uint_eq(scene_keys_of(lock), 3);
	ck_assert_uint_eq(lock->told[RLK_AT_RISK] + lock->told[RLK_LOST], 0);
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
}

TEST(acquiring_and_renewing_need_a_majority_of_each_list)
{
	static const uint32_t silent[] = {3, 24, 6, 48, 9, 20}; /* The last two: one of each. */
	struct sim_lock *lock;
	unsigned i;
	int due;

	for (i = 0; i < COUNT(silent); i++) {
		due = i < 4 ? REDLOCK_ENOQUORUM : REDLOCK_OK;
		lock = scene_begin_with(scene_lock);
		scene_both_move(OLD, NEW);
		pause_all(silent[i]);
		ck_assert_int_eq(sim_extended(lock), due);
		ck_assert(sim_held(lock));
		ck_assert_int_eq(sim_acquired(scene_other(bob), 0), due);
		scene_resume();
		sim_run(2 * S);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	}
}

TEST(clients_at_neighbouring_steps_exclude_each_other)
{
	static const uint32_t steps[][2] = {{OLD, NOTHING}, {OLD, NEW}, {NEW, NOTHING}};
	unsigned i;

	for (i = 0; i < 4; i++) {
		const uint32_t *one = steps[i / 2], *other = steps[i / 2 + 1];

		scene_new(6);
		sim->lists = sim_lists(one[0], one[1]);
		alice = scene_client();
		sim->lists = sim_lists(other[0], other[1]);
		bob = scene_client();
		sim_run(10 * MS);
		scene_holding(scene_lock(i % 2 == 0 ? alice : bob));
		ck_assert_int_eq(sim_acquired(scene_lock(i % 2 == 0 ? bob : alice), 0),
				 REDLOCK_EHELD);
	}
}

TEST(no_client_leaves_out_the_step_between)
{
	struct sim_lock *lock = scene_begin_with(scene_lock);

	ck_assert(!sim_move(bob, NEW, NOTHING));
	ck_assert_int_eq(sim_acquired(scene_lock(bob), 0), REDLOCK_EHELD);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	/* One node more leaves a majority in common. */
	ck_assert(sim_move(bob, OLD | 8, NOTHING));
}

static void bob_leaves_it(void)
{
	struct sim_lock *lock = scene_holding(scene_ours(bob));

	lock->rules.let_go = true;
	ck_assert_int_eq(rlk_lock_leave(lock->core), 0);
	sim_judge(bob);
}

/* Whether the client acquires it at the moment, or goes on with one of another process. */
TEST(no_client_takes_a_step_with_a_lease_that_others_could_not_see_then)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene_begin_old();
		lock = scene_ours(alice);
		if (i == 1) {
			bob_leaves_it();
		}
		scene_slow_answers(100 * MS, 0);
		ck_assert_int_eq(i == 0 ? sim_acquire(lock, 0) : sim_extend(lock), 0);
		sim_run(1 * MS);
		scene_slow_answers(1 * MS, 0);
		ck_assert(sim_move(alice, OLD, NEW));
		sim_run(10 * MS);
		ck_assert(!alice->moves && !sim_held(lock));
		ck_assert(sim_move(alice, NEW, NOTHING));
		sim_run(1 * S);
		ck_assert(alice->moves && sim_held(lock));
		ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
		sim_run(10 * MS);
		ck_assert(!alice->moves && sim_held(lock));
	}
}

TEST(a_release_right_after_a_change_is_no_loss)
{
	scene_make *const makes[] = {scene_lock, scene_ours, scene_fenced};
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < COUNT(makes); i++) {
		lock = scene_begin_with(makes[i]);
		scene_move(alice, OLD, NEW);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
		scene_holding(lock);
		sim_run(LEAVES_US);
		scene_holding(lock);
		scene_move(alice, NEW, NOTHING);
		ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		ck_assert_uint_eq(scene_keys_after(5 * MS), 0);
	}
}

/* The new nodes are given the key for a shorter time than the lease has left. */
TEST(a_lease_that_is_not_lengthened_stands_by_the_lists_that_granted_it)
{
	struct sim_lock *lock = scene_begin_with(scene_lock);
	struct sim_lock *next = scene_waiting(scene_lock_ttl(alice, 5000));

	scene_let_go(lock);
	scene_until_had_us(next);
	scene_move(alice, OLD, NEW);
	ck_assert_int_eq(sim_extended(next), REDLOCK_OK);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 6);
	ck_assert_uint_eq(scene_keys_after(6 * S), 3);
	ck_assert(sim_held(next));
	ck_assert_int_eq(sim_released(next), REDLOCK_OK);
}

/* Before the first renewal that sets it on the new nodes, right after, and later. */
TEST(a_key_that_is_deleted_during_a_change_ends_nothing)
{
	struct sim_lock *lock;
	unsigned i, renewals;

	for (i = 0; i < 6; i++) {
		for (renewals = 0; renewals < 3; renewals++) {
			lock = scene_begin_with(scene_lock);
			scene_both_move(OLD, NEW);
			while (lock->told[RLK_EXTENDED] < renewals) {
				ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
				sim_run(5 * MS);
			}
			sim->forgot = true;
			scene_taken(i, i + 1, 0);
			ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
			ck_assert_uint_eq(scene_keys_after(5 * MS), 6);
			ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
		}
	}
}

/* Bob has only one of the lists: a majority of that one is enough for him. */
TEST(a_lease_is_lost_where_a_majority_of_one_list_has_lost_it)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < 2; i++) {
		scene_begin_old();
		sim->lists = i == 0 ? sim_lists(OLD, NOTHING) : sim_lists(NEW, NOTHING);
		bob = scene_client();
		scene_move(alice, OLD, NEW);
		lock = scene_holding(scene_lock(alice));
		sim_run(5 * MS);
		sim->forgot = sim->loose = true;
		scene_taken(3 * i, 3 * i + 2, 0);
		ck_assert_int_eq(sim_released(scene_holding(scene_lock(bob))), REDLOCK_OK);
		ck_assert_int_eq(sim_extended(lock), REDLOCK_ELOST);
		ck_assert(!sim_held(lock));
	}
}

/* The old nodes have granted one that is almost a minute ahead, and no lock was taken since. The
 * next client's clock is almost a minute behind. */
TEST(a_new_node_grants_fencing_tokens_above_those_that_it_knows_nothing_of)
{
	uint64_t fence;

	scene_begin_old();
	alice->wall.base_us += 50 * S;
	scene_holding(scene_fenced(alice));
	fence = sim->resources[0].last_fence;
	scene_both_move(OLD, NEW);
	sim_run(LEAVES_US + 120 * S);
	scene_both_move(NEW, NOTHING);
	bob->wall.base_us -= 150 * S;
	ck_assert_int_eq(sim_acquired(scene_fenced(bob), 5000), REDLOCK_OK);
	ck_assert_uint_gt(sim->resources[0].last_fence, fence);
}

TEST(fencing_tokens_rise_through_a_change)
{
	struct sim_lock *lock = scene_begin_with(scene_fenced);
	uint64_t fence = sim_fence(lock);

	scene_both_move(OLD, NEW);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	ck_assert_uint_eq(sim_fence(lock), fence);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	lock = scene_holding(scene_fenced(bob));
	ck_assert_uint_gt(sim_fence(lock), fence);
	fence = sim_fence(lock);
	sim_run(LEAVES_US);
	scene_both_move(NEW, NOTHING);
	lock = scene_fenced(alice);
	scene_holding(lock);
	ck_assert_uint_gt(sim_fence(lock), fence);
}

/* ---- Waiting --------------------------------------------------------------------------------- */

TEST(a_lock_that_waits_asks_the_new_nodes)
{
	struct sim_lock *lock = scene_begin_with(scene_lock),
			*next = scene_waiting(scene_lock(bob));

	sim_run(40 * MS);
	ck_assert_int_eq(next->core->state, RLK_WAITING);
	ck_assert_uint_eq(scene_tickets(), 3);
	scene_both_move(OLD, NEW);
	ck_assert_int_eq(sim_extended(lock), REDLOCK_OK);
	sim_run(100 * MS);
	ck_assert_uint_eq(scene_tickets(), 6);
	ck_assert_int_eq(sim_released(lock), REDLOCK_OK);
	ck_assert_uint_lt(scene_until_had_us(next), 20 * MS);
	ck_assert_uint_eq(scene_keys_after(5 * MS), 6);
}

TEST(a_change_waits_until_the_new_nodes_can_vote)
{
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	scene_stop(4, 6, SIM_KEEPS_ALL);
	ck_assert(sim_move(alice, OLD, NEW));
	sim_run(20 * S);
	ck_assert(alice->moves && sim_held(lock));
	ck_assert_int_eq(sim_released(scene_holding(scene_other(alice))), REDLOCK_OK);
	scene_start(4, 5);
	sim_run(5 * S);
	ck_assert(alice->moves); /* It may have forgotten grants. */
	sim_run(12 * S);
	ck_assert(!alice->moves && sim_held(lock));
}

/* ---- Changes that are given up --------------------------------------------------------------- */

TEST(a_change_that_is_taken_back_and_made_again_completes)
{
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	scene_stop(3, 6, SIM_KEEPS_ALL);
	ck_assert(sim_move(alice, OLD, NEW));
	sim_run(1 * S);
	scene_move(alice, OLD, NOTHING);
	ck_assert(sim_move(alice, OLD, NEW));
	sim_run(2 * LEAVES_US);
	ck_assert(alice->moves);
	scene_start(3, 6);
	sim_run(2 * LEAVES_US);
	ck_assert(!alice->moves);
	ck_assert_uint_eq(scene_keys_of(lock), 6);
}

TEST(a_node_that_is_listed_again_does_not_leave)
{
	struct sim_lock *lock = scene_begin_with(scene_renewed);

	scene_move(alice, OLD, NEW);
	scene_move(alice, OLD, NOTHING);
	sim_run(1 * S);
	scene_move(alice, OLD, NEW);
	sim_run(2 * LEAVES_US);
	ck_assert_uint_eq(scene_keys_of(lock), 6);
}

/* No change takes effect here. */
TEST(the_nodes_of_a_replaced_change_leave)
{
	scene_begin_old();
	scene_stop(3, 6, SIM_KEEPS_ALL);
	ck_assert(sim_move(alice, OLD, 8));
	ck_assert(sim_move(alice, OLD, 48));
	sim_run(LEAVES_US);
	ck_assert(alice->moves && alice->nodes[3].left);
	ck_assert(!alice->nodes[4].left && !alice->nodes[5].left);
}

TEST(errors_that_are_over_do_not_hold_up_a_change)
{
	scene_begin_old();
	sim->servers[0].error_percent = sim->servers[1].error_percent = 100;
	ck_assert_int_eq(sim_acquired(scene_lock(alice), 0), REDLOCK_ENOQUORUM);
	sim->servers[0].error_percent = sim->servers[1].error_percent = 0;
	ck_assert(sim_move(alice, OLD, NEW));
	sim_run(100 * MS);
	ck_assert(!alice->moves);
}

/* ---- The administrator's check --------------------------------------------------------------- */

TEST(the_check_names_a_client_at_any_other_step)
{
	/* With two lists, and by way of four servers. */
	static const uint32_t steps[][2] = {{OLD}, {OLD, NEW}, {NEW}, {15}, {14}, {OLD, 14}};
	struct rlk_lists ours, theirs;
	unsigned i, j;

	scene_begin_old();
	for (i = 0; i < COUNT(steps); i++) {
		for (j = 0; j < COUNT(steps); j++) {
			ours = sim_lists(steps[i][0], steps[i][1]);
			theirs = sim_lists(steps[j][0], steps[j][1]);
			ck_assert_int_eq(sim_status_names(&ours, &theirs), i != j);
			ck_assert_int_eq(sim_client_objects(&ours, &theirs),
					 !rlk_lists_fit(&ours, &theirs));
		}
	}
}
