/* test_dead_waiters.c - a client with the documented permissions waits among 4,200 dead ones. No
 * lease expires while a test waits, so a client that sleeps until then fails it. The simulator
 * checks the delays: see ../sim/scene_dead_waiters.c. */
#include "queue.h"

#include <hiredis/hiredis.h>

#define NODES 3
#define CROWD 2100
#define CHANNEL "dddddddddddd"
/* As in lib/redis/lua/parts/pass_on.lua. */
#define REMOVALS_MAX 500

/* ARGV count, score, letter. */
static const char PLANT[] =
	"for i = 1, ARGV[1] do\n"
	"  redis.call('ZADD', KEYS[1], ARGV[2], string.rep('v', 32) .. '" CHANNEL "0100' ..\n"
	"    string.format('%08x%s%07x', #ARGV[2], ARGV[3], i))\n"
	"end\n"
	"redis.call('PEXPIRE', KEYS[1], 90000)\n"
	"return redis.call('PSETEX', KEYS[1] .. ':on', 90000, '')";

/* The crowd is alive for as long as these connections are subscribed. */
static redisContext *crowd[NODES];
static struct waiter holder, waiter;

static void rig_user(void)
{
	rig_open(NODES, NULL);
	do_everywhere(
		"ACL SETUSER lock on >hunter2 ~* -@all +select +set +get +del +pttl +pexpire "
		"+time +eval +evalsha +info +config|get +ping +subscribe +publish +zadd +zrem "
		"+zrank +zrange +zpopmin +psetex +zscore +zremrangebyscore +pexpireat");
	for (size_t i = 0; i < NODES; i++) {
		/* Redis 6.0 has no permissions for channels. */
		freeReplyObject(
			server_command(&rig.servers.at[i], "ACL SETUSER lock &redlock:wake:*"));
	}
	rig_reach("lock:hunter2@", "");
	rig_connect();
}

static void plant(const char *score, bool shared)
{
	for (size_t i = 0; i < NODES; i++) {
		server_do(&rig.servers.at[i], "EVAL %s 1 %s %d %s %s", PLANT, LINE, CROWD, score,
			  shared ? "r" : "0");
	}
}

static void start(struct waiter *who, struct redlock_client *client, bool shared)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.shared = shared;
	*who = (struct waiter){.lock = rig_lock_with(client, NAME, &options)};
	ck_assert_int_eq(
		redlock_acquire(who->lock, REDLOCK_WAIT_FOREVER, outcome_take, &who->outcome),
		REDLOCK_OK);
}

static void hold(bool shared)
{
	start(&holder, rig.client, shared);
	expect_won(&holder);
	rig_until_heard(rig.client);
}

static const struct {
	bool holder_reads, crowd_reads, waiter_reads;
} rows[] = {
	{false, false, false}, {false, true, false}, {false, false, true},
	{false, true, true},   {true, false, false}, {true, false, true},
};

RIG_TESTS(a_client_gets_the_lock_although_the_crowds_around_it_have_died, rig_user, 0, COUNT(rows))
{
	struct redlock_client *client = rig_connected_client();

	hold(rows[_i].holder_reads);
	for (size_t i = 0; i < NODES; i++) {
		crowd[i] = redisConnectUnix(rig.servers.at[i].socket_path);
		freeReplyObject(redisCommand(crowd[i], "SUBSCRIBE redlock:wake:" CHANNEL));
	}
	plant("1", rows[_i].crowd_reads);
	plant("9000000000000000", rows[_i].crowd_reads);
	start(&waiter, client, rows[_i].waiter_reads);
	line_wait(2 * CROWD + 1);
	expect_still_waiting(&waiter, 20);
	for (size_t i = 0; i < NODES; i++) {
		redisFree(crowd[i]);
	}
	line_wait_ears(1);
	if (rows[_i].holder_reads && rows[_i].waiter_reads) {
		expect_won(&waiter);
	}
	finish(&holder);
	expect_won(&waiter);
	finish(&waiter);
	close_sync(&rig.loop, client);
	do_everywhere("DEL " LINE " " LINE ":on");
}

RIG_TEST(a_waiting_client_removes_the_dead_tickets_while_the_lock_is_held, rig_user)
{
	struct redlock_client *client = rig_connected_client();

	hold(false);
	plant("1", false);
	start(&waiter, client, false);
	line_wait(1);
	finish(&holder);
	expect_won(&waiter);
	finish(&waiter);
	close_sync(&rig.loop, client);
}

RIG_TEST(a_release_removes_a_limited_number_of_tickets, rig_user)
{
	hold(false);
	plant("1", false);
	finish(&holder);
	line_wait(CROWD - REMOVALS_MAX);
	do_everywhere("DEL " LINE " " LINE ":on");
}
