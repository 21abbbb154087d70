/* delay_relay.c - makes local servers seem far away, for hundreds of connections.
 *
 * usage: delay-relay ROUND_TRIP_US JITTER_US PORT...
 *
 * For each PORT of 127.0.0.1, it opens a relay port and prints its number. It runs until its
 * standard input is closed. The proxy of the tests reads every connection whenever one has data,
 * which would distort a measurement with this many. Here all data waits in a single queue.
 *
 * Each direction takes half of the round trip, plus or minus up to JITTER_US. Without jitter, all
 * servers see competing requests in the same order, so clients hardly ever split the votes. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "clock.h"

#define FDS_MAX 16384
#define EVENTS_MAX 64
#define READ_SIZE 65536

/* Data in transit. An empty packet stands for the end of the stream. */
struct packet {
	struct packet *next;
	uint64_t due_ns;
	int to;
	size_t len;
	char bytes[];
};

static struct endpoint {
	uint16_t server_port; /* 0 unless this is a listener. */
	int peer;
	uint64_t due_ns; /* When its latest packet is due. The next one must not overtake it. */
	bool shut;	 /* Whether the end of the stream has been sent to this socket. */
} endpoints[FDS_MAX];

static struct packet *first, **tail = &first;
static uint64_t delay_ns, jitter_ns;
static int epoll, timer;

static void require(bool ok, const char *what)
{
	if (!ok) {
		fprintf(stderr, "delay-relay: cannot %s\n", what);
		exit(EXIT_FAILURE);
	}
}

static void watch(int fd, struct endpoint endpoint)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

	require(fd >= 0 && fd < FDS_MAX, "open another file descriptor");
	require(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0, "watch a file descriptor");
	endpoints[fd] = endpoint;
}

static struct sockaddr_in loopback(uint16_t port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
				    .sin_port = htons(port),
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static unsigned listen_for(uint16_t server_port)
{
	struct sockaddr_in address = loopback(0);
	socklen_t len = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	require(fd >= 0 && bind(fd, (struct sockaddr *)&address, len) == 0 &&
			listen(fd, SOMAXCONN) == 0 &&
			getsockname(fd, (struct sockaddr *)&address, &len) == 0,
		"listen");
	watch(fd, (struct endpoint){.server_port = server_port});
	return ntohs(address.sin_port);
}

static void accept_client(int listener)
{
	struct sockaddr_in address = loopback(endpoints[listener].server_port);
	int client = accept(listener, NULL, NULL);
	int server = socket(AF_INET, SOCK_STREAM, 0);
	int on = 1;

	require(client >= 0 && server >= 0, "open another file descriptor");
	/* The members of an etcd cluster connect to each other before all of them listen. */
	if (connect(server, (struct sockaddr *)&address, sizeof(address)) != 0) {
		close(client);
		close(server);
		return;
	}
	watch(client, (struct endpoint){.peer = server});
	watch(server, (struct endpoint){.peer = client});
	setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

static void enqueue(struct endpoint *from, struct packet *packet)
{
	static unsigned seed;
	uint64_t due_ns = now_ns() + delay_ns - jitter_ns;
	struct packet **at = jitter_ns > 0 ? &first : tail;

	due_ns += (uint64_t)rand_r(&seed) % (2 * jitter_ns + 1);
	packet->due_ns = from->due_ns = due_ns > from->due_ns ? due_ns : from->due_ns;
	while (*at && (*at)->due_ns <= packet->due_ns) {
		at = &(*at)->next;
	}
	packet->next = *at;
	*at = packet;
	if (!packet->next) {
		tail = &packet->next;
	}
}

static void receive(int fd)
{
	static char bytes[READ_SIZE];
	ssize_t got = read(fd, bytes, sizeof(bytes));
	size_t len = got > 0 ? (size_t)got : 0;
	struct packet *packet = calloc(1, sizeof(*packet) + len);

	require(packet != NULL, "allocate memory");
	packet->to = endpoints[fd].peer;
	packet->len = len;
	memcpy(packet->bytes, bytes, len);
	enqueue(&endpoints[fd], packet);
	if (len == 0) {
		epoll_ctl(epoll, EPOLL_CTL_DEL, fd, NULL);
	}
}

static void deliver(const struct packet *packet)
{
	struct endpoint *to = &endpoints[packet->to];

	if (packet->len > 0) {
		/* This blocks until all is sent. If it fails, so does the next read. */
		send(packet->to, packet->bytes, packet->len, MSG_NOSIGNAL);
	} else if (endpoints[to->peer].shut) {
		close(to->peer);
		close(packet->to);
	} else {
		shutdown(packet->to, SHUT_WR);
		to->shut = true;
	}
}

static void deliver_due(void)
{
	struct itimerspec when = {0};

	while (first && first->due_ns <= now_ns()) {
		struct packet *packet = first;

		first = packet->next;
		deliver(packet);
		free(packet);
	}
	if (first) {
		when.it_value.tv_sec = (time_t)(first->due_ns / NS_PER_S);
		when.it_value.tv_nsec = (long)(first->due_ns % NS_PER_S);
	} else {
		tail = &first;
	}
	timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, NULL);
}

static void run(void)
{
	struct epoll_event events[EVENTS_MAX];

	for (;;) {
		int count = epoll_wait(epoll, events, EVENTS_MAX, -1);

		for (int i = 0; i < count; i++) {
			int fd = events[i].data.fd;

			if (fd == STDIN_FILENO) {
				return;
			}
			if (endpoints[fd].server_port != 0) {
				accept_client(fd);
			} else if (fd != timer) {
				receive(fd);
			}
		}
		deliver_due();
	}
}

int main(int argc, char **argv)
{
	struct rlimit files;

	if (argc < 4) {
		fputs("usage: delay-relay ROUND_TRIP_US JITTER_US PORT...\n", stderr);
		return EXIT_FAILURE;
	}
	/* The usual soft limit of 1,024 is too low for 100 clients of five servers. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	delay_ns = strtoull(argv[1], NULL, 10) * 1000 / 2;
	jitter_ns = strtoull(argv[2], NULL, 10) * 1000;
	epoll = epoll_create1(0);
	timer = timerfd_create(CLOCK_MONOTONIC, 0);
	watch(timer, (struct endpoint){0});
	watch(STDIN_FILENO, (struct endpoint){0});
	for (int i = 3; i < argc; i++) {
		printf("%u\n", listen_for((uint16_t)strtoul(argv[i], NULL, 10)));
	}
	fflush(stdout);
	run();
	return EXIT_SUCCESS;
}
