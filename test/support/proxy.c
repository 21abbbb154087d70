/* proxy.c - a thread that passes bytes between clients and one server, badly on request. */
#define _GNU_SOURCE /* pipe2, accept4 */
#include "proxy.h"

#include "proxy_buffer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PAIRS_MAX 32
#define READ_SIZE 16384
#define CALL_MS 5

/* One connection. A flow of way w goes from fd[w] to fd[!w]. */
struct pair {
	bool used, forgotten;
	int fd[2]; /* The client's, the server's. */
	struct flow flow[2];
};

struct proxy {
	pthread_t thread;
	int listener, wake[2];
	unsigned port;
	struct sockaddr_in server;
	pthread_mutex_t mutex; /* Of all below. */
	bool over;
	bool hold[2], refuses;
	unsigned delay_ms[2], jitter_ms;
	uint64_t bytes_per_s;	/* The server's capacity, or 0 if it is unlimited. */
	uint64_t busy_until_us; /* When it will have worked off its backlog. */
	struct pair pairs[PAIRS_MAX];
};

/* The proxy works without a running test, too, so it cannot use Check. */
static void must(bool hold)
{
	if (!hold) {
		perror("the proxy of the tests");
		abort();
	}
}

/* ---- Pairs ----------------------------------------------------------------------------------- */

static void hang_up(int *fd, bool reset)
{
	struct linger linger = {.l_onoff = 1, .l_linger = 0};

	if (*fd == NO_FD) {
		return;
	}
	if (reset) {
		(void)setsockopt(*fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
	}
	(void)close(*fd);
	*fd = NO_FD;
}

static void pair_end(struct pair *pair, bool reset)
{
	for (int i = 0; i < 2; i++) {
		flow_end(&pair->flow[i]);
		hang_up(&pair->fd[i], reset);
	}
	memset(pair, 0, sizeof *pair);
}

/* A server that is cut off answers later, or never: the proxy does not wait for it. */
static int call_server(const struct sockaddr_in *server)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pollfd called = {.fd = fd, .events = POLLOUT};
	int error = 0;
	socklen_t len = sizeof error;

	if (fd >= 0 && connect(fd, (const struct sockaddr *)server, sizeof *server)) {
		(void)poll(&called, 1, CALL_MS);
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
	}
	if (error) {
		(void)close(fd);
		return NO_FD;
	}
	return fd;
}

static void pair_begin(struct proxy *proxy, int client)
{
	struct pair *pair = proxy->pairs;
	int server = proxy->refuses ? NO_FD : call_server(&proxy->server);
	int one = 1;

	while (pair < proxy->pairs + PAIRS_MAX && pair->used) {
		pair++;
	}
	if (server == NO_FD || pair == proxy->pairs + PAIRS_MAX) {
		hang_up(&server, true);
		hang_up(&client, true);
		return;
	}
	(void)setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	(void)setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	*pair = (struct pair){.used = true, .fd = {client, server}};
}

/* Add @len bytes to the server's backlog, and return how long they have to wait. */
static unsigned join_backlog(struct proxy *proxy, size_t len)
{
	uint64_t now_us = flow_now_us();

	if (proxy->busy_until_us < now_us) {
		proxy->busy_until_us = now_us;
	}
	if (proxy->bytes_per_s != 0) {
		proxy->busy_until_us += len * UINT64_C(1000000) / proxy->bytes_per_s;
	}
	return (unsigned)((proxy->busy_until_us - now_us) / 1000);
}

static void take_in(struct proxy *proxy, struct pair *pair, int way)
{
	struct flow *flow = &pair->flow[way];
	char bytes[READ_SIZE];

	while (!flow->ended) {
		ssize_t got = recv(pair->fd[way], bytes, sizeof bytes, MSG_DONTWAIT);

		if (got > 0) {
			unsigned more_ms =
				proxy->jitter_ms ? (unsigned)random() % proxy->jitter_ms : 0;

			if (way == PROXY_TO_SERVER) {
				more_ms += join_backlog(proxy, (size_t)got);
			}
			flow_push(flow, bytes, (size_t)got, proxy->delay_ms[way] + more_ms);
		} else if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
			return;
		} else {
			flow->ended = true;
		}
	}
}

static void pass_on(struct proxy *proxy, struct pair *pair, int way)
{
	struct flow *flow = &pair->flow[way];
	int fd = pair->fd[!way];

	if (proxy->hold[way]) {
		return;
	}
	flow_send(flow, fd);
	if (flow->ended && !flow->first && !flow->told) {
		(void)shutdown(fd, SHUT_WR);
		flow->told = true;
	}
}

static void pair_work(struct proxy *proxy, struct pair *pair)
{
	for (int way = 0; way < 2; way++) {
		take_in(proxy, pair, way);
		if (pair->forgotten) {
			flow_send(&pair->flow[way], NO_FD);
		} else {
			pass_on(proxy, pair, way);
		}
	}
	if (pair->flow[0].told && pair->flow[1].told) {
		pair_end(pair, false);
	}
}

/* ---- The thread ------------------------------------------------------------------------------ */

static void on_knock(struct proxy *proxy)
{
	char bytes[64];
	int client = accept4(proxy->listener, NULL, NULL, SOCK_CLOEXEC);

	(void)!read(proxy->wake[0], bytes, sizeof bytes);
	if (client >= 0) {
		pair_begin(proxy, client);
	}
}

/* Until something that is on its way may go on; NULL: until bytes come. */
static const struct timespec *patience(const struct proxy *proxy, struct timespec *left)
{
	uint64_t due_us = UINT64_MAX, now_us = flow_now_us();

	for (int i = 0; i < 2 * PAIRS_MAX; i++) {
		const struct pair *pair = &proxy->pairs[i / 2];
		uint64_t flow_us = flow_due_us(&pair->flow[i % 2]);

		if (!proxy->hold[i % 2] && flow_us < due_us) {
			due_us = flow_us;
		}
	}
	if (due_us == UINT64_MAX) {
		return NULL;
	}
	/* What is due and still there did not fit: look again soon. */
	due_us = due_us > now_us ? due_us - now_us : 1000;
	*left = (struct timespec){(time_t)(due_us / 1000000), (long)(due_us % 1000000) * 1000};
	return left;
}

static int listen_to(const struct proxy *proxy, struct pollfd *fds)
{
	int count = 2;

	fds[0] = (struct pollfd){.fd = proxy->listener, .events = POLLIN};
	fds[1] = (struct pollfd){.fd = proxy->wake[0], .events = POLLIN};
	for (int i = 0; i < 2 * PAIRS_MAX; i++) {
		const struct pair *pair = &proxy->pairs[i / 2];

		if (pair->used && !pair->flow[i % 2].ended) {
			fds[count++] = (struct pollfd){.fd = pair->fd[i % 2], .events = POLLIN};
		}
	}
	return count;
}

static void *run(void *data)
{
	struct proxy *proxy = data;
	struct pollfd fds[2 + 2 * PAIRS_MAX];

	(void)pthread_mutex_lock(&proxy->mutex);
	while (!proxy->over) {
		int count = listen_to(proxy, fds);
		struct timespec left;
		const struct timespec *timeout = patience(proxy, &left);

		(void)pthread_mutex_unlock(&proxy->mutex);
		(void)ppoll(fds, (nfds_t)count, timeout, NULL);
		(void)pthread_mutex_lock(&proxy->mutex);
		on_knock(proxy);
		for (int i = 0; i < PAIRS_MAX; i++) {
			if (proxy->pairs[i].used) {
				pair_work(proxy, &proxy->pairs[i]);
			}
		}
	}
	(void)pthread_mutex_unlock(&proxy->mutex);
	return NULL;
}

/* ---- Control --------------------------------------------------------------------------------- */

static void open_listener(struct proxy *proxy)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	socklen_t len = sizeof address;

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	proxy->listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	must(proxy->listener >= 0);
	must(bind(proxy->listener, (struct sockaddr *)&address, len) == 0);
	must(listen(proxy->listener, 64) == 0);
	must(getsockname(proxy->listener, (struct sockaddr *)&address, &len) == 0);
	proxy->port = ntohs(address.sin_port);
}

struct proxy *proxy_new(unsigned server_port)
{
	return proxy_new_to("127.0.0.1", server_port);
}

struct proxy *proxy_new_to(const char *host, unsigned server_port)
{
	struct proxy *proxy = calloc(1, sizeof *proxy);

	must(proxy != NULL);
	proxy->server.sin_family = AF_INET;
	proxy->server.sin_port = htons((uint16_t)server_port);
	must(inet_pton(AF_INET, host, &proxy->server.sin_addr) == 1);
	open_listener(proxy);
	must(pipe2(proxy->wake, O_NONBLOCK | O_CLOEXEC) == 0);
	must(pthread_mutex_init(&proxy->mutex, NULL) == 0);
	must(pthread_create(&proxy->thread, NULL, run, proxy) == 0);
	return proxy;
}

unsigned proxy_port(const struct proxy *proxy)
{
	return proxy->port;
}

static void enter(struct proxy *proxy)
{
	(void)pthread_mutex_lock(&proxy->mutex);
}

static void leave(struct proxy *proxy)
{
	(void)pthread_mutex_unlock(&proxy->mutex);
	(void)!write(proxy->wake[1], "", 1);
}

void proxy_free(struct proxy *proxy)
{
	enter(proxy);
	proxy->over = true;
	leave(proxy);
	(void)pthread_join(proxy->thread, NULL);
	for (int i = 0; i < PAIRS_MAX; i++) {
		if (proxy->pairs[i].used) {
			pair_end(&proxy->pairs[i], true);
		}
	}
	(void)pthread_mutex_destroy(&proxy->mutex);
	(void)close(proxy->listener);
	(void)close(proxy->wake[0]);
	(void)close(proxy->wake[1]);
	free(proxy);
}

void proxy_delay(struct proxy *proxy, enum proxy_way way, unsigned ms)
{
	enter(proxy);
	proxy->delay_ms[way] = ms;
	leave(proxy);
}

void proxy_limit(struct proxy *proxy, size_t bytes_per_s)
{
	enter(proxy);
	proxy->bytes_per_s = bytes_per_s;
	leave(proxy);
}

void proxy_stall(struct proxy *proxy, unsigned ms)
{
	enter(proxy);
	proxy->busy_until_us = flow_now_us() + (join_backlog(proxy, 0) + ms) * UINT64_C(1000);
	leave(proxy);
}

void proxy_welcome(struct proxy *proxy, bool refuses, unsigned jitter_ms)
{
	enter(proxy);
	proxy->refuses = refuses;
	proxy->jitter_ms = jitter_ms;
	leave(proxy);
}

void proxy_hold(struct proxy *proxy, enum proxy_way way, bool hold)
{
	enter(proxy);
	proxy->hold[way] = hold;
	leave(proxy);
}

size_t proxy_pending(struct proxy *proxy, enum proxy_way way)
{
	size_t pending = 0;

	enter(proxy);
	for (int i = 0; i < PAIRS_MAX; i++) {
		pending += flow_pending(&proxy->pairs[i].flow[way]);
	}
	leave(proxy);
	return pending;
}

void proxy_replace(struct proxy *proxy, enum proxy_way way, const char *text)
{
	enter(proxy);
	for (int i = 0; i < PAIRS_MAX; i++) {
		struct flow *flow = &proxy->pairs[i].flow[way];

		if (flow_pending(flow) > 0) {
			flow_replace_line(flow, text);
		}
	}
	leave(proxy);
}

void proxy_lead_to(struct proxy *proxy, unsigned server_port)
{
	enter(proxy);
	proxy->server.sin_port = htons((uint16_t)server_port);
	for (int i = 0; i < PAIRS_MAX; i++) {
		struct pair *pair = &proxy->pairs[i];

		if (pair->used) {
			flow_end(&pair->flow[PROXY_TO_SERVER]);
			flow_end(&pair->flow[PROXY_TO_CLIENT]);
			memset(pair->flow, 0, sizeof pair->flow);
			hang_up(&pair->fd[1], true);
			pair->fd[1] = call_server(&proxy->server);
			must(pair->fd[1] != NO_FD);
		}
	}
	leave(proxy);
}

void proxy_forget(struct proxy *proxy)
{
	enter(proxy);
	for (int i = 0; i < PAIRS_MAX; i++) {
		proxy->pairs[i].forgotten = proxy->pairs[i].used;
	}
	leave(proxy);
}

void proxy_cut(struct proxy *proxy)
{
	enter(proxy);
	for (int i = 0; i < PAIRS_MAX; i++) {
		if (proxy->pairs[i].used) {
			pair_end(&proxy->pairs[i], true);
		}
	}
	leave(proxy);
}
