/* test_notices.c - how a server keeps the notices of clients that may have a lease. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

#define RECORDS "redlock:incarnation:clients"
#define NOTICE "/notice="
#define SHARED_NOTICE NOTICE "_:l:"
/* A record has room for fewer notices of single clients than this. */
#define CROWD 80
#define FUTURE_MS "9999999999999"
#define FUTURE_US FUTURE_MS "000"

struct holder {
	struct redlock_client *client;
	struct redlock_lock *lock;
};

static void rig_1_alone(void)
{
	rig_open(1, NULL);
}

static struct holder hold(unsigned number)
{
	struct holder holder = {.client = rig_connected_client()};
	char name[16];

	(void)snprintf(name, sizeof name, "job%u", number);
	holder.lock = rig_lock_of(holder.client, name);
	rig_acquire(holder.lock);
	return holder;
}

static void finish(struct holder holder)
{
	rig_release(holder.lock);
	redlock_lock_free(holder.lock);
	close_sync(&rig.loop, holder.client);
}

/* Returns how often @text occurs in the server's records. */
static unsigned occurrences(const char *text)
{
	redisReply *reply = server_command(&rig.servers.at[0], "GET " RECORDS);
	unsigned count = 0;

	ck_assert_int_eq(reply->type, REDIS_REPLY_STRING);
	for (const char *at = reply->str; (at = strstr(at, text)) != NULL; at++) {
		count++;
	}
	freeReplyObject(reply);
	return count;
}

static bool has_notices(void *count)
{
	return occurrences(NOTICE) == *(unsigned *)count;
}

static void await_notices(unsigned count)
{
	loop_until(&rig.loop, has_notices, &count, "the notice is withdrawn");
}

RIG_TEST(a_client_has_a_notice_from_its_first_lock_until_its_last_release, rig_1_alone)
{
	struct redlock_lock *first, *second;

	rig_connect();
	ck_assert_uint_eq(occurrences(NOTICE), 0);
	first = rig_lock("first");
	second = rig_lock("second");
	rig_acquire(first);
	ck_assert_uint_eq(occurrences(NOTICE), 1);
	rig_acquire(second);
	rig_give_back(first);
	rig_until_heard(rig.client);
	ck_assert_uint_eq(occurrences(NOTICE), 1);
	rig_give_back(second);
	await_notices(0);
}

RIG_TEST(a_notice_does_not_linger_through_long_pauses, rig_1_alone)
{
	struct redlock_lock *lock;

	rig_connect();
	lock = rig_lock("job");
	for (int i = 0; i < 2; i++) {
		loop_run_ms(&rig.loop, i == 0 ? 0 : 1100);
		rig_acquire(lock);
		rig_release(lock);
	}
	rig_until_heard(rig.client);
	ck_assert_uint_eq(occurrences(NOTICE), 0);
}

/* With the same settings, the clients share a record. */
RIG_TESTS(a_client_posts_and_withdraws_only_its_own_notice, rig_1_alone, 0, 2)
{
	struct holder first, second;

	rig.options.max_ttl_ms = 60000;
	first = hold(1);
	rig.options.max_ttl_ms += (uint32_t)_i;
	second = hold(2);
	ck_assert_uint_eq(occurrences("\n"), (unsigned)_i);
	ck_assert_uint_eq(occurrences(NOTICE), 2);
	finish(first);
	await_notices(1);
	finish(second);
	await_notices(0);
}

RIG_TEST(further_clients_share_a_notice_that_none_of_them_withdraws, rig_1_alone)
{
	struct holder holders[CROWD];

	for (unsigned i = 0; i < COUNT(holders); i++) {
		holders[i] = hold(i);
		ck_assert(i >= 64 || occurrences(SHARED_NOTICE) == 0);
	}
	ck_assert_uint_lt(occurrences(NOTICE), CROWD);
	for (unsigned i = COUNT(holders); i-- > 0;) {
		finish(holders[i]);
	}
	await_notices(1);
	ck_assert_uint_eq(occurrences(SHARED_NOTICE), 1);
}

/* Each digit is one of eight records, the newest first: 0 has no notice, 1 has one, and 2 has one
 * that has expired. */
static const struct {
	const char *records, *dropped;
} full[] = {
	{"00000000", "server7 "}, {"00000011", "server5 "}, {"01111111", "server0 "},
	{"10121111", "server3 "}, {"11111111", "server7 "},
};

RIG_TESTS(a_new_record_replaces_the_oldest_one_without_a_notice, rig_1_alone, 0, COUNT(full))
{
	static const char *const notices[] = {"", NOTICE "abcdef012345:l:" FUTURE_MS ":1000",
					      NOTICE "abcdef012345:l:1:1000"};
	char text[2048] = "";

	for (int i = 0; i < 8; i++) {
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len,
			       "1 " FUTURE_US " 01 60000 %%25s server%d x%s\n", i,
			       notices[full[_i].records[i] - '0']);
	}
	server_do(&rig.servers.at[0], "SET " RECORDS " %s", text);
	rig_connect();
	ck_assert_uint_eq(occurrences("%25s server"), 7);
	ck_assert_uint_eq(occurrences(full[_i].dropped), 0);
}
