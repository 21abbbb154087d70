/* test_resolve.c - names whose look-up fails, or never ends, and what goes on all the same.
 *
 * getaddrinfo() of this program stands in front of libc's: the library calls it, too. */
#define _GNU_SOURCE
#include "rig.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- A DNS of our own ------------------------------------------------------------------------ */

enum dns { ANSWERS, HANGS, FAILS, HAS_NO_SUCH_NAME, HAS_MOVED };

static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static enum dns dns;	 /* For names that begin with "moody"; all others are 127.0.0.1. */
static unsigned hanging; /* So many look-ups are. */

static void set_dns(enum dns now)
{
	pthread_mutex_lock(&guard);
	dns = now;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&guard);
}

static unsigned count_hanging(void)
{
	unsigned count;

	pthread_mutex_lock(&guard);
	count = hanging;
	pthread_mutex_unlock(&guard);
	return count;
}

static enum dns ask_dns(void)
{
	enum dns now;

	pthread_mutex_lock(&guard);
	hanging++;
	while (dns == HANGS) {
		pthread_cond_wait(&changed, &guard);
	}
	hanging--;
	now = dns;
	pthread_mutex_unlock(&guard);
	return now;
}

typedef int resolver(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static int find_pair(resolver *real, const char *first, const char *second,
		     const struct addrinfo *hints, struct addrinfo **list)
{
	int error = real(first, NULL, hints, list);

	return error ? error : real(second, NULL, hints, &(*list)->ai_next);
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
		struct addrinfo **list)
{
	resolver *real;

	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	if (!host || (hints && (hints->ai_flags & AI_NUMERICHOST))) {
		return real(host, service, hints, list);
	}
	if (strncmp(host, "moody", 5) == 0) {
		switch (ask_dns()) {
		case FAILS:
			return EAI_AGAIN;
		case HAS_NO_SUCH_NAME:
			return EAI_NONAME;
		case HAS_MOVED:
			return real("127.0.0.2", service, hints, list);
		default:
			break;
		}
	}
	if (strncmp(host, "pair", 4) == 0) {
		return find_pair(real, "127.0.0.1", "127.0.0.2", hints, list);
	}
	if (strncmp(host, "half", 4) == 0) {
		return find_pair(real, "127.0.0.3", "127.0.0.1", hints, list);
	}
	/* hiredis asks, too, for the address that it is given. */
	return real(strncmp(host, "127.", 4) == 0 ? host : "127.0.0.1", service, hints, list);
}

/* ---- Nodes with names ------------------------------------------------------------------------ */

static void five_nodes(void)
{
	rig_open(5, NULL);
	rig.options.connect_timeout_ms = 400;
	rig.options.reconnect_min_ms = 10;
	rig.options.reconnect_max_ms = 20;
}

static void name_node(size_t node, const char *name)
{
	(void)snprintf(rig.urls[node], sizeof rig.urls[node], "redis://%s%zu:%u", name, node,
		       rig.servers.at[node].port);
}

/* The first ones are looked up first. */
static void name_nodes(size_t moody)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		name_node(i, i < moody ? "moody" : "live");
	}
}

static void break_connections(void)
{
	rig_do("CLIENT KILL TYPE normal SKIPME yes");
}

static bool first_node_says(void *words)
{
	static struct inspected now;

	inspect_sync(&rig.loop, rig.client, NULL, &now);
	return now.nodes[0].state == REDLOCK_NODE_DOWN && strstr(now.nodes[0].error, words);
}

static void wait_for_words(const char *words)
{
	loop_until(&rig.loop, first_node_says, (void *)words, words);
}

/* ---- Tests ----------------------------------------------------------------------------------- */

RIG_TEST(names_that_dns_never_answers_hold_up_their_own_nodes_alone, five_nodes)
{
	name_nodes(2);
	set_dns(HANGS);
	rig.client = rig_client();
	rig_wait_up(rig.client, 3);
	rig_expect_works();
	wait_for_words("no answer from DNS yet");
	/* However often it is tried again. */
	loop_run_ms(&rig.loop, 1000);
	ck_assert_uint_eq(count_hanging(), 2);
	set_dns(ANSWERS);
	rig_wait_up(rig.client, 5);
}

RIG_TEST(a_client_closes_and_its_loop_ends_while_look_ups_hang, five_nodes)
{
	struct redlock_client *client;

	name_nodes(5);
	set_dns(HANGS);
	client = rig_client();
	while (count_hanging() < 5) {
		loop_turn(&rig.loop);
	}
	close_sync(&rig.loop, client);
	ck_assert(!uv_loop_alive(&rig.loop));
	ck_assert_uint_eq(count_hanging(), 5);
	set_dns(ANSWERS);
}

static atomic_bool may_end;

static void work(uv_work_t *job)
{
	(void)job;
	while (!may_end) {
		(void)uv_sleep(1);
	}
}

RIG_TEST(the_programs_own_jobs_do_not_keep_a_client_from_connecting, five_nodes)
{
	uv_work_t jobs[64];

	name_nodes(0);
	for (size_t i = 0; i < 64; i++) {
		ck_assert_int_eq(uv_queue_work(&rig.loop, &jobs[i], work, NULL), 0);
	}
	rig_connect();
	rig_expect_works();
	may_end = true;
	while (uv_loop_alive(&rig.loop) && rig.loop.active_reqs.count > 0) {
		loop_turn(&rig.loop);
	}
}

RIG_TEST(a_node_is_found_where_it_was_while_dns_is_out_of_order, five_nodes)
{
	static const enum dns troubles[] = {HANGS, FAILS};

	name_nodes(5);
	rig_connect();
	for (size_t i = 0; i < 2; i++) {
		set_dns(troubles[i]);
		break_connections();
		rig_wait_up(rig.client, 5);
		rig_expect_works();
		set_dns(ANSWERS);
	}
}

/* Another server may have that address by now. */
RIG_TEST(another_server_where_the_node_was_is_not_believed_while_dns_is_out_of_order, five_nodes)
{
	name_nodes(1);
	rig_connect();
	set_dns(FAILS);
	server_restart_empty(&rig.servers.at[0]);
	wait_for_words("a different server is at the node's previous address");
	ck_assert(server_has(&rig.servers.at[0], "redlock:incarnation", NULL));
	set_dns(ANSWERS);
	rig_wait_up(rig.client, 5);
}

RIG_TEST(a_name_that_does_not_exist_any_more_leads_nowhere, five_nodes)
{
	name_nodes(1);
	rig_connect();
	set_dns(HAS_NO_SUCH_NAME);
	break_connections();
	wait_for_words("cannot resolve the name: Name or service not known");
	set_dns(FAILS);
	wait_for_words("cannot resolve the name: Temporary failure");
	set_dns(ANSWERS);
	rig_wait_up(rig.client, 5);
}

static void one_node_with_two_addresses(void)
{
	rig_open(1, &(struct server_options){.acl = "bind 127.0.0.1 127.0.0.2"});
}

RIG_TEST(a_new_ip_address_of_the_same_server_starts_no_guard, one_node_with_two_addresses)
{
	name_nodes(1);
	rig_connect();
	loop_run_ms(&rig.loop, 2000); /* Its uptime now shows that it has not just restarted. */
	set_dns(HAS_MOVED);
	break_connections();
	rig_wait_up(rig.client, 1);
	rig_expect_works();
	set_dns(ANSWERS);
}

/* Its server is a replica now, and the master has the same port at the name's second address. */
RIG_TEST(the_master_is_found_behind_a_replica_of_the_same_name, five_nodes)
{
	struct redlock_lock *lock;
	struct servers masters;
	char address[64];

	(void)snprintf(address, sizeof address, "bind 127.0.0.2\nport %u", rig.servers.at[0].port);
	servers_start(&masters, 1, &(struct server_options){.acl = address});
	server_do(&rig.servers.at[0], "REPLICAOF 127.0.0.1 1");
	name_nodes(0);
	name_node(0, "pair");
	rig_connect();
	rig_wait_up(rig.client, 5);
	lock = rig_lock(NAME);
	rig_acquire(lock);
	while (!server_has(&masters.at[0], NAME, redlock_lock_token(lock, NULL))) {
		loop_turn(&rig.loop);
	}
	rig_release(lock);
	redlock_lock_free(lock);
	servers_finish(&masters);
}

/* ---- The first connections of a client ------------------------------------------------------- */

/* A program that asks once and ends, as the tool does, has no second try. */
static void ask_while_dns_hangs(size_t moody, struct redlock_lock **lock, struct outcome *outcome)
{
	rig.options.connect_timeout_ms = 10 * LOOP_DEADLINE_MS;
	rig.options.node_timeout_ms = 1000;
	name_nodes(moody);
	set_dns(HANGS);
	rig.client = rig_client();
	*lock = rig_lock(NAME);
	*outcome = (struct outcome){0};
	ck_assert_int_eq(redlock_acquire(*lock, 0, outcome_take, outcome), REDLOCK_OK);
}

RIG_TEST(what_is_asked_at_once_waits_for_connections_that_take_longer_than_answers, five_nodes)
{
	struct redlock_lock *lock;
	struct outcome outcome;

	ask_while_dns_hangs(5, &lock, &outcome);
	loop_run_ms(&rig.loop, 1500);
	ck_assert_uint_eq(outcome.calls, 0);
	set_dns(ANSWERS);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	rig_release(lock);
	redlock_lock_free(lock);
}

/* Three nodes are there, and one of them refuses: it hangs on the other two, for a moment. */
RIG_TEST(a_majority_that_is_connected_does_not_wait_for_the_connections_of_others, five_nodes)
{
	struct redlock_lock *lock;
	struct outcome outcome;

	rig_stranger(4, NAME);
	ask_while_dns_hangs(2, &lock, &outcome);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_ne(outcome.status, REDLOCK_OK);
	redlock_lock_free(lock);
	set_dns(ANSWERS);
}

/* A port whose queue is full answers no packet, as an address that leads nowhere. */
static int open_deaf_port(unsigned port, int *caller)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
	int listener = socket(AF_INET, SOCK_STREAM, 0);

	ck_assert_int_eq(inet_pton(AF_INET, "127.0.0.3", &address.sin_addr), 1);
	ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
	ck_assert_int_eq(listen(listener, 0), 0);
	*caller = socket(AF_INET, SOCK_STREAM, 0);
	ck_assert_int_eq(connect(*caller, (struct sockaddr *)&address, sizeof address), 0);
	return listener;
}

RIG_TEST(an_address_that_does_not_answer_leaves_time_for_the_next_one, five_nodes)
{
	int listeners[5], callers[5];
	struct redlock_lock *lock;

	rig.options.connect_timeout_ms = 4000;
	rig.options.node_timeout_ms = 1000;
	for (size_t i = 0; i < 5; i++) {
		listeners[i] = open_deaf_port(rig.servers.at[i].port, &callers[i]);
		name_node(i, "half");
	}
	rig.client = rig_client();
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), REDLOCK_OK);
	rig_release(lock);
	redlock_lock_free(lock);
	for (size_t i = 0; i < 5; i++) {
		(void)close(callers[i]);
		(void)close(listeners[i]);
	}
}
