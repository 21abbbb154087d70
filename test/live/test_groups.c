/* test_groups.c - the connections to witnesses, under memory shortage, fork() and a blocked loop.
 *
 * The group is a Cluster of one server. test/groups has the tests with failovers. */
#include "faulty_allocator.h"
#include "rig.h"
#include "sandbox.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define BEYOND_TRUST_MS 3100

static bool is_up(void *server)
{
	redisReply *reply = server_command(server, "CLUSTER INFO");
	bool up = strstr(reply->str, "cluster_state:ok") != NULL;

	freeReplyObject(reply);
	return up;
}

/* Returns false if the test is skipped. */
static bool open_cluster(void)
{
	static char lines[64];

	if (servers_skip_without(SERVER_CLUSTER_PORT, NULL)) {
		rig_open(1, NULL);
		return false;
	}
	(void)snprintf(lines, sizeof lines, "cluster-enabled yes\ncluster-port %u", sandbox_port());
	rig_open(1, &(struct server_options){.acl = lines, .password = "secret"});
	server_do(rig.servers.at, "CLUSTER ADDSLOTSRANGE 0 16383");
	loop_until(&rig.loop, is_up, rig.servers.at, "the Cluster is up");
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "redis+cluster://:secret@localhost:%u",
		       rig.servers.at[0].port);
	return true;
}

static long long connections(void)
{
	return server_number(rig.servers.at, "EVAL %s 0",
			     "return redis.call('INFO'):match('connections_received:(%d+)') + 0");
}

RIG_TEST(a_request_after_a_blocked_loop_waits_for_a_confirmation, NULL)
{
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	if (!open_cluster()) {
		return;
	}
	rig_connect();
	lock = rig_lock(NAME);
	/* The grant arrives while the loop is blocked, so it is read before any confirmation. */
	server_do(rig.servers.at, "CLIENT PAUSE 1000 WRITE");
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take, &outcome), REDLOCK_OK);
	(void)uv_run(&rig.loop, UV_RUN_NOWAIT);
	uv_sleep(BEYOND_TRUST_MS);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	rig_release(lock);

	/* Servers close idle connections, which a blocked client does not notice. */
	uv_sleep(BEYOND_TRUST_MS);
	server_do(rig.servers.at, "CLIENT KILL TYPE normal");
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_OK);
	ck_assert(server_has(rig.servers.at, "{redlock}" NAME, redlock_lock_token(lock, NULL)));
	rig_give_back(lock);
}

RIG_TEST(a_forked_child_leaves_the_witnesses_to_its_parent, NULL)
{
	long long before;
	int status;
	pid_t child;

	if (!open_cluster()) {
		return;
	}
	rig_connect();
	before = connections();
	child = fork();
	if (child == 0) {
		(void)alarm(LOOP_DEADLINE_MS / 1000);
		(void)redlock_client_close(rig.client, NULL, NULL);
		_exit(uv_run(&rig.loop, UV_RUN_DEFAULT));
	}
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_int_eq(status, 0);
	loop_run_ms(&rig.loop, BEYOND_TRUST_MS);
	rig_expect_works();
	ck_assert_int_eq(connections(), before);
}

/* Returns whether the allocation has failed. */
static bool lock_with_failure(uint64_t allocation, bool for_good)
{
	struct faulty faulty = {0};
	const struct redlock_allocator allocator = faulty_allocator(&faulty);
	struct redlock_options options = rig.options;
	struct redlock_client *client = NULL;
	struct redlock_lock *lock = NULL;
	bool failed;
	int status;

	options.allocator = &allocator;
	options.reconnect_min_ms = 1;
	faulty_break(&faulty, allocation, for_good);
	status = redlock_client_new(&client, &rig.loop, (const char *[]){rig.urls[0]}, 1, &options,
				    NULL);
	if (status == REDLOCK_OK) {
		status = redlock_lock_new(&lock, client, NAME, strlen(NAME), NULL);
	}
	if (status == REDLOCK_OK) {
		status = acquire_sync(&rig.loop, lock, 0, NULL);
	}
	failed = faulty_mend(&faulty);
	ck_assert(status == REDLOCK_OK ||
		  (failed && (status == REDLOCK_ENOMEM || status == REDLOCK_ENOQUORUM)));
	if (lock != NULL && status != REDLOCK_OK && !for_good) {
		ck_assert_int_eq(acquire_sync(&rig.loop, lock, LOOP_DEADLINE_MS, NULL), REDLOCK_OK);
	}
	redlock_lock_free(lock);
	if (client != NULL) {
		close_sync(&rig.loop, client);
	}
	ck_assert_uint_eq(faulty.in_use, 0);
	return failed;
}

RIG_TEST(any_allocation_may_fail, NULL)
{
	uint64_t allocation = 0;

	if (!open_cluster()) {
		return;
	}
	while (lock_with_failure(allocation, false)) {
		lock_with_failure(allocation++, true);
	}
	ck_assert_uint_gt(allocation, 10);
}
