/* test_host_names.c - below the client: for which hosts a certificate is good. Names that do not
 * resolve can be tried here, since the connection always goes to 127.0.0.1. And what no client can
 * be made to meet: a connection that breaks before the first byte of TLS. */
#include "client/client.h"
#include "tls_rig.h"

#include <hiredis/async.h>
#include <hiredis/sds.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/memory.h"
#include "redis/tls.h"

#define HANDSHAKE_MS 20000

static const char *words; /* Why the last one failed. */

/* The first command begins the handshake. */
static void begin(struct rlk_tls_peer *peer, redisContext *c)
{
	ck_assert_int_eq(redisAppendCommand(c, "PING"), REDIS_OK);
	ck_assert_uint_eq(rlk_tls_write(peer, c), 0);
}

static bool shake_hands(struct rlk_tls_peer *peer, redisContext *c)
{
	struct pollfd ready = {.fd = c->fd, .events = POLLOUT};

	ck_assert_int_eq(poll(&ready, 1, HANDSHAKE_MS), 1);
	ready.events = POLLIN;
	begin(peer, c);
	while (c->err == 0 && rlk_tls_waits(peer)) {
		ck_assert_int_eq(poll(&ready, 1, HANDSHAKE_MS), 1);
		(void)rlk_tls_read(peer, c);
	}
	return c->err == 0;
}

static bool passes(struct rlk_tls *context, struct rlk_tls_hosts hosts)
{
	static struct rlk_tls_peer peer;
	static char why[RLK_NODE_ERROR_MAX];
	redisAsyncContext *ac = redisAsyncConnect("127.0.0.1", (int)tls_port(0));
	bool good;

	ck_assert_ptr_nonnull(ac);
	ck_assert_int_eq(ac->err, 0);
	good = rlk_tls_start(context, &peer, ac, hosts, why, sizeof why);
	words = why;
	if (good) {
		static struct rlk_node_error error;

		good = shake_hands(&peer, &ac->c);
		rlk_node_error_of_tls(&error, &peer.failure);
		words = error.text;
	}
	rlk_tls_end(&peer);
	redisAsyncFree(ac);
	return good;
}

/* A host in a group's URL matches by the same rules, but only at an announced IP address. */
static bool is_for(struct rlk_tls *context, const char *host)
{
	static struct rlk_url url = {.group = RLK_URL_CLUSTER};
	bool announced;

	(void)snprintf(url.hosts, sizeof url.hosts, "127.0.0.8 1 %s 1 last.invalid 1 ", host);
	ck_assert(!passes(context, rlk_tls_hosts_of(&url, "127.0.0.8", 1)));
	ck_assert(!passes(context, rlk_tls_hosts_of(&url, "announced.invalid", 1)));
	announced = passes(context, rlk_tls_hosts_of(&url, "127.0.0.9", 1));
	ck_assert_msg(passes(context, (struct rlk_tls_hosts){.dialed = host}) == announced, "%s",
		      host);
	return announced;
}

static const struct {
	const char *cert, *good[8], *bad[16];
} certs[] = {
	/* Names and wildcards; addresses; one address alone; a common name alone. */
	{"other",
	 {"redis.example", "Redis.Example", "redis.example.", "a.redis.example"},
	 {"example", "a.b.redis.example", "redis.example.com", "xredis.example", ".redis.example",
	  ".example", ".", "", "*", "localhost", "127.0.0.1", "::1"}},
	{"server",
	 {"127.0.0.1", "::1", "0:0:0:0:0:0:0:1", "::1%lo", "127.0.0.1.", "localhost", "LOCALHOST"},
	 {"127.0.0.2", "::2", "::ffff:127.0.0.1", "127.1", "2130706433", "server"}},
	{"address", {"127.0.0.1", "address"}, {"::1", "localhost"}},
	{"common", {"localhost"}, {"127.0.0.1", "common"}},
	{"foreign", {"xn--bcher-kva.example"}, {"bucher.example", "xn--bcher-kva", "\xfc"}},
};

RIG_TESTS(a_certificate_is_good_for_the_hosts_that_it_names, tls_certs, 0, COUNT(certs))
{
	const char *const *good = certs[_i].good, *const *bad = certs[_i].bad;
	struct rlk_tls context = {0};

	tls_open(1, certs[_i].cert, NULL);
	rig.options.allocator = &rlk_libc_allocator;
	ck_assert_int_eq(rlk_tls_open(&context, &rig.options, NULL), 0);
	for (; *good; good++) {
		ck_assert_msg(is_for(&context, *good), "%s: %s", *good, words);
	}
	for (; *bad; bad++) {
		ck_assert_msg(!is_for(&context, *bad), "%s passes", *bad);
		ck_assert_str_ne(words, "");
	}
	rlk_tls_close(&context);
}

/* ---- The machine's policy -------------------------------------------------------------------- */

RIG_TEST(a_policy_that_asks_for_tls_1_3_is_not_lowered, tls_certs)
{
	static const char policy[] = "openssl_conf = all\n[all]\nssl_conf = ssl\n[ssl]\n"
				     "system_default = tls\n[tls]\nMinProtocol = TLSv1.3\n";
	struct rlk_tls context = {0};
	FILE *file = fopen(tls_file("policy.cnf"), "w");

	ck_assert_ptr_nonnull(file);
	ck_assert_int_ge(fputs(policy, file), 0);
	ck_assert_int_eq(fclose(file), 0);
	tls_open(1, "server", NULL);
	ck_assert_int_eq(setenv("OPENSSL_CONF", tls_file("policy.cnf"), 1), 0);
	rig.options.allocator = &rlk_libc_allocator;
	ck_assert_int_eq(rlk_tls_open(&context, &rig.options, NULL), 0);
	ck_assert_int_eq(SSL_CTX_get_min_proto_version(context.context), TLS1_3_VERSION);
	rlk_tls_close(&context);
}

/* ---- A broken connection --------------------------------------------------------------------- */

static int listen_anywhere(unsigned *port)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	socklen_t len = sizeof address;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
	ck_assert_int_eq(listen(fd, 1), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	*port = ntohs(address.sin_port);
	return fd;
}

static void wait_for(int fd, short events)
{
	struct pollfd ready = {.fd = fd, .events = events};

	ck_assert_int_eq(poll(&ready, 1, HANDSHAKE_MS), 1);
}

/* The peer hangs up, and answers what comes then with a reset: the next write is EPIPE. */
static redisAsyncContext *connect_and_break(void)
{
	unsigned port;
	int listener = listen_anywhere(&port), accepted;
	redisAsyncContext *ac = redisAsyncConnect("127.0.0.1", (int)port);

	ck_assert_ptr_nonnull(ac);
	accepted = accept(listener, NULL, NULL);
	ck_assert_int_ge(accepted, 0);
	(void)close(accepted);
	(void)close(listener);
	wait_for(ac->c.fd, POLLIN);
	ck_assert_int_eq(send(ac->c.fd, "x", 1, MSG_NOSIGNAL), 1);
	wait_for(ac->c.fd, 0);
	return ac;
}

RIG_TEST(a_connection_that_breaks_first_raises_no_signal, tls_certs)
{
	struct rlk_tls context = {0};
	struct rlk_tls_peer peer;
	redisAsyncContext *ac = connect_and_break();
	sigset_t before, after, pending;
	char why[256] = "";

	tls_open(0, "server", NULL);
	rig.options.allocator = &rlk_libc_allocator;
	ck_assert_int_eq(rlk_tls_open(&context, &rig.options, NULL), 0);
	ck_assert_int_eq(sigprocmask(SIG_BLOCK, NULL, &before), 0);
	ck_assert(rlk_tls_start(&context, &peer, ac, (struct rlk_tls_hosts){.dialed = "localhost"},
				why, sizeof why));
	begin(&peer, &ac->c);
	rlk_tls_end(&peer);
	ck_assert(peer.failure.in_handshake);
	ck_assert_str_eq(ac->c.errstr, "Broken pipe");
	ck_assert_int_eq(sigprocmask(SIG_BLOCK, NULL, &after), 0);
	ck_assert_int_eq(sigpending(&pending), 0);
	ck_assert_int_eq(sigismember(&after, SIGPIPE), sigismember(&before, SIGPIPE));
	ck_assert_int_eq(sigismember(&pending, SIGPIPE), 0);
	ck_assert_uint_eq(ERR_peek_error(), 0);
	redisAsyncFree(ac);
	rlk_tls_close(&context);
}
