/* test_durable_servers.c - which servers cannot have forgotten a lock, and vote at once.
 *
 * These tests check only what users can observe. Clients log in, the servers are restarted,
 * replicated or reconfigured, and then a new client asks for a lock. The tests do not inspect the
 * restart guard's keys. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NODES 3

/* Starts servers that are past their restart guard, and sync every write to disk. */
static void rig_durable(void)
{
	rig_open(NODES, &(struct server_options){.durable = true});
	rig.options.guard = REDLOCK_GUARD_ON;
}

/* Connects a client to all servers, and closes it again. */
static void log_in(void)
{
	struct redlock_client *client = rig_client();

	rig_wait_connected(client, NODES);
	close_sync(&rig.loop, client);
}

static void expect_votes(bool at_once)
{
	struct redlock_lock *lock;
	struct outcome outcome;

	rig.client = rig_client();
	lock = rig_lock(NAME);
	if (at_once) {
		rig_acquire(lock);
	} else {
		ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
		ck_assert_uint_ge(outcome_votes(&outcome, REDLOCK_VOTE_WITHHELD), 2);
	}
	redlock_lock_free(lock);
}

static void restart(struct servers *servers)
{
	for (size_t i = 0; i < NODES; i++) {
		server_kill(&servers->at[i]);
		server_start_again(&servers->at[i], true);
	}
}

/* ---- Restarted ------------------------------------------------------------------------------- */

RIG_TEST(servers_that_wrote_every_lock_to_disk_vote_at_once_after_a_restart, rig_durable)
{
	log_in();
	restart(&rig.servers);
	expect_votes(true);
}

RIG_TEST(servers_that_stopped_syncing_every_write_do_not_vote_at_once_after_a_restart, rig_durable)
{
	log_in();
	rig_do("CONFIG SET appendfsync everysec");
	log_in();
	restart(&rig.servers);
	expect_votes(false);
}

/* ---- Copied ---------------------------------------------------------------------------------- */

/* Replicas of the rig's servers. They may lack the last writes when their masters crash. */
static struct servers copies;

static bool info_contains(struct server *server, const char *section, const char *text)
{
	redisReply *reply = server_command(server, "INFO %s", section);
	bool found = strstr(reply->str, text) != NULL;

	freeReplyObject(reply);
	return found;
}

/* Whether a replica has its master's data, on disk too. Until it has rewritten its append-only
 * file, a restart would bring back its previous data. */
static bool has_copied(void *copy)
{
	return info_contains(copy, "replication", "master_link_status:up") &&
	       info_contains(copy, "persistence", "aof_rewrite_in_progress:0") &&
	       info_contains(copy, "persistence", "aof_rewrite_scheduled:0");
}

static void copy_all(void)
{
	servers_start(&copies, NODES, &(struct server_options){.durable = true});
	rig_do("CONFIG SET repl-diskless-sync-delay 0");
	for (size_t i = 0; i < NODES; i++) {
		server_do(&copies.at[i], "REPLICAOF 127.0.0.1 %u", rig.servers.at[i].port);
	}
	for (size_t i = 0; i < NODES; i++) {
		loop_until(&rig.loop, has_copied, &copies.at[i], "the replica is synchronized");
	}
}

/* Waits until the replicas have everything that clients have written so far. */
static void catch_up(void)
{
	for (size_t i = 0; i < NODES; i++) {
		rig_stranger(i, "last");
		ck_assert_int_eq(server_number(&rig.servers.at[i], "WAIT 1 0"), 1);
	}
}

static void be_promoted(void)
{
	for (size_t i = 0; i < NODES; i++) {
		server_do(&copies.at[i], "REPLICAOF NO ONE");
	}
}

/* The replicas restart from their files, and are promoted without reaching their masters again. */
static void be_promoted_late(void)
{
	restart(&copies);
	for (size_t i = 0; i < NODES; i++) {
		server_do(&copies.at[i], "REPLICAOF 127.0.0.1 %u", rig.servers.at[i].port);
	}
	be_promoted();
}

/* The replicas restart from their files as masters, so INFO shows no sign of their former role. */
static void start_as_masters(void)
{
	restart(&copies);
}

static const struct {
	void (*take_over)(void);
	bool may_change, seen_as_replicas;
} successors[] = {
	{.take_over = be_promoted},
	{.take_over = be_promoted_late},
	{.take_over = start_as_masters, .seen_as_replicas = true},
	{.take_over = start_as_masters, .may_change = true},
};

RIG_TESTS(servers_whose_locks_are_a_copy_do_not_vote_at_once, rig_durable, 0, COUNT(successors))
{
	rig.options.node_may_change = successors[_i].may_change;
	log_in();
	copy_all();
	if (successors[_i].seen_as_replicas) {
		log_in();
	}
	catch_up();
	for (size_t i = 0; i < NODES; i++) {
		server_kill(&rig.servers.at[i]);
	}
	successors[_i].take_over();
	for (size_t i = 0; i < NODES; i++) {
		(void)snprintf(rig.urls[i], sizeof rig.urls[i], "redis://%s", copies.at[i].address);
	}
	expect_votes(false);
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	servers_finish(&copies);
}

/* ---- Vouched for ----------------------------------------------------------------------------- */

/* `redlock admit` uses REDLOCK_GUARD_NEW. A server that restarts from an old snapshot is not new,
 * whether or not another client logs in before the administrator does. */
RIG_TESTS(servers_that_come_back_with_an_old_snapshot_are_not_vouched_for, rig_3_alone, 0, 2)
{
	struct redlock_lock *lock;

	rig.options.guard = REDLOCK_GUARD_ON;
	log_in();
	rig_do("SAVE");
	restart(&rig.servers);
	if (_i == 1) {
		log_in();
	}
	rig.options.guard = REDLOCK_GUARD_NEW;
	rig.client = rig_client();
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	redlock_lock_free(lock);
	close_sync(&rig.loop, rig.client);
	rig.options.guard = REDLOCK_GUARD_ON;
	expect_votes(false);
}
