/* test_inspect.c - what a client says of its nodes, and which of them it never lets vote. */
#include "rig.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct inspected seen;

static void look(const char *name)
{
	inspect_sync(&rig.loop, rig.client, name, &seen);
}

RIG_TEST(a_look_at_the_nodes_tells_what_they_are, rig_3_alone)
{
	rig.client = rig_client();
	look(NULL); /* It waits for the connections. */
	ck_assert_uint_eq(seen.node_count, 3);
	ck_assert_uint_eq(seen.quorum, 2);
	for (size_t i = 0; i < 3; i++) {
		const struct redlock_node_status *node = &seen.nodes[i];

		ck_assert_int_eq(node->state, REDLOCK_NODE_UP);
		ck_assert_str_eq(node->address, rig.servers.at[i].address);
		ck_assert(!strcmp(node->product, "redis") || !strcmp(node->product, "valkey"));
		ck_assert_str_eq(node->role, "master");
		ck_assert_str_eq(node->error, "");
		ck_assert_uint_gt(node->rtt_us, 0);
		ck_assert_str_eq(node->mode, "standalone");
		ck_assert_str_eq(node->eviction, "noeviction");
		ck_assert_uint_eq(node->same_as, 0);
		ck_assert_uint_eq(node->unseen, 0);
		/* One machine has one clock; a busy one answers late. */
		ck_assert_int_lt(llabs(node->clock_ahead_ms), 10000);
	}
}

RIG_TEST(a_look_at_a_lock_tells_which_client_has_it_where_and_for_how_long, rig_3_alone)
{
	struct redlock_lock *lock;

	rig_connect();
	look(NAME);
	for (size_t i = 0; i < 3; i++) {
		ck_assert(seen.nodes[i].answered && !seen.nodes[i].held);
	}
	lock = rig_held();
	rig_stranger(2, NAME);
	look(NAME);
	for (size_t i = 0; i < 3; i++) {
		const struct redlock_node_status *node = &seen.nodes[i];

		ck_assert(node->answered && node->held);
		ck_assert_str_eq(node->owner, i == 2 ? STRANGER : redlock_lock_token(lock, NULL));
		ck_assert_int_le(node->remaining_ms, i == 2 ? -1 : 60000);
		ck_assert_int_ge(node->remaining_ms, i == 2 ? -1 : 1);
	}
	rig_release(lock);
	redlock_lock_free(lock);
}

RIG_TEST(a_look_is_refused_without_sense_and_ended_by_a_close, rig_3_alone)
{
	static char name[64 * 1024 + 1];

	rig_connect();
	ck_assert_int_eq(redlock_inspect(NULL, NULL, 0, inspected_take, &seen), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_inspect(rig.client, NULL, 0, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_inspect(rig.client, name, sizeof name, inspected_take, &seen),
			 REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_inspect(rig.client, NAME, 1, inspected_take, &seen), REDLOCK_OK);
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(seen.calls, 1);
	ck_assert_int_eq(seen.status, REDLOCK_ECLOSED);
}

/* ---- Nodes that must not vote ---------------------------------------------------------------- */

static bool so_many_are_excluded(void *count)
{
	size_t found = 0;

	look(NULL);
	for (size_t i = 0; i < seen.node_count; i++) {
		if (seen.nodes[i].state == REDLOCK_NODE_BARRED) {
			ck_assert_str_ne(seen.nodes[i].error, "");
			ck_assert_int_eq(seen.nodes[i].same_as != 0,
					 strstr(seen.nodes[i].error, "same server") != NULL);
			found++;
		}
	}
	return found == *(size_t *)count;
}

static void expect_excluded(size_t count)
{
	loop_until(&rig.loop, so_many_are_excluded, &count, "so many nodes may not vote");
}

/* The second URL leads to the first server, by another name or another way, and the third server is
 * dead. At first the client does not know that the two are one. */
RIG_TESTS(a_server_asked_twice_from_the_start_never_makes_a_quorum, rig_3_alone, 0, 2)
{
	const struct server *first = &rig.servers.at[0];
	struct redlock_lock *lock;

	if (_i == 0) {
		(void)snprintf(rig.urls[1], sizeof rig.urls[1], "redis://localhost:%u",
			       first->port);
	} else {
		(void)snprintf(rig.urls[1], sizeof rig.urls[1], "unix://%s", first->socket_path);
	}
	server_kill(&rig.servers.at[2]);
	rig.client = rig_client();
	lock = rig_lock(NAME);
	for (int i = 0; i < 20; i++) {
		ck_assert_int_ne(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_OK);
		loop_run_ms(&rig.loop, 20);
	}
	expect_excluded(1);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	redlock_lock_free(lock);
}

/* Asking for the owner of a key is a script, which this user may not run. */
RIG_TEST(an_excluded_node_stays_connected_when_it_is_looked_at, rig_3_alone)
{
	struct redlock_node_stats stats;

	if (server_sets_if_equal(&rig.servers.at[0])) {
		return; /* There it does without scripts, and is not excluded. */
	}
	rig_do("ACL SETUSER lame on >x ~* &* +@all -eval -evalsha");
	rig_reach("lame:x@", "");
	rig.client = rig_client();
	expect_excluded(3);
	look(NAME);
	look(NAME);
	expect_excluded(3);
	ck_assert_int_eq(redlock_client_node_stats(rig.client, 0, &stats), 0);
	ck_assert_uint_eq(stats.disconnects, 0);
}

/* It is one from the start, or becomes one later. */
RIG_TESTS(a_replica_never_votes, rig_3_alone, 0, 2)
{
	struct redlock_lock *lock;

	if (_i == 0) {
		rig_connect();
	}
	for (size_t i = 1; i < 3; i++) {
		server_do(&rig.servers.at[i], "REPLICAOF 127.0.0.1 %u", rig.servers.at[0].port);
	}
	if (_i == 1) {
		rig.client = rig_client();
		expect_excluded(2);
	}
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	redlock_lock_free(lock);
	/* What a master forgets, its copies must forget before they become masters again. */
	rig_until_gone(NAME);
	rig_do("REPLICAOF NO ONE");
}
