/* test_queue_acl.c - a client that lacks a right to queue or to notify harms no other client: all
 * get the lock. ../live/test_acl.c shows that the documented rights are enough. */
#include "queue.h"

#include <hiredis/hiredis.h>
#include <stdio.h>

#define PASSWORD "hunter2"
#define KEYS " resetkeys ~orders:* ~redlock:incarnation resetchannels -@all "
/* As docs/operations.md has them. */
#define TO_LOCK "+set +get +del +pttl +pexpire +time +eval +evalsha +info +config|get "
#define TO_WAIT "&redlock:wake:* +subscribe +publish +zadd +zrem +zrank +zrange +zpopmin +psetex "
/* With the rest of what a login asks for, so that nothing is refused. */
#define TO_READ "~redlock:* +ping +zadd +zrem +zscore +zrange +zremrangebyscore +pexpireat "
/* What becomes free without a notification is found in a pause, or when the key dies. */
#define PAUSE_MS 200
#define SHORT_TTL_MS 3000

/* Users of the first three clients: the holder, and two that wait. One of them is "tried", and has
 * @right taken away; or it may lock and not wait; or it may do all but publish. */
static const struct {
	const char *users[3], *right;
} rows[] = {
	{{"locks", "waits", "waits"}, NULL},	   {{"dumb", "waits", "waits"}, NULL},
	{{"waits", "locks", "waits"}, NULL},	   {{"waits", "tried", "waits"}, "-subscribe"},
	{{"waits", "tried", "waits"}, "-publish"}, {{"waits", "tried", "waits"}, "-zadd"},
	{{"waits", "tried", "waits"}, "-zrem"},	   {{"waits", "tried", "waits"}, "-zrank"},
	{{"waits", "tried", "waits"}, "-zrange"},  {{"waits", "tried", "waits"}, "-zpopmin"},
	{{"waits", "tried", "waits"}, "-psetex"},  {{"waits", "tried", "waits"}, "resetchannels"},
};

static struct redlock_client *clients[3];
static struct waiter waiters[3];

static void rig_users(void)
{
	rig_open(3, &(struct server_options){
			    .acl = "user default off\n"
				   "user locks on >" PASSWORD KEYS TO_LOCK "\n"
				   "user waits on >" PASSWORD KEYS TO_LOCK TO_WAIT "\n"
				   "user tried on >" PASSWORD KEYS TO_LOCK TO_WAIT "\n"
				   "user dumb on >" PASSWORD " ~* resetchannels +@all"});
	rig.options.retry_max_ms = PAUSE_MS;
	rig.options.ttl_ms = SHORT_TTL_MS;
}

static struct redlock_client *client_as(const char *user)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		(void)snprintf(rig.urls[i], sizeof rig.urls[i], "redis://%s:" PASSWORD "@%s", user,
			       rig.servers.at[i].address);
	}
	return line_client();
}

/* Whatever a user may not do is noted, be it in a script. */
static size_t count_refusals(void)
{
	size_t count = 0;

	for (size_t i = 0; i < rig.servers.count; i++) {
		redisReply *reply = server_command(&rig.servers.at[i], "ACL LOG");

		for (size_t j = 0; j < reply->elements; j++) {
			count += !server_refusal_is_harmless(reply->element[j]->element[7]->str);
		}
		freeReplyObject(reply);
	}
	return count;
}

static bool one_has_it(void *data)
{
	(void)data;
	return redlock_lock_held(waiters[1].lock) || redlock_lock_held(waiters[2].lock);
}

RIG_TESTS(where_one_client_lacks_a_right_all_still_get_the_lock, rig_users, 0, COUNT(rows))
{
	bool denies_channels = strcmp(rows[_i].users[0], "dumb") == 0 ||
			       (rows[_i].right && strcmp(rows[_i].right, "resetchannels") == 0);

	if (denies_channels && servers_skip_without(SERVER_CHANNEL_ACL, NULL)) {
		return;
	}
	for (size_t i = 0; i < 3; i++) {
		if (rows[_i].right) {
			server_do(&rig.servers.at[i], "ACL SETUSER tried %s", rows[_i].right);
		}
	}
	for (size_t i = 0; i < 3; i++) {
		clients[i] = client_as(rows[_i].users[i]);
	}
	start_waiting(&waiters[0], clients[0], LOOP_DEADLINE_MS);
	expect_won(&waiters[0]);
	start_waiting(&waiters[1], clients[1], REDLOCK_WAIT_FOREVER);
	expect_still_waiting(&waiters[1], 500);
	line_join(&waiters[2], clients[2]);
	rig_release(waiters[0].lock);
	/* Without a notification, the one whose clock or machine is quicker comes first. */
	for (size_t served = 0; served < 2; served++) {
		loop_until(&rig.loop, one_has_it, NULL, "one of them has it");
		rig_release(waiters[redlock_lock_held(waiters[1].lock) ? 1 : 2].lock);
	}
	ck_assert_uint_gt(count_refusals(), 0); /* So the right is not there for nothing. */
	for (size_t i = 0; i < 3; i++) {
		line_leave(&waiters[i]);
		close_sync(&rig.loop, clients[i]);
	}
	rig_until_gone(NAME);
	line_expect_mortal();
}

/* The first reader has all documented permissions, or lacks some of those for the queue. */
static const char *const reader_lacks[] = {"",	     "-subscribe", "-publish",
					   "-zrank", "-zpopmin",   "-psetex"};

RIG_TESTS(readers_get_their_turn_with_the_documented_permissions_or_fewer, rig_users, 0,
	  COUNT(reader_lacks))
{
	struct redlock_lock_options options;
	char command[160];

	redlock_lock_options_init(&options);
	options.auto_renew = true;
	(void)snprintf(command, sizeof command, "ACL SETUSER tried " TO_READ "%s",
		       reader_lacks[_i]);
	do_everywhere(command);
	do_everywhere("ACL SETUSER waits " TO_READ);
	for (size_t i = 0; i < 3; i++) {
		clients[i] = client_as(i == 1 ? "tried" : "waits");
		options.shared = i > 0;
		waiters[i].lock = rig_lock_with(clients[i], NAME, &options);
		ck_assert_int_eq(redlock_acquire(waiters[i].lock, REDLOCK_WAIT_FOREVER,
						 outcome_take, &waiters[i].outcome),
				 REDLOCK_OK);
		if (i == 0) {
			expect_won(&waiters[i]);
		} else {
			expect_still_waiting(&waiters[i], LINE_APART_MS);
		}
	}
	rig_release(waiters[0].lock);
	expect_won(&waiters[1]);
	expect_won(&waiters[2]);
	for (size_t i = 0; i < 3; i++) {
		line_leave(&waiters[i]);
		close_sync(&rig.loop, clients[i]);
	}
	ck_assert(_i > 0 || count_refusals() == 0);
	rig_until_gone(NAME);
	line_expect_mortal();
}
