/* queue.c - the queue of a lock at the nodes. */
#include "queue.h"

#include <hiredis/hiredis.h>
#include <stdlib.h>

/* Far below LINE_APART_MS. */
#define CLOCK_ERROR_MS 50
/* How much longer than the key a ticket may be remembered, and some time for the key. */
#define TICKET_LIFE_MS 30000

static void on_clocks(struct redlock_client *client, int status,
		      const struct redlock_inspection *inspection, void *data)
{
	long long *error_ms = data;

	(void)client;
	ck_assert_int_eq(status, REDLOCK_OK);
	*error_ms = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		long long ms = llabs((long long)inspection->nodes[i].clock_ahead_ms);

		*error_ms = ms > *error_ms ? ms : *error_ms;
	}
}

static bool is_known(void *error_ms)
{
	return *(long long *)error_ms >= 0;
}

struct redlock_client *line_client(void)
{
	for (int tries = 0; tries < 100; tries++) {
		struct redlock_client *client = rig_connected_client();
		long long error_ms = -1;

		ck_assert_int_eq(redlock_inspect(client, NULL, 0, on_clocks, &error_ms), 0);
		loop_until(&rig.loop, is_known, &error_ms, "the clocks are compared");
		if (error_ms <= CLOCK_ERROR_MS) {
			return client;
		}
		close_sync(&rig.loop, client);
	}
	ck_abort_msg("this machine is too busy to tell the time");
	return NULL;
}

static bool runs(size_t node)
{
	return rig.servers.at[node].pid != 0 && !rig.servers.at[node].stopped;
}

static bool all_have(void *data)
{
	const long long *count = data;

	for (size_t i = 0; i < rig.servers.count; i++) {
		if (runs(i) && server_number(&rig.servers.at[i], "ZCARD %s", LINE) != *count) {
			return false;
		}
	}
	return true;
}

void line_wait(long long count)
{
	loop_until(&rig.loop, all_have, &count, "so many are in the queue");
}

static size_t ears_of(size_t node)
{
	redisReply *reply = server_command(&rig.servers.at[node], "PUBSUB CHANNELS redlock:wake:*");
	size_t count = reply->elements;

	freeReplyObject(reply);
	return count;
}

static bool all_are_heard(void *data)
{
	const size_t *count = data;

	for (size_t i = 0; i < rig.servers.count; i++) {
		if (runs(i) && ears_of(i) != *count) {
			return false;
		}
	}
	return true;
}

void line_wait_ears(size_t count)
{
	loop_until(&rig.loop, all_are_heard, &count, "so many listen");
}

void line_join(struct waiter *waiter, struct redlock_client *client)
{
	long long before = server_number(&rig.servers.at[0], "ZCARD %s", LINE);

	start_waiting(waiter, client, REDLOCK_WAIT_FOREVER);
	line_wait(before + 1);
	ck_assert_uint_eq(waiter->outcome.calls, 0);
}

void line_leave(struct waiter *waiter)
{
	if (waiter->lock && waiter->outcome.calls == 0) {
		ck_assert_int_eq(redlock_cancel(waiter->lock), REDLOCK_OK);
		loop_wait_for(&rig.loop, &waiter->outcome);
		ck_assert_int_eq(waiter->outcome.status, REDLOCK_ECANCELED);
	}
	redlock_lock_free(waiter->lock);
	waiter->lock = NULL;
}

void line_expect_mortal(void)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		struct server *server = &rig.servers.at[i];
		long long left = server_pttl(server, LINE);

		ck_assert_int_ne(left, -1);
		ck_assert_int_le(left, (long long)rig.options.ttl_ms + TICKET_LIFE_MS);
		server_do(server, "DEL %s", LINE);
	}
}
