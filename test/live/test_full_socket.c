/* test_full_socket.c - so much to say at once that no socket takes it in one piece. */
#include <stdio.h>

#include "rig.h"

#define LOCKS 3000 /* 300 KB to each node. */

static struct redlock_lock *locks[LOCKS];
static unsigned granted;

static void on_end(struct redlock_lock *lock, int status, const struct redlock_report *report,
		   void *data)
{
	(void)lock, (void)report, (void)data;
	ck_assert_msg(status == REDLOCK_OK, "%s", redlock_status_name(status));
	granted++;
}

static bool all_are_told(void *data)
{
	(void)data;
	return granted == LOCKS;
}

static void acquire_all(void)
{
	char name[32];

	for (size_t i = 0; i < LOCKS; i++) {
		(void)snprintf(name, sizeof name, "{test}:many:%zu", i);
		locks[i] = rig_lock(name);
		ck_assert_int_eq(redlock_acquire(locks[i], 0, on_end, NULL), REDLOCK_OK);
	}
	loop_until(&rig.loop, all_are_told, NULL, "all are granted");
	granted = 0;
}

static void release_all(void)
{
	for (size_t i = 0; i < LOCKS; i++) {
		ck_assert_int_eq(redlock_release(locks[i], on_end, NULL), REDLOCK_OK);
	}
	loop_until(&rig.loop, all_are_told, NULL, "all are released");
	for (size_t i = 0; i < LOCKS; i++) {
		redlock_lock_free(locks[i]);
	}
}

/* All that the machine has to do for a node is done before its time is up. */
static void rig_5_patient(void)
{
	rig_open(5, NULL);
	rig.options.node_timeout_ms = LOOP_DEADLINE_MS;
	rig_connect();
}

static void ask_for_names(size_t first, size_t end, int len)
{
	char name[1024];

	for (size_t i = first; i < end; i++) {
		(void)snprintf(name, sizeof name, "%0*zu", len, i);
		locks[i] = rig_lock(name);
		ck_assert_int_eq(redlock_acquire(locks[i], 0, on_end, NULL), REDLOCK_OK);
	}
}

static bool is_first_key_set(void)
{
	return server_number(&rig.servers.at[0], "EXISTS %01000d", 0) == 1;
}

/* A few long commands share one write. Many commands leave before the loop runs. */
RIG_TEST(only_a_large_batch_is_sent_early, rig_5_patient)
{
	ask_for_names(0, 64, 1000);
	ck_assert(!is_first_key_set());
	ask_for_names(64, 200, 4);
	while (!is_first_key_set()) {
		continue;
	}
	ask_for_names(200, LOCKS, 4);
	loop_until(&rig.loop, all_are_told, NULL, "all are granted");
	granted = 0;
	release_all();
}

/* The client does not know yet that it is gone. */
RIG_TEST(a_node_that_goes_in_the_middle_of_it_is_one_node_less, rig_5_patient)
{
	server_kill(&rig.servers.at[0]);
	acquire_all();
	release_all();
}

/* It reads nothing, so that its socket fills up. */
RIG_TEST(a_node_that_stands_still_in_the_middle_of_it_gets_the_rest_later, rig_5_patient)
{
	server_stop(&rig.servers.at[0]);
	acquire_all();
	server_continue(&rig.servers.at[0]);
	release_all();
}
