/* client.h - the state of a client. Each part of it is declared by the file that owns it. */
#ifndef RLK_CLIENT_H
#define RLK_CLIENT_H

#include <redlock/redlock.h>
#include <redlock/semaphore.h>
#include <stdatomic.h>
#include <uv.h>

#include "../core/lock.h"
#include "../core/parts.h"
#include "../core/survey.h"
#include "../core/taken.h"
#include "../redis/link.h"
#include "../redis/platform.h"
#include "close.h"
#include "health.h"
#include "ports.h"
#include "report.h"

struct redlock_client {
	uv_loop_t *loop;
	struct rlk_process process; /* The process that made the client. */
	uv_prepare_t prepare;
	uv_check_t check;
	uv_timer_t timer;
	uint64_t timer_us;     /* What the timer is set for; RLK_NEVER: not set. */
	bool turning;	       /* Callbacks are made; the timer is set after them. */
	bool lets_loop_end;    /* While it is idle. */
	_Atomic bool sleeping; /* The loop waits for events, on this thread: */
	uv_thread_t thread;
	struct redlock_allocator allocator;
	struct redlock_options options;
	char *key_format, *client_name, *incarnation_key;
	char *credentials_files;   /* Their names, each terminated; or NULL. */
	bool each_has_credentials; /* There is one for each node. */
	struct rlk_cluster cluster;
	struct rlk_node nodes[REDLOCK_NODES_MAX];
	struct rlk_links links;
	struct rlk_link *link;		  /* One for each node that there can be. */
	unsigned room;			  /* How many nodes there can be. */
	uint8_t shown[REDLOCK_NODES_MAX]; /* Nodes that reports name, in this order: nodes.c. */
	unsigned shown_count;
	bool has_tls;	     /* TLS is set up, so new nodes may use it. */
	bool has_tls_option; /* The option tls of Node.js and Go: see tls_options.c. */

	unsigned lock_count;
	struct rlk_tokens tokens;
	struct rlk_report_buffer report;
	struct rlk_health health;
	struct rlk_drain *drains;
	struct rlk_closing closing;
};

/* redlock_client_new(), for a program that may have given the option tls of its package.
 */
int rlk_client_new(struct redlock_client **out, struct uv_loop_s *loop, const char *const *urls,
		   size_t url_count, const struct redlock_options *given, bool tls_option,
		   struct redlock_error *error);

#endif
