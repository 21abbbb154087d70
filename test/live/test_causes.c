/* test_causes.c - an error names its real cause, where another one looks the same. */
#include <string.h>

#include "blocking.h"

struct ending {
	bool done;
	int status;
	struct redlock_error error;
};

static void on_end(struct redlock_lock *lock, int status, const struct redlock_report *report,
		   void *data)
{
	struct ending *ending = data;

	(void)lock;
	ending->done = true;
	ending->status = status;
	redlock_report_text(report, status, &ending->error);
}

static void expect(struct ending *ending, int status, const char *words)
{
	loop_wait(&rig.loop, &ending->done);
	ck_assert_int_eq(ending->status, status);
	ck_assert_msg(strstr(ending->error.text, words) != NULL, "%s", ending->error.text);
}

RIG_TESTS(a_release_tells_a_missing_key_from_another_owner, rig_3, 0, 2)
{
	struct redlock_lock *lock = rig_held();
	struct ending ending = {0};

	rig_do(_i == 0 ? "DEL %s" : "SET %s other", NAME);
	ck_assert_int_eq(redlock_release(lock, on_end, &ending), 0);
	expect(&ending, REDLOCK_ELOST, _i == 0 ? ": missing" : ": held");
	rig_do("DEL %s", NAME);
	redlock_lock_free(lock);
}

RIG_TEST(a_ttl_that_leaves_no_time_for_answers_is_named, rig_3)
{
	struct redlock_lock *lock = rig_lock_for(NAME, 10);
	struct ending ending = {0};

	rig_hang(3);
	ck_assert_int_eq(redlock_acquire(lock, 0, on_end, &ending), 0);
	expect(&ending, REDLOCK_ENOQUORUM, "a TTL of 10 ms");
	ck_assert_ptr_null(strstr(ending.error.text, "firewall"));
	rig_go_on(3);
	rig_until_heard(rig.client);
	redlock_lock_free(lock);
}

static void on_drained(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)status, (void)unused, (void)data;
}

RIG_TEST(a_wait_that_a_drain_ends_says_so, rig_3)
{
	struct redlock_lock *held = rig_held(), *waiting = rig_lock(NAME);
	struct ending ending = {0};

	ck_assert_int_eq(redlock_acquire(waiting, REDLOCK_WAIT_FOREVER, on_end, &ending), 0);
	ck_assert_int_eq(redlock_client_drain(rig.client, on_drained, NULL), 0);
	expect(&ending, REDLOCK_ECLOSED, "draining");
	redlock_lock_free(waiting);
	rig_give_back(held);
}

RIG_TEST(a_mutex_of_a_drained_client_says_so, rig_3_alone)
{
	const char *url = rig.urls[0];
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_error error;

	ck_assert_int_eq(redlock_blocking_open(&client, &url, 1, &rig.options, &error), 0);
	ck_assert_int_eq(redlock_mutex_new(&mutex, client, NAME, strlen(NAME), NULL), 0);
	ck_assert_int_eq(redlock_blocking_drain(client, 0), 0);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 0, &error), REDLOCK_ECLOSED);
	ck_assert_ptr_nonnull(strstr(error.text, "drained"));
	redlock_blocking_close(client);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 0, &error), REDLOCK_ECLOSED);
	ck_assert_ptr_null(strstr(error.text, "drained"));
	redlock_mutex_free(mutex);
}
