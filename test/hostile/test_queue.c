/* test_queue.c - servers that say anything to a client that waits: two good nodes give it the
 * lock all the same, and what the third one says is no vote. */
#include <string.h>

#include "fixture.h"

#define SAYS(text) .say.head = (text)

static const struct {
	const char *name;
	struct fake_cue cue;
} ways[] = {
	{"no right", {.at = AT_JOIN, SAYS("-NOPERM no permissions to run 'zadd'\r\n")}},
	{"an error that repeats the command", {.at = AT_JOIN, .manner = PARROT}},
	{"a script that is not there", {.at = AT_JOIN, SAYS("-NOSCRIPT No\r\n")}},
	{"the turn, each time", {.at = AT_JOIN, SAYS("*2\r\n:1\r\n$0\r\n\r\n")}},
	{"a place of no end", {.at = AT_JOIN, SAYS("*2\r\n:0\r\n$6\r\n-1 0 0\r\n")}},
	{"a place behind many",
	 {.at = AT_JOIN, SAYS("*2\r\n:0\r\n$20\r\n9000000000000000 9 0\r\n")}},
	{"a place behind all",
	 {.at = AT_JOIN, SAYS("*2\r\n:0\r\n$20\r\n1 9007199254740991 0\r\n")}},
	{"a number", {.at = AT_JOIN, SAYS(":1\r\n")}},
	{"garbage", {.at = AT_JOIN, SAYS("HTTP/1.1 400 Bad Request\r\n")}},
	{"two places", {.at = AT_JOIN, .manner = TWICE}},
	{"silence", {.at = AT_JOIN, .then = HANG}},
	{"the end", {.at = AT_JOIN, .then = HANG_UP}},
	{"a refusal of its own call", {.at = AT_CONFIRM, SAYS("*2\r\n:0\r\n$1\r\n0\r\n")}},
	{"a fencing token that is too low",
	 {.at = AT_CONFIRM, SAYS("*2\r\n:-1\r\n$16\r\n1800000000000000\r\n")}},
	{"a place instead of a vote", {.at = AT_CONFIRM, SAYS("*2\r\n:0\r\n$9\r\n30000 0 0\r\n")}},
	{"an error to what confirms", {.at = AT_CONFIRM, .manner = PARROT}},
	{"two votes", {.at = AT_CONFIRM, .manner = TWICE}},
	{"silence to what confirms", {.at = AT_CONFIRM, .then = HANG}},
	{"the end before the vote", {.at = AT_CONFIRM, .then = HANG_UP}},
	{"the end after the vote", {.at = AT_CONFIRM, .does_it = true, .then = HANG_UP}},
	{"no right to listen", {.at = AT_SUBSCRIBE, SAYS("-NOPERM no\r\n")}},
	{"no word of listening", {.at = AT_SUBSCRIBE, .then = HANG}},
};

TEST(one_node_that_says_anything_keeps_no_client_out_of_the_others)
{
	rig.options.node_timeout_ms = 1500; /* The good ones need some of it. */
	for (size_t i = 0; i < COUNT(ways); i++) {
		const struct fake_cue *cue = &ways[i].cue;
		bool may_count = cue->at != AT_CONFIRM || cue->manner == TWICE || cue->does_it;
		struct outcome outcome = {0};
		struct redlock_lock *lock;

		company_up(2, 1, cue);
		rig_stranger_for(0, NAME, 60000);
		rig_stranger_for(1, NAME, 60000);
		lock = rig_lock_of(client, NAME);
		ck_assert_int_eq(
			redlock_acquire(lock, REDLOCK_WAIT_FOREVER, outcome_take, &outcome),
			REDLOCK_OK);
		loop_run_ms(&rig.loop, 100);
		ck_assert_uint_eq(outcome.calls, 0);
		server_do(&rig.servers.at[0], "DEL %s", NAME);
		server_do(&rig.servers.at[1], "DEL %s", NAME);
		loop_wait_for(&rig.loop, &outcome);
		ck_assert_msg(outcome.status == REDLOCK_OK, "%s: %s", ways[i].name,
			      redlock_status_name(outcome.status));
		ck_assert_msg(may_count || outcome.nodes[2].vote != REDLOCK_VOTE_GRANTED,
			      "%s: it counted", ways[i].name);
		ck_assert_ptr_null(strstr(outcome.errors[2], PASSWORD));
		ck_assert_uint_eq(redlock_lock_fence(lock), 0);
		rig_release(lock);
		redlock_lock_free(lock);
		company_end();
		rig_until_gone(NAME);
		rig_until_gone(NAME ":line");
	}
}

static const struct fake_cue times_left[] = {
	{.at = AT_PTTL, SAYS(":-9223372036854775808\r\n")},
	{.at = AT_PTTL, SAYS(":9223372036854775807\r\n")},
	{.at = AT_PTTL, SAYS("*2\r\n:1\r\n:1\r\n")},
	{.at = AT_PTTL, SAYS("-NOPERM no\r\n")},
	{.at = AT_PTTL, .then = HANG_UP},
};

TEST(a_waiter_is_not_led_astray_by_what_is_said_of_the_time_left)
{
	for (size_t i = 0; i < COUNT(times_left); i++) {
		struct redlock_lock *lock, *taken;
		struct redlock_client *other;
		struct outcome outcome;

		company_up(1, 2, &times_left[i]);
		other = company_client();
		rig_wait_up(other, 3);
		taken = rig_lock_of(other, NAME);
		rig_acquire(taken);
		lock = rig_lock_of(client, NAME);
		(void)acquire_sync(&rig.loop, lock, 150, &outcome);
		ck_assert_msg(outcome.status == REDLOCK_ETIMEDOUT ||
				      outcome.status == REDLOCK_ENOQUORUM,
			      "%s", redlock_status_name(outcome.status));
		ck_assert_uint_lt(outcome.report.attempts, 100);
		ck_assert(redlock_lock_held(taken));
		(void)release_sync(&rig.loop, taken, NULL);
		redlock_lock_free(taken);
		redlock_lock_free(lock);
		close_sync(&rig.loop, other);
		company_end();
	}
}

COMPANY("node waiting")
