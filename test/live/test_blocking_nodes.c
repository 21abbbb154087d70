/* test_blocking_nodes.c - other nodes for a client without an event loop, while it runs. */
#include <pthread.h>
#include <stdlib.h>

#include <redlock/completions.h>

#include "blocking.h"
#include "eight_servers.h"

struct urls {
	const char *at[ALL + 1];
	size_t count;
};

static struct urls urls_of(size_t first, size_t end)
{
	struct urls urls = {0};

	while (first < end) {
		urls.at[urls.count++] = rig.urls[first++];
	}
	return urls;
}

static struct urls old_nodes(void)
{
	return urls_of(0, OLD);
}

static struct urls new_nodes(void)
{
	return urls_of(OLD, ALL);
}

static struct urls both(void)
{
	struct urls urls = old_nodes(), more = new_nodes();

	urls.at[urls.count++] = "|";
	memcpy(urls.at + urls.count, more.at, more.count * sizeof *more.at);
	urls.count += more.count;
	return urls;
}

static int set(struct redlock_blocking *client, struct urls urls, uint64_t wait_ms,
	       struct redlock_error *error)
{
	return redlock_blocking_set_nodes(client, urls.at, urls.count, wait_ms, error);
}

static void change(struct redlock_blocking *client, struct urls urls)
{
	struct redlock_error error;

	ck_assert_msg(set(client, urls, REDLOCK_WAIT_FOREVER, &error) == 0, "%s", error.text);
	ck_assert_int_eq(error.status, 0);
}

static struct redlock_blocking *open_old(void)
{
	struct redlock_blocking *client = NULL;
	struct urls urls = old_nodes();

	ck_assert_int_eq(redlock_blocking_open(&client, urls.at, urls.count, &rig.options, NULL),
			 0);
	return client;
}

/* Leases that end within a test, unless they are renewed. */
static void rig_8_brief(void)
{
	rig_8();
	rig.options.ttl_ms = rig.options.max_ttl_ms = 3000;
}

static struct redlock_mutex *locked(struct redlock_blocking *client)
{
	struct redlock_lock_options options;
	struct redlock_mutex *mutex;

	redlock_lock_options_init(&options);
	options.auto_renew = true;
	mutex = mutex_with(client, &options);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 5000, NULL), 0);
	return mutex;
}

static void finish(struct redlock_blocking *client, struct redlock_mutex *mutex)
{
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* So many nodes does the client have; and so many lists of them. */
static size_t count_nodes(struct redlock_blocking *client, size_t *lists)
{
	struct redlock_inspection *seen;
	size_t count;

	ck_assert_int_eq(redlock_blocking_inspect(client, NULL, 0, &seen), 0);
	count = seen->node_count;
	*lists = seen->list_count;
	free(seen);
	return count;
}

static void wait_for_nodes(struct redlock_blocking *client, size_t count)
{
	size_t lists;

	while (count_nodes(client, &lists) != count) {
		nap_ms(10);
	}
}

/* ---- It changes ------------------------------------------------------------------------------ */

RIG_TEST(a_held_mutex_is_renewed_on_five_other_servers, rig_8_brief)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = locked(client);

	change(client, both());
	ck_assert(redlock_mutex_held(mutex));
	change(client, new_nodes());
	kill_servers(0, OLD);
	nap_ms(3500); /* Longer than a lease. */
	ck_assert(redlock_mutex_held(mutex));
	ck_assert_int_eq(redlock_mutex_extend(mutex, NULL), 0);
	finish(client, mutex);
}

RIG_TEST(an_inspection_keeps_what_was_so_of_each_list, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_inspection *seen;

	change(client, both());
	ck_assert_int_eq(redlock_blocking_inspect(client, NULL, 0, &seen), 0);
	change(client, new_nodes());
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_uint_eq(seen->list_count, 2);
	ck_assert_uint_eq(seen->lists[0].node_count, OLD);
	ck_assert_uint_eq(seen->lists[0].quorum, 2);
	ck_assert_uint_ge(seen->lists[0].agree, 2);
	ck_assert_uint_eq(seen->lists[1].node_count, NEW);
	ck_assert_uint_eq(seen->lists[1].quorum, 3);
	ck_assert_uint_ge(seen->lists[1].agree, 3);
	ck_assert_str_eq(seen->mismatch, "");
	free(seen);
}

RIG_TEST(an_error_says_which_list_lacks_votes, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = mutex_of(client);
	struct redlock_error error;

	change(client, both());
	kill_servers(0, 2);
	do { /* Until none of the others is late. */
		ck_assert_int_eq(redlock_mutex_lock(mutex, 0, &error), REDLOCK_ENOQUORUM);
	} while (strstr(error.text, "timed out") != NULL);
	ck_assert_msg(strstr(error.text, " (old list: 1 of 3, needs 2; new list: ") != NULL, "%s",
		      error.text);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(the_settings_of_the_machine_are_read_again, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_error error;
	char nodes[ALL * sizeof rig.urls[0]] = "";
	size_t i, lists;

	for (i = 0; i < OLD + 1; i++) {
		strcat(strcat(nodes, i > 0 ? "," : ""), rig.urls[i]);
	}
	setenv("REDLOCK_CONFIG", "/dev/null", 1);
	setenv("REDLOCK_NODES", nodes, 1);
	ck_assert_int_eq(redlock_blocking_set_nodes(client, NULL, 0, 5000, &error), 0);
	ck_assert_uint_eq(count_nodes(client, &lists), OLD + 1);
	ck_assert_uint_eq(lists, 1);
	setenv("REDLOCK_NODES", "http://a", 1);
	ck_assert_int_eq(redlock_blocking_set_nodes(client, NULL, 0, 5000, &error), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "REDLOCK_NODES") != NULL, "%s", error.text);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* ---- It does not ----------------------------------------------------------------------------- */

RIG_TEST(a_refused_change_says_why_and_changes_nothing, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = locked(client);
	struct redlock_error error;
	struct urls without = {.at = {NULL}, .count = 1};
	size_t lists;

	ck_assert_int_eq(set(client, new_nodes(), 5000, &error), REDLOCK_EINVAL);
	ck_assert_int_eq(error.status, REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "share no majority") != NULL, "%s", error.text);
	ck_assert_int_eq(set(client, without, 5000, &error), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "URL of node 1: missing") != NULL, "%s", error.text);
	ck_assert_int_eq(set(client, new_nodes(), 5000, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(set(NULL, both(), 0, &error), REDLOCK_EINVAL);
	ck_assert_uint_eq(count_nodes(client, &lists), OLD);
	finish(client, mutex);
}

static bool names(const struct redlock_error *error, size_t node)
{
	return strstr(error->text, strstr(rig.urls[node], "//") + 2) != NULL;
}

/* Three of the five new servers are down. The first answer may come before the other two are
 * connected. */
static void expect_timeout(struct redlock_blocking *client)
{
	struct redlock_error error;
	size_t i;

	do {
		ck_assert_int_eq(set(client, both(), 300, &error), REDLOCK_ETIMEDOUT);
		ck_assert_int_eq(error.status, REDLOCK_ETIMEDOUT);
	} while (names(&error, ALL - 2) || names(&error, ALL - 1));
	for (i = 0; i < ALL; i++) {
		ck_assert_msg(names(&error, i) == (i >= OLD && i < OLD + 3), "%s", error.text);
	}
	ck_assert_msg(strstr(error.text, ": unreachable: ") != NULL, "%s", error.text);
	ck_assert_msg(strstr(error.text, "Next: ") != NULL, "%s", error.text);
}

RIG_TEST(a_change_that_takes_too_long_says_why_and_goes_on, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = locked(client);
	size_t lists;

	kill_servers(OLD, OLD + 3);
	expect_timeout(client);
	ck_assert_uint_eq(count_nodes(client, &lists), OLD);
	ck_assert_int_eq(redlock_mutex_extend(mutex, NULL), 0);
	server_start_again(&rig.servers.at[OLD], false);
	wait_for_nodes(client, ALL);
	finish(client, mutex);
}

RIG_TEST(the_present_nodes_end_a_change_that_goes_on, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = locked(client);
	size_t lists;

	kill_servers(OLD, OLD + 3);
	expect_timeout(client);
	/* Nothing is in the way of these, so there is no need to wait. */
	ck_assert_int_eq(set(client, old_nodes(), 0, NULL), 0);
	server_start_again(&rig.servers.at[OLD], false);
	nap_ms(500);
	ck_assert_uint_eq(count_nodes(client, &lists), OLD);
	finish(client, mutex);
}

RIG_TEST(a_lock_that_holds_up_the_last_step_is_named_as_the_reason, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_mutex *mutex = mutex_of(client);
	struct redlock_error error;

	ck_assert_int_eq(redlock_mutex_lock(mutex, 5000, NULL), 0);
	change(client, both());
	ck_assert_int_eq(set(client, new_nodes(), 100, &error), REDLOCK_ETIMEDOUT);
	ck_assert_msg(strstr(error.text, "when it is renewed or released") != NULL, "%s",
		      error.text);
	ck_assert_int_eq(redlock_mutex_extend(mutex, NULL), 0);
	change(client, new_nodes());
	finish(client, mutex);
}

/* ---- Several threads, or none that waits ----------------------------------------------------- */

struct waiter {
	struct redlock_blocking *client;
	struct redlock_error error;
};

static void *wait_long(void *data)
{
	struct waiter *waiter = data;

	set(waiter->client, both(), REDLOCK_WAIT_FOREVER, &waiter->error);
	return NULL;
}

RIG_TEST(a_thread_that_waits_hears_of_the_next_change_and_of_the_end, rig_8)
{
	struct waiter first = {.client = open_old()}, second = {.client = first.client};
	pthread_t threads[2];

	kill_servers(OLD, ALL);
	ck_assert_int_eq(pthread_create(&threads[0], NULL, wait_long, &first), 0);
	nap_ms(200);
	ck_assert_int_eq(pthread_create(&threads[1], NULL, wait_long, &second), 0);
	pthread_join(threads[0], NULL);
	ck_assert_int_eq(first.error.status, REDLOCK_ECANCELED);
	ck_assert_msg(strstr(first.error.text, "another list of nodes") != NULL, "%s",
		      first.error.text);
	nap_ms(200);
	ck_assert_int_eq(redlock_blocking_close(first.client), 0);
	pthread_join(threads[1], NULL);
	ck_assert_int_eq(second.error.status, REDLOCK_ECLOSED);
	ck_assert_str_eq(second.error.text, redlock_strerror(REDLOCK_ECLOSED));
}

static void start(struct redlock_blocking *client, struct urls urls, uint64_t wait_ms,
		  struct redlock_completions *completions, struct redlock_completion *over)
{
	ck_assert_int_eq(
		redlock_set_nodes_start(client, urls.at, urls.count, wait_ms, completions, client),
		0);
	while (!redlock_completions_take(completions, over)) {
		nap_ms(1);
	}
	ck_assert_ptr_eq(over->data, client);
}

RIG_TEST(a_change_can_report_its_end_to_completions, rig_8)
{
	struct redlock_blocking *client = open_old();
	struct redlock_completions *completions;
	struct redlock_completion over;
	size_t lists;

	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	start(client, both(), REDLOCK_WAIT_FOREVER, completions, &over);
	ck_assert_int_eq(over.error.status, 0);
	ck_assert_uint_eq(count_nodes(client, &lists), ALL);
	ck_assert_uint_eq(lists, 2);
	kill_servers(0, 2);
	start(client, old_nodes(), 100, completions, &over);
	ck_assert_int_eq(over.error.status, REDLOCK_ETIMEDOUT);
	ck_assert_msg(strstr(over.error.text, "unreachable") != NULL, "%s", over.error.text);
	start(client, urls_of(0, 1), 100, completions, &over);
	ck_assert_int_eq(over.error.status, REDLOCK_EINVAL);
	ck_assert_msg(strstr(over.error.text, "share no majority") != NULL, "%s", over.error.text);
	ck_assert_int_eq(redlock_set_nodes_start(client, NULL, 1, 0, completions, NULL),
			 REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	redlock_completions_free(completions);
}
