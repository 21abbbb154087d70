/* test_two_lists.c - a client with an old and a new list of nodes. */
#include "two_lists.h"

#include <string.h>

RIG_TEST(a_lock_needs_a_majority_of_each_list, rig_8)
{
	struct redlock_lock *lock;
	struct outcome outcome;

	open_client("old|new");
	ck_assert_uint_eq(redlock_client_quorum(client), 2 + 3);
	lock = rig_lock_of(client, NAME);
	for (size_t i = OLD; i < OLD + 3; i++) {
		rig_stranger(i, NAME);
	}
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_EHELD);
	server_do(&rig.servers.at[OLD], "DEL " NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_OK);
	ck_assert_uint_eq(outcome.report.list_count, 2);
	rig_release(lock);
	kill_servers(0, 2);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	(void)lock;
	ck_assert_int_eq(status, REDLOCK_OK);
	ck_assert_uint_eq(report->lists[0].node_count, 3);
	ck_assert_uint_eq(report->lists[0].quorum, 2);
	ck_assert_uint_eq(report->lists[0].nodes, 7);
	ck_assert_uint_ge(report->lists[0].agree, 2);
	ck_assert_uint_eq(report->lists[1].node_count, 3);
	ck_assert_uint_eq(report->lists[1].nodes, 7 << 2); /* One is in both. */
	ck_assert_uint_ge(report->lists[1].agree, 2);
	*(bool *)data = true;
}

RIG_TEST(a_server_in_both_lists_is_one_node_and_votes_in_both, rig_8)
{
	struct redlock_lock *lock;
	bool done = false;

	open_client("012|234");
	ck_assert_uint_eq(redlock_client_node_count(client), 5);
	ck_assert_uint_eq(redlock_client_quorum(client), 3);
	lock = rig_lock_of(client, NAME);
	server_kill(&rig.servers.at[0]);
	server_kill(&rig.servers.at[4]);
	ck_assert_int_eq(redlock_acquire(lock, 0, on_acquired, &done), 0);
	loop_wait(&rig.loop, &done);
	rig_release(lock);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
}

/* "redlock lock" had the old list, and "redlock extend" has both. */
static struct redlock_lock *pass_on(char *token, size_t size)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;

	open_client("old");
	lock = rig_lock_of(client, NAME);
	rig_acquire(lock);
	rig_token(lock, token, size);
	ck_assert_int_eq(redlock_leave(lock), 0);
	redlock_lock_free(lock);
	close_sync(&rig.loop, client);
	open_client("old|new");
	redlock_lock_options_init(&options);
	options.token = token;
	options.token_len = strlen(token);
	return rig_lock_with(client, NAME, &options);
}

RIG_TEST(a_lease_of_the_old_list_is_gone_on_with_by_a_client_with_both, rig_8)
{
	char token[65];
	struct redlock_lock *second = pass_on(token, sizeof token);

	ck_assert_int_eq(extend_sync(&rig.loop, second, NULL), REDLOCK_OK);
	ck_assert_uint_ge(rig_count(NAME, token), 2 + 3);
	rig_release(second);
	redlock_lock_free(second);
	close_sync(&rig.loop, client);
}

RIG_TEST(a_lease_of_the_old_list_is_released_by_a_client_with_both, rig_8)
{
	char token[65];
	struct redlock_lock *second = pass_on(token, sizeof token);

	rig_release(second);
	ck_assert_int_eq(release_sync(&rig.loop, second, NULL), REDLOCK_ELOST);
	ck_assert_int_eq(extend_sync(&rig.loop, second, NULL), REDLOCK_ELOST);
	redlock_lock_free(second);
	close_sync(&rig.loop, client);
}

static void on_peeked(struct redlock_client *of, int status, const struct redlock_holder *holder,
		      void *data)
{
	(void)of;
	ck_assert_int_eq(status, REDLOCK_OK);
	ck_assert(holder->held);
	ck_assert_int_gt(holder->remaining_ms, 0);
	*(bool *)data = true;
}

static void on_found(struct redlock_client *of, int status, const struct redlock_clients *clients,
		     void *data)
{
	(void)of;
	ck_assert_int_eq(status, REDLOCK_OK);
	ck_assert_uint_eq(clients->count, 1);
	ck_assert_int_eq(clients->clients[0]->role, REDLOCK_ROLE_HOLDER);
	ck_assert_int_gt(clients->clients[0]->remaining_ms, 0);
	*(bool *)data = true;
}

/* It has not taken its step yet. */
RIG_TEST(a_client_with_both_lists_sees_a_holder_that_has_the_old_one, rig_8)
{
	struct redlock_lock_options options;
	struct redlock_lock *held, *wanted;
	struct redlock_client *first;
	bool peeked = false, found = false;

	open_client("old");
	first = client;
	held = rig_lock_of(first, NAME);
	rig_acquire(held);
	rig.options.node_timeout_ms = 1000; /* unless_held waits that long. */
	open_client("old|new");
	ck_assert_int_eq(redlock_peek(client, NAME, REDLOCK_TEXT, on_peeked, &peeked), 0);
	loop_wait(&rig.loop, &peeked);
	ck_assert_int_eq(redlock_find_clients(client, NAME, REDLOCK_TEXT, on_found, &found), 0);
	loop_wait(&rig.loop, &found);
	redlock_lock_options_init(&options);
	options.unless_held = true;
	wanted = rig_lock_with(client, NAME, &options);
	ck_assert_int_eq(acquire_sync(&rig.loop, wanted, 15000, NULL), REDLOCK_EHELD);
	rig_release(held);
	redlock_lock_free(wanted);
	redlock_lock_free(held);
	close_sync(&rig.loop, client);
	close_sync(&rig.loop, first);
}

static void expect_refused(const char *lists, const char *words)
{
	struct redlock_error error;

	ck_assert_int_eq(open_with(lists, &error), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, words) != NULL, "%s", error.text);
}

RIG_TEST(lists_that_make_no_sense_are_refused, rig_8)
{
	expect_refused("old|", "both sides");
	expect_refused("|new", "both sides");
	expect_refused("|", "both sides");
	expect_refused("0|1|2", "two lists");
	expect_refused("012|344", "twice");
}
