/* early_votes.h - servers that no client has used, and what they record at the first log-in. */
#ifndef REDLOCK_TEST_EARLY_VOTES_H
#define REDLOCK_TEST_EARLY_VOTES_H

#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

#define INCARNATION "redlock:incarnation"
#define LIVES INCARNATION ":lives"
#define RAN INCARNATION ":ran"
/* The default longest TTL with its drift. A client adds 1 % for its own clock. */
#define GUARD_MS 60602

/* The value of a field of INFO, or "" if there is none. Valid until the next call. */
static inline const char *info_text(struct server *server, const char *field)
{
	static char value[128];
	redisReply *reply = server_command(server, "INFO all");
	const char *at;

	(void)snprintf(value, sizeof value, "\n%s:", field);
	at = strstr(reply->str, value);
	at = at != NULL ? at + strlen(value) : "";
	(void)snprintf(value, sizeof value, "%.*s", (int)strcspn(at, "\r"), at);
	freeReplyObject(reply);
	return value;
}

static inline long long info_number(struct server *server, const char *field)
{
	return strtoll(info_text(server, field), NULL, 10);
}

/* The server's clock, without a call of TIME, which would look like a log-in. */
static inline long long server_now_us(struct server *server)
{
	struct timeval now;

	if (servers_have(SERVER_TIME_IN_INFO)) {
		return info_number(server, "server_time_usec");
	}
	ck_assert_int_eq(gettimeofday(&now, NULL), 0); /* It runs on this machine. */
	return now.tv_sec * 1000000LL + now.tv_usec;
}

/* A client of one server, with the rig's options. */
static inline struct redlock_client *client_of(const char *url)
{
	struct redlock_client *client = NULL;

	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, &url, 1, &rig.options, NULL), 0);
	return client;
}

/* The time until the client's first node votes. The node has to be up and without an error. */
static inline uint64_t guard_ms_of(struct redlock_client *client)
{
	static struct inspected now;

	rig_wait_connected(client, redlock_client_node_count(client));
	inspect_sync(&rig.loop, client, NULL, &now);
	ck_assert_int_eq(now.nodes[0].state, REDLOCK_NODE_UP);
	ck_assert_msg(now.nodes[0].guard_ms > 0 || now.nodes[0].error[0] == '\0', "%s",
		      now.nodes[0].error);
	return now.nodes[0].guard_ms;
}

/* Does the client wait for at least a whole restart guard, counted from @since_ms? */
static inline bool waits_in_full(struct redlock_client *client, uint64_t since_ms)
{
	uint64_t left_ms = guard_ms_of(client);

	return left_ms > 0 && left_ms + (loop_clock_ms() - since_ms) >= GUARD_MS;
}

#endif
