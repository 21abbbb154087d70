/* host.h - the functions that the WebAssembly module imports in place of an operating system. The
 * host is the code that runs the module, in the Node.js or Go package.
 *
 *   all of lib/ but blocking, system and wasm: the same everywhere
 *        | call libuv, hiredis, and the functions of redis/platform.h and redis/tls.h
 *        |
 *   lib/system                    lib/wasm
 *   POSIX, OpenSSL                loop.c, net.c, resolve.c, system.c, tls.c
 *                                      | call these functions
 *                                 the host, such as nodejs/machine.js
 *
 * The host provides sockets, DNS, TLS, a clock and random bytes, but no locking logic. Strings are
 * NUL-terminated unless a length is passed with them. WASI provides files and the environment.
 *
 * The host calls the functions marked EXPORT. An imported function may call only alloc() and
 * release(), and none but host_fail() may throw. */
#ifndef RLK_WASM_HOST_H
#define RLK_WASM_HOST_H

#include <stddef.h>
#include <stdint.h>

#define HOST(name) __attribute__((import_module("host"), import_name(#name)))
#define EXPORT(name) __attribute__((export_name(#name)))

/* ---- Clock, random bytes, identity ----------------------------------------------------------- */

/* Returns the milliseconds on a monotonic clock that keeps running during a system suspend. */
HOST(clock) double host_clock(void);
/* Returns the Unix time in milliseconds. */
HOST(wall) double host_wall(void);
/* Returns false if no random bytes are available. */
HOST(random) int host_random(void *bytes, size_t len);
enum rlk_host_name { RLK_HOST_MACHINE, RLK_HOST_PROGRAM };
HOST(name) void host_name(enum rlk_host_name which, char *name, size_t size);
HOST(user) int host_user(void);
HOST(process) int host_process(void);
/* Returns whether the program runs on Windows, whose paths and permissions differ. */
HOST(isWindows) int host_is_windows(void);

/* ---- Non-blocking sockets -------------------------------------------------------------------- */

/* Creates a socket, and returns its number. If @port is 0, @address is a Unix socket's path. */
HOST(connect) int host_connect(const char *address, int port);
/* Starts to connect. @server is the address in the URL. If the host has to fetch credentials for
 * that server, it does so before it reports the socket as connected. */
HOST(begin) void host_begin(int socket, const char *server);
/* Returns the number of bytes read, 0 at the end of the stream, -EAGAIN, or -EIO. */
HOST(read) int host_read(int socket, void *bytes, size_t size);
/* Writes or buffers all of the bytes. Returns 0 or -EIO. */
HOST(write) int host_write(int socket, const void *bytes, size_t len);
/* Writes the reason for the socket's failure to @why. Returns a WASI errno value, EIO if none fits,
 * or 0 if the socket has not failed. */
HOST(fault) int host_fault(int socket, char *why, size_t size);
/* Sets the events for which the host calls ready(), as a mask of UV_READABLE and UV_WRITABLE. */
HOST(watch) void host_watch(int socket, int events);
/* Implements rlk_socket_reset_on_close() of redis/platform.h for a connected socket. Closing the
 * socket then also discards the bytes that the host has buffered. */
HOST(resetOnClose) void host_reset_on_close(int socket);
HOST(close) void host_close(int socket);
/* Starts a DNS lookup. The host passes the result to found() and resolved() in resolve.c. */
HOST(resolve) void host_resolve(const char *name, int id);

/* ---- TLS ------------------------------------------------------------------------------------- */

/* Reads the TLS files, any of which may be NULL. A file with more than @file_max bytes is rejected,
 * both now and when it is reloaded. Returns false on failure, with the reason in @why. */
HOST(tlsOpen)
int host_tls_open(const char *ca_file, const char *cert_file, const char *key_file, size_t file_max,
		  char *why, size_t size);
/* Implements rlk_tls_renew() of redis/tls.h, with the same result. It precedes each tlsStart(). */
HOST(tlsRenew) int host_tls_renew(char *why, size_t size);
/* Called before tlsStart() to accept a certificate for @name too. It has no effect if the program
 * has set its own server name or certificate check. */
HOST(tlsAllow) void host_tls_allow(int socket, const char *name);
/* Starts TLS with the server @name. All further bytes on the socket are encrypted. */
HOST(tlsStart) void host_tls_start(int socket, const char *name);
/* Returns whether the handshake is in progress. */
HOST(tlsWaits) int host_tls_waits(int socket);
/* Called before close(). Returns an enum rlk_tls_cause of redis/tls_failure.h, combined with these
 * flags. With RLK_TLS_WRONG_NAME, @names receives the expected name followed by the names in the
 * certificate, each NUL-terminated. */
enum { RLK_HOST_TLS_IN_HANDSHAKE = 0x200, RLK_HOST_TLS_ASKED = 0x400 };
HOST(tlsFailure) int host_tls_failure(int socket, char *names, size_t size);

/* ---- Notifications --------------------------------------------------------------------------- */

/* Adds one server's answer to the next host_notify(). */
HOST(answer)
void host_answer(const char *address, const char *vote, double remaining_ms, const char *error);
/* Adds the quorum of one list, and how many of its nodes agreed, to the next host_notify(). */
HOST(list) void host_list(size_t node_count, size_t quorum, size_t agree);
/* Reports an event of a lease or of the client, from enum rlk_notice in api.h. The host delivers it
 * after the current call into the module has returned. By then, the lease may have been freed and
 * its address reused, so it is identified by a @number that the host has assigned. For
 * REDLOCK_ECANCELED, @details is the part of @why about the nodes, to which the host may add its
 * own reason. */
HOST(notify)
void host_notify(uint32_t number, int event, int status, const char *why, const char *details);
/* Delivers the result of peek(). @remaining_ms is negative if the lease never expires. */
HOST(peeked)
void host_peeked(uint32_t request_id, int status, const char *why, int held, double remaining_ms,
		 int readers);
HOST(trace) void host_trace(const char *line);
/* Reports a bug in the library, and terminates this instance of the module. */
HOST(fail) _Noreturn void host_fail(const char *why);
/* Writes the user and the password for a login to @text, each NUL-terminated, and returns their
 * total length. On failure, writes the reason instead and returns -1. */
HOST(credentials) int host_credentials(const char *server, char *text, size_t size);

#endif
