/* platform.h - what a platform supplies to the connections, besides TLS (tls.h), libuv and hiredis.
 *
 *                       lib/system (POSIX)    lib/wasm (the host program)
 *     hiredis version   hiredis_version.c     net.c
 *     fork()            fork.c                system.c
 *     sockets           socket.c              net.c
 *     host names        resolve.c             resolve.c
 *
 * Every platform defines all of these functions. */
#ifndef RLK_REDIS_PLATFORM_H
#define RLK_REDIS_PLATFORM_H

#include <hiredis/async.h>
#include <stdbool.h>
#include <sys/types.h>
#include <unistd.h>
#include <uv.h>

#include "../parse/url.h"

/* ---- Is it the hiredis that this library was built with? ------------------------------------- */

/* Check a context that has just been made, before any other use; @ac may be NULL. False: the
 * context is of another hiredis, and @why says what to do. */
bool rlk_hiredis_version_matches(const redisAsyncContext *ac, char *why, size_t size);

/* ---- Is this the process that made a client, or a child of it? ------------------------------- */

struct rlk_links;

/* The process that made the client. */
struct rlk_process {
	/* Points to 1, which the kernel turns into 0 in a forked child, so that the check needs no
	 * system call. NULL: this system cannot do that. */
	const volatile unsigned char *here;
	pid_t pid;
};

void rlk_process_note(struct rlk_process *process);
void rlk_process_forget(struct rlk_process *process);

/* Any thread may ask. A child of vfork() is the same process: it shares all memory. */
static inline bool rlk_is_forked(const struct rlk_process *process)
{
	return process->here != NULL ? *process->here == 0 : getpid() != process->pid;
}

/* In the child: close its copies of all connections, so that the parent's are as they were. Nothing
 * is sent. */
void rlk_links_forked(struct rlk_links *all);

/* ---- Sockets --------------------------------------------------------------------------------- */

/* Call this before opening a socket, so that it does not take the place of a standard stream. */
void rlk_socket_prepare(void);
/* Set up a new socket to the server of @url: no delay, a dead peer is noticed, and no SIGPIPE. */
void rlk_socket_tune(int fd, const struct rlk_url *url);
/* Make closing the socket discard what the server has not received, instead of retransmitting it.
 * Where the platform can, this also applies when the process exits or is killed. */
void rlk_socket_reset_on_close(int fd);
/* Call before closing such a socket. It ends the connection even if a forked child has a copy. */
void rlk_socket_disconnect(int fd);
/* As send(), without a signal. */
ssize_t rlk_socket_send(int fd, const void *bytes, size_t len);

/* ---- Host names to addresses, off the loop --------------------------------------------------- */

#define RLK_ADDRESSES_MAX 16
#define RLK_ADDRESS_MAX 64 /* Numeric, with a scope. */

struct rlk_ios;
/* What the look-ups of a client share. */
struct rlk_resolver;
struct rlk_lookup;

/* What DNS, or /etc/hosts, says of a name. */
struct rlk_found {
	char addresses[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	unsigned count;
	char why[128]; /* Why there is no address, or "". */
	bool no_name;  /* The name does not exist: not just now, but as far as DNS knows. */
};

/* Is it an address already? */
bool rlk_is_address(const char *host);

/* @answered(@data) runs on the loop after look-ups have ended. The handle counts as one of @ios.
 * NULL: out of memory. */
struct rlk_resolver *rlk_resolver_open(struct rlk_ios *ios, void (*answered)(void *data),
				       void *data);
/* All look-ups must be dropped. */
void rlk_resolver_close(struct rlk_resolver *resolver);

/* Resolve @host. Returns 0, or an errno value. */
int rlk_lookup_start(struct rlk_lookup **lookup, struct rlk_resolver *resolver, const char *host);
/* The result, valid until the look-up is dropped. NULL: the look-up is still under way. */
const struct rlk_found *rlk_lookup_found(const struct rlk_lookup *lookup);
/* The result is no longer needed; NULL is fine. The thread of the look-up ends when the system's
 * resolver returns, even if the client is gone by then. */
void rlk_lookup_drop(struct rlk_lookup *lookup);

#endif
