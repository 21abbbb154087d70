/* io.h - one hiredis context on one libuv poll handle. */
#ifndef RLK_REDIS_IO_H
#define RLK_REDIS_IO_H

#include <hiredis/async.h>
#include <hiredis/hiredis.h>
#include <hiredis/sds.h>
#include <redlock/redlock.h>
#include <stdbool.h>
#include <uv.h>

#include "platform.h"

struct rlk_io;
struct rlk_tls_peer;

/* All connections of a client: which have something to send, how many handles are open. */
struct rlk_ios {
	uv_loop_t *loop;
	const struct rlk_process *process; /* The one that made the client. */
	const struct redlock_allocator *allocator;
	struct rlk_io *dirty;
	unsigned open;
	uint64_t reads;			     /* Counted over all connections. */
	void (*closed)(struct rlk_ios *ios); /* A handle has closed. */
};

/* What one connection is for. */
struct rlk_io_use {
	void (*ready)(redisAsyncContext *ac); /* It is connected. */
	/* Gets replies that come while none is due. NULL: such a reply is a fault. */
	redisCallbackFn *unasked;
	/* Commands with this callback ask for a long list. */
	redisCallbackFn *lists;
};

/* Why a connection has ended, beyond the err of hiredis. */
struct rlk_io_end {
	int error;	/* The errno value of the socket, or 0. */
	bool refused;	/* errstr is an error reply that came without a request. */
	bool tls_alert; /* The server has sent a TLS alert in place of a reply. */
};

/* Call only while ac->err is 0. @use must outlive @ac. @tls: the TLS state of the connection, or
 * NULL. Returns false on failure; then free @ac. */
bool rlk_io_attach(struct rlk_ios *ios, redisAsyncContext *ac, const struct rlk_io_use *use,
		   struct rlk_tls_peer *tls);
/* Queue a command; @cb gets its reply, unless the connection ends before. It may call
 * redisAsyncFree(). Returns false if the connection is not ready yet or is about to end, or if
 * memory is out. */
bool rlk_io_command(redisAsyncContext *ac, redisCallbackFn *cb, void *data, const char *bytes,
		    size_t len);
/* As rlk_io_command(), for a secret, which is wiped from memory once it is sent or the connection
 * ends. */
bool rlk_io_secret(redisAsyncContext *ac, redisCallbackFn *cb, void *data, const char *bytes,
		   size_t len);
/* Make the connection end with a reset, so that no command leaves this machine afterward. */
void rlk_io_reset_on_close(redisAsyncContext *ac);
/* Call in the disconnect callback. */
const struct rlk_io_end *rlk_io_end(const redisAsyncContext *ac);
/* Send what has been queued since the last time: one write for each connection. */
void rlk_ios_flush(struct rlk_ios *ios);

#endif
