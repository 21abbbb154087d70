/* test_unsolicited.c - servers that speak before they are asked, or never read what is sent. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fixture.h"

#define MANY 200

/* ---- Before the first byte ------------------------------------------------------------------- */

/* A server that has accepted and spoken before the client's loop turns for the first time. */
static void speak_first(const char *greeting, bool hang_up, const char *wanted)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	socklen_t size = sizeof address;
	int listener = socket(AF_INET, SOCK_STREAM, 0), peer;
	struct redlock_error error;
	const char *urls[1];
	char url[64];

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
	ck_assert_int_eq(listen(listener, 4), 0);
	ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
	(void)snprintf(url, sizeof url, "redis://127.0.0.1:%u", ntohs(address.sin_port));
	urls[0] = url;
	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, urls, 1, &rig.options, &error),
			 REDLOCK_OK);
	peer = accept(listener, NULL, NULL);
	ck_assert_int_eq(send(peer, greeting, strlen(greeting), MSG_NOSIGNAL),
			 (ssize_t)strlen(greeting));
	ck_assert_int_eq(close(listener), 0);
	if (hang_up) {
		ck_assert_int_eq(close(peer), 0);
	}
	rig_wait_complaints(client, 1, wanted);
	company_end();
	if (!hang_up) {
		ck_assert_int_eq(close(peer), 0);
	}
}

static const struct {
	const char *says, *wanted;
} greetings[] = {
	{"+OK POP3 ready\r\n", "a reply without a request"},
	{"-ERR max number of clients reached\r\n", "ERR max number of clients reached"},
	{"SSH-2.0-OpenSSH_9.2p1\r\n", "Protocol error"},
};

TEST(a_server_that_speaks_first_is_none_of_ours)
{
	/* It listens no more: the second attempt would tell something else. */
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 60000;
	for (size_t i = 0; i < COUNT(greetings); i++) {
		speak_first(greetings[i].says, false, greetings[i].wanted);
		speak_first(greetings[i].says, true, greetings[i].wanted);
	}
}

/* ---- Servers that do not read ---------------------------------------------------------------- */

struct crowd {
	struct redlock_lock *locks[MANY];
	struct outcome outcomes[MANY];
	size_t done;
};

static struct crowd crowd;

static void crowd_starts(size_t count)
{
	char name[8192];

	memset(&crowd, 0, sizeof crowd);
	memset(name, 'n', sizeof name);
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(name, 16, "%u", (unsigned)i);
		ck_assert_int_eq(redlock_lock_new(&crowd.locks[i], client, name, sizeof name, NULL),
				 REDLOCK_OK);
		ck_assert_int_eq(
			redlock_acquire(crowd.locks[i], 0, outcome_take, &crowd.outcomes[i]),
			REDLOCK_OK);
	}
}

static bool crowd_is_done(void *data)
{
	(void)data;
	for (size_t i = 0; i < MANY; i++) {
		if (crowd.locks[i] && crowd.outcomes[i].calls == 0) {
			return false;
		}
	}
	return true;
}

static void crowd_goes(int status)
{
	for (size_t i = 0; i < MANY; i++) {
		if (crowd.locks[i]) {
			ck_assert_uint_eq(crowd.outcomes[i].calls, 1);
			ck_assert_int_eq(crowd.outcomes[i].status, status);
			redlock_lock_free(crowd.locks[i]);
		}
	}
}

static const struct fake_cue deaf = {.at = AT_SET, .then = DEAF};

/* 200 keys of 8 kB, to three nodes: more than sockets take. */
TEST(a_server_that_never_reads_costs_no_more_than_what_was_asked)
{
	size_t before = company_peak();

	rig.options.node_timeout_ms = 300;
	company_up(0, 3, &deaf);
	for (int i = 0; i < 5; i++) {
		crowd_starts(MANY);
		loop_until(&rig.loop, crowd_is_done, NULL, "all end");
		crowd_goes(REDLOCK_ENOQUORUM);
	}
	/* 1.6 MB for each node and round at most, twice with what undoes it; and there is a
	 * breaker. */
	ck_assert_uint_lt(company_peak() - before, (size_t)256 << 20);
}

TEST(closing_among_servers_that_never_read_ends_everything_once)
{
	rig.options.node_timeout_ms = 1500; /* Far more than this takes. */
	company_up(0, 3, &deaf);
	crowd_starts(MANY);
	loop_turn(&rig.loop);
	close_sync(&rig.loop, client);
	client = NULL;
	loop_run_ms(&rig.loop, 5);
	crowd_goes(REDLOCK_ECLOSED);
}

TEST(closing_while_servers_hang_in_the_log_in_does_not_wait_for_them)
{
	static const struct fake_cue hang = {.at = AT_HELLO, .then = HANG};

	/* For longer than a test waits for anything. */
	rig.options.connect_timeout_ms = 60000;
	rig.options.node_timeout_ms = 60000;
	company_open(0, 3, &hang);
	loop_run_ms(&rig.loop, 20);
	crowd_starts(1);
	close_sync(&rig.loop, client);
	client = NULL;
	crowd_goes(REDLOCK_ECLOSED);
}

COMPANY("node ways")
