/* socket_compat.h - fallbacks for socket constants that differ on macOS and FreeBSD. */
#ifndef RLK_SYSTEM_SOCKET_COMPAT_H
#define RLK_SYSTEM_SOCKET_COMPAT_H

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* Where send() lacks this flag, socket.c sets SO_NOSIGPIPE on each socket instead. */
#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif

#if !defined TCP_KEEPIDLE && defined TCP_KEEPALIVE
#define TCP_KEEPIDLE TCP_KEEPALIVE
#endif

#endif
