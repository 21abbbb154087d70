/* net.c - the socket functions of hiredis and redis/platform.h, on top of the host's sockets. */
#include <errno.h>
#include <hiredis/hiredis.h>
#include <hiredis/net.h>
#include <stdio.h>
#include <string.h>

#include "../redis/platform.h"
#include "host.h"

/* hiredis is linked into the module, so its version always matches. */
bool rlk_hiredis_version_matches(const redisAsyncContext *ac, char *why, size_t size)
{
	(void)ac, (void)why, (void)size;
	return true;
}

void rlk_socket_prepare(void)
{
}

void rlk_socket_tune(int fd, const struct rlk_url *url)
{
	host_begin(fd, url->address);
}

void rlk_socket_reset_on_close(int fd)
{
	host_reset_on_close(fd);
}

/* No other process has a copy of the host's sockets. */
void rlk_socket_disconnect(int fd)
{
	(void)fd;
}

/* ---- Reading and writing --------------------------------------------------------------------- */

/* A write also fails after the server has closed the connection. The host reports no error for
 * that, so EPIPE is used. */
static void set_errno(int fd, char *why, size_t size)
{
	int error = host_fault(fd, why, size);

	errno = error != 0 ? error : EPIPE;
}

static int fail(redisContext *c)
{
	c->err = REDIS_ERR_IO;
	set_errno(c->fd, c->errstr, sizeof c->errstr);
	return -1;
}

ssize_t rlk_socket_send(int fd, const void *bytes, size_t len)
{
	if (host_write(fd, bytes, len) != 0) {
		set_errno(fd, NULL, 0);
		return -1;
	}
	return (ssize_t)len;
}

ssize_t redisNetWrite(redisContext *c)
{
	size_t len = sdslen(c->obuf);

	return host_write(c->fd, c->obuf, len) != 0 ? fail(c) : (ssize_t)len;
}

ssize_t redisNetRead(redisContext *c, char *bytes, size_t size)
{
	int got = host_read(c->fd, bytes, size);

	if (got == -EAGAIN) {
		return 0;
	}
	if (got == 0) {
		c->err = REDIS_ERR_EOF;
		snprintf(c->errstr, sizeof c->errstr, "Server closed the connection");
		return -1;
	}
	return got < 0 ? fail(c) : got;
}

/* ---- Connections ----------------------------------------------------------------------------- */

static int begin(redisContext *c, enum redisConnectionType type, const char *address, int port)
{
	c->connection_type = type;
	c->fd = host_connect(address, port);
	/* hiredis clears this flag for an asynchronous context, and later calls
	 * redisCheckConnectDone(). */
	c->flags |= REDIS_CONNECTED;
	return REDIS_OK;
}

int redisContextConnectBindTcp(redisContext *c, const char *address, int port,
			       const struct timeval *timeout, const char *source)
{
	(void)timeout, (void)source;
	return begin(c, REDIS_CONN_TCP, address, port);
}

int redisContextConnectTcp(redisContext *c, const char *address, int port,
			   const struct timeval *timeout)
{
	return redisContextConnectBindTcp(c, address, port, timeout, NULL);
}

int redisContextConnectUnix(redisContext *c, const char *path, const struct timeval *timeout)
{
	(void)timeout;
	return begin(c, REDIS_CONN_UNIX, path, 0);
}

int redisCheckSocketError(redisContext *c)
{
	if (host_fault(c->fd, NULL, 0)) {
		fail(c);
		return REDIS_ERR;
	}
	return REDIS_OK;
}

int redisCheckConnectDone(redisContext *c, int *completed)
{
	*completed = !host_fault(c->fd, NULL, 0);
	return *completed ? REDIS_OK : REDIS_ERR;
}

void redisNetClose(redisContext *c)
{
	if (c != NULL && c->fd != REDIS_INVALID_FD) {
		host_close(c->fd);
		c->fd = REDIS_INVALID_FD;
	}
}

/* ---- Stubs for hiredis features that the library does not use -------------------------------- */

int redisContextSetTimeout(redisContext *c, const struct timeval timeout)
{
	(void)c, (void)timeout;
	return REDIS_OK;
}

int redisContextUpdateConnectTimeout(redisContext *c, const struct timeval *timeout)
{
	(void)c, (void)timeout;
	return REDIS_OK;
}

int redisContextUpdateCommandTimeout(redisContext *c, const struct timeval *timeout)
{
	(void)c, (void)timeout;
	return REDIS_OK;
}

int redisKeepAlive(redisContext *c, int interval)
{
	(void)c, (void)interval;
	return REDIS_OK;
}

int redisSetTcpNoDelay(redisContext *c)
{
	(void)c;
	return REDIS_OK;
}

int redisContextSetTcpUserTimeout(redisContext *c, unsigned int timeout)
{
	(void)c, (void)timeout;
	return REDIS_OK;
}
