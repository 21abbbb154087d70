/* proxy.h - a bad network between a client and one server, on loopback.
 *
 * A thread of its own passes bytes both ways. Each way can be slowed down, or
 * held: held bytes wait inside the proxy, as in a network that will deliver
 * them later, even if the side that sent them has hung up meanwhile. */
#ifndef REDLOCK_TEST_PROXY_H
#define REDLOCK_TEST_PROXY_H

#include <stdbool.h>
#include <stddef.h>

enum proxy_way { PROXY_TO_SERVER = 0, PROXY_TO_CLIENT = 1 };

struct proxy;

struct proxy *proxy_new(unsigned server_port);
/* The same for a server that may be anywhere: an IPv4 address. */
struct proxy *proxy_new_to(const char *host, unsigned server_port);
void proxy_free(struct proxy *proxy);
unsigned proxy_port(const struct proxy *proxy);

/* Bytes that come in from now on are passed on @ms later. */
void proxy_delay(struct proxy *proxy, enum proxy_way way, unsigned ms);
/* Make the server seem small: it gets at most @bytes_per_s from all connections together, in order
 * of arrival. Replies are not limited. */
void proxy_limit(struct proxy *proxy, size_t bytes_per_s);
/* Pass nothing new to the server for @ms. The limit then applies to the backlog, too. */
void proxy_stall(struct proxy *proxy, unsigned ms);
/* Hang up on clients that connect from now on; or serve them, with up to @jitter_ms more delay each
 * way. */
void proxy_welcome(struct proxy *proxy, bool refuses, unsigned jitter_ms);
/* Hold bytes, those on their way included; or let them go. */
void proxy_hold(struct proxy *proxy, enum proxy_way way, bool hold);
/* Bytes that are held or delayed now. */
size_t proxy_pending(struct proxy *proxy, enum proxy_way way);
/* Replace the first line of those bytes with @text, on each connection that has some. */
void proxy_replace(struct proxy *proxy, enum proxy_way way, const char *text);
/* Lead to another server from now on; connections that there are stay, and the client hears of
 * nothing. What is on its way is lost. */
void proxy_lead_to(struct proxy *proxy, unsigned server_port);
/* Swallow whatever comes on the connections that there are: neither side hears of it. New ones
 * work. */
void proxy_forget(struct proxy *proxy);
/* Break all connections, and all that they carry is lost. */
void proxy_cut(struct proxy *proxy);

#endif
