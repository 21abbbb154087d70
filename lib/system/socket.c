/* socket.c - the socket functions of redis/platform.h for POSIX systems. */
#include "../redis/platform.h"

#include <fcntl.h>

#include "../util/standard_streams.h"
#include "socket_compat.h"

void rlk_socket_prepare(void)
{
	rlk_reserve_standard_streams();
}

static void no_pipe_signal(int fd)
{
#ifdef SO_NOSIGPIPE
	int on = 1;

	setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#else
	(void)fd;
#endif
}

void rlk_socket_tune(int fd, const struct rlk_url *url)
{
	int on = 1, idle_s = 15, interval_s = 5, count = 3;

	fcntl(fd, F_SETFD, FD_CLOEXEC);
	no_pipe_signal(fd);
	if (url->kind == RLK_URL_UNIX) {
		return;
	}
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
#ifdef TCP_KEEPIDLE
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
#else
	(void)idle_s, (void)interval_s, (void)count;
#endif
}

void rlk_socket_reset_on_close(int fd)
{
	const struct linger none = {.l_onoff = 1, .l_linger = 0};

	setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

/* Only Linux can disconnect a TCP socket. Elsewhere this fails, and has no effect. */
void rlk_socket_disconnect(int fd)
{
	const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	(void)connect(fd, &nowhere, sizeof nowhere);
}

ssize_t rlk_socket_send(int fd, const void *bytes, size_t len)
{
	return send(fd, bytes, len, MSG_NOSIGNAL);
}
