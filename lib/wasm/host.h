/* host.h - what the program around the library does for it, where there is no system.
 *
 *   lib/lock, inspect, client, config, redis, core and text: the same everywhere
 *        | call libuv, hiredis, and the functions of redis/platform.h and redis/tls.h
 *        |
 *   lib/system                    lib/wasm
 *   POSIX, OpenSSL                loop.c, net.c, resolve.c, system.c, tls.c
 *                                      | call these functions
 *                                 the program, such as nodejs/machine.js
 *
 * So a host has sockets, names, TLS, a clock and random bytes, and no rule about locks. Texts end
 * with a NUL unless a length stands beside them. Files and the environment come by WASI.
 *
 * The program calls what is marked EXPORT. While a function of the host runs, it may call alloc()
 * and release() only, and it must not throw, but for host_fail(). */
#ifndef RLK_WASM_HOST_H
#define RLK_WASM_HOST_H

#include <stddef.h>
#include <stdint.h>

#define HOST(name) __attribute__((import_module("host"), import_name(#name)))
#define EXPORT(name) __attribute__((export_name(#name)))

/* ---- Clock, random bytes, identity ----------------------------------------------------------- */

/* Milliseconds of a clock that goes on while the machine is suspended, and that cannot be set. */
HOST(clock) double host_clock(void);
/* Milliseconds of Unix time. */
HOST(wall) double host_wall(void);
/* Returns false if there are none. */
HOST(random) int host_random(void *bytes, size_t len);
enum rlk_host_name { RLK_HOST_MACHINE, RLK_HOST_PROGRAM };
HOST(name) void host_name(enum rlk_host_name which, char *name, size_t size);
HOST(user) int host_user(void);
HOST(process) int host_process(void);
/* Returns whether the program runs on Windows, whose paths and permissions differ. */
HOST(isWindows) int host_is_windows(void);

/* ---- Sockets, which never block -------------------------------------------------------------- */

/* A new socket for an address, or with the port 0 for a path. Returns its number. */
HOST(connect) int host_connect(const char *address, int port);
/* Begin to connect. @server is what the URL names. If the program has to ask for its user and
 * password, it does so before it says that the socket is connected. */
HOST(begin) void host_begin(int socket, const char *server);
/* Returns how many bytes, 0 at the end, -EAGAIN, or -EIO. */
HOST(read) int host_read(int socket, void *bytes, size_t size);
/* Takes all of them. Returns 0, or -EIO. */
HOST(write) int host_write(int socket, const void *bytes, size_t len);
/* Why the socket has failed. Returns an errno value of WASI, EIO if none fits, or 0 if the socket
 * has not failed. */
HOST(fault) int host_fault(int socket, char *why, size_t size);
/* These of UV_READABLE and UV_WRITABLE are waited for: see ready() in loop.c. */
HOST(watch) void host_watch(int socket, int events);
/* For a connected socket: see rlk_socket_reset_on_close() in redis/platform.h. Closing it also
 * discards the bytes that the program has buffered. */
HOST(resetOnClose) void host_reset_on_close(int socket);
HOST(close) void host_close(int socket);
/* Look up a name: see resolved() in resolve.c. */
HOST(resolve) void host_resolve(const char *name, int id);

/* ---- TLS ------------------------------------------------------------------------------------- */

/* Read the files of the options, or NULL. A file with more than @file_max bytes is refused, now and
 * when it is read again. Returns false, and why. */
HOST(tlsOpen)
int host_tls_open(const char *ca_file, const char *cert_file, const char *key_file, size_t file_max,
		  char *why, size_t size);
/* Before each tlsStart(): see rlk_tls_renew() in redis/tls.h, also for the result. */
HOST(tlsRenew) int host_tls_renew(char *why, size_t size);
/* Before tlsStart(): also accept a certificate for this host, unless the program has set a server
 * name or a check of its own. */
HOST(tlsAllow) void host_tls_allow(int socket, const char *name);
/* From now on, all bytes of this socket go through TLS with the server of this name. */
HOST(tlsStart) void host_tls_start(int socket, const char *name);
/* Is the handshake under way? */
HOST(tlsWaits) int host_tls_waits(int socket);
/* Before close(): returns an enum rlk_tls_cause of redis/tls_failure.h, plus these flags. With
 * RLK_TLS_WRONG_NAME, @names gets the expected name and then those of the certificate, each with
 * its NUL. */
enum { RLK_HOST_TLS_IN_HANDSHAKE = 0x200, RLK_HOST_TLS_ASKED = 0x400 };
HOST(tlsFailure) int host_tls_failure(int socket, char *names, size_t size);

/* ---- What the program is notified of --------------------------------------------------------- */

/* Says what a server has answered; it belongs to the next host_notify(). */
HOST(answer)
void host_answer(const char *address, const char *vote, double remaining_ms, const char *error);
/* Says how many nodes of a list have agreed, and how many have to; likewise. */
HOST(list) void host_list(size_t node_count, size_t quorum, size_t agree);
/* Something has happened to a lease, or to the client: see enum rlk_notice in api.h. The
 * program is notified when the call into the machine is over. Then the lease may be gone, and its
 * memory be that of another one: so the program has given it a number. For REDLOCK_ECANCELED,
 * @details is the part of @why about the nodes, to which the program may add its own reason. */
HOST(notify)
void host_notify(uint32_t number, int event, int status, const char *why, const char *details);
/* The answer to peek(). @remaining_ms: below 0 if the lease never ends. */
HOST(peeked)
void host_peeked(uint32_t question, int status, const char *why, int held, double remaining_ms,
		 int readers);
HOST(trace) void host_trace(const char *line);
/* A fault in the library: the machine ends here. */
HOST(fail) _Noreturn void host_fail(const char *why);
/* User and password for a log-in, each with its NUL. Returns their length; or -1, and why. */
HOST(credentials) int host_credentials(const char *server, char *text, size_t size);

#endif
