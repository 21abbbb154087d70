/* test_stats.c - what a client has counted, in numbers and in text. */
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "queue.h"

static struct redlock_stats stats(void)
{
	struct redlock_stats now;

	ck_assert_int_eq(redlock_client_stats(rig.client, &now), 0);
	return now;
}

static struct redlock_node_stats node_stats(size_t node)
{
	struct redlock_node_stats now;

	ck_assert_int_eq(redlock_client_node_stats(rig.client, node, &now), 0);
	return now;
}

static bool is_lost(void *data)
{
	(void)data;
	return stats().losses > 0;
}

RIG_TEST(what_happens_to_leases_is_counted, rig_5)
{
	struct redlock_lock *lock = rig_lock(NAME), *brief = rig_lock_for("other", 300);
	struct waiter waiter;

	rig_acquire(lock);
	ck_assert_uint_eq(stats().attempts, 1);
	ck_assert_uint_eq(stats().grants, 1);
	ck_assert_uint_eq(stats().held_now, 1);
	ck_assert_uint_eq(stats().locks_now, 2);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), 0);
	ck_assert_uint_eq(stats().renewals, 1);
	start_waiting(&waiter, rig.client, 60000);
	ck_assert_uint_eq(stats().waiting_now, 1);
	rig_release(lock);
	expect_won(&waiter);
	ck_assert_uint_eq(stats().handed_on, 1);
	ck_assert_uint_eq(stats().waits_client, 1);
	ck_assert_uint_eq(stats().releases, 1);
	finish(&waiter);
	rig_acquire_brief(brief);
	loop_until(&rig.loop, is_lost, NULL, "the lease is over");
	ck_assert_uint_eq(stats().losses, 1);
	ck_assert_uint_eq(stats().held_now, 0);
	ck_assert_uint_eq(stats().releases, 2);
	redlock_lock_free(brief);
	redlock_lock_free(lock);
}

static void expect_leases(uint64_t grants, uint64_t releases, uint64_t losses, uint64_t held)
{
	struct redlock_stats now = stats();

	ck_assert_uint_eq(now.grants, grants);
	ck_assert_uint_eq(now.releases, releases);
	ck_assert_uint_eq(now.losses, losses);
	ck_assert_uint_eq(now.held_now, held);
}

static void on_closed(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)status, (void)unused;
	*(bool *)data = true;
}

RIG_TEST(a_lease_that_is_freed_left_or_closed_counts_as_released, rig_3)
{
	struct redlock_lock *lock = rig_lock("freed"), *adopter;
	struct redlock_lock_options options;
	bool closed = false;

	rig_acquire(lock);
	redlock_lock_free(lock);
	expect_leases(1, 1, 0, 0);
	redlock_lock_options_init(&options);
	options.token = "ours";
	options.token_len = 4;
	lock = rig_lock_with(rig.client, NAME, &options);
	adopter = rig_lock_with(rig.client, NAME, &options);
	rig_acquire(lock);
	ck_assert_int_eq(redlock_leave(lock), 0);
	expect_leases(2, 2, 0, 0);
	ck_assert_int_eq(extend_sync(&rig.loop, adopter, NULL), 0);
	expect_leases(3, 2, 0, 1);
	ck_assert_int_eq(redlock_client_close(rig.client, on_closed, &closed), 0);
	expect_leases(3, 3, 0, 0);
	rig.client = NULL;
	loop_wait(&rig.loop, &closed);
	redlock_lock_free(adopter);
	redlock_lock_free(lock);
}

RIG_TEST(a_lease_that_expires_while_the_loop_is_blocked_counts_as_lost, rig_3)
{
	struct redlock_lock *brief = rig_lock_for(NAME, 300);

	rig_acquire_brief(brief);
	uv_sleep(300);
	expect_leases(stats().grants, 0, stats().grants, 0);
	redlock_lock_free(brief);
	expect_leases(stats().grants, 0, stats().grants, 0);
}

RIG_TEST(the_age_of_the_oldest_lease_survives_renewals, rig_3)
{
	struct redlock_lock *old = rig_held(), *young = rig_lock("young");
	uint64_t asked_ms, age_ms;

	loop_run_ms(&rig.loop, 200);
	asked_ms = loop_clock_ms();
	rig_acquire(young);
	ck_assert_int_eq(extend_sync(&rig.loop, old, NULL), 0);
	ck_assert_uint_ge(stats().oldest_lease_now_us, 190000);
	rig_give_back(old);
	age_ms = stats().oldest_lease_now_us / 1000;
	ck_assert_uint_le(age_ms, loop_clock_ms() - asked_ms + 1);
	rig_give_back(young);
	ck_assert_uint_eq(stats().oldest_lease_now_us, 0);
}

/* For a plain lock, and for a permit, which waits for several slots at once. */
RIG_TESTS(a_wait_that_times_out_is_counted_once_with_its_time, rig_3, 0, 2)
{
	struct redlock_client *other = rig_connected_client();
	struct redlock_lock *holders[3], *lock;
	struct redlock_lock_options options;
	size_t count = _i == 0 ? 1 : 3;
	uint64_t asked_ms;

	redlock_lock_options_init(&options);
	options.permits = _i == 0 ? 0 : 3;
	for (size_t i = 0; i < count; i++) {
		holders[i] = rig_lock_with(other, NAME, &options);
		rig_acquire(holders[i]);
	}
	lock = rig_lock_with(rig.client, NAME, &options);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_EHELD);
	ck_assert_uint_eq(stats().wait_timeouts + stats().wait_sum_us, 0);
	asked_ms = loop_clock_ms();
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 500, NULL), REDLOCK_ETIMEDOUT);
	ck_assert_uint_eq(stats().wait_timeouts, 1);
	ck_assert_uint_eq(stats().waits_client + stats().waits_line + stats().waits_pauses, 1);
	ck_assert_uint_ge(stats().wait_sum_us, 500000);
	ck_assert_uint_le(stats().wait_sum_us / 1000, loop_clock_ms() - asked_ms + 1);
	redlock_lock_free(lock);
	for (size_t i = 0; i < count; i++) {
		redlock_lock_free(holders[i]);
	}
	close_sync(&rig.loop, other);
}

RIG_TEST(refusals_are_counted_by_reason, rig_5)
{
	struct redlock_client *other = rig_connected_client();
	struct redlock_lock *holder = rig_lock_of(other, NAME), *lock = rig_lock(NAME);
	struct waiter waiter;
	size_t i;

	rig_acquire(holder);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_EHELD);
	ck_assert_uint_eq(stats().refused_held, 1);
	ck_assert_uint_eq(stats().grants, 0);
	start_waiting(&waiter, rig.client, 60000);
	line_wait(1);
	line_wait_ears(1);
	rig_release(holder);
	expect_won(&waiter);
	ck_assert_uint_eq(stats().waits_line, 1);
	ck_assert_uint_eq(stats().called, 1);
	finish(&waiter);
	for (i = 0; i < 3; i++) {
		server_kill(&rig.servers.at[i]);
	}
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_ENOQUORUM);
	ck_assert_uint_ge(stats().refused_no_quorum, 1);
	ck_assert_uint_eq(node_stats(0).disconnects, 1);
	ck_assert_uint_eq(node_stats(4).disconnects, 0);
	redlock_lock_free(lock);
	redlock_lock_free(holder);
	close_sync(&rig.loop, other);
}

/* Of node 2, which has one of these now. */
static bool has_replied(void *before)
{
	return node_stats(2).replies > ((struct redlock_node_stats *)before)->replies;
}

static bool has_timed_out(void *data)
{
	(void)data;
	return node_stats(2).timeouts > 0;
}

static bool has_replied_late(void *data)
{
	(void)data;
	return node_stats(2).late_replies > 0;
}

RIG_TEST(each_node_has_its_numbers, rig_5_impatient)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct redlock_node_stats before = node_stats(2), node;
	uint64_t sum = 0;
	size_t i;

	rig_acquire(lock);
	rig_until_everywhere(NAME, redlock_lock_token(lock, NULL));
	loop_until(&rig.loop, has_replied, &before, "the node's answer has come");
	node = node_stats(2);
	ck_assert_str_eq(node.address, rig.servers.at[2].address);
	ck_assert_int_eq(node.state, REDLOCK_NODE_UP);
	ck_assert_uint_eq(node.requests, before.requests + 1);
	ck_assert_uint_eq(node.replies, before.replies + 1);
	ck_assert_uint_eq(node.connects, 1);
	ck_assert_uint_gt(node.rtt_sum_us, 0);
	for (i = 0; i < REDLOCK_RTT_BUCKETS; i++) {
		sum += node.rtt[i];
	}
	ck_assert_uint_eq(sum, node.replies);
	server_stop(&rig.servers.at[2]);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), 0);
	loop_until(&rig.loop, has_timed_out, NULL, "the node is found silent");
	ck_assert_uint_eq(node_stats(2).timeouts, 1);
	ck_assert_int_eq(node_stats(2).state, REDLOCK_NODE_SUSPECT);
	ck_assert_uint_eq(node_stats(2).in_flight_now, 1);
	server_continue(&rig.servers.at[2]);
	loop_until(&rig.loop, has_replied_late, NULL, "its late answer comes");
	ck_assert_uint_eq(node_stats(2).late_replies, 1);
	ck_assert_int_eq(redlock_client_node_stats(rig.client, 5, &node), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_client_node_stats(NULL, 0, &node), REDLOCK_EINVAL);
	rig_release(lock);
	redlock_lock_free(lock);
}

/* A header that is older than the library has a shorter structure, a newer one a longer. */
RIG_TEST(structures_of_other_versions_are_filled_as_far_as_they_go, rig_5)
{
	struct {
		struct redlock_stats known;
		uint64_t newer, beyond;
	} room = {.newer = 7, .beyond = 7};

	ck_assert_int_eq(redlock_client_stats_sized(rig.client, &room.known, 8), 0);
	ck_assert_uint_eq(room.newer, 7);
	ck_assert_int_eq(redlock_client_stats_sized(rig.client, &room.known, sizeof room.known + 8),
			 0);
	ck_assert_uint_eq(room.newer, 0);
	ck_assert_uint_eq(room.beyond, 7);
	ck_assert_int_eq(redlock_client_stats_sized(rig.client, NULL, 8), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_client_stats(NULL, &room.known), REDLOCK_EINVAL);
}

/* What is not known yet is left out; a server that does not answer is known to be down. */
RIG_TEST(no_node_is_told_as_down_before_it_was_connected_to, rig_3_alone)
{
	static char text[1 << 17];
	struct inspected seen;

	server_kill(&rig.servers.at[2]);
	rig.client = rig_client();
	redlock_client_stats_text(rig.client, NULL, text, sizeof text);
	ck_assert_ptr_null(strstr(text, "redlock_node_up{"));
	ck_assert_ptr_null(strstr(text, "redlock_node_can_vote{"));
	inspect_sync(&rig.loop, rig.client, NULL, &seen);
	redlock_client_stats_text(rig.client, NULL, text, sizeof text);
	for (size_t i = 0; i < 3; i++) {
		char line[128];

		(void)snprintf(line, sizeof line, "redlock_node_can_vote{node=\"%s\"} %d\n",
			       rig.servers.at[i].address, i < 2);
		ck_assert_ptr_nonnull(strstr(text, line));
	}
}

RIG_TEST(the_text_is_what_prometheus_reads, rig_5)
{
	static const char pattern[] = "^(# (HELP redlock_[a-z_]+ .+|TYPE redlock_[a-z_]+ "
				      "(counter|gauge|histogram))|redlock_[a-z_]+(\\{([a-z]+=\""
				      "([^\"\\]|\\\\[n\"\\])*\",?)+\\})? [0-9.]+)$";
	size_t len = redlock_client_stats_text(rig.client, "a \"b\" \\c\nd", NULL, 0);
	char *text = malloc(len + 1), little[16];
	unsigned lines = 0;
	regex_t regex;
	char *line, *rest;

	ck_assert_uint_gt(len, 1000);
	ck_assert_uint_eq(redlock_client_stats_text(rig.client, "a \"b\" \\c\nd", text, len + 1),
			  len);
	ck_assert_uint_eq(strlen(text), len);
	ck_assert_ptr_nonnull(
		strstr(text, "redlock_grants_total{client=\"a \\\"b\\\" \\\\c\\nd\"} 0\n"));
	ck_assert_int_eq(regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB), 0);
	for (line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
		ck_assert_msg(regexec(&regex, line, 0, NULL, 0) == 0, "%s", line);
		lines++;
	}
	ck_assert_uint_gt(lines, 100);
	regfree(&regex);
	free(text);
	redlock_client_stats_text(rig.client, NULL, little, sizeof little);
	ck_assert_str_eq(little, "# HELP redlock_");
	ck_assert_uint_eq(redlock_client_stats_text(NULL, NULL, little, sizeof little), 0);
	ck_assert_str_eq(little, "");
}
