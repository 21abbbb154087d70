/* scene_witnesses.c - who the witnesses of a group are, as they come and go. */
#include "scene_group.h"

static const struct rlk_witnesses *witnesses_of(const struct sim_client *client)
{
	return &client->groups[0]->core.witnesses;
}

static void all_forget(void)
{
	for (unsigned i = 0; i < the_group->machines; i++) {
		sim_group_forget(the_group, i);
	}
}

TEST(a_witness_with_two_addresses_counts_once)
{
	struct sim_url *url = scene_group_new(SIM_SENTINEL, 3, 1);

	url->by_name = true;
	url->machines[1] = 0;
	scene_enter();
	scene_cut_off(alice, 1, 3, HOUR);
	sim_run(10 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(scene_try(bob), REDLOCK_OK);
}

TEST(a_listed_witness_is_not_also_polled_at_the_address_that_it_announces)
{
	scene_group_new(SIM_SENTINEL, 3, 1)->by_name = true;
	alice = scene_client();
	sim_run(500 * MS);
	the_group->witnesses[2].asked = 0;
	sim_run(10 * S);
	ck_assert_uint_eq(the_group->witnesses[2].asked, 10);
}

TEST(a_sentinel_that_knows_no_others_is_not_a_majority)
{
	scene_group_new(SIM_SENTINEL, 3, 1);
	the_group->witnesses[1].up = the_group->witnesses[2].up = false;
	all_forget();
	ck_assert_int_eq(scene_try(scene_client()), REDLOCK_ENOQUORUM);
}

TEST(silence_never_lowers_the_total)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		scene_group(kind, 7);
		for (unsigned reached = 6; reached >= 3; reached--) {
			ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
			the_group->witnesses[reached].up = false;
			sim_run(100 * S);
			ck_assert_uint_eq(witnesses_of(alice)->total, 7);
		}
		ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
		ck_assert_int_eq(scene_try(scene_client()), REDLOCK_ENOQUORUM);
	}
}

/* The witnesses that Alice reaches have also forgotten two of the others, which is not enough. */
TEST(nor_does_a_partition)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		for (unsigned reached = 1; reached <= 3; reached++) {
			scene_group(kind, 7);
			scene_cut_off(alice, reached, 7, HOUR);
			for (unsigned i = 0; i < reached; i++) {
				the_group->witnesses[i].knows[5] = false;
				the_group->witnesses[i].knows[6] = false;
			}
			for (unsigned seconds = 0; seconds < 30; seconds++) {
				sim_run(1 * S);
				ck_assert_uint_eq(witnesses_of(alice)->total, 7);
			}
			ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
		}
	}
}

TEST(nor_do_witnesses_that_have_not_answered_yet)
{
	scene_group(SIM_CLUSTER, 5);
	sim_client_pause(alice);
	sim_run(10 * S);
	for (unsigned i = 1; i < 5; i++) {
		the_group->witnesses[0].knows[i] = false;
	}
	scene_cut_off(alice, 1, 5, 100 * MS);
	sim_client_resume(alice);
	sim_run(50 * MS);
	ck_assert_uint_eq(witnesses_of(alice)->total, 5);
}

TEST(the_last_answer_of_a_dead_server_does_not_keep_the_total_high)
{
	scene_group(SIM_CLUSTER, 6);
	the_group->witnesses[3].up = false;
	for (unsigned gone = 5; gone >= 4; gone--) {
		the_group->witnesses[gone].up = false;
		for (unsigned i = 0; i < 3; i++) {
			the_group->witnesses[i].knows[gone] = false;
		}
		sim_run(10 * S);
	}
	ck_assert_uint_eq(witnesses_of(alice)->total, 4);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(a_minority_that_is_reset_does_not_lower_the_total)
{
	scene_group(SIM_SENTINEL, 5);
	for (unsigned i = 2; i < 5; i++) {
		the_group->witnesses[i].up = false;
	}
	all_forget();
	sim_run(20 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
}

TEST(one_sentinel_that_was_reset_does_not_make_a_client_forget_another)
{
	scene_group_new(SIM_SENTINEL, 3, 1)->count = 1;
	scene_enter();
	the_group->witnesses[2].up = false;
	the_group->witnesses[0].knows[1] = the_group->witnesses[0].knows[2] = false;
	sim_run(10 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

/* The name in the URL leads to a new Sentinel on @machine. */
static void replace_sentinel(struct sim_url *url, unsigned listed, unsigned machine)
{
	the_group->witnesses[url->machines[listed]].up = false;
	sim_group_join(the_group, machine);
	url->machines[listed] = machine;
	sim_run(2 * S);
}

TEST(a_holder_outlives_hundreds_of_replaced_sentinels_if_the_dead_ones_are_removed)
{
	struct sim_url *url = scene_group_new(SIM_SENTINEL, 3, 1);
	struct sim_lock *lock;

	url->by_name = true;
	alice = scene_client();
	lock = scene_holding(scene_renewed(alice));
	for (unsigned i = 0; i < 300; i++) {
		alice->groups[0]->missing = 0;
		replace_sentinel(url, i % 3, (i + 3) % 8);
		ck_assert_uint_eq(alice->groups[0]->missing, 1);
		all_forget();
		sim_run(2 * S);
		ck_assert_uint_eq(witnesses_of(alice)->total, 3);
		ck_assert_uint_le(witnesses_of(alice)->count, 6);
	}
	ck_assert(sim_held(lock));
	ck_assert_uint_eq(lock->told[RLK_AT_RISK], 0);
}

TEST(dead_sentinels_cause_warnings_then_an_outage_that_a_reset_ends)
{
	struct sim_url *url = scene_group_new(SIM_SENTINEL, 3, 1);

	url->by_name = true;
	scene_enter();
	for (unsigned dead = 0; dead < 3; dead++) {
		ck_assert_uint_eq(alice->groups[0]->missing, dead);
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		replace_sentinel(url, 2, 3 + dead);
	}
	sim_run(10 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	all_forget();
	sim_run(1 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(a_witness_that_only_this_client_cannot_reach_causes_a_warning_after_a_while)
{
	scene_group(SIM_SENTINEL, 3);
	scene_cut_off(alice, 2, 3, HOUR);
	sim_run(5 * S);
	ck_assert_uint_eq(alice->groups[0]->missing, 0);
	sim_run(10 * S);
	ck_assert_uint_eq(alice->groups[0]->missing, 1);
}

TEST(running_clients_follow_cluster_forget_once_every_remaining_server_has_done_it)
{
	scene_group(SIM_CLUSTER, 6);
	for (unsigned i = 3; i < 6; i++) {
		the_group->witnesses[i].up = false;
	}
	sim_run(10 * S);
	for (unsigned i = 0; i < 3; i++) {
		ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
		sim_group_forget(the_group, i);
		sim_run(1 * S);
	}
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	ck_assert_uint_eq(witnesses_of(alice)->count, 3);
}

TEST(a_foreign_server_at_the_address_of_a_witness_does_not_count)
{
	scene_group(SIM_SENTINEL, 5);
	/* Machine 3 takes the address of machine 4, and the others have not heard of its new ID. */
	the_group->witnesses[2].up = the_group->witnesses[4].up = false;
	the_group->witnesses[3].member = the_group->witnesses[4].member;
	the_group->witnesses[3].member.id[0] = 'x';
	the_group->witnesses[0].knows[3] = the_group->witnesses[1].knows[3] = false;
	sim_run(10 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
}

TEST(a_group_of_64_votes_and_one_of_65_does_not)
{
	scene_group_new(SIM_CLUSTER, RLK_GROUP_MAX, 1)->count = 1;
	alice = scene_client();
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	sim_group_join(the_group, RLK_GROUP_MAX);
	sim_run(4 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	bob = scene_client();
	ck_assert_int_eq(scene_try(bob), REDLOCK_ENOQUORUM);
	the_group->witnesses[RLK_GROUP_MAX].up = false;
	all_forget();
	sim_run(1 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	ck_assert_int_eq(scene_try(bob), REDLOCK_OK);
}

TEST(witnesses_for_which_there_is_no_memory_are_still_part_of_the_total)
{
	scene_group_new(SIM_CLUSTER, 3, 1)->count = 1;
	alice = scene_client();
	alice->fail_percent = 100;
	sim_run(5 * S);
	ck_assert_uint_eq(alice->nodes[0].counts.ups, 0);
	alice->fail_percent = 0;
	sim_run(1 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(one_address_is_enough_for_three_sentinels_and_causes_a_warning_with_more)
{
	for (unsigned machines = 3; machines <= 5; machines += 2) {
		scene_group_new(SIM_SENTINEL, machines, 1)->count = 1;
		alice = scene_client();
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		ck_assert(alice->groups[0]->was_told_to_list_all == (machines > 3));
	}
}

/* ---- Strangers ------------------------------------------------------------------------------- */

TEST(clients_stay_with_the_group_that_has_most_addresses_and_name_the_stranger)
{
	for (enum sim_tie tie = SIM_NO_TIE; tie <= SIM_SAME_ID; tie++) {
		struct sim_url *url = scene_group_new(SIM_CLUSTER, 3, 1);

		scene_enter();
		url->strangers = (struct sim_strangers){9, tie};
		sim_run(10 * S);
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
		ck_assert_int_eq(scene_try(scene_client()), REDLOCK_OK);
		ck_assert(alice->groups[0]->was_told_of_stranger);
		ck_assert_uint_eq(witnesses_of(alice)->total, 3);
	}
}

TEST(a_sentinel_that_knows_both_groups_is_named_and_leads_no_client_to_the_other)
{
	struct sim_url *url = scene_group_new(SIM_SENTINEL, 3, 1);

	scene_enter();
	url->strangers = (struct sim_strangers){9, SIM_KNOWS_BOTH};
	sim_run(10 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
	ck_assert(alice->groups[0]->was_told_of_stranger);
	url->strangers.count = 0;
	sim_run(5 * S);
	ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
}

TEST(a_client_refuses_while_strangers_have_half_of_its_addresses_or_all)
{
	for (unsigned count = 1; count <= 2; count++) {
		struct sim_url *url = scene_group_new(SIM_CLUSTER, 3, 1);

		url->count = count;
		scene_enter();
		url->strangers.count = 3;
		sim_run(2 * TERM_GUARD_US);
		ck_assert_int_eq(scene_try(alice), REDLOCK_ENOQUORUM);
		url->strangers.count = 0;
		sim_run(2 * S);
		ck_assert_int_eq(scene_try(alice), REDLOCK_OK);
	}
}

TEST(silent_addresses_delay_a_new_client_only_if_they_are_half_of_the_url)
{
	for (unsigned count = 2; count <= 3; count++) {
		uint64_t took_us;

		scene_group_new(SIM_CLUSTER, 3, 1)->count = count;
		alice = scene_client();
		scene_cut_off(alice, 1, 2, HOUR);
		took_us = scene_took_us(scene_holding(scene_lock(alice)), RLK_ACQUIRED);
		ck_assert((took_us > 10 * MS) == (count == 2));
	}
}

TEST(a_client_follows_a_rebuilt_group_after_a_whole_guard_even_if_others_use_it_already)
{
	for (enum sim_group_kind kind = 0; kind < SIM_GROUP_KINDS; kind++) {
		uint64_t took_us;

		scene_group(kind, 5);
		sim_client_pause(alice);
		the_group->witnesses[1].is_retired = the_group->witnesses[2].is_retired = true;
		sim_group_rebuild(the_group);
		sim_run(2 * TERM_GUARD_US);
		ck_assert_int_eq(scene_try(bob), REDLOCK_OK);
		sim_client_resume(alice);
		took_us = scene_until_had_us(scene_waiting(scene_lock(alice)));
		ck_assert_uint_gt(took_us, 13 * S);
		ck_assert_uint_lt(took_us, TERM_GUARD_US);
	}
}
