/* test_fencing.c - fencing tokens, on five nodes: each is greater than all earlier ones.
 *
 * fixture.h explains the notation. Tokens follow the wall clock, so they would increase by
 * themselves if all clients had the same one. These tests therefore use clocks that are wrong. */
#include "clock.h"
#include "fixture.h"
#include "sandbox.h"
#include "suite.h"

/* The nodes accept a token that is this far ahead of their clocks. */
#define AHEAD_MS 40000
#define HOUR_MS UINT64_C(3600000)

static void setup(void)
{
	fixture_setup();
	lock_options.fence = true;
	assert_status(replace_lock(&lock_options), REDLOCK_OK);
}

static uint64_t next_token(void)
{
	uint64_t token;

	start_waiting_acquire();
	assert_status(result(), REDLOCK_OK);
	token = redlock_lock_fence(lock);
	assert_status(release(), REDLOCK_OK);
	wait_for_replies("xxxxx");
	return token;
}

/* Returns the token of a client with a fast clock, and replaces it with one that has the right
 * time. */
static uint64_t token_of_a_fast_client(int64_t ahead_ms)
{
	uint64_t token;

	clock_set_wall_ahead(ahead_ms);
	token = next_token();
	clock_set_wall_ahead(0);
	restart_client();
	return token;
}

TEST(a_fenced_lock_needs_a_quorum_and_gives_its_keys_the_ttl)
{
	uint64_t start_ms;

	rival_takes("RRR--");
	assert_status(acquire(), REDLOCK_EHELD);
	assert_keys("RRR--");

	rival_withdraws();
	start_ms = now_ms();
	assert_status(acquire(), REDLOCK_OK);
	assert_keys("LLLLL");
	assert_keys_last(TTL_MS, start_ms);
}
END_TEST

TEST(the_nodes_store_the_token_for_a_day)
{
	uint64_t token;

	assert_status(acquire(), REDLOCK_OK);
	token = redlock_lock_fence(lock);
	assert_keys("LLLLL");
	ck_assert_uint_gt(number_on_node(1, "PTTL %s:fence"), 23 * HOUR_MS);
	assert_status(extend(), REDLOCK_OK);
	ck_assert_uint_eq(redlock_lock_fence(lock), token);
	assert_status(release(), REDLOCK_OK);
	assert_keys("-----");

	for (size_t number = 1; number <= 5; number++) {
		ck_assert_uint_eq(number_on_node(number, "GET %s:fence"), token);
		ck_assert_uint_gt(number_on_node(number, "PTTL %s:fence"), 23 * HOUR_MS);
	}
}
END_TEST

/* The two quorums have only node 3 in common. */
TEST(a_token_exceeds_that_of_an_earlier_holder_with_a_faster_clock)
{
	uint64_t earlier;

	disconnect_nodes("---xx");
	earlier = token_of_a_fast_client(AHEAD_MS);
	reconnect_nodes();
	disconnect_nodes("xx---");
	ck_assert_uint_gt(next_token(), earlier);
}
END_TEST

/* A client that is behind the last token proposes the next number. So may another client. */
TEST(no_token_is_granted_twice)
{
	uint64_t taken;

	token_of_a_fast_client(AHEAD_MS);
	taken = next_token() + 1;
	on_nodes("xxxxx", "INCR %s:fence");
	ck_assert_uint_gt(next_token(), taken);
}
END_TEST

/* The guard is over long before the clock has reached the earlier token. */
TEST(a_token_exceeds_those_that_the_nodes_have_forgotten)
{
	uint64_t earlier;

	options.ttl_ms = options.max_ttl_ms = AHEAD_MS / 4;
	apply_options();
	earlier = token_of_a_fast_client(AHEAD_MS);
	flush_nodes_in_the_past("xxxxx", AHEAD_MS / 3);
	restart_client();
	ck_assert_uint_gt(next_token(), earlier);
}
END_TEST

/* Otherwise a node that has lost its data could not tell how high its tokens may have been. */
TEST(a_token_does_not_follow_a_clock_that_is_far_ahead)
{
	uint64_t before = next_token();

	ck_assert_uint_lt(token_of_a_fast_client(HOUR_MS), before + HOUR_MS / 2 * 1000);
}
END_TEST

TEST(a_lease_that_is_handed_over_gets_a_greater_token)
{
	uint64_t earlier;

	add_second_lock_to_the_client();
	assert_status(second_acquires(), REDLOCK_OK);
	earlier = redlock_lock_fence(second);
	start_waiting_acquire();
	assert_status(second_releases(), REDLOCK_OK);
	assert_status(result(), REDLOCK_OK);
	ck_assert_uint_gt(redlock_lock_fence(lock), earlier);
	assert_keys("LLLLL");
	ck_assert_uint_eq(number_on_node(1, "GET %s:fence"), redlock_lock_fence(lock));
}
END_TEST

/* Node 5 has granted a greater token to an attempt that failed. */
TEST(restoring_a_key_does_not_lower_the_stored_token)
{
	assert_status(acquire(), REDLOCK_OK);
	on_nodes("----x", "INCR %s:fence");
	on_nodes("----x", "DEL %s");
	assert_status(extend(), REDLOCK_OK);
	wait_for_keys("LLLLL");
	ck_assert_uint_eq(number_on_node(5, "GET %s:fence"), redlock_lock_fence(lock) + 1);
}
END_TEST

int main(void)
{
	return sandbox_run(suite_of("Fencing tokens", setup, fixture_teardown));
}
