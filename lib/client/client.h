/* client.h - a client and its locks, as the files of lib/ see them. */
#ifndef RLK_CLIENT_H
#define RLK_CLIENT_H

#include <redlock/redlock.h>
#include <redlock/semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <uv.h>

#include "../core/lock.h"
#include "../core/parts.h"
#include "../core/survey.h"
#include "../core/taken.h"
#include "../redis/link.h"
#include "../redis/platform.h"
#include "identity.h"

#define RLK_RESOURCE_MAX 65536 /* Bytes. */
#define RLK_TOKENS_AHEAD 64
/* Random bytes of an owner token: two letters each, behind its head. */
#define RLK_TOKEN_RANDOM ((RLK_TOKEN_LEN - RLK_TOKEN_HEAD_LEN) / 2)
#define RLK_WITHHELD_MAX 96

struct rlk_given;

/* Waits until the client holds nothing any more: drain.c. */
struct rlk_drain {
	struct rlk_drain *next;
	void (*over)(struct redlock_client *drained, struct rlk_drain *drain, int status);
};

enum rlk_quorum_state { RLK_UNKNOWN, RLK_ENOUGH, RLK_TOO_FEW };

/* quorum.c */
struct rlk_quorum_watch {
	bool watched; /* on_quorum is set, or a lock has quorum_wait_ms. */
	enum rlk_quorum_state state;
	uint64_t since_us; /* It is so since then. */
	uint64_t look_us;  /* A lock that waits may have to end then. */
	struct rlk_timer timer;
};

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

	char token_head[RLK_TOKEN_HEAD_LEN]; /* This client's mark, and the time. */
	int64_t head_s;			     /* That time, in Unix seconds. */
	unsigned char entropy[RLK_TOKENS_AHEAD * RLK_TOKEN_RANDOM];
	size_t entropy_left;

	/* Lent to callbacks. */
	struct redlock_node_report node_reports[REDLOCK_NODES_MAX];
	char withheld[REDLOCK_NODES_MAX][RLK_WITHHELD_MAX]; /* Why a node does not vote yet. */
	struct redlock_list list_reports[RLK_LISTS_MAX];
	uint32_t reported[RLK_LISTS_MAX]; /* The nodes of list_reports. */
	struct redlock_node_status node_statuses[REDLOCK_NODES_MAX];
	bool node_can_vote[REDLOCK_NODES_MAX];

	struct rlk_quorum_watch quorum;
	struct rlk_drain *drains;

	/* The close handshake. */
	bool closing, stopped, gone;
	bool disowned;	  /* In a forked child, after rlk_client_disown(). */
	unsigned handles; /* Of ours, open. */
	unsigned lock_count;
	struct rlk_timer grace;
	redlock_close_cb on_close;
	void *on_close_data;
};

struct redlock_lock {
	struct redlock_client *client;
	struct rlk_wait *wait;	     /* NULL: the program does not ask to hear while it waits. */
	struct rlk_taken *taken;     /* NULL: without the option unless_held. */
	uint64_t quorum_wait_ms;     /* 0: no limit of its own. */
	struct redlock_mutex *mutex; /* The mutex that it belongs to, or NULL. */
	const char *resource;	     /* Behind the core. */
	size_t resource_len;
	redlock_lock_cb cb[RLK_EVENT_KINDS];
	void *data[RLK_EVENT_KINDS - 1]; /* At-risk and lost share one entry. */
	uint8_t cancelled;		 /* A bit for each cancelled operation. */
	bool abandoned;			 /* By a thread that has ended. */
	bool dropped;			 /* Freed in a forked child, whose loop has not run yet. */
	struct rlk_lock core;		 /* Last: it ends in an array. */
};

static inline struct redlock_lock *rlk_lock_of(struct rlk_lock *core)
{
	return (struct redlock_lock *)((char *)core - offsetof(struct redlock_lock, core));
}

/* The length of a name, which may be REDLOCK_TEXT. */
static inline size_t rlk_name_len(const void *name, size_t len)
{
	return len == REDLOCK_TEXT && name != NULL ? strlen(name) : len;
}

/* Is this a call from another thread, while the loop sleeps? Callbacks run on the loop's own
 * thread, and a forked child gets REDLOCK_EFORKED instead. */
static inline bool rlk_is_elsewhere(const struct redlock_client *asked)
{
	uv_thread_t here;

	if (!atomic_load_explicit(&asked->sleeping, memory_order_acquire)) {
		return false;
	}
	here = uv_thread_self();
	return !uv_thread_equal(&here, &asked->thread) && !rlk_is_forked(&asked->process);
}

/* Why nothing can be begun any more, on whichever thread; 0: it can. */
static inline int rlk_client_end(const struct redlock_client *asked)
{
	return rlk_is_forked(&asked->process) ? REDLOCK_EFORKED
	       : asked->closing		      ? REDLOCK_ECLOSED
					      : 0;
}

/* refusal.c */
/* Why nothing can be begun any more; 0: it can. */
int rlk_client_refusal(const struct redlock_client *client);
/* Why the nodes cannot be asked about this resource; 0: they can. */
int rlk_resource_refusal(const struct redlock_client *client, const void *resource,
			 size_t resource_len);

/* client.c: redlock_client_new(), for a program that may have given the option tls of its package.
 */
int rlk_client_new(struct redlock_client **out, struct uv_loop_s *loop, const char *const *urls,
		   size_t url_count, const struct redlock_options *given, bool tls_option,
		   struct redlock_error *error);

/* credentials_files.c */
/* Assign the files to the nodes, and check that they can be used. */
int rlk_client_open_credentials(struct redlock_client *client, const struct rlk_given *given,
				struct redlock_error *error);

/* quorum.c */
void rlk_quorum_open(struct redlock_client *client);
/* Call while quorum.watched: report changes, and end waits. Returns whether the program was called
 * back. */
bool rlk_quorum_look(struct redlock_client *client);
/* The lock has begun to wait. */
void rlk_quorum_wait_begin(struct redlock_lock *lock);

/* set_nodes.c */
/* Are enough of the new nodes ready? Returns whether the program was called back. */
bool rlk_set_nodes_look(struct redlock_client *client);
/* Stop listening to the change with this data, which goes on, and say in @error why it is not over
 * yet. Returns false, and does nothing, if its callback is about to come. */
bool rlk_set_nodes_leave(struct redlock_client *client, const void *data,
			 struct redlock_error *error);

/* drain.c */
/* Acquire nothing any more; @drain->over() hears when nothing is held. */
void rlk_drain_begin(struct redlock_client *client, struct rlk_drain *drain);
/* Stop listening. */
void rlk_drain_end(struct redlock_client *client, struct rlk_drain *drain);
/* If nothing is held, end all drains. Returns whether they were ended. */
bool rlk_drain_look(struct redlock_client *client);

/* idle.c */
/* Of a client that lets the loop end: keep it alive if the client is @busy, or not idle. */
void rlk_client_keep_loop(struct redlock_client *client, bool busy);

/* say.c */
/* Write to @error: the lock, unless @resource is NULL; the status; and why each node has not
 * granted. Returns @status. */
int rlk_say(struct redlock_error *error, const char *resource, size_t len, int status,
	    const struct redlock_report *report);
/* Append to @error why each node has not granted, as far as there is room. Both may be NULL. */
void rlk_error_add_report(struct redlock_error *error, const struct redlock_report *report);

/* timer.c */
/* For the next deadline, or @at_once. */
void rlk_client_set_timer(struct redlock_client *client, bool at_once);
/* The program has asked for something: the loop must run before it sleeps. */
void rlk_client_wake(struct redlock_client *client);

/* options.c */
/* Copy @given, with defaults for the members that an older program does not have. */
int rlk_options_copy(struct redlock_options *options, const struct redlock_options *given,
		     struct redlock_error *error);
/* NULL, or what is wrong. */
const char *rlk_options_find_bad(const struct redlock_options *options);
/* Both in one. */
int rlk_options_import(struct redlock_options *options, const struct redlock_options *given,
		       struct redlock_error *error);
/* These two write what is wrong to options->error. */
int rlk_lock_options_import(struct redlock_lock_options *options,
			    const struct redlock_lock_options *given);
int rlk_semaphore_options_import(struct redlock_semaphore_options *options,
				 const struct redlock_semaphore_options *given);
int rlk_lock_ttl_check(const struct redlock_options *options, uint32_t ttl_ms,
		       struct redlock_error *error);
uint32_t rlk_options_node_timeout_ms(const struct redlock_options *options);
int rlk_error(struct redlock_error *error, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* With the words of redlock_strerror(). */
int rlk_error_of_status(struct redlock_error *error, int status);

/* memory.c */
extern const struct redlock_allocator rlk_libc_allocator;
void *rlk_calloc(struct redlock_client *client, size_t size);
void rlk_free(struct redlock_client *client, void *block);
char *rlk_copy_text(struct redlock_client *client, const char *text);
/* Through a key format; returns the length, and writes it if @out is not NULL. */
size_t rlk_format_key(const char *format, const void *resource, size_t len, char *out);
/* The key of a resource, through the key format; NULL: out of memory. */
struct rlk_name *rlk_key(struct redlock_client *client, const void *resource, size_t len);
/* The same for one or several. */
struct rlk_name *rlk_keys(struct redlock_client *client, const struct redlock_resource *resources,
			  size_t count);

/* inspect.c */
enum redlock_node_state rlk_node_state_of(const struct rlk_node *node);
/* Does its vote count, as far as is known since the last command that sets a key? */
bool rlk_node_can_vote(const struct rlk_node *node);

/* lock_new.c */
/* redlock_lock_new_all() but for its last step, rlk_front_enter(). This changes nothing of the
 * client. So any thread may do it, if the client cannot be closed meanwhile and has no allocator of
 * the program. */
int rlk_lock_make(struct redlock_lock **out, struct redlock_client *client,
		  const struct redlock_resource *resources, size_t count,
		  const struct redlock_lock_options *options);
/* Free what rlk_lock_make() has made, in place of rlk_front_enter(). Any thread may do it, as
 * there. */
void rlk_lock_unmake(struct redlock_lock *lock);

/* front.c */
extern const struct rlk_lock_user rlk_front;
/* What rlk_lock_make() has made becomes a lock of its client. */
void rlk_front_enter(struct redlock_lock *lock);

/* close.c */
/* Free what a client has; no handle of it may be open. */
void rlk_client_destroy(struct redlock_client *client);
/* Free the client if it is closed and its last lock is gone. */
void rlk_client_gone(struct redlock_client *client);
/* While closing: take the next step, if no callback is due and no release is pending. */
void rlk_client_close_when_ready(struct redlock_client *client);
void rlk_client_io_closed(struct rlk_ios *ios);
/* A forked child runs the loop: end what it has of the client, without a word to the nodes. */
void rlk_client_disown(struct redlock_client *client);

/* world.c: the core's ports. */
extern const struct rlk_ports rlk_world;
extern const struct rlk_ports rlk_world_traced;
uint64_t rlk_clock_us(void);
bool rlk_entropy(void *bytes, size_t len);

/* report.c */
void rlk_report(struct redlock_lock *lock, struct redlock_report *report);
/* What each node would say to a lock now, as far as is known. */
void rlk_report_nodes(struct redlock_client *client, struct redlock_report *report);
/* The same for these nodes, which may be in no list yet, and nothing else. */
void rlk_report_set(struct redlock_client *client, uint32_t set, struct redlock_report *report);
/* options.on_waiting: 0, or REDLOCK_ENOMEM. The rest does nothing for a lock without one. */
int rlk_wait_open(struct redlock_lock *lock, const struct redlock_lock_options *options);
void rlk_wait_begin(struct redlock_lock *lock);
void rlk_wait_end(struct redlock_lock *lock);
/* Why it waits, and a report on that; REDLOCK_EINVAL: it does not, or no node has had the time to
 * answer. */
int rlk_wait_why(struct redlock_lock *lock, struct redlock_report *report);

#endif
