/* client.h - the state of a client. Each part of it is declared by the file that owns it. */
#ifndef RLK_CLIENT_H
#define RLK_CLIENT_H

#include <redlock/redlock.h>
#include <stdatomic.h>
#include <uv.h>

#include "../core/lock.h"
#include "../core/survey/survey.h"
#include "../redis/link.h"
#include "../redis/platform.h"
#include "close.h"
#include "credentials_files.h"
#include "drain.h"
#include "health.h"
#include "loop.h"
#include "ports.h"
#include "report.h"

struct redlock_client {
	uv_loop_t *loop;
	struct rlk_process process; /* The process that created the client. */
	struct rlk_loop_state loop_state;
	struct redlock_allocator allocator;
	struct redlock_options options;
	char *key_format, *client_name, *incarnation_key;
	bool has_key_format; /* The program or its settings have chosen one. */
	bool has_chosen_ttl; /* The program itself has set ttl_ms. */

	struct rlk_core core;
	struct rlk_node nodes[REDLOCK_NODES_MAX];
	struct rlk_links links;
	struct rlk_link *link;		  /* One for each node that there can be. */
	unsigned room;			  /* How many nodes there can be. */
	uint8_t shown[REDLOCK_NODES_MAX]; /* The nodes that reports name, in order: nodes.c. */
	unsigned shown_count;
	struct rlk_credentials_files credentials_files;
	bool has_tls;		/* TLS is set up, so new nodes may use it. */
	const char *tls_option; /* The name of a TLS option that is set, or NULL. */

	unsigned lock_count;
	struct rlk_tokens tokens;
	struct rlk_report_buffer report;
	struct rlk_health health;
	struct rlk_drain *drains;
	struct rlk_closing closing;
};

/* Like redlock_client_new(). @tls_option: the program has set the option tls of the Node.js or Go
 * package. */
int rlk_client_new(struct redlock_client **out, struct uv_loop_s *loop, const char *const *urls,
		   size_t url_count, const struct redlock_options *given, bool tls_option,
		   struct redlock_error *error);

/* Is this a call from another thread, while the loop sleeps? Callbacks run on the loop's own
 * thread, and a forked child gets REDLOCK_EFORKED instead. */
static inline bool rlk_is_elsewhere(const struct redlock_client *self)
{
	uv_thread_t here;

	if (!atomic_load_explicit(&self->loop_state.sleeping, memory_order_acquire)) {
		return false;
	}
	here = uv_thread_self();
	return !uv_thread_equal(&here, &self->loop_state.thread) && !rlk_is_forked(&self->process);
}

/* Returns REDLOCK_EFORKED or REDLOCK_ECLOSED if no thread can start an operation any more,
 * else 0. */
static inline int rlk_client_end(const struct redlock_client *self)
{
	return rlk_is_forked(&self->process) ? REDLOCK_EFORKED
	       : self->closing.requested     ? REDLOCK_ECLOSED
					     : 0;
}

#endif
