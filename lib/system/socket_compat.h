/* socket_compat.h - the names that sockets have on macOS and FreeBSD. */
#ifndef RLK_SYSTEM_SOCKET_COMPAT_H
#define RLK_SYSTEM_SOCKET_COMPAT_H

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* Where send() has no such flag, each socket is told: see socket.c. */
#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif

#if !defined TCP_KEEPIDLE && defined TCP_KEEPALIVE
#define TCP_KEEPIDLE TCP_KEEPALIVE
#endif

#endif
