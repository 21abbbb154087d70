/* test_failures.c - nodes that speak no TLS, do not answer, are full, or die at the worst moment.
 */
#include "tls_rig.h"

#include <hiredis/hiredis.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A node that does not answer is given up for after this. */
#define SHORT_MS 300

/* ---- Nodes without TLS ----------------------------------------------------------------------- */

/* On which port the client looks for which protocol, what has become of the server, and what is
 * said of it. */
static const struct {
	const char *scheme;
	bool at_tls_port;
	void (*hurt)(struct server *server);
	const char *words;
} ends[] = {
	{"rediss", false, NULL, "no TLS on that port"},
	{"rediss", true, server_stop, "no answer to the handshake"},
	{"rediss", true, server_kill, "Connection refused"},
	{"redis", true, NULL, "connection lost"},
};

RIG_TESTS(a_node_that_speaks_no_tls_is_refused_in_words, tls_certs, 0, COUNT(ends))
{
	struct server *server = &rig.servers.at[0];

	tls_open(1, "server", NULL);
	rig.options.connect_timeout_ms = SHORT_MS;
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "%s://127.0.0.1:%u", ends[_i].scheme,
		       ends[_i].at_tls_port ? tls_port(0) : server->port);
	if (ends[_i].hurt) {
		ends[_i].hurt(server);
	}
	tls_expect_refused(ends[_i].words);
}

/* The advice would be to turn TLS off. */
RIG_TEST(a_node_that_has_answered_over_tls_is_not_suspected_of_lacking_it, tls_certs)
{
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	tls_open(1, "server", NULL);
	rig.options.connect_timeout_ms = SHORT_MS;
	rig_connect();
	server_do(&rig.servers.at[0], "CLIENT KILL TYPE normal");
	server_stop(&rig.servers.at[0]);
	rig_wait_complaints(rig.client, 1, "no answer to the handshake");
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	ck_assert_int_eq(outcome.codes[0], REDLOCK_NODE_ERROR_NO_ANSWER);
	redlock_lock_free(lock);
}

RIG_TEST(kinds_of_nodes_mix, tls_certs)
{
	tls_open(3, "server", NULL);
	(void)snprintf(rig.urls[1], sizeof rig.urls[1], "redis://%s", rig.servers.at[1].address);
	(void)snprintf(rig.urls[2], sizeof rig.urls[2], "unix://%s", rig.servers.at[2].socket_path);
	rig_connect();
	rig_expect_works();
	server_kill(&rig.servers.at[0]); /* It says no good-bye. */
	rig_wait_complaints(rig.client, 1, "onnection");
	rig_expect_works();
}

/* ---- Writing --------------------------------------------------------------------------------- */

#define LOCKS 150
#define NAME_LEN 61440

static struct redlock_lock *locks[LOCKS];
static struct outcome outcomes[LOCKS];

/* More than a socket takes. */
static void acquire_many(void)
{
	static char name[NAME_LEN + 1];

	for (int i = 0; i < LOCKS; i++) {
		(void)snprintf(name, sizeof name, "%*d", NAME_LEN, i);
		locks[i] = rig_lock(name);
		ck_assert_int_eq(redlock_acquire(locks[i], 0, outcome_take, &outcomes[i]),
				 REDLOCK_OK);
	}
}

static void release_many(void)
{
	for (int i = 0; i < LOCKS; i++) {
		loop_wait_for(&rig.loop, &outcomes[i]);
		ck_assert_int_eq(outcomes[i].status, REDLOCK_OK);
		rig_release(locks[i]);
		redlock_lock_free(locks[i]);
	}
}

static void count_turn(uv_prepare_t *turns)
{
	++*(unsigned *)turns->data;
}

/* Far fewer turns than an event that is never dealt with would make. */
static void expect_few_turns(void)
{
	unsigned turns = 0;
	uv_prepare_t counter = {.data = &turns};

	loop_run_ms(&rig.loop, 300);
	(void)uv_prepare_init(&rig.loop, &counter);
	(void)uv_prepare_start(&counter, count_turn);
	loop_run_ms(&rig.loop, 300);
	ck_assert_uint_lt(turns, 1000);
	uv_close((uv_handle_t *)&counter, NULL);
	loop_turn(&rig.loop);
}

/* Bytes that the server has read, but for the command that it is about to run. */
static size_t count_unrun(void)
{
	redisReply *list = server_command(&rig.servers.at[0], "CLIENT LIST");
	size_t count = 0;

	for (const char *at = list->str; (at = strstr(at, " qbuf=")); at++) {
		count += strtoul(at + strlen(" qbuf="), NULL, 10);
	}
	freeReplyObject(list);
	return count;
}

static bool has_read_all(void *data)
{
	(void)data;
	return count_unrun() >= (LOCKS - 1) * NAME_LEN;
}

/* No reply comes, so it is the socket itself that must say when it has room again; and until then
 * the loop must not turn in vain. */
RIG_TEST(a_full_socket_is_written_to_when_it_has_room, tls_certs)
{
	struct server *server = &rig.servers.at[0];

	tls_open(1, "server", NULL);
	if (servers_skip_without(SERVER_PAUSE_WRITE, NULL)) {
		return;
	}
	rig.options.node_timeout_ms = 15000;
	rig_connect();
	expect_few_turns();
	server_do(server, "CLIENT PAUSE 60000 WRITE");
	server_stop(server);
	acquire_many();
	expect_few_turns();
	server_continue(server);
	loop_until(&rig.loop, has_read_all, NULL, "all commands have arrived");
	server_do(server, "CLIENT UNPAUSE");
	release_many();
}

struct last_words {
	struct redlock_lock *locks[2];
	struct outcome outcomes[2];
	uv_check_t check;
	uv_timer_t timer;
};

static void say_more(uv_timer_t *timer)
{
	struct last_words *words = timer->data;

	ck_assert_int_eq(redlock_acquire(words->locks[1], 0, outcome_take, &words->outcomes[1]),
			 REDLOCK_OK);
	uv_close((uv_handle_t *)timer, NULL);
}

static void kill_and_say(uv_check_t *check)
{
	struct last_words *words = check->data;

	server_kill(&rig.servers.at[0]);
	ck_assert_int_eq(redlock_acquire(words->locks[0], 0, outcome_take, &words->outcomes[0]),
			 REDLOCK_OK);
	(void)uv_timer_start(&words->timer, say_more, 0, 0);
	uv_close((uv_handle_t *)check, NULL);
}

/* The first write to a dead server is answered by a reset, and the second would raise SIGPIPE: both
 * are made before the loop has looked at the socket again. */
RIG_TEST(a_server_that_dies_between_two_writes_raises_no_signal, tls_certs)
{
	static struct last_words words;

	tls_open(1, "server", NULL);
	rig_connect();
	words.locks[0] = rig_lock("a");
	words.locks[1] = rig_lock("b");
	words.check.data = words.timer.data = &words;
	(void)uv_timer_init(&rig.loop, &words.timer);
	(void)uv_check_init(&rig.loop, &words.check);
	(void)uv_check_start(&words.check, kill_and_say);
	for (int i = 0; i < 2; i++) {
		loop_wait_for(&rig.loop, &words.outcomes[i]);
		ck_assert_int_eq(words.outcomes[i].status, REDLOCK_ENOQUORUM);
		redlock_lock_free(words.locks[i]);
	}
}

/* ---- The host program's OpenSSL -------------------------------------------------------------- */

static void leave_an_error(void)
{
	BIO *file = BIO_new_file("/there/is/no/such/file", "r");

	ck_assert_ptr_null(file);
	ck_assert_uint_ne(ERR_peek_error(), 0);
}

static void on_prepare(uv_prepare_t *prepare)
{
	(void)prepare;
	leave_an_error();
}

static void on_check(uv_check_t *check)
{
	(void)check;
	leave_an_error();
}

RIG_TEST(errors_that_the_program_has_left_behind_do_no_harm, tls_certs)
{
	uv_prepare_t prepare;
	uv_check_t check;

	tls_open(1, "server", NULL);
	leave_an_error();
	(void)uv_prepare_init(&rig.loop, &prepare);
	(void)uv_prepare_start(&prepare, on_prepare);
	(void)uv_check_init(&rig.loop, &check);
	(void)uv_check_start(&check, on_check);
	rig.options.node_timeout_ms = 15000;
	rig_connect();
	rig_expect_works();
	acquire_many(); /* A full socket is no error either. */
	release_many();
	uv_close((uv_handle_t *)&prepare, NULL);
	uv_close((uv_handle_t *)&check, NULL);
	loop_turn(&rig.loop);
}

RIG_TEST(a_client_without_tls_leaves_the_errors_of_the_program_alone, rig_3_alone)
{
	unsigned long error;

	leave_an_error();
	error = ERR_peek_error();
	rig_connect();
	rig_expect_works();
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(ERR_peek_error(), error);
}
