/* socket.h - sockets of the system, or of the program around the library. */
#ifndef RLK_SOCKET_H
#define RLK_SOCKET_H

#include <sys/types.h>

#include "url.h"

/* Set up a new socket to the server of @url: no delay, a dead peer is noticed, and no SIGPIPE. */
void rlk_socket_tune(int fd, const struct rlk_url *url);
/* As send(), without a signal. */
ssize_t rlk_socket_send(int fd, const void *bytes, size_t len);

#endif
