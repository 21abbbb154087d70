/* ports.c - ports for the servers of tests that run at the same time. */
#include "ports.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define COUNT_MAX 16

static bool is_free(unsigned port)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
	int one = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool bound;

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	bound = fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
	(void)close(fd);
	return bound;
}

/* Claims a port by binding an abstract socket that is named after it, as free_ports.py does. The
 * name belongs to the same network namespace as the port, and the kernel frees it when the process
 * exits. Returns the socket, or -1 if another test has the port. */
static int claim(unsigned port)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	/* The leading NUL makes the name abstract, so no file is created. */
	int len =
		snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "redlock-test-port-%u", port);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0 &&
	    bind(fd, (struct sockaddr *)&name,
		 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1) + (socklen_t)len) != 0) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

static bool take_all(unsigned first, unsigned count)
{
	int claims[COUNT_MAX];

	for (unsigned i = 0; i < count; i++) {
		claims[i] = claim(first + i);
		if (claims[i] < 0 || !is_free(first + i)) {
			for (unsigned j = 0; j <= i; j++) {
				(void)close(claims[j]);
			}
			return false;
		}
	}
	return true;
}

unsigned ports_take(unsigned first, unsigned end, unsigned count)
{
	/* Each process starts at a different port, so that tests seldom compete. */
	static unsigned next;
	unsigned places = end - first - count + 1;

	if (count == 0 || count > COUNT_MAX || first + count > end) {
		return 0;
	}
	if (next == 0) {
		next = (unsigned)getpid() * 17;
	}
	for (unsigned i = 0; i < places; i++) {
		unsigned port = first + next % places;

		if (take_all(port, count)) {
			next += count;
			return port;
		}
		next++;
	}
	return 0;
}
