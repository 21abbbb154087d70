/* test_fork.c - forks while other threads look up names, shake hands, reconnect and close. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <openssl/crypto.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "blocking.h"
#include "system/fork_gate.h"
#include "tls_rig.h"

static void three_servers(void)
{
	tls_certs();
	tls_open(3, "server", NULL);
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 1;
}

/* The helpers make no assertions, because those of Check take a lock that a child could inherit. */
static struct redlock_blocking *open_client(void)
{
	const char *urls[] = {rig.urls[0], rig.urls[1], rig.urls[2]};
	struct redlock_blocking *client = NULL;

	(void)redlock_blocking_open(&client, urls, 3, &rig.options, NULL);
	return client;
}

/* A peek needs a quorum as a lock does, but leaves no key behind if its connection is cut. */
static bool reaches_servers(struct redlock_blocking *client)
{
	struct redlock_holder holder;
	int status;

	while ((status = redlock_blocking_peek(client, NAME, REDLOCK_TEXT, &holder)) ==
	       REDLOCK_ENOQUORUM) {
		nap_ms(1);
	}
	return status == 0;
}

static void cut_connections(void)
{
	rig_do("CLIENT KILL TYPE normal SKIPME yes");
}

/* ---- Every call passes the gate -------------------------------------------------------------- */

static _Thread_local unsigned gates;
static atomic_uint calls_inside, calls_outside;

void __real_rlk_fork_gate_enter(enum rlk_fork_gate which);
void __real_rlk_fork_gate_leave(enum rlk_fork_gate which);
void __wrap_rlk_fork_gate_enter(enum rlk_fork_gate which);
void __wrap_rlk_fork_gate_leave(enum rlk_fork_gate which);

void __wrap_rlk_fork_gate_enter(enum rlk_fork_gate which)
{
	__real_rlk_fork_gate_enter(which);
	gates++;
}

void __wrap_rlk_fork_gate_leave(enum rlk_fork_gate which)
{
	gates--;
	__real_rlk_fork_gate_leave(which);
}

static void count_call(void)
{
	atomic_fetch_add(gates > 0 ? &calls_inside : &calls_outside, 1);
}

static void *spy_realloc(void *block, size_t size, const char *file, int line)
{
	(void)file, (void)line;
	count_call();
	return realloc(block, size);
}

static void *spy_malloc(size_t size, const char *file, int line)
{
	return spy_realloc(NULL, size, file, line);
}

static void spy_free(void *block, const char *file, int line)
{
	(void)file, (void)line;
	count_call();
	free(block);
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
		struct addrinfo **list)
{
	__typeof__(getaddrinfo) *real;

	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	if (host != NULL && strcmp(host, "localhost") == 0 &&
	    (hints->ai_flags & AI_NUMERICHOST) == 0) {
		count_call();
	}
	return real(host, service, hints, list);
}

/* Its allocations show when OpenSSL is at work, which includes the exit of the client's thread. */
RIG_TEST(openssl_and_the_resolver_only_run_inside_a_gate, three_servers)
{
	struct redlock_blocking *client;

	ck_assert_int_eq(CRYPTO_set_mem_functions(spy_malloc, spy_realloc, spy_free), 1);
	client = open_client();
	ck_assert(reaches_servers(client));
	/* The client reloads a file that has changed. */
	ck_assert_int_eq(utimensat(AT_FDCWD, rig.options.tls_ca_file, NULL, 0), 0);
	cut_connections();
	ck_assert(reaches_servers(client));
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	rig.options.tls_ca_file = tls_file("server.key");
	ck_assert_ptr_null(open_client());
	ck_assert_uint_gt(calls_inside, 0);
	ck_assert_uint_eq(calls_outside, 0);
}

/* ---- Forks at random moments ----------------------------------------------------------------- */

/* The allocator of AddressSanitizer has locks of its own that a child can inherit. */
#ifndef __SANITIZE_ADDRESS__

#define FORKS 20

static void nap_up_to_us(unsigned limit)
{
	unsigned number = 0;

	(void)uv_random(NULL, NULL, &number, sizeof number, 0, NULL);
	(void)usleep(number % limit);
}

static void *open_and_close(void *done)
{
	while (!*(atomic_bool *)done) {
		struct redlock_blocking *client = open_client();

		nap_up_to_us(10000);
		(void)redlock_blocking_close(client);
	}
	return NULL;
}

static bool can_lock(void)
{
	struct redlock_blocking *client = open_client();
	struct redlock_mutex *mutex = NULL;
	bool locked = redlock_mutex_new(&mutex, client, NAME, REDLOCK_TEXT, NULL) == 0 &&
		      redlock_mutex_lock(mutex, REDLOCK_WAIT_FOREVER, NULL) == 0;

	redlock_mutex_free(mutex);
	return redlock_blocking_close(client) == 0 && locked;
}

static int rounds(void)
{
	const char *forks = getenv("REDLOCK_TEST_FORKS");

	return forks == NULL ? 1 : (atoi(forks) + FORKS - 1) / FORKS;
}

/* Each round is a new process, since OpenSSL and the resolver take most locks on first use. */
RIG_TESTS(a_child_can_lock_whenever_it_was_forked, three_servers, 0, rounds())
{
	struct redlock_blocking *reconnecting = NULL;
	atomic_bool done = false;
	pthread_t thread;
	int status = 0;

	ck_assert_int_eq(pthread_create(&thread, NULL, open_and_close, &done), 0);
	for (int i = 0; i < FORKS && status == 0; i++) {
		pid_t child;

		if (i == FORKS / 2) {
			reconnecting = open_client();
		}
		cut_connections();
		nap_up_to_us(6000);
		child = fork();
		if (child == 0) {
			(void)signal(SIGALRM, SIG_DFL);
			(void)alarm(LOOP_DEADLINE_MS / 1000);
			_exit(!can_lock());
		}
		ck_assert_int_eq(waitpid(child, &status, 0), child);
	}
	done = true;
	ck_assert_int_eq(pthread_join(thread, NULL), 0);
	ck_assert_msg(status == 0, "a child hung or failed: status %#x", (unsigned)status);
	ck_assert(reaches_servers(reconnecting));
	ck_assert_int_eq(redlock_blocking_close(reconnecting), 0);
}

#endif
